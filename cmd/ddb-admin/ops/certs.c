/* ddb cert: the certificate authority (CA) of a cluster on several hosts, and the TLS certificates of its hosts. */
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "access/access_seal.h"
#include "aws/cred.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/out.h"
#include "base/text.h"
#include "cli/report.h"
#include "crypto/host_keys.h"
#include "crypto/sealed_file.h"
#include "grammar/verb.h"
#include "home/home_region.h"
#include "home/home_secrets.h"
#include "home/host_cert.h"
#include "json/json.h"
#include "os/privilege.h"
#include "tls/cert.h"

#define NAMES_MAX 16
#define ROLES_MAX (CLUSTER_NODES_MAX + 5)
#define DATE_BYTES 32
#define FILE_BYTES_MAX ((size_t)1 << 20)

struct certs {
	char *home;
	struct cluster cluster;
	struct opt_list roles; /* from --role, in addition to those of the cluster file */
	uint64_t days;
	bool list, json;
	const char *out;
};

/* --- files -------------------------------------------------------------------------------------------------------- */

/* 1: read; 0: there is no such file; -1 after logging why. */
static int read_home_file(const char *home, const char *name, struct buf *out)
{
	char *path = mem_fmt("%s/%s", home, name);
	struct buf why = { 0 };
	int rc;

	buf_init(out, FILE_BYTES_MAX);
	rc = sealed_file_read(path, out, &why);
	log_unless(rc >= 0, &why);
	free(path);
	return rc;
}

/* The file gets mode 0600 from the umask. */
static bool write_home_file(const char *home, const char *name, struct bytes text)
{
	char *path = mem_fmt("%s/%s", home, name);
	bool ok = file_replace(path, text, FILE_DURABLE) == 0;

	free(path);
	return ok;
}

/* --- the authority ------------------------------------------------------------------------------------------------ */

static int make_authority(struct certs *c)
{
	if (home_has(c->home, HOST_CERT_AUTHORITY))
		return DDB_EXIT_DONE;
	if (!host_cert_make_authority(c->home, c->cluster.id))
		return DDB_EXIT_IO;
	log_info("created this cluster's certificate authority; keep %s/" HOST_CERT_AUTHORITY_KEY " secret: it can "
	         "impersonate any process",
	         c->home);
	return DDB_EXIT_DONE;
}

/* --- certificates of hosts ---------------------------------------------------------------------------------------- */

/* Is this the address tls:HOST:PORT of one of the names? */
static bool is_at(const char *addr, char **names, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (cluster_is_at(addr, names[i]))
			return true;
	return false;
}

static bool any_at(const struct cluster_addrs *a, char **names, size_t n)
{
	for (size_t i = 0; i < a->n; i++)
		if (is_at(a->v[i], names, n))
			return true;
	return false;
}

static size_t find_roles(const struct certs *c, char **names, size_t n, char *roles[ROLES_MAX])
{
	const struct {
		const char *role;
		const struct cluster_addrs *at;
	} kinds[] = {
		{ "memds", &c->cluster.memds },
		{ "autoadmin", &c->cluster.autoadmin },
		{ "router", &c->cluster.router },
		{ "gac", &c->cluster.gac },
	};
	size_t k = 0;

	for (size_t i = 0; i < c->cluster.nodes_n; i++)
		if (is_at(c->cluster.nodes[i].addr, names, n))
			roles[k++] = mem_fmt("node/%u/%s", c->cluster.nodes[i].number, c->cluster.nodes[i].name);
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
		bool wanted = any_at(kinds[i].at, names, n);

		for (size_t j = 0; j < c->roles.n; j++)
			wanted |= strcmp(c->roles.v[j], kinds[i].role) == 0;
		if (wanted)
			roles[k++] = mem_str(kinds[i].role);
	}
	if (k == 0)
		log_warn("the cluster file has no address tls:%s:PORT: this certificate is only for commands such as "
		         "`ddb status`, not daemons",
		         names[0]);
	roles[k++] = mem_str("tool");
	return k;
}

/* Another host has another host key.  So what goes to --out is plain, unless that home encrypts already. */
static bool put_secret(const struct certs *c, const char *name, struct bytes text)
{
	struct privilege turn = privilege_for_file(c->out);
	bool ok = home_secrets_put(c->out != NULL ? c->out : c->home, name, text);

	privilege_end(&turn);
	return ok;
}

