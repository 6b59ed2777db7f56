/*
 * access_seal: the file HOME/access.key, and what is sealed with it.  The catalogue's rows lie in the log of every node
 * and in the archive, so they hold the secrets of access keys only sealed.
 *
 *   access.key   64 hexadecimal digits and a newline: 32 random bytes.  Mode 0600.  The host may encrypt it
 *   derived key  HMAC-SHA-256 of a purpose, under those bytes.  They are used for nothing else
 *   fingerprint  the first 8 bytes of the key for "fingerprint", as 16 hexadecimal digits
 *   sealed       u8 1, nonce (12 random bytes), AES-256-GCM ciphertext, tag (16 bytes)
 *
 * A secret is sealed under the key for "secrets", with the access key id as associated data.
 * Does not: log (errors come back as text).
 */
#ifndef COMMON_ACCESS_ACCESS_SEAL_H
#define COMMON_ACCESS_ACCESS_SEAL_H

#include "access/access_record.h"

#define ACCESS_SEAL_FILE "access.key"
#define ACCESS_SEAL_KEY_BYTES 32
#define ACCESS_SEAL_OVERHEAD 29
#define ACCESS_FINGERPRINT_BYTES 16
#define ACCESS_SEAL_SESSIONS "sessions" /* the purpose of the key for session tokens */

/* The contents of access.key, or a derived key. */
struct access_seal {
	uint8_t key[ACCESS_SEAL_KEY_BYTES];
};

/* Create HOME/access.key durably, unless it is there.  It appears whole or not at all.  1 created, 0 was there, -1. */
int access_seal_create(const char *home, char why[ACCESS_WHY_MAX]);
/* 1 read; 0: there is no such file; -1: it is malformed, open to others, or lacks its host key.  Both set why. */
int access_seal_read(const char *home, struct access_seal *out, char why[ACCESS_WHY_MAX]);
int access_seal_read_file(const char *path, struct access_seal *out, char why[ACCESS_WHY_MAX]); /* under any name */
/* As access_seal_read, but also -1 if the file lacks the catalogue's fingerprint, unless that is empty. */
int access_seal_read_for(const char *home, struct bytes fingerprint, struct access_seal *out, char why[ACCESS_WHY_MAX]);
void access_seal_wipe(struct access_seal *s);

void access_seal_fingerprint(const struct access_seal *file, char out[ACCESS_FINGERPRINT_BYTES + 1]);
void access_seal_derive(const struct access_seal *file, const char *purpose, struct access_seal *out);

/* With a derived key.  Both append to out.  False: another key or other associated data, or it was altered. */
void access_seal_put(const struct access_seal *derived, struct bytes associated, struct bytes plain, struct buf *out);
bool access_seal_get(const struct access_seal *derived, struct bytes associated, struct bytes sealed, struct buf *out);

/* The same for the secret of an access key. */
void access_seal_put_secret(const struct access_seal *file, struct bytes key_id, struct bytes secret, struct buf *out);
bool access_seal_get_secret(const struct access_seal *file, struct bytes key_id, struct bytes sealed, struct buf *out);

#endif
