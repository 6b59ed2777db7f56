/* catch_up: a member that has missed a change of members learns it without a leader, from the log of another node. */
#include "repair_world.h"

static uint32_t cut_off;

static enum fate network(const struct packet *p)
{
	return p->from == cut_off || p->to == cut_off ? LOSE : DELIVER;
}

/* Node 3 has the only rows that are left, and knows only the members 1 and 2.  The log replica 4 has what it lacks. */
static uint64_t leave_an_outdated_member(void)
{
	uint64_t digest;

	cut_off = 0;
	start_with(4, 3);
	w.fate = network;
	put_items(0, 40, "old");
	run(SECONDS(1));
	cut_off = 3;
	configure("14l3");
	put_items(0, 10, "new");
	put_items(10, 20, NULL);
	digest = store_mem_digest(up(1)->store, BASE);
	node_down(1);
	node_down(2);
	cut_off = 0;
	return digest;
}

TEST(an_outdated_member_is_elected_with_the_vote_of_a_log_replica_that_it_did_not_know)
{
	uint64_t digest = leave_an_outdated_member();

	run_polled(10, 3, "4");
	CHECK_INT(leader(BASE)->id, 3);
	CHECK_INT(store_mem_digest(up(3)->store, BASE), digest);
	node_down(3);
	boot(&w.peer[2]);
	put_items(0, 1, "newer");
	stop();
}

TEST(an_entry_of_another_history_is_not_learned)
{
	uint64_t chosen;

	leave_an_outdated_member();
	chosen = on(3)->chosen;
	CHECK_INT(on(3)->submitted.slot, chosen);
	on(3)->submitted.origin++;
	run_polled(10, 3, "4");
	CHECK_INT(on(3)->chosen, chosen);
	stop();
}

CHECK_MAIN(X(an_outdated_member_is_elected_with_the_vote_of_a_log_replica_that_it_did_not_know)
           X(an_entry_of_another_history_is_not_learned))
