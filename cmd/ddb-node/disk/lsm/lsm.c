#include "disk/lsm/lsm.h"

#include <assert.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "disk/lsm/lsm_impl.h"
#include "disk/run/store_mapped.h"
#include "disk/run/store_vfs.h"
#include "store/change_log_id.h"
#include "store/system_row.h"

#define PAST_PART 2     /* histories become a run earlier: nobody looks up their rows */
#define LOOKING_MAX 16  /* runs open for store_ops.look */
#define URGENT_MAX 1000 /* rows that the loop looks up itself; that takes some milliseconds at most */

_Noreturn void lsm_failed(struct lsm *s)
{
	s->o.failed(s->o.arg);
	abort();
}

struct known *lsm_known(const struct lsm *s, uint64_t group)
{
	struct known *k;

	HASH_FIND(hh, s->groups, &group, sizeof group, k);
	return k;
}

struct known *lsm_know(struct lsm *s, uint64_t group)
{
	struct known *k = lsm_known(s, group);

	if (k == NULL) {
		k = mem_new(sizeof *k);
		k->group = group;
		HASH_ADD(hh, s->groups, group, sizeof k->group, k);
	}
	return k;
}

void lsm_changed(struct lsm *s, struct known *k, bool changed)
{
	if (changed && !k->changed)
		TAILQ_INSERT_TAIL(&s->changed, k, next);
	else if (!changed && k->changed)
		TAILQ_REMOVE(&s->changed, k, next);
	k->changed = changed;
}

/* --- views -------------------------------------------------------------------------------------------------------- */

static void remove_file(void *arg, const struct manifest_run *run)
{
	struct lsm *s = arg;
	struct runs_job *job = lsm_job(RUNS_REMOVE);

	run_pool_close(s->pool, run->number);
	run_pool_close(s->looking, run->number);
	job->run = (struct manifest_run){ .number = run->number, .file = mem_str(run->file) };
	runs_thread_submit(s->thread, job);
}

void lsm_let_go(struct lsm *s, struct runs_view *v)
{
	runs_view_drop(v, remove_file, s);
}

void lsm_show(struct lsm *s, const struct runs_view *v)
{
	struct runs_view *before = s->view;

	s->view = runs_view_new(v);
	lsm_let_go(s, before);
}

/* Rows at rest, or young runs, that are newer than all others. */
static void show_young(struct lsm *s, struct runs_frozen *frozen, struct runs_file *run)
{
	struct runs_view v = *s->view;
	struct runs_frozen **rows = mem_new((v.nfrozen + 1) * sizeof *rows);
	struct runs_file **young = mem_new((v.nyoung + 1) * sizeof *young);
	bool past = run != NULL && run->past;
	size_t i = past ? v.nyoung - v.npast : 0, end = past ? v.nyoung : v.nyoung - v.npast;

	memcpy(rows + (frozen != NULL), v.frozen, v.nfrozen * sizeof *rows);
	v.frozen = rows;
	if (frozen != NULL) {
		rows[0] = frozen;
		v.nfrozen++;
	}
	while (run != NULL && i < end && v.young[i]->is.age > run->is.age)
		i++;
	memcpy(young, v.young, i * sizeof *young);
	young[i] = run;
	memcpy(young + i + (run != NULL), v.young + i, (v.nyoung - i) * sizeof *young);
	v.young = young;
	v.nyoung += run != NULL;
	v.npast += past;
	lsm_show(s, &v);
	free(rows);
	free(young);
}

/* --- submitting --------------------------------------------------------------------------------------------------- */

struct runs_job *lsm_job(enum runs_kind kind)
{
	struct runs_job *job = mem_new(sizeof *job);

	job->kind = kind;
	return job;
}

void lsm_submit(struct lsm *s, struct runs_job *job)
{
	runs_thread_submit(s->thread, job);
}

static void address(struct known *k, struct runs_job *job)
{
	k->jobs++;
	job->group = k->group;
	job->life = k->life;
}

static void submit_for(struct lsm *s, struct known *k, struct runs_job *job)
{
	address(k, job);
	lsm_submit(s, job);
}

/*
 * A job that is done without the thread comes back at the next poll all the same.  All that is kept comes back in the
 * order given, whatever the groups: so a history, of which nothing must be looked up, has a change before its group has
 * the entry.
 */
static void keep(struct lsm *s, struct known *k, struct runs_job *job)
{
	bool first = s->own == NULL;

	address(k, job);
	job->kept = true;
	job->next = NULL; /* it may come from the list that is being reported */
	k->kept++;
	*s->own_end = job;
	s->own_end = &job->next;
	if (first)
		s->o.notify(s->o.arg);
}

