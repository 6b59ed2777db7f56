/*
 * A run may have rows of many groups, so it stays when some of them are dropped.  Compaction drops such dead rows, but
 * an idle store does not compact.  So after a drop, each run that may have dead rows is measured.  If it has enough of
 * them, it is purged: rewritten by itself, without them.  That needs room only for the live rows of this one run.
 * In a quiet store, and in the sweep that a full disk begins (store/reclaim_plan.h), the same is done for obsolete
 * rows, which are measured by a sample.
 * Purges also empty the blob files that lsm_blob.c has chosen as victims, if major compactions are too slow at that.
 * And they rewrite the runs of earlier formats, which the loop cannot read without waiting for the disk, and the
 * files that have an old key.
 */
#include <sys/param.h>

#include "base/mem.h"
#include "os/diskfree.h"
#include "disk/lsm/lsm_impl.h"
#include "disk/reserve.h"
#include "store/change_log_id.h"

#define ROW_OVERHEAD_BYTES 64 /* about what key and header add to an item */
#define SEARCH_USES_MAX 50000 /* uses of blob files that one search for an old key looks at; that takes milliseconds */

/* A job on it would be aborted again and again, while its salvage waits for the room that other runs could give. */
static bool is_suspect(const struct lsm *s, const struct lsm_run *f)
{
	return blob_uses_of(&s->damage.suspects, f->info.number) > 0;
}

static struct lsm_job *job_new(const struct lsm *s, enum lsm_job_kind kind)
{
	struct lsm_job *job = lsm_job_new(kind);

	lsm_list_live(s, job);
	job->awaited = true;
	return job;
}

/*
 * For most runs, the lowest and highest key prove that no row is dead.  A store of an earlier version has only one
 * group, and needs no purge.
 */
static struct lsm_job *next_measure(struct lsm *s)
{
	const struct lsm_view *v = s->view;
	struct lsm_job *job = NULL;
	struct buf key = { 0 };
	bool found = false;

	for (size_t i = 0; i < lsm_view_count(v) && !found; i++) {
		struct lsm_run *f = lsm_view_run(v, i);

		if (f->dead.drops == s->drops || f->info.old_format || is_suspect(s, f))
			continue;
		if (job == NULL)
			job = job_new(s, LSM_JOB_MEASURE);
		job->dead.drops = s->drops;
		found = lsm_job_next_dead(job, f->info.low, f->info.high, &key);
		if (found)
			MEM_PUSH(job->input, job->ninput, f);
		else
			f->dead = job->dead;
	}
	buf_fini(&key);
	if (!found)
		lsm_job_free(job);
	return found ? job : NULL;
}

/* The size of the run's own rows, at most.  A compressed file is smaller than they are. */
static uint64_t own_bytes(const struct lsm_run *f)
{
	uint64_t weight = f->info.bytes - MIN(f->info.bytes, manifest_run_blob_weight(&f->info));

	return MAX(f->shape.file_bytes, f->info.sst ? weight : 1);
}

static bool is_worth_it(const struct lsm *s, const struct lsm_run *f)
{
	uint64_t all = own_bytes(f) + f->info.blobs.bytes;

	return f->dead.bytes > 0 &&
	       (f->dead.bytes >= s->o.flush_bytes ||
	        f->dead.bytes >= all / (s->sweep.active ? LSM_DEAD_DIVISOR_FULL : LSM_DEAD_DIVISOR));
}

static bool has_room(const struct lsm *s, uint64_t bytes, uint64_t reserved)
{
	struct diskfree room;

	return !diskfree_of(s->dir, &room) || room.free + reserved > diskfree_headroom(&room) + bytes;
}

bool lsm_purge_find_room(const struct lsm *s, uint64_t bytes)
{
	if (s->disk_full && !has_room(s, bytes, 0) && has_room(s, bytes, reserve_held()))
		reserve_spend();
	return has_room(s, bytes, 0);
}

/* The size of the run's file after a purge, at most.  Its dead rows may be those in blob files. */
static uint64_t purged_bytes(const struct lsm_run *f)
{
	uint64_t dead = f->dead.bytes > f->info.blobs.bytes ? f->dead.bytes - f->info.blobs.bytes : 0;

	return (uint64_t)((double)f->shape.file_bytes * MAX(0, 1 - (double)dead / (double)own_bytes(f)));
}

