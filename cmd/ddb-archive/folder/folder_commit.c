/*
 * A commit is optimistic.  The writer applies its edits to a copy of the newest manifest, say number 41, and puts the
 * result as commit 42, on condition that no such object exists.  If another writer was faster, it reads that one's
 * commit, and applies its edits again.
 *
 * Two things keep writers from wasting attempts; neither is needed for correctness.  The threads of a process queue
 * their edits, and one of them commits all that are waiting.  The processes of a home take turns by a lock file.
 */
#include "folder/folder_impl.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/wait.h"
#include "crypto/keyring.h"
#include "folder/branch.h"
#include "folder/commit.h"
#include "folder/last_commit.h"
#include "legacy/legacy_heartbeat.h"
#include "proto/format_level.h"
#include "repo/encrypt.h"

#define ATTEMPTS_MAX 100 /* each is wasted only if another writer has made progress */
#define RECENT_MS 1000   /* a manifest that was listed so recently is probably still the newest */
#define TURN_MS 10000    /* a process that holds the lock for longer may hang */
#define URGENT_MS 3000   /* the same while a client waits */
#define QUEUE_MS 20000
#define JITTER_MS 20 /* for each lost attempt */

struct folder_edit {
	int (*edit)(struct archive *a, void *arg);
	void *arg;
	const struct archive *caller;
	int code;
	bool is_done;
	STAILQ_ENTRY(folder_edit) next;
};

struct committing {
	struct archive *a;
	struct folder_edits edits;
	struct folder_attempt attempt;
	int turn;        /* the lock file, or -1 */
	bool overwrites; /* in format 1: the edits have seen the object that was in their way */
	bool is_done;
};

/* --- edits -------------------------------------------------------------------------------------------------------- */

void folder_set_swept(struct archive *a, uint64_t serial)
{
	assert(folder_is_edited(a));
	a->edit->has_new_head |= serial > a->edit->manifest.head.swept;
	a->edit->manifest.head.swept = MAX(a->edit->manifest.head.swept, serial);
}

void folder_take_over(struct archive *a)
{
	struct heartbeat *h = &a->edit->manifest.head.heartbeat;

	assert(folder_is_edited(a));
	*h = (struct heartbeat){ .serial = MAX(h->serial + 1, HEARTBEAT_TAKE_OVER) };
	memcpy(h->successor, a->timeline, sizeof h->successor);
	a->edit->has_new_head = true;
}

void folder_renew(struct archive *a, unsigned how)
{
	assert(folder_is_edited(a));
	a->edit->renewal |= how;
}

void folder_set_key(struct archive *a, uint64_t key_id)
{
	folder_renew(a, FOLDER_NEW_PAGES);
	a->edit->key_id = key_id;
}

/* Run all edits on *next.  Returns true if the result is to be stored. */
static bool run_edits(struct committing *c, struct folder_state **next)
{
	struct folder_edit *e;
	bool is_wanted = false;

	STAILQ_FOREACH(e, &c->edits, next) {
		struct archive view = *c->a;

		view.why = e->caller->why;
		view.edit = folder_copy(*next);
		e->code = e->edit != NULL ? e->edit(&view, e->arg) : 0;
		if (e->code != 0) {
			folder_release(view.edit);
			continue;
		}
		view.edit->renewal |= (*next)->renewal;
		view.edit->manifest.changed_bytes += (*next)->manifest.changed_bytes;
		is_wanted |= e->edit == NULL || view.edit->has_new_head;
		folder_release(*next);
		*next = view.edit;
	}
	return is_wanted || (*next)->renewal != 0 || (*next)->manifest.changed_bytes > 0;
}

/* --- storing ------------------------------------------------------------------------------------------------------ */

/*
 * Give next its number, its key and its pages.  A manifest keeps its key until an edit says otherwise, so that a
 * recovery kit which could open it goes on doing so.  If a page cannot be read, its changes just stay in the commit.
 */
static enum repo_result prepare(struct archive *a, struct folder_state *next)
{
	struct page_reader pages = { a, next->folder->pages, .skips_lost = (next->renewal & FOLDER_DROP_LOST) != 0 };
	struct manifest *m = &next->manifest;
	enum repo_result r = repo_reload_keys(a->repo);
	bool all = next->renewal != 0;