struct runs_frozen **lsm_active(struct lsm *s, uint64_t group)
{
	return change_log_id_group(group) > 0 ? &s->past : &s->active;
}

/*
 * What rests there goes into a run, and with it the meta of all groups that have changed; of past only the meta of
 * histories, for the others may have rows in active.  A group that gets a snapshot has its rows in another space soon;
 * its meta waits for that.
 */
static void freeze(struct lsm *s, struct runs_frozen **active)
{
	struct runs_frozen *f;
	struct runs_job *job;
	struct known *k, *next;
	size_t n = 0;

	f = *active;
	f->past = active == &s->past;
	*active = runs_frozen_new();
	TAILQ_FOREACH(k, &s->changed, next)
		n++;
	f->groups = mem_new(n * sizeof *f->groups);
	for (k = TAILQ_FIRST(&s->changed); k != NULL; k = next) {
		next = TAILQ_NEXT(k, next);
		if (k->installing || (f->past && change_log_id_group(k->group) == 0))
			continue;
		f->groups[f->ngroups++] = (struct manifest_group){ k->group, k->space, share_hold(k->share), k->meta };
		lsm_changed(s, k, false);
	}
	f->next_space = s->next_space;
	show_young(s, f, NULL);
	runs_frozen_drop(f); /* the view has it */
	job = lsm_job(RUNS_FLUSH);
	job->frozen = f;
	lsm_submit(s, job);
}

static void freeze_past(struct lsm *s)
{
	if (memtable_count(s->past->rows) > 0)
		freeze(s, &s->past);
}

/* Histories go first: a group that has an entry must have what the entry has changed. */
void lsm_freeze(struct lsm *s)
{
	s->wanted = false;
	freeze_past(s);
	if (memtable_count(s->active->rows) == 0 && TAILQ_EMPTY(&s->changed))
		return;
	if (s->uncounted > 0)
		lsm_settle(s);
	freeze(s, &s->active);
}

/* --- applying ----------------------------------------------------------------------------------------------------- */

/* What rows of a batch replace is often in memory.  False: for some the thread must look into runs. */
static bool look_here(struct lsm *s, const struct known *k, struct runs_job *job)
{
	const struct memtable *rows = (*lsm_active(s, k->group))->rows;
	bool nothing = k->space == 0 || s->view->nfrozen + s->view->nyoung + s->view->nold == 0, all = true;
	bool urgent = job->batch->urgent && job->batch->n <= URGENT_MAX && k->jobs == 0;

	for (size_t i = 0; i < job->batch->n; i++) {
		struct store_row *r = &job->batch->rows[i];
		struct bytes old;

		if (r->was.known)
			continue;
		if (system_row_is(r->key))
			r->was.known = true; /* they do not count */
		else if (k->space != 0 && memtable_get(rows, k->space, r->key, &old))
			r->was = store_row_was(r->key, old);
		else
			r->was.known = nothing;
		/* The thread may have other things to do. */
		if (urgent && runs_view_was(s->view, s->pool, k->space, r, &s->key) != 0)
			lsm_failed(s);
		all &= r->was.known;
	}
	return all;
}

static void look(struct lsm *s, struct known *k, struct runs_job *job)
{
	bool here = k->jobs == k->kept; /* else it would overtake what the thread has */

	job->space = k->space;
	job->late = k->jobs > 0;
	if (look_here(s, k, job) && here) {
		keep(s, k, job);
		return;
	}
	job->view = s->view;
	job->view->refs++;
	submit_for(s, k, job);
}

static void apply(void *ctx, struct store_batch *b)
{
	struct runs_job *job = lsm_job(RUNS_LOOK);

	job->batch = b;
	look(ctx, lsm_know(ctx, b->group), job);
}

/* Of batches that were submitted together a later one has not seen the rows of the earlier. */
static void look_again(struct lsm *s, const struct known *k, struct runs_job *job)
{
	for (size_t i = 0; i < job->batch->n; i++) {
		struct store_row *r = &job->batch->rows[i];
		struct bytes old;

		if (!system_row_is(r->key) && lsm_get_memtable(s, k->group, k->space, r->key, &old))
			r->was = store_row_was(r->key, old);
	}
}

void lsm_leave_active(struct lsm *s, uint64_t group)
{
	struct runs_frozen **active = lsm_active(s, group), *f;

	if ((*active)->refs > 1 && active == &s->past)
		freeze_past(s);
	else if ((*active)->refs > 1)
		lsm_freeze(s);
	if ((*active)->refs == 1)
		return;
	f = *active; /* it has no rows, and who reads it must go on to see none */
	*active = runs_frozen_new();
	runs_frozen_drop(f);
}

