/* log_trim: which entries a replica keeps for a repair, and which a former member gives up. */
#include "repair/repair_world.h"

static uint32_t cut_off; /* nothing reaches this node, or leaves it */
static uint32_t deaf;    /* this node gets no messages of Paxos */

static enum fate network(const struct packet *p)
{
	return p->from == cut_off || p->to == cut_off || (p->type == MSG_px && p->to == deaf) ? LOSE : DELIVER;
}

static void begin(unsigned nodes)
{
	cut_off = deaf = 0;
	start_with(nodes, 3);
	w.fate = network;
	put_items(0, 40, "old");
}

/* The segment that is being written is never trimmed, so the log needs several. */
static void fill_segments(void)
{
	for (unsigned i = 0; i < 40; i++) {
		send_put("large", "v", NULL, 100000);
		CHECK_INT(answered(), RESULT_OK);
	}
}

TEST(damage_during_a_trimming_keeps_the_log_that_repairs_it)
{
	struct node *n;

	start(1);
	n = up(1)->n;
	fill_segments();
	put_items(0, 40, "old");
	log_trim_checkpoint(n, on(1));
	run(SECONDS(1));
	up(1)->sync_us = 4 * STEP_US;
	n->opt.trim_bytes = 1;
	n->opt.archive_us = n->keeps_until = 0;
	for (unsigned i = 0; i < 1000 && n->trim_keep == 0; i++)
		run(STEP_US);
	CHECK(n->trim_keep > 0);
	up(1)->store_hangs = up(1)->fetches_hang = true;
	store_mem_miss(up(1)->store, 1000, 1);
	make_hole(1, LOW_KEYS);
	run(SECONDS(1));
	CHECK_INT(on(1)->log.base, 1);
	up(1)->store_hangs = up(1)->fetches_hang = false;
	run(SECONDS(5));
	check_repaired(1);
	CHECK(on(1)->log.base > 1);
	stop();
}

/* The records of fetched entries follow those of later slots. */
TEST(a_restart_keeps_the_entries_that_were_fetched_for_a_repair)
{
	uint64_t base;

	begin(3);
	fill_segments();
	up(1)->n->opt.trim_bytes = 1;
	up(1)->n->opt.archive_us = up(1)->n->keeps_until = 0;
	run(SECONDS(2));
	up(1)->n->opt.trim_bytes = w.opt.replica.trim_bytes;
	put_items(0, 5, "new");
	base = on(1)->log.base;
	CHECK(base > 10);
	for (unsigned i = 0; i < 1000 && log_fetch_run(up(1)->n, on(1), base - 4) == LOG_FETCH_BUSY; i++)
		run(STEP_US);
	CHECK_INT(on(1)->log.base, base - 3);
	log_trim_checkpoint(up(1)->n, on(1));
	run(SECONDS(1));
	node_down(1);
	boot(&w.peer[0]);
	CHECK_INT(on(1)->log.base, base - 3);
	stop();
}

/* Node 3 has missed the split, and its replica of the parent has the only intact rows of the child. */
TEST(the_log_of_a_parent_stays_while_its_child_is_repaired)
{
	uint64_t slot;

	begin(3);
	node_down(3);
	fill_segments();
	CHECK_INT(split_propose(up(1)->n, on(1), BASE + 1, HALF, &slot), RESULT_OK);
	run(SECONDS(1));
	group_under_test = BASE + 1;
	make_hole(1, (struct hole){ .from = HALF });
	make_hole(2, (struct hole){ .from = HALF });
	run(4 * STEP_US);
	for (uint32_t id = 1; id <= 2; id++) {
		up(id)->n->opt.trim_bytes = up(id)->n->opt.watermark_bytes = 1;
		up(id)->n->opt.archive_us = up(id)->n->keeps_until = 0;
	}
	run(SECONDS(5));
	boot(&w.peer[2]);
	run(SECONDS(10));
	CHECK_INT(up(3)->n->metrics.snapshots_got.v, 0);
	check_repaired(1);
	check_repaired(2);
	group_under_test = BASE;
	CHECK(on(1)->log.base > 1);
	stop();
}

