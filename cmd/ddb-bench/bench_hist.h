/*
 * bench_hist: a histogram of latencies in microseconds, in constant memory, exact to 1 part in 128.
 * The histograms of metrics.h have steps of 1/16, which are too coarse to compare two runs.
 * Does not: lock; one thread only.
 */
#ifndef BENCH_BENCH_HIST_H
#define BENCH_BENCH_HIST_H

#include <stdint.h>

#define BENCH_HIST_BITS 40 /* latencies above 12 days go into the last bucket */
#define BENCH_HIST_BUCKETS ((BENCH_HIST_BITS - 6) * 128)

struct bench_hist {
	uint64_t n, sum, max;
	uint64_t bucket[BENCH_HIST_BUCKETS];
};

void bench_hist_add(struct bench_hist *h, uint64_t us);
void bench_hist_merge(struct bench_hist *to, const struct bench_hist *from);
/* The q-quantile (q in 0..1) of the latencies, at most 1/128 too high and never above max; 0 if there are none. */
uint64_t bench_hist_at(const struct bench_hist *h, double q);
double bench_hist_mean(const struct bench_hist *h); /* 0 if there are none */

#endif
