#include "disk/lsm/store_runs.h"

#include <assert.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "disk/lsm/store_runs_impl.h"
#include "disk/run/store_mapped.h"
#include "disk/run/store_vfs.h"
#include "store/history_id.h"
#include "store/system_row.h"

#define PAST_PART 2                              /* histories become a run earlier: nobody looks up their rows */
#define LOOKING_MAX 16                           /* runs open for store_ops.look */
#define URGENT_MAX 1000                          /* rows that the loop looks up itself; that takes some milliseconds at most */

_Noreturn void store_runs_failed(struct store_runs *s)
{
	s->o.failed(s->o.arg);
	abort();
}

struct known *store_runs_known(const struct store_runs *s, uint64_t group)
{
	struct known *k;

	HASH_FIND(hh, s->groups, &group, sizeof group, k);
	return k;
}

struct known *store_runs_know(struct store_runs *s, uint64_t group)
{
	struct known *k = store_runs_known(s, group);

	if (k == NULL) {
		k = mem_new(sizeof *k);
		k->group = group;
		HASH_ADD(hh, s->groups, group, sizeof k->group, k);
	}
	return k;
}

void store_runs_changed(struct store_runs *s, struct known *k, bool changed)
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
	struct store_runs *s = arg;
	struct runs_job *job = store_runs_job(RUNS_REMOVE);

	run_pool_close(s->pool, run->number);
	run_pool_close(s->looking, run->number);
	job->run = (struct manifest_run){ .number = run->number, .file = mem_str(run->file) };
	runs_thread_submit(s->thread, job);
}

void store_runs_let_go(struct store_runs *s, struct runs_view *v)
{
	runs_view_drop(v, remove_file, s);
}

void store_runs_show(struct store_runs *s, const struct runs_view *v)
{
	struct runs_view *before = s->view;

	s->view = runs_view_new(v);
	store_runs_let_go(s, before);
}

/* Rows at rest, or young runs, that are newer than all others. */
static void show_young(struct store_runs *s, struct runs_frozen *frozen, struct runs_file *run)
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
	store_runs_show(s, &v);
	free(rows);
	free(young);
}

/* --- submitting --------------------------------------------------------------------------------------------------- */

struct runs_job *store_runs_job(enum runs_kind kind)
{
	struct runs_job *job = mem_new(sizeof *job);

	job->kind = kind;
	return job;
}

void store_runs_submit(struct store_runs *s, struct runs_job *job)
{
	runs_thread_submit(s->thread, job);
}

static void address(struct known *k, struct runs_job *job)
{
	k->jobs++;
	job->group = k->group;
	job->life = k->life;
}

static void submit_for(struct store_runs *s, struct known *k, struct runs_job *job)
{
	address(k, job);
	store_runs_submit(s, job);
}

/*
 * A job that is done without the thread comes back at the next poll all the same.  All that is kept comes back in the order given, whatever the
 * groups: so a history, of which nothing must be looked up, has a change before its group has the entry.
 */
static void keep(struct store_runs *s, struct known *k, struct runs_job *job)
{
	bool first = s->own == NULL;

	address(k, job);
	job->kept = true;
	job->next = NULL;                                /* it may come from the list that is being reported */
	k->kept++;
	*s->own_end = job;
	s->own_end = &job->next;
	if (first)
		s->o.notify(s->o.arg);
}

struct runs_frozen **store_runs_active(struct store_runs *s, uint64_t group)
{
	return history_id_group(group) > 0 ? &s->past : &s->active;
}

/*
 * What rests there goes into a run, and with it the meta of all groups that have changed; of past only the meta of histories, for the others
 * may have rows in active.  A group that gets a snapshot has its rows in another space soon; its meta waits for that.
 */
static void freeze(struct store_runs *s, struct runs_frozen **active)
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
		if (k->installing || (f->past && history_id_group(k->group) == 0))
			continue;
		f->groups[f->ngroups++] = (struct manifest_group){ k->group, k->space, share_hold(k->share), k->meta };
		store_runs_changed(s, k, false);
	}
	f->next_space = s->next_space;
	show_young(s, f, NULL);
	runs_frozen_drop(f);                             /* the view has it */
	job = store_runs_job(RUNS_FLUSH);
	job->frozen = f;
	store_runs_submit(s, job);
}

static void freeze_past(struct store_runs *s)
{
	if (resting_count(s->past->rows) > 0)
		freeze(s, &s->past);
}

/* Histories go first: a group that has an entry must have what the entry has changed. */
void store_runs_freeze(struct store_runs *s)
{
	s->wanted = false;
	freeze_past(s);
	if (resting_count(s->active->rows) == 0 && TAILQ_EMPTY(&s->changed))
		return;
	if (s->uncounted > 0)
		store_runs_settle(s);
	freeze(s, &s->active);
}

