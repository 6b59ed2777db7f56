/* skew: nodes with wall clocks of their own: who leads, and what times entries get. */
#include "cmd/ddb-node/service/ttl.h"
#include "t/unit/ddb-node/node_world.h"

#define SEC 1000000
#define HOUR ((int64_t)3600 * SEC)

/* By how many seconds the newest entry of the group is ahead of the true time, rounded. */
static int64_t ahead_s(uint32_t id, uint64_t group)
{
	int64_t us = (int64_t)(group_clock(replica_find(up(id)->n, group)) - WALL_US - w.now);

	return (us + (us < 0 ? -SEC : SEC) / 2) / SEC;
}

static int64_t put_ahead_s(void)
{
	put("k", "v", NULL);
	return ahead_s(leader(BASE)->id, BASE);
}

TEST(a_leader_whose_clock_steps_keeps_the_time_and_hands_over)
{
	for (int sign = -1; sign <= 1; sign += 2) {
		start(3);
		run(2 * SEC);
		w.peer[0].wall_off = sign * HOUR;
		CHECK_INT(put_ahead_s(), 0);
		CHECK_INT(leader(BASE)->id, 1);
		run(3 * SEC);
		CHECK(leader(BASE)->id != 1);
		CHECK_INT(replica_clocks(up(1)->n)->state, MSG_CLOCK_FAR);
		CHECK_INT(put_ahead_s(), 0);
		stop();
	}
}

TEST(a_far_leader_without_an_heir_goes_on)
{
	start_with(3, 1);
	run(SEC);
	w.peer[0].wall_off = HOUR;
	run(10 * SEC);
	CHECK_INT(replica_clocks(up(1)->n)->state, MSG_CLOCK_FAR);
	CHECK_INT(group_ballot(replica_find(up(1)->n, BASE)), PX_BALLOT(1, 1));
	CHECK_INT(put_ahead_s(), 0);
	stop();
}

TEST(a_far_leader_expires_no_items_until_its_clock_is_set)
{
	struct buf key = { 0 }, ops = { 0 };
	struct item_build *t = &w.build;

	start_with(3, 1);
	run(SEC);
	w.peer[0].wall_off = -HOUR;
	key_begin(&key, w.hasher, (struct value){ .tag = ITEM_S, .body = BYTES_LIT("k") });
	item_build_item(t), put_s(t, "pk", "k"), item_build_name(t, BYTES_LIT("ends")), item_build_u64(t, WALL_US / SEC - 7200), item_build_close(t);
	MSG_LIST_PUT(&ops, op, (&(struct msg_op){ .kind = MSG_OP_PUT, .key = buf_view(&key), .item = item_build_view(t) }), MSG_VERSION);
	send_ops(&ops);
	CHECK_INT(answered(), RESULT_OK);
	run(SEC / 2);
	ttl_set(replica_find(up(1)->n, BASE), BYTES_LIT("ends"));
	turn_changed(up(1)->n, replica_find(up(1)->n, BASE));
	run(15 * SEC);
	CHECK_INT(service_metrics(up(1)->n)->expired.v, 0);
	w.peer[0].wall_off = 0;
	run(SEC);
	CHECK_INT(service_metrics(up(1)->n)->expired.v, 1);
	buf_fini(&key);
	stop();
}

TEST(two_nodes_that_disagree_keep_their_leader_and_the_earlier_time)
{
	start(3);
	node_down(3);
	run(10 * SEC);
	w.peer[0].wall_off = HOUR;
	run(10 * SEC);
	CHECK_INT(replica_clocks(up(1)->n)->state, MSG_CLOCK_NO_MAJORITY);
	CHECK_INT(group_ballot(replica_find(up(1)->n, BASE)), PX_BALLOT(1, 1));
	CHECK_INT(put_ahead_s(), 0);
	stop();
}

