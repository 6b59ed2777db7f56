/* log_replica: a replica that has only the recent log stands for one that is away, and may be the only one left that has the newest entries. */
#include "t/unit/ddb-node/node_world.h"

#define AWAY 3u                                  /* the member for which the log replica stands */
#define HELPER 4u
#define CHILD 40u                                /* made by a split */
#define RUNS 100

static uint32_t cut_off;                         /* what it sends, and what is sent to it, is lost; 0: nobody is */

static enum fate past_the_cut(const struct packet *p)
{
	return p->from == cut_off || p->to == cut_off ? LOSE : DELIVER;
}

static struct group *group_at(uint32_t id)
{
	return replica_find(up(id)->n, BASE);
}

/* Members 1, 2 and the third one, with only a log or with rows. */
static void put_members(struct buf *out, uint32_t third, uint8_t role)
{
	struct entry_member m[3] = { { 1, PX_STORAGE }, { 2, PX_STORAGE }, { third, role } };

	entry_put_config(out, 0, m, 3);
}

static void command(uint32_t id, unsigned type, struct buf *b)
{
	struct msg_done done;

	w.type = 0;
	node_request(up(id)->n, 1, 1, type, buf_view(b), w.now);
	turn(up(id));
	CHECK(w.type == MSG_done && msg_get_done(buf_view(&w.answer), &done, MSG_VERSION) && done.result == RESULT_OK);
	buf_fini(b);
}

static void make_log_replica(void)
{
	struct buf b = { 0 }, config = { 0 };

	put_members(&config, AWAY, PX_STORAGE);
	msg_put_group_log(&b, &(struct msg_group_log){ .group = BASE, .table = TABLE, .schema = 1, .incarnation = HELPER,
						       .config = buf_view(&config) }, MSG_VERSION);
	command(HELPER, MSG_group_log, &b);
	buf_fini(&config);
}

static void set_third(uint32_t third, uint8_t role)
{
	struct peer *p = leader(BASE);
	struct buf b = { 0 }, config = { 0 };

	put_members(&config, third, role);
	msg_put_group_config(&b, &(struct msg_group_config){ .group = BASE, .expect_slot = replica_find(p->n, BASE)->config.slot,
							     .config = buf_view(&config) }, MSG_VERSION);
	command(p->id, MSG_group_config, &b);
	buf_fini(&config);
	run(400 * STEP_US);
}

static void put_number(unsigned i)
{
	char key[16];

	snprintf(key, sizeof key, "k%u", i);
	put(key, "v", NULL);
}

static bool has_number(unsigned i)
{
	struct peer *p = leader(BASE);
	struct buf b = { 0 }, k = { 0 };
	struct msg_got got;
	char key[16];

	snprintf(key, sizeof key, "k%u", i);
	key_begin(&k, w.hasher, (struct value){ .tag = ITEM_S, .body = bytes_str(key) });
	msg_put_get(&b, &(struct msg_get){ .group = BASE, .table = TABLE, .schema = 1, .consistent = 1, .key = buf_view(&k) }, MSG_VERSION);
	w.type = 0;
	node_request(p->n, 1, 1, MSG_get, buf_view(&b), w.now);
	for (unsigned n = 0; n < 100 && w.type == 0; n++)
		run(STEP_US);
	buf_fini(&b);
	buf_fini(&k);
	return w.type == MSG_got && msg_get_got(buf_view(&w.answer), &got, MSG_VERSION) && got.result == RESULT_OK && got.found;
}

/* Four nodes; the log replica has taken the place of node 3, which is down, after `before` writes. */
static void start_without_one(unsigned seed, unsigned before)
{
	cut_off = 0;
	start_with(4, 3);
	w.fate = past_the_cut;
	for (uint32_t id = 1; id <= w.nodes; id++)
		w.peer[id - 1].disk.random += 1000 * seed;
	for (unsigned i = 0; i < before; i++)
		put_number(i);
	node_down(AWAY);
	make_log_replica();
	set_third(HELPER, PX_LOG);
	CHECK(group_is_member(group_at(1), HELPER));
}

