/* sweep: which tombstones go, and when a leader looks for them. */
#include "cmd/ddb-node/service/global/sweep.h"

#include "t/unit/ddb-node/service/global/global_world.h"

static void start_prompt(unsigned nodes)
{
	start_plain(nodes);
	w.opt.service.ttl_pass_us = 10000;
	w.opt.service.ttl_rows = 8;
	restart_all();
	define(HERE, NULL);
}

static size_t tombstones(uint64_t group)
{
	struct group *g = led(group);
	struct row_iter m;
	size_t n = 0;

	row_iter_open(&m, leader(group)->n, g, BYTES_NONE, BYTES_NONE, false, group_chosen(g));
	while (row_iter_next_or_tombstone(&m))
		n += !m.image.found && !m.deleted;
	row_iter_close(&m);
	return n;
}

static bool rests(void)
{
	return sweep_rests(leader(BASE)->n, led(BASE));
}

static void sweep_up_to(uint64_t horizon)
{
	advance(0, horizon);
	run(SECOND_US);
}

TEST(tombstones_go_when_the_horizon_has_reached_their_entry)
{
	struct msg_global_changes from;
	uint64_t horizon;

	start_prompt(3);
	put("x", "stays", NULL);
	delete_many(150);
	horizon = group_clock(led(BASE));
	replicate("old version", NULL, 100, THERE);
	from = newest();
	run(SECOND_US);
	CHECK_INT(tombstones(BASE), 151);
	sweep_up_to(horizon);
	CHECK(tombstones(BASE) == 1 && seen("old version").version.deleted && counted()->swept.v == 150);
	sweep_up_to(seen("old version").time);
	CHECK(tombstones(BASE) == 0 && is_ours("x", "stays") && group_stored(led(BASE))->rows == 1);
	CHECK_INT(seen_at(up(leader(BASE)->id % 3 + 1), BASE, "d1").version.time, 0);
	CHECK_INT(changes(from)->n, 0);
	CHECK_STR(stream(), "i");
	CHECK_STR(replicate("d1", "a late copy", horizon - 1, THERE), "o");
	stop();
}

TEST(no_leader_searches_while_no_tombstone_may_go)
{
	uint64_t first, second;

	start_prompt(3);
	put("x", "stays", NULL);
	advance(0, wall_us());
	CHECK(rests());
	put("y", NULL, NULL);
	first = seen("y").time;
	run(10 * STEP_US);
	put("z", NULL, NULL);
	second = seen("z").time;
	sweep_up_to(first);
	advance(0, second - 1);
	CHECK(rests() && tombstones(BASE) == 1);
	sweep_up_to(second);
	node_down(leader(BASE)->id);
	leader(BASE);
	advance(0, wall_us());
	CHECK(rests() && tombstones(BASE) == 0);
	stop();
}

TEST(the_next_leader_completes_a_pass)
{
	start_prompt(3);
	delete_many(500);
	advance(0, wall_us());
	run(10 * STEP_US);
	CHECK(tombstones(BASE) > 0 && tombstones(BASE) < 500);
	node_down(leader(BASE)->id);
	run(5 * SECOND_US);
	CHECK(tombstones(BASE) == 0 && rests());
	stop();
}

TEST(a_tombstone_that_is_written_behind_a_pass_goes_with_the_next)
{
	start_prompt(1);
	delete_many(500);
	advance(0, wall_us());
	while (!rests() && bytes_cmp(buf_view(&service_group(led(BASE))->sweep.from), HALF) < 0)
		run(STEP_US);
	put(name_in(false, 0), NULL, NULL);
	CHECK(!rests());
	run(SECOND_US);
	CHECK(tombstones(BASE) == 1 && rests());
	sweep_up_to(wall_us());
	run(2 * SECOND_US); /* the rows that the first pass has deleted count in the slices of this one */
	CHECK(tombstones(BASE) == 0 && rests());
	stop();
}

TEST(a_pass_goes_on_after_reads_that_miss)
{
	struct store_mem *store;

	start_prompt(1);
	delete_many(200);
	advance(0, wall_us());
	store = leader(BASE)->store;
	store_mem_miss(store, 300, 1);
	for (unsigned i = 0; i < 1000 && !rests(); i++) {
		uint64_t blocking = store_mem_reads(store)->blocking;

		run(STEP_US);
		while (store_mem_fetch(store))
			turn(leader(BASE));
		CHECK_INT(store_mem_reads(store)->blocking, blocking);
	}
	CHECK(store_mem_reads(store)->missed > 20 && store_mem_reads(store)->waits == 0);
	CHECK(tombstones(BASE) == 0 && rests());
	stop();
}

TEST(a_locked_tombstone_stays_until_its_transaction_ends)
{
	start_prompt(1);
	put("x", NULL, NULL);
	prepare("x", "cancelled");
	sweep_up_to(wall_us());
	CHECK(tombstones(BASE) == 1 && rests());
	finish("x", false);
	CHECK_INT(tombstones(BASE), 1);
	sweep_up_to(wall_us());
	CHECK_INT(tombstones(BASE), 0);
	stop();
}

TEST(both_parts_of_a_split_sweep)
{
	start_prompt(1);
	delete_many(500);
	advance(0, wall_us());
	split_in_half();
	CHECK(tombstones(CHILD) > 0);
	run(2 * SECOND_US);
	CHECK(tombstones(BASE) == 0 && tombstones(CHILD) == 0);
	stop();
}

TEST(a_group_that_is_no_longer_global_becomes_plain)
{
	start_prompt(1);
	put("x", "one", NULL);
	delete_many(50);
	define(0, NULL);
	run(SECOND_US);
	CHECK(tombstones(BASE) == 0 && rests() && own_rows(BASE, SYSTEM_ROW_HORIZON, false) == 0);
	put("x", "two", NULL);
	CHECK(is_version(seen("x").version, ITEM_VERSION_OLDEST, 0, false));
	put("x", NULL, NULL);
	CHECK_INT(tombstones(BASE), 0);
	stop();
}

TEST(a_group_that_is_global_again_during_a_pass_keeps_its_new_tombstones)
{
	start_prompt(1);
	delete_many(500);
	define(0, NULL);
	define(HERE, NULL);
	put(name_in(true, 0), NULL, NULL);
	run(3 * SECOND_US);
	CHECK(is_ours(name_in(true, 0), "-") && rests() && own_rows(BASE, SYSTEM_ROW_HORIZON, false) == 1);
	sweep_up_to(wall_us());
	run(2 * SECOND_US);
	CHECK_INT(tombstones(BASE), 0);
	stop();
}

CHECK_MAIN(X(tombstones_go_when_the_horizon_has_reached_their_entry) X(no_leader_searches_while_no_tombstone_may_go)
           X(the_next_leader_completes_a_pass) X(a_tombstone_that_is_written_behind_a_pass_goes_with_the_next)
           X(a_pass_goes_on_after_reads_that_miss)
           X(a_locked_tombstone_stays_until_its_transaction_ends) X(both_parts_of_a_split_sweep)
           X(a_group_that_is_no_longer_global_becomes_plain)
           X(a_group_that_is_global_again_during_a_pass_keeps_its_new_tombstones))
