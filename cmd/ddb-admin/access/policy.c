/* ddb policy: the policies of users, roles and tables, and the mode.  check.c has `ddb policy check`. */
#include <stdlib.h>
#include <string.h>

#include "access/check.h"
#include "access/denies.h"
#include "access/document.h"
#include "access/holder_opts.h"
#include "access/resource.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "cli/report.h"
#include "grammar/command.h"

struct policy_job {
	struct home_opts where;
	struct verb_line line;
	struct rights rights;
	struct check_opts check;
	bool json;
	struct buf policy; /* the one that is put or shown */

	struct records records;
	/* if the holder is a table or a stream */
	struct data data;
	char *arn;
};

/* --- holders */

static bool names_resource(const struct policy_job *j)
{
	return j->line.operands > 0 && bytes_starts(bytes_str(j->line.operand[0]), BYTES_LIT("table/"));
}

static enum iam_policy_kind policy_kind(const struct policy_job *j)
{
	if (!names_resource(j))
		return IAM_POLICY_IDENTITY;
	return strchr(j->line.operand[0] + strlen("table/"), '/') != NULL ? IAM_POLICY_STREAM : IAM_POLICY_RESOURCE;
}

static struct bytes policy_name(const struct policy_job *j)
{
	return bytes_str(j->line.operands > 1 ? j->line.operand[1] : RIGHTS_POLICY);
}

static int open_holder(struct policy_job *j)
{
	const struct cluster *c = &j->records.cluster;
	int code;

	if (names_resource(j) && j->line.operands > 1)
		opt_fail(j->line.usage, "a table has one policy, which has no name; omit the name");
	if (names_resource(j) && !bytes_utf8(bytes_str(j->line.operand[0])))
		opt_fail(j->line.usage, "the name of the table is not UTF-8");
	code = records_open(&j->records, &j->where);
	if (code != 0 || !names_resource(j))
		return code;
	j->arn = mem_fmt("arn:aws:dynamodb:%s:%s:%s", c->region, cluster_account(c), j->line.operand[0]);
	return resource_open(&j->data, j->records.home);
}

static int find_holder(const struct policy_job *j, struct access_record *h)
{
	struct bytes name;
	enum access_kind kind = holder_opts_split(j->line.operand[0], &name);

	if (records_find(&j->records, kind, name, h))
		return 0;
	log_err("there is no %s %.*s; specify user/NAME, role/NAME or table/NAME", access_record_kind_name(kind),
	        BYTES_ARG(name));
	return DDB_EXIT_NEGATIVE;
}

/* Read the policy that the operands name into j->policy, and its holder into h unless that is a resource. */
static int find_policy(struct policy_job *j, struct access_record *h)
{
	const char *holder = j->line.operand[0];
	const struct access_pair *p;
	int code;

	buf_clear(&j->policy);
	code = j->arn != NULL ? resource_get_policy(&j->data, j->arn, &j->policy, NULL) : find_holder(j, h);
	if (code != 0 || j->policy.n > 0)
		return code;
	if (j->arn != NULL) {
		log_err("%s has no resource policy", holder);
		return DDB_EXIT_NEGATIVE;
	}
	p = access_record_find(h->policies, h->npolicies, policy_name(j));
	if (p == NULL) {
		log_err("%s has no policy named %.*s; `ddb policy list %s` shows its policies", holder,
		        BYTES_ARG(policy_name(j)), holder);
		return DDB_EXIT_NEGATIVE;
	}
	buf_bytes(&j->policy, p->value);
	return 0;
}

/* --- list and show */

static void put_policy_row(struct report *r, const char *holder, struct access_pair policy)
{
	struct buf compact = { 0 };

	document_compact(&compact, policy.value);
	buf_u8(&compact, 0);
	REPORT_ROW(r, { "holder", .text = holder },
	           { "name", .text = report_fmt(r, "%.*s", BYTES_ARG(policy.name)), .none = policy.name.n == 0 },
	           { "bytes", REPORT_NUMBER, .number = policy.value.n },
	           { "document", REPORT_JSON, .text = (const char *)compact.p, .hidden = true });
	buf_fini(&compact);
}

static void put_rows(struct report *r, const struct access_record *h)
{
	for (size_t i = 0; i < h->npolicies; i++)
		put_policy_row(r, report_fmt(r, "%s/%.*s", access_record_kind_name(h->kind), BYTES_ARG(h->name)),
		               h->policies[i]);
}

