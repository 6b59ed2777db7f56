/*
 * sealed_value: a value with a salt, and so a key, of its own: the sealed text, and then its stamp (keyring.h).
 * The nonce is that of offset 0.  It opens by itself, and any number of them may be sealed.  Each costs about 3 us.
 */
#ifndef COMMON_CRYPTO_SEALED_VALUE_H
#define COMMON_CRYPTO_SEALED_VALUE_H

#include "crypto/keyring.h"

#define SEALED_VALUE_OVERHEAD (CIPHER_TAG_BYTES + KEYRING_STAMP_BYTES)

struct sealed_value_place { /* a value opens only in the place for which it was sealed */
	const char *purpose;
	uint64_t number; /* the associated data, as u64 */
};

/* Appends the value.  The keyring must have the key. */
void sealed_value_put(struct buf *out, uint64_t key, struct sealed_value_place place, struct bytes plain);
/*
 * Writes value.n - SEALED_VALUE_OVERHEAD bytes; out may be value.p.  The caller has verified a checksum of the value,
 * so a failure is no damage.  It is logged, with the path of the file that has the value.
 */
bool sealed_value_open(const char *path, struct sealed_value_place place, struct bytes value, uint8_t *out);
/* Logs that something in this file has a sound checksum, but a wrong tag. */
void sealed_value_say_altered(const char *path);

#endif