/* Node 3 accepts an entry in this ballot that is never decided.  non_members: what autoadmin tells the node. */
static void check_undecided_entry_moves(uint64_t ballot, const char *non_members)
{
	struct buf entry = { 0 };
	struct node *n;
	uint64_t slot, position;

	cut_off = 3;
	slot = on(3)->chosen + 1;
	entry_put_noop(&entry, on(3)->clock + 1);
	position = group_append(up(3)->n, on(3), WAL_SEGMENT_ENTRY, ballot, slot, buf_view(&entry));
	run(SECONDS(1));
	node_down(3);
	boot(&w.peer[2]);
	n = up(3)->n;
	for (unsigned i = 0; i < 20000 && wal_segment_begins(n->wal) <= position; i++) {
		replica_record(n, false);
		run(STEP_US);
	}
	node_down(3);
	boot(&w.peer[2]);
	n = up(3)->n;
	n->opt.trim_bytes = 1;
	n->opt.archive_us = 0;
	run_polled(4, 3, non_members);
	CHECK(glog_at(&on(3)->log, slot)->position == position); /* a new record would count as a vote */
	greet(1, 3);
	run_polled(3, 3, non_members);
	CHECK(wal_end(n->wal) - wal_bytes(n->wal) > position);
	node_down(3);
	boot(&w.peer[2]);
	CHECK(glog_at(&on(3)->log, slot) != NULL && on(3)->chosen < slot);
	CHECK_INT(glog_at(&on(3)->log, slot)->ballot, ballot);
	buf_fini(&entry);
	stop();
}

TEST(an_undecided_entry_of_a_former_member_holds_back_no_segment)
{
	begin(3);
	configure("12");
	check_undecided_entry_moves(on(3)->px.promised, "3");
}

TEST(an_undecided_entry_of_an_earlier_leader_holds_back_no_segment)
{
	begin(3);
	check_undecided_entry_moves(on(3)->px.promised - 1, "");
}

/* Node 3 has never learned of its removal, and cannot use the newer rows of the members. */
TEST(a_former_member_with_a_hole_gives_up_its_log_on_a_full_disk)
{
	begin(3);
	fill_segments();
	run(SECONDS(1));
	deaf = 3;
	configure("12");
	put_items(0, 10, "new");
	make_hole(3, LOW_KEYS);
	up(3)->room = MSG_ROOM_FOR_DELETES;
	run_polled(5, 3, "");
	CHECK_INT(on(3)->log.base, 1);
	run_polled(5, 3, "3");
	CHECK_INT(repair_state(on(3)), MSG_DAMAGE_REPAIRING);
	CHECK(on(3)->log.base > 1);
	stop();
}

TEST(an_exhausted_disk_keeps_the_log_that_may_repair_its_rows)
{
	begin(3);
	fill_segments();
	run(SECONDS(1));
	glog_trim(&on(3)->log, 2);
	px_trimmed(&on(3)->px, 2);
	name_non_members(3, "");
	cut_off = 3;
	make_hole(3, LOW_KEYS);
	up(3)->room = MSG_ROOM_FOR_NOTHING;
	run_polled(20, 3, "");
	CHECK_INT(on(3)->log.base, 2);
	cut_off = 0;
	run_polled(10, 3, "");
	check_repaired(3);
	CHECK(on(3)->log.base > 2);
	stop();
}

TEST(a_former_member_trims_what_autoadmin_says_is_archived)
{
	struct msg_log_need need = { .group = BASE, .keeps = MSG_KEEPS_UNARCHIVED };
	struct buf needs = { 0 };

	begin(4);
	configure("124");
	CHECK_INT(on(3)->archived, 0);
	need.archived = on(1)->chosen + 1;
	MSG_LIST_PUT(&needs, log_need, &need, MSG_VERSION);
	log_trim_set_needs(up(3)->n, buf_view(&needs));
	CHECK_INT(log_trim_unarchived(up(3)->n, on(3)), need.archived);
	buf_fini(&needs);
	stop();
}

TEST(a_repair_keeps_its_log_until_a_checkpoint_has_the_rows)
{
	start(1);
	fill_segments();
	put_items(0, 40, "old");
	log_trim_checkpoint(up(1)->n, on(1));
	run(SECONDS(1));
	make_hole(1, LOW_KEYS);
	run(SECONDS(1));
	check_repaired(1);
	up(1)->n->opt.trim_bytes = 1;
	run_polled(3, 1, "");
	CHECK(on(1)->log.base > 1);
	CHECK(store_mem_holes_of(up(1)->store, BASE, true) == NULL);
	stop();
}