static bool copy_secret(const struct certs *c, const char *name)
{
	struct buf text;
	bool ok = read_home_file(c->home, name, &text) == 1 && put_secret(c, name, buf_view(&text));

	text_forget(&text);
	return ok;
}

/* All routers need the same access keys of the root, and the same key to unseal those of users. */
static bool copy_credentials(const struct certs *c)
{
	char *path = mem_fmt("%s/credentials", c->home), error[CRED_ERROR_MAX];
	bool ok = cred_create(path, error) >= 0;

	if (!ok)
		log_err("%s", error);
	free(path);
	return ok && copy_secret(c, "credentials") &&
	       (!home_has(c->home, ACCESS_SEAL_FILE) || copy_secret(c, ACCESS_SEAL_FILE));
}

/* Make --out a home of this cluster, unless it is one already. */
static int prepare_out_dir(const struct certs *c, struct bytes authority)
{
	struct cluster there;
	int rc, code = home_make(c->out);

	if (code != 0)
		return code;
	rc = cluster_load(c->out, &there);
	if (rc == 0 && memcmp(there.id, c->cluster.id, sizeof there.id) != 0) {
		log_err("%s is the home of another cluster", c->out);
		code = DDB_EXIT_USAGE;
	} else if (rc < 0) {
		code = DDB_EXIT_USAGE;
	} else if (cluster_save(c->out, &c->cluster) != 0 || !file_make_dir(c->out, "tls") ||
	           !write_home_file(c->out, "tls/ca.pem", authority)) {
		code = DDB_EXIT_IO;
	}
	cluster_fini(&there);
	return code;
}

static int fill_out_dir(const struct certs *c, struct bytes authority)
{
	struct privilege turn = privilege_for_file(c->out);
	int code = prepare_out_dir(c, authority);

	privilege_end(&turn);
	return code != 0 || copy_credentials(c) ? code : DDB_EXIT_IO;
}

static int issue(struct certs *c, struct bytes authority, struct bytes key, char **names, size_t n)
{
	char *roles[ROLES_MAX], *issued = mem_fmt("tls/issued/%s.pem", names[0]);
	struct cert_host host = { .names = (const char *const *)names,
		                  .names_n = n,
		                  .roles = (const char *const *)roles,
		                  .roles_n = find_roles(c, names, n, roles) };
	struct buf pem = { 0 }, why = { 0 };
	const char *key_at;
	int code = DDB_EXIT_DONE;

	if (!cert_issue(authority, key, c->cluster.id, &host, (unsigned)c->days, &pem, &why)) {
		log_err("%s/tls: %.*s", c->home, BYTES_ARG(why));
		code = DDB_EXIT_USAGE;
	}
	if (code == 0 && c->out != NULL)
		code = fill_out_dir(c, authority);
	if (code == 0 && !put_secret(c, "tls/host.pem", buf_view(&pem)))
		code = DDB_EXIT_IO;
	/* Keep a copy of the certificate, without its key. */
	key_at = code == 0 ? memmem(pem.p, pem.n, "-----BEGIN PRIVATE KEY", 22) : NULL;
	if (code == 0 &&
	    (!file_make_dir(c->home, "tls/issued") ||
	     !write_home_file(c->home, issued, (struct bytes){ pem.p, (size_t)(key_at - (const char *)pem.p) })))
		code = DDB_EXIT_IO;
	for (size_t i = 0; i < host.roles_n; i++)
		free(roles[i]);
	text_forget(&pem);
	buf_fini(&why);
	free(issued);
	return code;
}

static int read_authority(const struct certs *c, struct buf *pem, struct buf *key)
{
	int found = read_home_file(c->home, HOST_CERT_AUTHORITY, pem);

	if (found == 1)
		found = read_home_file(c->home, HOST_CERT_AUTHORITY_KEY, key);
	if (found == 0)
		log_err("%s/tls: the certificate authority's private key is not here; run this in the home where `ddb "
		        "cert` created it",
		        c->home);
	return found == 1 ? 0 : DDB_EXIT_USAGE;
}

