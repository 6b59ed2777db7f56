/*
 * Takes over the rows that an earlier version has saved in left-N.  Source: cmd/ddb-node/disk/DESIGN, Damage.
 *
 * The store may still have some rows in the saved spaces.  So the copies get unused spaces, all by the same shift.
 * That keeps the order of keys, and each copy can have the level and age of its original.
 */
#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "crypto/sealed_file.h"
#include "disk/lsm/lsm_impl.h"
#include "disk/lsm/worker.h"
#include "disk/run/blob.h"
#include "disk/run/run_salvage.h"
#include "os/diskfree.h"
#include "store/change_log_id.h"

struct lsm_saved {
	char *dir;
	struct manifest_next next;
	struct manifest_group *group; /* those that fit */
	struct lsm_run **run;
	size_t groups_n, runs_n;
	/* while they are copied */
	struct worker w;    /* on the store itself */
	struct lsm_job job; /* has the groups' spaces, and the complete copies */
	const struct manifest_run *from;
	struct worker_output to;
	struct holes *holes; /* of the whole store */
	size_t holes_before;
	struct buf key; /* scratch */
};

static void free_saved(struct lsm_saved *v)
{
	for (size_t i = 0; i < v->groups_n; i++)
		share_drop(v->group[i].share);
	for (size_t i = 0; i < v->runs_n; i++) {
		manifest_run_fini(&v->run[i]->info);
		free(v->run[i]);
	}
	for (size_t i = 0; i < v->job.nmade; i++)
		manifest_run_fini(&v->job.made[i]);
	holes_drop(v->holes);
	buf_fini(&v->key);
	free(v->job.made);
	free(v->job.live);
	free(v->group);
	free(v->run);
	free(v->w.dir);
	free(v->dir);
	free(v);
}

static struct manifest *open_manifest_in(const char *dir, bool read_only)
{
	char *path = mem_fmt("%s/" MANIFEST_FILE, dir);
	bool fresh;
	struct manifest *m = manifest_open(path, read_only, &fresh);

	free(path);
	return m;
}

/* --- finding ------------------------------------------------------------------------------------------------------ */

struct saved_search {
	struct lsm *s;
	lsm_saved_fits *fits;
	void *arg;
	struct lsm_saved *found;
	bool segments; /* the second pass over the groups */
};

/* The segments of a change log go with the rows of their group. */
static bool is_wanted_group(const struct saved_search *q, const struct manifest_group *g)
{
	if (!q->segments)
		return q->fits(q->arg, g->group, g->meta.applied);
	for (size_t i = 0; i < q->found->groups_n; i++)
		if (q->found->group[i].group == change_log_id_group(g->group))
			return true;
	return false;
}

static void note_saved_group(void *arg, const struct manifest_group *g)
{
	const struct saved_search *q = arg;
	const struct lsm_group *k = lsm_group_find(q->s, g->group);
	struct lsm_saved *v = q->found;

	if (g->space == 0 || k == NULL || !k->meta.damaged || !is_wanted_group(q, g)) {
		share_drop(g->share);
		return;
	}
	MEM_PUSH(v->group, v->groups_n, *g);
	MEM_PUSH(v->job.live, v->job.nlive, g->space);
	if (g->share != NULL)
		MEM_PUSH(v->job.live, v->job.nlive, g->share->system_space);
}

static void note_saved_run(void *arg, struct manifest_run *run)
{
	struct lsm_saved *v = arg;

	if (lsm_job_needs_run(&v->job, run))
		MEM_PUSH(v->run, v->runs_n, lsm_run_new(v->dir, run));
	else
		manifest_run_fini(run);
}

static bool read_saved(struct saved_search *q, struct manifest *m)
{
	struct lsm_saved *v = q->found;

	q->segments = false;
	if (manifest_next(m, &v->next) != 0 || manifest_groups(m, note_saved_group, q) != 0 || v->groups_n == 0)
		return false;
	q->segments = true;
	if (manifest_groups(m, note_saved_group, q) != 0)
		return false;
	v->job.next_space = v->next.space;
	qsort(v->job.live, v->job.nlive, sizeof *v->job.live, mem_order_u32);
	return manifest_runs(m, note_saved_run, v) == 0 &&
	       lsm_keys_are_at_hand(v->dir, manifest_keys(m), v->run, v->runs_n);
}

