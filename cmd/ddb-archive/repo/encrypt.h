/*
 * encrypt: objects that only those can read who have a key: AES-256-GCM, with the object's name as associated data.
 * Format: ddb-archive(5).
 *
 * The same object under the same name becomes the same bytes, so a write can be repeated, and of two writers of the
 * same object both succeed.  A key file has 64 hexadecimal digits a line, and is its owner's alone.  The first key is
 * used to write, all are used to read.
 */
#ifndef ARCHIVE_REPO_ENCRYPT_H
#define ARCHIVE_REPO_ENCRYPT_H

#include "base/bytes.h"

#define ENCRYPT_HEAD_BYTES 33                   /* before the object's bytes, */
#define ENCRYPT_BYTES (ENCRYPT_HEAD_BYTES + 48) /* and with those behind them */
#define ENCRYPT_ID_DIGITS 16

struct encrypt_keys;

struct encrypt_keys *encrypt_open(const char *path, struct buf *why); /* NULL: one line is appended to why */
void encrypt_close(struct encrypt_keys *s);                           /* NULL is fine */
const char *encrypt_id(const struct encrypt_keys *s); /* of the first key, ENCRYPT_ID_DIGITS hexadecimal digits */

/*
 * Put a new key at the beginning of the file, which is made if it is missing.  0, or -1: why says what went wrong, if
 * the log does not.
 */
int encrypt_add_key(const char *path, struct buf *why);

void encrypt_object(const struct encrypt_keys *s, const char *name, struct bytes object, struct buf *out);

enum encrypt_result {
	ENCRYPT_OK,
	ENCRYPT_NONE,    /* this is not sealed */
	ENCRYPT_NO_KEY,  /* with a key that is not known here */
	ENCRYPT_DAMAGED, /* or it has another name */
};

/* s: NULL has no keys.  ENCRYPT_OK: the object is appended to out. */
enum encrypt_result encrypt_decrypt(const struct encrypt_keys *s, const char *name, struct bytes raw, struct buf *out);
/* The same of the beginning of an object: as much as there is.  Nothing says whether it is damaged. */
enum encrypt_result encrypt_peek(const struct encrypt_keys *s, struct bytes begin, struct buf *out);
/* Is it as it was written?  No key is needed.  ENCRYPT_OK, ENCRYPT_NONE or ENCRYPT_DAMAGED. */
enum encrypt_result encrypt_check(struct bytes raw);
/* The id of the key with which it is sealed. */
void encrypt_id_of(struct bytes raw, char id[ENCRYPT_ID_DIGITS + 1]);

#endif
