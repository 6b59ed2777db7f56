/*
 * Keeps and reads the remains of a damaged store.
 *
 * When a run is damaged, every replica that may have rows in it gives up its rows, and gets a snapshot from another
 * node.  But all replicas of a group may have lost different rows.  So the store is first saved in a directory left-N:
 * hard links to the runs and blob files, and a copy of the manifest.  When a repair asks for the remains, a thread
 * checks these runs and rewrites the damaged ones without their bad blocks.  The file `gaps` lists the key ranges that
 * were lost.  The directory can then be read like any other store.  It is deleted when no group lacks its rows any
 * more.  A rewritten run keeps its key, and `gaps` has that of the manifest.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/signals.h"
#include "crypto/sealed_file.h"
#include "disk/lsm/lsm_impl.h"
#include "disk/run/blob.h"
#include "disk/run/run_salvage.h"
#include "disk/run/run_sums.h"

#define PREFIX LSM_JOB_SAVED_PREFIX
#define GAPS LSM_JOB_GAPS_FILE

struct saved_store { /* one directory left-N */
	unsigned number;
	char *dir;
	struct buf gaps;  /* keys with their space, each with its length in front: from, until, from, until, ... */
	struct lsm *runs; /* NULL: not open yet */
};

struct lsm_salvage {
	struct saved_store *saved; /* the newest first */
	size_t n;
	struct buf until;
	pthread_t thread; /* runs check_stores */
	bool started;
	atomic_bool stop, done;
};

/* --- directories -------------------------------------------------------------------------------------------------- */

/* The N of left-N; 0: another name, or a directory that was not completed. */
static unsigned number_of(const char *name)
{
	unsigned number;
	int used = 0;

	return sscanf(name, PREFIX "%9u%n", &number, &used) == 1 && name[used] == '\0' ? number : 0;
}

static int is_salvage_entry(const struct dirent *e)
{
	return strncmp(e->d_name, PREFIX, sizeof PREFIX - 1) == 0;
}

static void remove_dir(const char *dir)
{
	DIR *d = opendir(dir);
	struct dirent *e;

	while (d != NULL && (e = readdir(d)) != NULL)
		if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0)
			unlinkat(dirfd(d), e->d_name, 0);
	if (d != NULL)
		closedir(d);
	if (rmdir(dir) != 0 && errno != ENOENT)
		log_warn("%s: %m", dir);
}

/* --- saving ------------------------------------------------------------------------------------------------------- */

/* run_damaged has renamed a damaged file; its link gets the original name. */
static int link_file(const char *from, const char *to, const char *file)
{
	char *name = mem_fmt("%s/%s", from, file), *aside = mem_fmt("%s.damaged", name),
	     *link_name = mem_fmt("%s/%s", to, file);
	int r = link(name, link_name) == 0 || (errno == ENOENT && (link(aside, link_name) == 0 || errno == ENOENT))
	                ? 0
	                : -1;

	free(name);
	free(aside);
	free(link_name);
	return r;
}

static int link_files(const struct lsm *s, const char *to, struct lsm_run *const *run, size_t n)
{
	struct blob_uses blobs = lsm_runs_blobs(run, n);
	int r = 0;

	for (size_t i = 0; i < n && r == 0; i++)
		r = link_file(s->dir, to, run[i]->info.file);
	for (size_t i = 0; i < blobs.n && r == 0; i++) {
		char *name = blob_name(blobs.v[i].file);

		r = link_file(s->dir, to, name);
		free(name);
	}
	blob_uses_fini(&blobs);
	return r;
}

static int save_gaps(const char *dir, const struct file_keys *keys, struct bytes gaps)
{
	char *path = mem_fmt("%s/" GAPS, dir);
	struct buf raw = { 0 };
	int r;

	sealed_file_put(&raw, file_keys_newest(keys), gaps);
	r = file_replace(path, buf_view(&raw), FILE_DURABLE);
	buf_fini(&raw);
	free(path);
	return r;
}

void lsm_salvage_keep(const struct lsm *s, struct manifest *m, struct lsm_run *const *run, size_t n)
{
	struct dirent **all = NULL;
	int found = scandir(s->dir, &all, is_salvage_entry, NULL), r;
	unsigned last = 0;
	char *dir, *new, *copy;

	for (int i = 0; i < found; i++) {
		unsigned number = number_of(all[i]->d_name);

		last = number > last ? number : last;
		free(all[i]);
	}
	free(all);
	dir = mem_fmt("%s/" PREFIX "%u", s->dir, last + 1);
	new = mem_fmt("%s-new", dir);
	copy = mem_fmt("%s/" MANIFEST_FILE, new);
	remove_dir(new);
	r = mkdir(new, 0700) == 0 ? link_files(s, new, run, n) : -1;
	if (r == 0 && manifest_keys(m)->n > 0)
		r = save_gaps(new, manifest_keys(m), BYTES_NONE); /* it names the key */
	if (r == 0 && (manifest_copy(m, copy) != 0 || file_sync(copy) != 0 || file_sync(new) != 0 ||
	               rename(new, dir) != 0 || file_sync(s->dir) != 0))
		r = -1;
	/* Not fatal: a snapshot from another replica repairs most damage. */
	if (r != 0) {
		log_warn("%s: cannot save the remains of the damaged store: %m", dir);
		remove_dir(new);
	}
	free(dir);
	free(new);
	free(copy);
}

