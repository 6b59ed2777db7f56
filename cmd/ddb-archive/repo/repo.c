#include "repo/repo.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "repo/repo_impl.h"

#define PUT_TRIES_MAX 3
#define FOR_GOOD_MS (UINT64_MAX / 2)

/* Are the length and all characters allowed in a name? */
static bool is_text(const char *s, bool any)
{
	for (const char *c = s; *c != '\0' && !any; c++)
		if ((unsigned char)*c < ' ' || *c == 0x7f)
			return false;
	return strlen(s) <= REPO_NAME_BYTES_MAX && bytes_utf8(bytes_str(s));
}

/* Is the name valid as a relative path in a directory? */
static bool is_path(const char *name, bool any)
{
	if (!is_text(name, any))
		return false;
	for (;;) {
		struct bytes part = { (const uint8_t *)name, strcspn(name, "/") };

		if (part.n == 0 || part.n > REPO_PART_BYTES_MAX || bytes_is(part, ".") || bytes_is(part, "..") ||
		    (!any && bytes_is(part, "_tmp")))
			return false;
		if (name[part.n] == '\0')
			return true;
		name += part.n + 1;
	}
}

bool repo_is_name(const char *name)
{
	return is_path(name, false);
}

static bool is_flat(const struct repo *r)
{
	return r->any_name && r->kind == &repo_s3;
}

bool repo_accepts_name(const struct repo *r, const char *name)
{
	if (!r->any_name && (name[0] == '.' || strstr(name, "/.") != NULL))
		return false;
	return is_flat(r) ? name[0] != '\0' && is_text(name, true) : is_path(name, r->any_name);
}

bool repo_accepts_prefix(const struct repo *r, const char *prefix)
{
	const char *last = strrchr(prefix, '/');
	char *folder = last != NULL ? mem_copy(prefix, (size_t)(last - prefix)) : NULL;
	bool fine = (folder == NULL || is_flat(r) || repo_accepts_name(r, folder)) && is_text(prefix, r->any_name);

	free(folder);
	return fine;
}

enum repo_result repo_fail(struct repo *r, enum repo_result result, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(r->why, sizeof r->why, fmt, ap);
	va_end(ap);
	return result;
}

static struct repo_shared *shared_new(const struct repo_options *o)
{
	struct repo_shared *s = mem_new(sizeof *s);

	*s = (struct repo_shared){
		.fence = mem_str_or_null(o->fence),
		.folder = mem_str_or_null(o->folder),
		.key_file = mem_str_or_null(o->key_file),
		.plain_unless = mem_str_or_null(o->plain_unless),
		.is_fork = o->is_fork,
		.key_optional = o->key_optional,
		.unfenced = { PTHREAD_MUTEX_INITIALIZER, .until_ms = o->fence != NULL ? 0 : FOR_GOOD_MS },
		.unencrypted = { PTHREAD_MUTEX_INITIALIZER, .until_ms = o->folder != NULL ? 0 : FOR_GOOD_MS },
		.server_tested = { PTHREAD_MUTEX_INITIALIZER, .until_ms = 0 },
		.full_as = REPO_FAILED,
		.lock = PTHREAD_MUTEX_INITIALIZER,
	};
	return s;
}

struct repo *repo_open(const struct repo_options *o, struct buf *why)
{
	const struct repo_kind *kind = bytes_starts(bytes_str(o->url), bytes_str(repo_s3.scheme)) ? &repo_s3
	                                                                                          : &repo_dir;
	struct repo *r = NULL;

	if (bytes_starts(bytes_str(o->url), bytes_str(kind->scheme)))
		r = kind->open(o, o->url + strlen(kind->scheme), why);
	else
		buf_fmt(why, "%.200s: a repository is dir:PATH or s3://BUCKET[/PREFIX]", o->url);
	if (r == NULL)
		return NULL;
	r->kind = kind;
	r->any_name = o->any_name;
	r->uses_write_lock = o->write_lock != NULL;
	r->shared = shared_new(o);
	write_lock_init(&r->shared->write_lock, o, r->server);
	if (repo_reload_keys(r) == REPO_OK)
		return r;
	buf_str(why, r->why);
	repo_close(r);
	return NULL;
}

