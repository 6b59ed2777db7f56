#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "os/diskfree.h"
#include "base/mem.h"
#include "disk/lsm/lsm_search.h"
#include "disk/lsm/merge_iter.h"
#include "disk/lsm/worker.h"
#include "disk/run/blob.h"

#define SEEK_BYTES (16u << 10)    /* a seek takes as long as reading so much */
#define SURPLUS_DIVISOR 16        /* a surplus below this fraction of the weight is none */
#define SAMPLE_BYTES (512u << 10) /* of a run's file */
#define SEARCH_BYTES 256          /* the search for a key in other runs takes as long as reading so much */

struct row_sizes {
	uint64_t own, blobs; /* in the run, and in blob files */
	uint64_t tombstones; /* their number */
};

struct worker_compaction {
	struct lsm_job *job;
	struct merge_iter rows;
	struct worker_output to;
	uint64_t expected;                   /* bytes that are still to come, at most */
	uint64_t read;                       /* the weight of the rows that `rows` has given out */
	uint64_t tombstones, *tombstones_by; /* written so far; and by the end of each run of job->made */
	struct buf from;                     /* MEASURE: the key of the last seek */
	struct buf large;                    /* a row that is copied out of a victim */
	struct row_sizes tested, obsolete;   /* with job->for_obsolete */
};

/* Runs that follow one another in key order are one source. */
static void add_input_runs(struct worker_compaction *m)
{
	struct lsm_run *const *run = m->job->input;

	for (size_t first = 0, end = 1; first < m->job->ninput; first = end++) {
		while (end < m->job->ninput && bytes_cmp(run[end - 1]->info.high, run[end]->info.low) < 0)
			end++;
		merge_iter_add_runs(&m->rows, run + first, end - first);
	}
}

static uint64_t input_weight(const struct lsm_job *job)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < job->ninput; i++)
		sum += job->input[i]->info.bytes;
	return sum;
}

/* One block of references may stand for most of a run's bytes, so a sample could miss them. */
static uint32_t sample_one_in(const struct lsm_run *f)
{
	return f->info.blobs.bytes > f->shape.file_bytes / 8 ? 1 : (uint32_t)(f->shape.file_bytes / SAMPLE_BYTES);
}

void worker_compact_begin(struct worker *w, struct lsm_job *job)
{
	struct worker_compaction *m = mem_new(sizeof *m);

	assert(w->compaction == NULL);
	w->compaction = m;
	m->job = job;
	m->expected = input_weight(job);
	merge_iter_init(&m->rows, w->pool, job->from, job->until, false);
	if (job->kind == LSM_JOB_MEASURE && job->for_obsolete)
		m->rows.one_in = sample_one_in(job->input[0]);
	add_input_runs(m);
}

static struct lsm_job *end_compaction(struct worker *w)
{
	struct worker_compaction *m = w->compaction;
	struct lsm_job *job = m->job;

	merge_iter_fini(&m->rows);
	worker_output_abort(w, &m->to);
	buf_fini(&m->from);
	buf_fini(&m->large);
	free(m->tombstones_by);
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
	m->tombstones_by = mem_resize(m->tombstones_by, (job->nmade + 1) * sizeof *m->tombstones_by);
	m->tombstones_by[job->nmade] = m->tombstones;
	job->made[job->nmade] = (struct manifest_run){ 0 };
	return worker_output_end(w, &m->to, &job->made[job->nmade++]);
}

static bool ends_before(struct worker_compaction *m, struct bytes key)
{
	return compaction_cuts_before(&m->job->cuts, key, m->to.writer != NULL ? worker_output_weight(&m->to) : 0,
	                              run_space(key) != run_space(buf_view(&m->to.last)));
}

static void count_row(struct lsm_job *job, struct bytes key, struct bytes row)
{
	struct bytes rest = run_short_key(key);
	struct store_worth worth = blob_row_worth(rest, row), none = { .local = worth.local };

	store_count(&job->meta, &worth, &none);
}

