/* leadership: an unfit leader transfers its group once, to the fittest member, and never to one that is less fit. */
#define NODES 5 /* so that two members with wrong clocks are a minority */
#include "t/unit/ddb-node/node_world.h"

#include "base/log.h"

#define SECOND 1000000u
#define HOUR ((int64_t)3600 * SECOND)
#define MEMBERS 3

static struct group *group_on(uint32_t id)
{
	return replica_find(up(id)->n, BASE);
}

static uint64_t elections(void)
{
	uint64_t sum = 0;

	for (uint32_t id = 1; id <= MEMBERS; id++)
		sum += up(id) != NULL ? replica_metrics(up(id)->n)->elections.v : 0;
	return sum;
}

static enum fate no_rows_arrive(const struct packet *p)
{
	return p->type == MSG_repair_told || p->type == MSG_snap_rows ? LOSE : DELIVER;
}

/* Node 1 leads.  No repair will end: the logs are trimmed, and rows from other members are lost. */
static void start_members(void)
{
	log_limit(LOG_LEVEL_ERR);
	start_with(NODES, MEMBERS);
	for (uint32_t id = 1; id <= MEMBERS; id++)
		up(id)->n->opt.trim_bytes = up(id)->n->opt.archive_us = 0;
	while (group_on(1)->log.base == 1 || group_on(2)->log.base == 1 || group_on(3)->log.base == 1) {
		send_put("k", "v", NULL, 20000);
		CHECK_INT(answered(), RESULT_OK);
		run(SECOND / 4);
	}
	run(SECOND);
	w.fate = no_rows_arrive;
}

static void afflict(uint32_t id, enum msg_unfitness u)
{
	struct peer *p = up(id);

	if (u == MSG_UNFIT_SLOW_DISK)
		p->n->slow_disk.until = UINT64_MAX;
	else if (u == MSG_UNFIT_WRONG_CLOCK)
		p->wall_off = id * HOUR;
	else if (u == MSG_UNFIT_DAMAGED)
		CHECK(store_mem_hole(p->store, BASE, (struct hole){ .from = HALF }, id));
	else if (u == MSG_UNFIT_NO_ROOM)
		p->room = MSG_ROOM_FOR_NOTHING;
	else if (u == MSG_UNFIT_HUNG_DISK)
		hung_disk_set_stalled(p->n, true);
}

/* Requests keep meeting the leader's hole, if it has one. */
static void run_with_requests(unsigned seconds)
{
	for (unsigned i = 0; i < 10 * seconds; i++) {
		struct peer *p = leader(BASE);

		if (repair_state(group_on(p->id)) != MSG_DAMAGE_NONE)
			repair_met(p->n, BASE);
		run(SECOND / 10);
	}
}

/* Restarts the node with a store that is damaged beyond repair. */
static void restart_without_rows(uint32_t id)
{
	node_down(id);
	CHECK(store_mem_damage(w.peer[id - 1].store, BASE));
	boot(&w.peer[id - 1]);
	run(2 * SECOND);
	CHECK(!group_has_rows(group_on(id)));
}

/* How long the group has no leader after node 1 was told to stop. */
static uint64_t stop_leader(void)
{
	uint64_t began = w.now;

	node_stop(up(1)->n, w.now);
	run(STEP_US);
	CHECK(leader(BASE)->id != 1);
	return w.now - began;
}

static void check_combination(const enum msg_unfitness u[MEMBERS + 1])
{
	enum msg_unfitness best = u[2] < u[3] ? u[2] : u[3];
	/* With two exhausted disks the group takes no writes, whoever leads it. */
	bool stays = best >= u[1] || (u[1] == MSG_UNFIT_NO_ROOM && (u[2] == u[1] || u[3] == u[1]));
	uint64_t before;

	start_members();
	before = elections();
	afflict(2, u[2]);
	afflict(3, u[3]);
	run(3 * SECOND);
	afflict(1, u[1]);
	run_with_requests(5);
	if (elections() - before != !stays || u[leader(BASE)->id] != (stays ? u[1] : best))
		printf("# the members' unfitness is %d, %d and %d\n", u[1], u[2], u[3]);
	CHECK_INT(elections() - before, !stays);
	CHECK_INT(u[leader(BASE)->id], stays ? u[1] : best);
	stop();
}

