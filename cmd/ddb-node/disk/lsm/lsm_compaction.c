#include <assert.h>
#include <stdlib.h>

#include "base/diskfree.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/lsm/lsm_impl.h"
#include "store/compaction_plan.h"

#define PAST_UNITS_MAX 4   /* larger runs of histories stay as they are until all in them is old */
#define PAST_UNITS_ROOM 16 /* what is old among the rest may take so much, and a quarter of past_bytes */

static int by_number(const void *a, const void *b)
{
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return x < y ? -1 : x > y;
}

static int by_place(const void *a, const void *b)
{
	const struct share *x = *(struct share *const *)a, *y = *(struct share *const *)b;

	return x->space != y->space ? (x->space < y->space ? -1 : 1) : bytes_cmp(x->low, y->low);
}

/* Rows that no group has any more are left out of what is merged. */
void lsm_note_live(const struct lsm *s, struct runs_job *job)
{
	struct known *k, *next;

	job->live = mem_new(3 * HASH_COUNT(s->groups) * sizeof *job->live);
	HASH_ITER(hh, s->groups, k, next) {
		if (k->share != NULL) {
			MEM_PUSH(job->share, job->nshares, share_hold(k->share));
			job->live[job->nlive++] = k->share->own;
		}
		if (k->space != 0)
			job->live[job->nlive++] = k->space;
		if (k->coming != 0)
			job->live[job->nlive++] = k->coming;
	}
	if (job->nlive > 0)
		qsort(job->live, job->nlive, sizeof *job->live, by_number);
	if (job->nshares > 0)
		qsort(job->share, job->nshares, sizeof *job->share, by_place);
	job->next_space = s->next_space;
}

static void submit(struct lsm *s, struct runs_job *job)
{
	s->merging = true;
	job->view = s->view;
	job->view->refs++;
	lsm_submit(s, job);
}

/* --- runs without a live row: they can go as they are ------------------------------------------------------------- */

static void add_dead(struct runs_job *job, struct runs_file *const *run, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!runs_is_needed(job, &run[i]->is))
			job->made[job->nmade++] = (struct manifest_run){ .number = run[i]->is.number };
}

static bool forget_dead(struct lsm *s)
{
	struct runs_job *job = lsm_job(RUNS_FORGET);

	lsm_note_live(s, job);
	job->made = mem_new((s->view->nyoung + s->view->nold) * sizeof *job->made);
	add_dead(job, s->view->young, s->view->nyoung);
	add_dead(job, s->view->old, s->view->nold);
	if (job->nmade == 0) {
		runs_job_free(job);
		return false;
	}
	submit(s, job);
	return true;
}

/* Copies those that are not among the forgotten. */
static size_t without(const struct runs_job *job, struct runs_file *const *run, size_t n, struct runs_file **out)
{
	size_t kept = 0;

	for (size_t i = 0; i < n; i++) {
		size_t k = 0;

		while (k < job->nmade && job->made[k].number != run[i]->is.number)
			k++;
		if (k == job->nmade)
			out[kept++] = run[i];
	}
	return kept;
}

void lsm_forgotten(struct lsm *s, struct runs_job *job)
{
	struct runs_view v = *s->view;
	struct runs_file **young = mem_new(v.nyoung * sizeof *young), **old = mem_new(v.nold * sizeof *old);

	v.nyoung = without(job, v.young, v.nyoung, young);
	v.nold = without(job, v.old, v.nold, old);
	for (v.npast = 0; v.npast < v.nyoung && young[v.nyoung - v.npast - 1]->past;)
		v.npast++;
	v.young = young;
	v.old = old;
	lsm_show(s, &v);
	free(young);
	free(old);
	s->merging = false;
}

/* --- merging ------------------------------------------------------------------------------------------------------ */

/* Changes of histories come in order, stay as they are, and go all at once.  So sweeps leave them alone. */
static size_t sweepable(const struct runs_view *v)
{
	return v->nyoung - v->npast;
}

/* How many young runs are not in the sweep that is under way: they came later. */
static size_t fresh(const struct lsm *s)
{
	size_t i = 0;

	while (i < sweepable(s->view) && s->view->young[i]->is.age > s->sweep_age)
		i++;
	return i;
}

