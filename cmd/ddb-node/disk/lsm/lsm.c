#include "disk/lsm/lsm.h"

#include <assert.h>
#include <sqlite3.h>
#include <stdlib.h>

#include "base/mem.h"
#include "data/by_id.h"
#include "disk/lsm/lsm_impl.h"
#include "disk/lsm/lsm_search.h"
#include "disk/sqlite/sql_sigbus.h"
#include "disk/sqlite/sql_vfs.h"
#include "store/change_log_id.h"
#include "store/retained_id.h"
#include "store/system_row.h"

#define SHRINK_STEP_BYTES (128u << 20) /* the loop evicts so much in a few milliseconds */
#define CHANGE_LOG_FLUSH_DIVISOR 2     /* change logs are flushed earlier: no read looks up their rows by key */
#define URGENT_ROWS_MAX 1000 /* the loop looks up so many rows of an urgent batch itself, in a few milliseconds */

[[noreturn]] void lsm_failed(struct lsm *s)
{
	s->o.failed(s->o.arg);
	abort();
}

struct lsm_group *lsm_group_find(const struct lsm *s, uint64_t group)
{
	struct lsm_group *k;

	BY_ID_FIND(s->groups, group, k);
	return k;
}

struct lsm_group *lsm_group_get(struct lsm *s, uint64_t group)
{
	struct lsm_group *k = lsm_group_find(s, group);

	if (k == NULL) {
		k = mem_new(sizeof *k);
		k->group = group;
		BY_ID_ADD(s->groups, group, k);
	}
	return k;
}

void lsm_set_dirty(struct lsm *s, struct lsm_group *k, bool dirty)
{
	if (dirty && !k->dirty)
		TAILQ_INSERT_TAIL(&s->dirty, k, next);
	else if (!dirty && k->dirty)
		TAILQ_REMOVE(&s->dirty, k, next);
	k->dirty = dirty;
}

/* --- views -------------------------------------------------------------------------------------------------------- */

static void remove_file(void *arg, const struct manifest_run *run)
{
	struct lsm *s = arg;
	struct lsm_job *job = lsm_job_new(LSM_JOB_REMOVE);

	lsm_pools_close(&s->pools, run->number);
	job->run = (struct manifest_run){ .number = run->number, .file = mem_str(run->file) };
	worker_thread_submit(s->thread, job);
	lsm_blob_release(s, &run->blobs);
}

void lsm_release_view(struct lsm *s, struct lsm_view *v)
{
	lsm_view_drop(v, remove_file, s);
}

void lsm_change_view(struct lsm *s, const struct lsm_change *c)
{
	struct lsm_view *before = s->view;

	s->view = lsm_view_new(before, c);
	s->settled = s->live_known = false;
	lsm_blob_count(s, c);
	lsm_release_view(s, before);
}

/* --- submitting --------------------------------------------------------------------------------------------------- */

void lsm_submit(struct lsm *s, struct lsm_job *job)
{
	job->sst = s->ssts_allowed;
	job->large_bytes = s->blobs_allowed ? s->o.large_bytes : 0;
	job->blob_file_bytes = s->o.flush_bytes + s->o.flush_bytes / 4; /* a memtable may exceed its size by a batch */
	worker_thread_submit(s->thread, job);
}

static void assign_group(struct lsm_group *k, struct lsm_job *job)
{
	k->jobs++;
	job->group = k->group;
	job->generation = k->generation;
}

static void submit_for(struct lsm *s, struct lsm_group *k, struct lsm_job *job)
{
	assign_group(k, job);
	lsm_submit(s, job);
}

/*
 * Queues a job that needs no worker; it completes at the next poll.  Such jobs complete in the order given, across
 * all groups.  The batches of a change log need no lookup, so a change is stored before the entry that caused it.
 */
