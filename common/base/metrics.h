/*
 * metrics: counters, gauges and histograms of constant memory, printed as Prometheus text (version 0.0.4).
 * The program owns the values, usually in one struct, and one table of rows that name them:
 *
 *	struct metrics_count puts;  struct metrics_hist put_us;
 *	const struct metrics_row rows[] = {
 *		METRICS_COUNT("ddb_requests_total", "op=\"PutItem\"", "requests answered", &puts),
 *		METRICS_HIST("ddb_request_seconds", "op=\"PutItem\"", "time to answer", &put_us, METRICS_US),
 *	};
 *	metrics_print(rows, ARRAY_LEN(rows), &buf);
 *
 * Rows of one name stand together; the first row's help counts.  Any thread may change or print values.
 * A zeroed value is a valid one.
 */
#ifndef COMMON_BASE_METRICS_H
#define COMMON_BASE_METRICS_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/mem.h"

struct metrics_count {
	_Atomic uint64_t v;
};

struct metrics_gauge {
	_Atomic int64_t v;
};

/*
 * A histogram has a bucket for each of the values 0..15.  Above them, every power of two has 16 buckets, so a bucket's
 * width is at most 1/16 of its values.  Values of 2^METRICS_BITS and more are in the last bucket.
 */
#define METRICS_BITS 40
#define METRICS_BUCKETS ((METRICS_BITS - 3) * 16)

struct metrics_hist {
	_Atomic uint64_t sum;
	_Atomic uint64_t bucket[METRICS_BUCKETS];
};

static inline void metrics_add(struct metrics_count *c, uint64_t n)
{
	atomic_fetch_add_explicit(&c->v, n, memory_order_relaxed);
}

static inline void metrics_set(struct metrics_gauge *g, int64_t v)
{
	atomic_store_explicit(&g->v, v, memory_order_relaxed);
}

static inline void metrics_move(struct metrics_gauge *g, int64_t by)
{
	atomic_fetch_add_explicit(&g->v, by, memory_order_relaxed);
}

void metrics_observe(struct metrics_hist *h, uint64_t v);

uint64_t metrics_hist_n(const struct metrics_hist *h);
/* The quantile q (0..1) of the observations, at most 1/16 too high; 0 if there are none. */
uint64_t metrics_hist_at(const struct metrics_hist *h, double q);

enum metrics_type { METRICS_TYPE_COUNT, METRICS_TYPE_GAUGE, METRICS_TYPE_HIST, METRICS_TYPE_CALL };
enum metrics_unit { METRICS_ONE, METRICS_US }; /* METRICS_US: observed in microseconds, printed in seconds */

struct metrics_row {
	enum metrics_type type;
	const char *name;   /* [a-z0-9_]; counters end in _total, times in _seconds */
	const char *labels; /* "op=\"GetItem\",zone=\"a\"" or NULL */
	const char *help;   /* one line */
	union {
		const struct metrics_count *count;
		const struct metrics_gauge *gauge;
		const struct metrics_hist *hist;
		int64_t (*call)(void *arg); /* a gauge computed while printing */
	} of;
	void *arg;
	enum metrics_unit unit;
};

#define METRICS_COUNT(name, labels, help, value) \
	{ METRICS_TYPE_COUNT, name, labels, help, { .count = value }, NULL, METRICS_ONE }
#define METRICS_TIME(name, labels, help, value) /* a count of microseconds */ \
	{ METRICS_TYPE_COUNT, name, labels, help, { .count = value }, NULL, METRICS_US }
#define METRICS_GAUGE(name, labels, help, value) \
	{ METRICS_TYPE_GAUGE, name, labels, help, { .gauge = value }, NULL, METRICS_ONE }
#define METRICS_HIST(name, labels, help, value, unit) \
	{ METRICS_TYPE_HIST, name, labels, help, { .hist = value }, NULL, unit }
#define METRICS_CALL(name, labels, help, fn, arg) \
	{ METRICS_TYPE_CALL, name, labels, help, { .call = fn }, arg, METRICS_ONE }
#define METRICS_CALL_TIME(name, labels, help, fn, arg) /* fn returns microseconds */ \
	{ METRICS_TYPE_CALL, name, labels, help, { .call = fn }, arg, METRICS_US }

void metrics_print(const struct metrics_row *rows, size_t n, struct buf *out);

struct metrics_process {
	double cpu_s, started_s;
	uint64_t resident_bytes;
};

/* What every process has: CPU seconds, resident bytes, open descriptors, start time, named as Prometheus clients do. */
struct metrics_process metrics_print_process(struct buf *out);

#endif
