/* standing, marks: nodes whose disks are put back from copies, alone and together, and histories that have diverged. */
#include "golden.h"
#include "t/unit/ddb-node/node_world.h"

#define SECOND 1000000u

struct copy {
	struct fake disk;
	struct store_mem *store;
};

static struct node *node(uint32_t id)
{
	return w.peer[id - 1].n;
}

static void greet(uint32_t from, uint32_t to)
{
	struct buf b = { 0 };

	marks_put_greeting(node(from), to, &b);
	put_packet(from, to, MSG_marks, buf_view(&b));
	buf_fini(&b);
}

/* Its connections are new, so they begin with greetings. */
static void node_up(uint32_t id)
{
	drop_packets(&w.way);
	boot(&w.peer[id - 1]);
	for (uint32_t other = 1; other <= w.nodes; other++)
		if (other != id && up(other) != NULL) {
			greet(id, other);
			greet(other, id);
		}
	run(2 * STEP_US);
}

static struct copy copy_of(uint32_t id)
{
	const struct peer *p = &w.peer[id - 1];
	struct copy c = { .disk = p->disk, .store = store_mem_copy(p->store) };

	c.disk.old = NULL;
	c.disk.old_n = 0;
	c.disk.job.there = false;
	for (struct fake_file *f = c.disk.file; f < c.disk.file + FAKE_FILES; f++)
		f->p = f->seq != 0 ? mem_copy(f->p, f->n) : NULL;
	return c;
}

/* The node is down.  It draws other random numbers than it did after the copy was made. */
static void put_back(uint32_t id, struct copy c)
{
	struct peer *p = &w.peer[id - 1];

	c.disk.random = p->disk.random;
	fake_fini(&p->disk);
	store_mem_free(p->store);
	p->disk = c.disk;
	p->store = c.store;
}

/* Returns when the peers have the marks of these writes on their disks. */
static void write_some(const char *value, unsigned n, size_t filler)
{
	for (unsigned i = 0; i < n; i++) {
		send_put("k", value, NULL, filler);
		CHECK_INT(answered(), RESULT_OK);
	}
	run(3 * SECOND);
}

static uint64_t chosen(uint32_t id)
{
	return replica_find(node(id), BASE)->chosen;
}

static bool serves(void)
{
	for (uint32_t id = 1; id <= w.nodes; id++)
		if (up(id) != NULL && px_may_serve(&replica_find(node(id), BASE)->px, w.now))
			return true;
	return false;
}

static void all_down(void)
{
	for (uint32_t id = 1; id <= w.nodes; id++)
		if (up(id) != NULL)
			node_down(id);
}

static bool all_are_sound(void)
{
	for (uint32_t id = 1; id <= w.nodes; id++)
		if (up(id) != NULL && standing_of(node(id)) != MSG_STANDING_SOUND)
			return false;
	return true;
}

/* --- one copy ----------------------------------------------------------------------------------------------------- */

/* Node 3 is put back, and meets node 2, which has restarted since it saw it.  Returns the slot of the last write. */
static uint64_t one_is_put_back(void)
{
	struct copy c;
	uint64_t slot;

	start(3);
	write_some("old", 1, 0);
	c = copy_of(3);
	write_some("new", 3, 0);
	slot = chosen(1);
	all_down();
	put_back(3, c);
	node_up(2);
	node_up(3);
	return slot;
}

TEST(a_copy_does_not_vote_and_the_others_go_on_without_it)
{
	uint64_t slot = one_is_put_back(), end = wal_end(node(3)->wal), had = chosen(3);

	CHECK_INT(standing_of(node(3)), MSG_STANDING_PUT_BACK);
	CHECK_INT(standing_witness(node(3)), 2);
	run(10 * SECOND);
	CHECK(!serves());
	CHECK_INT(standing_troubled_peer(node(2)), 3);
	CHECK_INT(wal_end(node(3)->wal), end);
	node_up(1);
	write_some("newer", 1, 0);
	CHECK(chosen(1) > slot && chosen(3) == had);
	CHECK(!standing_retire(node(1)) && standing_retire(node(3)));
	stop();
}

TEST(a_copy_is_recognised_again_after_restarts_that_make_its_log_longer_than_the_mark)
{
	one_is_put_back();
	while (wal_end(node(3)->wal) <= node(2)->marks.peer[0].seen.position + node(2)->marks.peer[1].seen.position) {
		node_down(3);
		node_up(3);
		run(SECOND);
		CHECK_INT(standing_of(node(3)), MSG_STANDING_PUT_BACK);
		CHECK(node(3)->marks.peer[0].lacked || node(3)->marks.peer[1].lacked);
	}
	stop();
}

