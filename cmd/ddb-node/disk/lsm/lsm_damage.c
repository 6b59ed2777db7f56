/*
 * Turns damage into holes, and closes these when a replica mends them.  Source: cmd/ddb-node/disk/DESIGN, Damage.
 *
 * The worker keeps the order of jobs.  So the flush that lists the new holes precedes the SWAP that takes the damaged
 * run out of the manifest, and that precedes the removal of its file.
 */
#include <stdlib.h>

#include "base/log.h"
#include "base/mem.h"
#include "disk/lsm/lsm_impl.h"
#include "store/change_log_id.h"
#include "store/retained_id.h"

/* --- the holes of groups ------------------------------------------------------------------------------------------ */

struct extent { /* the keys that a group has in one space */
	uint32_t space;
	struct hole keys;
};

/* System rows in a space of their own sort before the group's other keys. */
static size_t extents_of(const struct lsm_group *k, struct extent out[2])
{
	const struct share *s = k->share;

	out[0] = (struct extent){ .space = k->space };
	if (s == NULL)
		return k->space != 0;
	out[0].keys = (struct hole){ s->low, s->high };
	out[1] = (struct extent){ s->system_space, { .until = s->low } };
	return s->system_space != s->space ? 2 : 1;
}

/* True: one of the ranges in `lost`, whose keys have their spaces, reaches into the extent. */
static bool hole_extent(struct lsm *s, struct lsm_group *k, struct extent e, const struct holes *lost)
{
	const struct hole *h;
	bool hit = false;

	run_key(&s->key, e.space, e.keys.from);
	h = holes_next(lost, buf_view(&s->key));
	lsm_view_top_key(&s->key, e.space);
	for (; h != NULL && h < lost->v + lost->n && run_space(h->from) <= e.space; h++) {
		struct hole part = { run_space(h->from) == e.space ? run_short_key(h->from) : BYTES_NONE,
			             bytes_cmp(h->until, buf_view(&s->key)) < 0 ? run_short_key(h->until)
			                                                        : BYTES_NONE };

		if (!holes_intersect(&part, e.keys))
			break;
		holes_add(&k->holes, part);
		hit = true;
	}
	return hit;
}

bool lsm_damage_assign(struct lsm *s, struct lsm_group *k, const struct holes *lost)
{
	struct extent e[2];
	bool hit = false;

	for (size_t i = 0, n = extents_of(k, e); i < n; i++)
		hit |= hole_extent(s, k, e[i], lost);
	return hit;
}

static void list_extent(const struct holes *of, struct extent e, struct holes **out)
{
	struct buf from = { 0 }, until = { 0 };

	for (size_t i = 0; i < of->n; i++) {
		struct hole part = of->v[i];

		if (!holes_intersect(&part, e.keys))
			continue;
		run_key(&from, e.space, part.from);
		if (part.until.n > 0)
			run_key(&until, e.space, part.until);
		else
			lsm_view_top_key(&until, e.space);
		holes_add(out, (struct hole){ buf_view(&from), buf_view(&until) });
	}
	buf_fini(&from);
	buf_fini(&until);
}

void lsm_damage_list(struct lsm *s, struct lsm_memtable *f)
{
	struct extent e[2];

	for (const struct lsm_group *k = s->groups; k != NULL; k = k->hh.next) {
		for (size_t i = 0, n = k->holes != NULL ? extents_of(k, e) : 0; i < n; i++)
			list_extent(k->holes, e[i], &f->holes);
		if (k->install_holes != NULL)
			list_extent(k->install_holes, (struct extent){ .space = k->install_space }, &f->holes);
	}
	f->holes_before = s->damage.listed;
	s->damage.listed = f->holes != NULL ? f->holes->n : 0;
	s->damage.changed = false;
}

const struct holes *lsm_damage_holes(void *ctx, uint64_t group)
{
	const struct lsm_group *k = lsm_group_find(ctx, group);

	return k != NULL ? k->holes : NULL;
}

void lsm_damage_close_holes(struct lsm *s, struct lsm_group *k, struct hole range)
{
	if (k->holes == NULL)
		return;
	holes_remove(&k->holes, range);
	s->damage.changed = true;
	fetch_unblock(s->pools.fetcher);
}

/* The counts still include the lost rows.  But writes into the hole have not found what they replaced. */
void lsm_damage_mend(void *ctx, struct store_batch *b, struct hole range)
{
	struct lsm *s = ctx;
	struct lsm_group *k = lsm_group_find(s, b->group);

	if (b->n > 0) {
		worker_thread_wrote(s->thread, b->memory.n);
		lsm_unshare_memtable(s, k->group);
		lsm_add(s, k, b);
	}
	lsm_damage_close_holes(s, k, range);
	if (change_log_id_group(k->group) == 0) {
		lsm_count_again(s, k);
		k->durable = 0; /* the next checkpoint must flush these rows, although their slot is an old one */
		k->mended_after = s->flushes_ended + s->view->nfrozen;
		lsm_set_dirty(s, k, true);
	}
	if (memtable_bytes((*lsm_active(s, k->group))->rows) >= s->o.flush_bytes)
		lsm_freeze(s);
	free(b->rows);
	buf_fini(&b->memory);
	free(b);
}