TEST(in_every_combination_of_faults_the_fittest_member_leads_after_one_transfer_at_most)
{
	enum msg_unfitness u[MEMBERS + 1] = { 0 };

	for (u[1] = MSG_FIT; u[1] < MSG_UNFIT_UNABLE; u[1]++)
		for (u[2] = MSG_FIT; u[2] < MSG_UNFIT_UNABLE; u[2]++)
			for (u[3] = MSG_FIT; u[3] < MSG_UNFIT_UNABLE; u[3]++)
				check_combination(u);
}

/* Each of the two has what the other lacks. */
TEST(a_wrong_clock_and_a_full_disk_do_not_pass_the_group_back_and_forth)
{
	uint64_t before;

	start_members();
	afflict(3, MSG_UNFIT_HUNG_DISK);
	afflict(2, MSG_UNFIT_WRONG_CLOCK);
	run(4 * SECOND);
	before = elections();
	afflict(1, MSG_UNFIT_NO_ROOM);
	run(20 * SECOND);
	CHECK_INT(elections() - before, 1);
	CHECK_INT(leader(BASE)->id, 2);
	put("k", "w", NULL);
	hung_disk_set_stalled(up(3)->n, false);
	run(2 * SECOND);
	CHECK_INT(elections() - before, 2);
	CHECK_INT(leader(BASE)->id, 3);
	stop();
}

TEST(a_hole_that_no_request_meets_moves_nothing)
{
	start_members();
	afflict(1, MSG_UNFIT_DAMAGED);
	run(5 * SECOND);
	CHECK_INT(repair_state(group_on(1)), MSG_DAMAGE_REPAIRING);
	CHECK_INT(group_ballot(group_on(leader(BASE)->id)), PX_BALLOT(1, 1));
	stop();
}

TEST(a_leader_that_stops_names_the_fittest_member)
{
	for (uint32_t worse = 2; worse <= 3; worse++)
		for (enum msg_unfitness u = MSG_UNFIT_SLOW_DISK; u < MSG_UNFIT_UNABLE; u++) {
			start_members();
			afflict(worse, u);
			afflict(5 - worse, u - 1);
			run(4 * SECOND);
			CHECK(stop_leader() <= 10 * STEP_US);
			CHECK_INT(leader(BASE)->id, 5 - worse);
			stop();
		}
}

static enum result ask_for_transfer(uint32_t target)
{
	struct buf b = { 0 };
	struct msg_done m = { 0 };

	msg_put_group_lead(&b, &(struct msg_group_lead){ 1, BASE, target }, MSG_VERSION);
	node_request(leader(BASE)->n, 1, 1, MSG_group_lead, buf_view(&b), w.now);
	buf_fini(&b);
	run(SECOND);
	CHECK(w.type == MSG_done && msg_get_done(buf_view(&w.answer), &m, MSG_VERSION));
	return (enum result)m.result;
}

TEST(autoadmin_may_transfer_a_group_only_to_a_member_that_is_at_least_as_fit)
{
	uint64_t before;

	start_members();
	afflict(2, MSG_UNFIT_SLOW_DISK);
	afflict(3, MSG_UNFIT_DAMAGED);
	run(SECOND);
	before = elections();
	CHECK_INT(ask_for_transfer(2), RESULT_NOT_READY);
	afflict(1, MSG_UNFIT_SLOW_DISK);
	CHECK_INT(ask_for_transfer(3), RESULT_NOT_READY);
	CHECK_INT(elections(), before);
	CHECK_INT(ask_for_transfer(2), RESULT_OK);
	CHECK_INT(leader(BASE)->id, 2);
	stop();
}