TEST(a_copy_that_has_trimmed_its_log_before_it_meets_a_witness_does_not_vote)
{
	struct copy c;
	uint64_t started;

	start(3);
	write_some("old", 1, 0);
	c = copy_of(3);
	write_some("new", 3, 0);
	all_down();
	put_back(3, c);
	w.opt.replica.trim_bytes = w.opt.replica.watermark_bytes = 1;
	w.opt.replica.archive_us = 0;
	node_up(3);
	started = wal_end(node(3)->wal);
	for (unsigned i = 0; i < 10000 && wal_end(node(3)->wal) - wal_bytes(node(3)->wal) <= started; i++) {
		replica_record(node(3), false);
		run(STEP_US);
	}
	CHECK(wal_end(node(3)->wal) - wal_bytes(node(3)->wal) > started);
	node_up(2);
	CHECK_INT(standing_of(node(3)), MSG_STANDING_PUT_BACK);
	stop();
}

TEST(a_repair_does_not_wait_for_a_copy)
{
	one_is_put_back();
	node_up(1);
	write_some("newer", 1, 0);
	for (uint32_t id = 1; id <= 2; id++) {
		glog_trim(&replica_find(node(id), BASE)->log, 2);
		px_trimmed(&replica_find(node(id), BASE)->px, 2);
		CHECK(store_mem_hole(up(id)->store, BASE, (struct hole){ BYTES_LIT("\1"), BYTES_NONE }, id));
	}
	run(10 * SECOND);
	CHECK_INT(repair_state(replica_find(node(2), BASE)), MSG_DAMAGE_LOST);
	stop();
}

TEST(the_operator_lets_a_copy_vote_and_peers_then_forget_what_it_lacks)
{
	one_is_put_back();
	standing_overrule(node(3));
	write_some("on", 2, 0);
	all_down();
	node_up(2);
	node_up(3);
	write_some("and on", 1, 0);
	CHECK(all_are_sound());
	stop();
}

TEST(a_copy_from_before_a_restart_is_recognised)
{
	struct copy c;

	start(3);
	c = copy_of(3);
	node_down(3);
	node_up(3);
	write_some("new", 2, 0);
	node_down(3);
	put_back(3, c);
	node_up(3);
	CHECK_INT(standing_of(node(3)), MSG_STANDING_PUT_BACK);
	stop();
}

TEST(a_machine_that_is_resumed_with_its_memory_stops_leading)
{
	struct marks_peer *seen;

	start(3);
	write_some("old", 1, 0);
	for (seen = node(2)->marks.peer; seen->replica != 1;)
		seen++;
	seen->seen.position = wal_end(node(1)->wal) + 1; /* what node 1 did after the snapshot */
	greet(2, 1);
	run(2 * STEP_US);
	CHECK_INT(standing_of(node(1)), MSG_STANDING_PUT_BACK);
	CHECK(!serves());
	CHECK(leader(BASE)->id != 1);
	stop();
}

/* --- the records -------------------------------------------------------------------------------------------------- */

TEST(the_record_of_a_mark_is_golden)
{
	static const struct msg_start starts[] = { { 0x1111111111111111, 0 }, { 0x2222222222222222, 0x3000 } };
	struct buf text = { 0 }, body = { 0 };
	struct marks *k;

	start(2);
	write_some("a", 1, 0);
	k = &node(1)->marks;
	k->peer[0].seen = (struct log_mark){ .position = 0x5000, .n = 2, .start = { starts[0], starts[1] } };
	marks_log(node(1), UINT64_MAX);
	turn(up(1));
	CHECK(wal_read(node(1)->wal, k->peer[0].record, 0, 2, &body));
	golden_line(&text, "mark", buf_view(&body));
	CHECK(golden_same("t/golden/wal-mark-v9.txt", &text));
	buf_fini(&text);
	buf_fini(&body);
	stop();
}

/* --- no false accusation ------------------------------------------------------------------------------------------ */

TEST(a_node_whose_last_batch_is_damaged_is_no_copy)
{
	struct fake_file *f;
	uint64_t last;

	start(3);
	put("k", "a", NULL);
	run(400000); /* the marks were told, and the CHOSEN record has yet to come */
	last = wal_proven(node(3)->wal);
	node_down(3);
	f = fake_find(&w.peer[2].disk, 1);
	memset(f->p + WAL_SEGMENT_HEADER_BYTES + last, 0, WAL_SEGMENT_BLOCK);
	node_up(3);
	CHECK(all_are_sound());
	stop();
}

