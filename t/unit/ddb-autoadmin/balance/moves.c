/* moves, mover: a failover comes while a step of the planner is under way.  Node d is empty, and in the zone of c. */
#include "cmd/ddb-autoadmin/balance/moves.h"

#include "ddb-autoadmin/balance/fake_group.h"

enum { A = 1, B, C, D };

static void fail_over_to_c(void)
{
	core_peer_down(host.a, A, host.now);
	world.leader = C;
	world.replica[C].state.ballot = PX_BALLOT(2, C);
	world_run(3000);
}

TEST(a_replica_that_is_to_move_keeps_its_leadership_until_it_can_be_replaced)
{
	world_start("ABCC");
	moves_want(host.a, CATALOGUE_GROUP, &(struct move){ .action = PLANNER_MOVE, .reason = PLANNER_COUNT, .from = C, .to = D });
	world_run(2000);
	CHECK(world.replica[D].exists);
	world.replica[D].state.applied = world.slot;
	fail_over_to_c();
	CHECK_INT(world.leader, C);
	core_peer_up(host.a, A, A, MSG_VERSION, host.now);
	world_run(5000);
	CHECK(world.leader != C);
	CHECK_INT(world_role(D), PX_STORAGE);
	fake_stop(&host);
}

TEST(a_planned_transfer_ends_when_another_member_has_taken_over)
{
	struct moving *m;

	world_start("ABC");
	m = moves_want(host.a, CATALOGUE_GROUP, &(struct move){ .action = PLANNER_LEAD, .reason = PLANNER_COUNT, .from = A, .to = B });
	m->stage = MOVE_LEADERSHIP;
	m->alive_at = host.now;
	fail_over_to_c();
	CHECK_INT(world.leader, C);
	fake_stop(&host);
}

CHECK_MAIN(X(a_replica_that_is_to_move_keeps_its_leadership_until_it_can_be_replaced)
           X(a_planned_transfer_ends_when_another_member_has_taken_over))
