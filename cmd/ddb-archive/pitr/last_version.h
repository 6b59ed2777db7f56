/*
 * last_version: of many versions of many keys, which is the last of each.  Versions are numbered as they come.
 * A key takes some 50 bytes, whatever its length.  Keys are told apart by a part of their SHA-256.
 */
#ifndef ARCHIVE_PITR_LAST_VERSION_H
#define ARCHIVE_PITR_LAST_VERSION_H

#include "base/bytes.h"

struct last_version;

struct last_version *last_version_new(void);
void last_version_free(struct last_version *n); /* NULL is fine */
/* number > 0; it replaces the one before */
void last_version_set(struct last_version *n, struct bytes key, uint64_t number);
uint64_t last_version_of(struct last_version *n, struct bytes key); /* 0: the key never came */

#endif
