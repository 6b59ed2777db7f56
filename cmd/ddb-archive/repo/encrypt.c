#include "repo/encrypt.h"

#include <assert.h>
#include <errno.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <string.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "base/text.h"
#include "config/config_archive.h"
#include "os/secret.h"

#define MAGIC "ddb sealed 1\n"
#define MAGIC_BYTES (sizeof MAGIC - 1)
#define ID_BYTES (ENCRYPT_ID_DIGITS / 2)
#define NONCE_BYTES 12
#define TAG_BYTES 16
#define SUM_BYTES 32
#define KEY_BYTES 32
#define FILE_BYTES_MAX ((size_t)1 << 20)

_Static_assert(MAGIC_BYTES + ID_BYTES + NONCE_BYTES == ENCRYPT_HEAD_BYTES &&
                       ENCRYPT_HEAD_BYTES + TAG_BYTES + SUM_BYTES == ENCRYPT_BYTES,
               "the format");

/* The three keys that are derived from one line of the key file. */
struct key {
	uint8_t id[ID_BYTES], cipher[KEY_BYTES], nonce[KEY_BYTES];
};

struct encrypt_keys {
	struct key key[CONFIG_ARCHIVE_KEYS_MAX];
	size_t n;
	char id[ENCRYPT_ID_DIGITS + 1];
};

/* --- keys --------------------------------------------------------------------------------------------------------- */

static void hmac(const uint8_t key[KEY_BYTES], struct bytes text, uint8_t *out, size_t n)
{
	uint8_t sum[SUM_BYTES];

	if (HMAC(EVP_sha256(), key, KEY_BYTES, text.p, text.n, sum, NULL) == NULL)
		abort();
	memcpy(out, sum, n);
	OPENSSL_cleanse(sum, sizeof sum);
}

static void derive(const uint8_t key[KEY_BYTES], struct key *out)
{
	hmac(key, BYTES_LIT("ddb archive id"), out->id, sizeof out->id);
	hmac(key, BYTES_LIT("ddb archive cipher"), out->cipher, sizeof out->cipher);
	hmac(key, BYTES_LIT("ddb archive nonce"), out->nonce, sizeof out->nonce);
}

