#include "disk/lsm/runs_work.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uthash.h>

#include "base/fault.h"
#include "base/log.h"
#include "base/mem.h"

#define SUFFIX_NEW "-new"

struct runs_install { /* a snapshot of a group that is being received */
	UT_hash_handle hh;
	uint64_t group;
	uint32_t space;
	struct runs_new run;
	struct store_meta meta; /* counts */
};

static int fail(const struct runs_work *w, const char *name, const char *what)
{
	log_err("%s/%s: %s: %m", w->dir, name, what);
	return -1;
}

int runs_work_open(struct runs_work *w)
{
	w->fd = open(w->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return w->fd >= 0 ? 0 : fail(w, "", "open");
}

/* --- a new run ---------------------------------------------------------------------------------------------------- */

int runs_new_begin(struct runs_work *w, struct runs_new *r, uint64_t bytes, size_t row_bytes)
{
	char *path;

	r->is = (struct manifest_run){ .number = w->next.run++ };
	r->is.file = mem_fmt("%016" PRIx64 ".run", r->is.number);
	path = mem_fmt("%s/%s" SUFFIX_NEW, w->dir, r->is.file);
	r->writer = run_create(path, r->is.number, bytes, row_bytes);
	free(path);
	return r->writer != NULL ? 0 : -1;
}

int runs_new_add(struct runs_new *r, struct bytes key, struct bytes row)
{
	if (r->is.low.n == 0)
		r->is.low = bytes_copy(key);
	buf_clear(&r->last);
	buf_bytes(&r->last, key);
	return run_add(r->writer, key, row);
}

static int publish(struct runs_work *w, const char *name)
{
	char *from = mem_fmt("%s" SUFFIX_NEW, name);
	int fd = openat(w->fd, from, O_RDONLY | O_CLOEXEC), r = -1;

	if (fd < 0 || (errno = fault_hit("store.publish")) != 0 || fsync(fd) != 0 ||
	    renameat(w->fd, from, w->fd, name) != 0)
		fail(w, from, "publish");
	else if ((errno = fault_hit("store.dirsync")) != 0 || fsync(w->fd) != 0)
		fail(w, "", "fsync");
	else
		r = 0;
	if (fd >= 0)
		close(fd);
	free(from);
	return r;
}

int runs_new_end(struct runs_work *w, struct runs_new *r, struct manifest_run *out)
{
	struct run_writer *writer = r->writer;
	int rc;

	r->writer = NULL;
	r->is.bytes = run_written(writer);
	r->is.locked = run_written_locked(writer);
	r->is.high = bytes_copy(buf_view(&r->last));
	rc = run_finish(writer) == 0 ? publish(w, r->is.file) : -1;
	*out = r->is;
	buf_fini(&r->last);
	*r = (struct runs_new){ 0 };
	return rc;
}

static int unlink_one(const struct runs_work *w, const char *name)
{
	return unlinkat(w->fd, name, 0) == 0 || errno == ENOENT ? 0 : fail(w, name, "unlink");
}

void runs_new_give_up(struct runs_work *w, struct runs_new *r)
{
	char *name;

	if (r->is.file == NULL)
		return;
	name = mem_fmt("%s" SUFFIX_NEW, r->is.file);
	run_give_up(r->writer);
	unlink_one(w, name);
	free(name);
	manifest_run_fini(&r->is);
	buf_fini(&r->last);
	*r = (struct runs_new){ 0 };
}

/* --- looking ------------------------------------------------------------------------------------------------------ */

static int look(struct runs_work *w, struct runs_job *job)
{
	struct buf key = { 0 };
	int r = 0;

	for (size_t i = 0; i < job->batch->n && r == 0; i++)
		r = runs_view_was(job->view, w->pool, job->space, &job->batch->rows[i], &key);
	buf_fini(&key);
	return r;
}

/* --- installing --------------------------------------------------------------------------------------------------- */

static struct runs_install *install_of(struct runs_work *w, uint64_t group)
{
	struct runs_install *i;

	HASH_FIND(hh, w->installs, &group, sizeof group, i);
	return i;
}

static void end_install(struct runs_work *w, struct runs_install *i)
{
	if (i == NULL)
		return;
	runs_new_give_up(w, &i->run);
	HASH_DEL(w->installs, i);
	free(i);
}

static int install_begin(struct runs_work *w, struct runs_job *job)
{
	struct runs_install *i;

	end_install(w, install_of(w, job->group));
	i = mem_new(sizeof *i);
	i->group = job->group;
	i->space = job->space;
	HASH_ADD(hh, w->installs, group, sizeof i->group, i);
	return 0;
}

/* The first rows tell whether the run will be small: those of a large one come in large parts. */
static int install_rows(struct runs_work *w, struct runs_job *job)
{
	struct runs_install *i = install_of(w, job->group);
	const struct store_batch *b = job->batch;
	struct buf key = { 0 };
	int r = 0;

	if (i == NULL || b->n == 0)
		return 0;
	if (i->run.writer == NULL)
		r = runs_new_begin(w, &i->run, 16 * b->memory.n, b->memory.n / b->n);
	for (size_t k = 0; k < b->n && r == 0; k++) {
		struct store_worth worth = store_row_worth(b->rows[k].key, b->rows[k].row),
				   none = { .local = worth.local };

		run_key(&key, i->space, b->rows[k].key);
		r = runs_new_add(&i->run, buf_view(&key), b->rows[k].row);
		store_count(&i->meta, &worth, &none);
	}
	buf_fini(&key);
	return r;
}

static int install_end(struct runs_work *w, struct runs_job *job)
{
	struct runs_install *i = install_of(w, job->group);
	struct manifest_group g = { .group = job->group, .space = job->space };
	int r = 0;

	if (i == NULL)
		return 0; /* its group was dropped */
	store_counted(&job->meta, &i->meta);
	g.meta = job->meta;
	if (i->run.writer != NULL) {
		job->made = mem_new(sizeof *job->made);
		job->nmade = 1;
		r = runs_new_end(w, &i->run, job->made);
		job->made->age = w->next.run++; /* others were made since it was begun */
	}
	end_install(w, i);
	if (job->space >= w->next.space)
		w->next.space = job->space + 1;
	if (r != 0 || manifest_begin(w->manifest) != 0 ||
	    (job->nmade > 0 && manifest_put_run(w->manifest, job->made) != 0) ||
	    manifest_put_group(w->manifest, &g) != 0 || manifest_put_next(w->manifest, &w->next) != 0)
		return -1;
	return manifest_commit(w->manifest);
}

/* --- the rest ----------------------------------------------------------------------------------------------------- */

static int drop_group(struct runs_work *w, struct runs_job *job)
{
	end_install(w, install_of(w, job->group));
	return manifest_begin(w->manifest) == 0 && manifest_remove_group(w->manifest, job->group) == 0
	               ? manifest_commit(w->manifest)
	               : -1;
}

static int forget_runs(struct runs_work *w, const struct runs_job *job)
{
	int r = manifest_begin(w->manifest);

	for (size_t i = 0; i < job->nmade && r == 0; i++)
		r = manifest_remove_run(w->manifest, job->made[i].number);
	return r == 0 ? manifest_commit(w->manifest) : -1;
}

static int remove_run(struct runs_work *w, const struct runs_job *job)
{
	run_pool_close(w->pool, job->run.number);
	return unlink_one(w, job->run.file);
}

static int carry_out(struct runs_work *w, struct runs_job *job)
{
	switch (job->kind) {
	case RUNS_LOOK:
		return look(w, job);
	case RUNS_FORGET:
		return forget_runs(w, job);
	case RUNS_INSTALL_BEGIN:
		return install_begin(w, job);
	case RUNS_INSTALL_ROWS:
		return install_rows(w, job);
	case RUNS_INSTALL_END:
		return install_end(w, job);
	case RUNS_INSTALL_ABORT:
		end_install(w, install_of(w, job->group));
		return 0;
	case RUNS_DROP:
		return drop_group(w, job);
	case RUNS_REMOVE:
		return remove_run(w, job);
	case RUNS_FLUSH:
	case RUNS_MERGE:
	case RUNS_COUNT:
	case RUNS_MEASURE:
	case RUNS_WAKE:
	case RUNS_ECHO:
	case RUNS_FAILED:
		break;
	}
	return 0;
}

int runs_work_run(struct runs_work *w, struct runs_job *job)
{
	/* What is looked at is the same before a flush and after it.  All else comes in the order given. */
	if (job->kind != RUNS_LOOK && runs_flush_finish(w) != 0)
		return -1;
	if (job->kind == RUNS_FLUSH)
		return runs_flush_begin(w, job);
	if (job->kind == RUNS_MERGE || job->kind == RUNS_COUNT || job->kind == RUNS_MEASURE)
		return runs_merge_begin(w, job);
	if (carry_out(w, job) != 0)
		return -1; /* the job stays: its view is the loop's */
	w->deliver(w->arg, job);
	return 0;
}

void runs_work_close(struct runs_work *w)
{
	runs_flush_free(w);
	runs_merge_free(w);
	while (w->installs != NULL)
		end_install(w, w->installs);
	run_pool_free(w->pool);
	manifest_close(w->manifest);
	if (w->fd >= 0)
		close(w->fd);
	free(w->dir);
}