	if (next->key_id == KEYRING_NONE || (next->renewal & FOLDER_NEW_KEY) != 0) {
		all |= next->key_id != repo_key(a->repo);
		next->key_id = repo_key(a->repo);
	}
	branch_number_commit(m, next->newest, folder_serial(last_commit_lost_progress(a)));
	next->newest = m->head.serial;
	m->head.time = clock_wall_us();
	if (r == REPO_OK && (manifest_weigh(m) || (all && m->pages > 0)))
		r = (enum repo_result)manifest_compact(m, &(struct manifest_source){ page_read, &pages }, all);
	page_reader_fini(&pages);
	if (r != REPO_OK && next->renewal != 0)
		return r;
	return page_store_new(a, next->folder->pages, m, next->key_id);
}

/*
 * The put alone proves nothing, because prune may have deleted a commit of that name.  It leaves the newest ones
 * alone, so the commit is valid if it is among those.  REPO_EXISTS: another writer was faster.
 */
static enum repo_result confirm(struct archive *a, uint64_t serial)
{
	struct commit_listing l;
	enum repo_result r = commit_list(a, false, &l);

	if (r == REPO_OK && (l.n == 0 || l.v[0].serial < serial))
		r = repo_fail(a->repo, REPO_UNAVAILABLE,
		              "the storage does not list a commit that it has just accepted");
	else if (r == REPO_OK && l.v[0].serial - serial >= COMMIT_KEPT)
		r = REPO_EXISTS;
	else if (r == REPO_OK && l.n == 1 && serial > 1) /* its base has vanished a moment ago */
		last_commit_give_notice(a);
	free(l.v);
	return r;
}

static enum repo_result store_commit(struct archive *a, struct folder_state *next)
{
	char *name = commit_name(a, next->newest);
	struct buf stored = { 0 };
	enum repo_result r = commit_make(a, &next->manifest, next->key_id, &stored);

	if (r == REPO_OK)
		r = repo_put_stored(a->repo, name, buf_view(&stored), REPO_IF_ABSENT);
	fault_hit("commit.stored");
	if (r == REPO_OK)
		r = confirm(a, next->newest);
	if (r == REPO_OK) {
		next->key_id = encrypt_id_of(buf_view(&stored));
		next->stored_bytes = stored.n;
		last_commit_save(a, folder_progress(next), buf_view(&stored));
	}
	buf_fini(&stored);
	free(name);
	return r;
}

static enum repo_result store_legacy(struct committing *c, const struct folder_state *base, struct folder_state *next)
{
	const struct heartbeat *h = &next->manifest.head.heartbeat;
	enum repo_result r = REPO_OK;

	if (!heartbeat_equals(h, &base->manifest.head.heartbeat) && (r = legacy_heartbeat_store(c->a, h)) != REPO_OK)
		return r;
	/* Without heartbeats, deleting the last record would leave an empty folder, which counts as vanished. */
	if (h->serial == 0 && base->is_empty && next->manifest.changes.n > 0)
		manifest_put(&next->manifest, &(struct manifest_row){ .key = "state/begun", .head = ITEM_EMPTY });
	r = legacy_store(c->a, next->legacy, next->folder->heads, &next->manifest.changes, &c->overwrites);
	next->is_empty = base->is_empty && h->serial == 0 && next->manifest.changes.n == 0;
	row_list_fini(&next->manifest.changes);
	if (r == REPO_OK)
		last_commit_save(c->a, folder_progress(next), BYTES_NONE);
	return r;
}

/* --- attempts ----------------------------------------------------------------------------------------------------- */

static bool wants_manifest(struct archive *a)
{
	const struct folder_guard *guard = a->folders->guard;

	return a->cluster.level >= FORMAT_LEVEL_MANIFEST ||
	       (guard != NULL && !guard->is_stopped(a) && archive_reach_level(a, FORMAT_LEVEL_MANIFEST));
}

/* The manifest that has the same contents as base, without any edit. */
static enum repo_result begin_next(struct archive *a, const struct folder_state *base, bool converts,
                                   struct folder_state **next)
{
	enum repo_result r;

	*next = folder_copy(base);
	if (!converts)
		return REPO_OK;
	manifest_fini(&(*next)->manifest);
	(*next)->manifest.head.heartbeat = base->manifest.head.heartbeat;
	legacy_tables_release((*next)->legacy);
	(*next)->legacy = NULL;
	r = legacy_convert(a, base->folder->heads, &(*next)->manifest.changes);
	return r == REPO_OK ? legacy_choose_key(a, &(*next)->manifest.changes, &(*next)->key_id) : r;
}