static void queue_on_loop(struct lsm *s, struct lsm_group *k, struct lsm_job *job)
{
	bool first = s->loop_jobs == NULL;

	assign_group(k, job);
	job->on_loop = true;
	job->next = NULL; /* the job may come from the list that finish_jobs is walking */
	k->on_loop++;
	*s->loop_jobs_end = job;
	s->loop_jobs_end = &job->next;
	if (first)
		s->o.notify(s->o.arg);
}

struct lsm_memtable **lsm_active(struct lsm *s, uint64_t group)
{
	return change_log_id_group(group) > 0 ? &s->change_log : &s->active;
}

/*
 * Freezes a memtable and submits its flush, with the meta of every dirty group.  The memtable of change logs takes
 * only the meta of change logs, because other groups may still have rows in the memtable of items.  A group that is
 * installing a snapshot is left out: the installation commits its new space and meta.
 */
static void freeze(struct lsm *s, struct lsm_memtable **active)
{
	struct lsm_memtable *f;
	struct lsm_job *job;
	struct lsm_group *k, *next;
	size_t n = 0;

	f = *active;
	s->frozen_bytes += memtable_bytes(f->rows) + memtable_replaced(f->rows);
	f->change_log = active == &s->change_log;
	*active = lsm_memtable_new();
	TAILQ_FOREACH(k, &s->dirty, next)
		n++;
	f->groups = mem_new(n * sizeof *f->groups);
	for (k = TAILQ_FIRST(&s->dirty); k != NULL; k = next) {
		next = TAILQ_NEXT(k, next);
		if (k->installing || (f->change_log && change_log_id_group(k->group) == 0))
			continue;
		f->groups[f->ngroups++] = (struct manifest_group){ k->group, k->space, share_hold(k->share), k->meta };
		lsm_set_dirty(s, k, false);
	}
	f->next_space = s->next_space;
	if (s->damage.changed && !f->change_log)
		lsm_damage_list(s, f);
	lsm_change_view(s, &(struct lsm_change){ .frozen = f });
	lsm_memtable_drop(f); /* the view holds it now */
	job = lsm_job_new(LSM_JOB_FLUSH);
	job->frozen = f;
	lsm_submit(s, job);
}

static void freeze_change_log(struct lsm *s)
{
	if (memtable_count(s->change_log->rows) > 0)
		freeze(s, &s->change_log);
}

/* Change logs are flushed first: if an entry survives a power cut, its change records must survive, too. */
void lsm_freeze(struct lsm *s)
{
	s->checkpoint_wanted = false;
	freeze_change_log(s);
	if (memtable_count(s->active->rows) == 0 && TAILQ_EMPTY(&s->dirty) && !s->damage.changed)
		return;
	if (s->uncounted > 0)
		lsm_count_baseline(s);
	freeze(s, &s->active);
}

void lsm_flush_soon(struct lsm *s)
{
	if (!s->checkpoint_wanted)
		lsm_submit(s, lsm_job_new(LSM_JOB_WAKE));
	s->checkpoint_wanted = true;
}

/* --- applying ----------------------------------------------------------------------------------------------------- */

/* Finds in memory what the rows of a batch replace.  False: the worker must search the runs for some of them. */
static bool lookup_on_loop(struct lsm *s, const struct lsm_group *k, struct lsm_job *job)
{
	const struct memtable *rows = (*lsm_active(s, k->group))->rows;
	bool nothing = k->space == 0 || s->view->nfrozen + lsm_view_count(s->view) == 0, all = true;
	bool urgent = job->batch->urgent && job->batch->n <= URGENT_ROWS_MAX && k->jobs == 0;

	for (size_t i = 0; i < job->batch->n; i++) {
		struct store_row *r = &job->batch->rows[i];
		struct bytes old;

		if (r->was.known)
			continue;
		if (system_row_is(r->key))
			r->was.known = true; /* system rows are not counted */
		else if (k->space != 0 && memtable_get(rows, k->space, r->key, &old))
			r->was = store_row_was(r->key, old);
		else
			r->was.known = nothing;
		/* Clients wait for an urgent batch, and the worker may be busy. */
		if (urgent && lsm_search_replaced_at_hand(s->view, s->pools.loop, k->space, r, &s->key) != 0)
			lsm_damage_met(s, s->pools.loop);
		all &= r->was.known;
	}
	return all;
}