void repo_close(struct repo *r)
{
	if (r == NULL)
		return;
	for (struct repo *idle = r->shared->idle, *next; idle != NULL; idle = next) {
		next = idle->next_idle;
		r->kind->close(idle);
	}
	encrypt_close(r->keys);
	write_lock_fini(&r->shared->write_lock);
	free(r->shared->fence);
	free(r->shared->folder);
	free(r->shared->key_file);
	free(r->shared->plain_unless);
	free(r->shared);
	r->kind->close(r);
}

struct repo *repo_borrow(const struct repo *r)
{
	struct repo_shared *s = r->shared;
	struct repo *b;

	pthread_mutex_lock(&s->lock);
	b = s->idle;
	if (b != NULL)
		s->idle = b->next_idle;
	pthread_mutex_unlock(&s->lock);
	if (b == NULL)
		b = r->kind->copy(r);
	*b = *r;
	encrypt_share(b->keys);
	return b;
}

void repo_give_back(struct repo *borrowed)
{
	struct repo_shared *s = borrowed->shared;

	encrypt_close(borrowed->keys);
	pthread_mutex_lock(&s->lock);
	borrowed->next_idle = s->idle;
	s->idle = borrowed;
	pthread_mutex_unlock(&s->lock);
}

void repo_describe(struct repo *r, struct buf *out)
{
	r->kind->about(r, out);
}

const char *repo_why(const struct repo *r)
{
	return r->why;
}

enum repo_result repo_general(const struct repo *r, enum repo_result result)
{
	return result == REPO_COLD ? REPO_REFUSED : result == REPO_FULL ? r->shared->full_as : result;
}

enum repo_result repo_bad_name(struct repo *r, const char *name)
{
	return repo_fail(r, REPO_FAILED, "%.100s: invalid object name", name);
}

/*
 * Call ask, unless it has returned REPO_OK within valid_ms.  Threads that have waited for another's request share its
 * failure, or they would time out one after the other.
 */
static enum repo_result find_out(struct repo *r, struct repo_finding *f, uint64_t valid_ms,
                                 enum repo_result (*ask)(struct repo *r))
{
	uint64_t now_ms = clock_ms(), answers = f->answers;
	enum repo_result result;

	pthread_mutex_lock(&f->asking);
	if (now_ms >= f->until_ms && (f->answers == answers || f->result == REPO_OK)) {
		now_ms = clock_ms();
		f->result = ask(r);
		f->until_ms = f->result == REPO_OK ? now_ms + valid_ms : 0;
		memcpy(f->why, r->why, sizeof f->why);
		f->answers++;
	}
	result = f->result == REPO_OK ? REPO_OK : repo_fail(r, f->result, "%s", f->why);
	pthread_mutex_unlock(&f->asking);
	return result;
}

static enum repo_result get_fence(struct repo *r)
{
	struct buf raw = { 0 };
	enum repo_result result = r->kind->get(r, r->shared->fence, 0, 0, &raw);

	buf_fini(&raw);
	return result;
}

static enum repo_result check_fence(struct repo *r)
{
	enum repo_result result = get_fence(r);

	if (result == REPO_OK)
		return repo_fail(
			r, REPO_REFUSED,
			"`ddb rescue` has replaced this cluster by a new one, which has fenced its archive (%s); "
			"stop this host, because the new cluster gets none of its writes",
			r->shared->fence);
	return result == REPO_ABSENT ? REPO_OK : result;
}

static enum repo_result allow_change(struct repo *r, const char *name)
{
	if (!repo_accepts_name(r, name))
		return repo_bad_name(r, name);
	return find_out(r, &r->shared->unfenced, REPO_FENCE_MS, check_fence);
}

bool repo_is_fenced(struct repo *r)
{
	return r->shared->fence != NULL && get_fence(r) == REPO_OK;
}

/* --- get */

/* Replace what is stored by the plaintext.  is_whole: b has the whole object, and not only its beginning. */
static enum repo_result decrypt(struct repo *r, const char *name, bool is_whole, struct buf *b)
{
	struct buf plain = { .max = b->max };
	uint64_t key = encrypt_id_of(buf_view(b));
	enum encrypt_result result = is_whole ? encrypt_decrypt(r->keys, name, buf_view(b), &plain)
	                                      : encrypt_peek(r->keys, buf_view(b), &plain);