static int by_age(const void *a, const void *b)
{
	const struct runs_file *x = *(struct runs_file *const *)a, *y = *(struct runs_file *const *)b;

	return x->is.age > y->is.age ? -1 : x->is.age < y->is.age;
}

/*
 * Changes of a table that was dropped may be among those of others, and take space until these go.  If that is much,
 * what is there is merged like items.  A sweep that is under way has passed some of the keys, so it must end before.
 */
static void limit_past(struct lsm *s)
{
	struct runs_view v = *s->view;
	uint64_t bytes = 0;

	for (size_t i = sweepable(&v); i < v.nyoung; i++)
		bytes += v.young[i]->is.bytes;
	if (s->merging || s->sweep_age != 0 ||
	    bytes <= s->o.past_bytes + s->o.past_bytes / 4 + PAST_UNITS_ROOM * s->o.flush_bytes)
		return;
	v.young = mem_copy(v.young, v.nyoung * sizeof *v.young);
	for (size_t i = 0; i < v.nyoung; i++)
		v.young[i]->past = false;
	qsort(v.young, v.nyoung, sizeof *v.young, by_age);
	v.npast = 0;
	lsm_show(s, &v);
	free(v.young);
}

/* What is to be merged next; while a merge is under way, only how fast that one must go.  *past: it is of histories. */
static struct compaction_plan plan(const struct lsm *s, bool *past, bool *urgent)
{
	const struct runs_view *v = s->view;
	uint64_t *young = mem_new(v->nyoung * sizeof *young), old = 0, done = 0;
	size_t n = sweepable(v), swept = n - fresh(s), npast = 0;
	enum compaction_plan_pace pace, pace_past;
	struct compaction_plan p = { .kind = COMPACTION_PLAN_REST };

	for (size_t i = 0; i < v->nyoung; i++)
		young[i] = v->young[i]->is.bytes;
	for (size_t i = 0; i < v->nold; i++) {
		old += v->old[i]->is.bytes;
		if (bytes_cmp(v->old[i]->is.low, buf_view(&s->sweep_from)) < 0)
			done += v->old[i]->is.bytes;
	}
	while (npast < v->npast && young[n + npast] < PAST_UNITS_MAX * s->o.flush_bytes)
		npast++;
	pace = compaction_plan_pace(young, n, swept, done, old, s->o.flush_bytes);
	pace_past = compaction_plan_pace(young + n, npast, 0, 0, UINT64_MAX, s->o.flush_bytes);
	runs_thread_pace(s->thread, pace > pace_past ? pace : pace_past);
	*urgent = pace != COMPACTION_PLAN_GENTLY || pace_past != COMPACTION_PLAN_GENTLY;
	if (!s->merging)
		p = compaction_plan_next(young, n, swept, old, s->o.flush_bytes);
	*past = p.kind == COMPACTION_PLAN_REST || npast > 2 * COMPACTION_PLAN_L0_MAX;
	if (!s->merging && *past)
		p = compaction_plan_next(young + n, npast, 0, UINT64_MAX, s->o.flush_bytes);
	free(young);
	return p;
}

static void compact(const struct runs_view *v, const struct compaction_plan *p, bool past, struct runs_job *job)
{
	job->level = MANIFEST_YOUNG;
	job->young = past ? sweepable(v) : 0;
	job->nyoung = p->n;
	job->last = true;
}

/* The next part of the old runs, with everything young that belongs there. */
static void sweep(struct lsm *s, struct runs_job *job)
{
	const struct runs_view *v = s->view;
	uint64_t *sizes = mem_new(v->nold * sizeof *sizes);
	size_t next;

	if (s->sweep_age == 0) {
		s->sweep_age = v->young[0]->is.age;
		buf_clear(&s->sweep_from);
	}
	job->level = MANIFEST_OLD;
	job->part_bytes = s->o.flush_bytes;
	job->young = fresh(s);
	job->nyoung = sweepable(v) - job->young;
	job->from = bytes_copy(buf_view(&s->sweep_from));
	while (job->old < v->nold && bytes_cmp(v->old[job->old]->is.low, job->from) < 0)
		job->old++;
	for (size_t i = job->old; i < v->nold; i++)
		sizes[i - job->old] = v->old[i]->is.bytes;
	job->nold = compaction_plan_parts(sizes, v->nold - job->old, s->o.flush_bytes);
	next = job->old + job->nold;
	job->last = next == v->nold;
	if (!job->last)
		job->until = bytes_copy(v->old[next]->is.low);
	free(sizes);
}