/*
 * The lock file has the value of the heartbeat that a process of this home has drawn and is storing, or 0.  Only the
 * process that has drawn a heartbeat stores changes with it.  So while the value is there, all acknowledged changes are
 * in the commit before, and a reader that has that one need not ask the bucket.  A value must not stay after its commit
 * has returned, so the file is emptied if it cannot be written.
 */
static void note_storing(const struct committing *c, uint64_t value)
{
	if (c->turn >= 0 && pwrite(c->turn, &value, sizeof value, 0) < 0 && ftruncate(c->turn, 0) != 0)
		log_warn("cannot write the lock file for the archive's manifest: %m");
}

bool folder_is_storing(const struct archive *a, const struct heartbeat *h)
{
	int fd = archive_lock_file(a, "commit", a->id);
	uint64_t value;
	bool is = fd >= 0 && read(fd, &value, sizeof value) == sizeof value && value == h->value;

	if (fd >= 0)
		close(fd);
	return is;
}

static enum repo_result ask_guard(struct committing *c, const struct folder_state *base, struct folder_state *next)
{
	const struct folder_guard *guard = c->a->folders->guard;
	enum repo_result r;

	c->attempt.base = base->manifest.head.heartbeat;
	c->attempt.is_empty = base->is_empty;
	c->attempt.next = next->manifest.head.heartbeat;
	c->attempt.verdict = FOLDER_COMMIT;
	r = guard != NULL ? guard->ask(c->a, &c->attempt) : REPO_OK;
	next->manifest.head.heartbeat = c->attempt.next;
	if (r == REPO_OK && c->attempt.drawn != 0 && c->attempt.drawn == c->attempt.next.value)
		note_storing(c, c->attempt.drawn);
	return r == REPO_OK && c->attempt.verdict == FOLDER_LOOK_AGAIN ? REPO_EXISTS : r;
}

/*
 * The guard may want a commit without the edits.  The end of a branch has none either, because it takes the name of a
 * lost commit, and is overwritten when that is put back.  A conversion is stored as it is, because it changes nothing.
 */
static enum repo_result discard_edits(struct archive *a, const struct folder_state *base, struct folder_state **next)
{
	struct heartbeat h = (*next)->manifest.head.heartbeat;

	if (base->legacy != NULL && (*next)->legacy == NULL)
		return REPO_OK;
	folder_release(*next);
	*next = folder_copy(base);
	(*next)->manifest.head.heartbeat = h;
	return base->legacy != NULL ? REPO_OK : prepare(a, *next);
}

/*
 * Store one commit on top of base, and set c->is_done if it has the edits.  REPO_EXISTS: base may be outdated.
 *
 * A writer of format 1 asks for the format level again when it has stored its rows.  If the level is still lower, any
 * conversion begins later, and sees these rows.  Otherwise it repeats its edits, now on the manifest.
 */
static enum repo_result attempt_commit(struct committing *c, struct folder_state *base)
{
	bool converts = base->legacy != NULL && wants_manifest(c->a);
	bool has_edits = !converts || strcmp(c->a->id, c->a->timeline) != 0; /* a take-over converts in passing */
	struct folder_state *next;
	enum repo_result r = begin_next(c->a, base, converts, &next);

	if (r == REPO_OK && has_edits && !run_edits(c, &next)) {
		folder_release(next);
		c->is_done = true;
		return REPO_OK;
	}
	if (r == REPO_OK && next->legacy == NULL)
		r = prepare(c->a, next);
	if (r == REPO_OK)
		r = ask_guard(c, base, next);
	if (r == REPO_OK && (c->attempt.verdict == FOLDER_COMMIT_EMPTY || next->manifest.head.next > 0)) {
		has_edits = false;
		r = discard_edits(c->a, base, &next);
	}
	if (r == REPO_OK)
		r = next->legacy != NULL ? store_legacy(c, base, next) : store_commit(c->a, next);
	if (r == REPO_OK) {
		if (converts && !base->is_empty)
			legacy_heartbeat_mark_converted(c->a);
		folder_install(next, base);
		c->is_done = has_edits && (next->legacy == NULL || !wants_manifest(c->a));
	}
	folder_release(next);
	return r;
}

/* A folder whose key is missing may be a rival's.  The guard then begins a new timeline, which needs no such key. */
static enum repo_result look(struct committing *c)
{
	const struct folder_guard *guard = c->a->folders->guard;
	enum repo_result r = folder_look(c->a, true), owned;

	if ((r != REPO_NO_KEY && r != REPO_DAMAGED) || guard == NULL)
		return r;
	owned = guard->check(c->a);
	return owned != REPO_OK ? owned : folder_look(c->a, true);
}

