/* ddb user and ddb role: the two holders of policies differ only in keys and trust, so they share their commands. */
#include <stdlib.h>

#include "access/document.h"
#include "access/holder_opts.h"
#include "base/out.h"
#include "base/timestamp.h"
#include "cli/report.h"
#include "grammar/command.h"

#define MARGIN 4 /* of the policies that `show` prints */

struct job {
	enum access_kind kind;
	struct home_opts where;
	struct verb_line line;
	struct holder_opts given;
	bool json;
	struct records records;
};

static struct bytes name_of(const struct job *j)
{
	return bytes_str(j->line.operand[0]);
}

/* --- list and show */

static const char *list_pairs(struct report *r, const struct access_pair *v, size_t n, bool with_values)
{
	struct buf b = { 0 };

	for (size_t i = 0; i < n; i++) {
		buf_fmt(&b, "%s%.*s", i > 0 ? "," : "", BYTES_ARG(v[i].name));
		if (with_values)
			buf_fmt(&b, "=%.*s", BYTES_ARG(v[i].value));
	}
	return n > 0 ? report_keep(r, buf_take_str(&b)) : "-";
}

static void write_key_ids(struct buf *out, const struct records_key *keys, size_t n)
{
	struct json_write w = { .b = out };

	json_write_array(&w);
	for (size_t i = 0; i < n; i++)
		json_write_string(&w, keys[i].id);
	json_write_array_end(&w);
}

static void put_row(struct report *r, const struct records *records, const struct access_record *h)
{
	struct buf ids = { 0 }, tags = { 0 }, policies = { 0 }, trust = { 0 };
	bool is_user = h->kind == ACCESS_USER;
	size_t keys_n;
	const struct records_key *keys = records_keys(records, h->name, &keys_n);

	write_key_ids(&ids, keys, keys_n);
	document_tags(&tags, h);
	document_policies(&policies, h);
	document_compact(&trust, h->trust);
	REPORT_ROW(r, { access_record_kind_name(h->kind), .text = report_fmt(r, "%.*s", BYTES_ARG(h->name)) },
	           { "arn", .text = report_keep(r, records_arn(records, h)), .hidden = true },
	           { "id", .text = report_fmt(r, "%.*s", BYTES_ARG(h->id)), .hidden = true },
	           { "created", REPORT_TIME, .number = h->created_ms * 1000 },
	           { "keys", REPORT_JSON, .text = report_keep(r, buf_take_str(&ids)),
	             .shown = report_fmt(r, "%zu", keys_n), .absent = !is_user, .hidden = !is_user },
	           { "max_session_s", REPORT_SECONDS, .number = h->session_s, .title = "SESSION", .absent = is_user,
	             .hidden = is_user },
	           { "trust_policy", REPORT_JSON, .text = report_keep(r, buf_take_str(&trust)), .absent = is_user,
	             .hidden = true },
	           { "policies", REPORT_JSON, .text = report_keep(r, buf_take_str(&policies)),
	             .shown = list_pairs(r, h->policies, h->npolicies, false) },
	           { "tags", REPORT_JSON, .text = report_keep(r, buf_take_str(&tags)),
	             .shown = list_pairs(r, h->tags, h->ntags, true), .cut = true });
}

static int list(void *job)
{
	struct job *j = job;
	const struct access_entry *at = NULL;
	struct access_record h;
	struct report r;
	int code = records_open(&j->records, &j->where);

	if (code != 0)
		return code;
	report_begin(&r, j->json);
	while (records_next(&j->records, j->kind, &at, &h))
		put_row(&r, &j->records, &h);
	return report_end(&r);
}

static void describe(struct buf *out, const struct records *records, const struct access_record *h)
{
	char *arn = records_arn(records, h);
	size_t keys_n;
	const struct records_key *keys = records_keys(records, h->name, &keys_n);

	buf_fmt(out, "%-8s %.*s\narn      %s\nid       %.*s\ncreated  ", access_record_kind_name(h->kind),
	        BYTES_ARG(h->name), arn, BYTES_ARG(h->id));
	timestamp_print(out, h->created_ms * 1000);
	buf_str(out, "\n");
	for (size_t i = 0; i < h->ntags; i++) {
		buf_str(out, "tag      ");
		out_text(out, h->tags[i].name);
		buf_str(out, "=");
		out_text(out, h->tags[i].value);
		buf_str(out, "\n");
	}
	for (size_t i = 0; i < keys_n && h->kind == ACCESS_USER; i++)
		buf_fmt(out, "key      %.*s\n", BYTES_ARG(keys[i].id));
	if (h->kind == ACCESS_ROLE) {
		buf_fmt(out, "session  at most %us\ntrust\n", (unsigned)h->session_s);
		document_indent(out, h->trust, MARGIN);
	}
	for (size_t i = 0; i < h->npolicies; i++) {
		buf_fmt(out, "policy   %.*s\n", BYTES_ARG(h->policies[i].name));
		document_indent(out, h->policies[i].value, MARGIN);
	}
	free(arn);
}

