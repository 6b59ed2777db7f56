/*
 * A run may have rows of many groups, so it stays when some of them are dropped.  Merges leave such rows out, but a
 * store that gets no new rows merges nothing.  So after a drop each run that may have dead rows is measured.  If they
 * are worth it, the run is purged: it is written anew without them, on its own.  That needs room only for the live rows
 * of this one run.
 */
#include "base/diskfree.h"
#include "disk/lsm/lsm_impl.h"

#define WORTH_PART 16       /* of a file must be dead, or as much as a run from memory has */
#define WORTH_PART_FULL 256 /* on a full disk */

/* The young runs, then the old ones. */
static struct runs_file *file_at(const struct runs_view *v, size_t i)
{
	return i < v->nyoung ? v->young[i] : v->old[i - v->nyoung];
}

static void choose(const struct runs_view *v, size_t i, struct runs_job *job)
{
	if (i < v->nyoung) {
		job->level = MANIFEST_YOUNG;
		job->young = i;
		job->nyoung = 1;
		job->last = true;
	} else {
		job->level = MANIFEST_OLD;
		job->old = i - v->nyoung;
		job->nold = 1;
		job->from = bytes_copy(file_at(v, i)->is.low);
		job->part_bytes = UINT64_MAX; /* one run becomes one, so a purge that gives up has published none */
	}
}

static struct runs_job *job_new(const struct lsm *s, enum runs_kind kind)
{
	struct runs_job *job = lsm_job(kind);

	lsm_note_live(s, job);
	return job;
}

/*
 * Of most runs the lowest and the highest key tell that nothing in them is dead.  Stores of earlier versions have one
 * group each.
 */
static struct runs_job *measure(struct lsm *s)
{
	const struct runs_view *v = s->view;
	struct runs_job *job = NULL;
	struct buf key = { 0 };
	bool found = false;

	for (size_t i = 0; i < v->nyoung + v->nold && !found; i++) {
		struct runs_file *f = file_at(v, i);

		if (f->dead.drops == s->drops || f->is.old_format)
			continue;
		if (job == NULL)
			job = job_new(s, RUNS_MEASURE);
		job->dead.drops = s->drops;
		found = runs_next_dead(job, f->is.low, f->is.high, &key);
		if (found)
			choose(v, i, job);
		else
			f->dead = job->dead;
	}
	buf_fini(&key);
	if (!found)
		runs_job_free(job);
	return found ? job : NULL;
}

static bool is_worth_it(const struct lsm *s, const struct runs_dead *d)
{
	return d->bytes > 0 && (d->bytes >= s->o.flush_bytes ||
	                        d->bytes >= d->file_bytes / (s->disk_full ? WORTH_PART_FULL : WORTH_PART));
}

static bool has_room(const struct lsm *s, const struct runs_dead *d)
{
	struct diskfree room;

	return !diskfree_of(s->dir, &room) || room.free + d->bytes > RUNS_PURGE_SPARES + d->file_bytes;
}

/* The run that gives back most goes first: it may make room for the others. */
static struct runs_job *purge(struct lsm *s)
{
	const struct runs_view *v = s->view;
	struct runs_dead most = { 0 };
	struct runs_job *job;
	size_t best = 0;

	for (size_t i = 0; i < v->nyoung + v->nold; i++) {
		const struct runs_dead *d = &file_at(v, i)->dead;

		if (d->bytes > most.bytes && is_worth_it(s, d) && has_room(s, d)) {
			most = *d;
			best = i;
		}
	}
	if (most.bytes == 0)
		return NULL;
	job = job_new(s, RUNS_MERGE);
	job->purge = true;
	job->dead = most;
	choose(v, best, job);
	return job;
}

struct runs_job *lsm_purge(struct lsm *s)
{
	struct runs_job *job = purge(s);

	return job != NULL ? job : measure(s);
}