static enum repo_result commit_edits(struct committing *c)
{
	enum repo_result r = clock_ms() - folder_of(c->a)->listed_ms < RECENT_MS ? REPO_OK : REPO_EXISTS;

	for (unsigned i = 0; i < ATTEMPTS_MAX && !c->is_done; i++) {
		struct folder_state *base;

		if (r == REPO_EXISTS) {
			wait_sleep_ms(i > 1 ? wait_jitter(i * JITTER_MS) : 0);
			r = look(c);
		}
		if (r != REPO_OK || (r = folder_acquire(c->a, &base)) != REPO_OK)
			return r;
		r = base->lacks_key
		            ? repo_fail(c->a->repo, REPO_NO_KEY,
		                        "the archive %s has been encrypted with a key that this host does not have; "
		                        "`ddb kit load` adds the keys of a recovery kit",
		                        c->a->id)
		            : attempt_commit(c, base);
		folder_release(base);
	}
	if (c->is_done || (r != REPO_OK && r != REPO_EXISTS))
		return r;
	return repo_fail(c->a->repo, REPO_UNAVAILABLE, "other processes keep changing the manifest; try again");
}

/* --- turns -------------------------------------------------------------------------------------------------------- */

/* Returns a descriptor to close, or -1.  If the process had to wait, its manifest is probably outdated. */
static int await_lock(struct archive *a, struct folder *f, const char *kind, struct wait w)
{
	int fd = a->home != NULL ? archive_lock_file(a, kind, a->id) : -1;

	while (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK && wait_more(&w))
		f->listed_ms = clock_ms() - RECENT_MS;
	return fd;
}

/*
 * Dozens of jobs may want a turn, while a client waits for the agent's commit.  So the jobs first queue at a second
 * lock, which admits one of them at a time.  The agent skips that queue, and polls more often than its only rival.
 */
static int take_turn(struct archive *a, struct folder *f)
{
	int queue, turn;

	if (a->is_urgent)
		return await_lock(a, f, "commit", wait_begin(URGENT_MS, WAIT_EVERY(1)));
	queue = await_lock(a, f, "commit-queue", wait_begin(QUEUE_MS, WAIT_LOCAL));
	turn = await_lock(a, f, "commit", wait_begin(TURN_MS, WAIT_LOCAL));
	if (queue >= 0)
		close(queue);
	return turn;
}

/* Called with f->lock, which is released meanwhile. */
static void commit_waiting(struct archive *a, struct folder *f)
{
	struct committing c = { .a = a, .edits = STAILQ_HEAD_INITIALIZER(c.edits) };
	struct folder_edit *e;
	enum repo_result r;
	int code;

	f->is_committing = true;
	pthread_mutex_unlock(&f->lock);
	c.turn = take_turn(a, f);
	pthread_mutex_lock(&f->lock);
	STAILQ_CONCAT(&c.edits, &f->waiting);
	pthread_mutex_unlock(&f->lock);

	r = commit_edits(&c);
	code = r == REPO_OK ? 0 : archive_failed(a, FOLDER_MANIFEST, r);
	f->is_full = r == REPO_FULL;
	note_storing(&c, 0); /* also the value of a process that has died */
	if (c.turn >= 0)
		close(c.turn);

	pthread_mutex_lock(&f->lock);
	STAILQ_FOREACH(e, &c.edits, next) {
		if (code != 0 && e->caller->why != a->why)
			archive_pass_why(e->caller, a->why);
		e->code = code != 0 ? code : e->code;
		e->is_done = true;
	}
	f->is_committing = false;
	pthread_cond_broadcast(&f->committed);
}

int folder_commit(struct archive *a, int (*edit)(struct archive *a, void *arg), void *arg)
{
	struct folder_edit e = { .edit = edit, .arg = arg, .caller = a };
	struct folder *f = folder_of(a);

	if (folder_is_edited(a))
		return edit != NULL ? edit(a, arg) : 0;
	pthread_mutex_lock(&f->lock);
	assert(!f->is_pinned);
	STAILQ_INSERT_TAIL(&f->waiting, &e, next);
	while (!e.is_done)
		if (f->is_committing)
			pthread_cond_wait(&f->committed, &f->lock);
		else
			commit_waiting(a, f);
	pthread_mutex_unlock(&f->lock);
	return e.code;
}

bool folder_is_full(struct archive *a)
{
	return folder_of(a)->is_full;
}
