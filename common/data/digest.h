/*
 * digest: what the rows of a partition add up to, so that copies of it can be compared without sending them.
 *
 * The key range is divided into DIGEST_BUCKETS equal parts.  A bucket counts its rows and adds up a hash of each, so
 * their order does not matter, and rows that come twice do not cancel each other.  Copies with equal sums are equal,
 * for all that can happen by accident.
 *
 * Items have sums of their own, which everybody can make who has the items: also the archive, which does not know the
 * rows of indexes, nor when an item was written.  `rows` and `all` count every row, with the header that the store has
 * before each (item_head in item/item.h).
 * Does not: look for the difference.
 */
#ifndef COMMON_DATA_DIGEST_H
#define COMMON_DATA_DIGEST_H

#include "base/bytes.h"

#define DIGEST_BUCKETS 1024u
#define DIGEST_BYTES 32
#define DIGEST_UNCOUNTED UINT64_MAX /* instead of a number of items, and of their bytes: nobody knows yet */

enum digest_rows { DIGEST_NO_ROWS, DIGEST_ROW_HASHES, DIGEST_WHOLE_ROWS };

struct digest_bucket {
	uint64_t items, bytes; /* bytes: as the API counts */
	uint64_t low, high;    /* the sum of the items' hashes, modulo 2^128 */
	uint64_t rows, all;    /* all: the sum of another hash of each row, modulo 2^64 */
};

struct digest_range { /* the first 8 bytes of keys */
	uint64_t low;
	uint64_t n; /* how many there are; 0: 2^64 */
};

struct digest_range digest_range(struct bytes low, struct bytes high); /* as of a partition: high.n = 0: to the end */
/* keys outside belong to the first or last bucket */
unsigned digest_bucket_of(struct digest_range r, struct bytes key);
/* The first key that may be in a bucket: 8 bytes, or none for the first one. */
struct bytes digest_first_key(struct digest_range r, unsigned bucket, uint8_t out[8]);

struct digest_hasher; /* one a thread */
struct digest_hasher *digest_hasher_new(void);
void digest_hasher_free(struct digest_hasher *h);

void digest_add_item(struct digest_hasher *h, struct digest_bucket *b, struct bytes key, struct bytes item);
/* A row as a store has it, header and all.  digest, if not NULL, gets a hash of it. */
void digest_add_row(struct digest_hasher *h, struct digest_bucket *b, struct bytes key, struct bytes row,
                    uint8_t *digest);

/* The item that clients see in such a row; false: there is none. */
bool digest_item(struct bytes key, struct bytes row, struct bytes *item);

void digest_add(struct digest_bucket *to, const struct digest_bucket *more);
bool digest_same_items(const struct digest_bucket *a, const struct digest_bucket *b);
bool digest_same(const struct digest_bucket *a, const struct digest_bucket *b);

#endif
