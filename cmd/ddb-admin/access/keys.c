/* ddb key: creates, lists, rotates and revokes access keys.  transfer.c exports and imports them. */
#include <stdlib.h>
#include <string.h>

#include "access/transfer.h"
#include "admin/shell.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/text.h"
#include "cli/report.h"
#include "config/config_keys.h"
#include "grammar/command.h"
#include "os/endpoint.h"
#include "settings/settings_file.h"
#include "settings/settings_state.h"

#define DAY_MS ((uint64_t)24 * 3600 * 1000)
#define GRACE_MS DAY_MS
#define LIFE_MS_MAX (3650 * DAY_MS)

struct key_job {
	struct home_opts where;
	struct verb_line line;
	struct holder_opts given;
	struct transfer_opts transfer;
	const char *out;
	uint64_t life_ms, grace_ms; /* or VERB_UNSET */
	bool sh, fish, json, root, archive;
	struct records records;

	/* of the key that is being made */
	struct cred_fresh fresh;
	char *user;
	uint64_t expires_ms;
};

/* --- list */

static void put_key(struct report *r, struct bytes id, const struct access_record *key)
{
	bool is_root = key->user.n == 0;

	REPORT_ROW(r, { "access_key_id", .text = report_fmt(r, "%.*s", BYTES_ARG(id)), .title = "KEY" },
	           { "user", .text = is_root ? "" : report_fmt(r, "%.*s", BYTES_ARG(key->user)), .none = is_root },
	           { "state", .text = is_root                   ? "root"
	                              : records_is_expired(key) ? "expired"
	                                                        : "active" },
	           { "created", REPORT_TIME, .number = key->created_ms * 1000 },
	           { "expires", REPORT_TIME, .number = key->expires_ms * 1000 });
}

static int list_keys(void *job)
{
	struct key_job *j = job;
	const struct records *records = &j->records;
	struct bytes user = j->line.operands > 0 ? bytes_str(j->line.operand[0]) : BYTES_NONE;
	struct access_record record = { 0 };
	const struct records_key *keys;
	struct report r;
	size_t n;
	int code = records_open(&j->records, &j->where);

	if (code == 0 && j->line.operands > 0)
		code = records_need(records, ACCESS_USER, user, &record);
	if (code != 0)
		return code;
	report_begin(&r, j->json);
	for (size_t i = 0; user.n == 0 && records->root != NULL && i < cred_count(records->root); i++)
		put_key(&r, cred_at(records->root, i)->id, &record);
	keys = records_keys(records, user, &n);
	for (size_t i = 0; i < n; i++)
		if (records_find(records, ACCESS_KEY, keys[i].id, &record))
			put_key(&r, keys[i].id, &record);
	return report_end(&r);
}

/* --- create */

static int queue_fresh(struct key_job *j, struct bytes user)
{
	struct access_record key = {
		.kind = ACCESS_KEY, .name = bytes_str(j->fresh.id), .user = user, .created_ms = clock_wall_us() / 1000
	};

	if (j->life_ms != VERB_UNSET && j->life_ms > 0)
		key.expires_ms = key.created_ms + j->life_ms;
	j->expires_ms = key.expires_ms;
	free(j->user);
	j->user = mem_copy(user.p, user.n);
	return records_put_key(&j->records, &key, bytes_str(j->fresh.secret));
}

/* The URL for clients on other machines, to be freed; NULL without tls-name and tls-listen. */
static char *find_tls_endpoint(const char *home)
{
	struct settings_state stored = { 0 };
	struct settings_list flags;
	const char *name = settings_state_open(&stored, home) ? settings_state_text(&stored, SETTING_TLS_NAME) : NULL;
	const char *listen;
	struct endpoint at;
	char *url = NULL;

	settings_file_load(home, SETTINGS_FILE_FLAGS, &flags);
	listen = settings_list_get(&flags, settings_info(SETTING_TLS_LISTEN)->name);
	if (name != NULL && listen == NULL)
		listen = settings_state_text(&stored, SETTING_TLS_LISTEN);
	if (name != NULL && listen != NULL && endpoint_parse(listen, &at)) {
		char *text = endpoint_text(name, at.port);

		url = mem_fmt("https://%s", text);
		free(text);
	}
	settings_list_fini(&flags);
	settings_state_fini(&stored);
	return url;
}

