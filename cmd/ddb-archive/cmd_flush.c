/*
 * ddb-archive flush: archives the last writes before a cluster stops.  All followed tables become restorable to one
 * time after all acknowledged writes, so that a recovery has them.  The users, roles and keys are archived too.  If one
 * table fails, the others are still archived.  It does not limit its time, and may be killed at any moment.
 */
#include <stdlib.h>

#include "base/exit.h"
#include "base/fault.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "cmd.h"
#include "folder/tables.h"
#include "pitr/pitr.h"
#include "push/capture.h"
#include "push/push_commit.h"
#include "push/round.h"
#include "run/control_plane.h"
#include "timeline/timeline.h"

#define ANSWER_MS 1000

static bool autoadmin_answers(struct archive *a)
{
	const struct rpc_admin q = { .request = admin_archived(BYTES_NONE, BYTES_NONE), .answer_ms = ANSWER_MS };

	return rpc_admin_tell(a->link, &a->cluster, &q) == RESULT_OK;
}

/* By the archive alone; also true if that is unreadable. */
static bool has_followed_table(struct archive *a)
{
	struct coverage *row;
	size_t n;
	bool has = tables_list(a, &row, &n) != 0;

	for (size_t i = 0; i < n && !has; i++) {
		struct pitr p = { .groups = 0 };

		has = row[i].dropped == 0 && (pitr_table(a, row[i].table, &p) != 0 || p.table.recovery);
		pitr_fini(&p);
	}
	tables_free(row, n);
	return has;
}

/* A table with writes does not wait for the others, because the process may be killed before all are done. */
static void archive_log(struct archive *own, struct round_table *t, void *round)
{
	uint64_t bytes = 0;

	round_push(round, own, t, 0);
	for (size_t i = 0; t->code == 0 && i < t->p.location.parts; i++)
		bytes += t->p.chain[i].staged_bytes;
	if (bytes > 0)
		push_commit(own, &t->p, NULL, NULL); /* after a failure the table is staged again */
}

static void begin_if_small(struct archive *own, struct round_table *t, void *arg)
{
	(void)arg;
	if (t->code == 0 && t->p.confirmed == 0)
		round_note(t, capture_if_small(own, t->name, &t->p));
}

static void take_last_snapshots(struct archive *own, struct round_table *t, void *arg)
{
	(void)arg;
	if (t->code == 0 && t->p.confirmed == 0)
		round_note(t, capture_snapshots(own, t->name, &t->p));
}

static void reach_common_time(struct archive *own, struct round_table *t, void *arg)
{
	const uint64_t *common = arg;

	if (t->code == 0 && (t->p.confirmed == 0 || t->p.confirmed < *common))
		round_note(t, push_reach(own, &t->p, *common));
	if (t->code == DDB_EXIT_NEGATIVE && control_plane_table(own, t->name, t->id) == CONTROL_PLANE_GONE)
		t->listed = false;
}

static bool needs_snapshots(const struct round *r)
{
	for (const struct round_table *t = r->tables; t != NULL; t = t->hh.next)
		if (t->code == 0 && t->p.confirmed == 0)
			return true;
	return false;
}

/* A table whose archive another process has changed meanwhile is staged again. */
static int commit_common_time(struct round *r)
{
	for (unsigned i = 0; i < PUSH_ATTEMPTS_MAX; i++) {
		uint64_t common = round_newest(r);
		const struct round_table *t = r->tables;
		int code;

		round_each(r, PUSH_AT_ONCE, reach_common_time, &common);
		code = round_commit(r);
		while (t != NULL && (t->code != 0 || t->p.outcome != CHAIN_OUTDATED))
			t = t->hh.next;
		if (code != 0 || t == NULL)
			return code;
	}
	return archive_error(r->a, DDB_EXIT_UNAVAILABLE, "other processes keep changing the archive; try again");
}

/* The logs of all tables come first, because a snapshot may take more time than there is. */
static int flush_tables(struct round *r)
{
	int code;

	if (r->tables != NULL)
		fault_hit("flush.tables");
	tables_prefetch(r->a, HASH_COUNT(r->tables));
	round_each(r, PUSH_AT_ONCE, archive_log, r);
	round_each(r, PUSH_AT_ONCE, begin_if_small, NULL);
	if (needs_snapshots(r)) {
		round_commit(r);
		round_each(r, PUSH_LARGE_AT_ONCE, take_last_snapshots, NULL);
	}
	code = commit_common_time(r);
	for (const struct round_table *t = r->tables; t != NULL && code == 0; t = t->hh.next)
		if (t->listed)
			code = t->code;
	return code;
}

/* A table that cannot be read in the archive, or does not continue it, would fail every later shutdown. */
static int flush_former_table(struct archive *a, uint64_t id)
{
	struct push p = { .restorable_time = 0 };
	struct pitr archived;
	int code = 0;

	if (pitr_table(a, id, &archived) == 0 && archived.table.recovery) {
		char *name = mem_copy(archived.table.name.p, archived.table.name.n);

		if (control_plane_table(a, name, id) != CONTROL_PLANE_GONE && (code = push_begin(a, name, &p)) == 0)
			code = push_last_writes(a, &p);
		push_end(&p);
		free(name);
	}
	pitr_fini(&archived);
	return code == DDB_EXIT_NEGATIVE ? 0 : code;
}

/* The agent may have been stopped before the last push of a table whose recovery was turned off. */
static int flush_former_tables(const struct round *r)
{
	struct coverage *row = NULL;
	size_t n = 0;
	int code = r->a->archives_all ? 0 : tables_list(r->a, &row, &n);

	for (size_t i = 0; i < n && code == 0; i++)
		if (row[i].dropped == 0 && round_find(r, row[i].table) == NULL)
			code = flush_former_table(r->a, row[i].table);
	tables_free(row, n);
	return code;
}

static int flush_run(struct archive *a)
{
	struct round r;
	int code;

	/* A cluster without a quorum stops at once, unless it may have something to archive. */
	if (!autoadmin_answers(a) && !a->archives_all && !has_followed_table(a))
		return 0;
	round_init(&r, a);
	code = round_begin(&r);
	if (code == 0)
		code = flush_tables(&r);
	if (code == 0)
		code = flush_former_tables(&r);
	code = code != 0 ? code : r.access_code;
	round_fini(&r);
	return code;
}

int cmd_flush(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	const struct opt opts[] = { ARCHIVE_OPTS(o), OPT_END };
	const struct opt_usage usage = {
		.program = "ddb-archive flush",
		.what = "archive the last writes before the cluster stops",
		.example = "ddb-archive flush",
		.opts = opts,
	};
	struct archive a;
	int code;

	opt_parse(&usage, argc, argv);
	code = timeline_enter(&a, &o);
	if (code == 0)
		code = flush_run(&a);
	timeline_close(&a);
	return code;
}
