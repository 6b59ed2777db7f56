/*
 * memtable: the applied rows of all spaces that are in no run yet, in key order.  The node's WAL has them, too.
 *
 * A space is the key prefix of one replica's rows on this node: a number that is never used again (ddb-store(5)).
 * Rows are not copied.  They stay in the memory of their batch, which is freed when its last row is replaced.
 * Does not: lock.  One thread writes; when none does, any number of threads may read.
 */
#ifndef NODE_STORE_MEMTABLE_H
#define NODE_STORE_MEMTABLE_H

#include "store/store.h"

struct memtable;

struct memtable *memtable_new(uint64_t secret); /* secret: the key of the hash function */
void memtable_free(struct memtable *r);

/*
 * Takes ownership of the rows of b and their memory, but not of b.  They must be newer than all rows here, and have
 * `was` set.
 */
void memtable_add(struct memtable *r, uint32_t space, struct store_batch *b);
void memtable_drop(struct memtable *r, uint32_t space);
size_t memtable_bytes(const struct memtable *r); /* all that was ever added: about its size in the WAL */
size_t memtable_count(const struct memtable *r); /* rows and tombstones */
/* bytes of the rows in older memtables and runs that these replace */
uint64_t memtable_replaced(const struct memtable *r);
/* bytes of the rows that had the highest key of their space when they came */
size_t memtable_appended_bytes(const struct memtable *r, uint32_t space);

/* False: key is not here.  row->n = 0: a tombstone. */
bool memtable_get(const struct memtable *r, uint32_t space, struct bytes key, struct bytes *row);

/* Rows and tombstones in key order: from the first key >= from, reverse: from the last <= from.  from.n = 0: all. */
struct memtable_walk {
	const void *at;
	bool reverse;
};
struct memtable_walk memtable_seek(const struct memtable *r, uint32_t space, struct bytes from, bool reverse);
bool memtable_next(struct memtable_walk *w, struct bytes *key, struct bytes *row);
void memtable_prefetch(const struct memtable_walk *w); /* the next row of a forward walk (prefetch.h) */

/* The spaces that have rows, ascending; free(*out). */
size_t memtable_spaces(const struct memtable *r, uint32_t **out);

#endif
