/*
 * bench_plan: which request comes next, and what the items hold.
 * Source: YCSB (Cooper et al., SoCC 2010) for the mixes and the scrambled Zipf distribution, whose numbers come from
 * Gray et al., "Quickly generating billion-record synthetic databases" (SIGMOD 1994).
 * The same seed gives the same requests in the same order.  Items do not depend on the seed.
 * Does not: I/O, read a clock.
 */
#ifndef BENCH_BENCH_PLAN_H
#define BENCH_BENCH_PLAN_H

#include <stdint.h>

#include "base/bytes.h"
#include "bench_hot.h"

/* _IF: only if the item exists. */
enum bench_op {
	BENCH_PLAN_GET,
	BENCH_PLAN_PUT,
	BENCH_PLAN_PUT_IF,
	BENCH_PLAN_UPDATE,
	BENCH_PLAN_UPDATE_IF,
	BENCH_PLAN_OPS,
};

struct bench_work {
	enum bench_op op;
	uint64_t key;     /* 0..items-1 */
	uint64_t version; /* of the value written; unique within a plan */
	unsigned batch;   /* if not 0: one request puts so many items, from key on */
};

enum bench_workload {
	BENCH_PLAN_A,    /* half reads, half writes */
	BENCH_PLAN_B,    /* 95 % reads */
	BENCH_PLAN_C,    /* reads */
	BENCH_PLAN_W,    /* writes */
	BENCH_PLAN_LOAD, /* puts each key once, then ends */
};

enum bench_keys { BENCH_PLAN_UNIFORM, BENCH_PLAN_ZIPF };

#define BENCH_PLAN_ITEMS_MAX 1000000000000ull /* a key's 12 digits */
#define BENCH_PLAN_ZIPF_THETA 0.99
#define BENCH_PLAN_BATCH_MAX 25u /* BatchWriteItem's limit */

struct bench_plan {
	enum bench_workload workload;
	enum bench_keys keys;
	enum bench_op write;  /* the operation of writes; PUT after init */
	struct bench_hot hot; /* borrowed; none after init.  If it has a share, it has keys */
	bool batches;         /* a load puts its items in batches; false after init */
	uint64_t items;
	uint64_t dice;      /* state of the random generator */
	uint64_t at;        /* keys so far */
	double zeta_n, eta; /* of the Zipf distribution */
};

/* items: 1..BENCH_PLAN_ITEMS_MAX */
void bench_plan_init(struct bench_plan *p, enum bench_workload workload, enum bench_keys keys, uint64_t items,
                     uint64_t seed);
bool bench_plan_next(struct bench_plan *p, struct bench_work *w); /* false: all keys were loaded */
/* Map u, uniform in [0,1), to a rank with a Zipf distribution; rank 0 is the most frequent. */
uint64_t bench_plan_zipf(const struct bench_plan *p, double u);

#define BENCH_PLAN_KEY_BYTES 16 /* "user000000000042" */
#define BENCH_PLAN_VALUE_BYTES_MIN (BENCH_PLAN_KEY_BYTES + 18)
#define BENCH_PLAN_POOL_BYTES ((size_t)64 << 10)

/* Fill pool with fixed pseudo-random characters that need no JSON escapes. */
void bench_plan_pool(char pool[BENCH_PLAN_POOL_BYTES]);

void bench_plan_key(uint64_t key, char out[BENCH_PLAN_KEY_BYTES]);
/* Append the value of key in that version: key:version:filler, n >= BENCH_PLAN_VALUE_BYTES_MIN bytes in all. */
void bench_plan_value(struct buf *b, const char *pool, uint64_t key, uint64_t version, size_t n);
/*
 * The same, as key:version;filler, with a filler that LZ4 and zstd compress to about a half.  Values share nothing, so
 * a larger window or a dictionary gains no more.
 */
void bench_plan_compressible_value(struct buf *b, uint64_t key, uint64_t version, size_t n);
/* Is v a value that one of the two makes for key, in any version? */
bool bench_plan_belongs(const char *pool, uint64_t key, struct bytes v);

#endif
