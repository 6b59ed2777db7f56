#include "crypto/sealed_file.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <libdeflate.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/text.h"
#include "crypto/host_keys.h"
#include "os/file_watch.h"
#include "os/secret.h"

#define MAGIC "ddb encrypted 1\n"
#define PURPOSE "file"

enum { STAMP_AT = sizeof MAGIC - 1, TEXT_AT = STAMP_AT + KEYRING_STAMP_BYTES, SUM_BYTES = 4 };

static_assert(SEALED_FILE_OVERHEAD == TEXT_AT + CIPHER_TAG_BYTES + SUM_BYTES, "the format");

/* --- the format */

void sealed_file_put(struct buf *out, uint64_t key, struct bytes contents)
{
	size_t n = SEALED_FILE_OVERHEAD + contents.n;
	struct keyring_stamp stamp;
	struct cipher *c;
	uint8_t *p;

	if (key == KEYRING_NONE) {
		buf_bytes(out, contents);
		return;
	}
	p = buf_room(out, n);
	if (p == NULL)
		return;
	stamp = keyring_stamp_new(key);
	c = keyring_cipher(&stamp, PURPOSE);
	assert(c != NULL);
	memcpy(p, MAGIC, STAMP_AT);
	keyring_stamp_put(p + STAMP_AT, &stamp);
	cipher_seal(c, cipher_nonce_at(0), BYTES_NONE, contents, p + TEXT_AT);
	store_u32(p + n - SUM_BYTES, libdeflate_crc32(0, p, n - SUM_BYTES));
	out->n += n;
	cipher_free(c);
}

uint64_t sealed_file_key(struct bytes raw)
{
	return raw.n >= TEXT_AT && bytes_starts(raw, BYTES_LIT(MAGIC)) ? keyring_stamp_get(raw.p + STAMP_AT).key
	                                                               : KEYRING_NONE;
}

/* The length of the shortest beginning of raw that ends in its own checksum; 0: there is none. */
static size_t sound_length(struct bytes raw)
{
	uint32_t sum = 0;

	for (size_t n = SUM_BYTES; n < raw.n; n++) {
		if (n >= SEALED_FILE_OVERHEAD && load_u32(raw.p + n - SUM_BYTES) == sum)
			return n;
		sum = libdeflate_crc32(sum, raw.p + n - SUM_BYTES, 1);
	}
	return 0;
}

/* People add keys to such files with `>>`. */
static void say_damaged(const char *path, struct bytes raw, struct buf *why)
{
	size_t sound = sound_length(raw);

	if (sound > 0)
		buf_fmt(why,
		        "%s is encrypted, and text was appended to it; undo that with `truncate -s %zu`, and edit the "
		        "output of `ddb encrypt cat`",
		        path, sound);
	else
		buf_fmt(why, "%s is encrypted, and was damaged or edited; restore it from a copy", path);
}

bool sealed_file_open(const char *path, struct buf *raw, struct buf *why)
{
	struct keyring_stamp stamp;
	struct bytes sealed;
	struct cipher *c;
	bool ok;

	if (!bytes_starts(buf_view(raw), BYTES_LIT(MAGIC)))
		return true;
	if (raw->n < SEALED_FILE_OVERHEAD ||
	    load_u32(raw->p + raw->n - SUM_BYTES) != libdeflate_crc32(0, raw->p, raw->n - SUM_BYTES)) {
		say_damaged(path, buf_view(raw), why);
		errno = EBADMSG;
		return false;
	}
	stamp = keyring_stamp_get(raw->p + STAMP_AT);
	c = host_keys_cipher_why(path, &stamp, PURPOSE, why);
	sealed = (struct bytes){ raw->p + TEXT_AT, raw->n - TEXT_AT - SUM_BYTES };
	ok = c != NULL && cipher_open(c, cipher_nonce_at(0), BYTES_NONE, sealed, raw->p + TEXT_AT);
	if (ok) {
		raw->n = sealed.n - CIPHER_TAG_BYTES;
		memmove(raw->p, raw->p + TEXT_AT, raw->n);
	} else if (c != NULL) {
		buf_fmt(why, "%s has a valid checksum, but its key does not decrypt it; restore it from a copy", path);
	}
	cipher_free(c);
	if (!ok)
		errno = ENOKEY;
	return ok;
}

/* --- files */

/* Keeps errno.  Returns false. */
static bool say_errno(const char *path, struct buf *why)
{
	int error = errno;

	buf_fmt(why, "%s: %s", path, strerror(error));
	errno = error;
	return false;
}