static void start_lookup(struct lsm *s, struct lsm_group *k, struct lsm_job *job)
{
	bool here = k->jobs == k->on_loop; /* else the job would overtake those that the worker has */

	job->space = k->space;
	job->late = k->jobs > 0;
	if (lookup_on_loop(s, k, job) && here) {
		queue_on_loop(s, k, job);
		return;
	}
	job->view = s->view;
	job->view->refs++;
	submit_for(s, k, job);
}

static void apply(void *ctx, struct store_batch *b)
{
	struct lsm_job *job = lsm_job_new(LSM_JOB_LOOKUP);

	job->batch = b;
	start_lookup(ctx, lsm_group_get(ctx, b->group), job);
}

/* The lookup of a batch has not seen the rows of earlier batches that were still under way. */
static void lookup_again(struct lsm *s, const struct lsm_group *k, struct lsm_job *job)
{
	for (size_t i = 0; i < job->batch->n; i++) {
		struct store_row *r = &job->batch->rows[i];
		struct bytes old;

		if (!system_row_is(r->key) && lsm_get_memtable(s, k->group, k->space, r->key, &old))
			r->was = store_row_was(r->key, old);
	}
}

void lsm_unshare_memtable(struct lsm *s, uint64_t group)
{
	struct lsm_memtable **active = lsm_active(s, group), *f;

	if ((*active)->refs > 1 && active == &s->change_log)
		freeze_change_log(s);
	else if ((*active)->refs > 1)
		lsm_freeze(s);
	if ((*active)->refs == 1)
		return;
	f = *active; /* it is empty, and its readers must not see later rows */
	*active = lsm_memtable_new();
	lsm_memtable_drop(f);
}

static void add_batch(struct lsm *s, struct lsm_group *k, struct lsm_job *job)
{
	struct store_meta m = job->batch->meta;
	struct bytes at = bytes_copy(job->batch->split); /* the memtable takes over the batch's memory */
	bool is_split = at.n > 0;

	if (k->space == 0)
		k->space = s->next_space++;
	else if (job->late)
		lookup_again(s, k, job);
	store_counted(&m, &k->meta);
	for (size_t i = 0; i < job->batch->n; i++)
		store_count_row(&m, &job->batch->rows[i]);
	if (job->batch->n > 0) {
		worker_thread_wrote(s->thread, job->batch->memory.n);
		lsm_unshare_memtable(s, k->group);
		lsm_add(s, k, job->batch);
	}
	k->meta = m;
	lsm_set_dirty(s, k, true);
	if (job->suspect != 0)
		lsm_count_again(s, k);
	if (is_split)
		lsm_split(s, k, job->batch, at);
	free((void *)at.p);
	m = k->meta;
	/* After a split, neither group can split again or leave the node until the next checkpoint. */
	if (is_split || memtable_bytes(s->active->rows) >= s->o.flush_bytes)
		lsm_freeze(s);
	else if (memtable_bytes(s->change_log->rows) >= s->o.flush_bytes / CHANGE_LOG_FLUSH_DIVISOR)
		freeze_change_log(s);
	s->events.applied(s->events.arg, job->group, &m);
}

/* --- the other operations ----------------------------------------------------------------------------------------- */

/* Moves wait for the checkpoint of a change log, so only a flush that is under way delays it. */
static void checkpoint_change_logs(struct lsm *s)
{
	if (!s->change_log_wanted || s->view->nfrozen > 0)
		return;
	s->change_log_wanted = false;
	freeze(s, &s->change_log);
}

static void checkpoint(void *ctx, uint64_t group)
{
	struct lsm *s = ctx;
	struct lsm_group *k = lsm_group_get(s, group);

	if (k->meta.applied == k->durable) {
		queue_on_loop(s, k, lsm_job_new(LSM_JOB_ECHO));
	} else if (k->dirty && change_log_id_group(group) > 0) {
		s->change_log_wanted = true;
		checkpoint_change_logs(s);
	} else if (k->dirty) { /* else a flush that is under way reports it */
		lsm_flush_soon(s);
	}
}