TEST(when_all_clocks_step_the_leader_stays)
{
	start(3);
	run(2 * SEC);
	w.wall_off = HOUR;
	run(SEC / 2);
	CHECK_INT(put_ahead_s(), 3600);
	run(5 * SEC);
	CHECK_INT(group_ballot(replica_find(leader(BASE)->n, BASE)), PX_BALLOT(1, 1));
	stop();
}

/* Only node 1 tries to lead.  It hears no question about clocks, and its own rounds of them are lost, as before its connections are up. */
static enum fate connect_late(const struct packet *p)
{
	struct msg_px m;

	if (p->type == MSG_clock_ask)
		return p->from != 1 || up(1)->n->clocks.ask_at == w.now + 100000 ? LOSE : DELIVER;
	if (p->type == MSG_px && msg_get_px((struct bytes){ p->body, p->n }, &m, MSG_VERSION))
		return m.type == PX_RELEASE || (m.type == PX_INQUIRE && p->from != 1) ? LOSE : DELIVER;
	return DELIVER;
}

TEST(a_node_that_starts_ahead_compares_before_its_first_entry)
{
	start(3);
	node_down(1);
	w.peer[0].wall_off = HOUR;
	w.fate = connect_late;
	run(3 * SEC);
	boot(&w.peer[0]);
	CHECK_INT(leader(BASE)->id, 1);
	CHECK(ahead_s(1, BASE) <= 0);
	CHECK(group_timestamp(up(1)->n, replica_find(up(1)->n, BASE)) <= WALL_US + w.now + SEC);
	stop();
}

TEST(so_does_the_appointed_leader_of_a_new_group)
{
	start(3);
	node_down(2);
	w.peer[1].wall_off = HOUR;
	boot(&w.peer[1]);
	create(BASE + 1, TABLE + 1, BYTES_NONE, BYTES_NONE, 2, 3);
	CHECK_INT(leader(BASE + 1)->id, 2);
	CHECK(ahead_s(2, BASE + 1) <= 0);
	CHECK(replica_clocks(up(2)->n)->n > 0);
	stop();
}

static enum fate as_version_2(const struct packet *p)
{
	return p->type == MSG_clock_ask ? LOSE : DELIVER;
}

TEST(nobody_waits_for_peers_that_do_not_tell_the_time)
{
	uint64_t began;

	start(3);
	w.fate = as_version_2;
	run(40 * SEC);
	CHECK_INT(replica_clocks(up(2)->n)->n, 0);
	began = w.now;
	group_hand_over(up(1)->n, replica_find(up(1)->n, BASE), 2);
	run(STEP_US);
	CHECK_INT(leader(BASE)->id, 2);
	CHECK(w.now - began < 100000);
	CHECK_INT(put_ahead_s(), 0);
	stop();
}

/* As after the only node of a cluster was replaced. */
TEST(only_a_leader_that_needs_no_other_node_soon_forgets_silent_clocks)
{
	for (uint32_t members = 1; members <= 3; members += 2) {
		start_with(3, members);
		run(3 * SEC);
		w.fate = as_version_2;
		w.peer[0].wall_off = HOUR;
		run(8 * SEC);
		CHECK_INT(put_ahead_s(), members == 1 ? 3600 : 0);
		stop();
	}
}

CHECK_MAIN(X(a_leader_whose_clock_steps_keeps_the_time_and_hands_over)
	X(a_far_leader_without_an_heir_goes_on)
	X(a_far_leader_expires_no_items_until_its_clock_is_set)
	X(two_nodes_that_disagree_keep_their_leader_and_the_earlier_time)
	X(when_all_clocks_step_the_leader_stays)
	X(a_node_that_starts_ahead_compares_before_its_first_entry)
	X(so_does_the_appointed_leader_of_a_new_group)
	X(nobody_waits_for_peers_that_do_not_tell_the_time)
	X(only_a_leader_that_needs_no_other_node_soon_forgets_silent_clocks))