static int print_fresh(const struct key_job *j, const char *endpoint)
{
	const struct shell_settings s = { endpoint, j->records.cluster.region, j->records.home, j->fresh.id,
		                          j->fresh.secret };
	struct buf text = { 0 };
	struct report r;
	int code;

	if (j->json) {
		char *tls = find_tls_endpoint(j->records.home);

		report_begin(&r, true);
		REPORT_ROW(&r, { "user", .text = j->user != NULL ? j->user : "", .none = j->user == NULL },
		           { "access_key_id", .text = s.key_id }, { "secret_access_key", .text = s.secret },
		           { "expires", REPORT_TIME, .number = j->expires_ms * 1000 },
		           { "endpoint", .text = endpoint, .none = endpoint == NULL }, { "region", .text = s.region },
		           { "tls_endpoint", .text = tls, .absent = tls == NULL });
		report_end_in(&r, &text);
		free(tls);
	} else {
		shell_set(&text, j->fish ? SHELL_FISH : SHELL_SH, &s);
	}
	code = out_write(buf_view(&text));
	if (code != 0)
		log_info("note: the access key was created, but its secret was not printed; run `ddb key revoke %s`",
		         j->fresh.id);
	text_forget(&text);
	return code;
}

/* A key that the catalogue has is printed even if some host lacks it. */
static int issue_root(struct key_job *j, const char *endpoint)
{
	struct config_edit e;
	int code, printed;

	config_edit_open(&e, j->records.home, &j->records.cluster);
	code = config_keys_add(&e, &j->fresh);
	printed = e.changed ? print_fresh(j, endpoint) : 0;
	config_edit_close(&e);
	return code != 0 ? code : printed;
}

/* Runs a plan that calls queue_fresh, and prints the key.  Without a plan it is a root key. */
static int issue(struct key_job *j, int (*plan)(void *job))
{
	char *endpoint;
	int code;

	if (j->sh + j->fish + j->json > 1)
		opt_fail(j->line.usage, "give only one of --sh, --fish and --json");
	code = holder_opts_read(&j->given);
	if (code == 0)
		code = records_open(&j->records, &j->where);
	if (code != 0)
		return code;
	endpoint = home_endpoint(j->records.home);
	if (endpoint == NULL && !j->json) {
		log_err("no router of this home is ready, so there is no endpoint to print with the access key; wait "
		        "until one is ready, or use --json");
		return DDB_EXIT_UNAVAILABLE;
	}
	if (cred_make(&j->fresh) != 0) {
		log_err("getrandom: %m");
		code = DDB_EXIT_IO;
	}
	if (code == 0)
		code = plan != NULL ? records_change(&j->records, plan, j) : issue_root(j, endpoint);
	if (code == 0 && plan != NULL)
		code = print_fresh(j, endpoint);
	free(endpoint);
	return code;
}

static int plan_new_key(void *job)
{
	struct key_job *j = job;
	struct bytes user = bytes_str(j->line.operand[0]);
	int code = holder_opts_create(&j->given, &j->records, ACCESS_USER, user);

	return code != 0 ? code : queue_fresh(j, user);
}

static int create_root(struct key_job *j)
{
	const struct rights *r = &j->given.rights;

	if (j->line.operands > 0 || r->read.n + r->write.n + j->given.tags.n > 0 || r->files.n > 0 ||
	    j->life_ms != VERB_UNSET)
		opt_fail(j->line.usage, "a root key cannot have a user, policy, tags or expiry: it has full access "
		                        "until it is revoked");
	return issue(j, NULL);
}

static int create_key(void *job)
{
	struct key_job *j = job;
	struct access_record old;
	int code;

	if (j->root)
		return create_root(j);
	if (j->line.operands == 0)
		opt_fail(j->line.usage, "create takes USER, or --root");
	code = issue(j, plan_new_key);
	if (code == 0 && j->given.policy.n == 0 &&
	    (!records_find(&j->records, ACCESS_USER, bytes_str(j->user), &old) || old.npolicies == 0))
		log_info("note: user %s has no policy; `ddb policy put %s --read TABLE` adds one", j->user, j->user);
	return code;
}

/* --- rotate and revoke */

