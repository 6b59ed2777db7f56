/*
 * cipher: AES-256-GCM, for all that ddb encrypts at rest.  The code is OpenSSL's.  Source: NIST SP 800-38D.
 * To seal is to encrypt and to append the tag, which also covers the associated data.
 * A key must never seal two different texts with one nonce.  A cipher belongs to one thread at a time.
 * Does not: do I/O, know where keys come from.
 */
#ifndef COMMON_CRYPTO_CIPHER_H
#define COMMON_CRYPTO_CIPHER_H

#include "base/bytes.h"

#define CIPHER_KEY_BYTES 32
#define CIPHER_NONCE_BYTES 12
#define CIPHER_TAG_BYTES 16
#define CIPHER_VALUE_OVERHEAD (CIPHER_NONCE_BYTES + CIPHER_TAG_BYTES)

struct cipher;

struct cipher *cipher_new(const uint8_t key[CIPHER_KEY_BYTES]);
struct cipher *cipher_new_random(void); /* for scratch files: its key exists only in this process's memory */
void cipher_free(struct cipher *c);     /* wipes the key */

struct cipher_nonce {
	uint8_t v[CIPHER_NONCE_BYTES];
};

/* For a key that serves one file: the nonce of what stands at this offset.  It is the offset, and four zeros. */
struct cipher_nonce cipher_nonce_at(uint64_t offset);

/* Writes plain.n + CIPHER_TAG_BYTES bytes.  out may be plain.p, but must not overlap it otherwise. */
void cipher_seal(struct cipher *c, struct cipher_nonce nonce, struct bytes associated, struct bytes plain,
                 uint8_t *out);
/*
 * Writes sealed.n - CIPHER_TAG_BYTES bytes; out may be sealed.p.  False, with zeros in out: it was sealed with another
 * key, nonce or associated data, or it was altered.
 */
bool cipher_open(struct cipher *c, struct cipher_nonce nonce, struct bytes associated, struct bytes sealed,
                 uint8_t *out);
/* Decrypts the first begin.n bytes of a sealed text.  This cannot tell whether they were altered. */
void cipher_peek(struct cipher *c, struct cipher_nonce nonce, struct bytes begin, uint8_t *out);

/* A value is a random nonce and a sealed text.  One key may seal 2^32 values.  Both functions append to out. */
void cipher_put_value(struct cipher *c, struct bytes associated, struct bytes plain, struct buf *out);
bool cipher_get_value(struct cipher *c, struct bytes associated, struct bytes value, struct buf *out);

#endif