static int list_policies(void *job)
{
	struct policy_job *j = job;
	struct access_record h;
	struct report r;
	int code = open_holder(j);

	if (code == 0 && j->line.operands > 0)
		code = j->arn != NULL ? resource_get_policy(&j->data, j->arn, &j->policy, NULL) : find_holder(j, &h);
	if (code != 0)
		return code;
	report_begin(&r, j->json);
	if (j->line.operands == 0) {
		for (enum access_kind kind = ACCESS_USER; kind <= ACCESS_ROLE; kind++)
			for (const struct access_entry *at = NULL; records_next(&j->records, kind, &at, &h);)
				put_rows(&r, &h);
	} else if (j->arn == NULL) {
		put_rows(&r, &h);
	} else if (j->policy.n > 0) {
		put_policy_row(&r, j->line.operand[0], (struct access_pair){ BYTES_LIT(""), buf_view(&j->policy) });
	}
	return report_end(&r);
}

/* PutResourcePolicy counts blanks, so a policy that its indentation would make too large comes without any. */
static int show_policy(void *job)
{
	struct policy_job *j = job;
	struct access_record h;
	struct buf out = { 0 };
	int code = open_holder(j);

	if (code == 0)
		code = find_policy(j, &h);
	if (code != 0)
		return code;
	document_indent(&out, buf_view(&j->policy), 0);
	if (out.n > IAM_POLICY_BYTES_MAX) {
		buf_clear(&out);
		document_compact(&out, buf_view(&j->policy));
		buf_str(&out, "\n");
	}
	return out_finish(&out);
}

/* --- put and remove */

static int plan_put(void *job)
{
	struct policy_job *j = job;
	struct access_pair policy = { policy_name(j), buf_view(&j->policy) };
	struct access_record h;
	int code = find_holder(j, &h);

	if (code != 0)
		return code;
	if (access_record_set(h.policies, &h.npolicies, ACCESS_POLICIES_MAX, policy))
		return records_put(&j->records, &h);
	log_err("%s has %d policies, which is the limit; remove one, or merge some", j->line.operand[0],
	        ACCESS_POLICIES_MAX);
	return DDB_EXIT_NEGATIVE;
}

static void finish_policy(struct policy_job *j)
{
	struct bytes name;
	enum access_kind kind = holder_opts_split(j->line.operand[0], &name);
	char *holder = names_resource(j) ? mem_str(j->line.operand[0]) : document_holder(kind, name);

	document_finish(&j->policy, policy_kind(j), &j->records.cluster, holder);
	free(holder);
}

static int put(void *job)
{
	struct policy_job *j = job;
	const struct rights *o = &j->rights;
	int code;

	if (names_resource(j) && (o->files.n == 0 || o->read.n > 0 || o->write.n > 0))
		opt_fail(j->line.usage,
		         "the policy of a table must name its principals; use --policy FILE, not --read or --write");
	code = names_resource(j) ? denies_read(&o->files, policy_kind(j), &j->policy, NULL)
	                         : rights_policy(o, &j->policy);
	if (code == 0 && j->policy.n == 0)
		opt_fail(j->line.usage, "put needs --policy FILE, or --read and --write");
	if (code == 0)
		code = open_holder(j);
	if (code != 0)
		return code;
	finish_policy(j);
	if (j->arn != NULL)
		return resource_put_policy(&j->data, j->arn, buf_view(&j->policy));
	return records_change(&j->records, plan_put, j);
}

static int plan_policy_removal(void *job)
{
	struct policy_job *j = job;
	struct access_record h;
	int code = find_policy(j, &h);

	if (code != 0)
		return code;
	if (j->arn != NULL)
		return resource_delete_policy(&j->data, j->arn);
	access_record_unset(h.policies, &h.npolicies, policy_name(j));
	return records_put(&j->records, &h);
}

static int remove_policy(void *job)
{
	struct policy_job *j = job;
	int code = open_holder(j);

	return code != 0 ? code : records_change(&j->records, plan_policy_removal, j);
}

/* --- mode */

