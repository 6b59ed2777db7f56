/*
 * agent_transfer: requests about exports and imports.  Each has a record (job_state.h), and a job that carries it out.
 */
#include <string.h>

#include "agent/agent_impl.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/mem.h"
#include "data/namespace.h"
#include "format/object.h"
#include "restore/restore_schema.h"

#define TOKEN_MS (8 * 3600000u) /* how long a client token makes a request idempotent */

struct kind {
	const char *name; /* of records, verbs and the sub-command */
	const char *arn;  /* name of the attribute */
	enum job_queue queue;
	enum result none, conflict;
	const char *not_found;
};

static const struct kind exports = { "export",
	                             "ExportArn",
	                             JOB_EXPORT,
	                             RESULT_NO_EXPORT,
	                             RESULT_EXPORT_CONFLICT,
	                             "Export not found: Export not found" }; /* DynamoDB says it twice */
static const struct kind imports = {
	"import", "ImportArn", JOB_IMPORT, RESULT_NO_IMPORT, RESULT_IMPORT_CONFLICT, "Import not found",
};

/* --- idempotency -------------------------------------------------------------------------------------------------- */

struct token_match {
	struct agent *g;
	const struct kind *kind;
	struct bytes table;
	struct bytes asked;        /* the request, with a ClientToken */
	char id[JOB_STATE_ID_MAX]; /* of an earlier request with the same token */
	bool same;                 /* it had the same parameters */
};

/* Does the earlier request have every attribute of the new one, with the same value? */
static bool has_same_parameters(struct bytes before, struct bytes now)
{
	struct item_iter it = item_iter(now);
	struct bytes name;
	struct value v, was;

	while (item_next_pair(&it, &name, &v))
		if (!item_get(before, name, &was) || !item_value_eq(v, was))
			return false;
	return true;
}

static bool match_token(void *arg, const char *id)
{
	struct token_match *t = arg;
	struct bytes is;

	if (job_state_get(&t->g->a, t->kind->name, id, &t->g->build) != 0)
		return true;
	is = item_build_view(&t->g->build);
	if (!agent_may_see(t->table, is) ||
	    !bytes_eq(object_bytes(is, "ClientToken"), object_bytes(t->asked, "ClientToken")) ||
	    object_u64(is, "Started") + TOKEN_MS < clock_wall_us() / 1000)
		return true;
	strcpy(t->id, id);
	t->same = has_same_parameters(is, t->asked);
	return false;
}

/* --- creating ----------------------------------------------------------------------------------------------------- */

static int create_record(struct agent *g, const struct kind *k, struct bytes table, struct bytes asked,
                         char id[JOB_STATE_ID_MAX])
{
	struct item_iter it = item_iter(asked);
	struct item_build b;
	struct buf arn = { 0 };
	struct bytes name;
	struct value v;
	int code;

	job_state_id(id);
	table_arn(&arn, g->a.cluster.region, cluster_account(&g->a.cluster), table);
	buf_fmt(&arn, "/%s/%s", k->name, id);
	item_build_init(&b);
	item_build_item(&b);
	while (item_next_pair(&it, &name, &v))
		item_build_name(&b, name), item_build_raw(&b, v.raw);
	item_build_name(&b, bytes_str(k->arn)), item_build_s(&b, buf_view(&arn));
	item_build_name(&b, BYTES_LIT("TableName")), item_build_s(&b, table);
	object_put_u64(&b, "Started", clock_wall_us() / 1000);
	item_build_close(&b);
	code = job_state_create(&g->a, k->name, id, &b);
	item_build_fini(&b);
	buf_fini(&arn);
	return code;
}

static void answer_record(const struct agent_caller *q, const struct kind *k, const char *id)
{
	int code = job_state_get(&q->g->a, k->name, id, &q->g->build);

	if (code == 0)
		agent_answer_built(q);
	else
		agent_fail(q, code);
}

/* Answer before starting the job, so the status is IN_PROGRESS however fast the job is. */
static void answer_and_queue(const struct agent_caller *q, const struct kind *k, const char *id, struct bytes table)
{
	answer_record(q, k, id);
	agent_start(q->g, k->queue, id, table);
}

