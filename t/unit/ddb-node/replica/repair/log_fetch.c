/* log_fetch: an older copy of the rows is used if any logs together reach back to it, and never otherwise. */
#include "repair_world.h"

#include "data/catalogue.h"
#include "golden.h"

static uint32_t cut_off;   /* nothing reaches this node, or leaves it */
static uint32_t unaware;   /* this node gets entries, but does not learn that they are chosen */
static uint64_t unaware_of;
static bool no_snapshots;
static unsigned pages;

static enum fate network(const struct packet *p)
{
	struct bytes body = { p->body, p->n };
	struct msg_entries_part part;
	struct msg_px px;

	if (p->type == MSG_entries_part && msg_get_entries_part(body, &part, MSG_VERSION))
		pages += part.entries.n > 0;
	if (p->type == MSG_px && p->to == unaware && msg_get_px(body, &px, MSG_VERSION) && px.committed >= unaware_of)
		return LOSE;
	if (p->type == MSG_snap_rows && no_snapshots)
		return LOSE;
	return p->from == cut_off || p->to == cut_off ? LOSE : DELIVER;
}

static void begin(unsigned nodes)
{
	cut_off = unaware = pages = 0;
	group_under_test = BASE;
	start_with(nodes, 3);
	w.fate = network;
	put_items(0, 40, "old");
}

static void change_items(void)
{
	put_items(0, 10, "new");
	put_items(10, 20, NULL);
	put_items(40, 50, "new");
}

static uint64_t digest_on(uint32_t id)
{
	return store_mem_digest(up(id)->store, group_under_test);
}

/* Node 1 has the only current rows, and a hole.  Node 3 is far behind, and only the log replica 4 has what it lacks. */
static void damage_the_only_current_rows(void)
{
	begin(4);
	node_down(2);
	configure("14l3");
	node_down(3);
	change_items();
	trim_log(1);
	make_hole(1, LOW_KEYS);
}

TEST(a_log_replica_brings_the_rows_of_a_lagging_member_up_to_date)
{
	damage_the_only_current_rows();
	boot(&w.peer[2]);
	run(SECONDS(5));
	check_repaired(1);
	CHECK_INT(digest_on(3), digest_on(1));
	CHECK_INT(up(3)->n->metrics.snapshots_got.v, 0);
	stop();
}

TEST(the_entries_come_in_pages)
{
	begin(4);
	node_down(2);
	configure("14l3");
	node_down(3);
	for (unsigned i = 0; i < 12; i++) {
		send_put("large", "v", NULL, 300000);
		CHECK_INT(answered(), RESULT_OK);
	}
	run(20 * STEP_US);
	trim_log(1);
	make_hole(1, LOW_KEYS);
	boot(&w.peer[2]);
	run(SECONDS(5));
	check_repaired(1);
	CHECK(pages >= 3);
	stop();
}

/* Node 3 leaves the group, and keeps its rows.  Then the items change. */
static void leave_a_former_member(void)
{
	begin(4);
	configure("124");
	change_items();
}

static void damage_all_members(void)
{
	make_hole(1, LOW_KEYS);
	make_hole(2, LOW_KEYS);
	make_hole(4, LOW_KEYS);
	run(SECONDS(2));
}

TEST(rows_that_count_as_lost_are_repaired_when_a_former_member_is_named)
{
	leave_a_former_member();
	configure("12");
	trim_log(3);
	for (uint32_t id = 1; id <= 2; id++) {
		glog_trim(&on(id)->log, 2);
		px_trimmed(&on(id)->px, 2);
		make_hole(id, LOW_KEYS);
	}
	run(SECONDS(10));
	CHECK_INT(repair_state(on(1)), MSG_DAMAGE_REPAIRING); /* autoadmin has not spoken since the members changed */
	run_polled(2, 1, "");
	CHECK_INT(repair_state(on(1)), MSG_DAMAGE_LOST);
	name_non_members(1, "3");
	CHECK_INT(repair_state(on(1)), MSG_DAMAGE_REPAIRING);
	run(SECONDS(7));
	check_repaired(1);
	check_repaired(2);
	stop();
}

