/* Replaces a run by a copy of its sound rows, and lists the holes in the manifest.  lsm_damage.c has the order. */
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/log.h"
#include "base/mem.h"
#include "disk/lsm/lsm_search.h"
#include "disk/lsm/worker.h"
#include "disk/run/run_outline.h"
#include "disk/run/run_salvage.h"
#include "home/home.h"

struct salvaging {
	struct worker *w;
	struct lsm_job *job;
	const struct manifest_run *run;
	struct worker_output to;
	struct buf row; /* scratch */
};

static void lose_through(struct salvaging *s, struct bytes from, struct bytes last)
{
	buf_set(&s->row, last);
	buf_u8(&s->row, 0);
	holes_add(&s->job->holes, (struct hole){ from, buf_view(&s->row) });
}

static void lose_range(void *arg, struct bytes from, struct bytes until)
{
	struct salvaging *s = arg;

	from = from.n > 0 ? from : s->run->low;
	if (until.n > 0)
		holes_add(&s->job->holes, (struct hole){ from, until });
	else
		lose_through(s, from, s->run->high);
}

/* The key of a large row is known, so nothing is lost if a newer run has it, too. */
static void lose_large_row(struct salvaging *s, struct bytes key, struct bytes ref)
{
	if (lsm_search_get(lsm_view_layers(s->job->view, false), s->w->pool, key, &s->row) <= 0 ||
	    bytes_eq(buf_view(&s->row), ref))
		lose_through(s, key, key);
}

static int keep_row(void *arg, struct bytes key, struct bytes row)
{
	struct salvaging *s = arg;
	struct blob_ref ref;

	if (!lsm_job_is_live(s->job, key))
		return 0;
	buf_clear(&s->row);
	if (blob_ref_get(row, &ref) && blob_uses_of(&s->job->victims, ref.file) > 0) {
		int found = run_pool_salvage_blob(s->w->pool, &ref, &s->row);

		if (found == 0)
			lose_large_row(s, key, row);
		if (found <= 0)
			return found;
		row = buf_view(&s->row);
	}
	if (s->to.writer == NULL && worker_output_begin(s->w, &s->to, s->job, s->run->bytes, row.n) != 0)
		return -1;
	return worker_output_add(s->w, &s->to, key, row);
}

int worker_salvage_run(struct worker *w, struct lsm_job *job)
{
	struct salvaging s = { .w = w, .job = job, .run = &job->input[0]->info };
	char *path = mem_fmt("%s/%s", w->dir, s.run->file);
	struct buf outline = { 0 };
	int r;

	worker_compact_abort(w); /* it may have this run as its input, and requests cannot wait for its end */
	r = run_salvage(path, s.run,
	                (struct run_remains){ .row = keep_row, .lost = lose_range, .arg = &s, .outline = &outline });
	run_outline_narrow(buf_view(&outline), &job->holes);
	buf_fini(&outline);
	if (r == 0 && s.to.writer != NULL) {
		MEM_PUSH(job->made, job->nmade, (struct manifest_run){ 0 });
		r = worker_output_end(w, &s.to, job->made);
		job->made->age = s.run->age;
	}
	job->suspect = run_pool_take_suspect(w->pool);
	worker_output_abort(w, &s.to);
	buf_fini(&s.row);
	free(path);
	return r;
}

/* If no replica has the lost rows, the file is all that is left of them. */
static void keep_damaged(const struct worker *w, const char *name)
{
	char *aside = mem_fmt("%s" RUN_DAMAGED_SUFFIX, name);

	if (linkat(w->fd, name, w->fd, aside, 0) != 0 && errno != ENOENT && errno != EEXIST)
		log_warn("%s/%s: link: %m", w->dir, aside);
	free(aside);
}

/* After a failure the next start tries again. */
void worker_salvage_tidy(const struct worker *w)
{
	DIR *d = opendir(w->dir);

	if (d == NULL)
		return;
	for (const struct dirent *e; (e = readdir(d)) != NULL;) {
		char *path = mem_fmt("%s/%s", w->dir, e->d_name);

		if (lsm_job_is_remains(e->d_name))
			home_remove(path);
		free(path);
	}
	closedir(d);
}

int worker_salvage_swap(struct worker *w, const struct lsm_job *job)
{
	if (job->holes != NULL)
		keep_damaged(w, job->run.file);
	for (size_t i = 0; job->holes != NULL && i < job->victims.n; i++) {
		char *name = blob_name(job->victims.v[i].file);

		keep_damaged(w, name);
		free(name);
	}
	if (manifest_begin(w->manifest) != 0 || manifest_remove_run(w->manifest, job->run.number) != 0 ||
	    (job->ninput > 0 && manifest_put_run(w->manifest, &job->input[0]->info) != 0))
		return -1;
	return manifest_put_next(w->manifest, &w->next) == 0 ? manifest_commit(w->manifest) : -1;
}

/* A hole is listed as a run that has no file.  So an earlier version gives up the rows of its group. */
int worker_salvage_put_holes(struct worker *w, const struct lsm_memtable *f)
{
	int r = 0;

	for (size_t i = 0; i < f->holes_before && r == 0; i++)
		r = manifest_remove_run(w->manifest, LSM_JOB_HOLE_FIRST + i);
	for (size_t i = 0; f->holes != NULL && i < f->holes->n && r == 0; i++) {
		struct manifest_run run = { .number = LSM_JOB_HOLE_FIRST + i,
			                    .file = mem_fmt("%016" PRIx64 ".hole", LSM_JOB_HOLE_FIRST + i),
			                    .low = f->holes->v[i].from,
			                    .high = f->holes->v[i].until };

		r = manifest_put_run(w->manifest, &run);
		free(run.file);
	}
	return r;
}
