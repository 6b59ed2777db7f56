/*
 * batching: under heavy load the node's event loop runs with SCHED_BATCH (sched(7)), so it does not preempt the process
 * that wakes it.  A router on the same host then finishes its turn first, and the node gets more requests in each of
 * its own.  Under light load the loop has the usual policy, so that a request does not wait for another process's time
 * slice.
 * Does not: change a policy that the node was started with, or that of its other threads.
 */
#ifndef NODE_BATCHING_H
#define NODE_BATCHING_H

#include <stdint.h>

#define BATCHING_PERIOD_US 100000u
#define BATCHING_REQUESTS_MIN 200u /* in a period */
#define BATCHING_A_TURN_MIN 2u     /* on average: a single client that waits for each answer has nothing to gain */

struct batching { /* zeroed at first */
	uint64_t since_us;
	uint64_t requests, turns; /* since then; turns that had requests */
	bool in_turn, on;
};

void batching_request(struct batching *b);
void batching_turn_ends(struct batching *b, uint64_t now_us); /* sets the policy of the calling thread, once a period */

#endif
