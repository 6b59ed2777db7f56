#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "data/by_id.h"
#include "disk/held.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/lsm/lsm_impl.h"
#include "disk/run/blob.h"
#include "disk/sqlite/old_store.h"
#include "store/change_log_id.h"
#include "store/retained_id.h"

struct load {
	struct lsm *s;
	struct manifest *m;
	struct lsm_run **run;
	size_t n, cap;
};

static void add_group(struct lsm *s, const struct manifest_group *g)
{
	struct lsm_group *k = mem_new(sizeof *k);

	k->group = g->group;
	k->space = g->space;
	k->share = g->share;
	k->meta = g->meta;
	k->meta.damaged = g->space == 0;
	k->durable = g->meta.applied;
	s->damage.has_remains |= retained_id_group(g->group) != 0;
	if (k->share != NULL && !k->share->counted) {
		k->meta.estimated = true;
		k->baseline = mem_copy(&k->meta, sizeof k->meta);
		s->uncounted++;
	}
	BY_ID_ADD(s->groups, group, k);
}

static void found_group(void *arg, const struct manifest_group *g)
{
	add_group(((struct load *)arg)->s, g);
}

static void found_run(void *arg, struct manifest_run *run)
{
	struct load *l = arg;

	MEM_GROW(l->run, l->n, l->cap, 64);
	l->run[l->n++] = lsm_run_new(l->s->dir, run);
}

/* --- names -------------------------------------------------------------------------------------------------------- */

#define GROUP_CHARS 16

/* All our files begin with 16 hexadecimal digits and a dot.  Others are not ours to remove. */
static bool is_ours(const char *name)
{
	return strspn(name, "0123456789abcdef") == GROUP_CHARS && name[GROUP_CHARS] == '.';
}

static int make_dir(const char *dir)
{
	char *parent = mem_fmt("%s/..", dir);
	int r = mkdir(dir, 0700) == 0 || errno == EEXIST ? 0 : -1;

	/* WAL is deleted because the store has its entries.  So the store's directory must survive a power cut, too. */
	if (r == 0)
		r = file_sync(parent);
	if (r != 0)
		log_err("%s: %m", dir);
	free(parent);
	return r;
}

/* --- stores of earlier versions ----------------------------------------------------------------------------------- */

struct old_file { /* GROUP.GENERATION.db, or .damaged if it was put aside */
	uint64_t group;
	uint32_t generation;
	bool damaged;
	char name[64];
};

struct old_files {
	struct old_file *file;
	size_t n, cap;
};

static void add_old_file(struct old_files *all, const char *name)
{
	struct old_file f = { .group = strtoull(name, NULL, 16) };
	char *end;

	if (!is_ours(name) || f.group == 0 || strlen(name) >= sizeof f.name)
		return;
	f.generation = (uint32_t)strtoul(name + GROUP_CHARS + 1, &end, 16);
	f.damaged = strcmp(end, ".damaged") == 0;
	if (end != name + GROUP_CHARS + 9 || (!f.damaged && strcmp(end, ".db") != 0))
		return;
	strcpy(f.name, name);
	MEM_GROW(all->file, all->n, all->cap, 64);
	all->file[all->n++] = f;
}

static int by_age(const void *a, const void *b)
{
	const struct old_file *x = a, *y = b;

	if (x->group != y->group)
		return x->group < y->group ? -1 : 1;
	return x->generation < y->generation ? -1 : x->generation > y->generation;
}

/* Of two generations of a group the higher one counts; remove_orphans deletes the other. */
static int list_old(const char *dir, struct old_files *all)
{
	DIR *d = opendir(dir);
	struct dirent *e;
	size_t kept = 0;

	if (d == NULL) {
		log_err("%s: %m", dir);
		return -1;
	}
	while ((e = readdir(d)) != NULL)
		add_old_file(all, e->d_name);
	closedir(d);
	if (all->n > 0)
		qsort(all->file, all->n, sizeof *all->file, by_age);
	for (size_t i = 0; i < all->n; i++)
		if (i + 1 == all->n || all->file[i].group != all->file[i + 1].group)
			all->file[kept++] = all->file[i];
	all->n = kept;
	return 0;
}

static void count_key(void *arg, struct bytes key)
{
	(void)key;
	++*(uint64_t *)arg;
}

