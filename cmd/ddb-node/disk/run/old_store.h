/*
 * old_store: reads the stores of earlier versions: an SQLite database for each replication group, a row a row.  Formats
 * 1 to 4 are in ddb-store(5).  Nothing changes such a file but old_store_settle, once.
 * Functions that return int return -1 after logging an error, with the file's name.  A store that turns out to be
 * damaged is renamed (run_damaged).
 */
#ifndef NODE_DISK_RUN_OLD_STORE_H
#define NODE_DISK_RUN_OLD_STORE_H

#include "store/store.h"

#define OLD_STORE_VERSION 4 /* the last one */

struct old_store;

/* Move what the write-ahead log has into the database, and sync it: then the file is all there is. */
int old_store_settle(const char *path);

struct old_store *old_store_open(const char *path, bool read_only); /* a settled one; look: as in run.h */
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
