/* A group of three in which disks run out of room.  Node 1 leads at first. */
#include "cmd/ddb-node/replica/space/space.h"

#include "t/unit/ddb-node/node_world.h"

#define SECONDS 1000000u
#define ITEM_BYTES 20000u

static size_t bytes_to_third, chunks_that_fit;

static struct group *on(uint32_t id)
{
	return replica_find(up(id)->n, BASE);
}

static void set_room(uint32_t id, enum msg_room room)
{
	w.peer[id - 1].room = room;
	run(SECONDS);
}

static void write_items(unsigned count, const char *value) /* NULL: deletes them */
{
	for (unsigned i = 0; i < count; i++) {
		char key[16];

		snprintf(key, sizeof key, "%u", i);
		send_put(key, value, NULL, value != NULL ? ITEM_BYTES : 0);
		CHECK_INT(answered(), RESULT_OK);
	}
	run(SECONDS);
}

static struct msg_process_state report_of_node(uint32_t id)
{
	struct msg_process_state m = { 0 };

	space_report(up(id)->n, &m);
	return m;
}

static bool has_caught_up(uint32_t id)
{
	run(5 * SECONDS);
	return group_has_rows(on(id)) && on(id)->meta.applied == on(2)->chosen && on(id)->meta.rows == on(2)->meta.rows &&
	       report_of_node(id).paused == 0;
}

static enum fate count_bytes(const struct packet *p)
{
	bytes_to_third += p->to == 3 ? p->n : 0;
	return DELIVER;
}

TEST(an_exhausted_follower_writes_nothing_and_is_sent_little)
{
	uint64_t end;

	start(3);
	set_room(3, MSG_ROOM_FOR_NOTHING);
	end = wal_end(up(3)->n->wal);
	write_items(20, "a");
	w.fate = count_bytes;
	run(20 * SECONDS);
	CHECK(bytes_to_third < 3 * ITEM_BYTES);
	CHECK(wal_end(up(3)->n->wal) < end + 5 * ITEM_BYTES && on(3)->meta.rows == 0);
	CHECK_INT(report_of_node(3).paused, 1);
	set_room(3, MSG_ROOM_FOR_ALL);
	CHECK(has_caught_up(3));
	stop();
}

TEST(an_exhausted_leader_transfers_its_leadership)
{
	start(3);
	set_room(1, MSG_ROOM_FOR_NOTHING);
	CHECK(leader(BASE)->id != 1);
	stop();
}

TEST(exhausted_followers_finish_a_write_under_way_and_elect_a_leader)
{
	start(3);
	w.peer[1].room = w.peer[2].room = MSG_ROOM_FOR_NOTHING;
	write_items(1, "a");
	node_down(1);
	CHECK(leader(BASE) != NULL);
	stop();
}

static enum fate starve_second(const struct packet *p)
{
	return p->to == 2 && p->type == MSG_px ? LOSE : DELIVER;
}

TEST(writes_wait_while_they_would_depend_on_an_exhausted_follower)
{
	start(3);
	set_room(3, MSG_ROOM_FOR_NOTHING);
	w.fate = starve_second;
	write_items(1, "a");
	run(3 * SECONDS);
	send_put("x", "a", NULL, 0);
	CHECK_INT(answered(), RESULT_NOT_READY);
	stop();
}

static void pause_third_with_rows(void)
{
	start(3);
	write_items(10, "a");
	set_room(3, MSG_ROOM_FOR_NOTHING);
	write_items(20, "b");
	run(20 * SECONDS);
	CHECK(group_has_rows(on(3)));
}

TEST(outdated_rows_go_when_the_present_ones_fit_in_their_place)
{
	for (int crashes = 0; crashes <= 1; crashes++) {
		struct store_meta meta;

		pause_third_with_rows();
		write_items(15, NULL);
		run(5 * SECONDS);
		CHECK_INT(up(3)->n->store.ops->meta(up(3)->n->store.ctx, BASE, &meta), 0);
		if (crashes) {
			node_down(3);
			boot(&w.peer[2]);
		}
		set_room(3, MSG_ROOM_FOR_ALL);
		CHECK(has_caught_up(3));
		stop();
	}
}

static enum fate hide_second(const struct packet *p)
{
	return p->from == 2 && p->to == 3 ? LOSE : DELIVER;
}