TEST(an_older_copy_is_not_used_if_no_log_reaches_it)
{
	leave_a_former_member();
	trim_log(1);
	trim_log(2);
	put_items(0, 5, "newer");
	trim_log(1);
	trim_log(4);
	name_non_members(1, "3");
	damage_all_members();
	run_polled(20, 1, "3");
	CHECK_INT(repair_state(on(1)), MSG_DAMAGE_LOST);
	CHECK_INT(store_mem_reads(up(1)->store)->mends, 0);
	CHECK_INT(pages, 0); /* although node 2 has a part of the gap */
	stop();
}

TEST(rows_are_not_reported_as_lost_while_a_source_is_silent)
{
	leave_a_former_member();
	trim_log(1);
	trim_log(2);
	trim_log(4);
	name_non_members(1, "3");
	cut_off = 3;
	damage_all_members();
	run_polled(20, 1, "3");
	CHECK_INT(repair_state(on(1)), MSG_DAMAGE_REPAIRING);
	stop();
}

/* The only other storage members go for good.  The log replicas 4 and 5 have become storage members, but have no rows yet. */
static void strand_members_without_rows(void)
{
	no_snapshots = true;
	configure("145");
	node_down(1);
	node_down(2);
	run(SECONDS(3));
	no_snapshots = false;
}

static void check_recovery(uint64_t digest)
{
	run(SECONDS(10));
	CHECK(leader(group_under_test)->id >= 4);
	CHECK_INT(digest_on(4), digest);
	CHECK_INT(digest_on(5), digest);
}

/* Node 5 is a member, but gets its replica only when the leader is gone.  Only the log replica 4 has the newest entries. */
TEST(an_empty_member_without_a_leader_fetches_rows_from_a_former_member)
{
	struct buf config = { 0 };
	struct store_meta meta;
	uint64_t digest, slot;
	const char *why;

	begin(5);
	configure("124l");
	node_down(5);
	configure("154l");
	change_items();
	digest = digest_on(1);
	slot = on(1)->config.slot;
	wire_config_to_entry(&config, &on(1)->config, 0);
	node_down(1);
	node_down(2);
	boot(&w.peer[4]);
	CHECK(create_group(up(5)->n, &(struct msg_group_create){ .group = BASE, .table = TABLE, .schema = 1, .incarnation = 5,
		.config = buf_view(&config), .config_slot = slot }, &why) != NULL);
	run(SECONDS(6));
	CHECK(group_is_log_only(on(5)));
	/* A power cut that undoes a replica's first batch may leave an empty store. */
	up(5)->n->store.ops->apply(up(5)->store, mem_copy(&(struct store_batch){ .group = BASE }, sizeof(struct store_batch)));
	CHECK(store_mem_step(up(5)->store));
	node_down(5);
	CHECK(store_mem_meta(w.peer[4].store, BASE, true, &meta) && meta.applied == 0);
	boot(&w.peer[4]);
	name_non_members(5, "3");
	run(SECONDS(6));
	node_down(5);
	boot(&w.peer[4]);
	name_non_members(5, "3");
	CHECK_INT(leader(BASE)->id, 5);
	run(SECONDS(1));
	CHECK_INT(digest_on(5), digest);
	buf_fini(&config);
	stop();
}

/* Node 4 is a member that was down when it joined.  It gets an empty replica now. */
static void create_empty_member(void)
{
	struct buf config = { 0 };
	const char *why;

	begin(4);
	node_down(4);
	configure("124");
	wire_config_to_entry(&config, &on(1)->config, 0);
	boot(&w.peer[3]);
	CHECK(create_group(up(4)->n, &(struct msg_group_create){ .group = BASE, .table = TABLE, .schema = 1, .incarnation = 4,
		.config = buf_view(&config), .config_slot = on(1)->config.slot }, &why) != NULL);
	buf_fini(&config);
}

