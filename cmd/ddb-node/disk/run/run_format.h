/* run_format: what the writers and the readers of runs must agree on, most of it for format 1.  Private to them. */
#ifndef NODE_DISK_RUN_RUN_FORMAT_H
#define NODE_DISK_RUN_RUN_FORMAT_H

#include <string.h>

#include "data/key.h"
#include "disk/run/crc.h"
#include "disk/run/run.h"

#define RUN_APPLICATION_ID 0x64646272 /* "ddbr" */
#define RUN_VERSION 1

#define RUN_FILTER_BITS 10  /* per key: about 1 % false positives */
#define RUN_FILTER_PROBES 6 /* an even number */

/* Mixes 8 bytes at a time (splitmix64). */
static inline uint64_t run_filter_hash(struct bytes key)
{
	uint64_t h = key.n * 0x9e3779b97f4a7c15u;

	for (size_t at = 0; at < key.n; at += 8) {
		uint8_t last[8] = { 0 };
		uint64_t x;

		if (key.n - at >= 8) {
			x = load_u64(key.p + at);
		} else {
			memcpy(last, key.p + at, key.n - at);
			x = load_u64(last);
		}
		h = (h ^ x) * 0xbf58476d1ce4e5b9u;
		h ^= h >> 32;
	}
	h = (h ^ h >> 27) * 0x94d049bb133111ebu;
	return h ^ h >> 31;
}

/*
 * A Bloom filter: a key sets the bits h, h + d, h + 2d, ...  The bits are seldom in the processor's cache.  Half of the
 * probes are made without a branch between them, so that the processor fetches their bits at the same time.
 */
static inline bool run_filter_has(struct bytes filter, uint64_t h)
{
	uint64_t bits = filter.n * 8, d = h >> 17 | 1;
	unsigned all = 1;

	for (int half = 0; half < 2 && all != 0; half++)
		for (int i = 0; i < RUN_FILTER_PROBES / 2; i++, h += d)
			all &= (unsigned)filter.p[h % bits / 8] >> (h % bits % 8);
	return all != 0;
}

/* Begins to fetch the bits of the first half of the probes. */
static inline void run_filter_prefetch(struct bytes filter, uint64_t h)
{
	uint64_t bits = filter.n * 8, d = h >> 17 | 1;

	for (int i = 0; i < RUN_FILTER_PROBES / 2; i++, h += d)
		__builtin_prefetch(filter.p + h % bits / 8);
}

/*
 * The table `worth` has what each row adds to the counts of its group (store_row_worth), so that a write can subtract
 * that without reading the row.  It is a hash table with 8 bytes a slot.  The first 4 are a tag, 0 in an empty slot.
 * The others are 0 for a row that does not count, else 1 + its size as the API counts it.
 * A wrong byte here makes a wrong count, not a wrong item.
 */
#define RUN_WORTH_BYTES 8
/* near SQLite's limit of 1 GB a blob; a larger run has no table, and its rows are read */
#define RUN_WORTH_ROWS_MAX 50000000u

static inline uint64_t run_worth_slots(uint64_t rows)
{
	return rows + rows / 2 + 8;
}

static inline uint64_t run_worth_slot(uint64_t h, uint64_t slots)
{
	return (h >> 32) * slots >> 32;
}

static inline uint32_t run_worth_tag(uint64_t h)
{
	return (uint32_t)h | 1;
}

/*
 * A Query would have to read every L0 run.  So a second Bloom filter has the partition keys of the rows whose key is
 * longer than that.  For other rows the first filter has the whole key.
 */
#define RUN_COLLECTION_BYTES (RUN_SPACE_BYTES + KEY_HASH_N)

static inline uint32_t run_collections_sum(uint64_t run, struct bytes filter)
{
	uint8_t head[16];

	store_u64(head, run);
	store_u64(head + 8, filter.n);
	return crc_add(crc_add(0, (struct bytes){ head, sizeof head }), filter);
}

/*
 * Heads: how the first key of each block begins, padded with zeros.  Keys begin with a space and a hash, so the heads
 * mostly tell the block of a key without a search in SQLite's index.  They need no checksum, because each block says
 * which keys belong into it.  They are stored in the table `fence`.
 */
#define RUN_HEAD_BYTES 8
#define RUN_HEADS_MAX (1u << 20) /* a run with more blocks has none */

/* A damaged filter would hide rows, and a damaged list of locked keys would hide a transaction. */
static inline uint32_t run_summary_sum(uint64_t run, uint64_t blocks, struct bytes filter, struct bytes locked)
{
	uint8_t head[24];

	store_u64(head, run);
	store_u64(head + 8, blocks);
	store_u64(head + 16, filter.n);
	return crc_add(crc_add(crc_add(0, (struct bytes){ head, sizeof head }), filter), locked);
}

#endif
