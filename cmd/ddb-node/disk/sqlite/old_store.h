/*
 * old_store: reads the stores of earlier versions: an SQLite database for each replication group, with an SQL row for
 * each key.  Formats 1 to 4 are in ddb-store(5).  Only old_store_settle changes such a file, once.
 * Functions that return int return -1 after logging an error, with the file's name.  A store that turns out to be
 * damaged is renamed, unless it is read_only.
 */
#ifndef NODE_DISK_SQLITE_OLD_STORE_H
#define NODE_DISK_SQLITE_OLD_STORE_H

#include "store/store.h"

#define OLD_STORE_VERSION 4 /* the last one */

struct old_store;

/* Moves SQLite's own write-ahead log into the database and syncs it, so that the one file has everything. */
int old_store_settle(const char *path);

struct old_store *old_store_open(const char *path, bool read_only); /* after old_store_settle; read_only: as in run.h */
void old_store_close(struct old_store *s);
int old_store_meta(struct old_store *s, struct store_meta *out);
int old_store_get(struct old_store *s, struct bytes key, struct buf *row); /* 1 appended to row, 0 absent */
/* Calls each with every key that is locked, in order. */
int old_store_locked(struct old_store *s, void (*each)(void *arg, struct bytes key), void *arg);

struct old_store_walk;
/* From the first key >= from, reverse: from the last <= from; from.n = 0: all. */
struct old_store_walk *old_store_seek(struct old_store *s, struct bytes from, bool reverse);
/* 1, valid until the next call; 0 at the end */
int old_store_next(struct old_store_walk *w, struct bytes *key, struct bytes *row);
void old_store_end(struct old_store_walk *w);

#endif