/* It may run from a copy, and a new beginning of its log would count as a vote. */
TEST(an_empty_member_does_not_begin_its_log_anew_before_a_peer_has_greeted_it)
{
	create_empty_member();
	cut_off = 4;
	run(SECONDS(10));
	CHECK(!group_is_log_only(on(4)));
	greet(1, 4);
	run(SECONDS(1));
	CHECK(group_is_log_only(on(4)));
	stop();
}

TEST(an_empty_member_keeps_the_entries_that_it_does_not_know_to_be_chosen)
{
	create_empty_member();
	cut_off = 4;
	run(4 * STEP_US);
	for (uint64_t slot = 1; slot <= 20; slot++) {
		struct buf scratch = { 0 };
		struct bytes raw;

		CHECK(wire_entry(up(1)->n, on(1), slot, &scratch, &raw));
		group_append(up(4)->n, on(4), WAL_SEGMENT_ENTRY, on(1)->px.promised, slot, raw);
		buf_fini(&scratch);
	}
	run(4 * STEP_US);
	node_down(4);
	boot(&w.peer[3]);
	greet(1, 4);
	run(SECONDS(10));
	CHECK(on(4)->chosen == 0 && on(4)->log.base == 1 && glog_top(&on(4)->log) == 20);
	stop();
}

TEST(members_without_rows_and_leader_fetch_them_from_a_former_member)
{
	uint64_t digest;

	begin(5);
	configure("124l");
	configure("15l4l");
	change_items();
	digest = digest_on(1);
	strand_members_without_rows();
	CHECK(group_is_rowless(on(4)) && group_is_rowless(on(5)));
	name_non_members(4, "3");
	check_recovery(digest);
	stop();
}

TEST(a_snapshot_leaves_the_entries_that_are_known_to_be_chosen)
{
	uint64_t base;

	begin(4);
	configure("124l");
	change_items();
	base = on(4)->log.base;
	configure("124");
	CHECK(on(4)->meta.applied > base + 20);
	CHECK_INT(on(4)->log.base, base);
	node_down(4);
	boot(&w.peer[3]);
	CHECK_INT(on(4)->log.base, base);
	stop();
}

/* Only the log replica 6, which has left the group as well, has the entries between the rows of node 3 and the members' logs. */
static uint64_t leave_a_gap(void)
{
	uint64_t digest;

	configure("126l");
	if (group_under_test == BASE)
		change_items();
	configure("14l6l");
	configure("14l5l");
	digest = digest_on(1);
	strand_members_without_rows();
	CHECK(on(3)->meta.applied + 1 < on(4)->log.base && on(3)->meta.applied + 1 < on(5)->log.base);
	return digest;
}

TEST(a_third_log_closes_the_gap_between_those_rows_and_their_logs)
{
	uint64_t digest;

	begin(6);
	digest = leave_a_gap();
	name_non_members(4, "36");
	check_recovery(digest);
	node_down(4);
	boot(&w.peer[3]);
	check_recovery(digest);
	stop();
}

/* Node 4 gets the rows of node 3, but cannot read an entry that it would apply to them.  Node 5 has that entry. */
TEST(an_unreadable_entry_is_fetched_again_before_an_older_snapshot_is_taken)
{
	uint64_t digest;

	begin(5);
	configure("15l3");
	configure("15l4l");
	change_items();
	digest = digest_on(1);
	strand_members_without_rows();
	glog_at(&on(4)->log, on(4)->chosen - 5)->position++;
	name_non_members(4, "3");
	check_recovery(digest);
	CHECK(pages > 0);
	stop();
}