/* Rewrites one run in its place. */
static struct lsm_job *purge_new(const struct lsm *s, size_t i)
{
	struct lsm_job *job = job_new(s, LSM_JOB_COMPACT);
	struct lsm_run *f = lsm_view_run(s->view, i);
	struct diskfree room;

	job->purge = true;
	job->keep_bytes = diskfree_of(s->dir, &room) ? diskfree_headroom(&room) : 0;
	job->level = f->info.level;
	job->age = f->info.age;
	MEM_PUSH(job->input, job->ninput, f);
	return job;
}

/* The run with the most dead bytes goes first: it may make room for the others. */
static struct lsm_job *next_purge(struct lsm *s)
{
	const struct lsm_view *v = s->view;
	uint64_t most = 0;
	size_t best = 0;

	for (size_t i = 0; i < lsm_view_count(v); i++) {
		const struct lsm_run *f = lsm_view_run(v, i);

		if (f->dead.bytes > most && !is_suspect(s, f) && is_worth_it(s, f) &&
		    lsm_purge_find_room(s, purged_bytes(f))) {
			most = f->dead.bytes;
			best = i;
		}
	}
	return most > 0 ? purge_new(s, best) : NULL;
}

static struct lsm_job *next_collection(struct lsm *s)
{
	const struct lsm_view *v = s->view;

	if (!lsm_blob_choose_for_purges(s))
		return NULL;
	for (size_t i = 0; i < lsm_view_count(v); i++) {
		const struct lsm_run *f = lsm_view_run(v, i);
		struct blob_uses victims = { 0 };

		lsm_blob_list_victims(s, f, false, &victims);
		if (victims.n > 0 && !is_suspect(s, f) && lsm_purge_find_room(s, f->shape.file_bytes + victims.bytes)) {
			struct lsm_job *job = purge_new(s, i);

			job->victims = victims;
			return job;
		}
		blob_uses_fini(&victims);
	}
	return NULL;
}

/* --- obsolete rows ------------------------------------------------------------------------------------------------ */

static bool seeks_obsolete(const struct lsm *s)
{
	return s->sweep.active || s->reclaim.quiet;
}

static uint64_t search_bytes(const struct lsm *s)
{
	const struct overlap_tree *t = &s->view->items->tree;

	return reclaim_plan_search_bytes(t->l0_bytes + t->base_bytes, s->o.flush_bytes, s->sweep.active);
}

static void update_sweep(struct lsm *s, uint64_t changed)
{
	const struct overlap_tree *t = &s->view->items->tree;

	reclaim_plan_sweep(&s->sweep, &(struct reclaim_facts){ .disk_full = s->disk_full,
	                                                       .idle = s->nothing_to_purge && s->view->nfrozen == 0,
	                                                       .live = lsm_item_bytes(s, ROW_OVERHEAD_BYTES),
	                                                       .weight = t->l0_bytes + t->base_bytes,
	                                                       .changed = changed });
}

/* A row is obsolete only when the row that replaces it is in a run.  A full disk also hurries log trimming. */
void lsm_purge_tick(struct lsm *s)
{
	uint64_t replaced = memtable_replaced(s->active->rows);
	uint64_t changed = s->frozen_bytes + memtable_bytes(s->active->rows) + replaced;

	reclaim_plan_tick(&s->reclaim, changed, s->o.flush_bytes);
	if (s->disk_full || s->sweep.active) /* else save the pass over all groups */
		update_sweep(s, changed);
	if (s->view->nfrozen == 0 &&
	    ((seeks_obsolete(s) && replaced >= search_bytes(s)) || (s->disk_full && s->checkpoint_wanted)))
		lsm_freeze(s);
}

static struct lsm_job *for_obsolete(const struct lsm *s, struct lsm_job *job)
{
	job->for_obsolete = true;
	job->awaited = s->sweep.active;
	job->obsolete.search = s->search;
	return job;
}

/* A run of the base has no tombstones, so only a run above it can make its rows obsolete. */
static struct lsm_job *next_sample(const struct lsm *s)
{
	const struct overlap_tree *t = &s->view->items->tree;

