#include "folder/folder_impl.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "folder/commit.h"
#include "folder/last_commit.h"
#include "folder/folder_listing.h"
#include "format/health_pipe.h"
#include "legacy/legacy_heartbeat.h"
#include "repo/encrypt.h"

#define FIRST_NAMES 8                             /* as a rule, one of them is ddb's own */
#define FIRST_COMMIT_PROGRESS (UINT64_C(1) << 62) /* above the heartbeats of format 1 */

/* --- folders and their states ------------------------------------------------------------------------------------- */

struct folder_set *folder_set_new(void)
{
	struct folder_set *s = mem_new(sizeof *s);

	pthread_mutex_init(&s->lock, NULL);
	return s;
}

void folder_set_free(struct folder_set *s)
{
	if (s == NULL)
		return;
	for (struct folder *f = s->first, *next; f != NULL; f = next) {
		next = f->next;
		folder_release(f->current);
		page_cache_free(f->pages);
		legacy_heads_free(f->heads);
		pthread_mutex_destroy(&f->lock);
		pthread_cond_destroy(&f->committed);
		free(f);
	}
	pthread_mutex_destroy(&s->lock);
	free(s);
}

void folder_set_guard(struct archive *a, const struct folder_guard *guard)
{
	a->folders->guard = guard;
}

struct folder *folder_of(const struct archive *a)
{
	struct folder *f;

	pthread_mutex_lock(&a->folders->lock);
	for (f = a->folders->first; f != NULL && strcmp(f->id, a->id) != 0; f = f->next)
		;
	if (f == NULL) {
		f = mem_new(sizeof *f);
		*f = (struct folder){ .next = a->folders->first,
			              .pages = page_cache_new(),
			              .heads = legacy_heads_new() };
		memcpy(f->id, a->id, sizeof f->id);
		pthread_mutex_init(&f->lock, NULL);
		pthread_cond_init(&f->committed, NULL);
		STAILQ_INIT(&f->waiting);
		a->folders->first = f;
	}
	pthread_mutex_unlock(&a->folders->lock);
	return f;
}

bool folder_is_edited(const struct archive *a)
{
	return a->edit != NULL && strcmp(a->edit->folder->id, a->id) == 0;
}

static struct folder_state *new_state(struct folder *f)
{
	struct folder_state *s = mem_new(sizeof *s);

	s->users = 1;
	s->folder = f;
	return s;
}

struct folder_state *folder_copy(const struct folder_state *s)
{
	struct folder_state *copy = new_state(s->folder);

	copy->manifest = manifest_copy(&s->manifest);
	copy->newest = s->newest;
	copy->key_id = s->key_id;
	copy->legacy = legacy_tables_share(s->legacy);
	return copy;
}

void folder_release(struct folder_state *s)
{
	if (s == NULL || --s->users > 0)
		return;
	manifest_fini(&s->manifest);
	legacy_tables_release(s->legacy);
	free(s);
}

/* NULL: nothing is loaded yet. */
static struct folder_state *share_current(struct folder *f)
{
	struct folder_state *s;

	pthread_mutex_lock(&f->lock);
	s = f->current;
	if (s != NULL)
		s->users++;
	pthread_mutex_unlock(&f->lock);
	return s;
}

uint64_t folder_progress(const struct folder_state *s)
{
	if (s->legacy != NULL)
		return s->is_empty ? 0 : 1 + s->manifest.head.heartbeat.serial % HEARTBEAT_TAKE_OVER;
	return FIRST_COMMIT_PROGRESS + s->manifest.head.serial;
}

uint64_t folder_serial(uint64_t progress)
{
	return progress > FIRST_COMMIT_PROGRESS ? progress - FIRST_COMMIT_PROGRESS : 0;
}

/* An earlier commit can replace the current one only if no other thread has changed that since it was asked for. */
void folder_install(struct folder_state *s, const struct folder_state *began)
{
	struct folder *f = s->folder;

	pthread_mutex_lock(&f->lock);
	if (!f->is_pinned &&
	    (f->current == NULL || f->current == began || folder_progress(s) >= folder_progress(f->current))) {
		s->users++;
		folder_release(f->current);
		f->current = s;
	}
	pthread_mutex_unlock(&f->lock);
}

/* --- loading ------------------------------------------------------------------------------------------------------ */

static enum repo_result open_commit(struct archive *a, uint64_t serial, struct bytes stored, struct folder_state *s)
{
	s->key_id = encrypt_id_of(stored);
	s->stored_bytes = stored.n;
	if (s->key_id == KEYRING_NONE && strcmp(a->id, a->timeline) == 0)
		repo_assume_plain(a->repo); /* `ddb-archive key` would have encrypted the manifest */
	return commit_open(a, serial, stored, &s->manifest);
}

