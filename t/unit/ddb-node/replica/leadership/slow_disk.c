/* slow: a leader whose disk is much slower than those of the other members lets one of them lead. */
#include "t/unit/ddb-node/node_world.h"

#define SLOW_US 150000u

static void put_some(unsigned n)
{
	for (unsigned i = 0; i < n; i++) {
		put("k", "v", NULL);
		run(2 * SLOW_US);
	}
}

TEST(a_leader_with_a_slow_disk_hands_over)
{
	start(3);
	w.peer[0].sync_us = SLOW_US;
	CHECK_INT(leader(BASE)->id, 1);
	put_some(10);
	CHECK(leader(BASE)->id != 1);
	CHECK(replica_disk_slow(w.peer[0].n));
	CHECK(!replica_disk_slow(leader(BASE)->n));
	stop();
}

TEST(a_few_slow_writes_change_nothing)
{
	start(3);
	for (unsigned i = 0; i < 5; i++) {
		w.peer[0].sync_us = SLOW_US;
		put_some(3);
		w.peer[0].sync_us = 0;
		put_some(2);
	}
	CHECK_INT(leader(BASE)->id, 1);
	stop();
}

/* They may share the disk. */
TEST(if_all_disks_are_slow_nothing_changes)
{
	start(3);
	for (unsigned i = 0; i < 3; i++)
		w.peer[i].sync_us = SLOW_US;
	put_some(20);
	CHECK_INT(leader(BASE)->id, 1);
	CHECK(!replica_disk_slow(w.peer[0].n));
	stop();
}

TEST(a_slow_leader_that_is_needed_goes_on)
{
	start(3);
	w.peer[0].sync_us = SLOW_US;
	node_down(3);
	put_some(20);
	CHECK_INT(leader(BASE)->id, 1);
	stop();
}

/* One member is away, so each write needs the leader's own disk. */
TEST(writes_are_chosen_while_more_come_during_every_sync)
{
	uint64_t before;

	start(3);
	node_down(3);
	before = replica_find(leader(BASE)->n, BASE)->chosen;
	leader(BASE)->sync_us = 3 * STEP_US;
	for (unsigned i = 0; i < 40; i++) {
		send_put("key", "value", NULL, 0);
		run(STEP_US);
	}
	CHECK(replica_find(leader(BASE)->n, BASE)->chosen >= before + 30);
	stop();
}

CHECK_MAIN(X(writes_are_chosen_while_more_come_during_every_sync)
	X(a_leader_with_a_slow_disk_hands_over) X(a_few_slow_writes_change_nothing) X(if_all_disks_are_slow_nothing_changes)
	X(a_slow_leader_that_is_needed_goes_on))
