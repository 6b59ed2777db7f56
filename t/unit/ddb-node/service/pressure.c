/* service/pressure.c: a node's pressure, from the totals of its host. */
#include "cmd/ddb-node/service/pressure.h"

#include "check.h"
#include "proto/msg.h"

#define TICK_US 20000u

static struct pressure p;
static struct pressure_totals totals;
static uint64_t now;

/* Ticks, with the loop busy and the log syncing for so many per cent of the time.  Returns how many windows ended. */
static unsigned pass(uint64_t ms, unsigned busy, unsigned syncing, uint64_t batch_bytes)
{
	struct pressure_window w;
	unsigned windows = 0;

	for (uint64_t end = now + ms * 1000; now < end;) {
		now += TICK_US;
		totals.idle_us += TICK_US * (100 - busy) / 100;
		totals.cpu_us += TICK_US * busy / 100;
		totals.sync_us += TICK_US * syncing / 100;
		totals.syncs += syncing > 0;
		totals.sync_bytes += batch_bytes;
		windows += pressure_update(&p, &totals, now, &w);
	}
	return windows;
}

/* The host has been running for a while, and was busy all the time. */
static void begin(void)
{
	p = (struct pressure){ 0 };
	totals = (struct pressure_totals){ .sync_us = 5000000, .syncs = 1, .sync_bytes = 8u << 20 };
	now = 900000000;
	CHECK_INT(pass(20, 0, 0, 0), 0);
}

static unsigned percent(double share)
{
	return (unsigned)(share * 100 + 0.5);
}

TEST(pressure_is_the_time_in_which_the_loop_is_not_idle)
{
	begin();
	CHECK_INT(pass(10000, 0, 0, 0), 20);
	CHECK_INT(pressure_millionths(pressure_of(&p)), 0);
	pass(40000, 30, 0, 0);
	CHECK_INT(percent(pressure_of(&p)), 30);
	pass(40000, 100, 0, 0);
	CHECK_INT(percent(pressure_of(&p)), 100);
}

TEST(the_time_constant_is_about_four_seconds)
{
	begin();
	pass(4000, 100, 100, 4096);
	CHECK_INT(percent(p.loop), 61);
	CHECK_INT(percent(p.sync), 61);
}

TEST(a_log_that_is_always_syncing_is_saturated_only_by_large_batches)
{
	begin();
	pass(40000, 10, 100, 4096);
	CHECK_INT(percent(p.sync), 100);
	CHECK_INT(percent(pressure_of(&p)), 10);
	pass(40000, 10, 100, 256u << 10);
	CHECK_INT(percent(pressure_of(&p)), 50);
	pass(40000, 10, 100, 8u << 20);
	CHECK_INT(percent(pressure_of(&p)), 97);
}

TEST(a_sync_that_hung_for_a_minute_does_not_fill_the_next_one)
{
	begin();
	totals.sync_us += 60000000;
	totals.syncs++;
	totals.sync_bytes += 8u << 20;
	pass(500, 0, 0, 0);
	CHECK(percent(pressure_of(&p)) > 0 && percent(pressure_of(&p)) < 25);
}

TEST(no_share_is_below_nothing_or_above_everything)
{
	begin();
	totals.idle_us += 1000;                          /* the two clocks are not read at one moment */
	pass(500, 0, 0, 0);
	CHECK(p.loop == 0);
	CHECK_INT(pressure_millionths(1.5), MSG_PRESSURE_FULL);
}

TEST(a_node_that_uses_up_its_quota_is_saturated)
{
	const struct pressure_window stalled = { .us = 1000, .busy_us = 900, .cpu_us = 10, .stretch = 10 };

	begin();
	totals.quota = 0.1;
	pass(40000, 4, 0, 0);
	CHECK_INT(percent(pressure_of(&p)), 40);
	pass(40000, 10, 0, 0);
	CHECK_INT(percent(pressure_of(&p)), 100);
	CHECK_INT(percent(pressure_share(&stalled, 50)), 10); /* the stall is no replica's heat */
	CHECK_INT(percent(pressure_share(&stalled, 2)), 2);
}

CHECK_MAIN(X(a_node_that_uses_up_its_quota_is_saturated)
X(pressure_is_the_time_in_which_the_loop_is_not_idle) X(the_time_constant_is_about_four_seconds)
           X(a_log_that_is_always_syncing_is_saturated_only_by_large_batches)
           X(a_sync_that_hung_for_a_minute_does_not_fill_the_next_one) X(no_share_is_below_nothing_or_above_everything))