static void install_begin(void *ctx, uint64_t group)
{
	struct lsm *s = ctx;
	struct lsm_group *k = lsm_group_get(s, group);
	struct lsm_job *job = lsm_job_new(LSM_JOB_INSTALL_BEGIN);

	lsm_damage_install_holes(s, group, NULL);
	job->space = k->install_space = s->next_space++;
	submit_for(s, k, job);
}

static void install_rows(void *ctx, struct store_batch *b)
{
	struct lsm *s = ctx;
	struct lsm_job *job = lsm_job_new(LSM_JOB_INSTALL_ROWS);

	job->batch = b;
	job->cuts.anywhere_bytes = lsm_run_bytes(s);
	s->install_bytes += b->memory.n;
	submit_for(s, lsm_group_get(s, b->group), job);
}

static void install_end(void *ctx, uint64_t group, const struct store_meta *to)
{
	struct lsm_group *k = lsm_group_get(ctx, group);
	struct lsm_job *job = lsm_job_new(LSM_JOB_INSTALL_END);

	if (k->install_holes != NULL)
		lsm_damage_before_install(ctx, k, job);
	if (k->share != NULL)
		lsm_freeze(ctx); /* the groups that share the space must not depend on this group's log any more */
	job->meta = *to;
	job->space = k->install_space;
	k->installing = true;
	submit_for(ctx, k, job);
}

static void install_abort(void *ctx, uint64_t group)
{
	struct lsm_group *k = lsm_group_get(ctx, group);

	lsm_damage_install_holes(ctx, group, NULL);
	k->install_space = 0;
	submit_for(ctx, k, lsm_job_new(LSM_JOB_INSTALL_ABORT));
}

void lsm_abandon_space(struct lsm *s, struct lsm_group *k)
{
	struct lsm_memtable *active = *lsm_active(s, k->group);

	if (active->refs == 1 && k->share == NULL)
		memtable_drop(active->rows, k->space);
	lsm_damage_close_holes(s, k, (struct hole){ 0 });
	lsm_note_dropped(s, k->space);
	if (k->share != NULL)
		lsm_note_dropped(s, k->share->system_space);
	share_drop(k->share); /* compaction drops the rows that no group owns */
	k->share = NULL;
	free(k->baseline);
	k->baseline = NULL;
	/* Segments of change logs expire all the time, and whole runs soon follow.  They are not worth a purge. */
	s->drops += change_log_id_group(k->group) == 0;
	lsm_set_dirty(s, k, false);
}

static void drop(void *ctx, uint64_t group)
{
	struct lsm *s = ctx;
	struct lsm_group *k = lsm_group_get(s, group);

	lsm_abandon_space(s, k);
	lsm_damage_install_holes(s, group, NULL);
	k->space = k->install_space = 0;
	k->installing = false;
	k->meta = (struct store_meta){ 0 };
	k->durable = 0;
	k->generation++;
	submit_for(s, k, lsm_job_new(LSM_JOB_DROP));
}

static void finish_install(struct lsm *s, struct lsm_group *k, struct lsm_job *job)
{
	if (job->retained.group != 0)
		lsm_damage_retain(s, k, job->retained.group);
	else
		lsm_abandon_space(s, k);
	k->space = job->space;
	k->holes = k->install_holes;
	k->install_holes = NULL;
	k->install_space = 0;
	k->installing = false;
	k->meta = job->meta;
	k->durable = job->meta.applied;
	s->events.installed(s->events.arg, job->group, &job->meta);
	/* This answers a checkpoint that was requested before the installation. */
	s->events.checkpointed(s->events.arg, job->group, job->meta.applied);
}