static void applied(struct lsm *s, struct known *k, struct runs_job *job)
{
	struct store_meta m = job->batch->meta;
	struct bytes at = bytes_copy(job->batch->split); /* what it points to goes with the rows */
	bool parted = at.n > 0;

	if (k->space == 0)
		k->space = s->next_space++;
	else if (job->late)
		look_again(s, k, job);
	store_counted(&m, &k->meta);
	for (size_t i = 0; i < job->batch->n; i++)
		store_count_row(&m, &job->batch->rows[i]);
	if (job->batch->n > 0) {
		lsm_leave_active(s, k->group);
		lsm_add(s, k, job->batch);
	}
	k->meta = m;
	lsm_changed(s, k, true);
	if (parted)
		lsm_split(s, k, job->batch, at);
	free((void *)at.p);
	m = k->meta;
	/* Both groups wait for a checkpoint of their split: neither can be split again before, nor leave the node. */
	if (parted || memtable_bytes(s->active->rows) >= s->o.flush_bytes)
		lsm_freeze(s);
	else if (memtable_bytes(s->past->rows) >= s->o.flush_bytes / PAST_PART)
		freeze_past(s);
	s->events.applied(s->events.arg, job->group, &m);
}

/* --- the other operations ----------------------------------------------------------------------------------------- */

static void checkpoint(void *ctx, uint64_t group)
{
	struct lsm *s = ctx;
	struct known *k = lsm_know(s, group);

	if (k->meta.applied == k->durable) {
		keep(s, k, lsm_job(RUNS_ECHO));
	} else if (k->changed && !s->wanted) { /* else a flush that is under way reports it */
		lsm_submit(s, lsm_job(RUNS_WAKE));
		s->wanted = true;
	}
}

static void install_begin(void *ctx, uint64_t group)
{
	struct lsm *s = ctx;
	struct known *k = lsm_know(s, group);
	struct runs_job *job = lsm_job(RUNS_INSTALL_BEGIN);

	job->space = k->coming = s->next_space++;
	submit_for(s, k, job);
}

static void install_rows(void *ctx, struct store_batch *b)
{
	struct runs_job *job = lsm_job(RUNS_INSTALL_ROWS);

	job->batch = b;
	submit_for(ctx, lsm_know(ctx, b->group), job);
}

static void install_end(void *ctx, uint64_t group, const struct store_meta *to)
{
	struct known *k = lsm_know(ctx, group);
	struct runs_job *job = lsm_job(RUNS_INSTALL_END);

	if (k->share != NULL)
		lsm_freeze(ctx); /* who shares the space must not need the log of this group any more */
	job->meta = *to;
	job->space = k->coming;
	k->installing = true;
	submit_for(ctx, k, job);
}

static void install_abort(void *ctx, uint64_t group)
{
	struct known *k = lsm_know(ctx, group);

	k->coming = 0;
	submit_for(ctx, k, lsm_job(RUNS_INSTALL_ABORT));
}

void lsm_leave_space(struct lsm *s, struct known *k)
{
	struct runs_frozen *active = *lsm_active(s, k->group);

	if (active->refs == 1 && k->share == NULL)
		memtable_drop(active->rows, k->space);
	share_drop(k->share); /* merges leave out what nobody has any more */
	k->share = NULL;
	free(k->then);
	k->then = NULL;
	s->dropped = true;
	/* old chapters go all the time, and soon all others of their runs */
	s->drops += change_log_id_group(k->group) == 0;
	lsm_changed(s, k, false);
}

static void drop(void *ctx, uint64_t group)
{
	struct lsm *s = ctx;
	struct known *k = lsm_know(s, group);

	lsm_leave_space(s, k);
	k->space = k->coming = 0;
	k->installing = false;
	k->meta = (struct store_meta){ 0 };
	k->durable = 0;
	k->life++;
	submit_for(s, k, lsm_job(RUNS_DROP));
}

static void installed(struct lsm *s, struct known *k, struct runs_job *job)
{
	lsm_leave_space(s, k);
	k->space = job->space;
	k->coming = 0;
	k->installing = false;
	k->meta = job->meta;
	k->durable = job->meta.applied;
	s->events.installed(s->events.arg, job->group, &job->meta);
	/* somebody may have asked for one before */
	s->events.checkpointed(s->events.arg, job->group, job->meta.applied);
}

static int scan_all(void *ctx, void (*each)(void *arg, uint64_t group, const struct store_meta *meta), void *arg)
{
	struct known *k, *next;

	HASH_ITER(hh, ((struct lsm *)ctx)->groups, k, next)
		if (k->space != 0 || k->meta.damaged)
			each(arg, k->group, &k->meta);
	return 0;
}

