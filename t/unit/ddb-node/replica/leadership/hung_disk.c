/* hung_disk: a node whose disk hangs for good loses its leaderships, gets none back, and does not grow. */
#include "t/unit/ddb-node/node_world.h"

#define SECOND 1000000u
#define FOR_GOOD (3600ull * SECOND)

static bool sync_is_on_time(void *ctx)
{
	const struct peer *p = ctx;

	return p->sync_at == 0 || w.now - p->sync_at < w.opt.replica.lease_us / 2;
}

static void hang_log(uint32_t id)
{
	up(id)->n->env.disk_healthy = sync_is_on_time;
	up(id)->sync_us = FOR_GOOD;
}

static struct group *group_on(uint32_t id)
{
	return replica_find(up(id)->n, BASE);
}

/* Runs, and returns the longest time in which no node could serve a strongly consistent read. */
static uint64_t longest_gap(uint64_t us)
{
	uint64_t gap = 0, longest = 0;

	for (uint64_t end = w.now + us; w.now < end; run(STEP_US)) {
		bool served = false;

		for (uint32_t id = 1; id <= w.nodes; id++)
			served |= up(id) != NULL && px_may_serve(&group_on(id)->px, w.now);
		gap = served ? 0 : gap + STEP_US;
		longest = gap > longest ? gap : longest;
	}
	return longest;
}

static unsigned inquiries;

static enum fate count_inquiries_of_1(const struct packet *p)
{
	struct msg_px m;

	inquiries += p->from == 1 && p->type == MSG_px && msg_get_px((struct bytes){ p->body, p->n }, &m, MSG_VERSION) &&
	             m.type == PX_INQUIRE;
	return DELIVER;
}

TEST(a_leader_whose_log_hangs_hands_over_before_its_leases_end)
{
	start(3);
	hang_log(1);
	put("k", "v", NULL);
	CHECK(longest_gap(3 * SECOND) <= 20 * STEP_US);
	CHECK(leader(BASE)->id != 1);
	CHECK(hung_disk_is_ours(up(1)->n) && !hung_disk_has_lasted(up(1)->n));
	put("k", "w", NULL);
	run(SECOND);
	CHECK(hung_disk_has_lasted(up(1)->n));
	stop();
}

TEST(a_short_stall_moves_nothing)
{
	start(3);
	hang_log(1);
	up(1)->sync_us = 700000;
	put("k", "v", NULL);
	CHECK_INT(longest_gap(5 * SECOND), 0);
	CHECK_INT(leader(BASE)->id, 1);
	stop();
}

TEST(a_node_whose_log_hangs_does_not_campaign_until_it_works_again)
{
	uint32_t next;

	start(3);
	hang_log(1);
	put("k", "v", NULL);
	run(3 * SECOND);
	next = leader(BASE)->id;
	node_down(next);
	node_down(5 - next);
	inquiries = 0;
	w.fate = count_inquiries_of_1;
	run(20 * SECOND);
	CHECK_INT(inquiries, 0);
	up(1)->sync_us = 1;
	run(3 * SECOND);
	CHECK(inquiries > 0 && !hung_disk_is_ours(up(1)->n));
	stop();
}

TEST(a_leader_whose_store_stalls_hands_over_and_gives_the_store_nothing)
{
	uint64_t applied;

	start(3);
	put("k", "v", NULL);
	run(SECOND);
	applied = group_on(1)->meta.applied;
	hung_disk_set_stalled(up(1)->n, true);
	CHECK(longest_gap(SECOND) <= 20 * STEP_US);
	CHECK(leader(BASE)->id != 1);
	put("k", "w", NULL);
	run(SECOND);
	CHECK_INT(group_on(1)->meta.applied, applied);
	hung_disk_set_stalled(up(1)->n, false);
	run(SECOND);
	CHECK_INT(group_on(1)->meta.applied, leader(BASE)->n->groups->chosen);
	stop();
}

