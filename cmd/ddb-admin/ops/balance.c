#include "ops/balance.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "cli/report.h"
#include "calls/rpc_admin.h"
#include "data/attr.h"
#include "item/item_build.h"
#include "json/json_fields.h"

#define PATIENCE_MS 10000 /* for an active autoadmin */
#define UNKNOWN (-1.0)    /* the pressure of a node that does not report it */
#define BUSY 80.0         /* per cent; a node that stays at this pressure gets a remark */

struct plan {
	bool enabled;
	double mean;
	struct report nodes, steps;
	size_t measured, steps_n;
	struct buf remarks; /* lines about heat that the plan leaves as it is */
};

/* --- the plan for people */

static struct report_value percent(struct report *r, const char *name, double v)
{
	return (struct report_value){ name, REPORT_DIGITS, .text = report_fmt(r, "%.0f %%", v), .none = v < 0 };
}

static void add_balance_node(struct json_read *r, void *arg)
{
	struct plan *p = arg;
	struct report *t = &p->nodes;
	char *node = NULL, *zone = NULL;
	double pressure = UNKNOWN, planned = UNKNOWN;
	uint64_t replicas = 0, leads = 0;
	const struct json_field m[] = {
		{ "node", .text = &node },       { "zone", .text = &zone },           { "pressure", .real = &pressure },
		{ "planned", .real = &planned }, { "replicas", .number = &replicas }, { "leads", .number = &leads },
	};

	json_fields_object(r, m, ARRAY_LEN(m));
	if (pressure >= BUSY && planned >= pressure)
		buf_fmt(&p->remarks, "Node %s stays at %.0f %%: the plan has no move that relieves it.\n", node,
		        planned);
	REPORT_ROW(t, { "node", .text = report_keep(t, node) }, { "zone", .text = report_keep(t, zone) },
	           percent(t, "pressure", pressure), percent(t, "planned", planned),
	           { "replicas", REPORT_NUMBER, .number = replicas }, { "leads", REPORT_NUMBER, .number = leads });
	p->measured += pressure >= 0;
}

/* TABLE or TABLE/INDEX.  r takes over both texts. */
static const char *table_and_index(struct report *r, char *table, char *index)
{
	report_keep(r, table), report_keep(r, index);
	return strcmp(index, "-") == 0 ? table : report_fmt(r, "%s/%s", table, index);
}

static void add_step(struct json_read *r, void *arg)
{
	struct plan *p = arg;
	struct report *t = &p->steps;
	char *action = NULL, *table = NULL, *index = NULL, *from = NULL, *to = NULL, *state = NULL, *why = NULL;
	uint64_t partition = 0;
	bool leads = false;
	/* clang-format off */
	const struct json_field m[] = {
		{ "action", .text = &action }, { "table", .text = &table }, { "partition", .number = &partition },
		{ "from", .text = &from },     { "to", .text = &to },       { "state", .text = &state },
		{ "why", .text = &why },       { "index", .text = &index }, { "leads", .flag = &leads },
	};
	/* clang-format on */

	json_fields_object(r, m, ARRAY_LEN(m));
	assert(action != NULL && index != NULL); /* a missing text is "-" */
	report_keep(t, action);
	REPORT_ROW(t, { "step", .text = leads && strcmp(action, "move") == 0 ? "move+lead" : action },
	           { "table", .text = table_and_index(t, table, index) },
	           { "partition", REPORT_NUMBER, .number = partition }, { "from", .text = report_keep(t, from) },
	           { "to", .text = report_keep(t, to) }, { "state", .text = report_keep(t, state) },
	           { "why", .text = report_keep(t, why) });
	p->steps_n++;
}

