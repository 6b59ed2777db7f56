#include "repo/encrypt.h"

#include <assert.h>
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/text.h"
#include "crypto/key_list.h"
#include "crypto/sealed_file.h"
#include "os/privilege.h"
#include "os/secret.h"
#include "settings/settings_archive.h"

#define MAGIC SETTINGS_ARCHIVE_ENCRYPTED

enum { ID_AT = sizeof MAGIC - 1, NONCE_AT = ID_AT + 8, SUM_BYTES = HASH_SHA256_BYTES };

static_assert(NONCE_AT + CIPHER_NONCE_BYTES == ENCRYPT_HEAD_BYTES &&
                      ENCRYPT_HEAD_BYTES + CIPHER_TAG_BYTES + SUM_BYTES == ENCRYPT_BYTES,
              "the format");

/* What is derived from one line of the key file. */
struct key {
	uint64_t id;
	uint8_t secret[CIPHER_KEY_BYTES]; /* each use makes a cipher of it, since threads cannot share one */
	struct hash_hmac nonce;
};

struct encrypt_keys {
	struct key key[KEY_LIST_KEYS_MAX];
	size_t n;
	atomic_uint sharers;
};

/* --- keys --------------------------------------------------------------------------------------------------------- */

static void derive(const uint8_t key[CIPHER_KEY_BYTES], const char *text, uint8_t out[SUM_BYTES])
{
	struct hash_hmac m;

	hash_hmac_init(&m, (struct bytes){ key, CIPHER_KEY_BYTES });
	hash_hmac(&m, bytes_str(text), out);
	explicit_bzero(&m, sizeof m);
}

static uint64_t derive_id(const uint8_t key[CIPHER_KEY_BYTES])
{
	uint8_t sum[SUM_BYTES];

	derive(key, "ddb archive id", sum);
	return load_be64(sum);
}

static void key_init(struct key *k, const uint8_t key[CIPHER_KEY_BYTES])
{
	uint8_t sum[SUM_BYTES];

	k->id = derive_id(key);
	derive(key, "ddb archive cipher", sum);
	memcpy(k->secret, sum, sizeof k->secret);
	derive(key, "ddb archive nonce", sum);
	hash_hmac_init(&k->nonce, (struct bytes){ sum, sizeof sum });
	explicit_bzero(sum, sizeof sum);
}

/* Anybody who can read the key file can read the archive. */
static bool is_private(const char *path, struct buf *why)
{
	char reason[SECRET_WHY_MAX];
	struct stat st;

	if (stat(path, &st) != 0)
		buf_fmt(why, "%s: %s", path, strerror(errno));
	else if (!secret_is_private(&st, reason))
		buf_fmt(why, "%s: %s", path, reason);
	else
		return true;
	return false;
}

/* Appends the file's keys to a key_list.  *host_key: the one that the file is encrypted with, or KEYRING_NONE. */
static bool read_keys(const char *path, struct buf *list, uint64_t *host_key, struct buf *why)
{
	struct buf text = { .max = KEY_LIST_TEXT_BYTES_MAX };
	struct privilege turn = privilege_for_file(path);
	bool ok = is_private(path, why);

	if (ok && file_read(path, &text) != 0) {
		buf_fmt(why, "%s: %s", path, strerror(errno));
		ok = false;
	}
	*host_key = sealed_file_key(buf_view(&text));
	ok = ok && sealed_file_open(path, &text, why);
	privilege_end(&turn);
	text_decode(&text);
	if (ok && (!key_list_add(list, buf_view(&text)) || list->n == 0)) {
		buf_fmt(why, "%s: a key file must have 64 hexadecimal digits a line, and nothing else", path);
		ok = false;
	}
	text_forget(&text);
	return ok;
}

bool encrypt_read_keys(const char *path, struct buf *list, struct buf *why)
{
	uint64_t host_key;

	return read_keys(path, list, &host_key, why);
}

