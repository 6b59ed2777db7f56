#include <assert.h>
#include <stdlib.h>

#include "os/diskfree.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/lsm/lsm_impl.h"
#include "store/compaction_plan.h"

/* a larger run of change logs is not compacted; it goes when all its segments have expired */
#define CHANGE_LOG_RUN_UNITS_MAX 4
#define CHANGE_LOG_SLACK_UNITS 16 /* runs of change logs may exceed their limit by a quarter and by so many units */

static int by_number(const void *a, const void *b)
{
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return x < y ? -1 : x > y;
}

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
		qsort(job->live, job->nlive, sizeof *job->live, by_number);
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

static void add_dead(struct lsm *s, struct lsm_job *job, struct lsm_run *const *run, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (lsm_job_needs_run(job, &run[i]->info))
			continue;
		job->made[job->nmade++] = (struct manifest_run){ .number = run[i]->info.number };
		lsm_blob_dropped(s, &run[i]->info.blobs, &(struct blob_uses){ 0 });
	}
}

static bool forget_dead(struct lsm *s)
{
	struct lsm_job *job = lsm_job_new(LSM_JOB_FORGET);

	lsm_list_live(s, job);
	job->made = mem_new((s->view->l0_n + s->view->l1_n) * sizeof *job->made);
	add_dead(s, job, s->view->l0, s->view->l0_n);
	add_dead(s, job, s->view->l1, s->view->l1_n);
	if (job->nmade == 0) {
		lsm_job_free(job);
		return false;
	}
	submit(s, job);
	return true;
}

/* Copies the runs that the job has not removed from the manifest. */
static size_t copy_remaining(const struct lsm_job *job, struct lsm_run *const *run, size_t n, struct lsm_run **out)
{
	size_t kept = 0;

	for (size_t i = 0; i < n; i++) {
		size_t k = 0;

		while (k < job->nmade && job->made[k].number != run[i]->info.number)
			k++;
		if (k == job->nmade)
			out[kept++] = run[i];
	}
	return kept;
}

void lsm_forgotten(struct lsm *s, struct lsm_job *job)
{
	struct lsm_view v = *s->view;
	struct lsm_run **l0 = mem_new(v.l0_n * sizeof *l0), **l1 = mem_new(v.l1_n * sizeof *l1);

	v.l0_n = copy_remaining(job, v.l0, v.l0_n, l0);
	v.l1_n = copy_remaining(job, v.l1, v.l1_n, l1);
	for (v.change_log_n = 0; v.change_log_n < v.l0_n && l0[v.l0_n - v.change_log_n - 1]->change_log;)
		v.change_log_n++;
	v.l0 = l0;
	v.l1 = l1;
	lsm_set_view(s, &v);
	free(l0);
	free(l1);
	s->compacting = false;
}

/* --- starting a compaction ---------------------------------------------------------------------------------------- */

/*
 * The number of L0 runs with items.  Major compactions skip the runs of change logs, whose rows arrive in order, never
 * change, and expire together.
 */
static size_t item_runs(const struct lsm_view *v)
{
	return v->l0_n - v->change_log_n;
}

/* The number of L0 runs that were flushed after the current major compaction began. */
static size_t newer_than_major(const struct lsm *s)
{
	size_t i = 0;

	while (i < item_runs(s->view) && s->view->l0[i]->info.age > s->major_age)
		i++;
	return i;
}

static void set_joined(struct lsm_run *f, uint64_t major, struct bytes at)
{
	free((void *)f->joined_at.p);
	f->joined_major = major;
	f->joined_at = bytes_copy(at);
}

static int by_age(const void *a, const void *b)
{
	const struct lsm_run *x = *(struct lsm_run *const *)a, *y = *(struct lsm_run *const *)b;

	return x->info.age > y->info.age ? -1 : x->info.age < y->info.age;
}

/*
 * The change logs of a dropped table may share runs with others, and take space until those expire.  If they take too
 * much, all runs of change logs become ordinary L0 runs.  A major compaction that is under way has already passed some
 * of their keys, so it must end first.  All runs then join anew, because no run may have joined before an older one.
 */