static void add_size(struct row_sizes *sum, struct bytes key, struct bytes row)
{
	struct blob_ref ref;

	sum->own += key.n + row.n;
	sum->blobs += blob_ref_get(row, &ref) ? ref.n : 0;
	sum->tombstones += row.n == 0;
}

/* As lsm_search_is_obsolete.  Adds its cost to *bytes. */
static int test_row(struct worker *w, struct worker_compaction *m, struct bytes key, struct bytes row, size_t *bytes)
{
	int obsolete = lsm_search_is_obsolete(m->job->view, w->pool, m->job->input[0], key, row.n == 0, &m->large);

	*bytes += SEARCH_BYTES;
	add_size(&m->tested, key, row);
	if (obsolete > 0)
		add_size(&m->obsolete, key, row);
	return obsolete;
}

static uint64_t part_of(uint64_t bytes, uint64_t some, uint64_t all)
{
	return all > 0 ? (uint64_t)((double)bytes * (double)some / (double)all) : 0;
}

/* Adds the bytes that it copies out of a blob file to *bytes. */
static int write_row(struct worker *w, struct worker_compaction *m, struct bytes key, struct bytes row, size_t *bytes)
{
	struct lsm_job *job = m->job;
	struct blob_ref ref;
	int obsolete;

	if (job->kind == LSM_JOB_COUNT) {
		count_row(job, key, row);
		return 0;
	}
	/* In L1 a tombstone has no older row left to hide. */
	if ((row.n == 0 && job->level == MANIFEST_L1) || !lsm_job_is_live(job, key))
		return 0;
	if (job->for_obsolete && (obsolete = test_row(w, m, key, row, bytes)) != 0)
		return obsolete < 0 ? -1 : 0;
	if (blob_ref_get(row, &ref) && blob_uses_of(&job->victims, ref.file) > 0) {
		buf_clear(&m->large);
		if (run_pool_read_blob(w->pool, &ref, &m->large) != 0)
			return -1;
		row = buf_view(&m->large);
		*bytes += row.n;
	}
	if (ends_before(m, key) && end_run(w, m) != 0)
		return -1;
	if (m->to.writer == NULL && worker_output_begin(w, &m->to, job, m->expected, row.n) != 0)
		return -1;
	m->tombstones += row.n == 0;
	return worker_output_add(w, &m->to, key, row);
}

/*
 * The input may weigh more than its rows, because it has replaced larger ones that are still in L1.  Output in L0 keeps
 * this surplus.  It goes to the runs that have the tombstones, if there are any.
 */
static void add_surplus(struct worker_compaction *m)
{
	struct lsm_job *job = m->job;
	uint64_t weight = input_weight(job), surplus = weight - MIN(weight, m->read + m->rows.hidden_bytes);

	surplus -= MIN(surplus, part_of(surplus, m->obsolete.tombstones, m->tested.tombstones));
	for (size_t i = 0; i < job->nmade && surplus > weight / SURPLUS_DIVISOR; i++) {
		uint64_t own = m->tombstones_by[i] - (i > 0 ? m->tombstones_by[i - 1] : 0);
		double share = m->tombstones > 0 ? (double)own / (double)m->tombstones : 1 / (double)job->nmade;

		job->made[i].bytes += (uint64_t)(share * (double)surplus);
	}
}

static int commit(struct worker *w, struct worker_compaction *m)
{
	struct lsm_job *job = m->job;
	int r = manifest_begin(w->manifest);

	if (job->level == MANIFEST_L0)
		add_surplus(m);
	for (size_t i = 0; i < job->nmade && r == 0; i++) {
		job->made[i].age = job->age;
		r = manifest_put_run(w->manifest, &job->made[i]);
	}
	for (size_t i = 0; i < job->ninput && r == 0; i++)
		r = manifest_remove_run(w->manifest, job->input[i]->info.number);
	if (r == 0)
		r = manifest_put_next(w->manifest, &w->next);
	return r == 0 ? manifest_commit(w->manifest) : -1;
}

static int deliver(struct worker *w)
{
	w->deliver(w->arg, end_compaction(w));
	return 0;
}

