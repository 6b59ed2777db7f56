/*
 * last_version: maps each key to the number of its last version.  A key takes about 50 bytes whatever its length,
 * because only 128 bits of its SHA-256 are stored.
 */
#ifndef ARCHIVE_PITR_LAST_VERSION_H
#define ARCHIVE_PITR_LAST_VERSION_H

#include "base/bytes.h"

struct last_version;

struct last_version *last_version_new(void);
void last_version_free(struct last_version *n); /* NULL is fine */
/* number must be above 0.  It replaces the key's previous number. */
void last_version_set(struct last_version *n, struct bytes key, uint64_t number);
uint64_t last_version_of(struct last_version *n, struct bytes key); /* 0: the key was never set */

#endif