	if (result == ENCRYPT_NONE)
		return REPO_OK;
	buf_fini(b);
	*b = plain;
	if (result == ENCRYPT_NO_KEY)
		return repo_fail(r, REPO_NO_KEY,
		                 "%s is encrypted with the key " KEYRING_ID
		                 "%s; `ddb kit load` adds the keys of a recovery kit",
		                 name, key,
		                 r->keys != NULL ? ", which the key file does not have"
		                                 : ": the archive is encrypted, and there is no key file");
	return result == ENCRYPT_OK ? REPO_OK : repo_fail(r, REPO_DAMAGED, "%s is damaged, or was renamed", name);
}

enum repo_result repo_decrypt(struct repo *r, const char *name, struct bytes stored, struct buf *out)
{
	enum repo_result result = repo_reload_keys(r);

	buf_set(out, result == REPO_OK ? stored : BYTES_NONE);
	return result == REPO_OK ? decrypt(r, name, true, out) : result;
}

/* n = 0: the whole object. */
static enum repo_result get_stored(struct repo *r, const char *name, uint64_t from, size_t n, struct buf *out)
{
	enum repo_result result;

	buf_clear(out);
	result = repo_accepts_name(r, name) ? r->kind->get(r, name, from, n, out) : repo_bad_name(r, name);
	if (result == REPO_OK && out->n < n)
		result = repo_fail(r, REPO_DAMAGED, "%s: the object is shorter than expected", name);
	if (result == REPO_OK && n > 0 && from == 0)
		out->n = n; /* a server may ignore the range */
	if (result == REPO_OK && n > 0 && out->n > n)
		result = repo_fail(r, REPO_FAILED, "%s: received %zu bytes instead of %zu", name, out->n, n);
	if (result != REPO_OK)
		buf_clear(out);
	return result;
}

enum repo_result repo_get_stored(struct repo *r, const char *name, struct buf *out)
{
	return get_stored(r, name, 0, 0, out);
}

enum repo_result repo_get_part(struct repo *r, const char *name, uint64_t from, size_t n, struct buf *out)
{
	enum repo_result result = repo_reload_keys(r);

	buf_clear(out);
	if (result == REPO_OK)
		result = get_stored(r, name, from, n, out);
	return result == REPO_OK && from == 0 ? decrypt(r, name, n == 0, out) : result;
}

enum repo_result repo_get(struct repo *r, const char *name, struct buf *out)
{
	return repo_get_part(r, name, 0, 0, out);
}

uint64_t repo_last_tag(const struct repo *r)
{
	return r->tag;
}

enum repo_result repo_key_of(struct repo *r, const char *name, uint64_t bytes, uint64_t *key)
{
	struct buf begin = { 0 };
	enum repo_result result = get_stored(r, name, 0, MIN(bytes, ENCRYPT_HEAD_BYTES), &begin);

	*key = encrypt_id_of(buf_view(&begin));
	buf_fini(&begin);
	return result == REPO_DAMAGED ? REPO_OK : result; /* it is too short to have a key */
}

/* --- put */

static enum repo_result check_unencrypted(struct repo *r)
{
	bool encrypted;
	enum repo_result result = repo_is_announced(r, &encrypted);

	return encrypted ? repo_fail(r, REPO_NO_KEY,
	                             "the archive is encrypted, and there is no key file; add its keys with "
	                             "`ddb-archive key --add FILE`, or make a new one with `ddb-archive key`")
	                 : result;
}

void repo_assume_plain(struct repo *r)
{
	struct repo_finding *f = &r->shared->unencrypted;

	pthread_mutex_lock(&f->asking);
	f->result = REPO_OK;
	f->until_ms = FOR_GOOD_MS;
	pthread_mutex_unlock(&f->asking);
}

/* Before each unencrypted write.  The repository is asked only until it has once shown no key. */
static enum repo_result allow_plain(struct repo *r)
{
	if (r->shared->plain_unless != NULL && access(r->shared->plain_unless, F_OK) == 0)
		return repo_fail(r, REPO_NO_KEY,
		                 "this host encrypts, and %s is missing; restore it from a copy, or run `ddb-archive "
		                 "key` if the archive has never had a key",
		                 r->shared->key_file);
	return find_out(r, &r->shared->unencrypted, FOR_GOOD_MS, check_unencrypted);
}

static enum repo_result too_large(struct repo *r, const char *name, struct bytes data)
{
	return repo_fail(r, REPO_FAILED, "%s: %zu bytes exceed the size limit of an object", name, data.n);
}

enum repo_result repo_encrypt(struct repo *r, const char *name, uint64_t key, struct bytes data, struct buf *out)
{
	enum repo_result result = repo_reload_keys(r);

