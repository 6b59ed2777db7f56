#include "push/flush.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/fault.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "format/inventory.h"
#include "pitr/pitr.h"
#include "push/capture.h"
#include "push/push_access.h"
#include "push/round.h"
#include "run/control_plane.h"

#define ANSWER_MS 1000

static bool autoadmin_answers(struct archive *a)
{
	const struct rpc_admin q = { .request = admin_archived(BYTES_NONE, BYTES_NONE), .answer_ms = ANSWER_MS };

	return rpc_admin_tell(a->link, &a->cluster, &q) == RESULT_OK;
}

/* By the archive alone; also true if that is unreadable. */
static bool has_followed_table(struct archive *a)
{
	uint64_t *table;
	size_t n;
	bool has = inventory_tables(a, &table, &n) != 0;

	for (size_t i = 0; i < n && !has; i++) {
		struct pitr p;

		has = pitr_table(a, table[i], &p) != 0 || p.table.recovery;
		pitr_fini(&p);
	}
	free(table);
	return has;
}

static bool is_untouched(const struct push *p)
{
	for (size_t i = 0; i < p->location.parts; i++)
		if (!p->chain[i].assumed)
			return false;
	return true;
}

/* The table's own restorable time keeps this work if the process is killed before all tables are done. */
static void archive_log(struct archive *own, struct round_table *t, void *round)
{
	round_push(round, own, t, 0);
	if (t->code == 0 && !is_untouched(&t->p))
		round_note(t, push_publish_restorable_time(own, &t->p));
}

static void begin_if_small(struct archive *own, struct round_table *t, void *arg)
{
	(void)arg;
	if (t->code == 0 && !t->confirmed)
		round_note(t, capture_if_small(own, t->name, &t->p));
}

static void take_last_snapshots(struct archive *own, struct round_table *t, void *arg)
{
	(void)arg;
	if (t->code == 0 && !t->confirmed)
		round_note(t, capture_snapshots(own, t->name, &t->p));
}

static void reach_common_time(struct archive *own, struct round_table *t, void *arg)
{
	const uint64_t *common = arg;

	if (t->code == 0 && (!t->confirmed || t->p.confirmed < *common))
		round_note(t, push_reach(own, &t->p, *common));
	if (t->code == DDB_EXIT_NEGATIVE && control_plane_table(own, t->name, t->id) == CONTROL_PLANE_GONE)
		t->listed = false;
}

static bool needs_snapshots(const struct round *r)
{
	for (const struct round_table *t = r->tables; t != NULL; t = t->hh.next)
		if (t->code == 0 && !t->confirmed)
			return true;
	return false;
}

/* The logs of all tables come first, because a snapshot may take more time than there is. */
static void archive_tables(struct round *r)
{
	uint64_t common;

	round_each(r, PUSH_AT_ONCE, archive_log, r);
	if (needs_snapshots(r)) {
		round_publish(r, false);
		round_each(r, PUSH_AT_ONCE, begin_if_small, NULL);
		round_each(r, PUSH_LARGE_AT_ONCE, take_last_snapshots, NULL);
	}
	common = round_newest(r);
	for (const struct round_table *t = r->tables; t != NULL; t = t->hh.next)
		if (t->code == 0)
			common = MAX(common, t->p.floor);
	round_each(r, PUSH_AT_ONCE, reach_common_time, &common);
}

static int flush_tables(struct round *r)
{
	int code;

	fault_hit("flush.tables");
	code = round_load(r);
	if (code != 0)
		return code;
	archive_tables(r);
	code = round_resolve(r, NULL);
	if (code == 0)
		code = round_publish(r, false);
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
	uint64_t *table = NULL;
	size_t n = 0;
	int code = 0;

	if (!r->a->archives_all)
		code = inventory_tables(r->a, &table, &n);
	for (size_t i = 0; i < n && code == 0; i++)
		if (round_find(r, table[i]) == NULL)
			code = flush_former_table(r->a, table[i]);
	free(table);
	return code;
}

int flush_run(struct archive *a)
{
	struct round r;
	int code, keys;

	/* A cluster without a quorum stops at once, unless it may have something to archive. */
	if (!autoadmin_answers(a) && !a->archives_all && !has_followed_table(a))
		return 0;
	keys = push_access_once(a);
	round_init(&r, a);
	r.leaves_no_ops = true;
	code = round_list(&r);
	if (code == 0 && r.tables != NULL)
		code = flush_tables(&r);
	if (code == 0)
		code = flush_former_tables(&r);
	round_fini(&r);
	return code != 0 ? code : keys;
}
