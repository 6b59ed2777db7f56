/*
 * ledger_clock: the time on the ledger's leaders, estimated from the timestamps of their answers.
 * The leaders delete the rows of tokens by their own clocks.  If a row expired early, a repeated request would be
 * carried out again.  So a row's expiry counts from the later of the router's time and theirs.
 * One exception bounds the ledger's size.  Timestamps never go back, so they stand still after a clock was ahead.  If
 * they stand more than a day ahead, the router's time counts.  Timestamps that advance come from a clock.
 * Times are in microseconds.  wall_us and timestamps count from 1970; all others are of the monotonic clock.
 * Does not: read a clock.
 */
#ifndef ROUTER_ROUTE_LEDGER_CLOCK_H
#define ROUTER_ROUTE_LEDGER_CLOCK_H

#include <stdint.h>

struct ledger_clock {                      /* zeroed: there has been no answer */
	uint64_t timestamp, asked_us;      /* of the last answer */
	uint64_t far_timestamp, far_at_us; /* of an earlier answer that was more than a day ahead */
	bool stands;                       /* such timestamps do not advance */
};

/* A request of asked_us has got this timestamp.  Returns the earliest time that an expiry counts from. */
uint64_t ledger_clock_note(struct ledger_clock *c, uint64_t timestamp, uint64_t asked_us, uint64_t wall_us);
uint64_t ledger_clock_now(const struct ledger_clock *c, uint64_t now_us); /* 0: unknown */
uint64_t ledger_clock_expiry_base(const struct ledger_clock *c, uint64_t now_us, uint64_t wall_us);

#endif
