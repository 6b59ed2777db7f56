/*
 * memtable: applied rows that are in no run yet, of all spaces, in key order.  The node's log has them, too.
 *
 * A space is the life of one replica's rows on this node: a number that is never used again (ddb-store(5)).
 * Rows stay in the memory of the batches that brought them, which is freed with the last of its rows.
 * Does not: lock.  One thread writes; when nobody does, any number of threads may read.
 */
#ifndef NODE_STORE_MEMTABLE_H
#define NODE_STORE_MEMTABLE_H

#include "store/store.h"

struct memtable;

struct memtable *memtable_new(uint64_t secret); /* who knows it can choose keys that are slow to find */
void memtable_free(struct memtable *r);

/*
 * Takes over the rows of b and their memory, not b itself.  They are newer than all that is here, and say what they
 * replace.
 */
void memtable_add(struct memtable *r, uint32_t space, struct store_batch *b);
void memtable_drop(struct memtable *r, uint32_t space);
size_t memtable_bytes(const struct memtable *r);      /* all that was ever added: as much as the log has of it, about */
size_t memtable_count(const struct memtable *r);      /* rows and deletes */
uint64_t memtable_replaced(const struct memtable *r); /* bytes of the rows elsewhere that were under their keys */

/* False: nothing is known of key here.  row->n = 0: it is deleted. */
bool memtable_get(const struct memtable *r, uint32_t space, struct bytes key, struct bytes *row);

/*
 * Rows and deletes in key order: from the first key >= from, reverse: from the last <= from; from.n = 0: from the very
 * end.
 */
struct memtable_walk {
	const void *at;
	bool reverse;
};
struct memtable_walk memtable_seek(const struct memtable *r, uint32_t space, struct bytes from, bool reverse);
bool memtable_next(struct memtable_walk *w, struct bytes *key, struct bytes *row);

/* The spaces that have rows, ascending; free(*out). */
size_t memtable_spaces(const struct memtable *r, uint32_t **out);

#endif