/* --- looking for damage ------------------------------------------------------------------------------------------- */

struct rewrite {
	struct lsm_salvage *salvage;
	struct saved_store *saved;
	const struct file_keys *keys;
	const struct manifest_run *run; /* the one being checked */
	int r;
};

/* from <= key < until; n = 0: as far as the run goes. */
static void add_gap(void *arg, struct bytes from, struct bytes until)
{
	struct rewrite *m = arg;
	struct buf end = { 0 };

	buf_bytes(&end, m->run->high);
	buf_u8(&end, 0);
	buf_lenbytes(&m->saved->gaps, from.n > 0 ? from : m->run->low);
	buf_lenbytes(&m->saved->gaps, until.n > 0 ? until : buf_view(&end));
	buf_fini(&end);
}

static void ignore(void *arg, uint64_t from, uint64_t to)
{
	(void)arg, (void)from, (void)to;
}

static void ignore_keys(void *arg, struct bytes from, struct bytes until)
{
	(void)arg, (void)from, (void)until;
}

/* A store of an earlier version, of one group: it is whole, or all of it counts as lost. */
static bool is_sound(const char *path, const struct manifest_run *run)
{
	struct run *r = run_open_old(path, run_space(run->low), true);
	bool sound = r != NULL && run_check(r, ignore_keys, NULL) == 0;

	run_close(r);
	return sound;
}

static int rewrite_run(struct rewrite *m, const char *path)
{
	char *new = mem_fmt("%s-new", path);
	int r;

	log_warn("%s is damaged; keeping its sound blocks", path);
	unlink(new);
	r = run_salvage(m->saved->dir, path, new, m->run, file_keys_of(m->keys, m->run->number), add_gap, m);
	if (r == 0)
		r = file_sync(new);
	/* The gaps are saved first, because the new run does not show that rows are missing. */
	if (r == 0)
		r = save_gaps(m->saved->dir, m->keys, buf_view(&m->saved->gaps));
	if (r == 0)
		r = rename(new, path);
	if (r != 0)
		log_err("%s: %m", new);
	free(new);
	return r;
}

static bool is_damaged(const char *dir, const char *path, const struct manifest_run *run)
{
	uint64_t size;

	return run_sums_check(path, run->number, 0, ignore, NULL, &size) != RUN_SUMS_OK ||
	       (run->blobs.n > 0 && !run_salvage_has_blobs(dir, path, run->number));
}

static void check_run(void *arg, struct manifest_run *run)
{
	struct rewrite *m = arg;
	char *path = mem_fmt("%s/%s", m->saved->dir, run->file);

	m->run = run;
	if (m->r != 0 || atomic_load(&m->salvage->stop))
		m->r = -1;
	else if (access(path, F_OK) != 0 || (run->old_format && !is_sound(path, run)))
		add_gap(m, BYTES_NONE, BYTES_NONE);
	else if (!run->old_format && is_damaged(m->saved->dir, path, run))
		m->r = rewrite_run(m, path);
	free(path);
	manifest_run_fini(run);
}

static bool load_gaps(struct saved_store *k)
{
	char *path = mem_fmt("%s/" GAPS, k->dir);
	struct buf why = { 0 };
	bool ok = sealed_file_read(path, &k->gaps, &why) >= 0;

	log_unless(ok, &why);
	free(path);
	return ok;
}

static void *check_stores(void *arg)
{
	struct lsm_salvage *l = arg;

	pthread_setname_np(pthread_self(), "ddb-node left");
	for (size_t i = 0; i < l->n; i++) {
		struct rewrite m = { .salvage = l, .saved = &l->saved[i] };
		char *path = mem_fmt("%s/" MANIFEST_FILE, m.saved->dir);
		bool fresh = false;
		struct manifest *manifest = load_gaps(m.saved) ? manifest_open(path, true, &fresh) : NULL;

		m.keys = manifest != NULL ? manifest_keys(manifest) : NULL;
		if (manifest == NULL || fresh || manifest_runs(manifest, check_run, &m) != 0 || m.r != 0)
			atomic_store(&l->stop, true); /* the saved stores cannot be used */
		manifest_close(manifest);
		free(path);
	}
	atomic_store(&l->done, true);
	return NULL;
}