/* The operand is the id of a key, or else a user.  Finds that key, or all of the user's; there is at least one. */
static int find_keys(const struct key_job *j, const struct records_key **keys, size_t *n)
{
	struct bytes word = bytes_str(j->line.operand[0]);
	struct access_record found;

	if (records_find(&j->records, ACCESS_KEY, word, &found)) {
		for (*keys = records_keys(&j->records, found.user, n); !bytes_eq((*keys)->id, word);)
			++*keys;
		*n = 1;
		return 0;
	}
	if (records_is_root(&j->records, word)) {
		log_err("%.*s is a root key, which cannot be rotated; create a new one with `ddb key create --root`, "
		        "and then revoke the old one",
		        BYTES_ARG(word));
		return DDB_EXIT_USAGE;
	}
	if (!records_find(&j->records, ACCESS_USER, word, &found)) {
		log_err("there is no access key or user named %.*s; see `ddb key list`", BYTES_ARG(word));
		return DDB_EXIT_NEGATIVE;
	}
	*keys = records_keys(&j->records, word, n);
	if (*n > 0)
		return 0;
	log_err("user %.*s has no keys", BYTES_ARG(word));
	return DDB_EXIT_NEGATIVE;
}

/* The key that an earlier rotation has replaced expires, so it gives way to one that does not. */
static int rank(const struct access_record *key)
{
	return key->expires_ms == 0 ? 2 : records_is_expired(key) ? 0 : 1;
}

static int find_rotated(const struct key_job *j, struct access_record *best)
{
	const struct records_key *keys;
	struct access_record key;
	size_t n, equals = 0;
	int code = find_keys(j, &keys, &n);

	for (size_t i = 0; code == 0 && i < n; i++) {
		if (!records_find(&j->records, ACCESS_KEY, keys[i].id, &key) || (equals > 0 && rank(&key) < rank(best)))
			continue;
		equals = equals > 0 && rank(&key) == rank(best) ? equals + 1 : 1;
		*best = key;
	}
	if (code != 0 || equals == 1)
		return code;
	log_err("user %s has several keys; give one of the access key ids that `ddb key list %s` shows",
	        j->line.operand[0], j->line.operand[0]);
	return DDB_EXIT_USAGE;
}

/* So that regular rotations do not pile up keys.  The limit keeps the rotation one atomic change. */
static void delete_expired(struct records *r, struct bytes user)
{
	struct access_record key;
	size_t n, room = ACCESS_EDITS_MAX - 2;
	const struct records_key *keys = records_keys(r, user, &n);

	for (size_t i = 0; i < n && room > 0; i++) {
		if (records_find(r, ACCESS_KEY, keys[i].id, &key) && records_is_expired(&key)) {
			records_delete(r, &key);
			room--;
		}
	}
}

static int plan_rotate(void *job)
{
	struct key_job *j = job;
	uint64_t grace_ms = j->grace_ms != VERB_UNSET ? j->grace_ms : GRACE_MS;
	uint64_t end_ms = clock_wall_us() / 1000 + grace_ms;
	struct access_record old = { 0 };
	int code = find_rotated(j, &old);

	if (code == 0 && old.expires_ms != 0 && j->life_ms == VERB_UNSET) {
		log_err("key %.*s has an expiry, so say when the new one expires: --expires TIME, or 0 for never",
		        BYTES_ARG(old.name));
		code = DDB_EXIT_USAGE;
	}
	if (code == 0)
		code = queue_fresh(j, old.user);
	if (code != 0)
		return code;
	delete_expired(&j->records, old.user);
	if (grace_ms == 0) {
		records_delete(&j->records, &old);
	} else if (old.expires_ms == 0 || old.expires_ms > end_ms) {
		old.expires_ms = end_ms;
		code = records_put(&j->records, &old);
	}
	return code;
}

static int rotate(void *job)
{
	return issue(job, plan_rotate);
}

static int plan_revoke(void *job)
{
	struct key_job *j = job;
	const struct records_key *keys;
	struct access_record key;
	size_t n;
	int code = find_keys(j, &keys, &n);

	for (size_t i = 0; code == 0 && i < n; i++)
		if (records_find(&j->records, ACCESS_KEY, keys[i].id, &key))
			records_delete(&j->records, &key);
	return code;
}

static int revoke_keys(void *job)
{
	struct key_job *j = job;
	struct bytes word = bytes_str(j->line.operand[0]);
	struct access_record key;
	struct config_edit e;
	int code = records_open(&j->records, &j->where);

	if (code != 0)
		return code;
	if (!records_is_root(&j->records, word) || records_find(&j->records, ACCESS_KEY, word, &key))
		return records_change(&j->records, plan_revoke, j);
	config_edit_open(&e, j->records.home, &j->records.cluster);
	code = config_keys_revoke(&e, j->line.operand[0]);
	config_edit_close(&e);
	return code;
}

