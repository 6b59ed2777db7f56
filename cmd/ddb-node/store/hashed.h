/*
 * hashed: finds entries by a hash, in the same time however many there are.
 *
 * Linear hashing (Litwin, 1980): each entry that comes adds a bucket, and one older bucket gives half of its entries to
 * that one.  So no entry waits until all others have moved.  Entries belong to the caller, and stay where they are
 * until hashed_fini.
 */
#ifndef NODE_STORE_HASHED_H
#define NODE_STORE_HASHED_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

struct hashed_entry {
	struct hashed_entry *next; /* in the same bucket */
	uint64_t hash;
};

struct hashed {
	struct hashed_entry ***part; /* of the buckets, a fixed number each */
	size_t buckets, parts;
	size_t mask; /* of the hash, for all buckets there are or half of them */
};

void hashed_add(struct hashed *h, struct hashed_entry *e); /* e->hash is set; h: zeroed at first */
void hashed_fini(struct hashed *h);

/* The entries with that hash, the newest first; NULL: there is no more. */
const struct hashed_entry *hashed_first(const struct hashed *h, uint64_t hash);
const struct hashed_entry *hashed_next(const struct hashed_entry *e);

/* Who does not know the secret cannot choose values that have the same hash. */
uint64_t hashed_of(uint64_t secret, uint32_t space, struct bytes key);

#endif