static void add_unsplit(struct json_read *r, void *arg)
{
	struct plan *p = arg;
	char *table = NULL, *index = NULL, *why = NULL;
	uint64_t partition = 0;
	double heat = 0;
	const struct json_field m[] = {
		{ "table", .text = &table }, { "index", .text = &index }, { "partition", .number = &partition },
		{ "heat", .real = &heat },   { "why", .text = &why },
	};

	json_fields_object(r, m, ARRAY_LEN(m));
	assert(index != NULL);
	buf_fmt(&p->remarks, "Partition %llu of %s takes %.0f %% of a node.  A split would not help: %s.\n",
	        (unsigned long long)partition, table_and_index(&p->steps, table, index), heat, why);
	free(why);
}

static void put_plan(struct plan *p, bool begun, struct buf *out)
{
	report_end_in(&p->nodes, out);
	buf_str(out, "\n");
	report_end_in(&p->steps, out);
	if (p->steps_n > 0)
		buf_str(out, "\n");
	else if (p->remarks.n == 0)
		buf_str(out, "There is nothing to do.\n");
	buf_bytes(out, buf_view(&p->remarks));
	if (begun && p->steps_n > 0)
		buf_str(out, "The planned steps begin now; `ddb events` shows their progress.\n");
	if (p->measured > 0)
		buf_fmt(out, "The mean pressure is %.0f %%.\n", p->mean);
	if (!p->enabled)
		buf_str(out, "Balancing is off; `ddb node balance on` switches it on.\n");
}

bool balance_show(struct bytes json, bool begun, struct buf *out)
{
	struct plan p = { 0 };
	const struct json_field m[] = {
		{ "enabled", .flag = &p.enabled },
		{ "mean", .real = &p.mean },
		{ "nodes", .each = add_balance_node, .arg = &p },
		{ "steps", .each = add_step, .arg = &p },
		{ "unsplit", .each = add_unsplit, .arg = &p },
	};
	bool good;

	report_begin(&p.nodes, false);
	report_begin(&p.steps, false);
	good = json_fields_parse(json, m, ARRAY_LEN(m));
	if (good)
		put_plan(&p, begun, out);
	report_fini(&p.nodes);
	report_fini(&p.steps);
	buf_fini(&p.remarks);
	return good;
}

/* --- the command */

static int log_failure(const struct msg_admin_done *m)
{
	if (m->result == RESULT_UNKNOWN_VERB) {
		log_err("the active ddb-autoadmin runs an earlier version, which does not support `ddb node balance`; "
		        "upgrade it with `ddb deploy`");
		return DDB_EXIT_NEGATIVE;
	}
	if (m->text.n > 0)
		log_err("cannot balance: %.*s", BYTES_ARG(m->text));
	else
		log_err("no active autoadmin responds (%s); see `ddb status`", result_info(m->result)->name);
	return DDB_EXIT_UNAVAILABLE;
}

static int print_answer(struct bytes answer, const char *action, bool json)
{
	struct buf out = { 0 };
	int code;

	if (json) {
		buf_bytes(&out, answer);
		buf_str(&out, "\n");
		code = out_write(buf_view(&out));
	} else if (strcmp(action, "on") == 0 || strcmp(action, "off") == 0) {
		code = 0;
	} else if (balance_show(answer, strcmp(action, "run") == 0, &out)) {
		code = out_coloured(buf_view(&out));
	} else {
		log_err("the response from ddb-autoadmin is malformed; `ddb node balance --dry-run --json` shows it");
		code = DDB_EXIT_UNAVAILABLE;
	}
	buf_fini(&out);
	return code;
}

int balance_run(struct rpc *l, const struct cluster *c, const char *action, bool json)
{
	struct rpc_admin q = { .patience_ms = PATIENCE_MS, .retry_unavailable = true };
	struct buf answer = { 0 };
	struct msg_admin_done m;
	struct item_build b;
	int code;

	item_build_init(&b);
	item_build_item(&b);
	attr_put_str(&b, "Action", action);
	item_build_close(&b);
	q.request = admin_balance(item_build_view(&b));
	q.once = strcmp(action, "run") == 0;
	code = rpc_admin_call(l, c, &q, &answer, &m) == RESULT_OK ? print_answer(m.body, action, json)
	                                                          : log_failure(&m);
	item_build_fini(&b);
	buf_fini(&answer);
	return code;
}
