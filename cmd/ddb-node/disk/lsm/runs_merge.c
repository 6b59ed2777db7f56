#include <assert.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/diskfree.h"
#include "base/mem.h"
#include "disk/lsm/merge_iter.h"
#include "disk/lsm/runs_work.h"

#define SEEK_BYTES (16u << 10) /* a seek takes as long as reading so much */

struct runs_merge {
	struct runs_job *job;
	struct merge_iter rows;
	struct runs_new to;
	uint64_t expected; /* bytes that are still to come, at most */
	struct buf from;   /* of a measuring: where it has gone on last */
};

static int add_sources(struct runs_merge *m)
{
	const struct runs_job *job = m->job;
	const struct runs_view *v = job->view;

	for (size_t i = job->young; i < job->young + job->nyoung; i++) {
		m->expected += v->young[i]->is.bytes;
		if (merge_iter_add_run(&m->rows, &v->young[i]) != 0)
			return -1;
	}
	for (size_t i = job->old; i < job->old + job->nold; i++)
		m->expected += v->old[i]->is.bytes;
	return merge_iter_add_old(&m->rows, &v->old[job->old], job->nold);
}

int runs_merge_begin(struct runs_work *w, struct runs_job *job)
{
	struct runs_merge *m = mem_new(sizeof *m);

	assert(w->merge == NULL);
	w->merge = m;
	m->job = job;
	merge_iter_init(&m->rows, w->pool, job->from, job->until, false);
	return add_sources(m);
}

static struct runs_job *end_merge(struct runs_work *w)
{
	struct runs_merge *m = w->merge;
	struct runs_job *job = m->job;

	merge_iter_fini(&m->rows);
	runs_new_give_up(w, &m->to);
	buf_fini(&m->from);
	free(m);
	w->merge = NULL;
	return job;
}

void runs_merge_free(struct runs_work *w)
{
	if (w->merge != NULL)
		runs_job_free(end_merge(w));
}

static int end_run(struct runs_work *w, struct runs_merge *m)
{
	struct runs_job *job = m->job;

	if (m->to.writer == NULL)
		return 0;
	job->made = mem_resize(job->made, (job->nmade + 1) * sizeof *job->made);
	job->made[job->nmade] = (struct manifest_run){ 0 };
	return runs_new_end(w, &m->to, &job->made[job->nmade++]);
}

/*
 * An old run ends when it is large enough; also where a new space begins, so that dropping a table removes whole runs.
 */
static bool is_full(const struct runs_merge *m, struct bytes key)
{
	uint64_t bytes = run_written(m->to.writer);

	return m->job->level == MANIFEST_OLD &&
	       (bytes >= m->job->part_bytes ||
	        (bytes >= m->job->part_bytes / 8 && run_space(key) != run_space(buf_view(&m->to.last))));
}

static void count_row(struct runs_job *job, struct bytes key, struct bytes row)
{
	struct bytes rest = { key.p + RUN_SPACE_BYTES, key.n - RUN_SPACE_BYTES };
	struct store_worth worth = store_row_worth(rest, row), none = { .local = worth.local };

	store_count(&job->meta, &worth, &none);
}

static int write_row(struct runs_work *w, struct runs_merge *m, struct bytes key, struct bytes row)
{
	struct runs_job *job = m->job;

	if (job->kind == RUNS_COUNT) {
		count_row(job, key, row);
		return 0;
	}
	/* Nothing older is left that a delete would have to hide. */
	if ((row.n == 0 && job->level == MANIFEST_OLD) || !runs_is_live(job, key))
		return 0;
	if (m->to.writer != NULL && is_full(m, key) && end_run(w, m) != 0)
		return -1;
	if (m->to.writer == NULL && runs_new_begin(w, &m->to, m->expected, row.n) != 0)
		return -1;
	return runs_new_add(&m->to, key, row);
}

/* What the young runs have replaced is still in old ones. */
static uint64_t replaced_bytes(const struct runs_job *job)
{
	uint64_t sum = 0;

	for (size_t i = job->young; i < job->young + job->nyoung; i++)
		sum += job->view->young[i]->is.bytes;
	return sum > job->dead.bytes ? sum - job->dead.bytes : 0;
}

