/* A snapshot carries the holes that no source can fill, and its receiver retains the older rows that it had there. */
#include "repair_world.h"

#include "cmd/ddb-node/store/retained_id.h"
#include "golden.h"

static unsigned hole_pages;
static uint32_t cut_off;

static enum fate network(const struct packet *p)
{
	hole_pages += p->type == MSG_snap_holes;
	return p->from == cut_off || p->to == cut_off ? LOSE : DELIVER;
}

static void begin(unsigned nodes)
{
	start_with(nodes, 3);
	hole_pages = cut_off = 0;
	w.fate = network;
	put_items(0, 40, "old");
}

static void change_items(void)
{
	put_items(0, 10, "new");
	put_items(10, 20, NULL);
	put_items(40, 50, "new");
}

/* Only node 1 is up to date.  Node 3 lags behind its log, and node 2 is gone. */
static void leave_one_current_replica(void)
{
	begin(3);
	node_down(3);
	change_items();
	trim_log(1);
	node_down(2);
}

static uint32_t retained_on(uint32_t id)
{
	return store_retained(&up(id)->n->store, BASE);
}

/* Puts each of 40 items whose key is outside the holes of node 1.  Returns their number. */
static unsigned put_outside_holes(void)
{
	unsigned count = 0;
	char key[16];

	for (unsigned i = 0; i < 40; i++) {
		struct buf k = { 0 };

		snprintf(key, sizeof key, "k%u", i);
		key_begin(&k, w.hasher, (struct value){ .tag = ITEM_S, .body = bytes_str(key) });
		if (!holes_have(holes_on(1), buf_view(&k))) {
			put(key, "later", NULL);
			count++;
		}
		buf_fini(&k);
	}
	return count;
}

TEST(the_other_keys_stay_writable_and_the_hole_outlasts_a_restart)
{
	leave_one_current_replica();
	make_hole(1, LOW_KEYS);
	boot(&w.peer[2]);
	run(SECONDS(10));
	CHECK(put_outside_holes() > 10);
	node_down(3);
	boot(&w.peer[2]);
	CHECK(holes_on(3) != NULL && !holes_exceed(holes_on(1), holes_on(3)) && !holes_exceed(holes_on(3), holes_on(1)));
	CHECK_INT(retained_on(3), 1);
	run(SECONDS(10));
	CHECK_INT(store_mem_reads(up(1)->store)->mends + store_mem_reads(up(3)->store)->mends, 0);
	stop();
}

TEST(a_current_copy_fills_the_inherited_hole_later)
{
	leave_one_current_replica();
	make_hole(1, LOW_KEYS);
	boot(&w.peer[2]);
	run(SECONDS(10));
	put_outside_holes();
	boot(&w.peer[1]);
	run(SECONDS(15));
	for (uint32_t id = 1; id <= 3; id++) {
		check_repaired(id);
		CHECK_INT(store_mem_digest(up(id)->store, BASE), store_mem_digest(up(2)->store, BASE));
	}
	CHECK_INT(retained_on(3), 0);
	stop();
}

/* The log replica 4 has the entries that node 3 has missed, but it is away while node 3 installs the snapshot. */
TEST(retained_rows_fill_the_hole_when_a_log_appears)
{
	begin(4);
	node_down(2);
	configure("14l3");
	node_down(3);
	change_items();
	trim_log(1);
	cut_off = 4;
	make_hole(1, LOW_KEYS);
	boot(&w.peer[2]);
	run(SECONDS(15));
	CHECK_INT(up(3)->n->metrics.snapshots_got.v, 1);
	put_outside_holes();
	cut_off = 0;
	run(SECONDS(20));
	check_repaired(1);
	check_repaired(3);
	CHECK_INT(store_mem_digest(up(3)->store, BASE), store_mem_digest(up(1)->store, BASE));
	stop();
}

static uint64_t unaware_of;