static void start_checking(struct lsm_salvage *l)
{
	/* The loop handles all signals but SIGBUS (sql_sigbus.h). */
	l->started = signals_start_thread(&l->thread, NULL, SIGBUS, check_stores, l);
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

static void on_notified(void *arg)
{
	(void)arg;
}

static bool open_saved(struct lsm *s, struct saved_store *k)
{
	if (k->runs == NULL)
		k->runs = lsm_open(&(struct lsm_options){ .dir = k->dir,
		                                          .look = true,
		                                          .open_max = 16,
		                                          .notify = on_notified,
		                                          .failed = s->o.failed,
		                                          .arg = s->o.arg });
	return k->runs != NULL;
}

/* Is the key in a gap?  *until: the key up to which the answer stays the same. */
static bool is_in_gap(const struct saved_store *k, struct bytes key, struct buf *until)
{
	struct cur c = cur_of(buf_view(&k->gaps));

	while (!c.bad && !cur_done(&c)) {
		struct bytes from = cur_lenbytes(&c), end = cur_lenbytes(&c);
		bool lost = bytes_cmp(from, key) <= 0 && bytes_cmp(key, end) < 0;

		if (lost || (bytes_cmp(key, from) < 0 && bytes_cmp(from, buf_view(until)) < 0))
			buf_set(until, lost ? end : from);
		if (lost)
			return true;
	}
	return false;
}

static void seek_saved(struct lsm_salvage *l, struct saved_store *k, uint64_t group, struct bytes from,
                       struct store_left *out)
{
	struct store store = lsm_store(k->runs);
	const struct lsm_group *of = lsm_group_find(k->runs, group);
	const struct share *share = of->share;
	/* system rows have a space of their own */
	bool system = share != NULL && share->system_space != share->space && bytes_cmp(from, share->low) < 0;
	uint32_t space = system ? share->system_space : of->space;
	struct buf key = { 0 };
	bool lost;

	run_key(&key, space, from);
	run_key(&l->until, space + 1, BYTES_NONE);
	lost = is_in_gap(k, buf_view(&key), &l->until);
	if (run_space(buf_view(&l->until)) == space)
		out->until = run_short_key(buf_view(&l->until));
	else if (system)
		out->until = share->low;
	out->rows = lost ? NULL : store.ops->seek(store.ctx, group, from, BYTES_NONE, false);
	buf_fini(&key);
}

/* Reads the newest saved store that has the group. */
void lsm_salvage_read(void *ctx, uint64_t group, struct bytes from, struct store_left *out)
{
	struct lsm *s = ctx;
	struct lsm_salvage *l = s->salvage;

	*out = (struct store_left){ .rows = NULL };
	if (l != NULL && !l->started)
		start_checking(l);
	if (l == NULL || !atomic_load(&l->done) || atomic_load(&l->stop))
		return;
	for (size_t i = 0; i < l->n; i++) {
		struct store store;

		if (!open_saved(s, &l->saved[i]))
			return;
		store = lsm_store(l->saved[i].runs);
		if (store.ops->meta(store.ctx, group, &out->meta) == 1) {
			seek_saved(l, &l->saved[i], group, from, out);
			return;
		}
	}
}

/* --- opening and closing ------------------------------------------------------------------------------------------ */

static int newest_first(const void *a, const void *b)
{
	const struct saved_store *x = a, *y = b;

	return x->number > y->number ? -1 : x->number < y->number;
}

static bool is_needed(const struct lsm *s)
{
	struct lsm_group *k, *next;

	HASH_ITER(hh, s->groups, k, next)
		if (k->meta.damaged)
			return true;
	return false;
}

void lsm_salvage_open(struct lsm *s)
{
	struct dirent **all = NULL;
	int n = s->o.look ? 0 : scandir(s->dir, &all, is_salvage_entry, NULL);
	bool needed = n > 0 && is_needed(s);
	struct lsm_salvage *l = needed ? mem_new(sizeof *l) : NULL;

	if (needed)
		l->saved = mem_new((size_t)n * sizeof *l->saved);
	for (int i = 0; i < n; i++) {
		char *dir = mem_fmt("%s/%s", s->dir, all[i]->d_name);
		unsigned number = number_of(all[i]->d_name);

		if (needed && number > 0) {
			l->saved[l->n++] = (struct saved_store){ .number = number, .dir = dir };
		} else {
			remove_dir(dir);
			free(dir);
		}
		free(all[i]);
	}
	free(all);
	if (needed && l->n > 0)
		qsort(l->saved, l->n, sizeof *l->saved, newest_first);
	s->salvage = l;
}

void lsm_salvage_close(struct lsm *s)
{
	struct lsm_salvage *l = s->salvage;

	if (l == NULL)
		return;
	atomic_store(&l->stop, true);
	if (l->started)
		pthread_join(l->thread, NULL);
	for (size_t i = 0; i < l->n; i++) {
		lsm_close(l->saved[i].runs);
		buf_fini(&l->saved[i].gaps);
		free(l->saved[i].dir);
	}
	buf_fini(&l->until);
	free(l->saved);
	free(l);
	s->salvage = NULL;
}

/* The loop must not block, so it joins the thread only when that is done. */
void lsm_salvage_tick(struct lsm *s)
{
	struct lsm_salvage *l = s->salvage;

	if (l == NULL || is_needed(s))
		return;
	if (l->started && !atomic_load(&l->done)) {
		atomic_store(&l->stop, true);
		return;
	}
	lsm_salvage_close(s);
	lsm_salvage_open(s); /* deletes the directories */
}