/* As when an older version has trimmed the log, or their record is damaged. */
TEST(a_node_that_has_forgotten_its_starts_is_no_copy)
{
	struct marks *k;

	start(3);
	write_some("a", 2, 0);
	node_down(3);
	boot(&w.peer[2]);
	k = &node(3)->marks;
	k->start[0] = k->start[k->nstarts - 1];
	k->nstarts = 1;
	greet(1, 3);
	write_some("b", 2, 0);
	CHECK(all_are_sound());
	stop();
}

TEST(a_node_that_restarts_more_often_than_it_remembers_is_no_copy)
{
	start(3);
	write_some("a", 2, 0);
	node_down(2);
	for (unsigned i = 0; i < 3; i++) {
		node_down(3);
		node_up(3);
		while (node(3)->marks.nstarts < MARKS_STARTS_MAX) { /* a disk in memory has room for few segments */
			struct marks *k = &node(3)->marks;

			k->start[k->nstarts] = k->start[k->nstarts - 1];
			k->start[k->nstarts++ - 1].id += 2;
			marks_log(node(3), k->nstarts == MARKS_STARTS_MAX ? UINT64_MAX : 0);
		}
		run(STEP_US);
	}
	node_up(2);
	write_some("b", 2, 0);
	CHECK(all_are_sound());
	stop();
}

TEST(the_marks_of_an_idle_cluster_come_to_rest)
{
	uint64_t end;

	start(3);
	write_some("a", 1, 0);
	end = wal_end(node(2)->wal);
	run(10 * SECOND);
	CHECK_INT(wal_end(node(2)->wal), end);
	stop();
}

/* --- several copies ----------------------------------------------------------------------------------------------- */

TEST(copies_of_all_nodes_wait_for_each_other_and_go_on_with_the_newest)
{
	struct copy c[3];
	uint64_t slot;

	start(3);
	for (uint32_t id = 1; id <= 3; id++) {
		write_some("a", 2, 0);
		c[id - 1] = copy_of(id);
	}
	slot = chosen(3);
	write_some("lost", 2, 0);
	all_down();
	for (uint32_t id = 1; id <= 3; id++)
		put_back(id, c[id - 1]);
	node_up(3);
	node_up(2);
	node_up(1);
	run(SECOND / 2);
	CHECK(standing_of(node(1)) == MSG_STANDING_RESUMED && standing_of(node(2)) == MSG_STANDING_RESUMED);
	CHECK(!standing_retire(node(1)));
	node_down(3);
	run(20 * SECOND);
	CHECK(!serves()); /* 1 and 2 are a quorum, but lack what 3 has */
	node_up(3);
	write_some("b", 1, 0);
	CHECK(chosen(1) > slot && standing_of(node(3)) == MSG_STANDING_SOUND);
	CHECK(memcmp(&replica_find(node(1), BASE)->meta.hash, &replica_find(node(3), BASE)->meta.hash, 16) == 0);
	all_down();
	node_up(1);
	node_up(3);
	write_some("c", 1, 0);
	CHECK(all_are_sound());
	stop();
}

/* 2 and 3 are put back to the same moment, so only 1 can show it.  All are down.  Returns the last write's slot. */
static uint64_t two_are_put_back(unsigned writes, size_t filler)
{
	struct copy c2, c3;
	uint64_t slot;

	start(3);
	write_some("old", 1, 0);
	c2 = copy_of(2);
	c3 = copy_of(3);
	if (filler > 0) {
		w.opt.replica.trim_bytes = w.opt.replica.watermark_bytes = 1;
		w.opt.replica.archive_us = 0;
		all_down();
		for (uint32_t id = 1; id <= 3; id++)
			node_up(id);
	}
	write_some("new", writes, filler);
	slot = chosen(1);
	all_down();
	put_back(2, c2);
	put_back(3, c3);
	return slot;
}

static bool is_forgetful(uint32_t id)
{
	return replica_find(node(id), BASE)->px.forgetful;
}

static void check_all_go_on(uint64_t slot)
{
	run(20 * SECOND);
	for (uint32_t id = 1; id <= 3; id++)
		CHECK(chosen(id) > slot && !is_forgetful(id) && standing_is_good(node(id)));
	all_down();
	node_up(2);
	node_up(3);
	write_some("on", 1, 0);
	node_up(1);
	write_some("and on", 1, 0);
	CHECK(all_are_sound());
	stop();
}

