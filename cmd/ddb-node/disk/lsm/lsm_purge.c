/*
 * A run may have rows of many groups, so it stays when some of them are dropped.  Compaction drops such dead rows, but
 * an idle store does not compact.  So after a drop, each run that may have dead rows is measured.  If it has enough of
 * them, it is purged: rewritten by itself, without them.  That needs room only for the live rows of this one run.
 * Purges also empty the blob files that lsm_blob.c has chosen as victims, if no major compaction does.
 */
#include "os/diskfree.h"
#include "disk/lsm/lsm_impl.h"

static void select_run(const struct lsm_view *v, size_t i, struct lsm_job *job)
{
	if (i < v->l0_n) {
		job->level = MANIFEST_L0;
		job->l0 = i;
		job->l0_n = 1;
		job->l0_done = 1;
	} else {
		job->level = MANIFEST_L1;
		job->l1 = i - v->l0_n;
		job->l1_n = 1;
		job->from = bytes_copy(lsm_view_run(v, i)->info.low);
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
		struct lsm_run *f = lsm_view_run(v, i);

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

static bool is_worth_it(const struct lsm *s, const struct lsm_run *f)
{
	uint64_t all = f->dead.file_bytes + f->info.blobs.bytes;

	return f->dead.bytes > 0 && (f->dead.bytes >= s->o.flush_bytes ||
	                             f->dead.bytes >= all / (s->disk_full ? LSM_DEAD_DIVISOR_FULL : LSM_DEAD_DIVISOR));
}

static bool has_room(const struct lsm *s, uint64_t bytes)
{
	struct diskfree room;

	return !diskfree_of(s->dir, &room) || room.free > LSM_PURGE_HEADROOM_BYTES + bytes;
}

/* The size of the run's file after a purge, at most.  Its dead rows may be those in blob files. */
static uint64_t purged_bytes(const struct lsm_run *f)
{
	uint64_t dead = f->dead.bytes > f->info.blobs.bytes ? f->dead.bytes - f->info.blobs.bytes : 0;

	return f->dead.file_bytes > dead ? f->dead.file_bytes - dead : 0;
}

static struct lsm_job *purge_new(const struct lsm *s, size_t i)
{
	struct lsm_job *job = job_new(s, LSM_JOB_COMPACT);

	job->purge = true;
	job->dead = lsm_view_run(s->view, i)->dead;
	select_run(s->view, i, job);
	return job;
}

/* The run with the most dead bytes goes first: it may make room for the others. */
static struct lsm_job *next_purge(struct lsm *s)
{
	const struct lsm_view *v = s->view;
	uint64_t most = 0;
	size_t best = 0;

	for (size_t i = 0; i < v->l0_n + v->l1_n; i++) {
		const struct lsm_run *f = lsm_view_run(v, i);

		if (f->dead.bytes > most && is_worth_it(s, f) && has_room(s, purged_bytes(f))) {
			most = f->dead.bytes;
			best = i;
		}
	}
	return most > 0 ? purge_new(s, best) : NULL;
}

/* A major compaction has victims of its own.  But on a full disk it may never end. */
static struct lsm_job *next_collection(struct lsm *s)
{
	const struct lsm_view *v = s->view;

	if ((s->major_age != 0 && !s->disk_full) || !lsm_blob_choose_for_purges(s))
		return NULL;
	for (size_t i = 0; i < v->l0_n + v->l1_n; i++) {
		const struct lsm_run *f = lsm_view_run(v, i);
		uint64_t blobs = manifest_run_blob_weight(&f->info),
			 own = f->info.bytes > blobs ? f->info.bytes - blobs : 0;
		struct blob_uses victims = { 0 };

		lsm_blob_list_victims(s, f, false, &victims);
		if (victims.n > 0 && has_room(s, own + victims.bytes)) {
			struct lsm_job *job = purge_new(s, i);

			job->victims = victims;
			return job;
		}
		blob_uses_fini(&victims);
	}
	return NULL;
}

struct lsm_job *lsm_purge(struct lsm *s)
{
	struct lsm_job *job = next_purge(s);

	if (job == NULL)
		job = next_measure(s);
	return job != NULL ? job : next_collection(s);
}