/* Node 2 misses the last writes, and the leader, which has them, dies for good. */
static void lose_all_but_the_log(unsigned seed, unsigned before, unsigned missed)
{
	start_without_one(seed, before);
	cut_off = 2;
	for (unsigned i = 0; i < missed; i++)
		put_number(before + i);
	node_down(1);
	cut_off = 0;
	CHECK_INT(leader(BASE)->id, 2);
	for (unsigned i = 0; i < before + missed; i++)
		if (!has_number(i)) {
			printf("# run %u: write %u of %u is lost; node 2 had missed the last %u\n", seed, i + 1, before + missed, missed);
			CHECK(false);
			break;
		}
	stop();
}

TEST(the_only_one_that_has_the_newest_entries_gives_them_to_the_next_leader)
{
	for (unsigned seed = 1; seed <= RUNS; seed++)
		lose_all_but_the_log(seed, seed % 7, 1 + seed * 5 % 31);
}

TEST(it_gets_only_what_is_new)
{
	start_without_one(1, 200);
	CHECK(group_at(HELPER)->log.base > 200);
	for (unsigned i = 200; i < 220; i++)
		put_number(i);
	CHECK(glog_top(&group_at(HELPER)->log) >= 220);
	stop();
}

/* The new leader has never heard of node 2, and needs the vote of the log replica, which its log no longer reaches. */
TEST(one_that_lags_begins_again_although_a_storage_replica_is_silent)
{
	start_without_one(1, 3);
	cut_off = HELPER;
	for (unsigned i = 3; i < 20; i++)
		put_number(i);
	run(200 * STEP_US);
	node_down(2);
	node_down(1);
	boot(&w.peer[0]);
	glog_trim(&group_at(1)->log, group_at(1)->meta.applied + 1);
	px_trimmed(&group_at(1)->px, group_at(1)->log.base);
	CHECK(group_at(1)->log.base > glog_top(&group_at(HELPER)->log) + 1);
	cut_off = 0;
	run(800 * STEP_US);
	CHECK(group_may_serve(up(1)->n, group_at(1)));
	stop();
}

/* A log replica that is being promoted may get a snapshot before it learns of that. */
TEST(a_beginning_during_a_snapshot_outlasts_a_restart)
{
	struct buf b = { 0 };
	uint64_t base;

	start_without_one(1, 3);
	cut_off = HELPER;
	for (unsigned i = 3; i < 20; i++)
		put_number(i);
	run(200 * STEP_US);
	glog_trim(&group_at(1)->log, group_at(1)->meta.applied + 1);
	px_trimmed(&group_at(1)->px, group_at(1)->log.base);
	msg_put_snap_rows(&b, &(struct msg_snap_rows){ .group = BASE, .from = 2, .to = HELPER, .transfer = 1 }, MSG_VERSION);
	node_message(up(HELPER)->n, MSG_snap_rows, buf_view(&b), w.now);
	cut_off = 0;
	log_replica_begin(up(1)->n, group_at(1), HELPER);
	run(100 * STEP_US);
	put_number(20);
	run(10 * STEP_US);
	base = group_at(HELPER)->log.base;
	CHECK(base > 20 && group_at(HELPER)->install.transfer != 0);
	node_down(HELPER);
	boot(&w.peer[HELPER - 1]);
	CHECK_INT(group_at(HELPER)->log.base, base);
	buf_fini(&b);
	stop();
}

/* As versions before protocol 11 did during a snapshot: the record is marked as if that snapshot were being installed. */
static void begin_as_released_versions_did(uint64_t slot)
{
	struct node *n = up(HELPER)->n;
	struct group *g = group_at(HELPER);

	g->state.phase = PHASE_INSTALLING;
	group_describe(n, g, WAL_SEGMENT_INSTALLED, slot);
	g->state.phase = PHASE_RUNNING;
	g->log_only->begin = slot;
	g->log_only->config = g->config;
	g->log_only->end = g->last_end;
	n->beginning++;
	run(2 * STEP_US);
}

static void restart_helper(void)
{
	node_down(HELPER);
	boot(&w.peer[HELPER - 1]);
}

