/*
 * empty_ranges: remembers ranges of keys that have no rows, so that a cursor can seek past their tombstones.
 * Source: cmd/ddb-node/disk/lsm/DESIGN, Tombstones.
 * It is a cache: the least recently used ranges make room for new ones.
 * Does not: read rows.  The caller must report every row that it stores.
 */
#ifndef NODE_STORE_EMPTY_RANGES_H
#define NODE_STORE_EMPTY_RANGES_H

#include <sys/queue.h>

#include "store/store.h"

#define EMPTY_RANGES_MAX 4096
#define EMPTY_RANGES_BYTES_MAX (1u << 20) /* of their keys */

struct empty_range {
	uint32_t space;
	struct buf low, high; /* no row has a key from low on and below high */
	TAILQ_ENTRY(empty_range) lru;
};

struct empty_ranges {
	struct empty_range **sorted; /* by space and key; they neither overlap nor touch */
	size_t n, bytes;
	TAILQ_HEAD(, empty_range) lru; /* the least recently used one first */
};

void empty_ranges_init(struct empty_ranges *e);
void empty_ranges_fini(struct empty_ranges *e);

/* The range that has key, valid until the ranges change; NULL: none has. */
const struct empty_range *empty_ranges_find(const struct empty_ranges *e, uint32_t space, struct bytes key);
/* Notes that a space has no row from the key `first` to the key `last`, both included.  That counts as a use. */
void empty_ranges_add(struct empty_ranges *e, uint32_t space, struct bytes first, struct bytes last);
/* Takes the keys of new rows out of the ranges.  rows: sorted by key; tombstones among them change nothing. */
void empty_ranges_fill(struct empty_ranges *e, uint32_t space, const struct store_row *rows, size_t n);

#endif