/* Node 3 does not learn that this slot is chosen, and its entries do not reach node 1. */
static enum fate keep_node_3_unaware(const struct packet *p)
{
	struct msg_px px;
	bool tells = p->type == MSG_px && p->to == 3 && msg_get_px((struct bytes){ p->body, p->n }, &px, MSG_VERSION) &&
	             px.committed >= unaware_of;

	return tells || p->type == MSG_entries_part ? LOSE : DELIVER;
}

TEST(a_replica_applies_the_entries_that_a_snapshot_proves_and_inherits_no_hole)
{
	begin(3);
	node_down(2);
	unaware_of = on(1)->chosen + 1;
	w.fate = keep_node_3_unaware;
	put_items(0, 1, "new");
	trim_log(1);
	make_hole(1, LOW_KEYS);
	run(SECONDS(5));
	CHECK(on(3)->chosen < unaware_of);
	snap_send_offer(up(1)->n, on(1), 3);
	run(SECONDS(15));
	CHECK_INT(up(3)->n->metrics.snapshots_got.v, 0);
	check_repaired(3);
	check_repaired(1);
	stop();
}

TEST(a_snapshot_has_no_hole_if_another_replica_has_the_rows)
{
	begin(3);
	node_down(3);
	change_items();
	trim_log(1);
	trim_log(2);
	boot(&w.peer[2]);
	make_hole(1, LOW_KEYS);
	run(SECONDS(10));
	CHECK_INT(up(3)->n->metrics.snapshots_got.v, 1);
	CHECK_INT(hole_pages, 0);
	stop();
}

/* The replica learns of the split only when its repair ends, which is after its last description in the log. */
TEST(a_split_that_an_inherited_hole_has_hidden_outlasts_a_restart)
{
	uint64_t slot;

	begin(3);
	node_down(3);
	CHECK_INT(split_propose(up(1)->n, on(1), BASE + 1, HALF, &slot), RESULT_OK);
	run(SECONDS(1));
	trim_log(1);
	cut_off = 2;
	make_hole(1, (struct hole){ .until = BYTES_LIT("\x01") });
	boot(&w.peer[2]);
	run(SECONDS(10));
	CHECK(on(3)->state.rows == ROWS_UNLOADED && on(3)->high.n == 0);
	cut_off = 0;
	run(SECONDS(15));
	check_repaired(3);
	CHECK(bytes_eq(on(3)->high, HALF));
	trim_log(3);
	node_down(3);
	boot(&w.peer[2]);
	CHECK(on(3)->state.rows == ROWS_LOADED && bytes_eq(on(3)->high, HALF));
	stop();
}

static bool node_4_is_promoted;

/* Node 4 first gets no snapshot, and later no entries.  Nobody can fetch its own. */
static enum fate hold_node_4_back(const struct packet *p)
{
	bool is_withheld = node_4_is_promoted ? p->type == MSG_px : p->type == MSG_snap_rows;

	return p->type == MSG_entries_part || (p->to == 4 && is_withheld) ? LOSE : DELIVER;
}

/* Only the log of node 4 has the entries between the rows of the former member 3 and the other logs. */
TEST(a_snapshot_with_holes_does_not_replace_a_log_that_the_sender_continues)
{
	uint64_t base;

	begin(4);
	configure("124l");
	change_items();
	w.fate = hold_node_4_back;
	configure("124");
	trim_log(1);
	trim_log(2);
	make_hole(1, LOW_KEYS);
	make_hole(2, LOW_KEYS);
	run(SECONDS(5));
	node_4_is_promoted = true;
	base = on(4)->log.base;
	CHECK(put_outside_holes() > 0);
	run(SECONDS(10));
	CHECK(group_is_rowless(on(4)));
	CHECK_INT(on(4)->log.base, base);
	w.fate = NULL;
	for (uint32_t id = 1; id <= 4; id++)
		name_non_members(id, "3");
	run(SECONDS(20));
	check_repaired(1);
	check_repaired(4);
	CHECK_INT(store_mem_digest(up(4)->store, BASE), store_mem_digest(up(1)->store, BASE));
	stop();
}