TEST(the_catalogue_finds_them_without_autoadmin)
{
	uint64_t digest;

	begin(6);
	group_under_test = CATALOGUE_GROUP;
	create(CATALOGUE_GROUP, TABLE + 1, BYTES_NONE, BYTES_NONE, 1, 3);
	digest = leave_a_gap();
	for (uint32_t from = 3; from <= 6; from++)
		greet(from, 4);
	check_recovery(digest);
	stop();
}

/* Node 3 has accepted the last write before its removal, and has never learned that it was chosen. */
TEST(a_former_member_supplies_entries_that_it_does_not_know_to_be_chosen)
{
	begin(3);
	unaware = 3;
	unaware_of = on(1)->chosen + 1;
	put_items(0, 1, "new");
	CHECK(glog_top(&on(3)->log) == on(1)->chosen && on(3)->chosen < on(1)->chosen);
	trim_log(1);
	trim_log(2);
	cut_off = 3;
	configure("12");
	make_hole(1, (struct hole){ 0 });
	make_hole(2, (struct hole){ 0 });
	cut_off = 0;
	name_non_members(1, "3");
	run(SECONDS(10));
	check_repaired(1);
	stop();
}

/* Node 1 was the leader, and nobody else has got its last proposal.  Another entry was chosen in that slot. */
TEST(an_entry_that_was_never_chosen_is_not_supplied)
{
	uint64_t slot;

	begin(3);
	cut_off = 1;
	send_put("k0", "never", NULL, 0);
	slot = glog_top(&on(1)->log);
	run(SECONDS(4));
	CHECK_INT(on(2)->chosen, slot);
	trim_log(2);
	trim_log(3);
	configure("23");
	make_hole(2, (struct hole){ 0 });
	make_hole(3, (struct hole){ 0 });
	unaware = 1;
	unaware_of = cut_off = 0;
	run_polled(10, 2, "1");
	CHECK(on(1)->chosen < slot);
	CHECK_INT(repair_state(on(2)), MSG_DAMAGE_LOST);
	CHECK_INT(pages, 0);
	stop();
}

/* Returns the number of pages with entries that node 1 sends. */
static unsigned ask_with_origin(uint64_t origin)
{
	struct msg_entries_want m = { .group = BASE, .from = 2, .to = 1, .before = on(1)->chosen, .first = 2, .origin = origin };
	struct buf b = { 0 };

	pages = 0;
	msg_put_entries_want(&b, &m, MSG_VERSION);
	node_message(up(1)->n, MSG_entries_want, buf_view(&b), w.now);
	run(2 * STEP_US);
	buf_fini(&b);
	return pages;
}

TEST(a_chosen_entry_of_another_history_is_not_supplied)
{
	begin(3);
	CHECK_INT(ask_with_origin(on(1)->px.ballot), 1);
	CHECK_INT(ask_with_origin(PX_BALLOT(7, 2)), 0);
	stop();
}

/* The node accepts a write without learning that it is chosen.  Then the others trim it, and one of them is elected. */
static uint64_t trim_what_it_has_only_accepted(uint32_t id)
{
	uint64_t base = on(id)->log.base;

	unaware = id;
	unaware_of = on(1)->chosen + 1;
	put_items(0, 1, "new");
	CHECK(glog_top(&on(id)->log) == on(1)->chosen && on(id)->chosen < on(1)->chosen);
	trim_log(1);
	trim_log(2);
	group_hand_over(up(1)->n, on(1), 2);
	run(SECONDS(1));
	CHECK_INT(leader(BASE)->id, 2);
	unaware = 0;
	run(SECONDS(8));
	CHECK_INT(on(id)->chosen, on(2)->chosen);
	return base;
}

TEST(a_member_that_has_accepted_the_trimmed_entries_needs_no_snapshot)
{
	uint64_t base;

	begin(3);
	base = trim_what_it_has_only_accepted(3);
	CHECK_INT(on(3)->log.base, base);
	CHECK_INT(up(3)->n->metrics.snapshots_got.v, 0);
	CHECK_INT(digest_on(3), digest_on(2));
	stop();
}