struct encrypt_keys *encrypt_open(const char *path, struct buf *why)
{
	uint8_t key[CIPHER_KEY_BYTES];
	struct encrypt_keys *s = NULL;
	struct buf list = { 0 };

	if (encrypt_read_keys(path, &list, why)) {
		s = mem_new(sizeof *s);
		for (struct bytes rest = buf_view(&list); key_list_next(&rest, key);)
			key_init(&s->key[s->n++], key);
	}
	explicit_bzero(key, sizeof key);
	text_forget(&list);
	return s;
}

struct encrypt_keys *encrypt_share(struct encrypt_keys *s)
{
	if (s != NULL)
		atomic_fetch_add(&s->sharers, 1);
	return s;
}

void encrypt_close(struct encrypt_keys *s)
{
	if (s == NULL || atomic_fetch_sub(&s->sharers, 1) > 0)
		return;
	explicit_bzero(s, sizeof *s);
	free(s);
}

uint64_t encrypt_id(const struct encrypt_keys *s, size_t i)
{
	return s != NULL && i < s->n ? s->key[i].id : KEYRING_NONE;
}

static int write_keys(const char *home, const char *path, struct bytes list, uint64_t host_key)
{
	struct buf raw = { 0 };
	int rc;

	if (home != NULL)
		return sealed_file_replace(home, path, list, FILE_DURABLE | FILE_SECRET);
	sealed_file_put(&raw, host_key, list);
	rc = file_replace(path, buf_view(&raw), FILE_DURABLE | FILE_SECRET);
	text_forget(&raw);
	return rc;
}

static bool add_all_but(struct buf *list, struct bytes keys, uint64_t id)
{
	uint8_t key[CIPHER_KEY_BYTES];
	bool ok = true;

	for (const uint8_t *line = keys.p; ok && key_list_next(&keys, key); line = keys.p)
		ok = derive_id(key) == id || key_list_add(list, (struct bytes){ line, KEY_LIST_LINE_BYTES });
	explicit_bzero(key, sizeof key);
	return ok;
}

int encrypt_edit_keys(const char *home, const char *path, const struct encrypt_edit *e, struct buf *why)
{
	struct buf list = { 0 }, old = { 0 };
	uint64_t host_key = KEYRING_NONE;
	struct privilege turn = privilege_for_file(home == NULL ? path : NULL);
	int rc = -1;

	if (e->generate)
		key_list_generate(&list);
	if ((access(path, F_OK) == 0 || errno != ENOENT) && !read_keys(path, &old, &host_key, why))
		;
	else if (!add_all_but(&list, buf_view(&old), e->remove) || !key_list_add(&list, e->append))
		buf_fmt(why, "%s may have %d keys, which is the limit; remove keys that no object uses any more", path,
		        KEY_LIST_KEYS_MAX);
	else
		rc = write_keys(home, path, buf_view(&list), host_key);
	privilege_end(&turn);
	text_forget(&old);
	text_forget(&list);
	return rc;
}

static const struct key *find_key(const struct encrypt_keys *s, uint64_t id)
{
	for (size_t i = 0; s != NULL && i < s->n; i++)
		if (s->key[i].id == id)
			return &s->key[i];
	return NULL;
}

/* --- objects ------------------------------------------------------------------------------------------------------ */

/* The nonce is a keyed hash of name and contents.  A collision is expected only after some 2^48 objects. */
static struct cipher_nonce make_nonce(const struct key *k, const char *name, struct bytes object)
{
	uint8_t both[2 * SUM_BYTES], sum[SUM_BYTES];
	struct cipher_nonce nonce;

	hash_sha256(bytes_str(name), both);
	hash_sha256(object, both + SUM_BYTES);
	hash_hmac(&k->nonce, (struct bytes){ both, sizeof both }, sum);
	memcpy(nonce.v, sum, sizeof nonce.v);
	return nonce;
}

static struct cipher_nonce nonce_of(struct bytes raw)
{
	struct cipher_nonce nonce;