static int inspect_old(const char *path, struct store_meta *meta, struct manifest_run *run)
{
	struct old_store *old = old_store_settle(path) == 0 ? old_store_open(path, false) : NULL;
	int r = old != NULL && old_store_meta(old, meta) == 0 ? old_store_locked(old, count_key, &run->locked) : -1;
	struct stat st;

	old_store_close(old);
	run->bytes = stat(path, &st) == 0 ? (uint64_t)st.st_size : 0;
	return r;
}

/* Makes the file an L1 run, in a space of its own.  A major compaction replaces it later. */
static int adopt(struct load *l, const struct old_file *f, struct manifest_next *next)
{
	struct manifest_group g = { .group = f->group };
	struct manifest_run run = { .level = MANIFEST_L1, .old_format = true };
	char *path = mem_fmt("%s/%s", l->s->dir, f->name);
	struct buf low = { 0 };
	int r = 0;

	if (!f->damaged && inspect_old(path, &g.meta, &run) == 0) {
		g.space = next->space++;
		run_key(&low, g.space, BYTES_NONE);
		run.number = next->run++;
		run.file = mem_str(f->name);
		run.low = bytes_copy(buf_view(&low));
		run.high = bytes_copy(buf_view(&low));
		r = manifest_put_run(l->m, &run);
		found_run(l, &run);
	} else if (!f->damaged && access(path, F_OK) == 0) {
		r = -1; /* not damaged, or it would have been renamed */
	}
	if (r == 0)
		r = manifest_put_group(l->m, &g);
	add_group(l->s, &g);
	buf_fini(&low);
	free(path);
	return r;
}

static int adopt_all(struct load *l, struct manifest_next *next)
{
	struct old_files all = { 0 };
	int r = list_old(l->s->dir, &all);

	if (all.n > 0)
		log_info("%s: taking over %zu stores of an earlier version of ddb; that version can no longer open "
		         "this node's files",
		         l->s->dir, all.n);
	for (size_t i = 0; i < all.n && r == 0; i++)
		r = adopt(l, &all.file[i], next);
	free(all.file);
	return r == 0 && manifest_put_next(l->m, next) == 0 ? manifest_commit(l->m) : -1;
}

/* --- damage ------------------------------------------------------------------------------------------------------- */

/* A read-only store keeps a run that lacks a blob file, and reads on in holes: it shows all that is left. */
static void leave_out_lost(struct load *l)
{
	size_t kept = 0, holes = 0;

	for (size_t i = 0; i < l->n; i++) {
		struct manifest_run *run = &l->run[i]->info;

		if (file_exists(l->s->dir, run->file)) {
			l->run[kept++] = l->run[i];
			continue;
		}
		if (run->number >= LSM_JOB_HOLE_FIRST)
			holes++;
		else
			log_warn("%s/%s is missing; its rows are not in the output", l->s->dir, run->file);
		manifest_run_fini(run);
		free(l->run[i]);
	}
	if (holes > 0)
		log_warn("%s: rows are missing from %zu damaged key range%s, which the node has not repaired",
		         l->s->dir, holes, holes > 1 ? "s" : "");
	if (l->s->o.losses != NULL)
		*l->s->o.losses += l->n - kept;
	l->n = kept;
}

/* Earlier versions rename a damaged file. */
static void suspect_if_missing(const struct load *l, const char *name, uint64_t number)
{
	char *path = mem_fmt("%s/%s", l->s->dir, name), *aside = mem_fmt("%s" RUN_DAMAGED_SUFFIX, path);

	if (access(path, F_OK) != 0) {
		if (rename(aside, path) != 0)
			log_warn("%s: %m", path);
		blob_uses_add(&l->s->damage.suspects, number, 1);
		l->s->damage.due = true;
	}
	free(path);
	free(aside);
}

static void find_missing(const struct load *l)
{
	struct blob_uses blobs = lsm_runs_blobs(l->run, l->n);

	for (size_t i = 0; i < l->n; i++)
		suspect_if_missing(l, l->run[i]->info.file, l->run[i]->info.number);
	for (size_t i = 0; i < blobs.n; i++) {
		char *name = blob_name(blobs.v[i].file);

		suspect_if_missing(l, name, blobs.v[i].file);
		free(name);
	}
	blob_uses_fini(&blobs);
}