TEST(a_log_replica_that_has_accepted_the_trimmed_entries_keeps_its_log)
{
	uint64_t base;

	begin(4);
	configure("124l");
	change_items();
	base = trim_what_it_has_only_accepted(4);
	CHECK_INT(on(4)->log.base, base);
	stop();
}

TEST(a_member_whose_entry_was_never_chosen_gets_a_snapshot)
{
	uint64_t slot;

	begin(3);
	cut_off = 1;
	send_put("k0", "never", NULL, 0);
	slot = glog_top(&on(1)->log);
	run(SECONDS(4));
	CHECK_INT(on(2)->chosen, slot);
	trim_log(2);
	trim_log(3);
	cut_off = 0;
	run(SECONDS(8));
	CHECK_INT(up(1)->n->metrics.snapshots_got.v, 1);
	CHECK_INT(digest_on(1), digest_on(2));
	stop();
}

/* Node 3 knows only the members 1 and 2.  Node 4 has joined since, and has the only intact rows. */
TEST(a_member_that_has_missed_a_configuration_does_not_report_rows_as_lost)
{
	begin(4);
	trim_log(3);
	unaware = 3;
	unaware_of = 0;
	configure("134");
	cut_off = 4;
	for (uint32_t id = 1; id <= 3; id++) {
		trim_log(id);
		make_hole(id, LOW_KEYS);
	}
	run_polled(10, 3, "");
	CHECK_INT(repair_state(on(3)), MSG_DAMAGE_REPAIRING);
	cut_off = unaware = 0;
	run(SECONDS(10));
	check_repaired(3);
	stop();
}

TEST(a_future_member_with_a_hole_takes_a_new_snapshot)
{
	struct buf config = { 0 };
	const char *why;

	begin(4);
	wire_config_to_entry(&config, &on(1)->config, 0);
	CHECK(create_group(up(4)->n, &(struct msg_group_create){ .group = BASE, .table = TABLE, .schema = 1, .incarnation = 4,
		.config = buf_view(&config) }, &why) != NULL);
	run(SECONDS(2));
	CHECK_INT(digest_on(4), digest_on(1));
	change_items();
	make_hole(4, LOW_KEYS);
	run(SECONDS(5));
	check_repaired(4);
	CHECK_INT(digest_on(4), digest_on(1));
	buf_fini(&config);
	stop();
}

TEST(a_former_member_that_is_named_as_a_log_replica_votes_again)
{
	leave_a_former_member();
	trim_log(1);
	node_down(4);
	configure("123l");
	run(SECONDS(5));
	node_down(2);
	put_items(0, 1, "newer");
	CHECK_INT(on(3)->chosen, on(1)->chosen);
	stop();
}

TEST(the_configuration_of_a_snapshot_outlasts_a_crash_and_the_loss_of_the_store)
{
	begin(4);
	node_down(3);
	configure("143");
	change_items();
	trim_log(1);
	boot(&w.peer[2]);
	up(3)->sync_us = 10 * STEP_US;
	for (unsigned i = 0; i < 2000 && up(3)->n->metrics.snapshots_got.v == 0; i++)
		run(STEP_US);
	CHECK_INT(up(3)->n->metrics.snapshots_got.v, 1);
	node_down(3);
	CHECK(store_mem_damage(w.peer[2].store, BASE));
	boot(&w.peer[2]);
	CHECK_INT(on(3)->chosen, on(1)->chosen);
	CHECK_INT(on(3)->config.slot, on(1)->config.slot);
	stop();
}

TEST(a_log_replica_that_has_rows_gives_them_to_a_member_without)
{
	uint64_t digest;

	begin(3);
	configure("123l");
	digest = digest_on(1);
	trim_log(2);
	node_down(1);
	node_down(2);
	CHECK(store_mem_damage(w.peer[1].store, BASE));
	boot(&w.peer[1]);
	run(SECONDS(10));
	CHECK_INT(digest_on(2), digest);
	stop();
}

