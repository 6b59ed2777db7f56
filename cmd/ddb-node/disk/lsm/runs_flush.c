/* Rows at rest become a run, piece by piece, so that jobs and the log's syncs do not wait for all of it. */
#include <assert.h>
#include <stdlib.h>

#include "base/mem.h"
#include "disk/lsm/runs_work.h"
#include "disk/run/store_vfs.h"

struct runs_flush {
	struct runs_job *job;
	struct runs_new to;
	uint32_t *spaces; /* of which there are rows */
	size_t n, at;
	struct memtable_walk walk; /* over spaces[at] */
	struct buf key;
};

static const struct memtable *rows_of(const struct runs_flush *f)
{
	return f->job->frozen->rows;
}

static void begin_space(struct runs_flush *f)
{
	if (f->at < f->n)
		f->walk = memtable_seek(rows_of(f), f->spaces[f->at], BYTES_NONE, false);
}

/* The rows are durable when the manifest names their run, and with them the slots of all groups up to which they go. */
static int commit(struct runs_work *w, const struct runs_job *job)
{
	const struct runs_frozen *f = job->frozen;

	if (manifest_begin(w->manifest) != 0 || (job->nmade > 0 && manifest_put_run(w->manifest, job->made) != 0))
		return -1;
	for (size_t i = 0; i < f->ngroups; i++)
		if (manifest_put_group(w->manifest, &f->groups[i]) != 0)
			return -1;
	if (f->next_space > w->next.space)
		w->next.space = f->next_space;
	return manifest_put_next(w->manifest, &w->next) == 0 ? manifest_commit(w->manifest) : -1;
}

int runs_flush_begin(struct runs_work *w, struct runs_job *job)
{
	const struct memtable *rows = job->frozen->rows;
	struct runs_flush *f;

	assert(w->flush == NULL);
	if (memtable_count(rows) == 0) {
		if (commit(w, job) != 0)
			return -1;
		w->deliver(w->arg, job);
		return 0;
	}
	f = w->flush = mem_new(sizeof *f);
	f->job = job;
	f->n = memtable_spaces(rows, &f->spaces);
	begin_space(f);
	return runs_new_begin(w, &f->to, memtable_bytes(rows), memtable_bytes(rows) / memtable_count(rows));
}

static struct runs_job *end_flush(struct runs_work *w)
{
	struct runs_flush *f = w->flush;
	struct runs_job *job = f->job;

	runs_new_give_up(w, &f->to);
	free(f->spaces);
	buf_fini(&f->key);
	free(f);
	w->flush = NULL;
	return job;
}

void runs_flush_free(struct runs_work *w)
{
	if (w->flush != NULL)
		runs_job_free(end_flush(w));
}

static int publish(struct runs_work *w)
{
	struct runs_job *job = w->flush->job;
	struct manifest_run *made = job->made = mem_new(sizeof *made);

	job->nmade = 1;
	if (runs_new_end(w, &w->flush->to, made) != 0)
		return -1;
	made->age = w->next.run++;
	if (made->bytes < memtable_replaced(job->frozen->rows))
		made->bytes = memtable_replaced(job->frozen->rows);
	if (commit(w, job) != 0)
		return -1;
	w->deliver(w->arg, end_flush(w));
	return 0;
}

int runs_flush_piece(struct runs_work *w)
{
	struct runs_flush *f = w->flush;
	struct bytes key, row;
	size_t bytes = 0;

	while (bytes < RUNS_PIECE_BYTES && f->at < f->n) {
		if (!memtable_next(&f->walk, &key, &row)) {
			f->at++;
			begin_space(f);
			continue;
		}
		bytes += key.n + row.n;
		run_key(&f->key, f->spaces[f->at], key);
		if (runs_new_add(&f->to, buf_view(&f->key), row) != 0)
			return -1;
	}
	return f->at < f->n ? 0 : publish(w);
}

/* Something waits for all of it.  With large items that is the next flush. */
int runs_flush_finish(struct runs_work *w)
{
	int r = 0;

	store_vfs_hurry(true);
	while (r == 0 && w->flush != NULL)
		r = runs_flush_piece(w);
	store_vfs_hurry(false);
	return r;
}
