/* When a store counts as quiet, and how much must be replaced before it is searched again. */
#include "cmd/ddb-node/store/reclaim_plan.h"

#include "check.h"

#define UNIT ((uint64_t)32 << 20)

/* The number of quiet seconds in an hour. */
static unsigned quiet_ticks(uint64_t bytes, unsigned every)
{
	struct reclaim_plan p = { 0 };
	unsigned n = 0;

	for (unsigned tick = 0; tick < 3600; tick++) {
		reclaim_plan_tick(&p, tick / every * bytes, UNIT);
		n += p.quiet;
	}
	return n;
}

TEST(a_trickle_of_writes_leaves_a_store_quiet)
{
	CHECK_INT(quiet_ticks(0, 1), 3601 - RECLAIM_PLAN_QUIET_TICKS);
	CHECK_INT(quiet_ticks(100 << 10, 1), 3601 - RECLAIM_PLAN_QUIET_TICKS);
}

TEST(steady_writes_and_frequent_bursts_keep_it_busy)
{
	CHECK_INT(quiet_ticks(200 << 10, 1), 0);
	CHECK_INT(quiet_ticks(UNIT, 20), 0);
}

TEST(a_burst_ends_the_quiet_at_once)
{
	struct reclaim_plan p = { .quiet = true };

	reclaim_plan_tick(&p, UNIT, UNIT);
	CHECK(!p.quiet);
}

TEST(a_search_needs_replaced_rows_but_never_more_than_a_gigabyte)
{
	CHECK(reclaim_plan_search_bytes(0, 1, true) > 0);
	CHECK(reclaim_plan_search_bytes(0, 1, false) > 0);
	CHECK_INT(reclaim_plan_search_bytes(63 * UNIT, UNIT, false) >> 20, 32);
	CHECK_INT(reclaim_plan_search_bytes(63 * UNIT, UNIT, true) >> 20, 8);
	CHECK_INT(reclaim_plan_search_bytes(UNIT << 20, UNIT, false) >> 20, 1024);
	CHECK_INT(reclaim_plan_search_bytes(UNIT << 20, UNIT, true) >> 20, 32);
}

CHECK_MAIN(X(a_trickle_of_writes_leaves_a_store_quiet) X(steady_writes_and_frequent_bursts_keep_it_busy)
X(a_burst_ends_the_quiet_at_once) X(a_search_needs_replaced_rows_but_never_more_than_a_gigabyte))
