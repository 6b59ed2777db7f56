#include "push/flush.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/fault.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "format/inventory.h"
#include "format/restorable_time.h"
#include "pitr/pitr.h"
#include "push/capture.h"
#include "push/push_access.h"
#include "push/resolve.h"
#include "run/control_plane.h"
#include "run/sentinel.h"

#define ANSWER_MS 1000

struct flushed {
	char *name;
	uint64_t id;
	struct push p;
	int code;
	bool gone; /* it was deleted meanwhile, and needs nothing */
};

struct flush {
	struct archive *a;
	struct flushed *v;
	size_t n;
};

static bool autoadmin_answers(struct archive *a)
{
	const struct rpc_admin q = { .verb = "archived", .answer_ms = ANSWER_MS };
	struct buf answer = { 0 };
	struct msg_admin_done m;
	bool answers = rpc_admin_call(a->link, &a->cluster, &q, &answer, &m) == RESULT_OK;

	buf_fini(&answer);
	return answers;
}

/* By the archive alone; also true if that is unreadable. */
static bool has_followed_table(struct archive *a)
{
	uint64_t *table;
	size_t n;
	bool has = inventory_tables(a, &table, &n) != 0;

	for (size_t i = 0; i < n && !has; i++) {
		struct pitr p;

		has = pitr_table(a, table[i], &p) != 0 || p.table.recovery || a->archives_all;
		pitr_fini(&p);
	}
	free(table);
	return has;
}

static int add_table(void *arg, const char *name, uint64_t id)
{
	struct flush *f = arg;

	MEM_PUSH(f->v, f->n, (struct flushed){ .name = mem_str(name), .id = id });
	return 0;
}

/* The logs of all tables come first, because a snapshot may take more time than there is. */
static void archive_tables(struct flush *f)
{
	struct flushed *t, *end = f->v + f->n;
	uint64_t common = 0;

	for (t = f->v; t < end; t++) {
		t->code = capture_log(f->a, t->name, t->id, &t->p);
		if (t->code == 0)
			t->code = push_publish_restorable_time(f->a, &t->p);
	}
	for (t = f->v; t < end; t++) {
		if (t->code == 0)
			t->code = capture_snapshots(f->a, t->name, &t->p);
		if (t->code == 0)
			common = MAX(common, MAX(push_newest(&t->p), t->p.floor));
	}
	for (t = f->v; t < end; t++)
		if (t->code == 0)
			t->code = capture_finalize(f->a, &t->p, &(uint64_t){ common });
	for (t = f->v; t < end; t++)
		t->gone = t->code == DDB_EXIT_NEGATIVE &&
		          control_plane_table(f->a, t->name, t->id) == CONTROL_PLANE_GONE;
}

static int resolve_intents(const struct flush *f)
{
	struct resolve_table *v = mem_new(f->n * sizeof *v);
	size_t n = 0;
	int code;

	for (struct flushed *t = f->v; t < f->v + f->n; t++)
		if (!t->gone)
			v[n++] = (struct resolve_table){ t->id, t->code == 0 ? &t->p : NULL };
	code = resolve_across(f->a, v, n);
	free(v);
	return code;
}

/* A table that has just been dropped, or has lost its recovery, must not hold the common time of the others back. */
static int publish_restorable_times(const struct flush *f)
{
	struct restorable_time *all;
	size_t n;
	int code = restorable_time_get(f->a, &all, &n);

	for (size_t i = 0; i < n; i++)
		all[i].followed = false;
	for (const struct flushed *t = f->v; t < f->v + f->n; t++) {
		if (t->code == 0)
			*restorable_time_entry(&all, &n, t->id) = (struct restorable_time){ t->id, t->p.restorable_time,
				                                                            true, push_slots(&t->p) };
		for (size_t i = 0; i < n; i++)
			all[i].followed |= all[i].table == t->id && !t->gone;
	}
	if (code == 0)
		code = restorable_time_put(f->a, all, n);
	free(all);
	return code;
}

static int flush_tables(struct flush *f)
{
	char sentinel[JOB_STATE_ID_MAX] = "";
	int code;

	sentinel_ensure(f->a, sentinel);
	fault_hit("flush.tables");
	archive_tables(f);
	code = resolve_intents(f);
	if (code == 0)
		code = publish_restorable_times(f);
	if (code == 0)
		sentinel_advance(f->a);
	for (const struct flushed *t = f->v; t < f->v + f->n && code == 0; t++)
		if (!t->gone)
			code = t->code;
	return code;
}

static bool is_followed(const struct flush *f, uint64_t id)
{
	for (size_t i = 0; i < f->n; i++)
		if (f->v[i].id == id)
			return true;
	return false;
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
static int flush_former_tables(const struct flush *f)
{
	uint64_t *table = NULL;
	size_t n = 0;
	int code = 0;

	if (!f->a->archives_all)
		inventory_tables(f->a, &table, &n);
	for (size_t i = 0; i < n && code == 0; i++)
		if (!is_followed(f, table[i]))
			code = flush_former_table(f->a, table[i]);
	free(table);
	return code;
}

int flush_run(struct archive *a)
{
	struct flush f = { .a = a };
	int code, keys;

	/* A cluster without a quorum stops at once, unless it has something to archive. */
	if (!autoadmin_answers(a) && !has_followed_table(a))
		return 0;
	keys = push_access_once(a);
	code = control_plane_followed_tables(a, add_table, &f);
	if (f.n > 0)
		code = flush_tables(&f);
	if (code == 0)
		code = flush_former_tables(&f);
	for (size_t i = 0; i < f.n; i++) {
		push_end(&f.v[i].p);
		free(f.v[i].name);
	}
	free(f.v);
	return code != 0 ? code : keys;
}
