/*
 * bench_hot: the keys that `ddb bench --hot` favours.  A partition holds a range of the keys' hashes, so a client that
 * wants to make one hot has to choose its keys by their hash.
 * Does not: I/O, know where partitions begin.
 */
#ifndef BENCH_BENCH_HOT_H
#define BENCH_BENCH_HOT_H

#include <stddef.h>
#include <stdint.h>

#define BENCH_HOT_ITEMS_MAX 1000000 /* only so many items are hashed */

struct bench_hot {
	unsigned from, to; /* per cent of the key space: from <= hash < to */
	unsigned share;    /* per cent of the requests; 0: no keys are hot */
	uint64_t *keys;
	size_t n;
};

/* Read FROM-TO[:SHARE].  false, leaving h unchanged, unless 0 <= FROM < TO <= 100 and 1 <= SHARE <= 100. */
bool bench_hot_parse(struct bench_hot *h, const char *text);
void bench_hot_find(struct bench_hot *h, uint64_t items); /* sets keys and n, which may be 0 */
void bench_hot_fini(struct bench_hot *h);

#endif