static int make_host(struct certs *c, char **names, size_t n)
{
	struct buf authority = { 0 }, key = { 0 };
	int code = make_authority(c);

	if (code == 0)
		code = read_authority(c, &authority, &key);
	if (code == 0)
		code = issue(c, buf_view(&authority), buf_view(&key), names, n);
	if (code == 0 && c->out != NULL)
		log_info("%s has what %s needs: copy this directory to that host, and use it as the home", c->out,
		         names[0]);
	if (code == 0 && c->out != NULL && home_has(c->home, HOST_KEYS_FILE) && !home_has(c->out, HOST_KEYS_FILE))
		log_warn("the keys in %s are not encrypted until that host has a host key; delete this copy afterwards",
		         c->out);
	buf_fini(&authority);
	text_forget(&key);
	return code;
}

/* --- the list ----------------------------------------------------------------------------------------------------- */

struct listing {
	struct report *table; /* NULL: json is written instead */
	struct json_write json;
	bool expired;
	bool locked; /* a file cannot be decrypted */
};

static void put_expiry(int64_t until, struct buf *out)
{
	time_t at = (time_t)until;
	int64_t left = until - (int64_t)time(NULL);
	char date[DATE_BYTES] = "";
	struct tm tm;

	if (gmtime_r(&at, &tm) != NULL)
		strftime(date, sizeof date, "%Y-%m-%d", &tm);
	if (left < 0)
		buf_fmt(out, "%s, expired", date);
	else
		buf_fmt(out, "%s, in %" PRId64 " days", date, (left + 43200) / 86400); /* to the nearest day */
}

static void add_row(struct report *r, const char *file, const struct cert *x)
{
	struct buf end = { 0 };

	put_expiry(x->until, &end);
	REPORT_ROW(r, { "file", .text = file }, { "ends", .text = report_keep(r, mem_copy(end.p, end.n)) },
	           { "host", .text = report_keep(r, mem_copy(x->names.p, x->names.n)) },
	           { "processes", .text = report_keep(r, mem_copy(x->roles.p, x->roles.n)) });
	buf_fini(&end);
}

static void add_words(struct json_write *w, const char *name, struct bytes words)
{
	json_put_array(w, name);
	while (words.n > 0) {
		const uint8_t *end = memchr(words.p, ' ', words.n);
		size_t n = end != NULL ? (size_t)(end - words.p) : words.n;

		json_write_string(w, (struct bytes){ words.p, n });
		words.p += n + (end != NULL);
		words.n -= n + (end != NULL);
	}
	json_write_array_end(w);
}

static void add_object(struct json_write *w, const char *file, const struct cert *x)
{
	json_write_object(w);
	json_put_str(w, "file", file);
	json_put_u64(w, "ends", x->until > 0 ? (uint64_t)x->until : 0);
	add_words(w, "hosts", buf_view(&x->names));
	add_words(w, "processes", buf_view(&x->roles));
	json_write_object_end(w);
}

static void list_one(const char *home, const char *file, struct listing *l)
{
	struct buf pem;
	struct cert x;
	int found = read_home_file(home, file, &pem);

	l->locked |= found < 0 && (errno == ENOKEY || errno == EBADMSG);
	if (found == 1 && cert_read(buf_view(&pem), &x)) {
		l->expired |= x.until < (int64_t)time(NULL);
		if (l->table != NULL)
			add_row(l->table, file, &x);
		else
			add_object(&l->json, file, &x);
		cert_fini(&x);
	}
	text_forget(&pem); /* a host's file has its key as well */
}

static int is_pem(const struct dirent *e)
{
	size_t n = strlen(e->d_name);

	return n > 4 && strcmp(e->d_name + n - 4, ".pem") == 0;
}

static void list_issued(const char *home, struct listing *l)
{
	char *dir = mem_fmt("%s/tls/issued", home);
	struct dirent **v;
	int n = scandir(dir, &v, is_pem, alphasort);

	for (int i = 0; i < n; i++) {
		char *file = mem_fmt("tls/issued/%s", v[i]->d_name);

		list_one(home, file, l);
		free(file);
		free(v[i]);
	}
	if (n >= 0)
		free(v);
	free(dir);
}

