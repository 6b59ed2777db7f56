/* When a store counts as quiet, how much must be replaced before it is searched again, and when a sweep ends. */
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

/*
 * A disk is full for one second.  Returns the number of seconds after that until the sweep ends.  Deletes shrink the store
 * for deleting_s, purges have work for busy_s, and writes change so many bytes per second.
 */
static unsigned sweep_seconds(unsigned deleting_s, unsigned busy_s, uint64_t written)
{
	struct reclaim_facts f = { .disk_full = true, .live = 9000 * UNIT, .weight = 10000 * UNIT };
	struct reclaim_sweep w = { 0 };
	unsigned s = 0;

	reclaim_plan_sweep(&w, &f);
	for (f.disk_full = false; w.active && s < 100000; s++) {
		f.live -= s < deleting_s ? 1000 : 0;
		f.changed += written;
		f.idle = s >= busy_s;
		reclaim_plan_sweep(&w, &f);
	}
	return s;
}

TEST(only_a_full_disk_begins_a_sweep)
{
	struct reclaim_sweep w = { .least_live = UNIT };

	reclaim_plan_sweep(&w, &(struct reclaim_facts){ .weight = UNIT });
	CHECK(!w.active);
	for (unsigned s = 0; s < 100; s++) {
		reclaim_plan_sweep(&w, &(struct reclaim_facts){ .disk_full = true, .idle = true, .changed = s * UNIT });
		CHECK(w.active);
	}
}

TEST(a_sweep_lasts_until_the_deletes_and_the_purges_have_ended)
{
	CHECK_INT(sweep_seconds(0, 0, 0), RECLAIM_PLAN_DELETE_TICKS);
	CHECK_INT(sweep_seconds(600, 0, 0), 600 + RECLAIM_PLAN_DELETE_TICKS);
	CHECK_INT(sweep_seconds(600, 3000, 0), 3001);
	CHECK_INT(sweep_seconds(600, 3000, UNIT), 3001);
}

TEST(steady_overwrites_cannot_prolong_a_sweep_for_ever)
{
	CHECK_INT(sweep_seconds(600, UINT32_MAX, UNIT), 600 + 5000);
}

TEST(nor_can_a_queue_that_grows_and_shrinks)
{
	struct reclaim_sweep w = { 0 };

	for (unsigned s = 0; s <= RECLAIM_PLAN_DELETE_TICKS; s++)
		reclaim_plan_sweep(&w, &(struct reclaim_facts){ .disk_full = s == 0, .idle = true, .live = UNIT + s % 2 });
	CHECK(!w.active);
}

CHECK_MAIN(X(only_a_full_disk_begins_a_sweep) X(a_sweep_lasts_until_the_deletes_and_the_purges_have_ended)
X(steady_overwrites_cannot_prolong_a_sweep_for_ever) X(nor_can_a_queue_that_grows_and_shrinks)
X(a_trickle_of_writes_leaves_a_store_quiet) X(steady_writes_and_frequent_bursts_keep_it_busy)
X(a_burst_ends_the_quiet_at_once) X(a_search_needs_replaced_rows_but_never_more_than_a_gigabyte))
