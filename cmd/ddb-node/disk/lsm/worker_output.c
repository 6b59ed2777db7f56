/* Writes a new run.  Its large rows go to new blob files, unless they are references already. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "disk/held.h"
#include "base/fault.h"
#include "base/file.h"
#include "base/mem.h"
#include "disk/lsm/worker.h"
#include "disk/run/blob.h"

#define SUFFIX_NEW "-new"

/* Syncs a complete file and gives it its name.  The name is durable after sync_names. */
static int publish_file(struct worker *w, const char *name)
{
	char *from = mem_fmt("%s" SUFFIX_NEW, name);
	int fd = openat(w->fd, from, O_RDONLY | O_CLOEXEC), r = 0;

	if (fd < 0 || (errno = fault_hit("store.publish")) != 0 || file_sync_fd(fd) != 0 ||
	    renameat(w->fd, from, w->fd, name) != 0)
		r = worker_fail(w, from, "publish");
	if (fd >= 0)
		close(fd);
	free(from);
	held_add(w->fd, w->dir, name, HELD_ROWS);
	return r;
}

static int sync_names(struct worker *w)
{
	return (errno = fault_hit("store.dirsync")) == 0 && file_sync_fd(w->fd) == 0 ? 0 : worker_fail(w, "", "fsync");
}

static void unlink_new(struct worker *w, const char *name)
{
	char *new = mem_fmt("%s" SUFFIX_NEW, name);

	worker_unlink(w, new);
	free(new);
}

static uint64_t key_of(const struct worker *w, uint64_t file)
{
	return file_keys_of(manifest_keys(w->manifest), file);
}

/* --- blob files --------------------------------------------------------------------------------------------------- */

static int begin_blob(struct worker *w, struct worker_output *r)
{
	uint64_t file = w->next.run++;
	char *name = blob_name(file), *new = mem_fmt("%s" SUFFIX_NEW, name);

	MEM_PUSH(r->files, r->nfiles, file);
	r->blob = blob_create(w->dir, w->fd, new, file, key_of(w, file));
	free(name);
	free(new);
	return r->blob != NULL ? 0 : -1;
}

static int end_blob(struct worker *w, struct worker_output *r)
{
	char *name;
	int rc;

	if (r->blob == NULL)
		return 0;
	name = blob_name(r->files[r->nfiles - 1]);
	rc = blob_finish(r->blob) == 0 ? publish_file(w, name) : -1;
	r->blob = NULL;
	free(name);
	return rc;
}

static bool is_large(const struct worker_output *r, size_t row_bytes)
{
	return r->large_bytes > 0 && row_bytes >= r->large_bytes;
}

/* Moves a large row to a blob file, and points *row to its reference. */
static int separate(struct worker *w, struct worker_output *r, struct bytes key, struct bytes *row)
{
	struct bytes short_key = run_short_key(key);
	struct blob_ref ref;

	if (!is_large(r, row->n) || blob_ref_get(*row, &ref) || !blob_may_hold(short_key, *row))
		return 0;
	if ((r->blob == NULL && begin_blob(w, r) != 0) || blob_add(r->blob, short_key, *row, &ref) != 0)
		return -1;
	buf_clear(&r->ref);
	blob_ref_put(&r->ref, &ref);
	*row = buf_view(&r->ref);
	return blob_written(r->blob) >= r->blob_file_bytes ? end_blob(w, r) : 0;
}

/* --- the run ------------------------------------------------------------------------------------------------------ */

int worker_output_begin(struct worker *w, struct worker_output *r, const struct lsm_job *job, uint64_t bytes,
                        size_t row_bytes)
{
	uint64_t number = w->next.run++, key = key_of(w, number);
	bool sst = job->sst || key != KEYRING_NONE; /* the job may be older than the key */
	char *name, *path;

	r->large_bytes = job->large_bytes;
	r->blob_file_bytes = job->blob_file_bytes;
	r->info = (struct manifest_run){ .number = number, .level = job->level, .sst = sst };
	r->info.file = mem_fmt("%016" PRIx64 ".run", r->info.number);
	name = mem_fmt("%s" SUFFIX_NEW, r->info.file);
	path = mem_fmt("%s/%s", w->dir, name);
	r->writer = sst ? run_create_sst(w->dir, w->fd, name, number, key) : run_create(path, number, bytes, row_bytes);
	if (r->writer != NULL && w->outlines)
		run_with_outline(r->writer);
	if (r->writer != NULL && w->flooded)
		run_compress_lightly(r->writer);
	free(name);
	free(path);
	return r->writer != NULL ? 0 : -1;
}

int worker_output_add(struct worker *w, struct worker_output *r, struct bytes key, struct bytes row)
{
	struct blob_ref ref;

	if (r->info.low.n == 0)
		r->info.low = bytes_copy(key);
	buf_set(&r->last, key);
	if (separate(w, r, key, &row) != 0)
		return -1;
	if (blob_ref_get(row, &ref))
		blob_uses_add(&r->info.blobs, ref.file, ref.n);
	return run_add(r->writer, key, row);
}

uint64_t worker_output_weight(const struct worker_output *r)
{
	return run_written(r->writer) + manifest_run_blob_weight(&r->info);
}

static void reset(struct worker_output *r)
{
	buf_fini(&r->last);
	buf_fini(&r->ref);
	free(r->files);
	*r = (struct worker_output){ 0 };
}

int worker_output_end(struct worker *w, struct worker_output *r, struct manifest_run *out)
{
	int rc;

	if (end_blob(w, r) != 0)
		return -1;
	r->info.bytes = worker_output_weight(r);
	r->info.locked = run_written_locked(r->writer);
	r->info.high = bytes_copy(buf_view(&r->last));
	rc = run_finish(r->writer) == 0 && publish_file(w, r->info.file) == 0 ? sync_names(w) : -1;
	*out = r->info;
	reset(r);
	return rc;
}

void worker_output_abort(struct worker *w, struct worker_output *r)
{
	if (r->info.file == NULL)
		return;
	run_abort(r->writer);
	unlink_new(w, r->info.file);
	blob_abort(r->blob);
	for (size_t i = 0; i < r->nfiles; i++) {
		char *name = blob_name(r->files[i]);

		unlink_new(w, name);
		worker_unlink(w, name);
		free(name);
	}
	manifest_run_fini(&r->info);
	reset(r);
}
