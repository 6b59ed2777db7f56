/*
 * linear_hash: an intrusive hash table that grows without pauses.
 *
 * Linear hashing (Litwin, 1980): each insert adds one hash bucket, and splits one older bucket's entries with it.  So
 * no insert waits for a rehash of the whole table.  Entries belong to the caller, and must stay until linear_hash_fini.
 */
#ifndef NODE_STORE_LINEAR_HASH_H
#define NODE_STORE_LINEAR_HASH_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

struct linear_hash_entry {
	struct linear_hash_entry *next; /* in the same bucket */
	uint64_t hash;
};

struct linear_hash {
	struct linear_hash_entry ***part; /* arrays of a fixed number of buckets */
	size_t buckets, parts;
	size_t mask; /* a power of two, less one, that covers all buckets */
};

void linear_hash_add(struct linear_hash *h, struct linear_hash_entry *e); /* e->hash is set; h: zeroed at first */
void linear_hash_fini(struct linear_hash *h);

/* The entries with that hash, the newest first; NULL: there is no more. */
const struct linear_hash_entry *linear_hash_first(const struct linear_hash *h, uint64_t hash);
const struct linear_hash_entry *linear_hash_next(const struct linear_hash_entry *e);

/* A keyed hash: without the secret, a client cannot choose keys that collide. */
uint64_t linear_hash_of(uint64_t secret, uint32_t space, struct bytes key);

#endif