/* Load the newest intact commit before `below`.  REPO_ABSENT: there is none. */
static enum repo_result load_older(struct archive *a, uint64_t below, struct folder_state *s)
{
	struct commit_listing all;
	struct buf stored = { 0 };
	enum repo_result listed = commit_list(a, true, &all), r = REPO_ABSENT;

	for (size_t i = 0; listed == REPO_OK && i < all.n && (r == REPO_ABSENT || r == REPO_DAMAGED); i++)
		if (all.v[i].serial < below && (r = commit_get(a, all.v[i].serial, &stored)) == REPO_OK)
			r = open_commit(a, all.v[i].serial, buf_view(&stored), s);
	buf_fini(&stored);
	free(all.v);
	return listed != REPO_OK ? listed : r == REPO_DAMAGED ? REPO_ABSENT : r;
}

/* Another timeline has got a key that this host lacks.  Its backups from before that may still be readable. */
static bool load_last_plain(struct archive *a, struct folder_state *s)
{
	struct buf stored = { 0 };
	uint64_t serial;

	s->lacks_key = commit_last_plain(a, &serial) == REPO_OK && serial > 0 &&
	               commit_get(a, serial, &stored) == REPO_OK &&
	               open_commit(a, serial, buf_view(&stored), s) == REPO_OK &&
	               (s->manifest.pages > 0 || row_list_seek(&s->manifest.changes, "t/") < s->manifest.changes.n);
	buf_fini(&stored);
	return s->lacks_key;
}

static bool load_own_copy(struct archive *a, uint64_t serial, struct folder_state *s)
{
	struct buf stored = { 0 };
	bool is_loaded = folder_serial(last_commit_load(a, &stored)) == serial &&
	                 open_commit(a, serial, buf_view(&stored), s) == REPO_OK;

	buf_fini(&stored);
	return is_loaded;
}

/*
 * stored: the home's copy of this commit, or empty.  If the commit is damaged, the home's copy stands in for it, or
 * else an older commit.  The heartbeat must still be that of the newest, because a rival may have written it.
 */
static enum repo_result load_newest(struct archive *a, uint64_t serial, struct buf *stored, struct folder_state *s)
{
	enum repo_result r = stored->n > 0 ? REPO_OK : commit_get(a, serial, stored), older;
	struct commit_listing again;

	s->newest = serial;
	if (r == REPO_OK)
		r = open_commit(a, serial, buf_view(stored), s);
	if (r == REPO_NO_KEY && strcmp(a->id, a->timeline) != 0) {
		if (!load_last_plain(a, s)) {
			manifest_fini(&s->manifest);
			return open_commit(a, serial, buf_view(stored), s); /* says which key is missing */
		}
		s->manifest.head.heartbeat = commit_heartbeat(buf_view(stored));
		return REPO_OK;
	}
	if (r != REPO_DAMAGED && r != REPO_ABSENT)
		return r;
	/* The listing may be old, because the process has stood still.  prune may even have deleted the commit. */
	if ((older = commit_list(a, false, &again)) == REPO_OK && again.n > 0)
		s->newest = again.v[0].serial;
	free(again.v);
	if (older != REPO_OK)
		return older;
	if (s->newest != serial) {
		buf_clear(stored);
		return load_newest(a, s->newest, stored, s);
	}
	if (load_own_copy(a, serial, s))
		return REPO_OK;
	log_warn("%s; using an earlier commit of the manifest", repo_why(a->repo));
	older = load_older(a, serial, s);
	if (r == REPO_DAMAGED)
		s->manifest.head.heartbeat = commit_heartbeat(buf_view(stored));
	if (older != REPO_ABSENT)
		return older;
	return repo_fail(a->repo, r == REPO_DAMAGED ? r : REPO_UNAVAILABLE, "no commit of the manifest can be read");
}

/* The folder has no commit. */
static enum repo_result load_legacy(struct archive *a, struct legacy_tables *tables, struct folder_state *s)
{
	struct heartbeat *h = &s->manifest.head.heartbeat;
	enum repo_result r = legacy_heartbeat_newest(a, h);

