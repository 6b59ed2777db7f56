#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "os/diskfree.h"
#include "base/mem.h"
#include "disk/lsm/lsm_impl.h"
#include "store/compaction_plan.h"

#define ROW_OVERHEAD_BYTES_MIN 44 /* what key and header add to an item, at least */
#define CHANGE_LOG_SLACK_UNITS 16 /* runs of change logs may exceed their limit by a quarter and by so many units */
/* The compaction of a range begins only while the debt is small.  Each second and each new byte pay a part of it. */
#define RANGE_DEBT_UNITS 8
#define RANGE_DEBT_UNITS_MAX 256
#define RANGE_SECONDS_PER_UNIT 4
#define RANGE_NEW_BYTES_PER_BYTE 2

static int by_space_and_key(const void *a, const void *b)
{
	const struct share *x = *(struct share *const *)a, *y = *(struct share *const *)b;

	return x->space != y->space ? (x->space < y->space ? -1 : 1) : bytes_cmp(x->low, y->low);
}

void lsm_list_live(const struct lsm *s, struct lsm_job *job)
{
	struct lsm_group *k, *next;

	job->live = mem_new(3 * HASH_COUNT(s->groups) * sizeof *job->live);
	HASH_ITER(hh, s->groups, k, next) {
		if (k->share != NULL) {
			MEM_PUSH(job->share, job->nshares, share_hold(k->share));
			job->live[job->nlive++] = k->share->system_space;
		}
		if (k->space != 0)
			job->live[job->nlive++] = k->space;
		if (k->install_space != 0)
			job->live[job->nlive++] = k->install_space;
	}
	if (job->nlive > 0)
		qsort(job->live, job->nlive, sizeof *job->live, mem_order_u32);
	if (job->nshares > 0)
		qsort(job->share, job->nshares, sizeof *job->share, by_space_and_key);
	job->next_space = s->next_space;
}

static void submit(struct lsm *s, struct lsm_job *job)
{
	s->compacting = true;
	job->view = s->view;
	job->view->refs++;
	lsm_submit(s, job);
}

/* --- runs without a live row are deleted whole -------------------------------------------------------------------- */

void lsm_note_dropped(struct lsm *s, uint32_t space)
{
	if (space == 0)
		return;
	s->dropped_low = s->dropped_low != 0 ? MIN(s->dropped_low, space) : space;
	s->dropped_high = MAX(s->dropped_high, space);
}

/* No purge follows the expiry of a segment, so all runs of change logs are looked at, also those that came too late. */
static bool forget_dead(struct lsm *s)
{
	struct lsm_job *job = lsm_job_new(LSM_JOB_FORGET);
	const struct lsm_runs *logs = s->view->change_logs;
	struct buf low = { 0 }, high = { 0 };
	size_t n = 0;

	run_key(&low, s->dropped_low, BYTES_NONE);
	run_key(&high, s->dropped_high + 1, BYTES_NONE);
	s->dropped_low = s->dropped_high = 0;
	lsm_job_add_layers(job, lsm_view_layers(s->view, false), buf_view(&low), buf_view(&high));
	lsm_job_add_layers(job, (struct lsm_layers){ logs->layer, logs->tree.depth }, BYTES_NONE, BYTES_NONE);
	buf_fini(&low);
	buf_fini(&high);
	lsm_list_live(s, job);
	for (size_t i = 0; i < job->ninput; i++)
		if (!lsm_job_needs_run(job, &job->input[i]->info))
			job->input[n++] = job->input[i];
	job->ninput = n;
	if (n > 0)
		submit(s, job);
	else
		lsm_job_free(job);
	return n > 0;
}

/* --- starting a compaction ---------------------------------------------------------------------------------------- */