static int scan_all(void *ctx, void (*each)(void *arg, uint64_t group, const struct store_meta *meta), void *arg)
{
	struct lsm_group *k, *next;

	HASH_ITER(hh, ((struct lsm *)ctx)->groups, k, next)
		if ((k->space != 0 || k->meta.damaged) && retained_id_group(k->group) == 0)
			each(arg, k->group, &k->meta);
	return 0;
}

static int meta(void *ctx, uint64_t group, struct store_meta *out)
{
	struct lsm_group *k = lsm_group_find(ctx, group);

	if (k == NULL || k->space == 0) {
		*out = (struct store_meta){ 0 };
		return 0;
	}
	*out = k->meta;
	return 1;
}

/* --- completed jobs ----------------------------------------------------------------------------------------------- */

/* The new runs replace the oldest frozen memtable. */
static void finish_flush(struct lsm *s, struct lsm_job *job)
{
	struct lsm_memtable *f = job->frozen;
	struct lsm_view *held = s->view;

	held->refs++; /* keeps f alive until its groups are reported */
	assert(held->frozen[held->nfrozen - 1] == f);
	lsm_replace(s, job);
	s->flushes_ended++;
	for (size_t i = 0; i < f->ngroups; i++) {
		const struct manifest_group *g = &f->groups[i];
		struct lsm_group *k = lsm_group_find(s, g->group);

		if (k == NULL || k->space != g->space)
			continue;
		/* A flush that lacks a repair must not release the log, because a crash would bring the hole back. */
		if (s->flushes_ended > k->mended_after)
			k->durable = g->meta.applied;
		s->events.checkpointed(s->events.arg, g->group, k->durable);
	}
	lsm_release_view(s, held);
}

static void release_job(struct lsm *s, struct lsm_job *job)
{
	lsm_release_view(s, job->view); /* this may delete runs that were compacted away */
	job->view = NULL;
	lsm_job_free(job);
}

static void finish_group_job(struct lsm *s, struct lsm_job *job)
{
	struct lsm_group *k = lsm_group_find(s, job->group);
	bool current = job->generation == k->generation;

	k->jobs--;
	k->on_loop -= job->on_loop;
	job->on_loop = false;
	if (job->kind == LSM_JOB_INSTALL_ROWS)
		s->install_bytes -= job->batch->memory.n;
	if (job->kind == LSM_JOB_INSTALL_END)
		lsm_replace(s, job);
	if (current && job->kind == LSM_JOB_LOOKUP && job->space != k->space && job->view != NULL) {
		lsm_release_view(s, job->view); /* the group has moved to another space: look up again */
		job->view = NULL;
		for (size_t i = 0; i < job->batch->n; i++)
			job->batch->rows[i].was.known = false;
		start_lookup(s, k, job);
		return;
	}
	if (current && job->kind == LSM_JOB_LOOKUP)
		add_batch(s, k, job);
	else if (current && job->kind == LSM_JOB_INSTALL_END)
		finish_install(s, k, job);
	else if (job->kind == LSM_JOB_INSTALL_END)
		lsm_note_dropped(s, job->space); /* the group was dropped, so the new runs are dead */
	else if (current && job->kind == LSM_JOB_ECHO)
		s->events.checkpointed(s->events.arg, k->group, k->durable);
	if (!current && job->retained.group != 0)
		drop(s, job->retained.group); /* the manifest has it, but its rows are dead, too */
	release_job(s, job);
}

/* Forget a group that has neither a store nor a job in flight. */
static void forget_if_unused(struct lsm *s, uint64_t group)
{
	struct lsm_group *k = lsm_group_find(s, group);

	if (k == NULL || k->jobs > 0 || k->space != 0 || k->install_space != 0 || k->meta.damaged)
		return;
	lsm_set_dirty(s, k, false);
	HASH_DEL(s->groups, k);
	free(k);
}