TEST(outdated_rows_stay_unless_two_members_vouch_for_newer_ones)
{
	pause_third_with_rows();
	w.fate = hide_second;
	run(3 * SECONDS);
	write_items(15, NULL);
	run(20 * SECONDS);
	CHECK(group_has_rows(on(3)));
	stop();
}

static enum fate fill_third(const struct packet *p)
{
	struct msg_snap_got m;

	if (p->type == MSG_snap_got && msg_get_snap_got((struct bytes){ p->body, p->n }, &m, MSG_VERSION))
		w.peer[2].room = m.ok && m.seq + 1 >= chunks_that_fit ? MSG_ROOM_FOR_NOTHING : MSG_ROOM_FOR_ALL;
	return DELIVER;
}

static void leave_room_for_chunks(size_t chunks)
{
	chunks_that_fit = chunks;
	space_set_spare(up(3)->n, chunks * w.opt.replica.snapshot_bytes);
	w.fate = fill_third;
}

/* The log of node 1 gets a second segment, and the disk is exhausted then. */
static uint64_t exhaust_first_behind_a_segment(void)
{
	while (wal_segment_begins(up(1)->n->wal) <= wal_end(up(1)->n->wal) - wal_bytes(up(1)->n->wal))
		write_items(60, "a");
	set_room(1, MSG_ROOM_FOR_NOTHING);
	return wal_bytes(up(1)->n->wal);
}

static void trim_log_without_third(void)
{
	uint64_t bytes;

	start(3);
	node_down(3);
	run(40 * SECONDS);
	bytes = exhaust_first_behind_a_segment();
	CHECK(report_of_node(1).lagging_log_bytes > 0);
	run(7 * SECONDS);
	CHECK(wal_bytes(up(1)->n->wal) < bytes);
	set_room(1, MSG_ROOM_FOR_ALL);
}

TEST(a_snapshot_that_did_not_fit_waits_for_room_or_for_deletes)
{
	for (int deletes = 0; deletes <= 1; deletes++) {
		trim_log_without_third();
		boot(&w.peer[2]);
		leave_room_for_chunks(2);
		run(60 * SECONDS);
		CHECK_INT(up(1)->n->metrics.snapshots_sent.v, 1);
		CHECK(report_of_node(3).paused == 1 && report_of_node(3).lacking_bytes > 0);
		if (deletes)
			write_items(50, NULL);
		else
			leave_room_for_chunks(10);
		CHECK(has_caught_up(3));
		stop();
	}
}

TEST(a_disk_that_stays_exhausted_keeps_its_log_for_the_archive)
{
	uint64_t bytes;

	start(1);
	on(1)->keeps = MSG_KEEPS_UNARCHIVED;
	bytes = exhaust_first_behind_a_segment();
	run(90 * SECONDS);
	CHECK(wal_bytes(up(1)->n->wal) >= bytes && report_of_node(1).unarchived_bytes > 0);
	log_trim_keep(up(1)->n, on(1), on(1)->chosen + 1, true);
	run(5 * SECONDS);
	CHECK(wal_bytes(up(1)->n->wal) < bytes);
	stop();
}

TEST(a_full_store_takes_no_log_from_a_member_on_another_file_system)
{
	uint64_t bytes;

	start(3);
	node_down(3);
	run(40 * SECONDS);
	space_set_only_full(up(1)->n, true, false);
	bytes = exhaust_first_behind_a_segment();
	run(35 * SECONDS);
	CHECK(wal_bytes(up(1)->n->wal) >= bytes);
	stop();
}

static bool third_discards(void)
{
	run(10 * SECONDS);
	return !group_has_rows(on(3));
}

TEST(a_full_log_takes_no_rows_from_another_file_system)
{
	pause_third_with_rows();
	space_set_only_full(up(3)->n, false, true);
	write_items(15, NULL);
	CHECK(!third_discards());
	stop();
}

TEST(outdated_rows_stay_while_the_archive_needs_entries_that_a_member_lacks)
{
	pause_third_with_rows();
	log_trim_keep(up(3)->n, on(3), 2, true);
	glog_trim(&on(2)->log, 5);
	px_trimmed(&on(2)->px, 5);
	write_items(15, NULL);
	CHECK(!third_discards());
	log_trim_keep(up(3)->n, on(3), 5, true);
	CHECK(third_discards());
	stop();
}