/* Rows in blob files are never growth: compaction does not copy them, and their garbage needs major compactions. */
static void count_live_bytes(struct lsm *s)
{
	const struct overlap_tree *t = &s->view->items->tree;
	struct lsm_blob_totals blobs = lsm_blob_totals(s);
	uint64_t all = lsm_item_bytes(s, ROW_OVERHEAD_BYTES_MIN);

	s->live_bytes = all - MIN(all, lsm_unflushed_bytes(s) + blobs.bytes - blobs.garbage);
	for (uint32_t i = 0; blobs.files > 0 && i < t->n; i++)
		if (overlap_is_base(&t->node[i]))
			s->live_bytes += manifest_run_blob_weight(&lsm_run_of(t->node[i].run)->info);
	s->live_known = true;
}

static struct compaction_limits limits_of(const struct lsm *s, uint64_t room_bytes)
{
	return compaction_plan_limits(&s->view->items->tree, s->live_bytes, s->o.flush_bytes, room_bytes);
}

uint64_t lsm_run_bytes(const struct lsm *s)
{
	return limits_of(s, UINT64_MAX).run_bytes;
}

/*
 * A compaction may use half of the space that is kept free on a full disk, because in the end it frees more.  With less
 * than that, small ones must go on: deletes keep adding runs.
 */
static uint64_t room_of(const struct lsm *s)
{
	struct diskfree room;

	if (!diskfree_of(s->dir, &room))
		return UINT64_MAX;
	return MAX(diskfree_share(&room, room.free - MIN(room.free, room.floor / 2)),
	           (room.free - MIN(room.free, diskfree_headroom(&room))) / 8);
}

static uint64_t keep_bytes_of(const struct lsm *s)
{
	struct diskfree room;

	return diskfree_of(s->dir, &room) ? MIN(room.floor / 4, room.free / 2) : 0;
}

/*
 * The change logs of a dropped table may share runs with others, and take space until those expire.  If they take too
 * much, all runs of change logs become ordinary L0 runs.
 */
static void limit_change_log_runs(struct lsm *s)
{
	uint64_t most = s->o.change_log_bytes + s->o.change_log_bytes / 4 + CHANGE_LOG_SLACK_UNITS * s->o.flush_bytes;

	if (s->view->change_logs->tree.l0_bytes > most)
		lsm_change_view(s, &(struct lsm_change){ .mix = true });
}

static uint64_t input_file_bytes(const struct lsm_job *job)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < job->ninput; i++)
		sum += job->input[i]->shape.file_bytes;
	return sum;
}

/* Finishes the plan.  NULL: it is empty. */
static struct lsm_job *job_of(struct lsm *s, struct compaction_plan p, const struct compaction_limits *l)
{
	struct lsm_job *job;

	if (p.n == 0)
		return NULL;
	job = lsm_job_new(LSM_JOB_COMPACT);
	job->level = p.age == OVERLAP_AGE_L1 ? MANIFEST_L1 : MANIFEST_L0;
	job->age = p.age;
	job->keep_bytes = keep_bytes_of(s);
	job->cuts = p.cuts;
	p.cuts = (struct compaction_cuts){ 0 };
	if (job->level == MANIFEST_L1)
		lsm_blob_choose_for_major(s);
	job->input = mem_new(p.n * sizeof *job->input);
	for (; job->ninput < p.n; job->ninput++) {
		job->input[job->ninput] = lsm_run_of(p.input[job->ninput]);
		lsm_blob_list_victims(s, job->input[job->ninput], true, &job->victims);
	}
	if (input_file_bytes(job) + job->victims.bytes > l->room_bytes)
		blob_uses_fini(&job->victims);
	lsm_list_live(s, job);
	compaction_plan_fini(&p);
	return job;
}

static struct lsm_job *next_compaction(struct lsm *s, bool change_logs_first)
{
	const struct lsm_view *v = s->view;
	struct compaction_plan p = { 0 };
	struct compaction_limits l;

	if (s->settled)
		return NULL;
	l = limits_of(s, room_of(s));
	if (change_logs_first)
		p = compaction_plan_change_logs(&v->change_logs->tree, &l);
	if (p.n == 0)
		p = compaction_plan_next(&v->items->tree, &l);
	if (p.n == 0)
		p = compaction_plan_change_logs(&v->change_logs->tree, &l);
	s->settled = p.n == 0;
	return job_of(s, p, &l);
}

