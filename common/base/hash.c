#define OPENSSL_API_COMPAT 10101 /* OpenSSL 3 has these functions, but would like everybody to use EVP */
#include "base/hash.h"

#include <openssl/aes.h>
#include <openssl/modes.h>
#include <stdlib.h>
#include <string.h>

#define INNER_PAD 0x36
#define OUTER_PAD 0x5c
#define GMAC_NONCE_BYTES 12

void hash_sha256_init(struct hash_sha256 *h)
{
	SHA256_Init(&h->ctx);
}

void hash_sha256_add(struct hash_sha256 *h, struct bytes v)
{
	SHA256_Update(&h->ctx, v.p, v.n);
}

void hash_sha256_end(struct hash_sha256 *h, uint8_t out[HASH_SHA256_BYTES])
{
	SHA256_Final(out, &h->ctx);
}

void hash_sha256(struct bytes v, uint8_t out[HASH_SHA256_BYTES])
{
	struct hash_sha256 h;

	hash_sha256_init(&h);
	hash_sha256_add(&h, v);
	hash_sha256_end(&h, out);
}

/* key has at most one block. */
static void begin_with_key(struct hash_sha256 *h, struct bytes key, uint8_t pad)
{
	uint8_t block[SHA256_CBLOCK];

	memset(block, pad, sizeof block);
	for (size_t i = 0; i < key.n; i++)
		block[i] ^= key.p[i];
	hash_sha256_init(h);
	hash_sha256_add(h, (struct bytes){ block, sizeof block });
	explicit_bzero(block, sizeof block);
}

void hash_hmac_init(struct hash_hmac *m, struct bytes key)
{
	uint8_t shorter[HASH_SHA256_BYTES];

	if (key.n > SHA256_CBLOCK) {
		hash_sha256(key, shorter);
		key = (struct bytes){ shorter, sizeof shorter };
	}
	begin_with_key(&m->inner, key, INNER_PAD);
	begin_with_key(&m->outer, key, OUTER_PAD);
	explicit_bzero(shorter, sizeof shorter);
}

void hash_hmac(const struct hash_hmac *m, struct bytes v, uint8_t out[HASH_SHA256_BYTES])
{
	struct hash_sha256 h = m->inner;

	hash_sha256_add(&h, v);
	hash_sha256_end(&h, out);
	h = m->outer;
	hash_sha256_add(&h, (struct bytes){ out, HASH_SHA256_BYTES });
	hash_sha256_end(&h, out);
}

void hash_md5_init(struct hash_md5 *h)
{
	MD5_Init(&h->ctx);
}

void hash_md5_add(struct hash_md5 *h, struct bytes v)
{
	MD5_Update(&h->ctx, v.p, v.n);
}

void hash_md5_end(struct hash_md5 *h, uint8_t out[HASH_MD5_BYTES])
{
	MD5_Final(out, &h->ctx);
}

static void encrypt_block(const uint8_t in[AES_BLOCK_SIZE], uint8_t out[AES_BLOCK_SIZE], const void *key)
{
	AES_encrypt(in, out, key);
}

/* The context has the powers of the hash key, which take longer to compute than a checksum.  A thread keeps it. */
void hash_gmac(struct bytes v, uint8_t out[HASH_GMAC_BYTES])
{
	static const uint8_t zeros[AES_BLOCK_SIZE];
	static thread_local GCM128_CONTEXT *gcm;
	static thread_local AES_KEY key;

	if (gcm == NULL) {
		AES_set_encrypt_key(zeros, 8 * sizeof zeros, &key);
		gcm = CRYPTO_gcm128_new(&key, encrypt_block);
		if (gcm == NULL)
			abort(); /* out of memory */
	}
	CRYPTO_gcm128_setiv(gcm, zeros, GMAC_NONCE_BYTES);
	CRYPTO_gcm128_aad(gcm, v.p, v.n);
	CRYPTO_gcm128_tag(gcm, out, HASH_GMAC_BYTES);
}
