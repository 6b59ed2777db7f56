/*
 * resting: applied rows that are in no run yet, of all spaces, in key order.  The node's log has them, too.
 *
 * A space is the life of one replica's rows on this node: a number that is never used again (ddb-store(5)).
 * Rows stay in the memory of the batches that brought them, which is freed with the last of its rows.
 * Does not: lock.  One thread writes; when nobody does, any number of threads may read.
 */
#ifndef STORE_RESTING_H
#define STORE_RESTING_H

#include "store/store.h"

struct resting;

struct resting *resting_new(uint64_t secret);            /* who knows it can choose keys that are slow to find */
void resting_free(struct resting *r);

/* Takes over the rows of b and their memory, not b itself.  They are newer than all that is here, and say what they replace. */
void resting_add(struct resting *r, uint32_t space, struct store_batch *b);
void resting_drop(struct resting *r, uint32_t space);
size_t resting_bytes(const struct resting *r);           /* all that was ever added: as much as the log has of it, about */
size_t resting_count(const struct resting *r);           /* rows and deletes */
uint64_t resting_replaced(const struct resting *r);      /* bytes of the rows elsewhere that were under their keys */

/* False: nothing is known of key here.  row->n = 0: it is deleted. */
bool resting_get(const struct resting *r, uint32_t space, struct bytes key, struct bytes *row);

/* Rows and deletes in key order: from the first key >= from, reverse: from the last <= from; from.n = 0: from the very end. */
struct resting_walk {
	const void *at;
	bool reverse;
};
struct resting_walk resting_seek(const struct resting *r, uint32_t space, struct bytes from, bool reverse);
bool resting_next(struct resting_walk *w, struct bytes *key, struct bytes *row);

/* The spaces that have rows, ascending; free(*out). */
size_t resting_spaces(const struct resting *r, uint32_t **out);

#endif