/* If it is unknown whether the table was created, the job will create it. */
static void on_table_created(const struct agent_caller *q, const struct msg_admin_done *m, const char *id,
                             struct bytes table)
{
	if (m->result != RESULT_IN_USE && m->result != RESULT_LIMIT && m->result != RESULT_INVALID) {
		answer_and_queue(q, &imports, id, table);
		return;
	}
	job_state_delete(&q->g->a, imports.name, id);
	agent_answer(q, (enum result)m->result, m->text, BYTES_NONE, false);
}

/* Create an import's table at once, so that it is CREATING and its name is reserved while the import is queued. */
static void accept_request(const struct agent_caller *q, const struct kind *k, struct bytes table, struct bytes asked,
                           struct bytes by)
{
	struct agent *g = q->g;
	char id[JOB_STATE_ID_MAX];
	int code = create_record(g, k, table, asked, id);

	if (code != 0) {
		agent_fail(q, code);
	} else if (k == &imports && item_check(object_bytes(asked, "Definition"))) {
		restore_schema_for_import(&g->build, object_bytes(asked, "Definition"), id, by);
		agent_create(q, JOB_IMPORT, item_build_view(&g->build), on_table_created, id);
	} else {
		answer_and_queue(q, k, id, table);
	}
}

static void handle_create(const struct agent_caller *q, const struct kind *k, struct bytes table, struct bytes asked,
                          struct bytes by)
{
	struct token_match t = { .g = q->g, .kind = k, .table = table, .asked = asked };
	int code = object_bytes(asked, "ClientToken").n > 0 ? job_state_list(&q->g->a, k->name, match_token, &t) : 0;

	if (code != 0)
		agent_fail(q, code);
	else if (t.id[0] != '\0' && !t.same)
		agent_answer(
			q, k->conflict,
			k == &exports
				? BYTES_LIT("Export conflict: Duplicate request detected with conflicting parameters")
				: BYTES_LIT("Import conflict: Duplicate request detected with conflicting parameters"),
			BYTES_NONE, false);
	else if (t.id[0] != '\0')
		answer_record(q, k, t.id);
	else if (agent_has_room(q, k->queue))
		accept_request(q, k, table, asked, by);
}

/* --- describing and listing --------------------------------------------------------------------------------------- */

static void handle_get(const struct agent_caller *q, const struct kind *k, struct bytes name)
{
	struct bytes arn = namespace_strip(name);
	struct agent *g = q->g;
	char id[JOB_STATE_ID_MAX];
	int code = agent_id_of(arn, k->name, id) != NULL ? job_state_get(&g->a, k->name, id, &g->build)
	                                                 : DDB_EXIT_NEGATIVE;

	if (code == 0 && bytes_eq(object_bytes(item_build_view(&g->build), k->arn), arn) &&
	    agent_may_see(name, item_build_view(&g->build)))
		agent_answer_built(q);
	else if (code == 0 || code == DDB_EXIT_NEGATIVE)
		agent_refuse(q, k->none, k->not_found, arn);
	else
		agent_fail(q, code);
}

struct wanted {
	const struct kind *kind;
	struct bytes table;
};

static bool is_wanted(struct agent *g, const char *id, void *arg)
{
	const struct wanted *w = arg;

	return job_state_get(&g->a, w->kind->name, id, &g->build) == 0 &&
	       (w->table.n == 0 || bytes_eq(object_bytes(item_build_view(&g->build), "TableName"), w->table));
}

static void handle(const struct agent_caller *q, const struct kind *k, const struct msg_admin *m)
{
	struct bytes body = item_check(m->body) ? m->body : ITEM_EMPTY, verb = { m->verb.p + 7, m->verb.n - 7 };
	struct wanted w = { k, object_bytes(body, "TableName") };

	if (bytes_is(verb, "create"))
		handle_create(q, k, m->name, body, m->by);
	else if (bytes_is(verb, "list"))
		agent_list(q, &(struct agent_list){ .kind = k->name,
		                                    .after = m->name,
		                                    .limit = m->limit,
		                                    .newest = true,
		                                    .get = is_wanted,
		                                    .arg = &w });
	else
		handle_get(q, k, m->name);
}

void agent_export(const struct agent_caller *q, const struct msg_admin *m)
{
	handle(q, &exports, m);
}

void agent_import(const struct agent_caller *q, const struct msg_admin *m)
{
	handle(q, &imports, m);
}