static int list_certs(const char *home, bool json)
{
	struct report table;
	struct buf out = { 0 };
	struct listing l = { .table = json ? NULL : &table, .json = { .b = &out } };
	int code;

	if (!home_has(home, "tls/ca.pem") && !home_has(home, "tls/host.pem")) {
		log_err("%s has no certificates; create them with `ddb cert`, and then `ddb cert host`", home);
		return DDB_EXIT_NEGATIVE;
	}
	if (json)
		json_write_array(&l.json);
	else
		report_begin(&table, false);
	list_one(home, "tls/ca.pem", &l);
	list_one(home, "tls/host.pem", &l);
	list_issued(home, &l);
	if (json) {
		json_write_array_end(&l.json);
		buf_str(&out, "\n");
	} else {
		report_end_in(&table, &out);
	}
	code = json ? out_write(buf_view(&out)) : out_coloured(buf_view(&out));
	buf_fini(&out);
	return code != 0 ? code : l.locked ? DDB_EXIT_USAGE : l.expired ? DDB_EXIT_NEGATIVE : DDB_EXIT_DONE;
}

/* --- the command -------------------------------------------------------------------------------------------------- */

static const struct verb cert_verbs[] = {
	{ "authority", "no operands", 0, 0, "list", NULL },
	{ "list", "no operands", 0, 0, "list", NULL },
	{ "host", "NAME...", 1, SIZE_MAX, "out role", NULL },
	{ 0 },
};

static void check_arguments(const struct opt_usage *usage, const struct certs *c, char **names, size_t n)
{
	static const char *const roles[] = { "memds", "autoadmin", "router", "gac" };

	if (n > NAMES_MAX)
		opt_fail(usage, "a host can have %d names at most", NAMES_MAX);
	for (size_t k = 0; k < n; k++)
		if (!cert_name_ok(names[k]))
			opt_fail(usage, "%s: neither an IP address nor the name of a host", names[k]);
	for (size_t r = 0; r < c->roles.n; r++) {
		size_t k = 0;

		while (k < ARRAY_LEN(roles) && strcmp(c->roles.v[r], roles[k]) != 0)
			k++;
		if (k == ARRAY_LEN(roles))
			opt_fail(usage, "--role %s: must be memds, autoadmin, router or gac", c->roles.v[r]);
	}
}

static int run(struct certs *c, char **names, size_t n)
{
	int code = cluster_load(c->home, &c->cluster);

	if (code != 0)
		return code == 1 ? home_say_away(c->home) : DDB_EXIT_USAGE;
	if (n > 0 && c->cluster.hosts_n > 0) {
		log_err("the hosts of this cluster issue and renew their own certificates, and accept no others; add a "
		        "host with `ddb token` and `ddb join`");
		code = DDB_EXIT_USAGE;
	} else if (n > 0) {
		code = make_host(c, names, n);
	} else if (!c->list && c->cluster.hosts_n == 0) {
		code = make_authority(c);
	}
	if (code == 0 && n == 0)
		code = list_certs(c->home, c->json);
	cluster_fini(&c->cluster);
	return code;
}

int certs_run(int argc, char **argv)
{
	struct certs c = { .days = 730 };
	struct home_opts where = { 0 };
	const struct opt opts[] = {
		OPT_LAST('o', "out", "DIR", "write the host's files to this directory instead of the home", &c.out),
		OPT_LIST(0, "role", "ROLE", "also allow the host to run memds, autoadmin, router or gac", &c.roles),
		OPT_U64(0, "days", "N", "how long the certificate of a host is valid (default: 730)", &c.days, 1,
		        CERT_AUTHORITY_DAYS),
		OPT_FLAG('l', "list", "list the certificates instead of creating one", &c.list),
		OPT_FLAG('j', "json", "print the list as JSON", &c.json),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb cert",
		.operands = "[authority | list | host NAME...]",
		.example = "ddb cert authority\nddb cert host b.example --out b",
		.opts = opts,
		.operands_max = -1,
	};
	struct verb_line line;
	const struct verb *v = verb_parse(&usage, cert_verbs, argc, argv, &line);
	int code;

	c.list |= strcmp(v->name, "list") == 0;
	check_arguments(&usage, &c, line.operand, line.operands);
	if (line.operands > 0 && !verb_confirm_name(line.operand[0], "the name of a host, which gets a certificate"))
		return DDB_EXIT_NEGATIVE;
	c.home = home_region_find(&where);
	if (c.home == NULL)
		return DDB_EXIT_USAGE;
	umask(077);
	code = run(&c, line.operand, line.operands);
	free(c.home);
	return code;
}