/* Seeks past live rows, so a measurement costs about as much as the dead rows, however large the run is. */
static int measure_piece(struct worker *w, size_t *bytes)
{
	struct worker_compaction *m = w->compaction;
	struct lsm_job *job = m->job;
	const struct manifest_run *run = &job->input[0]->info;
	struct bytes key, row;

	while (*bytes < WORKER_PIECE_BYTES) {
		int r = merge_iter_next(&m->rows, &key, &row);

		if (r <= 0)
			return r < 0 ? -1 : deliver(w);
		if (!lsm_job_is_live(job, key)) {
			job->dead.bytes += key.n + blob_row_bytes(row);
			*bytes += key.n + row.n;
			continue;
		}
		if (!lsm_job_next_dead(job, key, run->high, &m->from))
			return deliver(w);
		merge_iter_fini(&m->rows);
		merge_iter_init(&m->rows, w->pool, buf_view(&m->from), BYTES_NONE, false);
		add_input_runs(m);
		*bytes += SEEK_BYTES;
	}
	return 0;
}

static int sample_piece(struct worker *w, size_t *bytes)
{
	struct worker_compaction *m = w->compaction;
	const struct lsm_run *f = m->job->input[0];
	struct bytes key, row;
	int r = 1;

	while (*bytes < WORKER_PIECE_BYTES && (r = merge_iter_next(&m->rows, &key, &row)) > 0) {
		*bytes += key.n + row.n;
		if (test_row(w, m, key, row, bytes) < 0)
			return -1;
	}
	if (r != 0)
		return r < 0 ? -1 : 0;
	m->job->obsolete.file_bytes = part_of(f->shape.file_bytes, m->obsolete.own, m->tested.own);
	m->job->obsolete.blob_bytes = part_of(f->info.blobs.bytes, m->obsolete.blobs, m->tested.blobs);
	return deliver(w);
}

/*
 * Nodes that share a disk all compact at the same time, and each has counted on the same free space.  A write that
 * finds no room would end the process.
 */
static bool must_abort(const struct worker *w)
{
	const struct lsm_job *job = w->compaction->job;
	struct diskfree room;

	return job->kind == LSM_JOB_COMPACT && diskfree_of(w->dir, &room) && room.free < job->keep_bytes;
}

bool worker_compact_is_awaited(const struct worker *w)
{
	return w->compaction->job->awaited;
}

void worker_compact_abort(struct worker *w)
{
	struct lsm_job *job = w->compaction != NULL ? w->compaction->job : NULL;

	if (job == NULL)
		return;
	job->aborted = true;
	worker_discard(w, &job->made, &job->nmade);
	deliver(w);
}

static int merge_piece(struct worker *w, size_t *bytes)
{
	struct worker_compaction *m = w->compaction;
	struct bytes key, row;
	int r = 1;

	*bytes = 0;
	if (m->job->kind == LSM_JOB_MEASURE)
		return m->job->for_obsolete ? sample_piece(w, bytes) : measure_piece(w, bytes);
	if (must_abort(w)) {
		worker_compact_abort(w);
		return 0;
	}
	while (*bytes < WORKER_PIECE_BYTES && (r = merge_iter_next(&m->rows, &key, &row)) > 0) {
		*bytes += key.n + row.n;
		m->read += key.n + blob_row_bytes(row);
		if (write_row(w, m, key, row, bytes) != 0)
			return -1;
	}
	m->expected -= m->expected < *bytes ? m->expected : *bytes;
	if (r != 0)
		return r < 0 ? -1 : 0;
	if (m->job->kind == LSM_JOB_COMPACT && (end_run(w, m) != 0 || commit(w, m) != 0))
		return -1;
	return deliver(w);
}

int worker_compact_piece(struct worker *w, size_t *bytes)
{
	if (merge_piece(w, bytes) == 0)
		return 0;
	w->compaction->job->suspect = run_pool_take_suspect(w->pool);
	if (w->compaction->job->suspect == 0)
		return -1;
	worker_compact_abort(w);
	return 0;
}