TEST(a_log_replica_begins_although_it_knows_its_leader_as_a_log_replica)
{
	struct buf config = { 0 };
	const char *why;

	begin(5);
	configure("124l");
	wire_config_to_entry(&config, &on(1)->config, 0);
	CHECK(create_log_replica(up(5)->n, &(struct msg_group_create){ .group = BASE, .table = TABLE, .schema = 1, .incarnation = 5,
		.config = buf_view(&config), .config_slot = on(1)->config.slot }, &why) != NULL);
	run(SECONDS(1));
	node_down(5);
	configure("124");
	group_hand_over(up(1)->n, on(1), 4);
	run(SECONDS(1));
	CHECK_INT(leader(BASE)->id, 4);
	configure("524");
	boot(&w.peer[4]);
	run(SECONDS(10));
	CHECK_INT(digest_on(5), digest_on(4));
	buf_fini(&config);
	stop();
}

TEST(a_complete_log_is_used_although_a_member_is_silent)
{
	begin(3);
	configure("123l");
	trim_log(1);
	node_down(2);
	make_hole(1, LOW_KEYS);
	run(SECONDS(15));
	check_repaired(1);
	stop();
}

TEST(members_without_rows_replay_a_complete_log_if_no_replica_has_rows)
{
	uint64_t digest;

	begin(5);
	configure("124l");
	configure("15l4l");
	change_items();
	digest = digest_on(1);
	strand_members_without_rows();
	CHECK(group_is_log_only(on(4)) && on(4)->log.base > 1);
	/* The former member 3 is all that is left of the first entries, and it has lost its rows. */
	node_down(3);
	CHECK(store_mem_damage(w.peer[2].store, BASE));
	boot(&w.peer[2]);
	up(3)->store_hangs = true;
	name_non_members(4, "3");
	check_recovery(digest);
	node_down(4);
	boot(&w.peer[3]);
	run(SECONDS(5));
	CHECK(!group_is_rowless(on(4)));
	CHECK_INT(digest_on(4), digest);
	up(3)->store_hangs = false;
	stop();
}

/* --- format levels ------------------------------------------------------------------------------------------------ */

/* Appends the slot of each record of this kind that the node has for the group, from a position on (ddb-wal(5)). */
static void put_slots(struct buf *text, uint32_t id, unsigned kind, uint64_t position, uint64_t origin)
{
	const struct fake *disk = &w.peer[id - 1].disk;

	for (const struct fake_file *f = disk->file; f < disk->file + FAKE_FILES; f++)
		for (size_t at = 0; f->seq != 0 && at + 72 <= f->n; at += 8) {
			const uint8_t *head = f->p + at;

			if (memcmp(head, "wlR1", 4) == 0 && head[4] == kind && load_u64(head + 16) >= position &&
			    load_u64(head + 24) == BASE)
				buf_fmt(text, " %lld", (long long)(load_u64(head + 40) - origin));
		}
}

/* The log replica 4 becomes a storage replica.  Slots count from the first of its log. */
static void put_installation(struct buf *text, uint32_t level)
{
	uint64_t base, position, applied;

	begin(4);
	set_level(level);
	configure("124l");
	put_items(0, 3, "new");
	base = on(4)->log.base;
	position = wal_end(up(4)->n->wal);
	configure("124");
	buf_fmt(text, "level %u installed", level);
	put_slots(text, 4, WAL_SEGMENT_INSTALLED, position, base);
	applied = on(4)->meta.applied;
	node_down(4);
	boot(&w.peer[3]);
	buf_fmt(text, " log after a restart %lld\n", (long long)(on(4)->log.base - base));
	run(SECONDS(1));
	CHECK_INT(on(4)->meta.applied, applied);
	CHECK_INT(digest_on(4), digest_on(1));
	stop();
}