	memcpy(nonce.v, raw.p + NONCE_AT, sizeof nonce.v);
	return nonce;
}

void encrypt_object(const struct encrypt_keys *s, uint64_t key, const char *name, struct bytes object, struct buf *out)
{
	const struct key *k = find_key(s, key);
	struct cipher_nonce nonce = make_nonce(k, name, object);
	struct cipher *cipher = cipher_new(k->secret);
	size_t n = ENCRYPT_BYTES + object.n;
	uint8_t *p = buf_room(out, n);

	assert(p != NULL);
	memcpy(p, MAGIC, ID_AT);
	store_be64(p + ID_AT, k->id);
	memcpy(p + NONCE_AT, nonce.v, sizeof nonce.v);
	cipher_seal(cipher, nonce, bytes_str(name), object, p + ENCRYPT_HEAD_BYTES);
	cipher_free(cipher);
	hash_sha256((struct bytes){ p, n - SUM_BYTES }, p + n - SUM_BYTES);
	out->n += n;
}

static bool is_encrypted(struct bytes raw)
{
	return raw.n >= ENCRYPT_HEAD_BYTES && bytes_starts(raw, BYTES_LIT(MAGIC));
}

enum encrypt_result encrypt_check(struct bytes raw)
{
	uint8_t sum[SUM_BYTES];

	if (!is_encrypted(raw))
		return ENCRYPT_NONE;
	if (raw.n < ENCRYPT_BYTES)
		return ENCRYPT_DAMAGED;
	hash_sha256((struct bytes){ raw.p, raw.n - SUM_BYTES }, sum);
	return memcmp(sum, raw.p + raw.n - SUM_BYTES, SUM_BYTES) == 0 ? ENCRYPT_OK : ENCRYPT_DAMAGED;
}

uint64_t encrypt_id_of(struct bytes begin)
{
	return is_encrypted(begin) ? load_be64(begin.p + ID_AT) : KEYRING_NONE;
}

enum encrypt_result encrypt_decrypt(const struct encrypt_keys *s, const char *name, struct bytes raw, struct buf *out)
{
	enum encrypt_result r = encrypt_check(raw);
	const struct key *k = find_key(s, encrypt_id_of(raw));
	struct bytes sealed;
	struct cipher *cipher;
	uint8_t *room;
	bool opened;

	if (r != ENCRYPT_OK || k == NULL)
		return r != ENCRYPT_OK ? r : ENCRYPT_NO_KEY;
	sealed = (struct bytes){ raw.p + ENCRYPT_HEAD_BYTES, raw.n - ENCRYPT_HEAD_BYTES - SUM_BYTES };
	room = buf_room(out, raw.n - ENCRYPT_BYTES + 1); /* NULL: we never write an object that large */
	cipher = cipher_new(k->secret);
	opened = room != NULL && cipher_open(cipher, nonce_of(raw), bytes_str(name), sealed, room);
	cipher_free(cipher);
	if (!opened)
		return ENCRYPT_DAMAGED;
	out->n += raw.n - ENCRYPT_BYTES;
	return ENCRYPT_OK;
}

enum encrypt_result encrypt_peek(const struct encrypt_keys *s, struct bytes begin, struct buf *out)
{
	const struct key *k = find_key(s, encrypt_id_of(begin));
	struct bytes sealed;
	uint8_t *room;
	struct cipher *cipher;

	if (!is_encrypted(begin))
		return ENCRYPT_NONE;
	if (k == NULL)
		return ENCRYPT_NO_KEY;
	sealed = (struct bytes){ begin.p + ENCRYPT_HEAD_BYTES, begin.n - ENCRYPT_HEAD_BYTES };
	room = buf_room(out, sealed.n + 1);
	if (room == NULL)
		return ENCRYPT_DAMAGED;
	cipher = cipher_new(k->secret);
	cipher_peek(cipher, nonce_of(begin), sealed, room);
	cipher_free(cipher);
	out->n += sealed.n;
	return ENCRYPT_OK;
}
