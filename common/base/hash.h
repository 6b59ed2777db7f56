/*
 * hash: SHA-256, HMAC-SHA-256, MD5 and GMAC for the paths of requests.  A state is a plain value: it allocates
 * nothing, needs no cleanup, and may be copied.
 * The code is OpenSSL's, but not by way of EVP.  The first use of EVP loads a configuration and all algorithms, which
 * costs a process 2 ms and 1 MB, and each later use allocates.
 */
#ifndef COMMON_BASE_HASH_H
#define COMMON_BASE_HASH_H

#include <openssl/md5.h>
#include <openssl/sha.h>

#include "base/bytes.h"

#define HASH_SHA256_BYTES 32
#define HASH_MD5_BYTES 16
#define HASH_GMAC_BYTES 16

struct hash_sha256 {
	SHA256_CTX ctx;
};

void hash_sha256_init(struct hash_sha256 *h);
void hash_sha256_add(struct hash_sha256 *h, struct bytes v);
void hash_sha256_end(struct hash_sha256 *h, uint8_t out[HASH_SHA256_BYTES]);
void hash_sha256(struct bytes v, uint8_t out[HASH_SHA256_BYTES]); /* all three steps */

/* A key, prepared for any number of messages; as secret as the key.  Source: RFC 2104. */
struct hash_hmac {
	struct hash_sha256 inner, outer;
};

void hash_hmac_init(struct hash_hmac *m, struct bytes key);
void hash_hmac(const struct hash_hmac *m, struct bytes v, uint8_t out[HASH_SHA256_BYTES]);

struct hash_md5 {
	MD5_CTX ctx;
};

void hash_md5_init(struct hash_md5 *h);
void hash_md5_add(struct hash_md5 *h, struct bytes v);
void hash_md5_end(struct hash_md5 *h, uint8_t out[HASH_MD5_BYTES]);

/*
 * A checksum of 128 bits: AES-128-GMAC with a key and a 12-byte nonce of zeros (NIST SP 800-38D).  It is several times
 * as fast as SHA-256.  It detects accidents, but anybody can make collisions.
 */
void hash_gmac(struct bytes v, uint8_t out[HASH_GMAC_BYTES]);

#endif