static int adopt(void *job)
{
	struct key_job *j = job;
	struct config_edit e;
	int code = records_open(&j->records, &j->where);

	if (code != 0)
		return code;
	config_edit_open(&e, j->records.home, &j->records.cluster);
	code = j->archive ? config_keys_adopt_archive(&e) : config_keys_adopt(&e);
	config_edit_close(&e);
	return code;
}

/* --- new-seal */

static int plan_new_seal(void *job)
{
	struct key_job *j = job;
	size_t n;

	records_keys(&j->records, BYTES_NONE, &n);
	if (n == 0)
		return records_new_seal(&j->records);
	log_err("existing access keys are encrypted with the cluster's " ACCESS_SEAL_FILE
	        "; revoke all %zu of them before you replace that file",
	        n);
	return DDB_EXIT_NEGATIVE;
}

static int new_seal(void *job)
{
	struct key_job *j = job;
	int code = records_open(&j->records, &j->where);

	return code != 0 ? code : records_change(&j->records, plan_new_seal, j);
}

/* --- the command line */

static int export(void *job)
{
	struct key_job *j = job;

	return transfer_export(&j->records, &j->where, j->out != NULL ? j->out : "-");
}

static int import(void *job)
{
	struct key_job *j = job;

	j->transfer.path = j->line.operands > 0 ? j->line.operand[0] : "-";
	return transfer_import(&j->records, &j->where, &j->transfer, &j->given);
}

static const struct verb key_verbs[] = {
	{ "list", "at most one USER", 0, 1, "json", list_keys },
	{ "create", "USER, or --root", 0, 1, "root read write policy tag expires sh fish json", create_key },
	{ "rotate", "KEY-ID or USER", 1, 1, "grace expires sh fish json", rotate },
	{ "revoke", "KEY-ID or USER", 1, 1, "", revoke_keys },
	{ "export", "no operands", 0, 0, "out", export },
	{ "import", "at most one FILE; secrets are never operands", 0, 1, "user section read write policy tag replace",
	  import },
	{ "adopt", "no operands", 0, 0, "archive", adopt },
	{ "new-seal", "no operands", 0, 0, "", new_seal },
	{ 0 },
};

int keys_run(int argc, char **argv)
{
	struct key_job j = { .given = HOLDER_OPTS_INIT, .life_ms = VERB_UNSET, .grace_ms = VERB_UNSET };
	const struct opt opts[] = {
		RIGHTS_OPTS(j.given.rights),
		HOLDER_OPTS_TAG(j.given),
		OPT_FLAG(0, "root", "create: create a root key for all hosts instead of a user's key", &j.root),
		OPT_MS(0, "expires", "TIME", "create, rotate: lifetime of the new key; 0 means unlimited", &j.life_ms,
		       0, LIFE_MS_MAX),
		OPT_MS(0, "grace", "TIME", "rotate: how long the old key stays valid (default: 24h)", &j.grace_ms, 0,
		       LIFE_MS_MAX),
		OPT_FLAG(0, "sh", "create, rotate: print settings for sh, bash and zsh (the default)", &j.sh),
		OPT_FLAG(0, "fish", "create, rotate: print settings for fish", &j.fish),
		OPT_FLAG('j', "json", "list, create, rotate: print one JSON object per line", &j.json),
		OPT_LAST('o', "out", "FILE", "export: write to this file", &j.out),
		OPT_STR(0, "user", "USER", "import: assign all keys to this user", &j.transfer.user),
		OPT_STR(0, "section", "NAME", "import: read only this section of a credentials file",
		        &j.transfer.section),
		OPT_FLAG(0, "replace", "import: replace the users, roles and keys that differ", &j.transfer.replace),
		OPT_FLAG(0, "archive", "adopt: adopt the archive's encryption keys instead of the root keys",
		         &j.archive),
		HOME_OPTS(j.where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb key",
		.operands = "[list [USER] | create USER | rotate KEY | revoke KEY | export | import [FILE] | adopt | "
			    "new-seal]",
		.example = "eval \"$(ddb key create app --read music --write orders)\"",
		.opts = opts,
		.operands_max = -1,
	};
	int code = verb_parse(&usage, key_verbs, argc, argv, &j.line)->run(&j);

	explicit_bzero(&j.fresh, sizeof j.fresh);
	free(j.user);
	records_close(&j.records);
	holder_opts_fini(&j.given);
	return code;
}