	if (result != REPO_OK)
		return result;
	if (data.n + (r->keys != NULL ? ENCRYPT_BYTES : 0) > REPO_OBJECT_BYTES_MAX)
		return too_large(r, name, data);
	if (!repo_has_key(r, key))
		return repo_fail(r, REPO_NO_KEY,
		                 "%s is to be encrypted with the key " KEYRING_ID
		                 ", which this host does not have; `ddb kit load` adds the keys of a recovery kit",
		                 name, key);
	if (r->keys != NULL)
		encrypt_object(r->keys, key != KEYRING_NONE ? key : repo_key(r), name, data, out);
	else if ((result = allow_plain(r)) == REPO_OK)
		buf_bytes(out, data);
	assert(!out->over);
	return result;
}

/*
 * The name exists.  This very put may have written it and lost the response, so equal contents mean success.  They are
 * compared decrypted, because the other put may have used another key.
 */
static enum repo_result compare_existing(struct repo *r, const char *name, struct bytes stored)
{
	struct buf there = { 0 }, ours = { 0 };
	enum repo_result result = repo_get(r, name, &there);

	if (result == REPO_OK)
		result = repo_decrypt(r, name, stored, &ours);
	if (result == REPO_DAMAGED || (result == REPO_OK && !bytes_eq(buf_view(&there), buf_view(&ours))))
		result = repo_fail(r, REPO_EXISTS, "%s: exists already, with other contents", name);
	buf_fini(&there);
	buf_fini(&ours);
	return result;
}

enum repo_result repo_put_stored(struct repo *r, const char *name, struct bytes stored, enum repo_put_mode mode)
{
	bool may_lock = mode == REPO_IF_ABSENT && r->uses_write_lock;
	enum repo_result result = stored.n <= REPO_OBJECT_BYTES_MAX ? allow_change(r, name)
	                                                            : too_large(r, name, stored);

	if (result == REPO_OK && may_lock)
		result = find_out(r, &r->shared->server_tested, FOR_GOOD_MS, write_lock_test_server);
	if (result != REPO_OK)
		return result;
	/* If the name exists but the object is gone when we read it, somebody deleted it in between: try again. */
	for (int i = 0; i < PUT_TRIES_MAX; i++) {
		result = may_lock ? write_lock_put(r, name, stored) : r->kind->put(r, name, stored, mode);
		if (result == REPO_EXISTS)
			result = compare_existing(r, name, stored);
		if (result != REPO_ABSENT)
			return result;
	}
	return repo_fail(r, REPO_FAILED, "%s: the name is taken, but the object cannot be found", name);
}

enum repo_result repo_put(struct repo *r, const char *name, struct bytes data)
{
	struct buf stored = { 0 };
	enum repo_result result = repo_encrypt(r, name, KEYRING_NONE, data, &stored);

	if (result == REPO_OK)
		result = repo_put_stored(r, name, buf_view(&stored), REPO_IF_ABSENT);
	buf_fini(&stored);
	return result;
}

/* --- delete */

/* Ceph adds no second delete marker, so its response hides the versions that a killed process has left. */
enum repo_result repo_delete(struct repo *r, const char *name)
{
	enum repo_result result = repo_discard(r, name);

	return result == REPO_OK && r->shared->is_versioned ? r->kind->purge(r, name) : result;
}

enum repo_result repo_discard(struct repo *r, const char *name)
{
	enum repo_result result = allow_change(r, name);

	return result == REPO_OK ? r->kind->delete(r, name) : result;
}

void repo_note_kept(struct repo *r)
{
	pthread_mutex_lock(&r->shared->lock);
	if (r->shared->kept++ == 0)
		memcpy(r->shared->kept_why, r->why, sizeof r->why);
	pthread_mutex_unlock(&r->shared->lock);
}

uint64_t repo_kept(struct repo *r, const char **why)
{
	uint64_t kept;

	pthread_mutex_lock(&r->shared->lock);
	kept = r->shared->kept;
	pthread_mutex_unlock(&r->shared->lock);
	if (why != NULL)
		*why = kept > 0 ? r->shared->kept_why : "";
	return kept;
}

enum repo_result repo_purge(struct repo *r, const char *name)
{
	enum repo_result result = allow_change(r, name);

	return result == REPO_OK && r->kind->purge != NULL ? r->kind->purge(r, name) : result;
}