/* A search that finds no job clears *due, until lsm_reclaim sets it again. */
static struct lsm_job *next_while(struct lsm *s, bool *due, struct lsm_job *(*search)(struct lsm *s))
{
	struct lsm_job *job = *due ? search(s) : NULL;

	*due = job != NULL;
	return job;
}

/* --- ranges with many tombstones ---------------------------------------------------------------------------------- */

static bool ends_by(struct bytes until, struct bytes key)
{
	return until.n > 0 && bytes_cmp(until, key) <= 0;
}

/*
 * A range whose compaction has begun stays as it is.  Readers ask again if it has not helped.  The next poll or
 * lsm_reclaim begins the work, because the caller may be in the middle of a poll.
 */
void lsm_compact_range(struct lsm *s, struct bytes from, struct bytes until)
{
	struct lsm_ranges *all = &s->ranges;
	struct lsm_range *r = all->range;

	while (r < all->range + all->n && (ends_by(buf_view(&r->until), from) || ends_by(until, buf_view(&r->from))))
		r++;
	if (r == all->range + all->n && all->n < LSM_RANGES_MAX) {
		all->n++;
		buf_set(&r->from, from);
		buf_set(&r->until, until);
		r->flushes = s->view->nfrozen;
	} else if (r < all->range + all->n && r->age == 0) {
		if (bytes_cmp(from, buf_view(&r->from)) < 0)
			buf_set(&r->from, from);
		if (r->until.n > 0 && !ends_by(until, buf_view(&r->until)))
			buf_set(&r->until, until);
	}
}

static void end_range(struct lsm_ranges *all)
{
	buf_fini(&all->range->from);
	buf_fini(&all->range->until);
	memmove(all->range, all->range + 1, --all->n * sizeof *all->range);
	all->range[all->n] = (struct lsm_range){ 0 };
}

static void pay_for_ranges(struct lsm *s, uint64_t bytes)
{
	s->ranges.debt_bytes -= MIN(s->ranges.debt_bytes, bytes);
}

static struct lsm_job *next_of_range(struct lsm *s)
{
	const struct overlap_tree *t = &s->view->items->tree;
	struct lsm_ranges *all = &s->ranges;
	struct lsm_range *r = all->range;
	uint64_t unit = s->o.flush_bytes;

	for (; all->n > 0 && r->flushes == 0 && (r->age > 0 || all->debt_bytes <= RANGE_DEBT_UNITS * unit);
	     end_range(all)) {
		struct compaction_limits l = limits_of(s, room_of(s));
		struct lsm_job *job;

		if (r->age == 0 && t->l0_n > 0)
			r->age = t->node[t->l0[0]].age;
		job = job_of(s, compaction_plan_range(t, &l, buf_view(&r->from), buf_view(&r->until), r->age), &l);
		if (job != NULL) {
			job->awaited = true;
			all->debt_bytes = MIN(all->debt_bytes + input_file_bytes(job), RANGE_DEBT_UNITS_MAX * unit);
			return job;
		}
	}
	return NULL;
}

void lsm_compaction_close(struct lsm *s)
{
	while (s->ranges.n > 0)
		end_range(&s->ranges);
}

/* --- what comes next ---------------------------------------------------------------------------------------------- */

/* Compaction may always have work, and an old key must go nevertheless.  So the two take turns. */
static struct lsm_job *next_in_turn(struct lsm *s, bool change_logs_first)
{
	struct lsm_job *job = s->keys.had_turn ? next_compaction(s, change_logs_first) : NULL;

	s->keys.had_turn = job == NULL && (job = next_while(s, &s->keys.rewriting, lsm_purge_old_key)) != NULL;
	return job != NULL ? job : next_compaction(s, change_logs_first);
}

