#include "disk/lsm/worker.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uthash.h>

#include "disk/held.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/lsm/lsm_search.h"
#include "disk/run/blob.h"

struct worker_install { /* a snapshot of a group that is being received */
	UT_hash_handle hh;
	uint64_t group;
	uint32_t space;
	struct manifest_run *made; /* the complete runs */
	size_t nmade;
	struct worker_output run;
	struct store_meta meta; /* counts */
};

int worker_fail(const struct worker *w, const char *name, const char *what)
{
	log_err("%s/%s: %s: %m", w->dir, name, what);
	return -1;
}

int worker_open(struct worker *w)
{
	w->fd = open(w->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return w->fd >= 0 ? 0 : worker_fail(w, "", "open");
}

int worker_unlink(const struct worker *w, const char *name)
{
	held_drop(w->dir, name);
	return unlinkat(w->fd, name, 0) == 0 || errno == ENOENT ? 0 : worker_fail(w, name, "unlink");
}

/* Files are numbered as they are begun, so a blob file with a lower number belongs to other runs. */
void worker_discard(const struct worker *w, struct manifest_run **made, size_t *n)
{
	uint64_t first = *n > 0 ? (*made)->number : 0;

	for (struct manifest_run *run = *made; *n > 0; --*n, run++) {
		worker_unlink(w, run->file);
		for (size_t i = 0; i < run->blobs.n; i++) {
			char *name = blob_name(run->blobs.v[i].file);

			if (run->blobs.v[i].file > first)
				worker_unlink(w, name);
			free(name);
		}
		manifest_run_fini(run);
	}
	free(*made);
	*made = NULL;
}

/* --- lookups ------------------------------------------------------------------------------------------------------ */

/* A lookup only serves the counts, so the batch goes on after damage. */
static int look_up_batch(struct worker *w, struct lsm_job *job)
{
	struct buf key = { 0 };
	int r = 0;

	/* The first pass makes the kernel begin all reads from the disk, so that they overlap. */
	for (size_t i = 0; i < job->batch->n && r == 0; i++)
		r = lsm_search_replaced_at_hand(job->view, w->pool, job->space, &job->batch->rows[i], &key);
	for (size_t i = 0; i < job->batch->n && r == 0; i++)
		r = lsm_search_replaced(job->view, w->pool, job->space, &job->batch->rows[i], &key);
	buf_fini(&key);
	job->suspect = run_pool_take_suspect(w->pool);
	return 0;
}

/* --- installing --------------------------------------------------------------------------------------------------- */

static struct worker_install *install_of(struct worker *w, uint64_t group)
{
	struct worker_install *i;

	HASH_FIND(hh, w->installs, &group, sizeof group, i);
	return i;
}

static void end_install(struct worker *w, struct worker_install *i)
{
	if (i == NULL)
		return;
	worker_output_abort(w, &i->run);
	worker_discard(w, &i->made, &i->nmade);
	HASH_DEL(w->installs, i);
	free(i);
}

static int do_install_begin(struct worker *w, struct lsm_job *job)
{
	struct worker_install *i;

	end_install(w, install_of(w, job->group));
	i = mem_new(sizeof *i);
	i->group = job->group;
	i->space = job->space;
	HASH_ADD(hh, w->installs, group, sizeof i->group, i);
	return 0;
}

static int end_install_run(struct worker *w, struct worker_install *i)
{
	struct manifest_run made = { 0 };

	if (i->run.writer == NULL)
		return 0;
	if (worker_output_end(w, &i->run, &made) != 0) {
		manifest_run_fini(&made);
		return -1;
	}
	made.age = OVERLAP_AGE_SNAPSHOT;
	MEM_PUSH(i->made, i->nmade, made);
	return 0;
}

/* The size of a batch predicts the size of the run: a large snapshot comes in large batches. */
static int do_install_rows(struct worker *w, struct lsm_job *job)
{
	struct worker_install *i = install_of(w, job->group);
	const struct store_batch *b = job->batch;
	struct buf key = { 0 };
	int r = 0;

	if (i == NULL || b->n == 0)
		return 0;
	for (size_t k = 0; k < b->n && r == 0; k++) {
		struct store_worth worth = store_row_worth(b->rows[k].key, b->rows[k].row),
				   none = { .local = worth.local };

		run_key(&key, i->space, b->rows[k].key);
		if (i->run.writer == NULL)
			r = worker_output_begin(w, &i->run, job, 16 * b->memory.n, b->memory.n / b->n);
		if (r == 0)
			r = worker_output_add(w, &i->run, buf_view(&key), b->rows[k].row);
		if (r == 0 && worker_output_weight(&i->run) >= job->cuts.anywhere_bytes)
			r = end_install_run(w, i);
		store_count(&i->meta, &worth, &none);
	}
	buf_fini(&key);
	return r;
}

static int do_install_end(struct worker *w, struct lsm_job *job)
{
	struct worker_install *i = install_of(w, job->group);
	struct manifest_group g = { .group = job->group, .space = job->space };
	int r = 0;

	if (i == NULL)
		return 0; /* its group was dropped */
	store_counted(&job->meta, &i->meta);
	g.meta = job->meta;
	r = end_install_run(w, i);
	job->made = i->made;
	job->nmade = i->nmade;
	i->made = NULL;
	i->nmade = 0;
	end_install(w, i);
	if (job->space >= w->next.space)
		w->next.space = job->space + 1;
	if (r == 0)
		r = manifest_begin(w->manifest);
	for (size_t k = 0; k < job->nmade && r == 0; k++)
		r = manifest_put_run(w->manifest, &job->made[k]);
	if (r == 0 && job->retained.group != 0)
		r = manifest_put_group(w->manifest, &job->retained);
	if (r != 0 || manifest_put_group(w->manifest, &g) != 0 || manifest_put_next(w->manifest, &w->next) != 0)
		return -1;
	return manifest_commit(w->manifest);
}

/* --- other jobs --------------------------------------------------------------------------------------------------- */

static int drop_group(struct worker *w, struct lsm_job *job)
{
	end_install(w, install_of(w, job->group));
	return manifest_begin(w->manifest) == 0 && manifest_remove_group(w->manifest, job->group) == 0
	               ? manifest_commit(w->manifest)
	               : -1;
}

static int forget_runs(struct worker *w, const struct lsm_job *job)
{
	int r = manifest_begin(w->manifest);

	for (size_t i = 0; i < job->ninput && r == 0; i++)
		r = manifest_remove_run(w->manifest, job->input[i]->info.number);
	return r == 0 ? manifest_commit(w->manifest) : -1;
}

static int remove_run(struct worker *w, const struct lsm_job *job)
{
	run_pool_close(w->pool, job->run.number);
	return worker_unlink(w, job->run.file);
}

static int run_short_job(struct worker *w, struct lsm_job *job)
{
	switch (job->kind) {
	case LSM_JOB_LOOKUP:
		return look_up_batch(w, job);
	case LSM_JOB_FORGET:
		return forget_runs(w, job);
	case LSM_JOB_SALVAGE:
		return worker_salvage_run(w, job);
	case LSM_JOB_SWAP:
		return worker_salvage_swap(w, job);
	case LSM_JOB_TIDY:
		worker_salvage_tidy(w);
		break;
	case LSM_JOB_INSTALL_BEGIN:
		return do_install_begin(w, job);
	case LSM_JOB_INSTALL_ROWS:
		return do_install_rows(w, job);
	case LSM_JOB_INSTALL_END:
		return do_install_end(w, job);
	case LSM_JOB_INSTALL_ABORT:
		end_install(w, install_of(w, job->group));
		return 0;
	case LSM_JOB_DROP:
		return drop_group(w, job);
	case LSM_JOB_REMOVE:
		return remove_run(w, job);
	case LSM_JOB_KEY:
		return worker_keys_change(w, job);
	case LSM_JOB_TALLY:
		return worker_keys_count(w, job);
	case LSM_JOB_EXAMINE:
		if (manifest_examine(w->manifest) != 0)
			return -1;
		job->mended = manifest_was_mended(w->manifest);
		break;
	case LSM_JOB_RESIZE:
		run_pool_resize(w->pool, job->cache_bytes);
		mem_trim(); /* other processes are to get what the caches have freed */
		break;
	case LSM_JOB_BACKUP:
		w->outlines = true;
		return manifest_backup_allow(w->manifest);
	case LSM_JOB_FLUSH:
	case LSM_JOB_COMPACT:
	case LSM_JOB_COUNT:
	case LSM_JOB_MEASURE:
	case LSM_JOB_WAKE:
	case LSM_JOB_ECHO:
	case LSM_JOB_FAILED:
		break;
	}
	return 0;
}

int worker_run_job(struct worker *w, struct lsm_job *job)
{
	/*
	 * A lookup gives the same result before and after a flush, so it may overtake one, as may a count of keys.
	 * Other jobs keep their order.
	 */
	if (job->kind != LSM_JOB_LOOKUP && job->kind != LSM_JOB_TALLY && worker_flush_finish(w) != 0)
		return -1;
	if (job->kind == LSM_JOB_FLUSH)
		return worker_flush_begin(w, job);
	if (job->kind == LSM_JOB_COMPACT || job->kind == LSM_JOB_COUNT || job->kind == LSM_JOB_MEASURE) {
		worker_compact_begin(w, job);
		return 0;
	}
	if (run_short_job(w, job) != 0)
		return -1; /* the job is not freed: only the loop may release its view */
	w->deliver(w->arg, job);
	return 0;
}

void worker_close(struct worker *w)
{
	worker_flush_free(w);
	worker_compact_free(w);
	while (w->installs != NULL)
		end_install(w, w->installs);
	manifest_close(w->manifest);
	if (w->fd >= 0)
		close(w->fd);
	free(w->dir);
}
