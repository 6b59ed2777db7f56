/* ddb token: creates, lists and revokes the tokens with which hosts join. */
#include "hosts/token.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/text.h"
#include "cli/report.h"
#include "home/home_region.h"
#include "home/host_cert.h"
#include "calls/rpc_admin.h"
#include "grammar/verb.h"
#include "join/join_file.h"
#include "os/privilege.h"

#define ASK_MS_MAX 15000 /* for an active autoadmin */
#define ADDRS 3          /* in a token */

/* --- reading */

static int parse(const char *name, struct bytes text, bool shared, struct join_token *t)
{
	const char *why = shared ? join_token_parse_shared(text, t) : join_token_parse(text, t);

	if (why != NULL)
		log_err("%s: %s", name, why);
	return why != NULL ? DDB_EXIT_USAGE : 0;
}

int token_read_file(const char *file, bool shared, struct join_token *t)
{
	bool piped = strcmp(file, "-") == 0;
	const char *name = piped ? "standard input" : file;
	int code = DDB_EXIT_USAGE;
	struct buf text;

	buf_init(&text, 4 * JOIN_TOKEN_TEXT_BYTES_MAX);
	if (privilege_read_text(piped ? "/dev/stdin" : file, &text) == 0)
		code = parse(name, buf_view(&text), shared, t);
	else if (errno == EFBIG)
		log_err("%s: too long for a token or a secret", name);
	else
		log_err("%s: %m", name);
	text_forget(&text);
	return code;
}

int token_read_text(const char *name, char *text, bool shared, struct join_token *t)
{
	int code = parse(name, bytes_str(text), shared, t);

	memset(text, 'x', strlen(text));
	return code;
}

/* --- making */

static void add_addr(struct join_token_addrs *a, const struct cluster_node *n)
{
	if (n != NULL && a->n < ADDRS && join_list_host_of(bytes_str(n->addr), &a->v[a->n]))
		a->n++;
}

int token_make(const char *home, const struct cluster *c, struct join_token *t, struct buf *text)
{
	const struct cluster_host *self = host_cert_self(home, c);
	const struct cluster_node *own = self != NULL ? cluster_node(c, self->name) : NULL;
	uint8_t pin[CLUSTER_KEY_BYTES], secret[JOIN_TOKEN_SECRET_BYTES];
	struct join_token_addrs addrs = { .n = 0 };

	add_addr(&addrs, own); /* first, because this host is known to be up */
	for (size_t i = 0; i < c->nodes_n; i++)
		if (&c->nodes[i] != own)
			add_addr(&addrs, &c->nodes[i]);
	if (addrs.n == 0 || !host_cert_hash(home, HOST_CERT_AUTHORITY, pin)) {
		log_err("%s is missing " HOST_CERT_AUTHORITY
		        " or its nodes' addresses; run `ddb token` on another host",
		        home);
		return DDB_EXIT_USAGE;
	}
	if (getrandom(secret, sizeof secret, 0) != (ssize_t)sizeof secret) {
		log_err("getrandom: %m");
		return DDB_EXIT_IO;
	}
	join_token_print(pin, secret, &addrs, text);
	explicit_bzero(secret, sizeof secret);
	buf_str(text, "\n");
	return parse("the new token", buf_view(text), false, t);
}

static struct token_limits with_defaults(const struct join_token *t, struct token_limits l)
{
	if (l.uses == TOKEN_UNSET)
		l.uses = t->pinned ? TOKEN_USES : 0;
	if (l.ttl_ms == TOKEN_UNSET)
		l.ttl_ms = t->pinned ? TOKEN_TTL_MS : 0;
	return l;
}

void token_describe(const struct join_token *t, struct token_limits l, struct buf *out)
{
	char date[32] = "it is revoked";
	struct tm tm;
	time_t end;

	l = with_defaults(t, l);
	end = time(NULL) + (time_t)(l.ttl_ms / 1000);
	if (l.ttl_ms != 0 && gmtime_r(&end, &tm) != NULL)
		strftime(date, sizeof date, "%Y-%m-%dT%H:%M:%SZ", &tm);
	if (l.uses == 0)
		buf_fmt(out, "for any number of hosts, until %s", date);
	else
		buf_fmt(out, "for %" PRIu64 " host%s, until %s", l.uses, l.uses == 1 ? "" : "s", date);
}

/* --- requests */

/* *body points into *answer. */
static int ask(const char *home, const struct cluster *c, struct admin_request request, struct buf *answer,
               struct bytes *body)
{
	struct rpc *l = rpc_open(home, c);
	struct msg_admin_done m = { .result = RESULT_UNAVAILABLE };
	bool reached = rpc_admin_is_reached(l, c);

	if (reached)
		rpc_admin_call(l, c, &(struct rpc_admin){ request, .patience_ms = ASK_MS_MAX }, answer, &m);
	rpc_close(l);
	*body = m.body;
	if (m.result == RESULT_OK)
		return 0;
	if (!reached)
		return home_say_away(home);
	if (m.text.n > 0)
		log_err("%.*s", BYTES_ARG(m.text));
	else
		log_err("no autoadmin is active: try again when `ddb status` shows that the cluster is healthy");
	if (m.result == RESULT_NO_GROUP || m.result == RESULT_IN_USE || m.result == RESULT_LIMIT)
		return DDB_EXIT_NEGATIVE;
	return m.result == RESULT_INVALID ? DDB_EXIT_USAGE : DDB_EXIT_UNAVAILABLE;
}