void lsm_plan(struct lsm *s)
{
	struct compaction_plan_pace items, logs;
	struct compaction_limits l;
	struct lsm_job *job = NULL;

	/* The manifest must have the new space of an emptied group before compaction drops rows of the old one. */
	if (s->emptied)
		lsm_freeze(s);
	s->emptied = false;
	if (lsm_damage_salvage(s))
		return;
	if (!s->compacting)
		limit_change_log_runs(s);
	if (!s->live_known)
		count_live_bytes(s);
	l = limits_of(s, UINT64_MAX);
	items = compaction_plan_pace(&s->view->items->tree, &l);
	logs = compaction_plan_change_logs_pace(&s->view->change_logs->tree, &l);
	worker_thread_pace(s->thread, logs.ratio > items.ratio ? logs : items);
	if (s->compacting || (s->dropped_low != 0 && forget_dead(s)) || (s->uncounted > 0 && lsm_count(s)))
		return;
	if (items.urgent || logs.urgent)
		job = next_compaction(s, logs.ratio > items.ratio);
	job = job != NULL ? job : next_while(s, &s->reclaiming, lsm_purge);
	job = job != NULL || s->damage.suspects.n > 0 ? job : next_of_range(s);
	job = job != NULL ? job : next_in_turn(s, logs.ratio > items.ratio);
	job = job != NULL ? job : next_while(s, &s->converting, lsm_purge_old_format);
	if (job != NULL)
		submit(s, job);
}

void lsm_reclaim(struct lsm *s, bool disk_full)
{
	s->reclaiming = s->converting = s->keys.rewriting = true;
	s->settled = false; /* the disk may have more room */
	s->disk_full = disk_full;
	lsm_purge_tick(s);
	lsm_damage_tick(s);
	pay_for_ranges(s, s->o.flush_bytes / RANGE_SECONDS_PER_UNIT);
	lsm_plan(s);
}

/* --- finishing ---------------------------------------------------------------------------------------------------- */

static void note_flush(struct lsm *s, const struct lsm_job *job)
{
	for (size_t i = 0; i < s->ranges.n; i++)
		s->ranges.range[i].flushes -= s->ranges.range[i].flushes > 0;
	pay_for_ranges(s, memtable_bytes(job->frozen->rows) / RANGE_NEW_BYTES_PER_BYTE);
	s->unsearched_bytes += memtable_replaced(job->frozen->rows);
}

void lsm_replace(struct lsm *s, struct lsm_job *job)
{
	struct lsm_run **made = mem_new(job->nmade * sizeof *made);
	bool flushed = job->kind == LSM_JOB_FLUSH;

	if (flushed)
		note_flush(s, job);
	for (size_t i = 0; i < job->nmade; i++) {
		made[i] = lsm_run_new(s->dir, &job->made[i]);
		made[i]->change_log = flushed ? job->frozen->change_log : job->ninput > 0 && job->input[0]->change_log;
	}
	lsm_change_view(s, &(struct lsm_change){ .flushed = flushed,
	                                         .gone = job->input,
	                                         .gone_n = job->ninput,
	                                         .added = made,
	                                         .added_n = job->nmade });
	free(made);
}

/* lsm_reclaim tries again. */
void lsm_compaction_aborted(struct lsm *s, const struct lsm_job *job)
{
	if (job->kind == LSM_JOB_COMPACT && job->for_obsolete)
		lsm_purge_ended(s, job);
	s->compacting = s->reclaiming = s->converting = s->keys.rewriting = false;
	s->settled = true;
}

void lsm_compacted(struct lsm *s, struct lsm_job *job)
{
	const struct blob_uses none = { 0 };
	bool for_drop = job->kind == LSM_JOB_FORGET || (job->purge && !job->for_key && !job->for_obsolete);

	s->compacting = false;
	if (job->for_obsolete)
		lsm_purge_ended(s, job);
	for (size_t i = 0; i < job->ninput && for_drop; i++)
		lsm_blob_dropped(s, &job->input[i]->info.blobs, job->nmade > 0 ? &job->made->blobs : &none);
	lsm_replace(s, job);
}

bool lsm_is_compacting(const struct lsm *s)
{
	return s->compacting || s->damage.salvaging;
}
