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

#define SEALED_FILE_HEAD_BYTES (16 + KEYRING_STAMP_BYTES) /* what sealed_file_key needs */
#define SEALED_FILE_OVERHEAD (SEALED_FILE_HEAD_BYTES + CIPHER_TAG_BYTES + 4)

/* Appends the bytes of a file.  The keyring must have the key; with KEYRING_NONE the file is plain. */
void sealed_file_put(struct buf *out, uint64_t key, struct bytes contents);
uint64_t sealed_file_key(struct bytes raw); /* by the beginning of a file; KEYRING_NONE: it is plain */
/*
 * Turns the bytes of the file at path into its contents, in place.  It loads the key if needed.  On failure errno is
 * EBADMSG if the file is damaged, and else ENOKEY.
 */
bool sealed_file_open(const char *path, struct buf *raw, struct buf *why);

/* The key of a file, found as by openat.  1: read; 0: there is no such file, and no key; -1: KEYRING_UNKNOWN. */
int sealed_file_key_at(int dir, const char *path, uint64_t *key);
/* Reads the contents of a file into an empty out.  1: read; 0: there is no such file; -1.  Both set why and errno. */
int sealed_file_read(const char *path, struct buf *out, struct buf *why);

/*
 * The writers use the current key of the home, if it has one.  They take turns (FILE_TURNS), but one with
 * FILE_OUTPUT gives up instead of waiting.
 * sealed_file_replace is as file_replace.  sealed_file_create writes durably with mode 0600, unless the file is there:
 * 1 created, 0 it was there, -1.
 */
int sealed_file_replace(const char *home, const char *path, struct bytes contents, unsigned flags);
int sealed_file_create(const char *home, const char *path, struct bytes contents, struct buf *why);
/*
 * Rewrites a regular file durably, unless it is under the current key.  Its contents, mode and owner stay.  Anything
 * else at path is left alone.  A PATH.new that no writer holds is removed.
 */
bool sealed_file_renew(const char *home, const char *path, struct buf *why);

#endif