static int tell(const char *home, const struct cluster *c, struct admin_request request)
{
	struct bytes body;
	struct buf answer = { 0 };
	int code = ask(home, c, request, &answer, &body);

	buf_fini(&answer);
	return code;
}

int token_register(const char *home, const struct cluster *c, const struct join_token *t, struct token_limits l)
{
	const struct bytes verifier = { t->verifier, sizeof t->verifier };

	l = with_defaults(t, l);
	return tell(home, c,
	            admin_token_add(bytes_str(t->id), &(struct msg_token_add){ verifier, (uint32_t)l.uses, l.ttl_ms }));
}

/* --- the command */

struct token_job {
	char *home;
	struct cluster cluster;
	struct token_limits limits;
	const char *secret_file;
	bool json;
};

static int create(const struct token_job *j)
{
	struct buf text = { 0 }, limits = { 0 };
	struct join_token t;
	int code = j->secret_file != NULL ? token_read_file(j->secret_file, true, &t)
	                                  : token_make(j->home, &j->cluster, &t, &text);

	if (code == 0)
		code = token_register(j->home, &j->cluster, &t, j->limits);
	if (code == 0) {
		token_describe(&t, j->limits, &limits);
		log_info("token %s is %.*s", t.id, BYTES_ARG(limits));
		code = out_write(buf_view(&text));
	}
	text_forget(&text);
	buf_fini(&limits);
	return code;
}

static void add_row(struct report *r, const struct msg_token *t)
{
	REPORT_ROW(r, { "id", .text = report_keep(r, mem_copy(t->id.p, t->id.n)) },
	           { "state", .text = join_token_state_name(t->state) }, { "used", REPORT_NUMBER, .number = t->used },
	           { "uses", REPORT_NUMBER, .number = t->uses, .none = t->uses == 0 },
	           { "expires", REPORT_TIME, .number = t->expires_ms * 1000 });
}

static int list(const struct token_job *j)
{
	struct buf answer = { 0 };
	struct bytes all, part;
	struct msg_token t;
	struct report r;
	int code = ask(j->home, &j->cluster, admin_tokens(BYTES_NONE), &answer, &all);

	if (code == 0) {
		report_begin(&r, j->json);
		while (msg_list_next(&all, &part) && admin_tokens_answer(part, &t))
			add_row(&r, &t);
		code = report_end(&r);
	}
	buf_fini(&answer);
	return code;
}

/* what: an id, or a whole token. */
static int revoke_one(const struct token_job *j, char *what)
{
	struct join_token t;
	int code;

	if (join_token_is_id(bytes_str(what)))
		return tell(j->home, &j->cluster, admin_token_revoke(bytes_str(what)));
	if (!bytes_starts(bytes_str(what), BYTES_LIT(JOIN_TOKEN_PREFIX))) {
		log_err("revoke takes a token, or its id of 12 hexadecimal digits; `ddb token list` shows the ids");
		return DDB_EXIT_USAGE;
	}
	code = token_read_text("revoke", what, false, &t);
	return code != 0 ? code : tell(j->home, &j->cluster, admin_token_revoke(bytes_str(t.id)));
}

static int open_home(struct token_job *j, const struct home_opts *where)
{
	int code = home_region_open(where, &j->home, &j->cluster);

	if (code != 0)
		return code;
	if (j->cluster.hosts_n == 0) {
		log_err("%s was not made by `ddb init` or `ddb join`, so no host can join it; see ddb-cluster(7)",
		        j->home);
		return DDB_EXIT_USAGE;
	}
	return join_file_say_removed(j->home) ? DDB_EXIT_FENCED : 0;
}

int token_run(int argc, char **argv)
{
	enum { CREATE, LIST, REVOKE };
	static const struct verb verbs[] = {
		[CREATE] = { "create", "no operands", 0, 0, "uses ttl secret-file", NULL },
		[LIST] = { "list", "no operands", 0, 0, "json", NULL },
		[REVOKE] = { "revoke", "ID", 1, 1, "", NULL },
		{ 0 },
	};
	struct token_job j = { .limits = TOKEN_LIMITS_INIT };
	struct home_opts where = { 0 };
	const struct opt opts[] = {
		TOKEN_LIMITS_OPTS(j.limits),
		OPT_STR(0, "secret-file", "FILE", "create: admit hosts that have this shared secret", &j.secret_file),
		OPT_FLAG('j', "json", "list: print one JSON object per line", &j.json),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb token",
		.operands = "[create | list | revoke ID]",
		.example = "ddb token create --uses 1 --ttl 1h",
		.opts = opts,
		.operands_max = -1,
	};
	struct verb_line line;
	ptrdiff_t verb = verb_parse(&usage, verbs, argc, argv, &line) - verbs;
	int code = open_home(&j, &where);

	if (code == 0)
		code = verb == CREATE ? create(&j) : verb == LIST ? list(&j) : revoke_one(&j, line.operand[0]);
	cluster_fini(&j.cluster);
	free(j.home);
	return code;
}