static void limit_change_log_runs(struct lsm *s)
{
	struct lsm_view v = *s->view;
	uint64_t bytes = 0;

	for (size_t i = item_runs(&v); i < v.l0_n; i++)
		bytes += v.l0[i]->info.bytes;
	if (s->compacting || s->major_age != 0 ||
	    bytes <= s->o.change_log_bytes + s->o.change_log_bytes / 4 + CHANGE_LOG_SLACK_UNITS * s->o.flush_bytes)
		return;
	v.l0 = mem_copy(v.l0, v.l0_n * sizeof *v.l0);
	for (size_t i = 0; i < v.l0_n; i++) {
		v.l0[i]->change_log = false;
		set_joined(v.l0[i], 0, BYTES_NONE);
	}
	qsort(v.l0, v.l0_n, sizeof *v.l0, by_age);
	v.change_log_n = 0;
	lsm_set_view(s, &v);
	free(v.l0);
}

/* Of L1's bytes, those in the runs that begin before key.  ends: the sums of the first 1, 2, ... runs. */
static uint64_t l1_bytes_before(const struct lsm_view *v, const uint64_t *ends, struct bytes key)
{
	size_t i = lsm_view_l1_of(v, key);

	if (i == v->l1_n)
		return 0;
	return bytes_eq(v->l1[i]->info.low, key) ? ends[i] - v->l1[i]->info.bytes : ends[i];
}

/* The runs of items, as the plan needs them.  The result points to l0. */
static struct compaction_plan_tree item_tree(const struct lsm *s, struct compaction_plan_run *l0)
{
	const struct lsm_view *v = s->view;
	struct compaction_plan_tree t = { .l0 = l0,
		                          .n = item_runs(v),
		                          .unit = s->o.flush_bytes,
		                          .in_major = s->major_age != 0,
		                          .since_major = newer_than_major(s) };
	uint64_t *ends = mem_new(v->l1_n * sizeof *ends), done;

	for (size_t i = 0; i < v->l1_n; i++)
		ends[i] = t.l1_bytes += v->l1[i]->info.bytes;
	done = l1_bytes_before(v, ends, buf_view(&s->major_from));
	for (size_t i = 0; i < t.n; i++) {
		const struct lsm_run *f = v->l0[i];
		uint64_t until;

		l0[i] = (struct compaction_plan_run){ .bytes = f->info.bytes, .unmerged = 1 };
		if (!t.in_major || f->joined_major == 0 || t.l1_bytes == 0)
			continue;
		until = l1_bytes_before(v, ends, f->joined_at) + (f->joined_major == s->majors ? t.l1_bytes : 0);
		l0[i].unmerged = until > done ? (double)(until - done) / (double)t.l1_bytes : 0;
	}
	free(ends);
	return t;
}

/* The small runs of change logs.  They get only minor compactions, as if L1 were endless. */
static struct compaction_plan_tree change_log_tree(const struct lsm *s, struct compaction_plan_run *l0)
{
	struct lsm_run *const *run = s->view->l0 + item_runs(s->view);
	struct compaction_plan_tree t = { .l0 = l0, .l1_bytes = UINT64_MAX, .unit = s->o.flush_bytes };

	for (; t.n < s->view->change_log_n && run[t.n]->info.bytes < CHANGE_LOG_RUN_UNITS_MAX * t.unit; t.n++)
		l0[t.n] = (struct compaction_plan_run){ .bytes = run[t.n]->info.bytes };
	return t;
}

/*
 * Sets the worker's pace and, unless a compaction is under way, chooses the next one.  *change_log: the plan is for the
 * runs of change logs.  *urgent: compaction is hardly keeping up.
 */
static struct compaction_plan next_plan(const struct lsm *s, bool *change_log, bool *urgent)
{
	struct compaction_plan_run *l0 = mem_new(s->view->l0_n * sizeof *l0);
	struct compaction_plan_tree items = item_tree(s, l0), logs = change_log_tree(s, l0 + items.n);
	struct compaction_plan_pace pace = compaction_plan_pace(&items), logs_pace = compaction_plan_pace(&logs);
	struct compaction_plan p = { .kind = COMPACTION_PLAN_NONE };

	if (logs_pace.ratio > pace.ratio || logs_pace.stall)
		pace = logs_pace;
	worker_thread_pace(s->thread, pace);
	*urgent = pace.ratio >= COMPACTION_PLAN_STALL_RATIO;
	if (!s->compacting)
		p = compaction_plan_next(&items);
	if (!s->compacting && p.kind == COMPACTION_PLAN_NONE && s->major_wanted && items.n > 0 && s->view->nfrozen == 0)
		p.kind = COMPACTION_PLAN_MAJOR;
	*change_log = p.kind == COMPACTION_PLAN_NONE || logs.n > 2 * COMPACTION_PLAN_L0_MAX;
	if (!s->compacting && *change_log)
		p = compaction_plan_next(&logs);
	free(l0);
	return p;
}

