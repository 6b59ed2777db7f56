/* agent_restore: requests about restores and the restorable window of a table. */
#include <stdlib.h>

#include "agent/agent_impl.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "data/namespace.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "folder/tables.h"
#include "format/backup.h"
#include "format/findings.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "pitr/history.h"
#include "pitr/pitr.h"
#include "push/census.h"
#include "restore/restore_schema.h"
#include "run/control_plane.h"
#include "timeline/timeline.h"

#define PUSH_MS 3000     /* a restore to the latest time waits so long for the last writes */
#define PERIODS_MAX 1000 /* in one answer; the newest */

/* --- the restorable window ---------------------------------------------------------------------------------------- */

/* Has the repository left the question open?  Other failures mean that the archive lacks the table or the time. */
static bool is_unanswered(int code)
{
	return code == DDB_EXIT_UNAVAILABLE;
}

/* The folders from which the table has inherited times may have been pruned.  Whoever reads them finds any failure. */
static void refresh_origins(struct archive of, uint64_t table)
{
	bool found = true;

	for (unsigned i = 0; i < PREDECESSOR_DEPTH_MAX && found; i++)
		found = predecessor_step_back(&of, &table, &found) == 0 && found && folder_refresh(&of) == 0;
}

/*
 * Some requests have only the table's name, which an older table in the archive may have had too.  So the cluster is
 * asked first.
 */
static int find_table(struct agent_request *q, struct bytes name, uint64_t *table)
{
	char *text = mem_fmt("%.*s", BYTES_ARG(name));
	struct pitr p = { .table.id = attr_number(q->m.body, "Table") };
	int code = 0;

	if (p.table.id == 0 && control_plane_find(q->a, text, &p.table.id) != CONTROL_PLANE_PRESENT)
		code = pitr_find(q->a, text, &p);
	*table = p.table.id;
	if (code == 0)
		refresh_origins(*q->a, *table);
	pitr_fini(&p);
	free(text);
	return code;
}

/* The table that has this time, or whose times are nearest.  The own archive may not have a recovered table yet. */
static int find_in_history(struct agent_request *q, struct bytes name, uint64_t time, struct archive *of,
                           uint64_t *table)
{
	int code = find_table(q, name, table);

	*of = *q->a;
	return code == 0 && time > 0 ? history_find(of, table, time) : code;
}

static int try_writing(struct archive *a)
{
	const char *note;
	enum repo_result r = repo_probe(a->repo, REPO_PROBE_WRITE, &note);

	return r == REPO_OK ? 0 : archive_failed(a, "probe", r);
}

/* An export reads only this cluster's archive. */
bool agent_can_export(struct agent_request *q)
{
	uint64_t from = attr_number(q->m.body, "From"), time = from > 0 ? from : attr_number(q->m.body, "Time"), table;
	struct archive of = *q->a;
	int code = time > 0 ? find_in_history(q, q->m.name, time, &of, &table) : 0;

	if (is_unanswered(code))
		agent_fail(q, code);
	else if (predecessor_is_view(&of))
		agent_refuse(q, RESULT_EXPORT_TIME,
		             "That time is from before the table was recovered into this cluster. Restore the "
		             "table to that time, and export the new table");
	return q->result == RESULT_OK;
}

/* The last period is the window.  Until a recovered table has one of its own, that is an inherited one. */
static int put_periods(struct agent_request *q, uint64_t table)
{
	struct item_build *b = &q->build;
	struct coverage_period *v;
	size_t n;
	int code = history_periods(q->a, table, &v, &n);

	if (n > 0) {
		attr_put_u64(b, "Earliest", v[--n].from);
		attr_put_u64(b, "Latest", v[n].to);
	}
	if (n > 0) { /* after damage the periods found so far still hold */
		attr_put_open(b, "Earlier", ITEM_L);
		for (size_t i = n > PERIODS_MAX ? n - PERIODS_MAX : 0; i < n; i++) {
			item_build_open(b, ITEM_M);
			attr_put_u64(b, "From", v[i].from);
			attr_put_u64(b, "To", v[i].to);
			item_build_close(b);
		}
		item_build_close(b);
	}
	free(v);
	return code;
}

static void read_window(struct agent_request *q)
{
	uint64_t table;
	int code = bytes_is(object_bytes(q->m.body, "First"), "probe") ? try_writing(q->a) : 0;

	if (code != 0) {
		agent_fail(q, code);
		return;
	}
	item_build_item(&q->build);
	code = find_table(q, q->m.name, &table);
	if (code == 0)
		code = put_periods(q, table);
	item_build_close(&q->build);
	if (is_unanswered(code))
		agent_fail(q, code);
	else
		agent_answer_built(q);
}

static void start_push(struct agent *g, struct bytes table)
{
	char *name = mem_copy(table.p, table.n);

	if (namespace_name_ok(table))
		job_enqueue(g->jobs, JOB_PUSH, table, (const char *const[]){ "push", "--", name, NULL });
	free(name);
}

void agent_window(struct agent_request *q)
{
	if (bytes_is(object_bytes(q->m.body, "First"), "push"))
		start_push(q->g, q->m.name);
	agent_defer(q, AGENT_REQUESTS, read_window, NULL);
}

/* The table may still be DELETING, or have no row.  Then the census finds the drop later. */
static void record_drop(struct agent_request *q)
{
	struct census_table t = { attr_number(q->m.body, "Table"), attr_number(q->m.body, "Time") };
	char *name = mem_fmt("%.*s", BYTES_ARG(q->m.name));

	if (rows_get(q->a, NULL, COVERAGE_KEY, t.id) == 0 &&
	    control_plane_table(q->a, name, t.id) == CONTROL_PLANE_GONE)
		folder_commit(q->a, census_enter, &(struct census){ &t, 1 });
	free(name);
}