/* Whichever of the two followers hangs. */
TEST(a_leader_that_stops_hands_over_to_the_member_whose_disk_works)
{
	for (uint32_t hung = 2; hung <= 3; hung++) {
		start(3);
		hung_disk_set_stalled(up(hung)->n, true);
		run(SECOND);
		node_stop(up(1)->n, w.now);
		CHECK(longest_gap(SECOND) <= 20 * STEP_US);
		CHECK_INT(leader(BASE)->id, 5 - hung);
		stop();
	}
}

TEST(a_stalled_node_wins_no_election_that_another_can_win)
{
	for (uint32_t hung = 2; hung <= 3; hung++) {
		start(3);
		hung_disk_set_stalled(up(hung)->n, true);
		run(SECOND);
		node_down(1);
		CHECK_INT(leader(BASE)->id, 5 - hung);
		stop();
	}
}

/* They may share the disk. */
TEST(if_all_stores_stall_the_group_keeps_its_leader_or_elects_one)
{
	uint64_t ballot;

	start(3);
	for (uint32_t id = 1; id <= 3; id++)
		hung_disk_set_stalled(up(id)->n, true);
	run(SECOND);
	ballot = replica_find(leader(BASE)->n, BASE)->px.ballot;
	CHECK_INT(longest_gap(10 * SECOND), 0);
	CHECK_INT(replica_find(leader(BASE)->n, BASE)->px.ballot, ballot);
	node_down(leader(BASE)->id);
	put("k", "v", NULL);
	stop();
}

TEST(a_chosen_write_does_not_wait_for_the_hung_log_of_its_leader)
{
	start(3);
	hang_log(1);
	for (unsigned i = 0; i < 30; i++)
		send_put("k", "v", NULL, 300000);
	CHECK(wal_late(replica_wal(up(1)->n)));
	run(SECOND / 4);
	CHECK_INT(w.type, MSG_written);
	CHECK(TAILQ_EMPTY(&service_of(up(1)->n)->held));
	CHECK_INT(answered(), RESULT_OK);
	stop();
}

TEST(the_messages_that_wait_for_a_hung_log_have_a_limit)
{
	struct buf b = { 0 };
	struct group *g;

	start(3);
	hang_log(3);
	put("k", "v", NULL);
	run(2 * SECOND);
	g = group_on(3);
	msg_put_px(&b, &(struct msg_px){ .group = BASE, .type = PX_ACCEPT, .from = 1, .to = 3, .ballot = g->px.promised,
	                                 .first = g->px.match + 1, .last = g->px.match }, MSG_VERSION);
	for (unsigned i = 0; i < 100000; i++)
		node_message(up(3)->n, MSG_px, buf_view(&b), w.now);
	CHECK(up(3)->n->pending_bytes > 1u << 20 && up(3)->n->pending_bytes < 5u << 20);
	up(3)->sync_us = 1;
	run(SECOND);
	CHECK_INT(up(3)->n->pending_bytes, 0);
	put("k", "w", NULL);
	run(SECOND);
	CHECK_INT(g->chosen, group_on(1)->chosen);
	buf_fini(&b);
	stop();
}

CHECK_MAIN(X(a_leader_whose_log_hangs_hands_over_before_its_leases_end) X(a_short_stall_moves_nothing)
	X(a_node_whose_log_hangs_does_not_campaign_until_it_works_again)
	X(a_leader_whose_store_stalls_hands_over_and_gives_the_store_nothing)
	X(a_leader_that_stops_hands_over_to_the_member_whose_disk_works) X(a_stalled_node_wins_no_election_that_another_can_win)
	X(if_all_stores_stall_the_group_keeps_its_leader_or_elects_one)
	X(a_chosen_write_does_not_wait_for_the_hung_log_of_its_leader) X(the_messages_that_wait_for_a_hung_log_have_a_limit))
