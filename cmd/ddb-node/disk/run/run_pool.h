/*
 * run_pool: the open runs and blob files of one thread, and their cache.
 * An SST stays open until it is deleted, though its descriptor does not.  Of the runs in format 1, the least recently
 * used one is closed beyond a limit.
 */
#ifndef NODE_DISK_RUN_RUN_POOL_H
#define NODE_DISK_RUN_RUN_POOL_H

#include "disk/cache/cache.h"
#include "disk/run/blob.h"
#include "disk/run/manifest.h"
#include "disk/run/run.h"

#define RUN_POOL_SQL_MAX 110u /* open runs in format 1; their memory is not the cache's */

struct run_pool_options {
	const char *dir;         /* the caller's */
	struct fetcher *fetcher; /* the caller's; several pools of a thread may share it */
	uint64_t cache_bytes;
	unsigned sql_max;
	bool read_only; /* as in run.h */
};

struct run_pool;

struct run_pool *run_pool_new(const struct run_pool_options *o);
void run_pool_free(struct run_pool *p); /* no walk may be open */
struct fetcher *run_pool_fetcher(const struct run_pool *p);
void run_pool_resize(struct run_pool *p, uint64_t cache_bytes);
struct cache_totals run_pool_totals(const struct run_pool *p);

/* A read of this file has failed.  Those who read a run say so; run_pool_read_blob does it by itself. */
void run_pool_blame(struct run_pool *p, uint64_t number);
uint64_t run_pool_take_suspect(struct run_pool *p); /* the last such file since the previous call; 0: none */

/* NULL after logging why.  It may close another run in format 1 that has no walk. */
struct run *run_pool_open(struct run_pool *p, const struct manifest_run *of);
/* run_prefetch, if the run is open and was used lately */
void run_pool_prefetch(struct run_pool *p, uint64_t number, uint64_t hash);
int run_pool_read_blob(struct run_pool *p, const struct blob_ref *ref, struct buf *out);    /* as blob_fetch */
int run_pool_salvage_blob(struct run_pool *p, const struct blob_ref *ref, struct buf *out); /* as blob_salvage */
void run_pool_blob_ahead(struct run_pool *p, const struct blob_ref *ref);                   /* as fetch_ahead */
/* The run or blob file is about to be deleted; no walk may be open. */
void run_pool_close(struct run_pool *p, uint64_t number);

#endif