/* --- applying ----------------------------------------------------------------------------------------------------- */

/* What rows of a batch replace is often in memory.  False: for some the thread must look into runs. */
static bool look_here(struct store_runs *s, const struct known *k, struct runs_job *job)
{
	const struct resting *rows = (*store_runs_active(s, k->group))->rows;
	bool nothing = k->space == 0 || s->view->nfrozen + s->view->nyoung + s->view->nold == 0, all = true;
	bool urgent = job->batch->urgent && job->batch->n <= URGENT_MAX && k->jobs == 0;

	for (size_t i = 0; i < job->batch->n; i++) {
		struct store_row *r = &job->batch->rows[i];
		struct bytes old;

		if (r->was.known)
			continue;
		if (system_row_is(r->key))
			r->was.known = true;             /* they do not count */
		else if (k->space != 0 && resting_get(rows, k->space, r->key, &old))
			r->was = store_row_was(r->key, old);
		else
			r->was.known = nothing;
		/* The thread may have other things to do. */
		if (urgent && runs_view_was(s->view, s->pool, k->space, r, &s->key) != 0)
			store_runs_failed(s);
		all &= r->was.known;
	}
	return all;
}

static void look(struct store_runs *s, struct known *k, struct runs_job *job)
{
	bool here = k->jobs == k->kept;                  /* else it would overtake what the thread has */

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
	struct runs_job *job = store_runs_job(RUNS_LOOK);

	job->batch = b;
	look(ctx, store_runs_know(ctx, b->group), job);
}

/* Of batches that were submitted together a later one has not seen the rows of the earlier. */
static void look_again(struct store_runs *s, const struct known *k, struct runs_job *job)
{
	for (size_t i = 0; i < job->batch->n; i++) {
		struct store_row *r = &job->batch->rows[i];
		struct bytes old;

		if (!system_row_is(r->key) && store_runs_get_resting(s, k->group, k->space, r->key, &old))
			r->was = store_row_was(r->key, old);
	}
}

void store_runs_leave_active(struct store_runs *s, uint64_t group)
{
	struct runs_frozen **active = store_runs_active(s, group), *f;

	if ((*active)->refs > 1 && active == &s->past)
		freeze_past(s);
	else if ((*active)->refs > 1)
		store_runs_freeze(s);
	if ((*active)->refs == 1)
		return;
	f = *active;                                     /* it has no rows, and who reads it must go on to see none */
	*active = runs_frozen_new();
	runs_frozen_drop(f);
}

static void applied(struct store_runs *s, struct known *k, struct runs_job *job)
{
	struct store_meta m = job->batch->meta;
	struct bytes at = bytes_copy(job->batch->split);         /* what it points to goes with the rows */
	bool parted = at.n > 0;

	if (k->space == 0)
		k->space = s->next_space++;
	else if (job->late)
		look_again(s, k, job);
	store_counted(&m, &k->meta);
	for (size_t i = 0; i < job->batch->n; i++)
		store_count_row(&m, &job->batch->rows[i]);
	if (job->batch->n > 0) {
		store_runs_leave_active(s, k->group);
		store_runs_add(s, k, job->batch);
	}
	k->meta = m;
	store_runs_changed(s, k, true);
	if (parted)
		store_runs_split(s, k, job->batch, at);
	free((void *)at.p);
	m = k->meta;
	/* Both groups wait for a checkpoint of their split: neither can be split again before, nor leave the node. */
	if (parted || resting_bytes(s->active->rows) >= s->o.flush_bytes)
		store_runs_freeze(s);
	else if (resting_bytes(s->past->rows) >= s->o.flush_bytes / PAST_PART)
		freeze_past(s);
	s->events.applied(s->events.arg, job->group, &m);
}

/* --- the other operations ----------------------------------------------------------------------------------------- */

static void checkpoint(void *ctx, uint64_t group)
{
	struct store_runs *s = ctx;
	struct known *k = store_runs_know(s, group);

	if (k->meta.applied == k->durable) {
		keep(s, k, store_runs_job(RUNS_ECHO));
	} else if (k->changed && !s->wanted) {           /* else a flush that is under way reports it */
		store_runs_submit(s, store_runs_job(RUNS_WAKE));
		s->wanted = true;
	}
}

static void install_begin(void *ctx, uint64_t group)
{
	struct store_runs *s = ctx;
	struct known *k = store_runs_know(s, group);
	struct runs_job *job = store_runs_job(RUNS_INSTALL_BEGIN);

	job->space = k->coming = s->next_space++;
	submit_for(s, k, job);
}

static void install_rows(void *ctx, struct store_batch *b)
{
	struct runs_job *job = store_runs_job(RUNS_INSTALL_ROWS);

	job->batch = b;
	submit_for(ctx, store_runs_know(ctx, b->group), job);
}