static bool px_is(const struct packet *p, enum px_msg_type type)
{
	struct msg_px m;

	return p->type == MSG_px && msg_get_px((struct bytes){ p->body, p->n }, &m, MSG_VERSION) && m.type == type;
}

/* Only 1 can be elected, and it gets leases, but its entries do not arrive. */
static enum fate copies_stay_behind(const struct packet *p)
{
	return px_is(p, PX_ACCEPT) || (px_is(p, PX_INQUIRE) && p->from != 1) ? LOSE : DELIVER;
}

static void lose_the_leader_before_the_copies_have_caught_up(void)
{
	w.fate = copies_stay_behind;
	for (uint32_t id = 1; id <= 3; id++)
		node_up(id);
	run(10 * SECOND);
	for (uint32_t id = 2; id <= 3; id++)
		CHECK(replica_find(node(id), BASE)->covered_by == 1 && !standing_is_good(node(id)));
	node_down(1);
	w.fate = NULL;
}

TEST(copies_that_have_granted_a_lease_are_no_quorum_before_they_have_caught_up)
{
	uint64_t slot = two_are_put_back(5, 0);

	lose_the_leader_before_the_copies_have_caught_up();
	run(20 * SECOND);
	CHECK(!serves());
	node_up(1);
	check_all_go_on(slot);
}

TEST(copies_catch_up_by_a_snapshot)
{
	uint64_t slot = two_are_put_back(40, 100000);

	node_up(1);
	node_up(2);
	CHECK(replica_find(node(1), BASE)->log.base > chosen(2) + 1);
	node_up(3);
	check_all_go_on(slot);
}

TEST(resumed_copies_that_restart_without_their_witness_are_no_quorum)
{
	uint64_t slot = two_are_put_back(5, 0);

	lose_the_leader_before_the_copies_have_caught_up();
	all_down();
	node_up(2);
	node_up(3);
	run(20 * SECOND);
	CHECK(!serves() && standing_of(node(2)) == MSG_STANDING_RESUMED && standing_witness(node(2)) == 1);
	node_up(1);
	check_all_go_on(slot);
}

TEST(suspended_copies_that_restart_without_their_witness_are_no_quorum)
{
	uint64_t slot = two_are_put_back(5, 0);

	node_up(1);
	for (uint32_t id = 2; id <= 3; id++) {
		node_up(id);
		CHECK_INT(standing_of(node(id)), MSG_STANDING_PUT_BACK);
		node_down(id);
	}
	node_down(1);
	node_up(2);
	CHECK_INT(standing_of(node(2)), MSG_STANDING_PUT_BACK);
	node_up(3);
	run(20 * SECOND);
	CHECK(!serves());
	node_up(1);
	check_all_go_on(slot);
}

static enum fate other_group_waits(const struct packet *p)
{
	struct msg_px m;
	bool is_px = p->type == MSG_px && msg_get_px((struct bytes){ p->body, p->n }, &m, MSG_VERSION);

	return is_px && m.group != BASE ? LOSE : DELIVER;
}

TEST(a_resumed_copy_that_has_voted_in_one_group_and_trimmed_its_log_stays_forgetful_in_another)
{
	struct copy c2, c3;
	uint64_t record;

	start(3);
	create(BASE + 1, TABLE + 1, BYTES_NONE, BYTES_NONE, 1, 3);
	write_some("old", 1, 0);
	c2 = copy_of(2);
	c3 = copy_of(3);
	write_some("new", 3, 0);
	all_down();
	put_back(2, c2);
	put_back(3, c3);
	w.opt.replica.trim_bytes = w.opt.replica.watermark_bytes = 1;
	w.opt.replica.archive_us = 0;
	w.fate = other_group_waits;
	for (uint32_t id = 1; id <= 3; id++)
		node_up(id);
	write_some("on", 1, 0);
	record = node(2)->standing.record;
	write_some("on", 40, 100000);
	CHECK(wal_end(node(2)->wal) - wal_bytes(node(2)->wal) > record);
	node_down(2);
	node_up(2);
	run(5 * SECOND);
	CHECK_INT(standing_of(node(2)), MSG_STANDING_RESUMED);
	CHECK(!is_forgetful(2) && replica_find(node(2), BASE + 1)->px.forgetful);
	stop();
}