/* The log of such a member is up to date, but it would not campaign, and the group would wait for an election. */
TEST(a_member_without_rows_is_no_successor)
{
	for (uint32_t id = 2; id <= 3; id++) {
		start_members();
		restart_without_rows(id);
		CHECK(stop_leader() <= 10 * STEP_US);
		stop();
	}
}

/* In an idle group nothing but the heartbeats shows that. */
TEST(a_member_that_is_down_is_no_successor)
{
	for (uint32_t id = 2; id <= 3; id++) {
		start_members();
		node_down(id);
		run(SECOND);
		afflict(1, MSG_UNFIT_SLOW_DISK);
		run(SECOND / 4);
		CHECK(group_may_serve(up(5 - id)->n, group_on(5 - id)));
		stop();
	}
}

static enum fate lose_entries_for_2(const struct packet *p)
{
	return p->type == MSG_px && p->to == 2 ? LOSE : DELIVER;
}

TEST(a_fit_member_that_lacks_the_last_entry_is_preferred_to_an_unfit_one)
{
	start_members();
	afflict(3, MSG_UNFIT_SLOW_DISK);
	run(SECOND);
	w.fate = lose_entries_for_2;
	put("k", "w", NULL);
	w.fate = NULL;
	CHECK(stop_leader() <= 20 * STEP_US);
	CHECK_INT(leader(BASE)->id, 2);
	stop();
}

/* The restarted node knows nothing of the others, and names any of them. */
TEST(after_a_crash_of_the_leader_the_fittest_member_leads_within_a_second)
{
	for (uint32_t worse = 2; worse <= 3; worse++) {
		start_members();
		afflict(1, MSG_UNFIT_WRONG_CLOCK);
		afflict(worse, MSG_UNFIT_NO_ROOM);
		node_down(1);
		boot(&w.peer[0]);
		run(SECOND);
		CHECK(leader(BASE)->id != worse);
		run(4 * SECOND);
		CHECK_INT(leader(BASE)->id, 5 - worse);
		stop();
	}
}

TEST(a_node_with_more_damaged_replicas_than_fit_into_a_report_counts_as_damaged_in_all)
{
	const unsigned groups = 400;

	start_members();
	for (unsigned i = 1; i <= groups; i++)
		create(BASE + i, TABLE + i, BYTES_NONE, BYTES_NONE, 1, MEMBERS);
	run(SECOND);
	up(2)->store_hangs = true;
	for (unsigned i = 1; i <= groups; i++)
		CHECK(store_mem_hole(up(2)->store, BASE + i, (struct hole){ .from = HALF }, i));
	run(SECOND);
	CHECK(up(2)->n->leadership.report.n < 4200);
	for (unsigned i = 1; i <= groups; i++)
		CHECK_INT(leadership_unfitness(up(1)->n, replica_find(up(1)->n, BASE + i), 2), MSG_UNFIT_DAMAGED);
	stop();
}

CHECK_MAIN(X(in_every_combination_of_faults_the_fittest_member_leads_after_one_transfer_at_most)
	X(a_wrong_clock_and_a_full_disk_do_not_pass_the_group_back_and_forth) X(a_hole_that_no_request_meets_moves_nothing)
	X(autoadmin_may_transfer_a_group_only_to_a_member_that_is_at_least_as_fit)
	X(a_leader_that_stops_names_the_fittest_member) X(a_member_without_rows_is_no_successor)
	X(a_member_that_is_down_is_no_successor) X(a_fit_member_that_lacks_the_last_entry_is_preferred_to_an_unfit_one)
	X(after_a_crash_of_the_leader_the_fittest_member_leads_within_a_second)
	X(a_node_with_more_damaged_replicas_than_fit_into_a_report_counts_as_damaged_in_all))
