/* What the agent answers about exports and imports.  Each is a record, and a job that does what the record says. */
#include <string.h>

#include "agent/agent_impl.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/mem.h"
#include "data/table.h"
#include "format/object.h"
#include "restore/restore_schema.h"

#define TOKEN_MS (8 * 3600000u) /* for so long a client token names what was asked for with it */

struct kind {
	const char *name; /* of records, verbs and the sub-command */
	const char *arn;  /* attribute */
	enum job_queue queue;
	enum result none, conflict;
	const char *not_found;
};

static const struct kind exports = { "export",
	                             "ExportArn",
	                             JOB_EXPORT,
	                             RESULT_NO_EXPORT,
	                             RESULT_EXPORT_CONFLICT,
	                             "Export not found: Export not found" }; /* twice, as the service says it */
static const struct kind imports = {
	"import", "ImportArn", JOB_IMPORT, RESULT_NO_IMPORT, RESULT_IMPORT_CONFLICT, "Import not found",
};

/* --- asked for before? -------------------------------------------------------------------------------------------- */

struct twin {
	struct agent *g;
	const struct kind *kind;
	struct bytes asked;        /* with a ClientToken */
	char id[JOB_STATE_ID_MAX]; /* of the one that was asked for with the same token */
	bool same;                 /* and in the same words */
};

/* Whatever is asked for now was asked for then. */
static bool says(struct bytes before, struct bytes now)
{
	struct item_iter it = item_iter(now);
	struct bytes name;
	struct value v, was;

	while (item_next_pair(&it, &name, &v))
		if (!item_get(before, name, &was) || !item_value_eq(v, was))
			return false;
	return true;
}

static bool look(void *arg, const char *id)
{
	struct twin *t = arg;
	struct bytes is;

	if (job_state_get(&t->g->a, t->kind->name, id, &t->g->build) != 0)
		return true;
	is = item_build_view(&t->g->build);
	if (!bytes_eq(object_bytes(is, "ClientToken"), object_bytes(t->asked, "ClientToken")) ||
	    object_u64(is, "Started") + TOKEN_MS < clock_wall_us() / 1000)
		return true;
	strcpy(t->id, id);
	t->same = says(is, t->asked);
	return false;
}

/* --- creating ----------------------------------------------------------------------------------------------------- */

static int ask(struct agent *g, const struct kind *k, struct bytes table, struct bytes asked, char id[JOB_STATE_ID_MAX])
{
	struct item_iter it = item_iter(asked);
	struct item_build b;
	struct buf arn = { 0 };
	struct bytes name;
	struct value v;
	int code;

	job_state_id(id);
	table_arn(&arn, g->a.cluster.region, "000000000000", table);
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

static void show(const struct agent_caller *q, const struct kind *k, const char *id)
{
	int code = job_state_get(&q->g->a, k->name, id, &q->g->build);

	if (code == 0)
		agent_answer_built(q);
	else
		agent_fail(q, code);
}

/* The answer comes first, so it says IN_PROGRESS however fast the job is. */
static void start(const struct agent_caller *q, const struct kind *k, const char *id, struct bytes table)
{
	show(q, k, id);
	agent_start(q->g, k->queue, id, table);
}

/* If nobody knows whether there is a table, the job sees to it. */
static void table_made(const struct agent_caller *q, const struct msg_admin_done *m, const char *id, struct bytes table)
{
	if (m->result != RESULT_IN_USE && m->result != RESULT_LIMIT && m->result != RESULT_INVALID) {
		start(q, &imports, id, table);
		return;
	}
	job_state_delete(&q->g->a, imports.name, id);
	agent_answer(q, (enum result)m->result, m->text, BYTES_NONE, false);
}

/*
 * The table of an import is made at once, so it is CREATING and its name is taken while the import waits for its turn.
 */
static void begin(const struct agent_caller *q, const struct kind *k, struct bytes table, struct bytes asked)
{
	struct agent *g = q->g;
	char id[JOB_STATE_ID_MAX];
	int code = ask(g, k, table, asked, id);

	if (code != 0) {
		agent_fail(q, code);
	} else if (k == &imports && item_check(object_bytes(asked, "Definition"))) {
		restore_schema_for_import(&g->build, object_bytes(asked, "Definition"), id);
		agent_create(q, JOB_IMPORT, item_build_view(&g->build), table_made, id);
	} else {
		start(q, k, id, table);
	}
}

static void create(const struct agent_caller *q, const struct kind *k, struct bytes table, struct bytes asked)
{
	struct twin t = { .g = q->g, .kind = k, .asked = asked };
	int code = object_bytes(asked, "ClientToken").n > 0 ? job_state_list(&q->g->a, k->name, look, &t) : 0;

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
		show(q, k, t.id);
	else if (agent_has_room(q, k->queue))
		begin(q, k, table, asked);
}

/* --- the others --------------------------------------------------------------------------------------------------- */

static void get(const struct agent_caller *q, const struct kind *k, struct bytes arn)
{
	struct agent *g = q->g;
	char id[JOB_STATE_ID_MAX];
	int code = agent_id_of(arn, k->name, id) != NULL ? job_state_get(&g->a, k->name, id, &g->build)
	                                                 : DDB_EXIT_NEGATIVE;

	if (code == 0 && bytes_eq(object_bytes(item_build_view(&g->build), k->arn), arn))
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
		create(q, k, m->name, body);
	else if (bytes_is(verb, "list"))
		agent_list(q, &(struct agent_list){ .kind = k->name,
		                                    .after = m->name,
		                                    .limit = m->limit,
		                                    .newest = true,
		                                    .get = is_wanted,
		                                    .arg = &w });
	else
		get(q, k, m->name);
}

void agent_export(const struct agent_caller *q, const struct msg_admin *m)
{
	handle(q, &exports, m);
}

void agent_import(const struct agent_caller *q, const struct msg_admin *m)
{
	handle(q, &imports, m);
}