static int show(void *job)
{
	struct job *j = job;
	struct access_record h;
	struct buf out = { 0 };
	struct report r;
	int code = records_open(&j->records, &j->where);

	if (code == 0)
		code = records_need(&j->records, j->kind, name_of(j), &h);
	if (code != 0)
		return code;
	if (j->json) {
		report_begin(&r, true);
		put_row(&r, &j->records, &h);
		return report_end(&r);
	}
	describe(&out, &j->records, &h);
	return out_finish(&out);
}

/* --- create, update and remove */

static int change(struct job *j, int (*plan)(void *job))
{
	int code = holder_opts_read(&j->given);

	if (code == 0)
		code = records_open(&j->records, &j->where);
	return code != 0 ? code : records_change(&j->records, plan, j);
}

static bool names_trust(const struct holder_opts *w)
{
	return w->trusted.n > 0 || w->trust_files.n > 0;
}

static int plan_create(void *job)
{
	struct job *j = job;

	return holder_opts_create(&j->given, &j->records, j->kind, name_of(j));
}

static int create(void *job)
{
	struct job *j = job;

	if (j->kind == ACCESS_ROLE && !names_trust(&j->given))
		opt_fail(j->line.usage, "specify who may assume the role with --trust USER or --trust-policy FILE");
	return change(j, plan_create);
}

static int plan_update(void *job)
{
	struct job *j = job;

	return holder_opts_update(&j->given, &j->records, j->kind, name_of(j));
}

static int update(void *job)
{
	struct job *j = job;
	const struct holder_opts *w = &j->given;

	if (w->tags.n == 0 && w->untags.n == 0 && !names_trust(w) && w->session_ms == VERB_UNSET)
		opt_fail(j->line.usage, "update needs an option that says what to change");
	return change(j, plan_update);
}

static int plan_remove(void *job)
{
	struct job *j = job;
	struct access_record h, key;
	size_t keys_n;
	const struct records_key *keys = records_keys(&j->records, name_of(j), &keys_n);
	int code = records_need(&j->records, j->kind, name_of(j), &h);

	if (code != 0)
		return code;
	for (size_t i = 0; i < keys_n && j->kind == ACCESS_USER; i++)
		if (records_find(&j->records, ACCESS_KEY, keys[i].id, &key))
			records_delete(&j->records, &key);
	records_delete(&j->records, &h);
	return 0;
}

static int remove_holder(void *job)
{
	return change(job, plan_remove);
}

/* --- the command lines */

static const struct verb verbs[] = {
	{ "list", "no operands", 0, 0, "json", list },
	{ "show", "NAME", 1, 1, "json", show },
	{ "create", "NAME", 1, 1, "read write policy tag trust trust-policy max-session", create },
	{ "update", "NAME", 1, 1, "tag untag trust trust-policy max-session", update },
	{ "remove", "NAME", 1, 1, "", remove_holder },
	{ 0 },
};

/* clang-format off */
#define HOLDER_OPTS(j) \
	RIGHTS_OPTS((j).given.rights), \
	HOLDER_OPTS_TAG((j).given), \
	OPT_LIST(0, "untag", "KEY", "update: remove this tag", &(j).given.untags), \
	OPT_FLAG('j', "json", "list, show: print one JSON object per line", &(j).json), \
	HOME_OPTS((j).where)
/* clang-format on */

static int run(struct job *j, const char *program, const struct opt *opts, int argc, char **argv)
{
	const struct opt_usage usage = {
		.program = program,
		.operands = "[list | show NAME | create NAME | update NAME | remove NAME]",
		.example = j->kind == ACCESS_USER ? "ddb user create alice --read music"
		                                  : "ddb role create analyst --trust app --read '*'",
		.opts = opts,
		.operands_max = -1,
	};
	int code = verb_parse(&usage, verbs, argc, argv, &j->line)->run(j);

	records_close(&j->records);
	holder_opts_fini(&j->given);
	return code;
}

int holder_user_run(int argc, char **argv)
{
	struct job j = { .kind = ACCESS_USER, .given = HOLDER_OPTS_INIT };
	const struct opt opts[] = { HOLDER_OPTS(j), OPT_END };

	return run(&j, "ddb user", opts, argc, argv);
}

int holder_role_run(int argc, char **argv)
{
	struct job j = { .kind = ACCESS_ROLE, .given = HOLDER_OPTS_INIT };
	const struct opt opts[] = {
		OPT_LIST(0, "trust", "USER", "allow this user, or role/NAME, to assume the role", &j.given.trusted),
		OPT_LIST(0, "trust-policy", "FILE", "trust policy in IAM JSON: who may assume the role",
		         &j.given.trust_files),
		OPT_MS(0, "max-session", "TIME", "maximum session duration (default: 1h)", &j.given.session_ms,
		       ACCESS_SESSION_S_MIN * 1000, ACCESS_SESSION_S_MAX * 1000),
		HOLDER_OPTS(j),
		OPT_END,
	};

	return run(&j, "ddb role", opts, argc, argv);
}