static void finish_job(struct lsm *s, struct lsm_job *job)
{
	uint64_t group = job->group;

	if (job->suspect != 0 && s->o.alone)
		lsm_failed(s);
	lsm_suspect(s, job->suspect);
	if (job->aborted) {
		lsm_compaction_aborted(s, job);
		release_job(s, job);
		return;
	}
	switch (job->kind) {
	case LSM_JOB_LOOKUP:
	case LSM_JOB_INSTALL_BEGIN:
	case LSM_JOB_INSTALL_ROWS:
	case LSM_JOB_INSTALL_END:
	case LSM_JOB_INSTALL_ABORT:
	case LSM_JOB_DROP:
	case LSM_JOB_ECHO:
		finish_group_job(s, job);
		forget_if_unused(s, group);
		return;
	case LSM_JOB_FLUSH:
		finish_flush(s, job);
		break;
	case LSM_JOB_COMPACT:
	case LSM_JOB_FORGET:
		lsm_compacted(s, job);
		break;
	case LSM_JOB_MEASURE:
		lsm_purge_measured(s, job);
		break;
	case LSM_JOB_COUNT:
		lsm_counted(s, job);
		break;
	case LSM_JOB_KEY:
		lsm_keys_changed(s, job);
		break;
	case LSM_JOB_TALLY:
		lsm_keys_counted(s, job);
		break;
	case LSM_JOB_WAKE:
		if (s->checkpoint_wanted)
			lsm_freeze(s);
		break;
	case LSM_JOB_SALVAGE:
		lsm_damage_salvaged(s, job);
		break;
	case LSM_JOB_EXAMINE:
		s->damage.files += job->mended;
		break;
	case LSM_JOB_SWAP:
	case LSM_JOB_RESIZE:
	case LSM_JOB_BACKUP:
	case LSM_JOB_TIDY:
	case LSM_JOB_REMOVE:
		break;
	case LSM_JOB_FAILED:
		lsm_failed(s);
	}
	release_job(s, job);
}

static void finish_jobs(struct lsm *s, struct lsm_job *job)
{
	while (job != NULL) {
		struct lsm_job *next = job->next;

		finish_job(s, job);
		job = next;
	}
}

void lsm_poll(struct lsm *s)
{
	struct lsm_job *done, *loop_jobs;

	fetch_poll(s->pools.fetcher);
	done = worker_thread_done(s->thread, &s->queued_bytes);
	loop_jobs = s->loop_jobs;
	if (done == NULL && loop_jobs == NULL && !s->damage.due)
		return;
	s->loop_jobs = NULL;
	s->loop_jobs_end = &s->loop_jobs;
	finish_jobs(s, loop_jobs); /* first: within a group these were submitted before the worker's jobs */
	finish_jobs(s, done);
	checkpoint_change_logs(s);
	lsm_plan(s);
	if (s->events.progress != NULL)
		s->events.progress(s->events.arg, s->queued_bytes);
}

uint64_t lsm_queued_bytes(const struct lsm *s)
{
	return s->queued_bytes;
}

/* --- opening ------------------------------------------------------------------------------------------------------ */

static void set_defaults(struct lsm_options *o)
{
	if (o->flush_bytes == 0)
		o->flush_bytes = 32u << 20;
	if (o->change_log_bytes == 0)
		o->change_log_bytes = (uint64_t)8 << 30;
	if (o->large_bytes == 0)
		o->large_bytes = 16u << 10;
	if (o->memory_bytes == 0)
		o->memory_bytes = 64u << 20;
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
	 * SQLite's memory statistics would make both threads take one lock at every allocation.  A failure is harmless.
	 */
	sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
	/* Else every connection takes 20 pages at once, and most stay idle. */
	sqlite3_config(SQLITE_CONFIG_PAGECACHE, NULL, 0, 0);
	sql_sigbus_watch();
	sql_vfs_register();
	s->o = *o;
	set_defaults(&s->o);
	s->dir = mem_str(o->dir);
	s->o.dir = s->dir;
	s->drops = s->search = 1;
	s->tombstones.state = 1;
	empty_ranges_init(&s->tombstones.empty);
	TAILQ_INIT(&s->dirty);
	s->loop_jobs_end = &s->loop_jobs;
	s->active = lsm_memtable_new();
	s->change_log = lsm_memtable_new();
	lsm_pools_init(&s->pools, &s->o);
	s->view = lsm_view_new(NULL, &(struct lsm_change){ 0 });
	if (lsm_load(s, &m, &next) == 0) {
		s->next_space = next.space;
		s->thread = worker_thread_new(s->dir, m, next, s->pools.worker, s->o.wake_us, o->notify, o->arg);
		if (worker_thread_start(s->thread) == 0)
			return s;
	}
	lsm_close(s);
	return NULL;
}

