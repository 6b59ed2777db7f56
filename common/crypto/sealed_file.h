/*
 * sealed_file: a small file that is encrypted as a whole under a host key, and written at once.
 *
 *	"ddb encrypted 1\n", stamp (keyring.h), the sealed contents, u32 CRC-32 of all before it
 *
 * The purpose is "file", the nonce is that of offset 0, and there is no associated data.  So a copy of the file opens
 * under any name.  Readers take plain files, too.  Functions with `why` are as in host_keys.h.
 */
#ifndef COMMON_CRYPTO_SEALED_FILE_H
#define COMMON_CRYPTO_SEALED_FILE_H

#include "crypto/keyring.h"

#define SEALED_FILE_OVERHEAD (16 + KEYRING_STAMP_BYTES + CIPHER_TAG_BYTES + 4)

/* Appends the bytes of a file.  The keyring must have the key; with KEYRING_NONE the file is plain. */
void sealed_file_put(struct buf *out, uint64_t key, struct bytes contents);
uint64_t sealed_file_key(struct bytes raw); /* by the beginning of a file; KEYRING_NONE: it is plain */
/* Turns the bytes of the file at path into its contents, in place.  It loads the key if needed. */
bool sealed_file_open(const char *path, struct buf *raw, struct buf *why);

/* As file_replace, under the current key of this home, if it has one. */
int sealed_file_replace(const char *home, const char *path, struct bytes contents, unsigned flags);

#endif
