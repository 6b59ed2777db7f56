/*
 * congestion: limits the clients' requests that are in flight to one node, once answers come too late for them.
 * The limit falls by a factor at such an answer, and grows slowly with the others, as the window of TCP does.
 * Does not: do I/O, read a clock.
 */
#ifndef ROUTER_ROUTE_CONGESTION_H
#define ROUTER_ROUTE_CONGESTION_H

#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#define CONGESTION_LIMIT_MIN 16
#define CONGESTION_CUT 4     /* the limit becomes this part of what is in flight */
#define CONGESTION_GROWTH 16 /* answers that raise it by one */

struct congestion_waiter {
	LIST_ENTRY(congestion_waiter) link;
};

struct congestion { /* zeroed at first */
	uint64_t in_flight;
	uint64_t limit, cut_ms;                 /* as of the last cut; 0: there was none */
	uint64_t useful;                        /* answers since then */
	LIST_HEAD(, congestion_waiter) waiting; /* the newest first */
};

bool congestion_admits(const struct congestion *c);
void congestion_sent(struct congestion *c);
void congestion_ended(struct congestion *c);
void congestion_wasted(struct congestion *c, uint64_t sent_ms, uint64_t now_ms); /* in place of congestion_ended */

void congestion_wait(struct congestion *c, struct congestion_waiter *w);
void congestion_leave(struct congestion_waiter *w);
/* The request that may go now, or NULL.  It is the newest, whose client has the most time left. */
struct congestion_waiter *congestion_pop(struct congestion *c);

#endif
