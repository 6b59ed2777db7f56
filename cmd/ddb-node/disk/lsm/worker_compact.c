#include <assert.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "os/diskfree.h"
#include "base/mem.h"
#include "disk/lsm/merge_iter.h"
#include "disk/lsm/worker.h"
#include "disk/run/blob.h"

#define SEEK_BYTES (16u << 10) /* a seek takes as long as reading so much */

struct worker_compaction {
	struct lsm_job *job;
	struct merge_iter rows;
	struct worker_output to;
	uint64_t expected; /* bytes that are still to come, at most */
	struct buf from;   /* MEASURE: the key of the last seek */
	struct buf large;  /* a row that is copied out of a victim */
};

static int add_sources(struct worker_compaction *m)
{
	const struct lsm_job *job = m->job;
	const struct lsm_view *v = job->view;

	for (size_t i = job->l0; i < job->l0 + job->l0_n; i++) {
		m->expected += v->l0[i]->info.bytes;
		if (merge_iter_add_runs(&m->rows, &v->l0[i], 1) != 0)
			return -1;
	}
	for (size_t i = job->l1; i < job->l1 + job->l1_n; i++)
		m->expected += v->l1[i]->info.bytes;
	return merge_iter_add_runs(&m->rows, &v->l1[job->l1], job->l1_n);
}

int worker_compact_begin(struct worker *w, struct lsm_job *job)
{
	struct worker_compaction *m = mem_new(sizeof *m);

	assert(w->compaction == NULL);
	w->compaction = m;
	m->job = job;
	merge_iter_init(&m->rows, w->pool, job->from, job->until, false);
	return add_sources(m);
}

static struct lsm_job *end_compaction(struct worker *w)
{
	struct worker_compaction *m = w->compaction;
	struct lsm_job *job = m->job;

	merge_iter_fini(&m->rows);
	worker_output_abort(w, &m->to);
	buf_fini(&m->from);
	buf_fini(&m->large);
	free(m);
	w->compaction = NULL;
	return job;
}

void worker_compact_free(struct worker *w)
{
	if (w->compaction != NULL)
		lsm_job_free(end_compaction(w));
}

static int end_run(struct worker *w, struct worker_compaction *m)
{
	struct lsm_job *job = m->job;

	if (m->to.writer == NULL)
		return 0;
	job->made = mem_resize(job->made, (job->nmade + 1) * sizeof *job->made);
	job->made[job->nmade] = (struct manifest_run){ 0 };
	return worker_output_end(w, &m->to, &job->made[job->nmade++]);
}

/* An L1 run ends at its full size, or earlier where a new space begins, so that dropping a table frees whole runs. */
static bool is_full(const struct worker_compaction *m, struct bytes key)
{
	uint64_t bytes = worker_output_weight(&m->to);

	return m->job->level == MANIFEST_L1 &&
	       (bytes >= m->job->part_bytes ||
	        (bytes >= m->job->part_bytes / 8 && run_space(key) != run_space(buf_view(&m->to.last))));
}

static void count_row(struct lsm_job *job, struct bytes key, struct bytes row)
{
	struct bytes rest = { key.p + RUN_SPACE_BYTES, key.n - RUN_SPACE_BYTES };
	struct store_worth worth = blob_row_worth(rest, row), none = { .local = worth.local };

	store_count(&job->meta, &worth, &none);
}

/* Adds the bytes that it copies out of a blob file to *bytes. */
static int write_row(struct worker *w, struct worker_compaction *m, struct bytes key, struct bytes row, size_t *bytes)
{
	struct lsm_job *job = m->job;
	struct blob_ref ref;

	if (job->kind == LSM_JOB_COUNT) {
		count_row(job, key, row);
		return 0;
	}
	/* In L1 a tombstone has no older row left to hide. */
	if ((row.n == 0 && job->level == MANIFEST_L1) || !lsm_job_is_live(job, key))
		return 0;
	if (blob_ref_get(row, &ref) && blob_uses_of(&job->victims, ref.file) > 0) {
		if (blob_resolve(w->dir, &row, false, &m->large) != 0)
			return -1;
		*bytes += row.n;
	}
	if (m->to.writer != NULL && is_full(m, key) && end_run(w, m) != 0)
		return -1;
	if (m->to.writer == NULL && worker_output_begin(w, &m->to, job, m->expected, row.n) != 0)
		return -1;
	return worker_output_add(w, &m->to, key, row);
}

