#include "crypto/cipher.h"

#include <assert.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "os/entropy.h"

/* A struct cipher is OpenSSL's context itself, which keeps the expanded key. */
static EVP_CIPHER_CTX *context_of(struct cipher *c)
{
	return (EVP_CIPHER_CTX *)c;
}

/* Only a lack of memory or OpenSSL's configuration can fail these calls.  That must not look like a bad tag. */
static void must(int result)
{
	const char *reason;

	if (result == 1)
		return;
	reason = ERR_reason_error_string(ERR_get_error());
	log_err("OpenSSL cannot run AES-256-GCM: %s", reason != NULL ? reason : "out of memory");
	log_queue_exit(DDB_EXIT_IO);
}

struct cipher *cipher_new(const uint8_t key[CIPHER_KEY_BYTES])
{
	EVP_CIPHER_CTX *x = EVP_CIPHER_CTX_new();

	must(x != NULL && EVP_CipherInit_ex(x, EVP_aes_256_gcm(), NULL, key, NULL, 1) == 1);
	return (struct cipher *)x;
}

struct cipher *cipher_new_random(void)
{
	uint8_t key[CIPHER_KEY_BYTES];
	struct cipher *c;

	entropy_fill(key, sizeof key);
	c = cipher_new(key);
	explicit_bzero(key, sizeof key);
	return c;
}

void cipher_free(struct cipher *c)
{
	EVP_CIPHER_CTX_free(context_of(c));
}

struct cipher_nonce cipher_nonce_at(uint64_t offset)
{
	struct cipher_nonce nonce = { { 0 } };

	store_u64(nonce.v, offset);
	return nonce;
}

static void run(EVP_CIPHER_CTX *x, bool encrypt, const struct cipher_nonce *nonce, struct bytes associated,
                struct bytes in, uint8_t *out)
{
	int n;

	assert(associated.n <= INT_MAX && in.n <= INT_MAX);
	must(EVP_CipherInit_ex(x, NULL, NULL, NULL, nonce->v, encrypt));
	if (associated.n > 0)
		must(EVP_CipherUpdate(x, NULL, &n, associated.p, (int)associated.n));
	if (in.n > 0)
		must(EVP_CipherUpdate(x, out, &n, in.p, (int)in.n));
}

void cipher_seal(struct cipher *c, struct cipher_nonce nonce, struct bytes associated, struct bytes plain, uint8_t *out)
{
	EVP_CIPHER_CTX *x = context_of(c);
	int n;

	run(x, true, &nonce, associated, plain, out);
	must(EVP_CipherFinal_ex(x, out + plain.n, &n));
	must(EVP_CIPHER_CTX_ctrl(x, EVP_CTRL_GCM_GET_TAG, CIPHER_TAG_BYTES, out + plain.n));
}

bool cipher_open(struct cipher *c, struct cipher_nonce nonce, struct bytes associated, struct bytes sealed,
                 uint8_t *out)
{
	EVP_CIPHER_CTX *x = context_of(c);
	uint8_t tag[CIPHER_TAG_BYTES];
	int n;

	if (sealed.n < sizeof tag)
		return false;
	sealed.n -= sizeof tag;
	memcpy(tag, sealed.p + sealed.n, sizeof tag);
	run(x, false, &nonce, associated, sealed, out);
	must(EVP_CIPHER_CTX_ctrl(x, EVP_CTRL_GCM_SET_TAG, sizeof tag, tag));
	if (EVP_CipherFinal_ex(x, tag, &n) == 1)
		return true;
	if (sealed.n > 0)
		explicit_bzero(out, sealed.n);
	return false;
}

void cipher_peek(struct cipher *c, struct cipher_nonce nonce, struct bytes begin, uint8_t *out)
{
	run(context_of(c), false, &nonce, BYTES_NONE, begin, out);
}

void cipher_put_value(struct cipher *c, struct bytes associated, struct bytes plain, struct buf *out)
{
	uint8_t *p = buf_room(out, CIPHER_VALUE_OVERHEAD + plain.n);
	struct cipher_nonce nonce;

	if (p == NULL)
		return;
	entropy_fill(nonce.v, sizeof nonce.v);
	memcpy(p, nonce.v, sizeof nonce.v);
	cipher_seal(c, nonce, associated, plain, p + sizeof nonce.v);
	out->n += CIPHER_VALUE_OVERHEAD + plain.n;
}

bool cipher_get_value(struct cipher *c, struct bytes associated, struct bytes value, struct buf *out)
{
	struct cipher_nonce nonce;
	uint8_t *p;

	if (value.n < CIPHER_VALUE_OVERHEAD)
		return false;
	memcpy(nonce.v, value.p, sizeof nonce.v);
	p = buf_room(out, value.n > CIPHER_VALUE_OVERHEAD ? value.n - CIPHER_VALUE_OVERHEAD : 1);
	if (p == NULL ||
	    !cipher_open(c, nonce, associated, (struct bytes){ value.p + sizeof nonce.v, value.n - sizeof nonce.v }, p))
		return false;
	out->n += value.n - CIPHER_VALUE_OVERHEAD;
	return true;
}
