/*
 * A run may have rows of many groups, so it stays when some of them are dropped.  Compaction drops such dead rows, but
 * an idle store does not compact.  So after a drop, each run that may have dead rows is measured.  If it has enough of
 * them, it is purged: rewritten by itself, without them.  That needs room only for the live rows of this one run.
 */
#include "base/diskfree.h"
#include "disk/lsm/lsm_impl.h"

#define DEAD_DIVISOR 16       /* a run is purged if this fraction of its file is dead, or one unit */
#define DEAD_DIVISOR_FULL 256 /* on a full disk */

/* The L0 runs, then the L1 runs. */
static struct lsm_run *run_at(const struct lsm_view *v, size_t i)
{
	return i < v->l0_n ? v->l0[i] : v->l1[i - v->l0_n];
}

static void select_run(const struct lsm_view *v, size_t i, struct lsm_job *job)
{
	if (i < v->l0_n) {
		job->level = MANIFEST_L0;
		job->l0 = i;
		job->l0_n = 1;
		job->last = true;
	} else {
		job->level = MANIFEST_L1;
		job->l1 = i - v->l0_n;
		job->l1_n = 1;
		job->from = bytes_copy(run_at(v, i)->info.low);
		job->part_bytes = UINT64_MAX; /* one output run, so an aborted purge has published nothing */
	}
}

static struct lsm_job *job_new(const struct lsm *s, enum lsm_job_kind kind)
{
	struct lsm_job *job = lsm_job_new(kind);

	lsm_list_live(s, job);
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

	for (size_t i = 0; i < v->l0_n + v->l1_n && !found; i++) {
		struct lsm_run *f = run_at(v, i);

		if (f->dead.drops == s->drops || f->info.old_format)
			continue;
		if (job == NULL)
			job = job_new(s, LSM_JOB_MEASURE);
		job->dead.drops = s->drops;
		found = lsm_job_next_dead(job, f->info.low, f->info.high, &key);
		if (found)
			select_run(v, i, job);
		else
			f->dead = job->dead;
	}
	buf_fini(&key);
	if (!found)
		lsm_job_free(job);
	return found ? job : NULL;
}

static bool is_worth_it(const struct lsm *s, const struct lsm_dead *d)
{
	return d->bytes > 0 && (d->bytes >= s->o.flush_bytes ||
	                        d->bytes >= d->file_bytes / (s->disk_full ? DEAD_DIVISOR_FULL : DEAD_DIVISOR));
}

static bool has_room(const struct lsm *s, const struct lsm_dead *d)
{
	struct diskfree room;

	return !diskfree_of(s->dir, &room) || room.free + d->bytes > LSM_PURGE_HEADROOM_BYTES + d->file_bytes;
}

/* The run with the most dead bytes goes first: it may make room for the others. */
static struct lsm_job *next_purge(struct lsm *s)
{
	const struct lsm_view *v = s->view;
	struct lsm_dead most = { 0 };
	struct lsm_job *job;
	size_t best = 0;

	for (size_t i = 0; i < v->l0_n + v->l1_n; i++) {
		const struct lsm_dead *d = &run_at(v, i)->dead;

		if (d->bytes > most.bytes && is_worth_it(s, d) && has_room(s, d)) {
			most = *d;
			best = i;
		}
	}
	if (most.bytes == 0)
		return NULL;
	job = job_new(s, LSM_JOB_COMPACT);
	job->purge = true;
	job->dead = most;
	select_run(v, best, job);
	return job;
}

struct lsm_job *lsm_purge(struct lsm *s)
{
	struct lsm_job *job = next_purge(s);

	return job != NULL ? job : next_measure(s);
}