static int commit(struct runs_work *w, struct runs_job *job)
{
	const struct runs_view *v = job->view;
	int r = manifest_begin(w->manifest);

	for (size_t i = 0; i < job->nmade && r == 0; i++) {
		struct manifest_run *made = &job->made[i];

		made->level = job->level;
		made->age = job->level == MANIFEST_YOUNG ? v->young[job->young]->is.age : 0;
		if (job->level == MANIFEST_YOUNG)
			made->bytes = replaced_bytes(job);
		if (job->level == MANIFEST_OLD && i == 0) { /* it has all keys from the beginning of this step on */
			free((void *)made->low.p);
			made->low = bytes_copy(job->from);
		}
		r = manifest_put_run(w->manifest, made);
	}
	for (size_t i = job->old; i < job->old + job->nold && r == 0; i++)
		r = manifest_remove_run(w->manifest, v->old[i]->is.number);
	for (size_t i = job->young; job->last && i < job->young + job->nyoung && r == 0; i++)
		r = manifest_remove_run(w->manifest, v->young[i]->is.number);
	if (r == 0)
		r = manifest_put_next(w->manifest, &w->next);
	return r == 0 ? manifest_commit(w->manifest) : -1;
}

static int measured(struct runs_work *w, const struct manifest_run *run)
{
	struct stat st;

	w->merge->job->dead.file_bytes = fstatat(w->fd, run->file, &st, 0) == 0 ? (uint64_t)st.st_size : run->bytes;
	w->deliver(w->arg, end_merge(w));
	return 0;
}

/*
 * Rows that some group has are skipped.  So measuring costs about as much as the dead rows, however large the run is.
 */
static int measure_piece(struct runs_work *w)
{
	struct runs_merge *m = w->merge;
	struct runs_job *job = m->job;
	const struct manifest_run *run = &runs_job_file(job)->is;
	struct bytes key, row;

	for (size_t bytes = 0; bytes < RUNS_PIECE_BYTES;) {
		int r = merge_iter_next(&m->rows, &key, &row);

		if (r <= 0)
			return r < 0 ? -1 : measured(w, run);
		if (!runs_is_live(job, key)) {
			job->dead.bytes += key.n + row.n;
			bytes += key.n + row.n;
			continue;
		}
		if (!runs_next_dead(job, key, run->high, &m->from))
			return measured(w, run);
		merge_iter_fini(&m->rows);
		merge_iter_init(&m->rows, w->pool, buf_view(&m->from), BYTES_NONE, false);
		if (add_sources(m) != 0)
			return -1;
		bytes += SEEK_BYTES;
	}
	return 0;
}

/*
 * The nodes of one disk all purge at the same time.  Each has counted on the same free space, and a write without room
 * would end it.
 */
static bool must_give_up(const struct runs_work *w)
{
	struct diskfree room;

	return w->merge->job->purge && diskfree_of(w->dir, &room) && room.free < RUNS_PURGE_SPARES;
}

bool runs_merge_frees(const struct runs_work *w)
{
	return w->merge->job->purge || w->merge->job->kind == RUNS_MEASURE;
}

int runs_merge_piece(struct runs_work *w)
{
	struct runs_merge *m = w->merge;
	struct bytes key, row;
	size_t bytes = 0;
	int r = 1;

	if (m->job->kind == RUNS_MEASURE)
		return measure_piece(w);
	if (must_give_up(w)) {
		m->job->no_room = true;
		w->deliver(w->arg, end_merge(w));
		return 0;
	}
	while (bytes < RUNS_PIECE_BYTES && (r = merge_iter_next(&m->rows, &key, &row)) > 0) {
		bytes += key.n + row.n;
		if (write_row(w, m, key, row) != 0)
			return -1;
	}
	m->expected -= m->expected < bytes ? m->expected : bytes;
	if (r != 0)
		return r < 0 ? -1 : 0;
	if (m->job->kind == RUNS_MERGE && (end_run(w, m) != 0 || commit(w, m->job) != 0))
		return -1;
	w->deliver(w->arg, end_merge(w));
	return 0;
}
