/*
 * sums: what the rows of a partition add up to, so that copies of it can be compared without sending them.
 *
 * The key range is divided into SUMS_BUCKETS equal parts.  A bucket counts its rows and adds up a hash of each, so their order does not
 * matter, and rows that come twice do not cancel each other.  Copies with equal sums are equal, for all that can happen by accident.
 *
 * Items have sums of their own, which everybody can make who has the items: also the archive, which does not know the rows of indexes, nor
 * when an item was written.  `rows` and `all` count every row, with the header that the store has before each (item_head in item/item.h).
 * Does not: look for the difference.
 */
#ifndef COMMON_SUMS_H
#define COMMON_SUMS_H

#include "base/bytes.h"

#define SUMS_BUCKETS 1024u
#define SUMS_DIGEST_BYTES 32
#define SUMS_UNCOUNTED UINT64_MAX                /* instead of a number of items, and of their bytes: nobody knows yet */

enum sums_rows { SUMS_NO_ROWS, SUMS_DIGESTS, SUMS_WHOLE_ROWS };

struct sums_bucket {
	uint64_t items, bytes;                   /* bytes: as the API counts */
	uint64_t low, high;                      /* the sum of the items' hashes, modulo 2^128 */
	uint64_t rows, all;                      /* all: the sum of another hash of each row, modulo 2^64 */
};

struct sums_range {                              /* the first 8 bytes of keys */
	uint64_t low;
	uint64_t n;                              /* how many there are; 0: 2^64 */
};

struct sums_range sums_range(struct bytes low, struct bytes high);       /* as of a partition: high.n = 0: to the end */
unsigned sums_bucket_of(struct sums_range r, struct bytes key);          /* keys outside belong to the first or last bucket */
/* The first key that may be in a bucket: 8 bytes, or none for the first one. */
struct bytes sums_first_key(struct sums_range r, unsigned bucket, uint8_t out[8]);

struct sums_hasher;                              /* one a thread */
struct sums_hasher *sums_hasher_new(void);
void sums_hasher_free(struct sums_hasher *h);

void sums_add_item(struct sums_hasher *h, struct sums_bucket *b, struct bytes key, struct bytes item);
/* A row as a store has it, header and all.  digest, if not NULL, gets a hash of it. */
void sums_add_row(struct sums_hasher *h, struct sums_bucket *b, struct bytes key, struct bytes row, uint8_t *digest);

/* The item that clients see in such a row; false: there is none. */
bool sums_item(struct bytes key, struct bytes row, struct bytes *item);

void sums_add(struct sums_bucket *to, const struct sums_bucket *more);
bool sums_same_items(const struct sums_bucket *a, const struct sums_bucket *b);
bool sums_same(const struct sums_bucket *a, const struct sums_bucket *b);

#endif