/* Only the complete log of node 1 has the rows.  The damage comes when the split is already proposed. */
TEST(a_replica_fills_its_holes_before_it_applies_a_split)
{
	uint64_t slot, digest;

	begin(3);
	node_down(3);
	trim_log(2);
	CHECK_INT(split_propose(up(1)->n, on(1), BASE + 1, HALF, &slot), RESULT_OK);
	make_hole(1, (struct hole){ .from = HALF });
	make_hole(2, (struct hole){ .from = HALF });
	run(SECONDS(15));
	group_under_test = BASE + 1;
	check_repaired(1);
	check_repaired(2);
	digest = store_mem_digest(up(1)->store, BASE + 1);
	CHECK_INT(store_mem_digest(up(2)->store, BASE + 1), digest);
	group_under_test = BASE;
	stop();
}

/* Node 3 has accepted the last entry, but has not learned that it was chosen.  Node 2 is its only source. */
TEST(a_replica_without_a_leader_learns_from_its_source_which_entries_are_chosen)
{
	begin(3);
	run(SECONDS(1));
	trim_log(3);
	unaware_of = on(1)->chosen + 1;
	w.fate = keep_node_3_unaware;
	put_items(0, 1, "new");
	run(SECONDS(1));
	node_down(1);
	CHECK(on(3)->chosen < on(2)->meta.applied && glog_top(&on(3)->log) == on(2)->meta.applied);
	make_hole(3, LOW_KEYS);
	run(SECONDS(5));
	check_repaired(3);
	stop();
}

/* Node 4 is named as a source, and does not respond.  So the leader seeks the rows, which the others count as lost. */
TEST(a_leader_that_seeks_lost_rows_again_keeps_its_leadership)
{
	begin(4);
	for (uint32_t id = 1; id <= 3; id++)
		trim_log(id);
	for (uint32_t id = 1; id <= 3; id++)
		make_hole(id, LOW_KEYS);
	run(SECONDS(10));
	CHECK_INT(repair_state(on(1)), MSG_DAMAGE_LOST);
	cut_off = 4;
	name_non_members(1, "4");
	for (unsigned i = 0; i < 30; i++) {
		CHECK(!repair_met(up(1)->n, BASE));
		run(SECONDS(1) / 10);
	}
	CHECK_INT(leader(BASE)->id, 1);
	stop();
}

TEST(many_holes_are_sent_in_pages)
{
	leave_one_current_replica();
	up(1)->n->opt.snapshot_bytes = 64;
	for (uint8_t from = 0x10; from < 0x80; from += 2)
		make_hole(1, (struct hole){ { &from, 1 }, { &(uint8_t){ from + 1 }, 1 } });
	boot(&w.peer[2]);
	run(SECONDS(10));
	CHECK(hole_pages > 3);
	CHECK(holes_on(3) != NULL && holes_on(3)->n == holes_on(1)->n);
	stop();
}

TEST(a_hole_that_hides_resident_rows_keeps_the_receiver_from_leading)
{
	leave_one_current_replica();
	make_hole(1, (struct hole){ .until = BYTES_LIT("\1") });
	boot(&w.peer[2]);
	run(SECONDS(10));
	CHECK_INT(on(3)->state.rows, ROWS_UNLOADED);
	CHECK_INT(on(3)->chosen, on(1)->chosen);
	boot(&w.peer[1]);
	run(SECONDS(15));
	CHECK_INT(on(3)->state.rows, ROWS_LOADED);
	stop();
}

static bool is_of_version_10(void *ctx, uint32_t replica, unsigned type)
{
	(void)ctx, (void)replica;
	return type != MSG_snap_holes && type != MSG_entries_want;
}

TEST(an_earlier_version_gets_no_snapshot_with_holes)
{
	leave_one_current_replica();
	up(1)->n->env.understands = is_of_version_10;
	make_hole(1, LOW_KEYS);
	boot(&w.peer[2]);
	run(SECONDS(20));
	CHECK_INT(up(1)->n->metrics.snapshots_sent.v, 0);
	stop();
}

