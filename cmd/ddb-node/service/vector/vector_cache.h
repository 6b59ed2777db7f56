/*
 * vector_cache: gives searches the records of a group (vector_record.h) a page at a time, and keeps pages in memory.
 * Source: cmd/ddb-node/service/vector/DESIGN, Vector search.
 *
 * A page has all records of a range of keys.  The cached pages of a group do not overlap, and may leave gaps.  They
 * follow the group's log, so a cached page is equal to one that is read from the store.
 * Invariant: between calls, the pages of all groups take at most service_options.vector_bytes.  After that was
 * lowered, the next ticks drop the excess.
 */
#ifndef NODE_SERVICE_VECTOR_VECTOR_CACHE_H
#define NODE_SERVICE_VECTOR_VECTOR_CACHE_H

#include <sys/queue.h>

#include "service/vector/vector_record.h"

/* A page is read up to one of these two limits, and may grow to twice that. */
#define VECTOR_CACHE_PAGE_BYTES ((size_t)64 << 10)
#define VECTOR_CACHE_PAGE_ROWS 128u

#define VECTOR_CACHE_KEEP_US 10000000u  /* a page that was used more recently does not make room for another one */
#define VECTOR_CACHE_IDLE_US 600000000u /* one that was not used for so long is dropped */

struct node;
struct group;
struct vector_cache; /* the cached pages of a group; it exists while there are any */
struct vector_page;
TAILQ_HEAD(vector_pages, vector_page);

struct vector_pool {               /* of a node */
	struct vector_pages pages; /* the least recently used first */
	uint64_t bytes;
	struct buf records, high; /* of the page that was last read from the store */
};

struct vector_view { /* of a page */
	struct bytes records;
	struct bytes high; /* the first key after its range; empty: it reaches to the end */
	bool cached;       /* false: it has just been read from the store */
};

void vector_cache_init(struct vector_pool *pool);
void vector_cache_fini(struct vector_pool *pool); /* after vector_cache_drop for all groups */

/*
 * The page that has the key `from`, as of the newest chosen entry; valid until the next call.  `to` is where the search
 * ends, within the group's range; a cached page may reach beyond both keys.  False: as image_get.
 */
bool vector_cache_get(struct node *n, struct group *g, const struct vector_shape *shape, struct bytes from,
                      struct bytes to, struct vector_view *out);
void vector_cache_follow(struct node *n, struct group *g); /* apply the newly chosen entries to g's pages */
void vector_cache_drop(struct node *n, struct group *g);   /* g's rows have changed without an entry, or g is freed */
void vector_cache_tick(struct node *n);                    /* drops idle pages */

/* Is key below `high`, the end of a range?  An empty one is above all keys. */
static inline bool vector_cache_below(struct bytes key, struct bytes high)
{
	return high.n == 0 || bytes_cmp(key, high) < 0;
}

#endif
