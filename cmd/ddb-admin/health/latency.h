/*
 * latency: computes the p99 latency of each operation and the failure count from the routers' states, and detects a
 * regression.
 * Does not: do I/O.
 */
#ifndef ADMIN_HEALTH_LATENCY_H
#define ADMIN_HEALTH_LATENCY_H

#include "proto/msg.h"

#define LATENCY_OP_BYTES 64
#define LATENCY_REQUESTS_MIN 500 /* of an operation; with fewer requests the p99 is noise */

struct latency_snapshot; /* the routers' cumulative counters at one moment */

struct latency_snapshot *latency_snapshot_new(void);
void latency_snapshot_free(struct latency_snapshot *l); /* NULL is harmless */
void latency_snapshot_add(struct latency_snapshot *l, const char *router, const struct msg_process_state *state);

struct latency_op {
	char op[LATENCY_OP_BYTES]; /* "GetItem" */
	double requests, ms;       /* ms: the p99 latency */
};

struct latency {
	struct latency_op *v;
	size_t n;
	double requests, failed; /* of all operations; failed: the server was at fault */
};

/* A router that is not in both snapshots is left out.  Free *out with latency_fini. */
void latency_between(const struct latency_snapshot *then, const struct latency_snapshot *now, struct latency *out);
void latency_fini(struct latency *s);

enum latency_verdict {
	LATENCY_UNKNOWN, /* no operation had enough requests both times */
	LATENCY_GOOD,
	LATENCY_SLOWER, /* the p99 of an operation has more than doubled */
};

/* why gets one line about the operation that slowed down by the largest factor; nothing if none could be compared. */
enum latency_verdict latency_compare(const struct latency *before, const struct latency *now, struct buf *why);

#endif