static enum fate lose_holes(const struct packet *p)
{
	return p->type == MSG_snap_holes ? LOSE : DELIVER;
}

TEST(rows_are_rejected_if_their_holes_have_not_arrived)
{
	leave_one_current_replica();
	w.fate = lose_holes;
	make_hole(1, LOW_KEYS);
	boot(&w.peer[2]);
	run(SECONDS(20));
	CHECK(up(1)->n->metrics.snapshots_sent.v > 0);
	CHECK_INT(up(3)->n->metrics.snapshots_got.v, 0);
	stop();
}

TEST(a_snapshot_with_holes_waits_until_both_nodes_have_level_11)
{
	leave_one_current_replica();
	set_level(FORMAT_LEVEL_RETAINED_ROWS - 1);
	make_hole(1, LOW_KEYS);
	boot(&w.peer[2]);
	run(SECONDS(20));
	CHECK_INT(up(1)->n->metrics.snapshots_sent.v, 0);
	replica_raise_level(up(1)->n, FORMAT_LEVEL_RETAINED_ROWS);
	run(SECONDS(10));
	CHECK(hole_pages > 0);
	CHECK_INT(up(3)->n->metrics.snapshots_got.v + retained_on(3), 0);
	replica_raise_level(up(3)->n, FORMAT_LEVEL_RETAINED_ROWS);
	run(SECONDS(10));
	CHECK_INT(retained_on(3), 1);
	CHECK(put_outside_holes() > 10);
	stop();
}

TEST(the_ids_of_retained_rows_are_golden)
{
	struct buf text = { 0 };

	for (uint32_t number = 0; number < 2; number++)
		buf_fmt(&text, "group 7 number %u id %llx\n", number, (unsigned long long)retained_id(7, number));
	CHECK(golden_same("t/golden/store-retained-v11.txt", &text));
	buf_fini(&text);
}

TEST(retained_rows_do_not_hide_the_intact_rows_behind_a_hole)
{
	leave_one_current_replica();
	make_hole(1, LOW_KEYS);
	boot(&w.peer[2]);
	run(SECONDS(10));
	CHECK_INT(retained_on(3), 1);
	make_hole(1, (struct hole){ BYTES_LIT("\x70"), BYTES_LIT("\xc0") });
	CHECK(holes_exceed(holes_on(1), holes_on(3)));
	run(SECONDS(15));
	CHECK(!holes_exceed(holes_on(1), holes_on(3)));
	stop();
}

CHECK_MAIN(X(retained_rows_do_not_hide_the_intact_rows_behind_a_hole)
           X(a_snapshot_with_holes_waits_until_both_nodes_have_level_11)
           X(the_ids_of_retained_rows_are_golden)
           X(a_replica_applies_the_entries_that_a_snapshot_proves_and_inherits_no_hole)
           X(the_other_keys_stay_writable_and_the_hole_outlasts_a_restart) X(a_current_copy_fills_the_inherited_hole_later)
           X(retained_rows_fill_the_hole_when_a_log_appears) X(a_snapshot_has_no_hole_if_another_replica_has_the_rows)
           X(many_holes_are_sent_in_pages)
	X(a_split_that_an_inherited_hole_has_hidden_outlasts_a_restart) X(a_hole_that_hides_resident_rows_keeps_the_receiver_from_leading)
           X(an_earlier_version_gets_no_snapshot_with_holes) X(rows_are_rejected_if_their_holes_have_not_arrived)
           X(a_snapshot_with_holes_does_not_replace_a_log_that_the_sender_continues)
           X(a_replica_fills_its_holes_before_it_applies_a_split)
           X(a_replica_without_a_leader_learns_from_its_source_which_entries_are_chosen)
           X(a_leader_that_seeks_lost_rows_again_keeps_its_leadership))