/* A configuration in the log proves that all slots before it are chosen, so the start used to meet the gap. */
TEST(a_beginning_that_a_released_version_has_marked_as_a_snapshot_counts)
{
	uint64_t slot;

	start_without_one(1, 3);
	put_number(3);
	cut_off = HELPER;
	for (unsigned i = 4; i < 20; i++)
		put_number(i);
	slot = group_at(1)->chosen;
	begin_as_released_versions_did(slot);
	cut_off = 0;
	put_number(20);
	run(200 * STEP_US);
	set_third(HELPER, PX_LOG);
	restart_helper();
	run(200 * STEP_US);
	CHECK_INT(group_at(HELPER)->log.base, slot + 1);
	node_down(2);
	put_number(21);
	stop();
}

/* The log has no gap then, but the entries up to the slot may not be the chosen ones. */
TEST(such_a_beginning_voids_the_entries_that_were_only_accepted)
{
	for (unsigned described = 0; described < 2; described++) {
		uint64_t slot;

		start_without_one(1, 3);
		put_number(3);
		cut_off = HELPER;
		slot = glog_top(&group_at(HELPER)->log);
		CHECK(group_at(HELPER)->chosen < slot);
		begin_as_released_versions_did(slot);
		if (described) {
			group_describe(up(HELPER)->n, group_at(HELPER), WAL_SEGMENT_STATE, slot);
		} else {
			cut_off = 0;
			put_number(4);
		}
		run(10 * STEP_US);
		restart_helper();
		CHECK_INT(group_at(HELPER)->log.base, slot + 1);
		stop();
	}
}

TEST(a_snapshot_that_never_reached_the_store_voids_no_entry)
{
	struct group *g;
	uint64_t base;

	start_without_one(1, 3);
	put_number(3);
	g = group_at(HELPER);
	base = g->log.base;
	g->state.phase = PHASE_INSTALLING;
	group_describe(up(HELPER)->n, g, WAL_SEGMENT_INSTALLED, glog_top(&g->log) + 2);
	g->state.phase = PHASE_RUNNING;
	turn(up(HELPER));
	restart_helper();
	for (unsigned i = 4; i < 10; i++)
		put_number(i);
	run(200 * STEP_US);
	restart_helper();
	CHECK_INT(group_at(HELPER)->log.base, base);
	CHECK_INT(glog_top(&group_at(HELPER)->log), group_at(1)->chosen);
	stop();
}

static void append_again(uint64_t slot)
{
	struct buf scratch = { 0 };
	struct bytes raw;

	CHECK(wire_entry(up(1)->n, group_at(1), slot, &scratch, &raw));
	group_append(up(HELPER)->n, group_at(HELPER), WAL_SEGMENT_ENTRY, glog_at(&group_at(1)->log, slot)->ballot, slot, raw);
	buf_fini(&scratch);
	turn(up(HELPER));
}

/*
 * Node 2 misses eleven writes.  The log replica acknowledges them.  Then its WAL is trimmed, and only a later record of the first
 * one remains, as if log_fetch had brought it.  Returns its slot.  known: how many of the others its description calls chosen.
 */
static uint64_t trim_all_but_a_fetched_entry(unsigned known)
{
	struct node *n;
	uint64_t slot, chosen;

	start_without_one(1, 3);
	n = up(HELPER)->n;
	cut_off = 2;
	send_put("large", "v", NULL, 300000);
	CHECK_INT(answered(), RESULT_OK);
	slot = group_at(1)->chosen;
	for (unsigned i = 0; i < 10; i++)
		put_number(3 + i);
	run(200 * STEP_US);
	for (unsigned i = 0; i < 4; i++)
		append_again(slot);
	chosen = group_at(HELPER)->px.committed;
	group_at(HELPER)->px.committed = slot + known;
	group_describe(n, group_at(HELPER), WAL_SEGMENT_STATE, slot + known);
	group_at(HELPER)->px.committed = chosen;
	n->redo = wal_segment_begins(n->wal);
	replica_record(n, false);
	turn(up(HELPER));
	CHECK(wal_trim(n->wal, n->redo) > glog_at(&group_at(HELPER)->log, chosen)->position);
	return slot;
}