static int meta(void *ctx, uint64_t group, struct store_meta *out)
{
	struct known *k = lsm_known(ctx, group);

	if (k == NULL || k->space == 0) {
		*out = (struct store_meta){ 0 };
		return 0;
	}
	*out = k->meta;
	return 1;
}

/* --- reports ------------------------------------------------------------------------------------------------------ */

/* Its run takes the place of the rows in memory; they are the oldest that are frozen. */
static void flushed(struct lsm *s, struct runs_job *job)
{
	struct runs_frozen *f = job->frozen;
	struct runs_view v = *s->view, *held = s->view;

	held->refs++; /* what is reported must stay */
	assert(v.frozen[v.nfrozen - 1] == f);
	v.nfrozen--;
	lsm_show(s, &v);
	if (job->nmade > 0) {
		struct runs_file *run = runs_file_new(&job->made[0]);

		run->past = f->past;
		show_young(s, NULL, run);
	}
	for (size_t i = 0; i < f->ngroups; i++) {
		const struct manifest_group *g = &f->groups[i];
		struct known *k = lsm_known(s, g->group);

		if (k == NULL || k->space != g->space)
			continue;
		k->durable = g->meta.applied;
		s->events.checkpointed(s->events.arg, g->group, g->meta.applied);
	}
	lsm_let_go(s, held);
}

static void end_job(struct lsm *s, struct runs_job *job)
{
	lsm_let_go(s, job->view); /* runs may be of no use any more */
	job->view = NULL;
	runs_job_free(job);
}

static void report_of_group(struct lsm *s, struct runs_job *job)
{
	struct known *k = lsm_known(s, job->group);
	bool current = job->life == k->life;

	k->jobs--;
	k->kept -= job->kept;
	job->kept = false;
	if (job->kind == RUNS_INSTALL_END && job->nmade > 0)
		show_young(s, NULL, runs_file_new(&job->made[0]));
	if (current && job->kind == RUNS_LOOK && job->space != k->space && job->view != NULL) {
		lsm_let_go(s, job->view); /* the rows came into another space meanwhile */
		job->view = NULL;
		for (size_t i = 0; i < job->batch->n; i++)
			job->batch->rows[i].was.known = false;
		look(s, k, job);
		return;
	}
	if (current && job->kind == RUNS_LOOK)
		applied(s, k, job);
	else if (current && job->kind == RUNS_INSTALL_END)
		installed(s, k, job);
	else if (job->kind == RUNS_INSTALL_END)
		s->dropped = true; /* the run that was made is of no use */
	else if (current && job->kind == RUNS_ECHO)
		s->events.checkpointed(s->events.arg, k->group, k->durable);
	end_job(s, job);
}

/* Forget a group that has neither a store nor a job in flight. */
static void forget(struct lsm *s, uint64_t group)
{
	struct known *k = lsm_known(s, group);

	if (k == NULL || k->jobs > 0 || k->space != 0 || k->coming != 0 || k->meta.damaged)
		return;
	lsm_changed(s, k, false);
	HASH_DEL(s->groups, k);
	free(k);
}

static void report(struct lsm *s, struct runs_job *job)
{
	uint64_t group = job->group;

	switch (job->kind) {
	case RUNS_LOOK:
	case RUNS_INSTALL_BEGIN:
	case RUNS_INSTALL_ROWS:
	case RUNS_INSTALL_END:
	case RUNS_INSTALL_ABORT:
	case RUNS_DROP:
	case RUNS_ECHO:
		report_of_group(s, job);
		forget(s, group);
		return;
	case RUNS_FLUSH:
		flushed(s, job);
		break;
	case RUNS_MERGE:
		if (job->no_room)
			s->merging = s->tidying = false;
		else
			lsm_merged(s, job);
		break;
	case RUNS_MEASURE:
		runs_job_file(job)->dead = job->dead;
		s->merging = false;
		break;
	case RUNS_COUNT:
		lsm_counted(s, job);
		break;
	case RUNS_FORGET:
		lsm_forgotten(s, job);
		break;
	case RUNS_WAKE:
		if (s->wanted)
			lsm_freeze(s);
		break;
	case RUNS_REMOVE:
		break;
	case RUNS_FAILED:
		lsm_failed(s);
	}
	end_job(s, job);
}

static void report_all(struct lsm *s, struct runs_job *job)
{
	while (job != NULL) {
		struct runs_job *next = job->next;

		report(s, job);
		job = next;
	}
}