static void prepare_minor(const struct lsm_view *v, const struct compaction_plan *p, bool change_log,
                          struct lsm_job *job)
{
	job->level = MANIFEST_L0;
	job->l0 = change_log ? item_runs(v) : 0;
	job->l0_n = job->l0_done = p->n;
}

/*
 * Has a step that ends at `until` (n = 0: at the end) merged the last rows of the run into L1?  If the run has joined
 * in the middle of a major compaction, its first keys are left to the next one.
 */
static bool is_merged_by(const struct lsm *s, const struct lsm_run *f, struct bytes until)
{
	if (f->joined_major == s->majors)
		return until.n == 0 && f->joined_at.n == 0;
	return until.n == 0 || bytes_cmp(until, f->joined_at) >= 0;
}

/* A step reads all L0 runs of items.  They leave L0 oldest first: an older run would hide the newer rows in L1. */
static void add_l0_to_step(struct lsm *s, struct lsm_job *job)
{
	struct lsm_run *const *l0 = s->view->l0;

	job->l0_n = item_runs(s->view);
	for (size_t i = 0; i < job->l0_n; i++)
		if (l0[i]->joined_major == 0)
			set_joined(l0[i], s->majors, job->from);
	while (job->l0_done < job->l0_n && is_merged_by(s, l0[job->l0_n - job->l0_done - 1], job->until))
		job->l0_done++;
}

/* The next step of a major compaction: the next L1 runs, and the L0 rows in their key range. */
static void prepare_major_step(struct lsm *s, struct lsm_job *job)
{
	const struct lsm_view *v = s->view;
	uint64_t *sizes = mem_new(v->l1_n * sizeof *sizes);
	size_t next;

	if (s->major_age == 0) {
		s->majors++;
		s->major_wanted &= v->nfrozen > 0;
		s->major_age = v->l0[0]->info.age;
		buf_clear(&s->major_from);
		lsm_blob_choose_for_major(s);
	}
	job->level = MANIFEST_L1;
	job->part_bytes = s->o.flush_bytes;
	job->from = bytes_copy(buf_view(&s->major_from));
	while (job->l1 < v->l1_n && bytes_cmp(v->l1[job->l1]->info.low, job->from) < 0)
		job->l1++;
	for (size_t i = job->l1; i < v->l1_n; i++)
		sizes[i - job->l1] = v->l1[i]->info.bytes;
	job->l1_n = compaction_plan_step_runs(sizes, v->l1_n - job->l1, s->o.flush_bytes);
	next = job->l1 + job->l1_n;
	if (next < v->l1_n)
		job->until = bytes_copy(v->l1[next]->info.low);
	add_l0_to_step(s, job);
	free(sizes);
}

/*
 * A compaction needs room for its output until its input is deleted.  A step of a major compaction reads only its share
 * of L0.  It may use half of the space that is kept free on a full disk, because in the end it frees more.
 */
static bool has_room(const struct lsm *s, const struct lsm_job *job)
{
	uint64_t l1 = 0, l0 = 0;
	struct diskfree room;

	for (size_t i = job->l1; i < job->l1 + job->l1_n; i++)
		l1 += s->view->l1[i]->info.bytes;
	for (size_t i = job->l0; i < job->l0 + job->l0_n; i++)
		l0 += s->view->l0[i]->info.bytes;
	if (job->l1_n > 0)
		l0 = l0 * job->l1_n / s->view->l1_n;
	return !diskfree_of(s->dir, &room) || room.free > room.floor / 2 + l1 + l0 + job->victims.bytes;
}

static void list_victims(const struct lsm *s, struct lsm_job *job)
{
	for (size_t i = job->l0; i < job->l0 + job->l0_n; i++)
		lsm_blob_list_victims(s, s->view->l0[i], true, &job->victims);
	for (size_t i = job->l1; i < job->l1 + job->l1_n; i++)
		lsm_blob_list_victims(s, s->view->l1[i], true, &job->victims);
}

static bool begin_compaction(struct lsm *s, const struct compaction_plan *p, bool change_log)
{
	struct lsm_job *job;

	if (p->kind == COMPACTION_PLAN_NONE)
		return false;
	job = lsm_job_new(LSM_JOB_COMPACT);
	if (p->kind == COMPACTION_PLAN_MINOR)
		prepare_minor(s->view, p, change_log, job);
	else
		prepare_major_step(s, job);
	list_victims(s, job);
	if (!has_room(s, job)) {
		lsm_job_free(job);
		return false;
	}
	lsm_list_live(s, job);
	submit(s, job);
	return true;
}