/* The log replica's vote must not let node 2 lead without these writes.  The node has lost nothing that it needs. */
static void check_that_no_write_is_lost(unsigned writes)
{
	node_down(1);
	cut_off = 0;
	run(1000 * STEP_US);
	CHECK(!group_is_leader(group_at(2)));
	boot(&w.peer[0]);
	for (unsigned i = 0; i < writes; i++)
		CHECK(has_number(i));
	stop();
}

TEST(a_log_that_ends_before_its_chosen_slot_begins_after_that_slot)
{
	uint64_t slot = trim_all_but_a_fetched_entry(10);

	restart_helper();
	CHECK_INT(group_at(HELPER)->log.base, slot + 11);
	check_that_no_write_is_lost(13);
}

TEST(trimmed_slots_count_as_chosen_although_no_record_says_so)
{
	uint64_t slot = trim_all_but_a_fetched_entry(0);

	put_number(13);
	restart_helper();
	CHECK_INT(group_at(HELPER)->log.base, slot + 11);
	CHECK_INT(glog_top(&group_at(HELPER)->log), slot + 11);
	check_that_no_write_is_lost(14);
}

TEST(it_keeps_its_log_when_it_restarts)
{
	start_without_one(1, 3);
	cut_off = 2;
	for (unsigned i = 3; i < 20; i++)
		put_number(i);
	node_down(1);
	node_down(HELPER);
	cut_off = 0;
	boot(&w.peer[HELPER - 1]);
	CHECK(!group_has_rows(group_at(HELPER)));
	CHECK_INT(leader(BASE)->id, 2);
	for (unsigned i = 0; i < 20; i++)
		CHECK(has_number(i));
	stop();
}

TEST(it_never_leads)
{
	start_without_one(1, 3);
	node_down(1);
	node_down(2);
	run(2000 * STEP_US);
	CHECK(!group_is_leader(group_at(HELPER)));
	stop();
}

TEST(the_one_that_was_away_takes_its_place_again)
{
	start_without_one(1, 3);
	for (unsigned i = 3; i < 20; i++)
		put_number(i);
	boot(&w.peer[AWAY - 1]);
	set_third(AWAY, PX_STORAGE);
	CHECK(!group_is_member(group_at(1), HELPER));
	CHECK_INT(group_at(AWAY)->meta.applied, group_at(1)->meta.applied);
	node_down(HELPER);
	node_down(1);
	for (unsigned i = 0; i < 20; i++)
		CHECK(has_number(i));
	stop();
}

static enum result split(void)
{
	struct peer *p = leader(BASE);
	struct msg_group_parted m;
	struct buf b = { 0 };

	msg_put_group_split(&b, &(struct msg_group_split){ .group = BASE, .child = CHILD }, MSG_VERSION);
	w.type = 0;
	node_request(p->n, 1, 1, MSG_group_split, buf_view(&b), w.now);
	turn(p);
	for (unsigned i = 0; i < 200 && w.type == 0; i++)
		run(STEP_US);
	buf_fini(&b);
	CHECK(w.type == MSG_group_parted && msg_get_group_parted(buf_view(&w.answer), &m, MSG_VERSION));
	return (enum result)m.result;
}

TEST(a_partition_is_split_when_all_members_have_rows_again)
{
	start_without_one(1, 20);
	CHECK_INT(split(), RESULT_NOT_READY);
	boot(&w.peer[AWAY - 1]);
	set_third(AWAY, PX_STORAGE);
	CHECK_INT(split(), RESULT_OK);
	run(400 * STEP_US);
	for (uint32_t id = 1; id <= 3; id++)
		CHECK(replica_find(up(id)->n, CHILD) != NULL);
	stop();
}