/* Node 1 lacks the three entries after the rows of node 3.  Slots count from those rows. */
static void put_fetched(struct buf *text)
{
	uint64_t position, rows;

	begin(4);
	set_level(FORMAT_LEVEL_OLDER_ENTRIES - 1);
	node_down(2);
	configure("14l3");
	rows = on(3)->meta.applied;
	node_down(3);
	put_items(0, 3, "new");
	trim_log(1);
	make_hole(1, LOW_KEYS);
	position = wal_end(up(1)->n->wal);
	boot(&w.peer[2]);
	run_polled(15, 1, "");
	CHECK(holes_on(1) != NULL);
	buf_str(text, "level 10 entries");
	put_slots(text, 1, WAL_SEGMENT_ENTRY, position, rows);
	set_level(FORMAT_LEVEL_OLDER_ENTRIES);
	run_polled(10, 1, "");
	check_repaired(1);
	buf_str(text, "\nlevel 11 entries");
	put_slots(text, 1, WAL_SEGMENT_ENTRY, position, rows);
	buf_str(text, "\n");
	stop();
}

TEST(older_entries_wait_for_level_11_and_their_records_are_golden)
{
	struct buf text = { 0 };

	put_installation(&text, FORMAT_LEVEL_OLDER_ENTRIES - 1);
	put_installation(&text, FORMAT_LEVEL_OLDER_ENTRIES);
	put_fetched(&text);
	CHECK(golden_same("t/golden/wal-slots-v11.txt", &text));
	buf_fini(&text);
}

CHECK_MAIN(X(older_entries_wait_for_level_11_and_their_records_are_golden)
           X(a_log_replica_brings_the_rows_of_a_lagging_member_up_to_date) X(the_entries_come_in_pages)
           X(rows_that_count_as_lost_are_repaired_when_a_former_member_is_named)
           X(an_older_copy_is_not_used_if_no_log_reaches_it) X(rows_are_not_reported_as_lost_while_a_source_is_silent)
           X(an_empty_member_without_a_leader_fetches_rows_from_a_former_member)
	X(members_without_rows_and_leader_fetch_them_from_a_former_member)
           X(a_third_log_closes_the_gap_between_those_rows_and_their_logs) X(the_catalogue_finds_them_without_autoadmin)
           X(an_unreadable_entry_is_fetched_again_before_an_older_snapshot_is_taken)
           X(a_snapshot_leaves_the_entries_that_are_known_to_be_chosen)
           X(a_former_member_supplies_entries_that_it_does_not_know_to_be_chosen)
           X(an_entry_that_was_never_chosen_is_not_supplied) X(a_chosen_entry_of_another_history_is_not_supplied)
           X(a_member_that_has_accepted_the_trimmed_entries_needs_no_snapshot)
           X(a_log_replica_that_has_accepted_the_trimmed_entries_keeps_its_log)
           X(a_member_whose_entry_was_never_chosen_gets_a_snapshot)
           X(a_member_that_has_missed_a_configuration_does_not_report_rows_as_lost)
           X(a_future_member_with_a_hole_takes_a_new_snapshot)
           X(a_former_member_that_is_named_as_a_log_replica_votes_again)
           X(the_configuration_of_a_snapshot_outlasts_a_crash_and_the_loss_of_the_store)
           X(a_log_replica_that_has_rows_gives_them_to_a_member_without)
           X(a_log_replica_begins_although_it_knows_its_leader_as_a_log_replica)
           X(a_complete_log_is_used_although_a_member_is_silent)
           X(members_without_rows_replay_a_complete_log_if_no_replica_has_rows)
           X(an_empty_member_does_not_begin_its_log_anew_before_a_peer_has_greeted_it)
           X(an_empty_member_keeps_the_entries_that_it_does_not_know_to_be_chosen))
