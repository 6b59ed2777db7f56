/*
 * sql_run: a run in format 1, an SQLite database of blocks (store/block.h); or a store of an earlier version.
 * Private to this folder.  The functions are as those of run.h, but every read waits for the disk.
 */
#ifndef NODE_DISK_SQLITE_SQL_RUN_H
#define NODE_DISK_SQLITE_SQL_RUN_H

#include "disk/run/run.h"
#include "disk/sst/sst_write.h"

/* --- writing (sql_run_write.c) */
struct sql_run_writer;

struct sql_run_writer *sql_run_create(const char *path, uint64_t number, uint64_t bytes, size_t row_bytes);
int sql_run_add(struct sql_run_writer *w, const struct sst_write_row *r);
void sql_run_add_collection(struct sql_run_writer *w, uint64_t hash);
int sql_run_finish(struct sql_run_writer *w);
void sql_run_abort(struct sql_run_writer *w);

/* --- reading */
struct sql_run;
struct sql_run_walk;

struct sql_run *sql_run_open(const char *path, uint64_t number, bool read_only);
struct sql_run *sql_run_open_old(const char *path, uint32_t space);
void sql_run_close(struct sql_run *r);

void sql_run_prefetch(const struct sql_run *r, uint64_t hash);
bool sql_run_may_have_key(const struct sql_run *r, uint64_t hash);
bool sql_run_may_have(const struct sql_run *r, const struct run_collection *c);
int sql_run_get(struct sql_run *r, struct bytes key, uint64_t hash, struct buf *row);
int sql_run_worth(struct sql_run *r, struct bytes key, uint64_t hash, struct store_worth *out);

struct sql_run_walk *sql_run_seek(struct sql_run *r, struct bytes from, bool reverse);
int sql_run_next(struct sql_run_walk *w, struct bytes *key, struct bytes *row);
void sql_run_end(struct sql_run_walk *w);

int sql_run_check(struct sql_run *r, void (*each)(void *arg, struct bytes from, struct bytes until), void *arg);
int sql_run_locked(struct sql_run *r, void (*each)(void *arg, struct bytes key), void *arg);

#endif
