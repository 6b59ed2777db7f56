/*
 * cache: unpacked parts of files, in a limited amount of memory.  Source: cmd/ddb-node/disk/cache/DESIGN, The cache.
 *
 * Filters and indexes are evicted last, because every read needs them.  A block begins on probation, and stays longer
 * only if it is used again, so blocks that are read once do not push out the hot ones (segmented LRU, with a clock).
 * Does not: read, lock.  A cache belongs to one thread.
 */
#ifndef NODE_DISK_CACHE_CACHE_H
#define NODE_DISK_CACHE_CACHE_H

#include <sys/queue.h>

#include "base/bytes.h"

enum cache_class { CACHE_INDEX, CACHE_BLOCK };

struct cache_owner { /* a file; begins all zero */
	LIST_HEAD(, cache_item) items;
};

struct cache_item {
	struct cache_item *next; /* in its bucket */
	TAILQ_ENTRY(cache_item) order;
	LIST_ENTRY(cache_item) sibling;
	const struct cache_owner *owner; /* NULL: it is not in the cache */
	uint64_t at;
	struct cache_item **shortcut;
	uint32_t n, refs;
	uint8_t queue;
	bool used; /* since the clock last passed it */
	uint8_t data[];
};

struct cache_totals {
	uint64_t index_bytes, block_bytes; /* index_bytes includes what cache_charge has added */
	uint64_t hits, misses;             /* of cache_find */
};

struct cache;

struct cache *cache_new(uint64_t bytes_max);
void cache_free(struct cache *c); /* all owners must have left */
struct cache_totals cache_totals(const struct cache *c);
void cache_resize(struct cache *c, uint64_t bytes_max); /* evicts at once what no longer fits */
void cache_charge(struct cache *c, int64_t bytes);      /* memory outside the cache that counts against its limit */

/* An item of n bytes that are yet to be written.  The caller holds it; it need never get into a cache. */
struct cache_item *cache_item_new(size_t n);
void cache_item_release(struct cache_item *item); /* accepts NULL.  A held item outlives its eviction */

static inline struct bytes cache_item_bytes(const struct cache_item *item)
{
	return (struct bytes){ item->data, item->n };
}

/* Holds an item, and notes that it was used. */
static inline struct cache_item *cache_item_use(struct cache_item *item)
{
	item->refs++;
	item->used = true;
	return item;
}

/*
 * Adds an item under a key that the cache does not have, and evicts others, or this one.  The caller still holds it.
 * A full cache turns a block without a shortcut away, unless it has done so lately.
 *   shortcut  if not NULL, it points to the item until that is evicted, and is NULL afterwards.  cache_find does not
 *             find such an item
 */
void cache_add(struct cache *c, struct cache_owner *owner, uint64_t at, enum cache_class class, struct cache_item *item,
               struct cache_item **shortcut);
/* Holds what it finds.  counts: the read is a reason to keep the item longer, as that of a scan is not. */
struct cache_item *cache_find(struct cache *c, const struct cache_owner *owner, uint64_t at, bool counts);
void cache_leave(struct cache *c, struct cache_owner *owner); /* evicts all its items */

#endif
