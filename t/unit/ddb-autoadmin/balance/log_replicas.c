/* log_replicas, non_members: who gets the place of member c, and how long its replica stays.  Node d is empty, and in the zone of c. */
#include "cmd/ddb-autoadmin/balance/log_replicas.h"

#include "cmd/ddb-autoadmin/balance/completeness.h"
#include "cmd/ddb-autoadmin/balance/non_members.h"
#include "cmd/ddb-autoadmin/control/groups.h"
#include "ddb-autoadmin/balance/fake_group.h"

enum { A = 1, B, C, D };
#define NO_MEMBER UINT8_MAX

static void start(void)
{
	world_start("ABCC");
}

static void stop_c(void)
{
	core_peer_down(host.a, C, host.now);
	world_run(10000);
}

static void drain_c_while_b_copies_its_stream(void)
{
	world.replica[B].state.history = MSG_HISTORY_COPYING;
	world_run(2000);
	nodes_find(host.a, C)->wanted = NODE_DRAINING;
}

TEST(no_log_replica_stands_in_beside_a_member_without_rows)
{
	start();
	world.replica[B].state.applied = 0;
	world_run(2000);
	stop_c();
	CHECK_INT(world_role(C), PX_STORAGE);
	world.replica[B].state.applied = world.slot;
	world_run(3000);
	CHECK_INT(world_role(D), PX_LOG);
	fake_stop(&host);
}

TEST(the_only_complete_member_keeps_its_place_while_it_is_away)
{
	start();
	world.replica[A].state.history = world.replica[B].state.history = MSG_HISTORY_COPYING;
	world_run(2000);
	stop_c();
	CHECK_INT(world_role(C), PX_STORAGE);
	fake_stop(&host);
}

/* The members look for their stream records on c, and d cannot join while it has an old log replica. */
TEST(a_member_that_was_given_up_is_replaced_although_the_others_wait_for_it)
{
	start();
	world.replica[A].state.history = world.replica[B].state.history = MSG_HISTORY_COPYING;
	world.replica[D] = (struct fake_replica){ .exists = true, .state.role = PX_LOG };
	world_learn_config(&world.replica[D]);
	world_run(2000);
	stop_c();
	nodes_find(host.a, C)->wanted = NODE_LOST;
	world_run(10000);
	CHECK_INT(world_role(C), NO_MEMBER);
	CHECK_INT(world_role(D), PX_STORAGE);
	fake_stop(&host);
}

TEST(a_draining_node_loses_its_place_only_when_the_others_are_complete)
{
	start();
	drain_c_while_b_copies_its_stream();
	stop_c();
	CHECK_INT(world_role(D), PX_LOG);
	world.replica[B].state.history = MSG_HISTORY_WHOLE;
	world_run(3000);
	CHECK_INT(world_role(D), PX_STORAGE);
	fake_stop(&host);
}

TEST(a_draining_node_returns_to_its_place)
{
	start();
	drain_c_while_b_copies_its_stream();
	stop_c();
	CHECK_INT(world_role(C), NO_MEMBER);
	core_peer_up(host.a, C, C, MSG_VERSION, host.now);
	world_run(3000);
	CHECK_INT(world_role(C), PX_STORAGE);
	CHECK_INT(world_role(D), NO_MEMBER);
	fake_stop(&host);
}

TEST(a_retired_member_is_replaced_before_another_one_returns)
{
	const struct autoadmin_table *t;
	struct autoadmin_partition *p;
	struct replica_report s;

	world_start("ABCCB");
	stop_c();
	p = state_partition_of(host.a, CATALOGUE_GROUP, &t);
	s = *replicas_newest(host.a, CATALOGUE_GROUP);
	s.member[1] = 99;
	CHECK(!groups_replace(host.a, p, &s, 2, nodes_find(host.a, C), PX_STORAGE));
	CHECK(groups_replace(host.a, p, &s, 1, nodes_find(host.a, 5), PX_STORAGE));
	fake_stop(&host);
}

TEST(a_node_that_was_given_up_counts_again_as_soon_as_it_is_back)
{
	struct autoadmin_node *c;
	const struct autoadmin_table *t;
	struct autoadmin_partition *p;
	struct group_view g;

	start();
	drain_c_while_b_copies_its_stream();
	c = nodes_find(host.a, C);
	c->wanted = NODE_LOST;
	p = state_partition_of(host.a, CATALOGUE_GROUP, &t);
	CHECK(group_view_of(host.a, p, t, &g));
	CHECK(completeness_without(host.a, &g, SAFETY_GOES, c, NULL).lacks != 0);
	fake_stop(&host);
}

TEST(a_node_whose_disk_hangs_loses_its_place_only_when_the_others_are_complete)
{
	start();
	world.replica[B].state.history = MSG_HISTORY_COPYING;
	world.replica[C].hangs = true;
	world_run(10000);
	CHECK_INT(world_role(D), PX_LOG);
	world.replica[B].state.history = MSG_HISTORY_WHOLE;
	world_run(3000);
	CHECK_INT(world_role(D), PX_STORAGE);
	fake_stop(&host);
}