TEST(a_copy_from_before_a_group_does_not_lead_it_in_the_first_ballot_again)
{
	struct copy c1, c2;

	start(3);
	write_some("old", 1, 0);
	c1 = copy_of(1);
	create(BASE + 1, TABLE + 1, BYTES_NONE, BYTES_NONE, 1, 3);
	c2 = copy_of(2);
	write_some("new", 3, 0);
	all_down();
	put_back(1, c1);
	put_back(2, c2);
	for (uint32_t id = 3; id >= 1; id--)
		node_up(id);
	run(SECOND / 2);
	CHECK_INT(standing_of(node(1)), MSG_STANDING_RESUMED);
	create(BASE + 1, TABLE + 1, BYTES_NONE, BYTES_NONE, 1, 3);
	CHECK(replica_find(leader(BASE + 1)->n, BASE + 1)->px.ballot > PX_BALLOT(1, 1));
	stop();
}

TEST(a_forgetful_replica_hears_from_an_idle_leader_and_is_forgiven_only_after_a_sync)
{
	struct standing *s;

	start(3);
	write_some("a", 1, 0);
	s = &node(3)->standing;
	s->logged = MSG_STANDING_RESUMED;
	standing_start(node(3));
	w.peer[2].sync_us = SECOND;
	run(SECOND / 2);
	CHECK(!is_forgetful(3) && !standing_is_good(node(3)));
	run(2 * SECOND);
	CHECK(standing_is_good(node(3)));
	stop();
}

/* --- two histories ------------------------------------------------------------------------------------------------ */

/* 1 and 3 choose `before` writes while 2 is down.  Then 2 and a copy of 3 choose `after` others.  1 stays down. */
static uint64_t diverge(unsigned before, unsigned after, size_t filler)
{
	struct copy c;
	uint64_t slot;

	start(3);
	write_some("common", 1, 0);
	c = copy_of(3);
	node_down(2);
	write_some("first", before, 0);
	slot = chosen(1);
	all_down();
	put_back(3, c);
	if (filler > 0) {
		w.opt.replica.trim_bytes = w.opt.replica.watermark_bytes = 1;
		w.opt.replica.archive_us = 0;
	}
	node_up(2);
	node_up(3);
	leader(BASE);
	write_some("second", after, filler);
	CHECK(all_are_sound());
	return slot;
}

static void check_diverged(uint64_t slot)
{
	struct entry_hash hash = replica_find(node(1), BASE)->meta.hash;

	run(5 * SECOND);
	CHECK_INT(standing_of(node(1)), MSG_STANDING_DIVERGED);
	CHECK_INT(standing_of(node(2)), MSG_STANDING_SOUND);
	CHECK_INT(standing_of(node(3)), MSG_STANDING_LATE);
	write_some("on", 2, 0);
	CHECK_INT(chosen(1), slot);
	CHECK(memcmp(&hash, &replica_find(node(1), BASE)->meta.hash, sizeof hash) == 0);
	CHECK(!standing_may_discard(node(1)));
	stop();
}

TEST(a_node_with_chosen_entries_that_its_leader_lacks_has_diverged)
{
	uint64_t slot = diverge(10, 0, 0);

	node_up(1);
	check_diverged(slot);
}

TEST(a_node_with_chosen_entries_that_its_leader_contradicts_has_diverged)
{
	uint64_t slot = diverge(2, 10, 0);

	node_up(1);
	check_diverged(slot);
}

static enum fate marks_of_3_are_late(const struct packet *p)
{
	return p->type == MSG_marks && p->from == 3 ? LOSE : DELIVER;
}

TEST(a_snapshot_does_not_replace_rows_that_may_have_diverged)
{
	uint64_t slot = diverge(2, 40, 100000);

	CHECK(leader(BASE) != NULL && replica_find(leader(BASE)->n, BASE)->log.base > slot + 1);
	w.fate = marks_of_3_are_late;
	node_up(1);
	run(5 * SECOND);
	CHECK_INT(standing_of(node(1)), MSG_STANDING_DIVERGED);
	w.fate = NULL;
	check_diverged(slot);
}

static enum fate all_marks_are_late(const struct packet *p)
{
	return p->type == MSG_marks ? LOSE : DELIVER;
}

TEST(after_a_start_a_snapshot_waits_for_the_marks_of_the_peers)
{
	uint64_t slot = diverge(2, 40, 100000);

	w.fate = all_marks_are_late;
	node_up(1);
	run(SECOND);
	CHECK(replica_find(node(1), BASE)->state.phase == PHASE_INSTALLING);
	w.fate = NULL;
	check_diverged(slot);
}