/* While holes are listed, mends fill the memtables, and count like the rows of a snapshot. */
uint64_t lsm_damage_install_backlog(void *ctx)
{
	const struct lsm *s = ctx;

	return s->install_bytes + (s->damage.listed > 0 && s->view->nfrozen > 2 ? lsm_unflushed_bytes(s) : 0);
}

/* --- snapshots with holes ----------------------------------------------------------------------------------------- */

void lsm_damage_install_holes(void *ctx, uint64_t group, const struct holes *holes)
{
	struct lsm *s = ctx;
	struct lsm_group *k = lsm_group_get(s, group);

	s->damage.changed |= holes != k->install_holes;
	holes_drop(k->install_holes);
	k->install_holes = holes_hold(holes);
}

/*
 * The flush precedes the job that installs the snapshot.  So the manifest lists the holes of the new space before any
 * group owns it, and the runs have all rows of the old one.  After a crash in between, the holes belong to nobody.
 */
void lsm_damage_before_install(struct lsm *s, const struct lsm_group *k, struct lsm_job *job)
{
	struct store store = lsm_store(s);

	lsm_freeze(s);
	if (k->space != 0 && holes_exceed(k->install_holes, k->holes))
		job->retained = (struct manifest_group){ retained_id(k->group, store_retained(&store, k->group)),
			                                 k->space, share_hold(k->share), k->meta };
}

void lsm_damage_retain(struct lsm *s, struct lsm_group *k, uint64_t id)
{
	struct lsm_group *old = lsm_group_get(s, id);

	old->space = k->space;
	old->share = k->share;
	old->holes = k->holes;
	old->meta = k->meta;
	old->durable = k->meta.applied;
	k->share = NULL;
	k->holes = NULL;
	free(k->baseline);
	k->baseline = NULL;
	lsm_set_dirty(s, k, false);
	s->damage.has_remains = true;
}

/* --- salvage ------------------------------------------------------------------------------------------------------ */

void lsm_suspect(struct lsm *s, uint64_t file)
{
	if (file == 0 || blob_uses_of(&s->damage.suspects, file) > 0)
		return;
	blob_uses_add(&s->damage.suspects, file, 1);
	s->damage.due = true;
	s->o.notify(s->o.arg);
}

void lsm_damage_met(struct lsm *s, struct run_pool *pool)
{
	if (s->o.look || s->o.alone)
		lsm_failed(s);
	lsm_suspect(s, run_pool_take_suspect(pool));
}

/* NULL: neither the run is suspect, nor a blob file that it uses. */
static struct lsm_job *salvage_job(const struct lsm *s, struct lsm_run *f)
{
	const struct blob_uses *suspects = &s->damage.suspects;
	struct blob_uses victims = { 0 };
	struct lsm_job *job;

	for (size_t i = 0; i < suspects->n; i++) {
		uint64_t bytes = blob_uses_of(&f->info.blobs, suspects->v[i].file);

		if (bytes > 0)
			blob_uses_add(&victims, suspects->v[i].file, bytes);
	}
	if (victims.n == 0 && blob_uses_of(suspects, f->info.number) == 0)
		return NULL;
	job = lsm_job_new(LSM_JOB_SALVAGE);
	job->level = f->info.level;
	job->victims = victims;
	MEM_PUSH(job->input, job->ninput, f);
	return job;
}

static void submit_with_view(struct lsm *s, struct lsm_job *job)
{
	job->view = s->view;
	job->view->refs++;
	lsm_submit(s, job);
}

bool lsm_damage_salvage(struct lsm *s)
{
	struct lsm_damage *d = &s->damage;
	struct lsm_job *job = NULL;

	if (d->salvaging || !d->due)
		return d->salvaging;
	d->due = d->lacks_room = false;
	for (size_t i = 0; i < lsm_view_count(s->view) && job == NULL; i++) {
		job = salvage_job(s, lsm_view_run(s->view, i));
		if (job != NULL && !lsm_purge_find_room(s, job->input[0]->shape.file_bytes + job->victims.bytes)) {
			lsm_job_free(job);
			job = NULL;
			d->lacks_room = true;
		}
	}
	if (job == NULL && !d->lacks_room)
		blob_uses_fini(&d->suspects);
	if (job == NULL)
		return false;
	lsm_list_live(s, job);
	submit_with_view(s, job);
	d->salvaging = true;
	return true;
}

static bool is_in_view(const struct lsm_view *v, const struct lsm_run *f)
{
	for (size_t i = 0; i < lsm_view_count(v); i++)
		if (lsm_view_run(v, i) == f)
			return true;
	return false;
}

