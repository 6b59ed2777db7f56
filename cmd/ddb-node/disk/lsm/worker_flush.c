/* Writes a frozen memtable to an L0 run, piece by piece, so that lookups and WAL syncs do not wait for all of it. */
#include <assert.h>
#include <stdlib.h>

#include "base/mem.h"
#include "disk/lsm/worker.h"
#include "disk/sqlite/sql_vfs.h"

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

/* The checkpoint: one transaction adds the run to the manifest and advances the applied slots of its groups. */
static int commit_checkpoint(struct worker *w, const struct lsm_job *job)
{
	const struct lsm_memtable *f = job->frozen;

	if (manifest_begin(w->manifest) != 0 || (job->nmade > 0 && manifest_put_run(w->manifest, job->made) != 0))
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
	return worker_output_begin(w, &f->to, job, memtable_bytes(rows), memtable_bytes(rows) / memtable_count(rows));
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

static int publish(struct worker *w)
{
	struct lsm_job *job = w->flush->job;
	struct manifest_run *made = job->made = mem_new(sizeof *made);

	job->nmade = 1;
	if (worker_output_end(w, &w->flush->to, made) != 0)
		return -1;
	made->age = w->next.run++;
	if (made->bytes < memtable_replaced(job->frozen->rows))
		made->bytes = memtable_replaced(job->frozen->rows);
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
			f->at++;
			begin_space(f);
			continue;
		}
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