/* The output in L0 keeps the weight of its input, because the rows that the input replaced are still in L1. */
static uint64_t replaced_bytes(const struct lsm_job *job)
{
	uint64_t sum = 0;

	for (size_t i = job->l0; i < job->l0 + job->l0_n; i++)
		sum += job->view->l0[i]->info.bytes;
	return sum > job->dead.bytes ? sum - job->dead.bytes : 0;
}

static int commit(struct worker *w, struct lsm_job *job)
{
	const struct lsm_view *v = job->view;
	int r = manifest_begin(w->manifest);

	for (size_t i = 0; i < job->nmade && r == 0; i++) {
		struct manifest_run *made = &job->made[i];

		made->age = job->level == MANIFEST_L0 ? v->l0[job->l0]->info.age : 0;
		if (job->level == MANIFEST_L0)
			made->bytes = replaced_bytes(job);
		if (job->level == MANIFEST_L1 && i == 0) { /* it covers all keys from the beginning of this step on */
			free((void *)made->low.p);
			made->low = bytes_copy(job->from);
		}
		r = manifest_put_run(w->manifest, made);
	}
	for (size_t i = job->l1; i < job->l1 + job->l1_n && r == 0; i++)
		r = manifest_remove_run(w->manifest, v->l1[i]->info.number);
	for (size_t i = job->l0 + job->l0_n - job->l0_done; i < job->l0 + job->l0_n && r == 0; i++)
		r = manifest_remove_run(w->manifest, v->l0[i]->info.number);
	if (r == 0)
		r = manifest_put_next(w->manifest, &w->next);
	return r == 0 ? manifest_commit(w->manifest) : -1;
}

static int measured(struct worker *w, const struct manifest_run *run)
{
	struct stat st;

	w->compaction->job->dead.file_bytes = fstatat(w->fd, run->file, &st, 0) == 0 ? (uint64_t)st.st_size
	                                                                             : run->bytes;
	w->deliver(w->arg, end_compaction(w));
	return 0;
}

/* Seeks past live rows, so a measurement costs about as much as the dead rows, however large the run is. */
static int measure_piece(struct worker *w, size_t *bytes)
{
	struct worker_compaction *m = w->compaction;
	struct lsm_job *job = m->job;
	const struct manifest_run *run = &lsm_job_run(job)->info;
	struct bytes key, row;

	while (*bytes < WORKER_PIECE_BYTES) {
		int r = merge_iter_next(&m->rows, &key, &row);

		if (r <= 0)
			return r < 0 ? -1 : measured(w, run);
		if (!lsm_job_is_live(job, key)) {
			job->dead.bytes += key.n + blob_row_bytes(row);
			*bytes += key.n + row.n;
			continue;
		}
		if (!lsm_job_next_dead(job, key, run->high, &m->from))
			return measured(w, run);
		merge_iter_fini(&m->rows);
		merge_iter_init(&m->rows, w->pool, buf_view(&m->from), BYTES_NONE, false);
		if (add_sources(m) != 0)
			return -1;
		*bytes += SEEK_BYTES;
	}
	return 0;
}

/*
 * Nodes that share a disk all purge at the same time, and each has counted on the same free space.  A write that finds
 * no room would end the process.
 */
static bool must_abort(const struct worker *w)
{
	struct diskfree room;

	return w->compaction->job->purge && diskfree_of(w->dir, &room) && room.free < LSM_PURGE_HEADROOM_BYTES;
}

bool worker_compact_is_reclaiming(const struct worker *w)
{
	return w->compaction->job->purge || w->compaction->job->kind == LSM_JOB_MEASURE;
}

int worker_compact_piece(struct worker *w, size_t *bytes)
{
	struct worker_compaction *m = w->compaction;
	struct bytes key, row;
	int r = 1;

	*bytes = 0;
	if (m->job->kind == LSM_JOB_MEASURE)
		return measure_piece(w, bytes);
	if (must_abort(w)) {
		m->job->no_room = true;
		w->deliver(w->arg, end_compaction(w));
		return 0;
	}
	while (*bytes < WORKER_PIECE_BYTES && (r = merge_iter_next(&m->rows, &key, &row)) > 0) {
		*bytes += key.n + row.n;
		if (write_row(w, m, key, row, bytes) != 0)
			return -1;
	}
	m->expected -= m->expected < *bytes ? m->expected : *bytes;
	if (r != 0)
		return r < 0 ? -1 : 0;
	if (m->job->kind == LSM_JOB_COMPACT && (end_run(w, m) != 0 || commit(w, m->job) != 0))
		return -1;
	w->deliver(w->arg, end_compaction(w));
	return 0;
}