static void swap_run(struct lsm *s, struct lsm_job *job, struct lsm_run *copy)
{
	const struct lsm_run *f = job->input[0];
	struct lsm_job *swap = lsm_job_new(LSM_JOB_SWAP);

	swap->run = (struct manifest_run){ .number = f->info.number, .file = mem_str(f->info.file) };
	swap->holes = holes_hold(job->holes);
	swap->victims = job->victims;
	job->victims = (struct blob_uses){ 0 };
	if (copy != NULL) {
		copy->change_log = f->change_log;
		MEM_PUSH(swap->input, swap->ninput, copy);
	}
	lsm_change_view(s, &(struct lsm_change){
				   .gone = job->input, .gone_n = 1, .added = &copy, .added_n = swap->ninput });
	submit_with_view(s, swap);
}

static void adopt_salvage(struct lsm *s, struct lsm_job *job)
{
	const struct lsm_run *f = job->input[0];
	uint64_t *hit = NULL;
	size_t n = 0;

	for (struct lsm_group *k = s->groups; k != NULL; k = k->hh.next)
		if ((!f->change_log || change_log_id_group(k->group) > 0) && lsm_damage_assign(s, k, job->holes))
			MEM_PUSH(hit, n, k->group);
	log_warn("%s/%s%s is damaged or missing; its intact rows were copied to a new file, and %s", s->dir,
	         f->info.file, job->victims.n > 0 ? " uses a blob file that" : "",
	         n > 0 ? "the other rows need a repair" : "none is lost");
	s->damage.files++;
	s->damage.has_remains = true;
	s->damage.changed |= n > 0;
	if (n > 0)
		lsm_freeze(s);
	swap_run(s, job, job->nmade > 0 ? lsm_run_new(s->dir, job->made) : NULL);
	for (size_t i = 0; i < n; i++)
		s->events.holed(s->events.arg, hit[i]);
	free(hit);
}

static void remove_by_worker(struct lsm *s, char *name)
{
	struct lsm_job *job = lsm_job_new(LSM_JOB_REMOVE);

	job->run.file = name;
	lsm_submit(s, job);
}

static void discard_salvage(struct lsm *s, const struct manifest_run *copy)
{
	remove_by_worker(s, mem_str(copy->file));
	for (size_t i = 0; i < copy->blobs.n; i++)
		if (copy->blobs.v[i].file > copy->number)
			remove_by_worker(s, blob_name(copy->blobs.v[i].file));
}

/* A compaction that did not need the damaged part may have replaced the run just before. */
void lsm_damage_salvaged(struct lsm *s, struct lsm_job *job)
{
	s->damage.salvaging = false;
	s->damage.due = true;
	if (is_in_view(s->view, job->input[0]))
		adopt_salvage(s, job);
	else if (job->nmade > 0)
		discard_salvage(s, job->made);
	fetch_unblock(s->pools.fetcher);
}

bool lsm_has_suspects(const struct lsm *s)
{
	return s->damage.suspects.n > 0;
}

bool lsm_salvage_lacks_room(const struct lsm *s)
{
	return s->damage.lacks_room;
}

uint64_t lsm_damaged_files(const struct lsm *s)
{
	return s->damage.files;
}

/* --- the manifest's backup ---------------------------------------------------------------------------------------- */

void lsm_backup_allow(struct lsm *s)
{
	lsm_submit(s, lsm_job_new(LSM_JOB_BACKUP));
}

void lsm_examine_manifest(struct lsm *s)
{
	lsm_submit(s, lsm_job_new(LSM_JOB_EXAMINE));
}

/* --- what is kept of damaged files -------------------------------------------------------------------------------- */

static bool lacks_rows(const struct lsm_group *k)
{
	return k != NULL && (k->holes != NULL || k->meta.damaged);
}

static bool lacks_any_rows(const struct lsm *s)
{
	for (const struct lsm_group *k = s->groups; k != NULL; k = k->hh.next)
		if (lacks_rows(k))
			return true;
	return false;
}

/* The flush comes first, because the mends that have closed the group's holes may have come from these rows. */
static void drop_needless_retained(struct lsm *s)
{
	for (const struct lsm_group *k = s->groups; k != NULL; k = k->hh.next) {
		uint64_t of = retained_id_group(k->group);

		if (of == 0 || k->space == 0 || lacks_rows(lsm_group_find(s, of)))
			continue;
		lsm_freeze(s);
		lsm_store(s).ops->drop(s, k->group);
	}
}

void lsm_damage_tick(struct lsm *s)
{
	struct lsm_damage *d = &s->damage;

	d->due = d->suspects.n > 0; /* the disk may have room now */
	fetch_unblock(s->pools.fetcher);
	if (d->has_remains)
		drop_needless_retained(s);
	if (d->has_remains && !lacks_any_rows(s)) {
		d->has_remains = false;
		lsm_freeze(s);
		lsm_submit(s, lsm_job_new(LSM_JOB_TIDY));
	} else if (d->changed) {
		lsm_flush_soon(s);
	}
}
