/* held_writes and backpressure: a flood waits, and a quiet table on the same nodes does not. */
#include "data/catalogue.h"
#include "t/unit/ddb-node/node_world.h"

#define SECOND 1000000u
#define QUIET 20u /* a group of another table */
#define QUIET_TABLE 8u
#define LARGE 100000u

enum { FLOOD_CONN = 1, QUIET_CONN };

static struct tally {
	unsigned sent, answered, ok, not_leader;
	enum result last;
} tally[QUIET_CONN + 1];

static void count_answer(void *ctx, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	(void)ctx, (void)rid;
	CHECK_INT(type, MSG_written);
	tally[conn].answered++;
	tally[conn].last = load_u16(body.p);
	tally[conn].ok += tally[conn].last == RESULT_OK;
	tally[conn].not_leader += tally[conn].last == RESULT_NOT_LEADER;
}

/* Node 1 leads the flood's group.  The quiet table is on the nodes first..last, and the first leads it. */
static void start_both(unsigned members, uint32_t first, uint32_t last)
{
	start_with(last > members ? last : members, members);
	create(QUIET, QUIET_TABLE, BYTES_NONE, BYTES_NONE, first, last);
	memset(tally, 0, sizeof tally);
	for (uint32_t id = 1; id <= w.nodes; id++)
		up(id)->n->env.answer = count_answer;
}

static void send_write(uint64_t conn, uint64_t group, uint64_t table, size_t size)
{
	struct buf ops = { 0 }, b = { 0 };
	struct peer *p = leader(group);

	tally[conn].sent++;
	add_item(&ops, "k", "v", NULL, size);
	msg_put_write(&b, &(struct msg_write){ group, table, 1, buf_view(&ops), 0, 0 }, MSG_VERSION);
	node_request(p->n, conn, 1, MSG_write, buf_view(&b), w.now);
	buf_fini(&ops);
	buf_fini(&b);
}

/* One step, in which each of so many writers that has its answer sends the next write. */
static void flood(unsigned writers, size_t size)
{
	while (tally[FLOOD_CONN].sent - tally[FLOOD_CONN].answered < writers)
		send_write(FLOOD_CONN, BASE, TABLE, size);
	run(STEP_US);
}

/* How long a small write takes beside that flood.  It must succeed. */
static uint64_t quiet_write_us(unsigned writers, size_t size)
{
	uint64_t began = w.now;

	send_write(QUIET_CONN, QUIET, QUIET_TABLE, 0);
	while (tally[QUIET_CONN].answered < tally[QUIET_CONN].sent && w.now < began + 20 * SECOND)
		flood(writers, size);
	CHECK_INT(tally[QUIET_CONN].ok, tally[QUIET_CONN].sent);
	return w.now - began;
}

static void check_flood_ends_well(void)
{
	for (unsigned i = 0; i < 2000 && tally[FLOOD_CONN].answered < tally[FLOOD_CONN].sent; i++)
		run(STEP_US);
	CHECK_INT(tally[FLOOD_CONN].ok, tally[FLOOD_CONN].sent);
	CHECK_INT(backpressure_window(up(1)->n)->in_flight_bytes, 0);
}

/* The store gets no batch until resume_store. */
static void halt_store(uint32_t id)
{
	struct replica_options *o = &up(id)->n->opt;

	o->overlay_bytes_max = 4u << 20;
	o->apply_delay_us = (uint64_t)3600 * SECOND;
	o->apply_rows = o->apply_bytes = UINT32_MAX;
}

static void resume_store(uint32_t id)
{
	up(id)->n->opt.apply_delay_us = 0;
}

TEST(the_window_shrinks_for_a_quiet_table_at_the_leader_or_at_a_follower)
{
	for (uint32_t first = 1; first <= 4; first++) {
		start_both(3, first, 4);
		for (unsigned i = 0; i < 4; i++)
			flood(20, LARGE);
		CHECK_INT(service_metrics(up(1)->n)->held.v, 0);
		for (unsigned i = 0; i < 6; i++) {
			quiet_write_us(20, LARGE);
			flood(20, LARGE);
		}
		if (first == 4) /* it shares no node with the flood */
			CHECK_INT(service_metrics(up(1)->n)->held.v, 0);
		else
			CHECK(backpressure_window(up(1)->n)->in_flight_bytes < 20 * LARGE * 3 / 4);
		check_flood_ends_well();
		stop();
	}
}

TEST(more_small_writes_than_a_leader_has_slots_are_not_refused)
{
	start_both(3, 1, 3);
	flood(3 * PX_WINDOW, 0);
	CHECK(service_metrics(up(1)->n)->held.v > PX_WINDOW);
	CHECK(quiet_write_us(0, 0) <= 3 * STEP_US);
	check_flood_ends_well();
	stop();
}

