/*
 * keyring: the host keys that this process holds, and the keys of files that derive from them.  See ddb-encryption(7).
 *
 *   id         of a host key: the first 8 bytes of HMAC-SHA-256 of "id" under it, as a big-endian number.  It is never
 *              KEYRING_NONE, which stands for "not encrypted", nor KEYRING_UNKNOWN
 *   stamp      what a file says about its key: the id of a host key as u64, and a random salt of 32 bytes
 *   file key   HMAC-SHA-256 of the purpose, a zero byte and the salt, under the host key
 *
 * Each file has a new salt, and so a key of its own.  Therefore an offset in the file is a safe nonce.
 * A process has one keyring, as it has one log.  An id names the same key in every home, and keys are only added.
 * Any thread may call these functions.  Does not: do I/O (host_keys.h does).
 */
#ifndef COMMON_CRYPTO_KEYRING_H
#define COMMON_CRYPTO_KEYRING_H

#include <inttypes.h>

#include "crypto/cipher.h"

#define KEYRING_NONE 0u
#define KEYRING_UNKNOWN UINT64_MAX /* in a count: files that may need any key */
#define KEYRING_ID "%016" PRIx64   /* how an id is printed */
#define KEYRING_SALT_BYTES 32
#define KEYRING_STAMP_BYTES (8 + KEYRING_SALT_BYTES)

uint64_t keyring_id(const uint8_t key[CIPHER_KEY_BYTES]);
bool keyring_parse_id(struct bytes text, uint64_t *id);    /* as KEYRING_ID prints it */
uint64_t keyring_add(const uint8_t key[CIPHER_KEY_BYTES]); /* returns its id */
bool keyring_has(uint64_t id);                             /* true for KEYRING_NONE */
void keyring_clear(void);                                  /* wipes all keys; ciphers that exist stay usable */

struct keyring_name {
	char text[17];
};

struct keyring_name keyring_name(uint64_t id); /* its digits, "none" or "unknown" */
bool keyring_parse_name(struct bytes text, uint64_t *id);

struct keyring_stamp {
	uint64_t key;
	uint8_t salt[KEYRING_SALT_BYTES];
};

struct keyring_stamp keyring_stamp_new(uint64_t key); /* with a salt from the kernel */
void keyring_stamp_put(uint8_t out[KEYRING_STAMP_BYTES], const struct keyring_stamp *s);
struct keyring_stamp keyring_stamp_get(const uint8_t raw[KEYRING_STAMP_BYTES]);

/* The cipher of a file.  purpose: one word for each kind of file.  NULL: the keyring lacks the stamp's key. */
struct cipher *keyring_cipher(const struct keyring_stamp *s, const char *purpose);

#endif