static void id_text(const uint8_t id[ID_BYTES], char out[ENCRYPT_ID_DIGITS + 1])
{
	struct buf b = { 0 };

	buf_hex(&b, (struct bytes){ id, ID_BYTES });
	memcpy(out, b.p, ENCRYPT_ID_DIGITS);
	out[ENCRYPT_ID_DIGITS] = '\0';
	buf_fini(&b);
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

static bool parse_keys(struct encrypt_keys *s, struct bytes text)
{
	uint8_t key[KEY_BYTES];
	struct buf lines = { 0 };
	bool ok = config_archive_add_keys(&lines, text);

	for (struct bytes rest = buf_view(&lines); ok && rest.n > 0 && bytes_hex(text_line(&rest), key, sizeof key);)
		derive(key, &s->key[s->n++]);
	OPENSSL_cleanse(key, sizeof key);
	text_forget(&lines);
	return s->n > 0;
}

struct encrypt_keys *encrypt_open(const char *path, struct buf *why)
{
	struct encrypt_keys *s = mem_new(sizeof *s);
	struct buf text;
	bool ok = false;

	buf_init(&text, FILE_BYTES_MAX);
	if (!is_private(path, why)) {
		;
	} else if (file_read_text(path, &text) != 0) {
		buf_fmt(why, "%s: %s", path, strerror(errno));
	} else if (!parse_keys(s, buf_view(&text))) {
		buf_fmt(why, "%s: a key file must have 64 hexadecimal digits a line, and nothing else", path);
	} else {
		id_text(s->key[0].id, s->id);
		ok = true;
	}
	text_forget(&text);
	if (ok)
		return s;
	encrypt_close(s);
	return NULL;
}

void encrypt_close(struct encrypt_keys *s)
{
	if (s == NULL)
		return;
	OPENSSL_cleanse(s, sizeof *s);
	free(s);
}

const char *encrypt_id(const struct encrypt_keys *s)
{
	return s->id;
}

int encrypt_add_key(const char *path, struct buf *why)
{
	uint8_t key[KEY_BYTES];
	struct buf text = { 0 }, old = { 0 };
	struct encrypt_keys *before = NULL;
	int r = -1;

	if (getrandom(key, sizeof key, 0) != sizeof key) {
		buf_fmt(why, "cannot get random numbers: %s", strerror(errno));
	} else if (access(path, F_OK) == 0 && (before = encrypt_open(path, why)) == NULL) {
		;
	} else if (before != NULL && before->n == CONFIG_ARCHIVE_KEYS_MAX) {
		buf_fmt(why, "%s has %d keys, which is the limit; remove keys that no object uses any more", path,
		        CONFIG_ARCHIVE_KEYS_MAX);
	} else if (before != NULL && file_read_text(path, &old) != 0) {
		buf_fmt(why, "%s: %s", path, strerror(errno));
	} else {
		buf_hex(&text, (struct bytes){ key, sizeof key });
		buf_u8(&text, '\n');
		buf_bytes(&text, buf_view(&old));
		r = file_replace(path, buf_view(&text), FILE_DURABLE | FILE_SECRET);
	}
	OPENSSL_cleanse(key, sizeof key);
	text_forget(&old);
	text_forget(&text);
	encrypt_close(before);
	return r;
}

static const struct key *find_key(const struct encrypt_keys *s, const uint8_t id[ID_BYTES])
{
	for (size_t i = 0; s != NULL && i < s->n; i++)
		if (memcmp(s->key[i].id, id, ID_BYTES) == 0)
			return &s->key[i];
	return NULL;
}

/* --- objects ------------------------------------------------------------------------------------------------------ */

static void sha256(struct bytes a, uint8_t out[SUM_BYTES])
{
	if (EVP_Digest(a.p, a.n, out, NULL, EVP_sha256(), NULL) != 1)
		abort();
}

/* The nonce is a keyed hash of name and contents.  A collision is expected only after some 2^48 objects. */
static void make_nonce(const struct key *k, const char *name, struct bytes object, uint8_t out[NONCE_BYTES])
{
	uint8_t both[2 * SUM_BYTES];

	sha256(bytes_str(name), both);
	sha256(object, both + SUM_BYTES);
	hmac(k->nonce, (struct bytes){ both, sizeof both }, out, NONCE_BYTES);
}

/* Encrypt or decrypt `from` into `to`.  tag is written when encrypting and checked when decrypting; NULL skips it. */
static bool run_cipher(const struct key *k, const uint8_t *nonce, const char *name, struct bytes from, uint8_t *to,
                       uint8_t *tag, bool encrypt)
{
	EVP_CIPHER_CTX *c = EVP_CIPHER_CTX_new();
	uint8_t rest[TAG_BYTES];
	int n, more;
	bool ok;

	assert(from.n <= INT32_MAX);
	if (c == NULL || EVP_CipherInit_ex(c, EVP_aes_256_gcm(), NULL, k->cipher, nonce, encrypt) != 1 ||
	    (name != NULL && EVP_CipherUpdate(c, NULL, &n, (const uint8_t *)name, (int)strlen(name)) != 1) ||
	    (from.n > 0 && EVP_CipherUpdate(c, to, &n, from.p, (int)from.n) != 1))
		abort();
	ok = tag == NULL || encrypt || EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_SET_TAG, TAG_BYTES, tag) == 1;
	if (tag != NULL && ok)
		ok = EVP_CipherFinal_ex(c, rest, &more) == 1 &&
		     (!encrypt || EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_GET_TAG, TAG_BYTES, tag) == 1);
	EVP_CIPHER_CTX_free(c);
	return ok;
}

