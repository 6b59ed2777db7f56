/*
 * newest: of many versions of many keys, which is the last of each.  Versions are numbered as they come.
 * A key takes some 50 bytes, whatever its length.  Keys are told apart by a part of their SHA-256.
 */
#ifndef ARCHIVE_NEWEST_H
#define ARCHIVE_NEWEST_H

#include "base/bytes.h"

struct newest;

struct newest *newest_new(void);
void newest_free(struct newest *n);              /* NULL is fine */
void newest_note(struct newest *n, struct bytes key, uint64_t number);  /* number > 0; it replaces the one before */
uint64_t newest_of(struct newest *n, struct bytes key);                 /* 0: the key never came */

#endif