/* The stores of these nodes stand still for so many steps.  Returns how many writes of the flood have ended meanwhile. */
static unsigned flood_halted_stores(uint32_t first, uint32_t last, unsigned steps)
{
	uint64_t alone_us;
	unsigned ended;

	start_both(3, 1, 3);
	alone_us = quiet_write_us(0, 0);
	for (uint32_t id = first; id <= last; id++)
		halt_store(id);
	for (uint64_t end = w.now + steps * STEP_US; w.now < end;)
		CHECK(quiet_write_us(20, LARGE / 10) <= alone_us);
	ended = tally[FLOOD_CONN].answered;
	for (uint32_t id = first; id <= last; id++)
		resume_store(id);
	check_flood_ends_well();
	stop();
	return ended;
}

TEST(a_backlog_of_the_leader_or_of_both_followers_slows_down_only_the_flood)
{
	const unsigned steps = 100, full = (4u << 20) / (LARGE / 10);

	CHECK(flood_halted_stores(1, 1, steps) < full);
	CHECK(flood_halted_stores(2, 3, steps) < full);
	CHECK(flood_halted_stores(3, 3, steps) > full + full / 4);
}

TEST(full_overlays_take_the_entries_of_the_quiet_table_and_the_catalogue)
{
	start_both(3, 1, 3);
	create(CATALOGUE_GROUP, CATALOGUE_TABLE, BYTES_NONE, BYTES_NONE, 1, 3);
	for (uint32_t id = 1; id <= 3; id++)
		halt_store(id);
	flood(45, LARGE); /* at once, before any tick has seen a backlog */
	run(SECOND / 10);
	CHECK(up(2)->n->behind > up(2)->n->opt.overlay_bytes_max);
	flood(1, LARGE);
	CHECK(quiet_write_us(0, 0) <= 3 * STEP_US);
	send_write(QUIET_CONN, CATALOGUE_GROUP, CATALOGUE_TABLE, LARGE);
	run(4 * STEP_US);
	CHECK_INT(tally[QUIET_CONN].ok, 2);

	run(w.opt.service.hold_us - SECOND);
	CHECK_INT(tally[FLOOD_CONN].answered, 45);
	run(SECOND);
	CHECK_INT(tally[FLOOD_CONN].last, RESULT_OVERLOADED);
	stop();
}

static void hold_some(void)
{
	start_both(3, 1, 3);
	quiet_write_us(0, 0);
	flood(30, LARGE);
	CHECK(backpressure_window(up(1)->n)->waiting > 10);
}

TEST(held_writes_are_sent_elsewhere_when_the_leadership_ends)
{
	hold_some();
	group_hand_over(up(1)->n, replica_find(up(1)->n, BASE), 2);
	run(SECOND / 10);
	CHECK_INT(tally[FLOOD_CONN].answered, 30);
	CHECK(tally[FLOOD_CONN].not_leader > 10 && tally[FLOOD_CONN].ok + tally[FLOOD_CONN].not_leader == 30);
	CHECK_INT(backpressure_window(up(1)->n)->in_flight_bytes, 0);
	stop();
}

TEST(a_node_that_stops_answers_what_it_holds)
{
	hold_some();
	node_stop(up(1)->n, w.now);
	node_flush(up(1)->n, w.now);
	CHECK_INT(backpressure_window(up(1)->n)->waiting, 0);
	CHECK_INT(tally[FLOOD_CONN].last, RESULT_NOT_READY);
	stop();
}

TEST(the_memory_of_held_writes_is_bounded_and_has_room_for_a_quiet_table)
{
	start_both(3, 1, 3);
	up(1)->n->opt.write_cost_bytes = HELD_WRITES_BYTES_MAX / 20;
	for (unsigned i = 0; i < 20; i++)
		send_write(FLOOD_CONN, BASE, TABLE, 0);
	CHECK_INT(tally[FLOOD_CONN].answered, 10);
	CHECK_INT(tally[FLOOD_CONN].last, RESULT_NOT_READY);
	quiet_write_us(0, 0);
	stop();
}

CHECK_MAIN(X(the_window_shrinks_for_a_quiet_table_at_the_leader_or_at_a_follower)
           X(more_small_writes_than_a_leader_has_slots_are_not_refused)
           X(a_backlog_of_the_leader_or_of_both_followers_slows_down_only_the_flood)
           X(full_overlays_take_the_entries_of_the_quiet_table_and_the_catalogue)
           X(held_writes_are_sent_elsewhere_when_the_leadership_ends) X(a_node_that_stops_answers_what_it_holds)
           X(the_memory_of_held_writes_is_bounded_and_has_room_for_a_quiet_table))