static int plan_mode(void *job)
{
	struct policy_job *j = job;
	struct access_record mode;

	if (records_only_log(&j->records) == (strcmp(j->line.operand[0], ACCESS_MODE_LOG) == 0))
		return 0;
	if (!records_find(&j->records, ACCESS_SETTING, BYTES_LIT(ACCESS_MODE), &mode))
		mode = (struct access_record){ .kind = ACCESS_SETTING,
			                       .name = BYTES_LIT(ACCESS_MODE),
			                       .created_ms = clock_wall_us() / 1000 };
	mode.value = bytes_str(j->line.operand[0]);
	return records_put(&j->records, &mode);
}

static int print_mode(const char *name, bool json)
{
	char *line = mem_fmt(json ? "{\"mode\":\"%s\"}\n" : "%s\n", name);
	int code = out_write(bytes_str(line));

	free(line);
	return code;
}

static int mode(void *job)
{
	struct policy_job *j = job;
	const char *wanted = j->line.operands > 0 ? j->line.operand[0] : NULL;
	int code;

	if (wanted != NULL && strcmp(wanted, ACCESS_MODE_ENFORCE) != 0 && strcmp(wanted, ACCESS_MODE_LOG) != 0)
		opt_fail(j->line.usage, "the mode is " ACCESS_MODE_ENFORCE " or " ACCESS_MODE_LOG);
	code = records_open(&j->records, &j->where);
	if (code != 0)
		return code;
	if (wanted == NULL)
		return print_mode(records_only_log(&j->records) ? ACCESS_MODE_LOG : ACCESS_MODE_ENFORCE, j->json);
	code = records_change(&j->records, plan_mode, j);
	if (code == 0 && j->json)
		code = print_mode(wanted, true);
	if (code == 0 && strcmp(wanted, ACCESS_MODE_LOG) == 0)
		log_info("note: every valid key now has full access to all tables, until `ddb policy mode enforce`");
	return code;
}

/* --- the command line */

static int check(void *job)
{
	struct policy_job *j = job;
	struct check_opts *o = &j->check;
	char **word = j->line.operand;
	size_t n = j->line.operands;

	o->files = j->rights.files;
	o->json = j->json;
	if (o->files.n == 0) {
		o->caller = *word++;
		n--;
	}
	if (n < 1 || n > 2)
		opt_fail(j->line.usage, "check takes CALLER ACTION [RESOURCE], or --policy FILE ACTION [RESOURCE]");
	o->action = word[0];
	o->resource = n > 1 ? word[1] : NULL;
	return check_run(&j->where, o);
}

static const struct verb policy_verbs[] = {
	{ "list", "at most one HOLDER", 0, 1, "json", list_policies },
	{ "show", "HOLDER [NAME]", 1, 2, "json", show_policy },
	{ "put", "HOLDER [NAME]", 1, 2, "read write policy", put },
	{ "remove", "HOLDER [NAME]", 1, 2, "", remove_policy },
	{ "check", "CALLER ACTION [RESOURCE]", 1, 3, "policy index key attribute context json", check },
	{ "mode", "enforce, log or nothing", 0, 1, "json", mode },
	{ 0 },
};

int policy_run(int argc, char **argv)
{
	struct policy_job j = { .data = DATA_INIT };
	const struct opt opts[] = {
		RIGHTS_OPTS(j.rights),
		OPT_STR(0, "index", "NAME", "check: the request reads this index", &j.check.index),
		OPT_LIST(0, "key", "VALUE", "check: the request uses this partition key (dynamodb:LeadingKeys)",
		         &j.check.keys),
		OPT_LIST(0, "attribute", "NAME", "check: the request uses this attribute (dynamodb:Attributes)",
		         &j.check.attributes),
		OPT_LIST(0, "context", "KEY=VALUE", "check: set any other condition key", &j.check.context),
		OPT_FLAG('j', "json", "list, check, mode: print one JSON object per line", &j.json),
		HOME_OPTS(j.where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb policy",
		.operands = "[list [HOLDER] | show|put|remove HOLDER [NAME] | check CALLER ACTION [RESOURCE] | mode "
			    "[MODE]]",
		.what = "HOLDER is user/NAME, role/NAME or table/NAME.",
		.example = "ddb policy put user/app reports --read music\nddb policy check user/app Query music",
		.opts = opts,
		.operands_max = -1,
	};
	int code = verb_parse(&usage, policy_verbs, argc, argv, &j.line)->run(&j);

	code = data_close(&j.data, code);
	records_close(&j.records);
	buf_fini(&j.policy);
	free(j.arn);
	return code;
}
