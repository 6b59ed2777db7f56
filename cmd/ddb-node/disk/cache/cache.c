#include "disk/cache/cache.h"

#include <assert.h>
#include <stdlib.h>

#include "base/mem.h"

#define BUCKET_BYTES 4096u /* the limit has about so many bytes for each bucket */
#define BUCKETS_MAX (1u << 26)
#define REHASH_FACTOR 4u       /* reads wait for a rehash, so only a limit that has grown so much is worth one */
#define BLOCKS_DIVISOR 8u      /* filters and indexes leave this fraction of the limit to blocks */
#define PROBATION_DIVISOR 8u   /* hot blocks leave this fraction of the blocks' memory to new ones */
#define SECOND_CHANCES_MAX 64u /* in one eviction, which must not walk the whole cache */
#define MALLOC_OVERHEAD_BYTES 16u

enum queue_name { INDEXES, PROBATION, HOT, QUEUES };

struct queue {
	TAILQ_HEAD(, cache_item) items; /* the oldest first */
	uint64_t bytes;
};

struct bucket {
	struct cache_item *first;
	uint32_t turned_away; /* the tag of the last block that `admits` has refused */
};

struct cache {
	uint64_t bytes_max, charged;
	struct queue queue[QUEUES];
	struct bucket *bucket; /* sized by the limit, so that no read waits for the table to grow */
	size_t buckets;
	uint64_t hits, misses;
};

static size_t buckets_for(uint64_t bytes)
{
	size_t n = 1;

	while (n < bytes / BUCKET_BYTES && n < BUCKETS_MAX)
		n *= 2;
	return n;
}

struct cache *cache_new(uint64_t bytes_max)
{
	struct cache *c = mem_new(sizeof *c);

	c->bytes_max = bytes_max;
	c->buckets = buckets_for(bytes_max);
	c->bucket = mem_new(c->buckets * sizeof *c->bucket);
	for (int i = 0; i < QUEUES; i++)
		TAILQ_INIT(&c->queue[i].items);
	return c;
}

void cache_free(struct cache *c)
{
	if (c == NULL)
		return;
	assert(c->queue[INDEXES].bytes + c->queue[PROBATION].bytes + c->queue[HOT].bytes + c->charged == 0);
	free(c->bucket);
	free(c);
}

struct cache_totals cache_totals(const struct cache *c)
{
	return (struct cache_totals){
		.index_bytes = c->queue[INDEXES].bytes + c->charged,
		.block_bytes = c->queue[PROBATION].bytes + c->queue[HOT].bytes,
		.hits = c->hits,
		.misses = c->misses,
	};
}

struct cache_item *cache_item_new(size_t n)
{
	struct cache_item *item = mem_resize(NULL, sizeof *item + n);

	assert(n <= UINT32_MAX);
	*item = (struct cache_item){ .n = (uint32_t)n, .refs = 1 };
	return item;
}

void cache_item_release(struct cache_item *item)
{
	if (item != NULL && --item->refs == 0)
		free(item);
}

static uint64_t cost_of(const struct cache_item *item)
{
	return sizeof *item + item->n + MALLOC_OVERHEAD_BYTES;
}

static uint64_t hash_of(const struct cache_owner *owner, uint64_t at)
{
	return ((uintptr_t)owner * 0x9e3779b97f4a7c15u + at) * 0xbf58476d1ce4e5b9u;
}

static struct bucket *bucket_of(const struct cache *c, const struct cache_owner *owner, uint64_t at)
{
	return &c->bucket[hash_of(owner, at) >> 32 & (c->buckets - 1)];
}

static void enqueue(struct cache *c, struct cache_item *item, enum queue_name name)
{
	item->queue = (uint8_t)name;
	item->used = false;
	TAILQ_INSERT_TAIL(&c->queue[name].items, item, order);
	c->queue[name].bytes += cost_of(item);
}

static void dequeue(struct cache *c, struct cache_item *item)
{
	TAILQ_REMOVE(&c->queue[item->queue].items, item, order);
	c->queue[item->queue].bytes -= cost_of(item);
}

static void evict(struct cache *c, struct cache_item *item)
{
	struct cache_item **link = item->shortcut != NULL ? item->shortcut
	                                                  : &bucket_of(c, item->owner, item->at)->first;

	while (*link != item)
		link = &(*link)->next;
	*link = item->next;
	dequeue(c, item);
	LIST_REMOVE(item, sibling);
	item->owner = NULL;
	cache_item_release(item);
}

