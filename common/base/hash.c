#define OPENSSL_API_COMPAT 10101 /* OpenSSL 3 has these functions, but would like everybody to use EVP */
#include "base/hash.h"

#include <string.h>

#define INNER_PAD 0x36
#define OUTER_PAD 0x5c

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