void lsm_close(struct lsm *s)
{
	struct lsm_group *k, *next;

	if (s == NULL)
		return;
	if (s->thread != NULL)
		lsm_freeze(s);
	worker_thread_free(s->thread);
	while (s->loop_jobs != NULL) {
		struct lsm_job *job = s->loop_jobs;

		s->loop_jobs = job->next;
		lsm_job_free(job);
	}
	blob_uses_fini(&s->damage.suspects);
	lsm_blob_close(s);
	lsm_pools_fini(&s->pools);
	lsm_view_drop(s->view, NULL, NULL);
	lsm_memtable_drop(s->active);
	lsm_memtable_drop(s->change_log);
	HASH_ITER(hh, s->groups, k, next) {
		HASH_DEL(s->groups, k);
		share_drop(k->share);
		holes_drop(k->holes);
		holes_drop(k->install_holes);
		free(k->baseline);
		free(k);
	}
	lsm_compaction_close(s);
	lsm_keys_close(s);
	buf_fini(&s->key);
	empty_ranges_fini(&s->tombstones.empty);
	free(s->dir);
	free(s);
}

uint64_t lsm_unflushed_bytes(const struct lsm *s)
{
	uint64_t n = memtable_bytes(s->active->rows) + memtable_bytes(s->change_log->rows);

	for (size_t i = 0; i < s->view->nfrozen; i++)
		n += memtable_bytes(s->view->frozen[i]->rows);
	return n;
}

uint64_t lsm_stalled_us(struct lsm *s, uint64_t now_us)
{
	uint64_t worker_us = worker_thread_stalled_us(s->thread, now_us),
		 readers_us = fetch_stalled_us(s->pools.fetcher, now_us);

	return worker_us > readers_us ? worker_us : readers_us;
}

void lsm_sst_allow(struct lsm *s)
{
	s->ssts_allowed = true;
}

void lsm_flush(struct lsm *s)
{
	if (memtable_count(s->active->rows) + memtable_count(s->change_log->rows) > 0)
		lsm_freeze(s);
}

void lsm_resize(struct lsm *s, uint64_t memory_bytes)
{
	uint64_t *now = &s->o.memory_bytes;
	struct lsm_job *job;

	if (*now == memory_bytes)
		return;
	*now = *now > memory_bytes + SHRINK_STEP_BYTES ? *now - SHRINK_STEP_BYTES : memory_bytes;
	job = lsm_job_new(LSM_JOB_RESIZE);
	job->cache_bytes = lsm_pools_resize(&s->pools, *now);
	lsm_submit(s, job);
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
		.attempt = lsm_attempt,
		.await = fetch_await,
		.release = fetch_release,
		.get = lsm_get,
		.seek = lsm_seek,
		.next = lsm_next,
		.step = lsm_step,
		.close = lsm_cursor_close,
		.locks = lsm_locks,
		.apply = apply,
		.checkpoint = checkpoint,
		.snapshot = lsm_snapshot,
		.look = lsm_look,
		.damaged = lsm_damaged,
		.holes = lsm_damage_holes,
		.remains = lsm_remains,
		.mend = lsm_damage_mend,
		.install_begin = install_begin,
		.install_rows = install_rows,
		.install_backlog = lsm_damage_install_backlog,
		.install_holes = lsm_damage_install_holes,
		.install_end = install_end,
		.install_abort = install_abort,
		.drop = drop,
		.empty = lsm_empty,
	};

	return (struct store){ &ops, s };
}
