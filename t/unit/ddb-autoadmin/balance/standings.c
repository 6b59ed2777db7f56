/* standings: when a node that was put back, and has voted since, is told to retire.  That node is a. */
#include "cmd/ddb-autoadmin/balance/standings.h"

#include "ddb-autoadmin/balance/fake_group.h"

#define A 1
#define B 2
#define C 3
#define D 4

static bool is_retired(void)
{
	world.replica[A].standing = MSG_STANDING_LATE;
	world_run(10000);
	return world.replica[A].was_told_to_retire;
}

static void choose_config(void)
{
	world.slot++;
	for (uint32_t node = A; node <= D; node++)
		if (world.replica[node].exists)
			world_learn_config(&world.replica[node]);
}

TEST(it_retires_when_both_other_members_are_complete)
{
	world_start("ABC");
	world.replica[C].state.applied = 0;
	CHECK(!is_retired());
	world.replica[C].state.applied = world.slot;
	world.replica[C].state.damage = MSG_DAMAGE_REPAIRING;
	CHECK(!is_retired());
	world.replica[C].state.damage = MSG_DAMAGE_NONE;
	world.replica[C].hangs = true;
	CHECK(!is_retired());
	world.replica[C].hangs = false;
	CHECK(is_retired());
	fake_stop(&host);
}

/* The other nodes keep their rows, as complete joiners do.  The leader does not get the larger configuration chosen. */
static void check_small_group_needs_it(uint32_t members)
{
	world_start("ABC");
	world.config.nmembers = members;
	choose_config();
	world.only_proposes = true;
	CHECK(!is_retired());
	CHECK(world.proposals > 0);
	world.only_proposes = false;
	CHECK(is_retired());
	CHECK_INT(world.config.nmembers, 3);
	fake_stop(&host);
}

TEST(a_group_of_one_needs_it_until_its_growth_is_chosen)
{
	check_small_group_needs_it(1);
}

TEST(a_group_of_two_needs_it_until_its_growth_is_chosen)
{
	check_small_group_needs_it(2);
}

TEST(a_log_replica_is_not_enough)
{
	world_start("ABCC");
	core_peer_down(host.a, C, host.now);
	world_run(5000);
	CHECK_INT(world_role(D), PX_LOG);
	CHECK(!is_retired());
	fake_stop(&host);
}

TEST(a_complete_joiner_does_not_make_up_for_an_incomplete_member)
{
	world_start("ABCC");
	world.replica[D] = world.replica[C];
	world.replica[C].state.applied = 0;
	CHECK(!is_retired());
	CHECK(world.replica[D].exists);
	fake_stop(&host);
}

CHECK_MAIN(X(it_retires_when_both_other_members_are_complete) X(a_group_of_one_needs_it_until_its_growth_is_chosen)
           X(a_group_of_two_needs_it_until_its_growth_is_chosen) X(a_log_replica_is_not_enough)
           X(a_complete_joiner_does_not_make_up_for_an_incomplete_member))
