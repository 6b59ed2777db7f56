/*
 * bench_go: a whole run of a load generator (load, measure, report), and its options.
 * `ddb bench` and the load generators of t/bench use it; they differ in the dialect only.
 */
#ifndef BENCH_BENCH_GO_H
#define BENCH_BENCH_GO_H

#include "base/opt.h"
#include "bench_engine.h"

struct bench_opts {
	int workload, keys; /* enum bench_workload, enum bench_keys */
	bool consistent, load, json;
	bool batch;        /* the load puts its items in batches, which the dialect must know */
	bool compressible; /* the items are so, for the report */
	bool sweep; /* then rate is the sustainable one, or 0 to find it, and each step takes warmup_ms + duration_ms */
	const char *chart; /* the file for the chart of a sweep; NULL: none */
	enum bench_op write;
	struct bench_hot hot;
	unsigned indexes;     /* number of global indexes, for the report */
	uint64_t items, size; /* size: bytes of an item, names of attributes included */
	uint64_t connections, rate;
	uint64_t duration_ms, warmup_ms, timeout_ms;
	uint64_t seed; /* 0: choose a random seed, which the report shows */
};

#define BENCH_OPTS_INIT             \
	{ .workload = BENCH_PLAN_B, \
	  .write = BENCH_PLAN_PUT,  \
	  .items = 10000,           \
	  .size = 1024,             \
	  .connections = 64,        \
	  .duration_ms = 10000,     \
	  .warmup_ms = 1000,        \
	  .timeout_ms = 30000 }

/* Names, in the order of the two enums. */
extern const char *const bench_go_workloads[], *const bench_go_keys[];

#define BENCH_OPTS(o)                                                                                                  \
	OPT_CHOICE('w', "workload", "a|b|c|w", "share of reads: a is 50%, b 95%, c 100%, w 0% (default: b)",           \
	           &(o).workload, bench_go_workloads),                                                                 \
		OPT_CHOICE('k', "keys", "uniform|zipf", "distribution of the keys (default: uniform)", &(o).keys,      \
	                   bench_go_keys),                                                                             \
		OPT_FLAG(0, "consistent", "use strongly consistent reads", &(o).consistent),                           \
		OPT_U64('n', "items", "N", "number of keys (default: 10000)", &(o).items, 1, BENCH_PLAN_ITEMS_MAX),    \
		OPT_SIZE('s', "size", "BYTES", "size of an item (default: 1024)", &(o).size, 64, 400 * 1024),          \
		OPT_FLAG('l', "load", "first write every item once", &(o).load),                                       \
		OPT_U64('c', "connections", "N", "number of connections (default: 64)", &(o).connections, 1,           \
	                BENCH_ENGINE_CONNECTIONS_MAX),                                                                 \
		OPT_U64('r', "rate", "N", "send N requests per second, regardless of responses (open loop)",           \
	                &(o).rate, 1, BENCH_ENGINE_RATE_MAX),                                                          \
		OPT_MS('d', "duration", "TIME", "how long to measure; 0 skips it (default: 10s)", &(o).duration_ms, 0, \
	               86400000),                                                                                      \
		OPT_MS(0, "warmup", "TIME", "how long to run before measuring (default: 1s)", &(o).warmup_ms, 0,       \
	               3600000),                                                                                       \
		OPT_U64(0, "seed", "N", "random seed, to repeat a run", &(o).seed, 1, UINT64_MAX),                     \
		OPT_FLAG('j', "json", "print the report as JSON", &(o).json)

struct bench_target {
	const char *endpoint, *table; /* for the report */
	const struct sockaddr *addr;
	socklen_t addr_n;
	const struct bench_dialect *dialect;
};

/*
 * Load and measure.  The report goes to stdout; the progress goes to stderr, if that is a terminal.  Returns an exit
 * code: DONE; NEGATIVE if an answer held what was never written; UNAVAILABLE if no request of a run, or of a step of a
 * sweep, succeeded; INCOMPLETE after a signal; IO.
 */
int bench_go(const struct bench_opts *o, const struct bench_target *t);

/* Resolve host into addr.  Returns 0, or an exit code after logging why. */
int bench_go_find(const char *host, const char *port, struct sockaddr_storage *addr, socklen_t *n);

#endif