	if (r == REPO_NO_KEY && strcmp(a->id, a->timeline) != 0) /* a predecessor's older objects may have other keys */
		r = REPO_OK;
	if (r == REPO_OK && h->serial == LEGACY_HEARTBEAT_CONVERTED) {
		log_warn("the archive folder %s has lost its manifest, which was in %s/" COMMIT_DIR, a->id, a->id);
		*h = (struct heartbeat){ .serial = 0 };
		return REPO_OK;
	}
	MEM_PUSH(s->manifest.page, s->manifest.pages, (struct manifest_page){ mem_str(""), .name = mem_str("") });
	s->legacy = tables != NULL ? legacy_tables_share(tables) : legacy_tables_new();
	return r == REPO_OK && h->serial == 0 ? legacy_is_empty(a, &s->is_empty) : r;
}

static bool is_listed(const struct commit_listed *listed, uint64_t progress, uint64_t bytes)
{
	return progress == FIRST_COMMIT_PROGRESS + listed->serial && bytes == listed->bytes;
}

/*
 * Has the folder lost the home's last commit?  own: its heartbeat.  An archive that was begun anew may have more
 * commits than the lost one, but it has another series of heartbeats.  The first commit of a series does not count,
 * because it has no contents, and two writers may each have begun one.
 */
static bool has_lost(const struct folder_state *found, uint64_t progress, const struct heartbeat *own)
{
	const struct heartbeat *h = &found->manifest.head.heartbeat;
	bool is_replaced = own->serial > 1 && own->series != 0 && h->series != 0 && own->series != h->series;

	return h->serial < HEARTBEAT_TAKE_OVER && (folder_progress(found) < progress || is_replaced);
}

/* The home's copy is read before the listing, so the repository must have at least as much. */
enum repo_result folder_look(struct archive *a, bool keeps_tables)
{
	struct folder *f = folder_of(a);
	struct folder_state *began = share_current(f), *s = NULL;
	struct buf stored = { 0 };
	uint64_t began_ms = clock_ms(), progress = last_commit_load(a, &stored);
	const struct heartbeat own = commit_heartbeat(buf_view(&stored));
	struct commit_listing l;
	enum repo_result r = commit_list(a, false, &l);

	if (r == REPO_OK && l.n == 0) {
		r = load_legacy(a, keeps_tables && began != NULL ? began->legacy : NULL, s = new_state(f));
	} else if (r == REPO_OK && (began == NULL || !is_listed(l.v, folder_progress(began), began->stored_bytes))) {
		if (!is_listed(l.v, progress, stored.n))
			buf_clear(&stored);
		r = load_newest(a, l.v[0].serial, &stored, s = new_state(f));
	}
	if (r == REPO_OK) {
		struct folder_state *found = s != NULL ? s : began;

		if (has_lost(found, progress, &own))
			last_commit_give_notice(a);
		folder_install(found, began);
		f->listed_ms = began_ms;
	}
	folder_release(s);
	folder_release(began);
	buf_fini(&stored);
	free(l.v);
	return r;
}

int folder_failed(const struct archive *a, enum repo_result r)
{
	if (r != REPO_ABSENT && r != REPO_DAMAGED)
		return archive_failed(a, FOLDER_MANIFEST, r);
	if (strcmp(a->id, a->timeline) == 0)
		health_pipe_send(HEALTH_PIPE_DAMAGE, repo_why(a->repo));
	return archive_error(a, DDB_EXIT_IO, "the manifest of the archive %s cannot be read: %s", a->id,
	                     repo_why(a->repo));
}

enum repo_result folder_acquire(struct archive *a, struct folder_state **out)
{
	enum repo_result r = REPO_OK;

	if (folder_is_edited(a)) {
		*out = a->edit;
		a->edit->users++;
	} else if ((*out = share_current(folder_of(a))) == NULL && (r = folder_look(a, true)) == REPO_OK) {
		*out = share_current(folder_of(a));
	}
	return r;
}

int folder_info(struct archive *a, struct folder_info *out)
{
	struct folder_state *s;
	enum repo_result r = folder_acquire(a, &s);

	*out = (struct folder_info){ .newest = 0 };
	if (r != REPO_OK)
		return folder_failed(a, r);
	*out = (struct folder_info){ s->manifest.head, s->newest, s->key_id, s->legacy != NULL, s->lacks_key };
	folder_release(s);
	return 0;
}

enum repo_result folder_try_refresh(struct archive *a)
{
	return folder_look(a, false);
}

int folder_refresh(struct archive *a)
{
	enum repo_result r = folder_try_refresh(a);

	return r == REPO_OK ? 0 : folder_failed(a, r);
}