static void install_end(void *ctx, uint64_t group, const struct store_meta *to)
{
	struct known *k = store_runs_know(ctx, group);
	struct runs_job *job = store_runs_job(RUNS_INSTALL_END);

	if (k->share != NULL)
		store_runs_freeze(ctx);                    /* who shares the space must not need the log of this group any more */
	job->meta = *to;
	job->space = k->coming;
	k->installing = true;
	submit_for(ctx, k, job);
}

static void install_abort(void *ctx, uint64_t group)
{
	struct known *k = store_runs_know(ctx, group);

	k->coming = 0;
	submit_for(ctx, k, store_runs_job(RUNS_INSTALL_ABORT));
}

void store_runs_leave_space(struct store_runs *s, struct known *k)
{
	struct runs_frozen *active = *store_runs_active(s, k->group);

	if (active->refs == 1 && k->share == NULL)
		resting_drop(active->rows, k->space);
	share_drop(k->share);                            /* merges leave out what nobody has any more */
	k->share = NULL;
	free(k->then);
	k->then = NULL;
	s->dropped = true;
	s->drops += history_id_group(k->group) == 0;     /* old chapters go all the time, and soon all others of their runs */
	store_runs_changed(s, k, false);
}

static void drop(void *ctx, uint64_t group)
{
	struct store_runs *s = ctx;
	struct known *k = store_runs_know(s, group);

	store_runs_leave_space(s, k);
	k->space = k->coming = 0;
	k->installing = false;
	k->meta = (struct store_meta){ 0 };
	k->durable = 0;
	k->life++;
	submit_for(s, k, store_runs_job(RUNS_DROP));
}

static void installed(struct store_runs *s, struct known *k, struct runs_job *job)
{
	store_runs_leave_space(s, k);
	k->space = job->space;
	k->coming = 0;
	k->installing = false;
	k->meta = job->meta;
	k->durable = job->meta.applied;
	s->events.installed(s->events.arg, job->group, &job->meta);
	s->events.checkpointed(s->events.arg, job->group, job->meta.applied);    /* somebody may have asked for one before */
}

static int scan_all(void *ctx, void (*each)(void *arg, uint64_t group, const struct store_meta *meta), void *arg)
{
	struct known *k, *next;

	HASH_ITER(hh, ((struct store_runs *)ctx)->groups, k, next)
		if (k->space != 0 || k->meta.damaged)
			each(arg, k->group, &k->meta);
	return 0;
}

static int meta(void *ctx, uint64_t group, struct store_meta *out)
{
	struct known *k = store_runs_known(ctx, group);

	if (k == NULL || k->space == 0) {
		*out = (struct store_meta){ 0 };
		return 0;
	}
	*out = k->meta;
	return 1;
}

/* --- reports ------------------------------------------------------------------------------------------------------ */

/* Its run takes the place of the rows in memory; they are the oldest that are frozen. */
static void flushed(struct store_runs *s, struct runs_job *job)
{
	struct runs_frozen *f = job->frozen;
	struct runs_view v = *s->view, *held = s->view;

	held->refs++;                                    /* what is reported must stay */
	assert(v.frozen[v.nfrozen - 1] == f);
	v.nfrozen--;
	store_runs_show(s, &v);
	if (job->nmade > 0) {
		struct runs_file *run = runs_file_new(&job->made[0]);

		run->past = f->past;
		show_young(s, NULL, run);
	}
	for (size_t i = 0; i < f->ngroups; i++) {
		const struct manifest_group *g = &f->groups[i];
		struct known *k = store_runs_known(s, g->group);

		if (k == NULL || k->space != g->space)
			continue;
		k->durable = g->meta.applied;
		s->events.checkpointed(s->events.arg, g->group, g->meta.applied);
	}
	store_runs_let_go(s, held);
}

static void end_job(struct store_runs *s, struct runs_job *job)
{
	store_runs_let_go(s, job->view);                 /* runs may be of no use any more */
	job->view = NULL;
	runs_job_free(job);
}

