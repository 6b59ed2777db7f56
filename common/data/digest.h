/*
 * digest: checksums of a partition's rows, so that its copies can be compared without sending them.
 *
 * The key range is divided into DIGEST_BUCKETS equal parts, the digest buckets.  Each counts its rows and adds up their
 * hashes.  So the order of the rows does not matter, and duplicates do not cancel out, as they would with XOR.  Equal
 * digests mean equal copies, against accidents but not against an attacker.
 *
 * Items have sums of their own, which need nothing but the items.  So they can be computed from the archive, which
 * knows neither the rows of indexes nor when an item was written.  `rows` and `all` cover every row, with the header
 * that the store puts before it (item_head in item/item.h).
 * Does not: find the rows that differ.
 */
#ifndef COMMON_DATA_DIGEST_H
#define COMMON_DATA_DIGEST_H

#include "base/bytes.h"

#define DIGEST_BUCKETS 1024u
#define DIGEST_BYTES 32
#define DIGEST_UNCOUNTED UINT64_MAX /* in place of a count of items or bytes: not known yet */

enum digest_rows { DIGEST_NO_ROWS, DIGEST_ROW_HASHES, DIGEST_WHOLE_ROWS };

struct digest_bucket {
	uint64_t items, bytes; /* bytes: as the API counts */
	uint64_t low, high;    /* the sum of the items' hashes, modulo 2^128 */
	uint64_t rows, all;    /* all: the sum of another hash of each row, modulo 2^64 */
};

struct digest_range { /* a range of the first 8 bytes of keys */
	uint64_t low;
	uint64_t n; /* its width; 0: 2^64 */
};

/* from a partition's bounds; an empty high is the end */
struct digest_range digest_range(struct bytes low, struct bytes high);
/* keys outside belong to the first or last bucket */
unsigned digest_bucket_of(struct digest_range r, struct bytes key);
/* The first key that may be in a bucket: 8 bytes, or none for the first one. */
struct bytes digest_first_key(struct digest_range r, unsigned bucket, uint8_t out[8]);

struct digest_hasher; /* one for each thread */
struct digest_hasher *digest_hasher_new(void);
void digest_hasher_free(struct digest_hasher *h);

void digest_add_item(struct digest_hasher *h, struct digest_bucket *b, struct bytes key, struct bytes item);
/* Add a row as the store has it, with its header.  digest, unless NULL, gets the row's hash. */
void digest_add_row(struct digest_hasher *h, struct digest_bucket *b, struct bytes key, struct bytes row,
                    uint8_t *digest);

/* The item that clients see in such a row; false: there is none. */
bool digest_item(struct bytes key, struct bytes row, struct bytes *item);

void digest_add(struct digest_bucket *to, const struct digest_bucket *more);
bool digest_same_items(const struct digest_bucket *a, const struct digest_bucket *b);
bool digest_same(const struct digest_bucket *a, const struct digest_bucket *b);

#endif