	for (uint32_t i = 0; i < t->n; i++) {
		const struct overlap_node *x = &t->node[i];
		struct lsm_run *f = lsm_run_of(x->run);

		if (f->obsolete.search != s->search && !is_suspect(s, f) &&
		    (x->parent != OVERLAP_NONE || !overlap_is_base(x))) {
			struct lsm_job *job = job_new(s, LSM_JOB_MEASURE);

			MEM_PUSH(job->input, job->ninput, f);
			return for_obsolete(s, job);
		}
	}
	return NULL;
}

static uint64_t disk_bytes(const struct lsm_run *f)
{
	return f->shape.file_bytes + f->info.blobs.bytes;
}

static uint64_t obsolete_bytes(const struct lsm_run *f)
{
	return f->obsolete.file_bytes + f->obsolete.blob_bytes;
}

/* Purges the run that has most obsolete bytes, if they exceed this fraction of it. */
static struct lsm_job *next_obsolete(const struct lsm *s, unsigned divisor)
{
	uint64_t most = 0;
	size_t best = 0;

	for (size_t i = 0; i < s->view->items->tree.n; i++) {
		const struct lsm_run *f = lsm_view_run(s->view, i);

		if (obsolete_bytes(f) > MAX(most, disk_bytes(f) / divisor) && !is_suspect(s, f) &&
		    lsm_purge_find_room(s, f->shape.file_bytes - f->obsolete.file_bytes)) {
			most = obsolete_bytes(f);
			best = i;
		}
	}
	return most > 0 ? for_obsolete(s, purge_new(s, best)) : NULL;
}

static struct lsm_job *continue_search(const struct lsm *s)
{
	struct lsm_job *job = next_obsolete(s, LSM_OBSOLETE_DIVISOR);

	return job != NULL ? job : next_sample(s);
}

static bool is_search_due(const struct lsm *s)
{
	return seeks_obsolete(s) && s->unsearched_bytes >= search_bytes(s);
}

static struct lsm_job *begin_search(struct lsm *s)
{
	s->search++;
	s->unsearched_bytes = 0;
	return next_sample(s);
}

void lsm_purge_measured(struct lsm *s, const struct lsm_job *job)
{
	if (job->for_obsolete)
		job->input[0]->obsolete = job->obsolete;
	else
		job->input[0]->dead = job->dead;
	s->compacting = false;
}

void lsm_purge_ended(struct lsm *s, const struct lsm_job *job)
{
	struct lsm_run *f = job->input[0];

	if (job->aborted) /* the sample may have promised too much, so the next attempt waits for more room */
		f->obsolete.file_bytes -= f->obsolete.file_bytes / 8;
	else /* the tombstones of the dropped rows are obsolete now */
		s->unsearched_bytes += (uint64_t)((double)f->info.bytes * (double)obsolete_bytes(f) /
		                                  (double)disk_bytes(f));
}

/* --- totals ------------------------------------------------------------------------------------------------------- */

uint64_t lsm_item_bytes(const struct lsm *s, uint64_t row_overhead_bytes)
{
	uint64_t live = 0;

	for (const struct lsm_group *k = s->groups; k != NULL; k = k->hh.next) {
		if (k->space == 0 || change_log_id_group(k->group) != 0)
			continue;
		live += k->meta.bytes + k->meta.rows * row_overhead_bytes;
		for (size_t i = 0; i < STORE_LOCALS_MAX; i++)
			live += k->meta.local[i].bytes + k->meta.local[i].rows * row_overhead_bytes;
	}
	return live;
}

/* Some changes lie among the runs of items, above all after a restart. */
static uint64_t mixed_change_bytes(const struct lsm *s, uint64_t change_bytes)
{
	uint64_t apart = s->view->change_logs->tree.l0_bytes + memtable_bytes(s->change_log->rows);

	for (size_t i = 0; i < s->view->nfrozen; i++)
		apart += s->view->frozen[i]->change_log ? memtable_bytes(s->view->frozen[i]->rows) : 0;
	return change_bytes - MIN(change_bytes, apart);
}

/*
 * A busy store takes no samples.  But what its runs weigh beyond the live rows is obsolete, as far as L0 can have
 * replaced it.
 */