static enum fate delay_second(const struct packet *p)
{
	return p->from == 2 && p->type == MSG_log_told ? KEEP : DELIVER;
}

TEST(answers_to_earlier_questions_allow_no_discard)
{
	pause_third_with_rows();
	w.fate = delay_second;
	run(3 * SECONDS);
	write_items(15, NULL);
	node_down(2);
	run(5 * SECONDS);
	CHECK(!STAILQ_EMPTY(&w.kept));
	w.fate = NULL;
	STAILQ_CONCAT(&w.way, &w.kept);
	CHECK(!third_discards());
	stop();
}

static enum fate lose_snapshots(const struct packet *p)
{
	return p->type == MSG_snap_rows ? LOSE : DELIVER;
}

/* After a restart it takes entries again. */
TEST(a_replica_that_waits_for_room_without_rows_holds_no_log)
{
	pause_third_with_rows();
	write_items(15, NULL);
	CHECK(third_discards());
	node_down(3);
	boot(&w.peer[2]);
	w.fate = lose_snapshots;
	set_room(3, MSG_ROOM_FOR_ALL);
	for (uint64_t begins = wal_segment_begins(up(3)->n->wal); wal_segment_begins(up(3)->n->wal) == begins;)
		write_items(60, "c");
	set_room(3, MSG_ROOM_FOR_NOTHING);
	run(40 * SECONDS);
	CHECK_INT(wal_end(up(3)->n->wal) - wal_bytes(up(3)->n->wal), wal_segment_begins(up(3)->n->wal));
	w.fate = NULL;
	set_room(3, MSG_ROOM_FOR_ALL);
	CHECK(has_caught_up(3));
	stop();
}

TEST(a_segment_that_ends_soon_after_a_drop_goes_too)
{
	uint64_t end;

	start(1);
	write_items(60, "a");
	log_trim_dropped(up(1)->n, on(1));
	end = wal_end(up(1)->n->wal);
	while (wal_segment_begins(up(1)->n->wal) < end)
		write_items(60, "b");
	run(3 * SECONDS);
	CHECK(wal_end(up(1)->n->wal) - wal_bytes(up(1)->n->wal) >= end);
	stop();
}

/* Node 3 is behind, and can get no snapshot from a replica with holes.  Only its rows and the log of node 1 fill them. */
TEST(a_replica_with_holes_keeps_its_log_beyond_the_watermark)
{
	start(3);
	up(1)->n->opt.trim_bytes = 1;
	write_items(100, "a");
	CHECK(on(1)->log.base > 1); /* else the log alone would fill them */
	node_down(3);
	write_items(100, "b");
	node_down(2);
	CHECK(store_mem_hole(up(1)->store, BASE, (struct hole){ 0 }, 1));
	run(SECONDS);
	up(1)->n->opt.watermark_bytes = 1;
	run(10 * SECONDS);
	boot(&w.peer[2]);
	run(20 * SECONDS);
	CHECK_INT(repair_count(up(1)->n), 0);
	CHECK_INT(on(3)->meta.rows, 100);
	CHECK(on(1)->log.base > 150);
	stop();
}

CHECK_MAIN(X(a_replica_with_holes_keeps_its_log_beyond_the_watermark)
X(a_segment_that_ends_soon_after_a_drop_goes_too)
X(a_full_store_takes_no_log_from_a_member_on_another_file_system)
X(a_full_log_takes_no_rows_from_another_file_system)
X(outdated_rows_stay_while_the_archive_needs_entries_that_a_member_lacks)
X(answers_to_earlier_questions_allow_no_discard)
X(a_replica_that_waits_for_room_without_rows_holds_no_log)
X(an_exhausted_follower_writes_nothing_and_is_sent_little) X(an_exhausted_leader_transfers_its_leadership)
X(exhausted_followers_finish_a_write_under_way_and_elect_a_leader) X(writes_wait_while_they_would_depend_on_an_exhausted_follower)
X(outdated_rows_go_when_the_present_ones_fit_in_their_place) X(outdated_rows_stay_unless_two_members_vouch_for_newer_ones)
X(a_snapshot_that_did_not_fit_waits_for_room_or_for_deletes) X(a_disk_that_stays_exhausted_keeps_its_log_for_the_archive))
