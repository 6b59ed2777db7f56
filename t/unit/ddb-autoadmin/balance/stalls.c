/* stalls: status reports a copy that has not advanced for a minute.  Node c has a replica that is not complete. */
#include "cmd/ddb-autoadmin/balance/stalls.h"

#include "ddb-autoadmin/balance/fake_group.h"

#define C 3
#define STALLED "has made no progress"
#define HARMLESS "nothing needs to be done"

static struct msg_group_state *start(void)
{
	world_start("ABC");
	return &world.replica[C].state;
}

static void check_stalls_after_a_minute(const char *text)
{
	world_run(STALLS_MS - 5000);
	CHECK(!world_status_has(STALLED));
	world_run(10000);
	CHECK(world_status_has(text) && !world_status_has(HARMLESS));
}

static void copy_a_chunk(uint32_t node)
{
	world.replica[node].state.copied += node == C;
}

TEST(a_slow_snapshot_is_no_stall_until_it_stops)
{
	struct msg_group_state *c = start();

	c->applied = 0, c->source = 2;
	world.before_status = copy_a_chunk;
	world_run(10 * STALLS_MS);
	CHECK(world_status_has(HARMLESS) && !world_status_has(STALLED));
	world.before_status = NULL;
	check_stalls_after_a_minute("node c has made no progress for a minute in copying the rows of partition 1 of the "
	                            "catalogue; it is waiting for data from node b");
	c->applied = c->committed;
	world_run(3000);
	CHECK(!world_status_has("\"troubles\""));
	fake_stop(&host);
}

static void copy_five_chunks_and_fail(uint32_t node)
{
	copy_a_chunk(node);
	world.replica[node].state.copied %= 5;
}

TEST(a_snapshot_that_always_fails_at_the_same_point_is_a_stall)
{
	start()->applied = 0;
	world.before_status = copy_five_chunks_and_fail;
	world_run(3 * STALLS_MS);
	CHECK(world_status_has(STALLED));
	fake_stop(&host);
}

static void apply_an_entry(uint32_t node)
{
	world.replica[node].state.committed = ++world.replica[node].state.applied;
}

TEST(applying_entries_is_no_progress_of_a_repair)
{
	start()->damage = MSG_DAMAGE_REPAIRING;
	world.before_status = apply_an_entry;
	check_stalls_after_a_minute("in repairing partition 1");
	fake_stop(&host);
}

static void apply_on_all_but_c(uint32_t node)
{
	world.replica[node].state.committed++;
	world.replica[node].state.applied += node != C;
}

TEST(a_replica_that_stops_applying_has_stalled)
{
	start();
	world.before_status = apply_an_entry;
	world_run(3 * STALLS_MS);
	CHECK(!world_status_has("\"troubles\""));
	world.before_status = apply_on_all_but_c;
	check_stalls_after_a_minute("in catching up with partition 1 of the catalogue; it is waiting for its own store");
	fake_stop(&host);
}

TEST(an_idle_group_and_a_node_that_is_down_are_no_stall)
{
	start();
	world_run(3 * STALLS_MS);
	CHECK(!world_status_has("\"troubles\""));
	core_peer_down(host.a, C, host.now);
	world.before_status = apply_an_entry;
	world_run(3 * STALLS_MS);
	CHECK(!world_status_has(STALLED));
	fake_stop(&host);
}

TEST(a_copy_that_waits_for_its_turn_is_no_stall)
{
	start()->applied = 0;
	for (int i = 0; i < 10; i++) {
		nodes_find(host.a, 1)->copied_at = host.now; /* as for a snapshot of another group */
		world_run(STALLS_MS / 2);
		CHECK(!world_status_has(STALLED));
	}
	world_run(STALLS_MS);
	CHECK(world_status_has(STALLED));
	fake_stop(&host);
}

TEST(a_known_obstacle_is_named_at_once)
{
	start()->applied = 0;
	world.replica[1].state.damage = MSG_DAMAGE_REPAIRING;
	core_peer_down(host.a, 2, host.now);
	world_run(3000);
	CHECK(world_status_has("the repair of 1 waits for node b, which is down") && !world_status_has(HARMLESS));
	fake_stop(&host);
}

TEST(a_drain_to_a_full_disk_waits_for_space)
{
	world_start("ABCC");
	nodes_find(host.a, C)->wanted = NODE_DRAINING;
	world_run(2000);
	world.replica[C + 1].is_full = true;
	check_stalls_after_a_minute("it is waiting for free disk space on node d");
	CHECK(world_status_has("the copy of one of its partitions has stalled"));
	fake_stop(&host);
}

CHECK_MAIN(X(a_drain_to_a_full_disk_waits_for_space)
           X(a_slow_snapshot_is_no_stall_until_it_stops) X(a_snapshot_that_always_fails_at_the_same_point_is_a_stall)
           X(applying_entries_is_no_progress_of_a_repair) X(a_replica_that_stops_applying_has_stalled)
           X(an_idle_group_and_a_node_that_is_down_are_no_stall) X(a_copy_that_waits_for_its_turn_is_no_stall)
           X(a_known_obstacle_is_named_at_once))