int sealed_file_key_at(int dir, const char *path, uint64_t *key)
{
	int fd = openat(dir, path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	uint8_t head[SEALED_FILE_HEAD_BYTES];
	ssize_t n;

	if (fd < 0) {
		*key = errno == ENOENT ? KEYRING_NONE : KEYRING_UNKNOWN;
		return errno == ENOENT ? 0 : -1;
	}
	n = read(fd, head, sizeof head);
	*key = n >= 0 ? sealed_file_key((struct bytes){ head, (size_t)n }) : KEYRING_UNKNOWN;
	explicit_bzero(head, sizeof head);
	close(fd);
	return n >= 0 ? 1 : -1;
}

int sealed_file_read(const char *path, struct buf *out, struct buf *why)
{
	int rc = 1;

	if (file_read(path, out) != 0) {
		say_errno(path, why);
		rc = errno == ENOENT ? 0 : -1;
	} else if (!sealed_file_open(path, out, why)) {
		rc = -1;
	}
	if (rc != 1)
		out->n = 0;
	return rc;
}

struct turn {
	const char *path;
	uint64_t key;
	struct file_writer file;
};

static bool find_key(struct turn *t, const char *home, struct buf *why)
{
	struct buf reason = { 0 };
	bool ok = host_keys_current(home, &t->key, &reason);

	if (!ok) {
		buf_fmt(why, "%s is not written: %.*s", t->path, BYTES_ARG(reason));
		errno = ENOKEY;
	}
	buf_fini(&reason);
	return ok;
}

/*
 * The key is loaded before the turn, so that no other writer waits for a key command.  It is looked up again within the
 * turn, so that no file gets the old key after sealed_file_renew has passed it.  The caller aborts t->file in any case.
 */
static bool take_turn(struct turn *t, const char *home, const char *path, unsigned flags, struct buf *why)
{
	*t = (struct turn){ .path = path, .file.fd = -1 };
	if (!find_key(t, home, why))
		return false;
	if ((flags & FILE_OUTPUT) == 0)
		flags |= FILE_TURNS;
	return file_begin(&t->file, path, flags) == 0 ? find_key(t, home, why) : say_errno(path, why);
}

static bool put(struct turn *t, struct bytes contents, struct buf *why)
{
	struct buf raw = { .max = SEALED_FILE_OVERHEAD + contents.n + 1 };
	bool ok;

	sealed_file_put(&raw, t->key, contents);
	ok = file_write_all(t->file.fd, buf_view(&raw)) == 0 || say_errno(t->path, why);
	text_forget(&raw);
	return ok;
}

static bool commit(struct turn *t, struct buf *why)
{
	return file_commit(&t->file) == 0 || say_errno(t->path, why);
}

int sealed_file_replace(const char *home, const char *path, struct bytes contents, unsigned flags)
{
	struct buf why = { 0 };
	struct turn t;
	bool ok = take_turn(&t, home, path, flags, &why) && put(&t, contents, &why) && commit(&t, &why);

	file_abort(&t.file);
	return log_unless(ok, &why) ? 0 : -1;
}

int sealed_file_create(const char *home, const char *path, struct bytes contents, struct buf *why)
{
	struct stat st;
	struct turn t;
	int rc = -1;

	if (lstat(path, &st) == 0)
		return 0;
	if (take_turn(&t, home, path, FILE_DURABLE | FILE_SECRET, why))
		rc = lstat(path, &st) == 0 ? 0 : put(&t, contents, why) && commit(&t, why) ? 1 : -1;
	file_abort(&t.file);
	return rc;
}

/* Root keeps the owner.  Another user gets the file for itself, unless that would make it trusted. */
static bool keep_owner(const struct turn *t, const struct stat *old, struct buf *why)
{
	char reason[SECRET_WHY_MAX];

	if (fchown(t->file.fd, old->st_uid, old->st_gid) == 0)
		return fchmod(t->file.fd, old->st_mode & 0777) == 0 || say_errno(t->path, why);
	if (secret_is_trusted(old, reason))
		return true;
	buf_fmt(why, "%s: %s", t->path, reason);
	return false;
}

/* An editor takes no turn, so the file is looked at again just before it is replaced. */
static bool rewrite(struct turn *t, struct buf *why)
{
	struct file_watch watch = { 0 };
	struct buf raw = { 0 };
	bool ok;

	file_watch_has_changed(&watch, t->path);
	ok = file_read(t->path, &raw) == 0 || say_errno(t->path, why);
	if (ok && sealed_file_key(buf_view(&raw)) != t->key) {
		ok = sealed_file_open(t->path, &raw, why) && keep_owner(t, &watch.seen, why) &&
		     put(t, buf_view(&raw), why) && (file_sync_fd(t->file.fd) == 0 || say_errno(t->path, why));
		if (ok && file_watch_has_changed(&watch, t->path)) {
			buf_fmt(why, "%s was changed while it was being encrypted; try again", t->path);
			ok = false;
		}
		ok = ok && commit(t, why);
	}
	text_forget(&raw);
	return ok;
}

bool sealed_file_renew(const char *home, const char *path, struct buf *why)
{
	struct stat st;
	struct turn t;
	bool ok = take_turn(&t, home, path, FILE_DURABLE | FILE_SECRET, why);

	if (ok && t.key != KEYRING_NONE && lstat(path, &st) == 0 && S_ISREG(st.st_mode))
		ok = rewrite(&t, why);
	file_abort(&t.file);
	return ok;
}
