/* Writes a frozen memtable to L0, piece by piece, so that lookups and WAL syncs do not wait for all of it. */
#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"
#include "disk/lsm/worker.h"
#include "disk/sqlite/sql_vfs.h"

#define APPENDED_BYTES_MIN (STORE_BATCH_BYTES * 3 / 2) /* the first batch of a space is always in order */

struct worker_flush {
	struct lsm_job *job;
	struct worker_output to;
	uint32_t *spaces; /* those that have rows */
	size_t n, at;
	struct memtable_walk walk; /* over spaces[at] */
	struct buf key;
};

static const struct memtable *rows_of(const struct worker_flush *f)
{
	return f->job->frozen->rows;
}

static void begin_space(struct worker_flush *f)
{
	if (f->at < f->n)
		f->walk = memtable_seek(rows_of(f), f->spaces[f->at], BYTES_NONE, false);
}

/* The checkpoint: one transaction adds the runs to the manifest and advances the applied slots of their groups. */
static int commit_checkpoint(struct worker *w, const struct lsm_job *job)
{
	const struct lsm_memtable *f = job->frozen;

	if (manifest_begin(w->manifest) != 0)
		return -1;
	for (size_t i = 0; i < job->nmade; i++)
		if (manifest_put_run(w->manifest, &job->made[i]) != 0)
			return -1;
	for (size_t i = 0; i < f->ngroups; i++)
		if (manifest_put_group(w->manifest, &f->groups[i]) != 0)
			return -1;
	if (worker_salvage_put_holes(w, f) != 0)
		return -1;
	if (f->next_space > w->next.space)
		w->next.space = f->next_space;
	return manifest_put_next(w->manifest, &w->next) == 0 ? manifest_commit(w->manifest) : -1;
}

int worker_flush_begin(struct worker *w, struct lsm_job *job)
{
	const struct memtable *rows = job->frozen->rows;
	struct worker_flush *f;

	assert(w->flush == NULL);
	if (memtable_count(rows) == 0) {
		if (commit_checkpoint(w, job) != 0)
			return -1;
		w->deliver(w->arg, job);
		return 0;
	}
	f = w->flush = mem_new(sizeof *f);
	f->job = job;
	f->n = memtable_spaces(rows, &f->spaces);
	begin_space(f);
	return 0;
}

static struct lsm_job *end_flush(struct worker *w)
{
	struct worker_flush *f = w->flush;
	struct lsm_job *job = f->job;

	worker_output_abort(w, &f->to);
	free(f->spaces);
	buf_fini(&f->key);
	free(f);
	w->flush = NULL;
	return job;
}

void worker_flush_free(struct worker *w)
{
	if (w->flush != NULL)
		lsm_job_free(end_flush(w));
}

static int begin_flushed_run(struct worker *w, struct worker_flush *f)
{
	size_t bytes = memtable_bytes(rows_of(f));

	return worker_output_begin(w, &f->to, f->job, bytes, bytes / memtable_count(rows_of(f)));
}

static int end_flushed_run(struct worker *w, struct worker_flush *f)
{
	struct lsm_job *job = f->job;

	if (f->to.writer == NULL)
		return 0;
	MEM_PUSH(job->made, job->nmade, (struct manifest_run){ 0 });
	return worker_output_end(w, &f->to, &job->made[job->nmade - 1]);
}

/*
 * A space that is filled in key order, as by a restore, gets a run of its own.  Its runs then lie side by side, and
 * need no compaction.  A memtable that has replaced much stays whole, because its run may get that weight.
 */
static bool goes_apart(const struct worker_flush *f, uint32_t space)
{
	const struct memtable *rows = rows_of(f);

	return !f->job->frozen->change_log && memtable_replaced(rows) <= memtable_bytes(rows) / 2 &&
	       memtable_appended_bytes(rows, space) >= APPENDED_BYTES_MIN;
}

static int end_space(struct worker *w, struct worker_flush *f)
{
	f->at++;
	begin_space(f);
	if (f->at < f->n && !goes_apart(f, f->spaces[f->at - 1]) && !goes_apart(f, f->spaces[f->at]))
		return 0;
	return end_flushed_run(w, f);
}

static int publish(struct worker *w)
{
	struct lsm_job *job = w->flush->job;
	uint64_t age = w->next.run++;

	for (size_t i = 0; i < job->nmade; i++)
		job->made[i].age = age;
	if (job->nmade == 1)
		job->made->bytes = MAX(job->made->bytes, memtable_replaced(job->frozen->rows));
	if (commit_checkpoint(w, job) != 0)
		return -1;
	w->deliver(w->arg, end_flush(w));
	return 0;
}

int worker_flush_piece(struct worker *w)
{
	struct worker_flush *f = w->flush;
	struct bytes key, row;
	size_t bytes = 0;

	while (bytes < WORKER_PIECE_BYTES && f->at < f->n) {
		if (!memtable_next(&f->walk, &key, &row)) {
			if (end_space(w, f) != 0)
				return -1;
			continue;
		}
		if (f->to.writer == NULL && begin_flushed_run(w, f) != 0)
			return -1;
		memtable_prefetch(&f->walk);
		bytes += key.n + row.n;
		run_key(&f->key, f->spaces[f->at], key);
		if (worker_output_add(w, &f->to, buf_view(&f->key), row) != 0)
			return -1;
	}
	return f->at < f->n ? 0 : publish(w);
}

/* Another job is waiting, so the flush hurries.  With large items that job is the next flush. */
int worker_flush_finish(struct worker *w)
{
	int r = 0;

	sql_vfs_hurry(true);
	while (r == 0 && w->flush != NULL)
		r = worker_flush_piece(w);
	sql_vfs_hurry(false);
	return r;
}