static void report_of_group(struct store_runs *s, struct runs_job *job)
{
	struct known *k = store_runs_known(s, job->group);
	bool current = job->life == k->life;

	k->jobs--;
	k->kept -= job->kept;
	job->kept = false;
	if (job->kind == RUNS_INSTALL_END && job->nmade > 0)
		show_young(s, NULL, runs_file_new(&job->made[0]));
	if (current && job->kind == RUNS_LOOK && job->space != k->space && job->view != NULL) {
		store_runs_let_go(s, job->view);               /* the rows came into another space meanwhile */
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
		s->dropped = true;                       /* the run that was made is of no use */
	else if (current && job->kind == RUNS_ECHO)
		s->events.checkpointed(s->events.arg, k->group, k->durable);
	end_job(s, job);
}

/* Forget a group that has neither a store nor a job in flight. */
static void forget(struct store_runs *s, uint64_t group)
{
	struct known *k = store_runs_known(s, group);

	if (k == NULL || k->jobs > 0 || k->space != 0 || k->coming != 0 || k->meta.damaged)
		return;
	store_runs_changed(s, k, false);
	HASH_DEL(s->groups, k);
	free(k);
}

static void report(struct store_runs *s, struct runs_job *job)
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
			store_runs_merged(s, job);
		break;
	case RUNS_MEASURE:
		runs_job_file(job)->dead = job->dead;
		s->merging = false;
		break;
	case RUNS_COUNT:
		store_runs_counted(s, job);
		break;
	case RUNS_FORGET:
		store_runs_forgotten(s, job);
		break;
	case RUNS_WAKE:
		if (s->wanted)
			store_runs_freeze(s);
		break;
	case RUNS_REMOVE:
		break;
	case RUNS_FAILED:
		store_runs_failed(s);
	}
	end_job(s, job);
}

static void report_all(struct store_runs *s, struct runs_job *job)
{
	while (job != NULL) {
		struct runs_job *next = job->next;

		report(s, job);
		job = next;
	}
}

void store_runs_poll(struct store_runs *s)
{
	uint64_t queued;
	struct runs_job *done = runs_thread_done(s->thread, &queued), *own = s->own;

	if (done == NULL && own == NULL)
		return;
	s->own = NULL;
	s->own_end = &s->own;
	report_all(s, own);                              /* first: of a group it was submitted before all that the thread has */
	report_all(s, done);
	store_runs_plan(s);
	store_runs_left_settle(s);
	s->events.progress(s->events.arg, queued);
}

/* --- opening ------------------------------------------------------------------------------------------------------ */

static void fill_in(struct store_runs_options *o)
{
	if (o->flush_bytes == 0)
		o->flush_bytes = 32u << 20;
	if (o->past_bytes == 0)
		o->past_bytes = (uint64_t)8 << 30;
	if (o->wake_us == 0)
		o->wake_us = 5000000;
	if (o->open_max == 0)
		o->open_max = STORE_RUNS_FILES / 2;
}

struct store_runs *store_runs_open(const struct store_runs_options *o)
{
	struct store_runs *s = mem_new(sizeof *s);
	struct manifest_next next;
	struct manifest *m;

	assert(o->notify != NULL && o->failed != NULL);
	/* Memory statistics would make the two threads wait for one lock at every allocation.  If this fails, nothing breaks. */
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
	if (store_runs_load(s, &m, &next) == 0) {
		store_runs_left_open(s);
		s->next_space = next.space;
		s->thread = runs_thread_new(s->dir, m, next, s->o.open_max, s->o.wake_us, o->notify, o->arg);
		if (runs_thread_start(s->thread) == 0)
			return s;
	}
	store_runs_close(s);
	return NULL;
}

void store_runs_close(struct store_runs *s)
{
	struct known *k, *next;

	if (s == NULL)
		return;
	if (s->thread != NULL)
		store_runs_freeze(s);
	runs_thread_free(s->thread);
	while (s->own != NULL) {
		struct runs_job *job = s->own;

		s->own = job->next;
		runs_job_free(job);
	}
	store_runs_left_close(s);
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

uint64_t store_runs_owed(const struct store_runs *s)
{
	uint64_t n = resting_bytes(s->active->rows) + resting_bytes(s->past->rows);

	for (size_t i = 0; i < s->view->nfrozen; i++)
		n += resting_bytes(s->view->frozen[i]->rows);
	return n;
}

void store_runs_flush(struct store_runs *s)
{
	if (resting_count(s->active->rows) + resting_count(s->past->rows) > 0)
		store_runs_freeze(s);
}

void store_runs_events(struct store_runs *s, const struct store_events *e)
{
	s->events = *e;
}

struct store store_runs_store(struct store_runs *s)
{
	static const struct store_ops ops = {
		.scan_all = scan_all,
		.meta = meta,
		.get = store_runs_get,
		.seek = store_runs_seek,
		.next = store_runs_next,
		.close = store_runs_end,
		.locks = store_runs_locks,
		.apply = apply,
		.checkpoint = checkpoint,
		.snapshot = store_runs_snapshot,
		.look = store_runs_look,
		.damaged = store_runs_damaged,
		.left = store_runs_left,
		.install_begin = install_begin,
		.install_rows = install_rows,
		.install_end = install_end,
		.install_abort = install_abort,
		.drop = drop,
		.empty = store_runs_empty,
	};

	return (struct store){ &ops, s };
}