/*
 * What a merge writes needs room until what it replaces can go.  A step of a sweep takes only its share of the young
 * runs.  It may use some of the space that is kept on a full disk, for in the end it frees more.
 */
static bool has_room(const struct lsm *s, const struct runs_job *job)
{
	uint64_t old = 0, young = 0;
	struct diskfree room;

	for (size_t i = job->old; i < job->old + job->nold; i++)
		old += s->view->old[i]->is.bytes;
	for (size_t i = job->young; i < job->young + job->nyoung; i++)
		young += s->view->young[i]->is.bytes;
	if (job->nold > 0)
		young = young * job->nold / s->view->nold;
	return !diskfree_of(s->dir, &room) || room.free > room.floor / 2 + old + young;
}

static bool begin_merge(struct lsm *s, const struct compaction_plan *p, bool past)
{
	struct runs_job *job;

	if (p->kind == COMPACTION_PLAN_REST)
		return false;
	job = lsm_job(RUNS_MERGE);
	if (p->kind == COMPACTION_PLAN_COMPACT)
		compact(s->view, p, past, job);
	else
		sweep(s, job);
	if (!has_room(s, job)) {
		runs_job_free(job);
		return false;
	}
	lsm_note_live(s, job);
	submit(s, job);
	return true;
}

static bool begin_purge(struct lsm *s)
{
	struct runs_job *job = s->tidying ? lsm_purge(s) : NULL;

	s->tidying = job != NULL;
	if (job != NULL)
		submit(s, job);
	return job != NULL;
}

void lsm_plan(struct lsm *s)
{
	bool past, urgent;
	struct compaction_plan p;

	/* The manifest must have the new space of an emptied group before it loses rows of the old one. */
	if (s->emptied)
		lsm_freeze(s);
	s->emptied = false;
	if (!s->merging && s->dropped) {
		s->dropped = false;
		if (forget_dead(s))
			return;
	}
	if (!s->merging && s->uncounted > 0 && lsm_count(s))
		return;
	limit_past(s);
	p = plan(s, &past, &urgent);
	if (s->merging || (urgent && begin_merge(s, &p, past)) || begin_purge(s))
		return;
	if (!urgent)
		begin_merge(s, &p, past);
}

void lsm_tidy(struct lsm *s, bool disk_full)
{
	s->tidying = true;
	s->disk_full = disk_full;
	lsm_plan(s);
}

/* --- the result --------------------------------------------------------------------------------------------------- */

/* `made` takes the place of n elements of run from `at` on. */
static struct runs_file **replace(struct runs_file *const *run, size_t *count, size_t at, size_t n,
                                  struct runs_file *const *made, size_t nmade)
{
	struct runs_file **out = mem_new((*count + nmade) * sizeof *out);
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

void lsm_merged(struct lsm *s, struct runs_job *job)
{
	struct runs_view v = *s->view;
	struct runs_file **made = mem_new(job->nmade * sizeof *made), **young = NULL, **old = NULL;
	size_t at = 0, n = job->nmade;
	bool sweeping = job->level == MANIFEST_OLD, past = job->nyoung > 0 && job->view->young[job->young]->past;

	while (job->nyoung > 0 && v.young[at] != job->view->young[job->young]) { /* others came meanwhile */
		at++;
		assert(at < v.nyoung);
	}
	for (size_t i = 0; i < n; i++) {
		made[i] = runs_file_new(&job->made[i]);
		made[i]->past = past;
	}
	if (past)
		v.npast += n - job->nyoung;
	if (job->last)
		v.young = young = replace(v.young, &v.nyoung, at, job->nyoung, made, sweeping ? 0 : n);
	if (sweeping)
		v.old = old = replace(v.old, &v.nold, job->old, job->nold, made, n);
	lsm_show(s, &v);
	if (sweeping && !job->purge) {
		buf_clear(&s->sweep_from);
		buf_bytes(&s->sweep_from, job->until);
		if (job->last)
			s->sweep_age = 0;
	}
	free(made);
	free(young);
	free(old);
	s->merging = false;
}

bool lsm_is_merging(const struct lsm *s)
{
	return s->merging;
}
