/*
 * hashed: finds entries by a hash, in the same time however many there are.
 *
 * Linear hashing (Litwin, 1980): each entry that comes adds a bucket, and one older bucket gives half of its entries to
 * that one.  So no entry waits until all others have moved.  Entries belong to the caller, and stay where they are
 * until linear_hash_fini.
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
	struct linear_hash_entry ***part; /* of the buckets, a fixed number each */
	size_t buckets, parts;
	size_t mask; /* of the hash, for all buckets there are or half of them */
};

void linear_hash_add(struct linear_hash *h, struct linear_hash_entry *e); /* e->hash is set; h: zeroed at first */
void linear_hash_fini(struct linear_hash *h);

/* The entries with that hash, the newest first; NULL: there is no more. */
const struct linear_hash_entry *linear_hash_first(const struct linear_hash *h, uint64_t hash);
const struct linear_hash_entry *linear_hash_next(const struct linear_hash_entry *e);

/* Who does not know the secret cannot choose values that have the same hash. */
uint64_t linear_hash_of(uint64_t secret, uint32_t space, struct bytes key);

#endif