/* The manifest lists holes among the runs. */
static void take_holes(struct load *l)
{
	struct lsm_damage *d = &l->s->damage;
	struct holes *all = NULL;
	size_t kept = 0;

	for (size_t i = 0; i < l->n; i++) {
		struct manifest_run *run = &l->run[i]->info;

		if (run->number < LSM_JOB_HOLE_FIRST) {
			l->run[kept++] = l->run[i];
			continue;
		}
		holes_add(&all, (struct hole){ run->low, run->high });
		d->listed = MAX(d->listed, (size_t)(run->number - LSM_JOB_HOLE_FIRST) + 1);
		manifest_run_fini(run);
		free(l->run[i]);
	}
	l->n = kept;
	for (struct lsm_group *k = all != NULL ? l->s->groups : NULL; k != NULL; k = k->hh.next)
		lsm_damage_assign(l->s, k, all);
	d->changed = all != NULL; /* some may be of dropped groups */
	holes_drop(all);
}

/* --- files that no manifest names --------------------------------------------------------------------------------- */

static int by_file(const void *a, const void *b)
{
	return strcmp((*(struct lsm_run *const *)a)->info.file, (*(struct lsm_run *const *)b)->info.file);
}

static bool is_manifest(const char *name)
{
	return strcmp(name, MANIFEST_FILE) == 0 || strcmp(name, MANIFEST_FILE "-wal") == 0 ||
	       strcmp(name, MANIFEST_BACKUP_FILE) == 0;
}

static bool is_named(const struct load *l, struct lsm_run *const *sorted, const struct blob_uses *blobs,
                     const char *name)
{
	struct lsm_run wanted = { .info.file = (char *)name }, *w = &wanted;

	return blob_uses_of(blobs, blob_number(name)) > 0 ||
	       (l->n > 0 && bsearch(&w, sorted, l->n, sizeof *sorted, by_file) != NULL);
}

/* A missing file that somebody has put back may be the last copy of a hole's rows.  Its number is never used again. */
static int remove_orphan(const struct load *l, int dir_fd, const char *name, const struct manifest_next *next)
{
	char *aside = mem_fmt("%s" RUN_DAMAGED_SUFFIX, name);
	bool keep = l->s->damage.listed > 0 && lsm_job_is_remains(aside) && strtoull(name, NULL, 16) < next->run;
	int r = keep ? renameat(dir_fd, name, dir_fd, aside) : unlinkat(dir_fd, name, 0);

	r = r == 0 || errno == ENOENT ? 0 : -1;
	l->s->damage.has_remains |= keep;
	free(aside);
	return r;
}

/* Deletes the files that the manifest does not name: uncommitted and half-written ones.  Holds the rest. */
static int remove_orphans(const struct load *l, const struct manifest_next *next)
{
	struct lsm_run **sorted = mem_copy(l->run, l->n * sizeof *sorted);
	struct blob_uses blobs = lsm_runs_blobs(l->run, l->n);
	DIR *d = opendir(l->s->dir);
	struct dirent *e;
	int r = d != NULL ? 0 : -1;

	if (l->n > 0)
		qsort(sorted, l->n, sizeof *sorted, by_file);
	while (r == 0 && (e = readdir(d)) != NULL)
		if (is_named(l, sorted, &blobs, e->d_name))
			held_add(dirfd(d), l->s->dir, e->d_name, HELD_ROWS);
		else if (lsm_job_is_remains(e->d_name))
			l->s->damage.has_remains = true;
		else if (is_ours(e->d_name) && !is_manifest(e->d_name))
			r = remove_orphan(l, dirfd(d), e->d_name, next);
	if (r != 0)
		log_err("%s: %m", l->s->dir);
	if (d != NULL)
		closedir(d);
	blob_uses_fini(&blobs);
	free(sorted);
	return r;
}

/* --- loading ------------------------------------------------------------------------------------------------------ */

struct spaces {
	uint32_t *v; /* ascending */
	size_t n;
};

/* Those of change logs, or those of the other groups. */
static struct spaces spaces_of(const struct lsm *s, bool change_log)
{
	struct spaces all = { .v = mem_new(2 * HASH_COUNT(s->groups) * sizeof *all.v) };

	for (const struct lsm_group *k = s->groups; k != NULL; k = k->hh.next) {
		if ((change_log_id_group(k->group) > 0) != change_log)
			continue;
		all.v[all.n++] = k->space;
		if (k->share != NULL)
			all.v[all.n++] = k->share->system_space;
	}
	qsort(all.v, all.n, sizeof *all.v, mem_order_u32);
	return all;
}