/* A log replica may begin before a split that some storage replica does not know to be chosen. */
TEST(one_that_sees_a_split_makes_no_replica_of_the_new_partition)
{
	cut_off = 0;
	start_with(4, 3);
	w.fate = past_the_cut;
	for (unsigned i = 0; i < 20; i++)
		put_number(i);
	cut_off = 2;
	CHECK_INT(split(), RESULT_OK);
	make_log_replica();
	set_third(HELPER, PX_LOG);
	CHECK(group_at(HELPER)->high.n > 0 && replica_find(up(HELPER)->n, CHILD) == NULL);
	cut_off = 0;
	node_down(AWAY);
	node_down(HELPER);
	boot(&w.peer[HELPER - 1]);
	run(400 * STEP_US);
	CHECK(replica_find(up(HELPER)->n, CHILD) == NULL && !group_has_rows(group_at(HELPER)));
	set_third(HELPER, PX_STORAGE);
	for (unsigned i = 0; i < 10 && !group_has_rows(group_at(HELPER)); i++)
		run(400 * STEP_US);
	CHECK(group_has_rows(group_at(HELPER)));
	CHECK(group_at(HELPER)->high.n > 0 && bytes_eq(group_at(HELPER)->high, group_at(1)->high));
	stop();
}

TEST(it_becomes_a_storage_replica_when_nobody_comes_back)
{
	start_without_one(1, 30);
	set_third(HELPER, PX_STORAGE);
	for (unsigned i = 0; i < 10 && !group_has_rows(group_at(HELPER)); i++)
		run(400 * STEP_US);
	CHECK(group_has_rows(group_at(HELPER)));
	node_down(1);
	for (unsigned i = 0; i < 30; i++)
		CHECK(has_number(i));
	stop();
}

/* It was created long ago and never used, when the group had a member 9 in place of today's leader. */
TEST(an_empty_one_finds_a_leader_that_its_configuration_lacks)
{
	struct entry_member old[3] = { { 9, PX_STORAGE }, { 2, PX_STORAGE }, { AWAY, PX_STORAGE } };
	struct buf b = { 0 }, config = { 0 };

	start_with(4, 3);
	put_number(0);
	entry_put_config(&config, 0, old, 3);
	msg_put_group_log(&b, &(struct msg_group_log){ .group = BASE, .table = TABLE, .schema = 1, .incarnation = HELPER,
						       .config = buf_view(&config) }, MSG_VERSION);
	command(HELPER, MSG_group_log, &b);
	set_third(HELPER, PX_STORAGE);
	for (unsigned i = 0; i < 10 && !group_has_rows(group_at(HELPER)); i++)
		run(400 * STEP_US);
	CHECK_INT(leader(BASE)->id, 1);
	CHECK(group_has_rows(group_at(HELPER)));
	buf_fini(&config);
	stop();
}

static enum fate no_acknowledgements(const struct packet *p)
{
	struct msg_px m;

	return p->type == MSG_px && msg_get_px((struct bytes){ p->body, p->n }, &m, MSG_VERSION) && m.type == PX_ACCEPTED ? LOSE : DELIVER;
}

TEST(a_member_that_restarts_remembers_that_it_was_proposed)
{
	start_with(4, 3);
	put_number(0);
	make_log_replica();
	w.fate = no_acknowledgements;
	set_third(HELPER, PX_LOG);
	CHECK_INT(group_at(2)->px.nconfig, 2);
	node_down(2);
	boot(&w.peer[1]);
	CHECK(group_at(2)->px.nconfig == 2 && px_is_member(&group_at(2)->px.config[1], HELPER));
	stop();
}

CHECK_MAIN(X(the_only_one_that_has_the_newest_entries_gives_them_to_the_next_leader) X(it_gets_only_what_is_new)
	X(one_that_lags_begins_again_although_a_storage_replica_is_silent)
	X(a_beginning_during_a_snapshot_outlasts_a_restart)
	X(a_beginning_that_a_released_version_has_marked_as_a_snapshot_counts)
	X(such_a_beginning_voids_the_entries_that_were_only_accepted) X(a_snapshot_that_never_reached_the_store_voids_no_entry)
	X(a_log_that_ends_before_its_chosen_slot_begins_after_that_slot) X(trimmed_slots_count_as_chosen_although_no_record_says_so)
	X(it_keeps_its_log_when_it_restarts) X(it_never_leads) X(a_member_that_restarts_remembers_that_it_was_proposed)
	X(the_one_that_was_away_takes_its_place_again) X(it_becomes_a_storage_replica_when_nobody_comes_back)
	X(an_empty_one_finds_a_leader_that_its_configuration_lacks)
	X(a_partition_is_split_when_all_members_have_rows_again) X(one_that_sees_a_split_makes_no_replica_of_the_new_partition))