void encrypt_object(const struct encrypt_keys *s, const char *name, struct bytes object, struct buf *out)
{
	const struct key *k = &s->key[0];
	uint8_t nonce[NONCE_BYTES], sum[SUM_BYTES], *room;
	size_t from = out->n;

	make_nonce(k, name, object, nonce);
	buf_str(out, MAGIC);
	buf_put(out, k->id, sizeof k->id);
	buf_put(out, nonce, sizeof nonce);
	room = buf_room(out, object.n + TAG_BYTES);
	assert(room != NULL);
	if (!run_cipher(k, nonce, name, object, room, room + object.n, true))
		abort();
	out->n += object.n + TAG_BYTES;
	sha256((struct bytes){ out->p + from, out->n - from }, sum);
	buf_put(out, sum, sizeof sum);
}

static bool is_encrypted(struct bytes raw)
{
	return raw.n >= ENCRYPT_HEAD_BYTES && memcmp(raw.p, MAGIC, MAGIC_BYTES) == 0;
}

enum encrypt_result encrypt_check(struct bytes raw)
{
	uint8_t sum[SUM_BYTES];

	if (!is_encrypted(raw))
		return ENCRYPT_NONE;
	if (raw.n < ENCRYPT_BYTES)
		return ENCRYPT_DAMAGED;
	sha256((struct bytes){ raw.p, raw.n - SUM_BYTES }, sum);
	return memcmp(sum, raw.p + raw.n - SUM_BYTES, SUM_BYTES) == 0 ? ENCRYPT_OK : ENCRYPT_DAMAGED;
}

void encrypt_id_of(struct bytes raw, char id[ENCRYPT_ID_DIGITS + 1])
{
	assert(is_encrypted(raw));
	id_text(raw.p + MAGIC_BYTES, id);
}

enum encrypt_result encrypt_decrypt(const struct encrypt_keys *s, const char *name, struct bytes raw, struct buf *out)
{
	enum encrypt_result r = encrypt_check(raw);
	const struct key *k = r == ENCRYPT_OK ? find_key(s, raw.p + MAGIC_BYTES) : NULL;
	uint8_t tag[TAG_BYTES], *room;
	struct bytes cipher;

	if (r != ENCRYPT_OK || k == NULL)
		return r != ENCRYPT_OK ? r : ENCRYPT_NO_KEY;
	cipher = (struct bytes){ raw.p + ENCRYPT_HEAD_BYTES, raw.n - ENCRYPT_BYTES };
	room = buf_room(out, cipher.n + 1);
	if (room == NULL)
		return ENCRYPT_DAMAGED; /* we never write an object that large */
	memcpy(tag, cipher.p + cipher.n, sizeof tag);
	if (!run_cipher(k, raw.p + MAGIC_BYTES + ID_BYTES, name, cipher, room, tag, false))
		return ENCRYPT_DAMAGED;
	out->n += cipher.n;
	return ENCRYPT_OK;
}

enum encrypt_result encrypt_peek(const struct encrypt_keys *s, struct bytes begin, struct buf *out)
{
	const struct key *k;
	struct bytes cipher;
	uint8_t *room;

	if (!is_encrypted(begin))
		return ENCRYPT_NONE;
	k = find_key(s, begin.p + MAGIC_BYTES);
	if (k == NULL)
		return ENCRYPT_NO_KEY;
	cipher = (struct bytes){ begin.p + ENCRYPT_HEAD_BYTES, begin.n - ENCRYPT_HEAD_BYTES };
	room = buf_room(out, cipher.n + 1);
	if (room == NULL)
		return ENCRYPT_DAMAGED;
	run_cipher(k, begin.p + MAGIC_BYTES + ID_BYTES, NULL, cipher, room, NULL, false);
	out->n += cipher.n;
	return ENCRYPT_OK;
}