static bool begin_purge(struct lsm *s)
{
	struct lsm_job *job = s->reclaiming ? lsm_purge(s) : NULL;

	s->reclaiming = job != NULL;
	if (job != NULL)
		submit(s, job);
	return job != NULL;
}

void lsm_plan(struct lsm *s)
{
	bool change_log, urgent;
	struct compaction_plan p;

	/* The manifest must have the new space of an emptied group before compaction drops rows of the old one. */
	if (s->emptied)
		lsm_freeze(s);
	s->emptied = false;
	if (!s->compacting && s->dropped) {
		s->dropped = false;
		if (forget_dead(s))
			return;
	}
	if (!s->compacting && s->uncounted > 0 && lsm_count(s))
		return;
	if (!s->compacting && item_runs(s->view) == 0)
		s->major_age = 0; /* a major compaction has nothing left to merge */
	limit_change_log_runs(s);
	p = next_plan(s, &change_log, &urgent);
	if (s->compacting || (urgent && begin_compaction(s, &p, change_log)) || begin_purge(s))
		return;
	if (!urgent)
		begin_compaction(s, &p, change_log);
}

void lsm_compact_range(struct lsm *s, struct bytes from, struct bytes until)
{
	struct lsm_layers in = lsm_view_layers(s->view, false);

	s->major_wanted |= s->view->nfrozen > 0;
	for (size_t i = 0; i + 1 < in.n; i++)
		s->major_wanted |= lsm_layer_slice(&in.layer[i], from, until).n > 0;
	lsm_plan(s);
}

void lsm_reclaim(struct lsm *s, bool disk_full)
{
	s->reclaiming = true;
	s->disk_full = disk_full;
	lsm_plan(s);
}

/* --- finishing a compaction --------------------------------------------------------------------------------------- */

/* Returns a copy of `run` in which `made` replaces the n elements from `at` on. */
static struct lsm_run **replace(struct lsm_run *const *run, size_t *count, size_t at, size_t n,
                                struct lsm_run *const *made, size_t nmade)
{
	struct lsm_run **out = mem_new((*count + nmade) * sizeof *out);
	size_t to = 0;

	for (size_t i = 0; i < at; i++)
		out[to++] = run[i];
	for (size_t i = 0; i < nmade; i++)
		out[to++] = made[i];
	for (size_t i = at + n; i < *count; i++)
		out[to++] = run[i];
	*count = to;
	return out;
}

void lsm_compacted(struct lsm *s, struct lsm_job *job)
{
	struct lsm_view v = *s->view;
	struct lsm_run **made = mem_new(job->nmade * sizeof *made), **l0, **l1 = NULL;
	size_t at = 0, n = job->nmade;
	bool into_l1 = job->level == MANIFEST_L1, change_log = job->l0_n > 0 && job->view->l0[job->l0]->change_log;

	while (job->l0_n > 0 && v.l0[at] != job->view->l0[job->l0]) { /* newer runs were added meanwhile */
		at++;
		assert(at < v.l0_n);
	}
	if (job->purge)
		lsm_blob_dropped(s, &lsm_job_run(job)->info.blobs,
		                 n > 0 ? &job->made->blobs : &(struct blob_uses){ 0 });
	for (size_t i = 0; i < n; i++) {
		made[i] = lsm_run_new(&job->made[i]);
		made[i]->change_log = change_log;
		if (!into_l1) /* the steps have merged at least as much of the older input runs */
			set_joined(made[i], v.l0[at]->joined_major, v.l0[at]->joined_at);
	}
	if (change_log)
		v.change_log_n += n - job->l0_n;
	v.l0 = l0 = replace(v.l0, &v.l0_n, at + job->l0_n - job->l0_done, job->l0_done, made, into_l1 ? 0 : n);
	if (into_l1)
		v.l1 = l1 = replace(v.l1, &v.l1_n, job->l1, job->l1_n, made, n);
	lsm_set_view(s, &v);
	if (into_l1 && !job->purge) {
		buf_clear(&s->major_from);
		buf_bytes(&s->major_from, job->until);
		if (job->until.n == 0)
			s->major_age = 0;
	}
	free(made);
	free(l0);
	free(l1);
	s->compacting = false;
}

bool lsm_is_compacting(const struct lsm *s)
{
	return s->compacting;
}