TEST(a_snapshot_replaces_no_diverged_rows_while_the_copy_is_down)
{
	uint64_t slot = diverge(2, 40, 100000);

	node_down(3);
	node_up(1);
	run(30 * SECOND);
	CHECK_INT(chosen(1), slot);
	CHECK(standing_of(node(1)) == MSG_STANDING_DIVERGED && standing_witness(node(1)) == 3);
	CHECK_INT(standing_of(node(2)), MSG_STANDING_SOUND);
	node_up(3);
	check_diverged(slot);
}

TEST(a_node_that_is_merely_behind_takes_a_snapshot_while_a_peer_that_has_restarted_is_down)
{
	start(3);
	write_some("common", 1, 0);
	all_down();
	w.opt.replica.trim_bytes = w.opt.replica.watermark_bytes = 1;
	w.opt.replica.archive_us = 0;
	node_up(2);
	for (unsigned i = 0; i <= MARKS_STARTS_TOLD; i++) {
		node_up(3);
		write_some("more", 8, 100000);
		node_down(3);
	}
	node_up(1);
	CHECK(replica_find(node(2), BASE)->log.base > chosen(1) + 1);
	run(10 * SECOND);
	write_some("on", 1, 0);
	CHECK(all_are_sound() && chosen(1) == chosen(2));
	stop();
}

TEST(a_leader_does_not_count_the_vote_of_another_history)
{
	uint64_t slot = diverge(10, 0, 0);
	uint32_t follower = 5 - leader(BASE)->id;

	node_up(1);
	run(SECOND);
	w.peer[follower - 1].sync_us = SECOND / 2;
	send_put("k", "alone", NULL, 0);
	run(SECOND / 4);
	CHECK_INT(w.type, 0);
	w.peer[follower - 1].sync_us = 0;
	check_diverged(slot);
}

TEST(two_histories_make_no_quorum_together)
{
	uint64_t slot = diverge(10, 3, 0), other = chosen(2);

	all_down();
	node_up(1);
	node_up(2);
	run(30 * SECOND);
	CHECK(!serves() && all_are_sound());
	CHECK(chosen(1) == slot && chosen(2) == other);
	node_up(3);
	leader(BASE);
	check_diverged(slot);
}

CHECK_MAIN(
	X(a_copy_does_not_vote_and_the_others_go_on_without_it)
	X(a_copy_is_recognised_again_after_restarts_that_make_its_log_longer_than_the_mark)
	X(the_operator_lets_a_copy_vote_and_peers_then_forget_what_it_lacks)
	X(a_copy_from_before_a_restart_is_recognised)
	X(a_machine_that_is_resumed_with_its_memory_stops_leading)
	X(the_record_of_a_mark_is_golden)
	X(a_node_whose_last_batch_is_damaged_is_no_copy)
	X(a_node_that_has_forgotten_its_starts_is_no_copy)
	X(a_node_that_restarts_more_often_than_it_remembers_is_no_copy)
	X(the_marks_of_an_idle_cluster_come_to_rest)
	X(copies_of_all_nodes_wait_for_each_other_and_go_on_with_the_newest)
	X(copies_that_have_granted_a_lease_are_no_quorum_before_they_have_caught_up)
	X(copies_catch_up_by_a_snapshot)
	X(resumed_copies_that_restart_without_their_witness_are_no_quorum)
	X(suspended_copies_that_restart_without_their_witness_are_no_quorum)
	X(a_resumed_copy_that_has_voted_in_one_group_and_trimmed_its_log_stays_forgetful_in_another)
	X(a_copy_from_before_a_group_does_not_lead_it_in_the_first_ballot_again)
	X(a_forgetful_replica_hears_from_an_idle_leader_and_is_forgiven_only_after_a_sync)
	X(a_node_with_chosen_entries_that_its_leader_lacks_has_diverged)
	X(a_node_with_chosen_entries_that_its_leader_contradicts_has_diverged)
	X(a_snapshot_does_not_replace_rows_that_may_have_diverged)
	X(after_a_start_a_snapshot_waits_for_the_marks_of_the_peers)
	X(a_snapshot_replaces_no_diverged_rows_while_the_copy_is_down)
	X(a_node_that_is_merely_behind_takes_a_snapshot_while_a_peer_that_has_restarted_is_down)
	X(a_leader_does_not_count_the_vote_of_another_history)
	X(two_histories_make_no_quorum_together)
           X(a_copy_that_has_trimmed_its_log_before_it_meets_a_witness_does_not_vote)
           X(a_repair_does_not_wait_for_a_copy))
