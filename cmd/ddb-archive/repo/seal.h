/*
 * seal: objects that only those can read who have a key: AES-256-GCM, with the object's name as associated data.
 * Format: ddb-archive(5).
 *
 * The same object under the same name becomes the same bytes, so a write can be repeated, and of two writers of the same object both succeed.
 * A key file has 64 hexadecimal digits a line, and is its owner's alone.  The first key is used to write, all are used to read.
 */
#ifndef ARCHIVE_SEAL_H
#define ARCHIVE_SEAL_H

#include "base/bytes.h"

#define SEAL_HEAD_BYTES 33                       /* before the object's bytes, */
#define SEAL_BYTES (SEAL_HEAD_BYTES + 48)        /* and with those behind them */
#define SEAL_ID_DIGITS 16

struct seal;

struct seal *seal_open(const char *path, struct buf *why);       /* NULL: one line is appended to why */
void seal_close(struct seal *s);                                 /* NULL is fine */
const char *seal_id(const struct seal *s);                       /* of the first key, SEAL_ID_DIGITS hexadecimal digits */

/* Put a new key at the beginning of the file, which is made if it is missing.  0, or -1: why says what went wrong, if the log does not. */
int seal_add_key(const char *path, struct buf *why);

void seal_make(const struct seal *s, const char *name, struct bytes object, struct buf *out);

enum seal_result {
	SEAL_OK,
	SEAL_NONE,                               /* this is not sealed */
	SEAL_NO_KEY,                             /* with a key that is not known here */
	SEAL_DAMAGED,                            /* or it has another name */
};

/* s: NULL has no keys.  SEAL_OK: the object is appended to out. */
enum seal_result seal_take(const struct seal *s, const char *name, struct bytes raw, struct buf *out);
/* The same of the beginning of an object: as much as there is.  Nothing says whether it is damaged. */
enum seal_result seal_peek(const struct seal *s, struct bytes begin, struct buf *out);
/* Is it as it was written?  No key is needed.  SEAL_OK, SEAL_NONE or SEAL_DAMAGED. */
enum seal_result seal_check(struct bytes raw);
/* The id of the key with which it is sealed. */
void seal_id_of(struct bytes raw, char id[SEAL_ID_DIGITS + 1]);

#endif
