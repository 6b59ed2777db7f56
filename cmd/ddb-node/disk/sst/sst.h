/*
 * sst: reads a sorted string table (SST): a run in format 2.  Format: ddb-store(5).
 *
 * Only its summary stays in memory.  Pages of the filter, the sizes and the index, and the blocks, go through a cache.
 * Each function that returns int may also return an enum sst_trouble.  After a miss it can be called again.
 * Does not: log other troubles than SST_REFUSED, look into keys or rows.  An SST belongs to the thread of its context.
 */
#ifndef NODE_DISK_SST_SST_H
#define NODE_DISK_SST_SST_H

#include "disk/cache/cache.h"
#include "disk/cache/fetch.h"

enum sst_trouble {
	SST_FAILED = -1, /* see errno */
	SST_MISSED = -2, /* fetch.h */
	SST_DAMAGED = -3,
	SST_REFUSED = -4, /* its key is missing, or a sound part does not decrypt.  That is no damage; it is logged */
};

struct sst_context { /* what the SSTs of one reader share; the caller sets the first two */
	struct fetcher *fetcher;
	struct cache *cache;
	struct ZSTD_DCtx_s *z;
	struct buf stored;
};

void sst_context_fini(struct sst_context *c); /* leaves fetcher and cache */

struct sst;

struct sst *sst_open(struct sst_context *c, const char *path, uint64_t run); /* does no I/O */
void sst_close(struct sst *t);                                               /* no walk may be open */
const char *sst_damage(const struct sst *t);                                 /* what was damaged, for a message */

void sst_prefetch(const struct sst *t, uint64_t hash); /* speeds up a later sst_may_have */
int sst_may_have(struct sst *t, uint64_t hash);        /* 0: the filter does not have it; else 1 */
/* These two do not ask the filter.  1: found; 0: not in this SST. */
int sst_get(struct sst *t, struct bytes key, struct buf *row); /* appends */
int sst_size(struct sst *t, uint64_t hash, uint32_t *size);
int sst_locked(struct sst *t, struct bytes *keys); /* 0.  The locked keys, each with its length */

/* --- walking (sst_walk.c) */
struct sst_walk;

/*
 * From the first key >= from, reverse: from the last <= from; from.n = 0: all.  It does no I/O.
 *   until   the walk may omit the keys beyond this one, and does not read ahead there; n = 0: no limit
 *   narrow  the walk is likely to be short and to be repeated, like a Query: its blocks are cached
 */
struct sst_walk *sst_walk_new(struct sst *t, struct bytes from, struct bytes until, bool reverse, bool narrow);
void sst_walk_free(struct sst_walk *w);
void sst_walk_sample(struct sst_walk *w, uint32_t one_in); /* from now on it reads about one in so many blocks */
/* 1, valid until the next call; 0 at the end */
int sst_walk_next(struct sst_walk *w, struct bytes *key, struct bytes *row);
void sst_walk_ahead(struct sst_walk *w);              /* another read has missed: fetches the next blocks with it */
struct bytes sst_walk_rest(const struct sst_walk *w); /* the next rows, as far as they are at hand, for block_next */

/* --- salvaging (sst_salvage.c) */
struct sst_salvage {
	int (*block)(void *arg, struct bytes rows); /* a sound one; a result other than 0 ends the search */
	void (*lost)(void *arg);                    /* blocks are missing here */
	void *arg;
	bool strict;         /* a failed read is SST_FAILED, unless fetch_salvage takes it for damage */
	struct buf *outline; /* NULL, or it gets the content of that part, if there is a sound one */
};

/* Finds all sound blocks, in order, without index or summary.  Returns 0, a trouble, or the result of `block`. */
int sst_salvage(struct sst *t, const struct sst_salvage *to);

#endif
