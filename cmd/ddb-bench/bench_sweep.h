/*
 * bench_sweep: the steps of `ddb bench --sweep`, and how latency changes over them.
 * Does not: I/O, read a clock.
 */
#ifndef BENCH_BENCH_SWEEP_H
#define BENCH_BENCH_SWEEP_H

#include "bench_engine.h"

#define BENCH_SWEEP_STEPS 7
#define BENCH_SWEEP_STEP_PERCENT 10
#define BENCH_SWEEP_RATE_MIN (100 / BENCH_SWEEP_STEP_PERCENT) /* the first step needs a request a second */

/* Latency is predictable if it grows by at most these factors from the first step to the last. */
#define BENCH_SWEEP_P50_TARGET 1.5
#define BENCH_SWEEP_P99_TARGET 3.0

enum bench_quantile { BENCH_SWEEP_P50, BENCH_SWEEP_P90, BENCH_SWEEP_P99, BENCH_SWEEP_P999, BENCH_SWEEP_QUANTILES };

struct bench_step {
	unsigned percent; /* of the sustainable rate */
	uint64_t offered; /* requests a second */
	double achieved;  /* good answers a second */
	uint64_t latency_us[BENCH_SWEEP_QUANTILES];
	uint64_t lag_p99_us; /* of bench_stats.lag */
	uint64_t requests, errors, overruns, missing, wrong;
};

struct bench_sweep {
	uint64_t sustainable; /* requests a second; 0: not known */
	struct bench_step steps[BENCH_SWEEP_STEPS];
	size_t n; /* steps that were measured to their end */
	bool interrupted;
};

uint64_t bench_sweep_next_rate(const struct bench_sweep *w);
void bench_sweep_add(struct bench_sweep *w, const struct bench_stats *s); /* the results of that rate */

/* The latency of the last step over that of the first.  NAN while a step is missing. */
double bench_sweep_ratio(const struct bench_sweep *w, enum bench_quantile q);

/* Append an SVG file.  w has at least one step. */
void bench_sweep_chart(const struct bench_sweep *w, const char *subtitle, struct buf *out);

#endif
