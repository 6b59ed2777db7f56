/*
 * recent: the requests, errors and latencies of the last minute, so that `ddb status` needs to ask only once.
 * Does not: read a clock.
 */
#ifndef ROUTER_ROUTE_RECENT_H
#define ROUTER_ROUTE_RECENT_H

#include "proto/process_state.h"
#include "route/traffic.h"

#define RECENT_PERIOD_MS 10000
#define RECENT_PERIODS 6 /* with the one that has begun */
#define RECENT_STEPS 32  /* as in the message process_times */

struct recent { /* zeroed at first, but for started_ms */
	uint64_t started_ms;
	struct recent_period {
		uint64_t number;
		uint32_t ended[TRAFFIC_ENDS], step[RECENT_STEPS];
	} period[RECENT_PERIODS];
};

void recent_ended(struct recent *r, enum traffic_end end, uint64_t now_ms);
void recent_took(struct recent *r, uint64_t us, uint64_t now_ms);
void recent_state(const struct recent *r, uint64_t now_ms, struct process_state *state); /* sets recent_* */

#endif