static int within_run(const void *run, const void *space)
{
	const struct manifest_run *r = run;

	return *(const uint32_t *)space > run_space(r->high) ? -1 : *(const uint32_t *)space < run_space(r->low);
}

static bool may_have_any(const struct manifest_run *run, const struct spaces *all)
{
	return bsearch(run, all->v, all->n, sizeof *all->v, within_run) != NULL;
}

/* The manifest does not mark the runs of change logs.  A run is one if no other group has a space in its key range. */
static void build_view(const struct load *l)
{
	struct spaces logs = spaces_of(l->s, true), others = spaces_of(l->s, false);

	for (size_t i = 0; i < l->n; i++) {
		const struct manifest_run *run = &l->run[i]->info;

		l->run[i]->change_log = run->level == MANIFEST_L0 && may_have_any(run, &logs) &&
		                        !may_have_any(run, &others);
	}
	lsm_change_view(l->s, &(struct lsm_change){ .added = l->run, .added_n = l->n });
	free(logs.v);
	free(others.v);
}

static int read_manifest(struct load *l, struct manifest_next *next)
{
	if (manifest_next(l->m, next) != 0 || manifest_groups(l->m, found_group, l) != 0)
		return -1;
	return manifest_runs(l->m, found_run, l);
}

/* Without a manifest they are of no use to the node.  But they may be the last copy of their rows. */
static bool has_unlisted_runs(const char *dir)
{
	DIR *d = opendir(dir);
	bool has = false;

	for (const struct dirent *e; d != NULL && !has && (e = readdir(d)) != NULL;)
		has = is_ours(e->d_name) && file_has_ending(e->d_name, ".run");
	if (d != NULL)
		closedir(d);
	if (has)
		log_err("%s has lost its manifest; moving its data files aside, and fetching the rows from other "
		        "replicas",
		        dir);
	return has;
}

static int load(struct load *l, const char *path, struct manifest_next *next)
{
	bool fresh;

	l->m = manifest_open(path, l->s->o.look, &fresh);
	if (l->m == NULL)
		return -1;
	if (fresh && l->s->o.unlisted != NULL && (*l->s->o.unlisted = has_unlisted_runs(l->s->dir)))
		return -1;
	if (fresh)
		return manifest_next(l->m, next) == 0 ? adopt_all(l, next) : -1;
	if (read_manifest(l, next) != 0 || !lsm_keys_are_at_hand(l->s->dir, manifest_keys(l->m), l->run, l->n))
		return -1;
	if (l->s->o.look) {
		leave_out_lost(l);
		return 0;
	}
	take_holes(l);
	find_missing(l);
	return l->s->o.alone && lsm_has_suspects(l->s) ? -1 : 0;
}

static void unload(struct load *l)
{
	struct lsm_group *k, *next;

	for (size_t i = 0; i < l->n; i++) {
		manifest_run_fini(&l->run[i]->info);
		free(l->run[i]);
	}
	l->n = 0;
	HASH_ITER(hh, l->s->groups, k, next) {
		HASH_DEL(l->s->groups, k);
		holes_drop(k->holes);
		share_drop(k->share);
		free(k->baseline);
		free(k);
	}
	manifest_close(l->m);
	l->m = NULL;
}

/* A damaged manifest is set aside, and the store begins empty.  Recovery then learns from the WAL what is missing. */
int lsm_load(struct lsm *s, struct manifest **m, struct manifest_next *next)
{
	struct load l = { .s = s };
	char *path = mem_fmt("%s/" MANIFEST_FILE, s->dir);
	int r = s->o.look ? access(path, F_OK) : make_dir(s->dir);

	if (r != 0 && s->o.look)
		log_err("%s: no store found, or it is from an earlier version of ddb and will be converted when the "
		        "node starts",
		        s->dir);
	if (r == 0 && load(&l, path, next) != 0) {
		unload(&l);
		r = access(path, F_OK) != 0 ? load(&l, path, next) : -1;
	}
	if (r == 0)
		manifest_verified(l.m);
	if (r == 0 && !s->o.look)
		r = remove_orphans(&l, next);
	if (r == 0)
		r = lsm_keys_open(s, l.m, next);
	if (r == 0) {
		build_view(&l);
		s->damage.files += manifest_was_mended(l.m);
		*m = l.m;
	} else {
		unload(&l);
	}
	free(l.run);
	free(path);
	return r;
}