static void try_saved(struct saved_search *q, const char *name)
{
	struct lsm_saved *v = q->found = mem_new(sizeof *v);
	struct manifest *m;

	v->dir = mem_fmt("%s/%s", q->s->dir, name);
	v->w.dir = mem_str(q->s->dir);
	v->job.sst = q->s->ssts_allowed;
	m = open_manifest_in(v->dir, true);
	if (m == NULL || !read_saved(q, m)) {
		free_saved(v);
		q->found = NULL;
	}
	manifest_close(m);
}

static int is_saved_store(const struct dirent *e)
{
	return bytes_starts(bytes_str(e->d_name), BYTES_LIT(LSM_JOB_SAVED_PREFIX)) &&
	       !file_has_ending(e->d_name, "-new");
}

struct lsm_saved *lsm_saved_find(struct lsm *s, lsm_saved_fits *fits, void *arg)
{
	struct saved_search q = { s, fits, arg, NULL, false };
	struct dirent **all = NULL;

	for (int i = s->damage.has_remains ? scandir(s->dir, &all, is_saved_store, versionsort) : 0; i-- > 0;) {
		if (q.found == NULL)
			try_saved(&q, all[i]->d_name);
		free(all[i]);
	}
	free(all);
	return q.found;
}

/* --- holes -------------------------------------------------------------------------------------------------------- */

static struct bytes shift_key(const struct lsm_saved *v, struct bytes key, struct buf *out)
{
	run_key(out, run_space(key) + v->w.next.space, run_short_key(key));
	return buf_view(out);
}

static void note_listed_hole(void *arg, struct manifest_run *run)
{
	struct lsm_saved *v = arg;

	if (run->number >= LSM_JOB_HOLE_FIRST) {
		holes_add(&v->holes, (struct hole){ run->low, run->high });
		v->holes_before++;
	}
	manifest_run_fini(run);
}

/* An empty bound is that of the run which is being copied. */
static void lose_saved_range(void *arg, struct bytes from, struct bytes until)
{
	struct lsm_saved *v = arg;
	struct buf end = { 0 };

	shift_key(v, until.n > 0 ? until : v->from->high, &end);
	if (until.n == 0)
		buf_u8(&end, 0);
	holes_add(&v->holes, (struct hole){ shift_key(v, from.n > 0 ? from : v->from->low, &v->key), buf_view(&end) });
	buf_fini(&end);
}

bool lsm_saved_parse_gaps(struct bytes file, uint32_t next_space, struct holes **out)
{
	for (struct cur c = cur_of(file); !cur_done(&c);) {
		struct bytes from = cur_lenbytes(&c), until = cur_lenbytes(&c);

		if (c.bad || from.n < RUN_SPACE_BYTES || until.n < RUN_SPACE_BYTES || bytes_cmp(from, until) > 0 ||
		    run_space(until) > next_space)
			return false;
		holes_add(out, (struct hole){ from, until });
	}
	return true;
}

/* The earlier version may have cut the damaged blocks out of the runs.  Then only this file has their bounds. */
static bool read_gaps(struct lsm_saved *v)
{
	char *path = mem_fmt("%s/" LSM_JOB_GAPS_FILE, v->dir);
	struct buf gaps = { 0 }, why = { 0 };
	bool ok = sealed_file_read(path, &gaps, &why) >= 0;
	struct holes *lost = NULL;

	if (log_unless(ok, &why) && !(ok = lsm_saved_parse_gaps(buf_view(&gaps), v->next.space, &lost)))
		log_err("%s is damaged", path);
	for (size_t i = 0; lost != NULL && i < lost->n; i++)
		lose_saved_range(v, lost->v[i].from, lost->v[i].until);
	holes_drop(lost);
	buf_fini(&gaps);
	free(path);
	return ok;
}

/* --- copying ------------------------------------------------------------------------------------------------------ */