void lsm_poll(struct lsm *s)
{
	uint64_t queued;
	struct runs_job *done = runs_thread_done(s->thread, &queued), *own = s->own;

	if (done == NULL && own == NULL)
		return;
	s->own = NULL;
	s->own_end = &s->own;
	report_all(s, own); /* first: of a group it was submitted before all that the thread has */
	report_all(s, done);
	lsm_plan(s);
	lsm_left_settle(s);
	s->events.progress(s->events.arg, queued);
}

/* --- opening ------------------------------------------------------------------------------------------------------ */

static void fill_in(struct lsm_options *o)
{
	if (o->flush_bytes == 0)
		o->flush_bytes = 32u << 20;
	if (o->past_bytes == 0)
		o->past_bytes = (uint64_t)8 << 30;
	if (o->wake_us == 0)
		o->wake_us = 5000000;
	if (o->open_max == 0)
		o->open_max = LSM_FILES / 2;
}

struct lsm *lsm_open(const struct lsm_options *o)
{
	struct lsm *s = mem_new(sizeof *s);
	struct manifest_next next;
	struct manifest *m;

	assert(o->notify != NULL && o->failed != NULL);
	/*
	 * Memory statistics would make the two threads wait for one lock at every allocation.  If this fails, nothing
	 * breaks.
	 */
	sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
	/* Else every connection takes 20 pages at once, and most stay idle. */
	sqlite3_config(SQLITE_CONFIG_PAGECACHE, NULL, 0, 0);
	store_mapped_watch();
	store_vfs_register();
	s->o = *o;
	fill_in(&s->o);
	s->dir = mem_str(o->dir);
	s->o.dir = s->dir;
	s->drops = 1;
	TAILQ_INIT(&s->changed);
	s->own_end = &s->own;
	s->active = runs_frozen_new();
	s->past = runs_frozen_new();
	s->pool = run_pool_new(s->dir, s->o.open_max, s->o.look);
	s->looking = run_pool_new(s->dir, LOOKING_MAX, true);
	s->view = runs_view_new(&(struct runs_view){ 0 });
	if (lsm_load(s, &m, &next) == 0) {
		lsm_left_open(s);
		s->next_space = next.space;
		s->thread = runs_thread_new(s->dir, m, next, s->o.open_max, s->o.wake_us, o->notify, o->arg);
		if (runs_thread_start(s->thread) == 0)
			return s;
	}
	lsm_close(s);
	return NULL;
}

void lsm_close(struct lsm *s)
{
	struct known *k, *next;

	if (s == NULL)
		return;
	if (s->thread != NULL)
		lsm_freeze(s);
	runs_thread_free(s->thread);
	while (s->own != NULL) {
		struct runs_job *job = s->own;

		s->own = job->next;
		runs_job_free(job);
	}
	lsm_left_close(s);
	run_pool_free(s->pool);
	run_pool_free(s->looking);
	runs_view_drop(s->view, NULL, NULL);
	runs_frozen_drop(s->active);
	runs_frozen_drop(s->past);
	HASH_ITER(hh, s->groups, k, next) {
		HASH_DEL(s->groups, k);
		share_drop(k->share);
		free(k->then);
		free(k);
	}
	buf_fini(&s->sweep_from);
	buf_fini(&s->key);
	free(s->dir);
	free(s);
}

uint64_t lsm_owed(const struct lsm *s)
{
	uint64_t n = memtable_bytes(s->active->rows) + memtable_bytes(s->past->rows);

	for (size_t i = 0; i < s->view->nfrozen; i++)
		n += memtable_bytes(s->view->frozen[i]->rows);
	return n;
}

void lsm_flush(struct lsm *s)
{
	if (memtable_count(s->active->rows) + memtable_count(s->past->rows) > 0)
		lsm_freeze(s);
}

void lsm_events(struct lsm *s, const struct store_events *e)
{
	s->events = *e;
}

struct store lsm_store(struct lsm *s)
{
	static const struct store_ops ops = {
		.scan_all = scan_all,
		.meta = meta,
		.get = lsm_get,
		.seek = lsm_seek,
		.next = lsm_next,
		.close = lsm_end,
		.locks = lsm_locks,
		.apply = apply,
		.checkpoint = checkpoint,
		.snapshot = lsm_snapshot,
		.look = lsm_look,
		.damaged = lsm_damaged,
		.left = lsm_left,
		.install_begin = install_begin,
		.install_rows = install_rows,
		.install_end = install_end,
		.install_abort = install_abort,
		.drop = drop,
		.empty = lsm_empty,
	};

	return (struct store){ &ops, s };
}
