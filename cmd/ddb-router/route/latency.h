/*
 * latency: how soon one node answers this router's reads, and what share of the reads it should therefore get.
 * Source: cmd/ddb-router/route/DESIGN, Slow replicas.  Does not: do I/O, read a clock.
 *
 * A node's expected latency is the higher of two figures: the moving average of its latencies, and the time for which
 * it has had reads outstanding without answering any.  The average weighs an answer by the time since the one before.
 * So a process that runs for only a tenth of the time counts as slow, although most of its answers are fast.
 * The average lags behind a queue that grows or drains, which would make the shares oscillate.  So it is scaled by how
 * many reads are outstanding now, compared with their own average (Suresh et al., "C3", NSDI 2015).
 */
#ifndef ROUTER_ROUTE_LATENCY_H
#define ROUTER_ROUTE_LATENCY_H

#include <stdint.h>

#define LATENCY_MEMORY_MS 500 /* the time constant of the average */
#define LATENCY_ONE 4096u     /* of the figures that have fractions */
#define LATENCY_FAST_US 2000  /* a lower average shows no queue: the clock has only milliseconds */
#define LATENCY_PROBE_MS 100
#define LATENCY_SPREAD_US 3000  /* the margin for a read that any replica serves equally well */
#define LATENCY_PREFER_US 20000 /* the margin for leaving a replica that is preferred */

struct latency { /* zeroed at first */
	uint64_t average_us;
	uint64_t queue;    /* the average of the other reads outstanding when one ends, in LATENCY_ONE */
	uint64_t heard_ms; /* when the last read ended */
	uint64_t owing_ms; /* since when reads are outstanding and none has ended */
	uint32_t outstanding;
	uint32_t credit; /* fractions of a turn that it has earned */
};

static inline void latency_sent(struct latency *l, uint64_t now_ms)
{
	if (l->outstanding++ == 0)
		l->owing_ms = now_ms;
}

/* A read was answered, or given up.  One that ends at once without an answer may be passed, too. */
void latency_ended(struct latency *l, uint64_t sent_ms, uint64_t now_ms);

static inline uint64_t latency_expected_us(const struct latency *l, uint64_t now_ms)
{
	uint64_t owed_us = l->outstanding > 0 ? (now_ms - l->owing_ms) * 1000 : 0;
	uint64_t us = l->average_us;

	if (us > LATENCY_FAST_US)
		us = us * (l->outstanding + 1) * LATENCY_ONE / (l->queue + LATENCY_ONE);
	return owed_us > us ? owed_us : us;
}

/*
 * It is the node's turn: does it get the read?  best_us is the lowest expected latency among the other replicas.
 * Up to a limit of 2 * best_us + margin_us the node gets all its turns, and from twice that limit on none.  In between
 * its share falls evenly, so a node under load settles at the share that it can bear.
 */
bool latency_takes_turn(struct latency *l, uint64_t best_us, uint64_t margin_us, uint64_t now_ms);

/* Does the node need a probe, because no read keeps its average up to date? */
static inline bool latency_is_stale(const struct latency *l, uint64_t now_ms)
{
	return l->outstanding == 0 && now_ms >= l->heard_ms + LATENCY_PROBE_MS;
}

#endif