struct lsm_purge_totals lsm_purge_totals(const struct lsm *s, uint64_t change_bytes)
{
	const struct overlap_tree *t = &s->view->items->tree;
	uint64_t weight = t->l0_bytes + t->base_bytes, mixed = mixed_change_bytes(s, change_bytes);
	uint64_t live = lsm_item_bytes(s, ROW_OVERHEAD_BYTES) + mixed, items = 0;
	struct lsm_purge_totals sum = { 0 };
	double on_disk; /* bytes for each byte of weight */

	for (size_t i = 0; i < lsm_view_count(s->view); i++) {
		const struct lsm_run *f = lsm_view_run(s->view, i);

		if (i >= t->n) {
			sum.change_logs += disk_bytes(f);
		} else {
			items += disk_bytes(f);
			sum.obsolete += MAX(obsolete_bytes(f), f->shape.file_bytes - purged_bytes(f));
		}
	}
	on_disk = weight > 0 ? (double)items / (double)weight : 0;
	sum.change_logs += (uint64_t)(on_disk * (double)MIN(mixed, weight));
	if (!seeks_obsolete(s) && weight > live)
		sum.obsolete = MAX(sum.obsolete, (uint64_t)(on_disk * (double)MIN(weight - live, t->l0_bytes)));
	sum.obsolete += lsm_blob_totals(s).garbage;
	return sum;
}

/* --- what comes next ---------------------------------------------------------------------------------------------- */

/* Blob files are collected when no obsolete row would be copied.  The purges that gain little come after that. */
struct lsm_job *lsm_purge(struct lsm *s)
{
	struct lsm_job *job = next_purge(s);

	if (job == NULL)
		job = next_measure(s);
	if (job == NULL && seeks_obsolete(s))
		job = continue_search(s);
	if (job == NULL && !s->sweep.active && is_search_due(s))
		job = begin_search(s);
	if (job == NULL)
		job = next_collection(s);
	if (job == NULL && s->sweep.active)
		job = next_obsolete(s, LSM_DEAD_DIVISOR_FULL);
	/* During a sweep deletes may never pause, so there a new search comes last. */
	if (job == NULL && is_search_due(s))
		job = begin_search(s);
	s->nothing_to_purge = job == NULL;
	return job;
}

/* The newest runs go first, because every get probes them.  Nobody waits for the space, so the job has no hurry. */
struct lsm_job *lsm_purge_old_format(struct lsm *s)
{
	for (size_t i = 0; i < lsm_view_count(s->view) && s->ssts_allowed && !s->disk_full; i++) {
		const struct lsm_run *f = lsm_view_run(s->view, i);

		if (!f->info.sst && lsm_purge_find_room(s, 2 * f->shape.file_bytes)) {
			struct lsm_job *job = purge_new(s, i);

			job->awaited = false;
			return job;
		}
	}
	return NULL;
}

/* What the disk can give without refusing writes. */
static uint64_t spare_bytes(const struct lsm *s)
{
	struct diskfree room;

	if (!diskfree_of(s->dir, &room))
		return UINT64_MAX;
	return s->disk_full || diskfree_is_full(&room) ? 0 : diskfree_share(&room, room.free - room.floor);
}

/* Each of thousands of runs may use thousands of blob files.  So a search goes on where the last one has ended. */
struct lsm_job *lsm_purge_old_key(struct lsm *s)
{
	uint64_t spare = lsm_keys_may_have_old(s) ? spare_bytes(s) : 0;
	bool blobs = spare > 0 && lsm_blob_choose_due(s, spare);
	size_t runs = lsm_view_count(s->view), uses = 0;

	for (size_t seen = 0; seen < runs && spare > 0 && uses < SEARCH_USES_MAX; seen++) {
		size_t i = s->keys.next_run % runs;
		const struct lsm_run *f = lsm_view_run(s->view, i);
		struct blob_uses due = { 0 };

		s->keys.next_run = i + 1;
		if (blobs) {
			lsm_blob_list_due(s, f, &due);
			uses += f->info.blobs.n;
		}
		if ((due.n > 0 || lsm_keys_is_old(s, f->info.number)) && 2 * f->shape.file_bytes + due.bytes < spare) {
			struct lsm_job *job = purge_new(s, i);

			job->victims = due;
			job->for_key = true;
			job->awaited = false;
			return job;
		}
		blob_uses_fini(&due);
	}
	return NULL;
}