/* While a cluster runs, each of its commits has another heartbeat. */
int folder_refresh_to(struct archive *a, const struct heartbeat *last)
{
	struct folder_state *began = share_current(folder_of(a)), *s = new_state(folder_of(a));
	bool found = began != NULL && began->legacy == NULL && heartbeat_equals(&began->manifest.head.heartbeat, last);
	struct buf stored = { 0 };
	uint64_t progress = found ? 0 : last_commit_load(a, &stored);

	s->newest = folder_serial(progress);
	if (stored.n > 0 && open_commit(a, s->newest, buf_view(&stored), s) == REPO_OK &&
	    (found = heartbeat_equals(&s->manifest.head.heartbeat, last)))
		folder_install(s, NULL);
	folder_release(s);
	folder_release(began);
	buf_fini(&stored);
	return found ? 0 : folder_refresh(a);
}

void folder_save_pages(const struct archive *a)
{
	struct folder_state *s = share_current(folder_of(a));
	struct buf pages = { 0 };

	if (s != NULL && a->dir == NULL) {
		page_cache_encode(s->folder->pages, &s->manifest, &pages);
		last_commit_save_pages(a, buf_view(&pages));
	}
	buf_fini(&pages);
	folder_release(s);
}

/* A page has a unique name and never changes, so a copy cannot be outdated. */
void folder_load_pages(const struct archive *a)
{
	struct buf pages = { 0 };

	last_commit_load_pages(a, &pages);
	page_cache_decode(folder_of(a)->pages, buf_view(&pages));
	buf_fini(&pages);
}

int folder_pin(struct archive *a, uint64_t serial)
{
	struct folder *f = folder_of(a);
	struct folder_state *now, *s;
	enum repo_result r;

	if (serial == 0 && !f->is_pinned)
		return 0;
	f->is_pinned = false;
	if (serial == 0)
		return folder_refresh(a);
	if ((r = folder_acquire(a, &now)) != REPO_OK)
		return folder_failed(a, r);
	s = new_state(f);
	s->newest = now->newest;
	if (now->manifest.head.serial != serial && (r = load_older(a, serial + 1, s)) == REPO_OK)
		folder_install(s, now);
	f->is_pinned = true;
	folder_release(now);
	folder_release(s);
	return r == REPO_OK ? 0 : r == REPO_ABSENT ? DDB_EXIT_NEGATIVE : folder_failed(a, r);
}

bool folder_has_pages(const struct archive *a, const struct row_list *objects)
{
	struct folder_state *s = share_current(folder_of(a));
	bool has = true;

	for (size_t i = 0; i < s->manifest.pages && has; i++) {
		has = false;
		for (unsigned copy = 0; copy < PAGE_COPIES; copy++) {
			char *name = page_name(&s->manifest.page[i], copy);

			has |= row_list_find(objects, name, NULL);
			free(name);
		}
	}
	folder_release(s);
	return has;
}

struct own_search {
	size_t skip; /* FOLDER/ */
	bool *found;
};

static bool find_own_name(void *arg, const char *name, uint64_t bytes)
{
	const struct own_search *s = arg;

	(void)bytes;
	*s->found = folder_listing_is_own(name + s->skip);
	return !*s->found;
}

int folder_exists(const struct archive *a, bool *exists)
{
	char *prefix = mem_fmt("%s/", a->id);
	enum repo_result r;

	*exists = false;
	r = repo_list_first(a->repo, prefix, FIRST_NAMES, find_own_name,
	                    &(struct own_search){ strlen(prefix), exists });
	free(prefix);
	return r == REPO_OK ? 0 : archive_failed(a, a->id, r);
}

static enum repo_result heartbeat_without_key(struct archive *a, struct heartbeat *out)
{
	struct commit_listing l;
	struct buf stored = { 0 };
	enum repo_result r = commit_list(a, false, &l);

	if (r == REPO_OK && l.n == 0)
		r = legacy_heartbeat_newest(a, out);
	else if (r == REPO_OK && (r = commit_get(a, l.v[0].serial, &stored)) == REPO_OK)
		*out = commit_heartbeat(buf_view(&stored));
	buf_fini(&stored);
	free(l.v);
	return r;
}

enum repo_result folder_heartbeat(struct archive *a, struct heartbeat *out)
{
	struct folder_state *s;
	enum repo_result r = folder_look(a, true);

	*out = (struct heartbeat){ .serial = 0 };
	if (r == REPO_NO_KEY || r == REPO_DAMAGED)
		return heartbeat_without_key(a, out);
	if (r == REPO_OK && (r = folder_acquire(a, &s)) == REPO_OK) {
		*out = s->manifest.head.heartbeat;
		folder_release(s);
	}
	return r;
}