/* The item that is next in line for eviction.  NULL: the cache is empty. */
static struct cache_item *oldest(const struct cache *c)
{
	uint64_t probation = c->queue[PROBATION].bytes, blocks = probation + c->queue[HOT].bytes;

	if (blocks <= c->bytes_max / BLOCKS_DIVISOR && c->queue[INDEXES].bytes > 0)
		return TAILQ_FIRST(&c->queue[INDEXES].items);
	return TAILQ_FIRST(&c->queue[probation > blocks / PROBATION_DIVISOR ? PROBATION : HOT].items);
}

static uint64_t used_bytes(const struct cache *c)
{
	return c->queue[INDEXES].bytes + c->queue[PROBATION].bytes + c->queue[HOT].bytes + c->charged;
}

static void make_room(struct cache *c)
{
	unsigned chances = SECOND_CHANCES_MAX;

	for (struct cache_item *item; used_bytes(c) > c->bytes_max && (item = oldest(c)) != NULL;) {
		if (item->used && chances > 0) {
			chances--;
			dequeue(c, item);
			enqueue(c, item, item->queue == INDEXES ? INDEXES : HOT);
		} else {
			evict(c, item);
		}
	}
}

static void rehash(struct cache *c, size_t buckets)
{
	struct bucket *old = c->bucket, *end = old + c->buckets;

	c->buckets = buckets;
	c->bucket = mem_new(buckets * sizeof *c->bucket);
	for (const struct bucket *from = old; from < end; from++)
		for (struct cache_item *item = from->first, *next; item != NULL; item = next) {
			struct bucket *to = bucket_of(c, item->owner, item->at);

			next = item->next;
			item->next = to->first;
			to->first = item;
		}
	free(old);
}

void cache_resize(struct cache *c, uint64_t bytes_max)
{
	c->bytes_max = bytes_max;
	make_room(c);
	if (buckets_for(bytes_max) >= REHASH_FACTOR * c->buckets)
		rehash(c, buckets_for(bytes_max));
}

void cache_charge(struct cache *c, int64_t bytes)
{
	c->charged += (uint64_t)bytes;
	make_room(c);
}

/*
 * A full cache takes a block only the second time (the doorkeeper of TinyLFU).  Most blocks do not come back soon, and
 * evicting another one for them costs a sixth of a get.
 */
static bool admits(struct cache *c, const struct cache_owner *owner, uint64_t at, const struct cache_item *item)
{
	struct bucket *b = bucket_of(c, owner, at);
	uint32_t tag = (uint32_t)hash_of(owner, at) | 1;

	if (used_bytes(c) + cost_of(item) <= c->bytes_max || b->turned_away == tag)
		return true;
	b->turned_away = tag;
	return false;
}

void cache_add(struct cache *c, struct cache_owner *owner, uint64_t at, enum cache_class class, struct cache_item *item,
               struct cache_item **shortcut)
{
	struct cache_item **link = shortcut != NULL ? shortcut : &bucket_of(c, owner, at)->first;

	assert(item->owner == NULL && (shortcut == NULL || *shortcut == NULL));
	if (class == CACHE_BLOCK && shortcut == NULL && !admits(c, owner, at, item))
		return;
	item->owner = owner;
	item->at = at;
	item->shortcut = shortcut;
	item->refs++;
	item->next = *link;
	*link = item;
	LIST_INSERT_HEAD(&owner->items, item, sibling);
	enqueue(c, item, class == CACHE_INDEX ? INDEXES : PROBATION);
	make_room(c);
}

struct cache_item *cache_find(struct cache *c, const struct cache_owner *owner, uint64_t at, bool counts)
{
	struct cache_item *item = bucket_of(c, owner, at)->first;

	while (item != NULL && (item->owner != owner || item->at != at))
		item = item->next;
	if (item == NULL) {
		c->misses++;
		return NULL;
	}
	c->hits++;
	item->refs++;
	if (counts && item->queue == PROBATION) {
		dequeue(c, item);
		enqueue(c, item, HOT);
	} else if (counts) {
		item->used = true;
	}
	return item;
}

void cache_leave(struct cache *c, struct cache_owner *owner)
{
	for (struct cache_item *item = LIST_FIRST(&owner->items), *next; item != NULL; item = next) {
		next = LIST_NEXT(item, sibling);
		evict(c, item);
	}
}