static bool has_room_for_copies(const struct lsm_saved *v)
{
	uint64_t bytes = DISKFREE_HEADROOM_BYTES;
	struct diskfree room;

	for (size_t i = 0; i < v->runs_n; i++)
		bytes += v->run[i]->shape.file_bytes;
	if (!diskfree_of(v->dir, &room) || room.free >= bytes)
		return true;
	log_err("%s: the disk is too full to copy this directory's rows into the store; %llu MB must be free", v->dir,
	        (unsigned long long)(bytes >> 20) + 1);
	return false;
}

static int copy_saved_row(void *arg, struct bytes key, struct bytes row)
{
	struct lsm_saved *v = arg;

	if (!lsm_job_is_live(&v->job, key))
		return 0;
	if (v->to.writer == NULL && worker_output_begin(&v->w, &v->to, &v->job, v->from->bytes, row.n) != 0)
		return -1;
	return worker_output_add(&v->w, &v->to, shift_key(v, key, &v->key), row);
}

/* The store deals with a damaged or missing one as it always does. */
static int link_saved_blob(const struct lsm_saved *v, uint64_t file)
{
	char *from = blob_path(v->dir, file), *to = blob_path(v->w.dir, file);
	int r = link(from, to) == 0 || errno == EEXIST || errno == ENOENT ? 0 : -1;

	if (r != 0)
		log_err("%s: link: %m", to);
	free(from);
	free(to);
	return r;
}

static bool copy_saved_run(struct lsm_saved *v, const struct manifest_run *run)
{
	char *path = mem_fmt("%s/%s", v->dir, run->file);
	int r;

	v->from = run;
	v->job.level = run->level;
	r = run_salvage(path, run, (struct run_remains){ .row = copy_saved_row, .lost = lose_saved_range, .arg = v });
	for (size_t i = 0; i < v->to.info.blobs.n && r == 0; i++)
		r = link_saved_blob(v, v->to.info.blobs.v[i].file);
	if (r == 0 && v->to.writer != NULL) {
		struct manifest_run made = { 0 };

		r = worker_output_end(&v->w, &v->to, &made);
		made.age = run->age;
		MEM_PUSH(v->job.made, v->job.nmade, made);
	}
	worker_output_abort(&v->w, &v->to);
	free(path);
	return r == 0;
}

static bool commit_saved(struct lsm_saved *v)
{
	const struct lsm_memtable listed = { .holes = v->holes, .holes_before = v->holes_before };
	struct manifest *m = v->w.manifest;
	bool ok = manifest_begin(m) == 0 && worker_salvage_put_holes(&v->w, &listed) == 0;

	for (size_t i = 0; ok && i < v->job.nmade; i++)
		ok = manifest_put_run(m, &v->job.made[i]) == 0;
	for (struct manifest_group *g = v->group; ok && g < v->group + v->groups_n; g++) {
		g->space += v->w.next.space;
		if (g->share != NULL) {
			g->share->space = g->space;
			g->share->system_space += v->w.next.space;
		}
		ok = manifest_put_group(m, g) == 0;
	}
	v->w.next.space += v->next.space + 1;
	return ok && manifest_put_next(m, &v->w.next) == 0 && manifest_commit(m) == 0;
}

static bool copy_saved(struct lsm_saved *v)
{
	struct manifest *m = v->w.manifest;
	bool ok = manifest_next(m, &v->w.next) == 0 && manifest_runs(m, note_listed_hole, v) == 0 && read_gaps(v) &&
	          has_room_for_copies(v);

	if (ok)
		manifest_verified(m);
	for (size_t i = 0; ok && i < v->runs_n; i++)
		ok = copy_saved_run(v, &v->run[i]->info);
	if (!ok)
		worker_discard(&v->w, &v->job.made, &v->job.nmade);
	return ok && commit_saved(v);
}

bool lsm_saved_take_over(struct lsm_saved *saved)
{
	struct worker *w = &saved->w;
	bool ok;

	log_info("%s: taking over the rows that an earlier version has saved", saved->dir);
	w->manifest = worker_open(w) == 0 ? open_manifest_in(w->dir, false) : NULL;
	ok = w->manifest != NULL && copy_saved(saved);
	if (!ok)
		log_err("%s: its rows were not taken over into the node's store; if no other replica has them, fix the "
		        "cause and restart the node",
		        saved->dir);
	manifest_close(w->manifest);
	if (w->fd >= 0)
		close(w->fd);
	free_saved(saved);
	return ok;
}