TEST(a_log_replica_keeps_its_entries_while_the_storage_replicas_have_holes)
{
	uint64_t released;

	begin(4);
	configure("124l");
	put_items(0, 10, "new");
	released = on(4)->log_only->released;
	for (uint32_t id = 1; id <= 2; id++)
		trim_log(id);
	for (uint32_t id = 1; id <= 2; id++)
		make_hole(id, LOW_KEYS);
	run(SECONDS(1));
	log_replica_ask(up(4)->n, on(4));
	run(SECONDS(1));
	CHECK(released < on(1)->checkpointed);
	CHECK_INT(on(4)->log_only->released, released);
	stop();
}

TEST(a_repair_that_ends_during_a_trimming_keeps_its_log)
{
	struct node *n;

	start(1);
	n = up(1)->n;
	fill_segments();
	put_items(0, 40, "old");
	log_trim_checkpoint(n, on(1));
	run(SECONDS(1));
	up(1)->sync_us = 60 * STEP_US;
	n->opt.trim_bytes = 1;
	n->opt.archive_us = n->keeps_until = 0;
	for (unsigned i = 0; i < 1000 && n->trim_keep == 0; i++)
		run(STEP_US);
	up(1)->store_hangs = true; /* so the checkpoint that follows the repair does not finish */
	make_hole(1, LOW_KEYS);
	run(40 * STEP_US);
	check_repaired(1);
	CHECK(n->trim_keep > 0);
	for (unsigned i = 0; i < 1000 && n->trim_keep > 0; i++)
		run(STEP_US);
	CHECK(store_mem_holes_of(up(1)->store, BASE, true) != NULL); /* a crash would bring the hole back */
	CHECK_INT(on(1)->log.base, 1);
	up(1)->store_hangs = false;
	run(SECONDS(5));
	CHECK(on(1)->log.base > 1);
	stop();
}

/* A fetched entry keeps its ballot, which can be higher than the promise in a later description. */
TEST(a_promise_that_comes_from_a_fetched_entry_outlasts_that_entry)
{
	const uint64_t ballot = PX_BALLOT(50, 2);
	struct buf scratch = { 0 };
	struct bytes entry;
	uint64_t slot;

	begin(3);
	slot = on(3)->chosen;
	CHECK(group_entry(up(3)->n, on(3), slot, &scratch, &entry));
	group_append(up(3)->n, on(3), WAL_SEGMENT_ENTRY, ballot, slot, entry);
	buf_fini(&scratch);
	fill_segments();
	run(SECONDS(1));
	group_describe(up(3)->n, on(3), WAL_SEGMENT_STATE, on(3)->chosen);
	run(SECONDS(1));
	cut_off = 3;
	node_down(3);
	boot(&w.peer[2]);
	CHECK_INT(on(3)->px.promised, ballot);
	up(3)->n->opt.trim_bytes = up(3)->n->opt.watermark_bytes = 1;
	up(3)->n->started_bytes = 0;
	log_trim_keep(up(3)->n, on(3), on(3)->chosen, true); /* so that the description is not trimmed */
	run_polled(3, 3, "");
	CHECK(on(3)->log.base > slot);
	node_down(3);
	boot(&w.peer[2]);
	CHECK_INT(on(3)->px.promised, ballot);
	stop();
}

CHECK_MAIN(X(a_promise_that_comes_from_a_fetched_entry_outlasts_that_entry)
           X(a_repair_that_ends_during_a_trimming_keeps_its_log)
           X(damage_during_a_trimming_keeps_the_log_that_repairs_it)
           X(a_former_member_with_a_hole_gives_up_its_log_on_a_full_disk)
           X(an_exhausted_disk_keeps_the_log_that_may_repair_its_rows)
           X(a_former_member_trims_what_autoadmin_says_is_archived)
           X(a_repair_keeps_its_log_until_a_checkpoint_has_the_rows)
           X(a_log_replica_keeps_its_entries_while_the_storage_replicas_have_holes)
           X(the_log_of_a_parent_stays_while_its_child_is_repaired)
           X(a_restart_keeps_the_entries_that_were_fetched_for_a_repair)
           X(an_undecided_entry_of_an_earlier_leader_holds_back_no_segment)
           X(an_undecided_entry_of_a_former_member_holds_back_no_segment))