TEST(a_former_member_stays_until_a_member_that_has_lost_records_has_asked_it)
{
	static const uint8_t only_c[4] = { C };

	start();
	nodes_find(host.a, C)->wanted = NODE_DRAINING;
	world_run(3000);
	world.replica[D].state = (struct msg_group_state){ .role = PX_STORAGE, .applied = world.slot, .history = MSG_HISTORY_LOST };
	world_run(10000);
	CHECK(world_role(D) == PX_STORAGE && world.replica[C].exists);
	world.replica[D].state.non_members = (struct bytes){ only_c, sizeof only_c };
	world_run(5000);
	CHECK(!world.replica[C].exists);
	fake_stop(&host);
}

TEST(a_former_member_that_is_down_stays_a_source_until_it_is_given_up)
{
	const struct replica_need *need;

	start();
	nodes_find(host.a, C)->wanted = NODE_DRAINING;
	world_run(3000);
	world.replica[D].state = (struct msg_group_state){ .role = PX_STORAGE, .applied = world.slot, .history = MSG_HISTORY_COPYING };
	world_run(5000);
	stop_c();
	need = &replicas_on(nodes_find(host.a, D), CATALOGUE_GROUP)->need;
	CHECK_INT(need->non_members.incarnation[0], C);
	nodes_find(host.a, C)->wanted = NODE_LOST;
	world_run(3000);
	CHECK_INT(need->non_members.incarnation[0], 0);
	fake_stop(&host);
}

TEST(a_member_that_has_missed_a_configuration_is_told_of_the_new_member_while_nobody_leads)
{
	const struct replica_need *need;
	struct fake_replica before;

	start();
	before = world.replica[B];
	stop_c();
	CHECK_INT(world_role(D), PX_LOG);
	world.replica[B] = before;
	world_run(3000);
	need = &replicas_on(nodes_find(host.a, B), CATALOGUE_GROUP)->need;
	CHECK(need->non_members.incarnation[0] == C && need->non_members.incarnation[1] == 0);
	world.leader = 0;
	world_run(3000);
	CHECK(need->non_members.incarnation[0] == C && need->non_members.incarnation[1] == D);
	CHECK_INT(replicas_on(nodes_find(host.a, A), CATALOGUE_GROUP)->need.non_members.incarnation[1], 0);
	fake_stop(&host);
}

TEST(a_split_waits_while_a_promoted_log_replica_has_no_rows)
{
	start();
	drain_c_while_b_copies_its_stream();
	CHECK(!non_members_are_needed(host.a, CATALOGUE_GROUP));
	stop_c();
	world.replica[B].state.history = MSG_HISTORY_WHOLE;
	world_run(3000);
	CHECK(world_role(D) == PX_STORAGE && non_members_are_needed(host.a, CATALOGUE_GROUP));
	world.replica[D].state.role = PX_STORAGE, world.replica[D].state.applied = world.slot;
	world_run(3000);
	CHECK(!non_members_are_needed(host.a, CATALOGUE_GROUP));
	fake_stop(&host);
}

TEST(a_former_member_that_is_down_holds_up_no_other_drain)
{
	enum { E = D + 1 };

	world_start("ABCCB");
	nodes_find(host.a, C)->wanted = NODE_DRAINING;
	world_run(3000);
	world.replica[D].state = (struct msg_group_state){ .role = PX_STORAGE, .applied = world.slot, .history = MSG_HISTORY_COPYING };
	world_run(5000);
	stop_c();
	world.replica[D].state.history = MSG_HISTORY_WHOLE;
	nodes_find(host.a, B)->wanted = NODE_DRAINING;
	world_run(5000);
	CHECK(world.replica[C].exists && world.replica[E].exists);
	fake_stop(&host);
}

TEST(a_group_is_up_although_its_first_members_have_been_replaced)
{
	struct autoadmin_partition p = { .group = CATALOGUE_GROUP, .nmembers = 3, .member = { A, 98, 99 } };

	start();
	CHECK(groups_are_up(host.a, &p));
	fake_stop(&host);
}

CHECK_MAIN(X(a_former_member_that_is_down_holds_up_no_other_drain) X(a_group_is_up_although_its_first_members_have_been_replaced)
           X(a_split_waits_while_a_promoted_log_replica_has_no_rows)
           X(a_former_member_that_is_down_stays_a_source_until_it_is_given_up)
           X(no_log_replica_stands_in_beside_a_member_without_rows) X(the_only_complete_member_keeps_its_place_while_it_is_away)
           X(a_draining_node_loses_its_place_only_when_the_others_are_complete) X(a_draining_node_returns_to_its_place)
           X(a_node_whose_disk_hangs_loses_its_place_only_when_the_others_are_complete)
           X(a_former_member_stays_until_a_member_that_has_lost_records_has_asked_it)
           X(a_retired_member_is_replaced_before_another_one_returns)
           X(a_member_that_was_given_up_is_replaced_although_the_others_wait_for_it)
           X(a_node_that_was_given_up_counts_again_as_soon_as_it_is_back)
           X(a_member_that_has_missed_a_configuration_is_told_of_the_new_member_while_nobody_leads))