void agent_table_deleted(struct agent_request *q)
{
	agent_defer(q, AGENT_REQUESTS, record_drop, NULL);
}

/* --- restores ----------------------------------------------------------------------------------------------------- */

/* *time 0 becomes the latest.  Returns false after rejecting the request. */
static bool choose_time(struct agent_request *q, const struct pitr *p, uint64_t *time)
{
	int code = history_check(q->a, &p->coverage, p->table.name, COVERAGE_CLOCK, *time);

	if (*time == 0)
		*time = p->restorable_time;
	if (code == 0)
		code = history_check(q->a, &p->coverage, p->table.name, COVERAGE_LOST, *time);
	if (code != 0)
		agent_answer(q, RESULT_RESTORE_TIME, bytes_str(archive_why(q->a, code)));
	else if (p->coverage.floor == 0 || *time < p->coverage.floor || *time > p->restorable_time)
		agent_answer(q, RESULT_RESTORE_TIME,
		             BYTES_LIT("The restore time is not within the window of the table's archive"));
	else
		return true;
	return false;
}

/* The table that has this time: the one that the request names, or one that it continues.  time 0: the latest. */
static int find_table_at(struct agent_request *q, uint64_t time, struct archive *of, struct pitr *p)
{
	uint64_t table;
	int code = find_in_history(q, object_bytes(q->m.body, "Source"), time, of, &table);

	if (code == 0)
		code = pitr_table(of, table, p);
	if (code == 0)
		code = findings_exclude(of, &p->coverage);
	if (code != 0)
		return code;
	if (!predecessor_is_view(of))
		return timeline_confirm(of);
	p->restorable_time = history_whole(&p->coverage, p->restorable_time);
	return predecessor_limit(q->a, of->id, &p->restorable_time);
}

/* Find the source table, its archive, and the time of a restore.  Returns false after refusing the request. */
static bool find_source(struct agent_request *q, struct archive *of, struct pitr *p, uint64_t *time)
{
	struct bytes backup = object_bytes(q->m.body, "Backup"), is;
	int code;

	if (backup.n > 0) {
		if (!agent_find(q, backup, of))
			return false;
		is = item_build_view(&q->build);
		*time = attr_number(is, "Time");
		if (backup_why_lost(is).n > 0) {
			agent_refuse(q, RESULT_NO_BACKUP, "The backup cannot be restored: %.*s",
			             BYTES_ARG(backup_why_lost(is)));
			return false;
		}
		if (*time == 0) {
			agent_refuse(q, RESULT_BACKUP_IN_USE, "Backup is being created: %.*s", BYTES_ARG(backup));
			return false;
		}
		code = pitr_table(of, attr_number(is, "Table"), p);
	} else {
		*time = attr_number(q->m.body, "Time");
		code = find_table_at(q, *time, of, p);
	}
	if (code == DDB_EXIT_NEGATIVE)
		agent_answer(q, backup.n > 0 ? RESULT_NO_BACKUP : RESULT_RESTORE_TIME,
		             BYTES_LIT("The table's definition in the archive is damaged, missing or not written yet. "
		                       "If the table is still there, ddb-archive push TABLE writes it"));
	else if (code != 0)
		agent_fail(q, code);
	return code == 0 && (backup.n > 0 || choose_time(q, p, time)); /* prune keeps a backup, however old it is */
}

static bool wants_latest(const struct agent_request *q)
{
	return object_bytes(q->m.body, "Backup").n == 0 && attr_number(q->m.body, "Time") == 0;
}

/* The table may be unable to answer, or the clocks may differ.  Then the last round's time has to do. */
static void await_push(struct agent_request *q)
{
	uint64_t waited_ms = clock_ms() - q->came_ms, asked = clock_wall_us() - waited_ms * 1000;
	struct coverage c = { .time = 0 };
	struct wait w = wait_begin(waited_ms < PUSH_MS ? PUSH_MS - waited_ms : 0, WAIT_CLUSTER);
	uint64_t table;

	if (find_table(q, object_bytes(q->m.body, "Source"), &table) != 0)
		return;
	while (wait_more(&w) && folder_refresh(q->a) == 0 && tables_get(q->a, table, &c) == 0 && c.time < asked)
		coverage_fini(&c);
	coverage_fini(&c);
}

static void create_table(struct agent_request *q)
{
	struct bytes body = q->m.body, definition = object_bytes(body, "Definition");
	struct pitr p = { .groups = 0 };
	struct archive of;
	uint64_t time;

	if (wants_latest(q))
		await_push(q);
	if (!item_check(definition)) {
		agent_answer(q, RESULT_INTERNAL, BYTES_LIT("malformed"));
	} else if (agent_has_room(q) && find_source(q, &of, &p, &time)) {
		restore_schema_for_restore(&q->build, definition,
		                           &(struct restore_schema_source){ &p.table, object_bytes(body, "Backup"),
		                                                            time, of.id, q->m.by,
		                                                            attr_number(body, "Time") > 0 });
		agent_create(q, item_build_view(&q->build));
	}
	if (q->result == RESULT_IN_USE)
		q->result = RESULT_TABLE_EXISTS;
	pitr_fini(&p);
}

/* The next poll of autoadmin starts the job that fills the table. */
static void on_table_created(struct agent_request *q)
{
	q->g->unseen++;
	agent_poll_now(q->g);
}

void agent_restore(struct agent_request *q)
{
	q->kind = JOB_BACKUP;
	agent_reserve(q, JOB_RESTORE);
	if (wants_latest(q))
		start_push(q->g, object_bytes(q->m.body, "Source"));
	agent_defer(q, AGENT_REQUESTS, create_table, on_table_created);
}
