/* split: a group of three replicas gives a part of its keys to a new one.  cmd/ddb-node/replica/DESIGN, Splits. */
#include "t/unit/ddb-node/service/index/index_world.h"

#define CHILD 40u
#define ITEMS 24

static uint32_t version;                         /* of the last value written */

static const char *name_of(unsigned i)
{
	static char name[16];

	snprintf(name, sizeof name, "item %u", i);
	return name;
}

static struct bytes key_of(unsigned i, struct buf *out)
{
	buf_clear(out);
	key_begin(out, w.hasher, (struct value){ .tag = ITEM_S, .body = bytes_str(name_of(i)) });
	return buf_view(out);
}

static void ask(struct peer *p, unsigned type, const struct buf *b)
{
	w.type = 0;
	node_request(p->n, 1, 1, type, buf_view(b), w.now);
	turn(p);
	for (unsigned i = 0; i < 2000 && w.type == 0; i++)
		run(STEP_US);
	assert(w.type != 0);
}

/* One attempt of a write at this group.  *partition: who has the key, if somebody else has it. */
static enum result try_put(uint64_t group, unsigned i, const char *value, struct msg_partition *partition)
{
	struct buf ops = { 0 }, b = { 0 };
	struct msg_written m;

	add_item(&ops, name_of(i), value, NULL, 0);
	msg_put_write(&b, &(struct msg_write){ group, TABLE, 1, buf_view(&ops), 0, 0 }, MSG_VERSION);
	ask(leader(group), MSG_write, &b);
	assert(w.type == MSG_written && msg_get_written(buf_view(&w.answer), &m, MSG_VERSION));
	if (partition != NULL && m.result != RESULT_OK)
		CHECK(msg_get_partition(m.partition, partition, MSG_VERSION));
	buf_fini(&ops);
	buf_fini(&b);
	return (enum result)m.result;
}

/* What a strongly consistent read of this group finds: 1, 0, or -1 if the key is not there. */
static int get(uint64_t group, unsigned i, char *value, size_t n)
{
	struct buf key = { 0 }, b = { 0 };
	struct msg_got m;
	struct value v;

	msg_put_get(&b, &(struct msg_get){ .group = group, .table = TABLE, .schema = 1, .consistent = 1, .key = key_of(i, &key) }, MSG_VERSION);
	ask(leader(group), MSG_get, &b);
	assert(w.type == MSG_got && msg_get_got(buf_view(&w.answer), &m, MSG_VERSION));
	buf_fini(&key);
	buf_fini(&b);
	if (m.result != RESULT_OK)
		return -1;
	if (!m.found)
		return 0;
	CHECK(item_get(m.item, BYTES_LIT("a"), &v));
	snprintf(value, n, "%.*s", (int)v.body.n, (const char *)v.body.p);
	return 1;
}

static void fill(void)
{
	for (unsigned i = 0; i < ITEMS; i++) {
		char value[16];

		snprintf(value, sizeof value, "%u", ++version);
		CHECK_INT(try_put(BASE, i, value, NULL), RESULT_OK);
	}
}

static void send_split(struct peer *p, uint64_t child, struct bytes key)
{
	struct buf b = { 0 };

	msg_put_group_split(&b, &(struct msg_group_split){ 1, BASE, child, key }, MSG_VERSION);
	w.type = 0;
	node_request(p->n, 1, 1, MSG_group_split, buf_view(&b), w.now);
	turn(p);
	buf_fini(&b);
}

/* The answer; its partition lies in w.answer. */
static struct msg_group_parted split(uint64_t child, struct bytes key)
{
	struct msg_group_parted m;

	send_split(leader(BASE), child, key);
	for (unsigned i = 0; i < 200 && w.type == 0; i++)
		run(STEP_US);
	assert(w.type == MSG_group_parted && msg_get_group_parted(buf_view(&w.answer), &m, MSG_VERSION));
	return m;
}

/* Every item is in one group, with its value; each group has some. */
static void check_items(uint32_t first)
{
	unsigned here = 0, there = 0;

	for (unsigned i = 0; i < ITEMS; i++) {
		char value[16] = "", want[16];
		int a = get(BASE, i, value, sizeof value), b = get(CHILD, i, value, sizeof value);

		snprintf(want, sizeof want, "%u", first + i);
		CHECK_STR(value, want);
		CHECK(a + b == 0 && a != b);
		here += a == 1;
		there += b == 1;
	}
	CHECK(here > 0 && there > 0);
}

/* All replicas of the group are there, and have applied the same. */
static void check_equal(uint64_t group)
{
	const struct group *g, *first = NULL;

	run(200 * STEP_US);
	for (uint32_t id = 1; id <= w.nodes; id++) {
		g = replica_find(up(id)->n, group);
		CHECK(g != NULL && group_is_started(g) && !group_is_rowless(g));
		if (g == NULL)
			return;
		if (first == NULL)
			first = g;
		CHECK_INT(g->meta.applied, first->meta.applied);
		CHECK(memcmp(&g->meta.hash, &first->meta.hash, sizeof g->meta.hash) == 0);
		CHECK_INT(g->meta.rows, first->meta.rows);
		CHECK(store_mem_digest(w.peer[id - 1].store, group) == store_mem_digest(w.peer[first == g ? id - 1 : 0].store, group));
	}
}

TEST(a_new_group_gets_half_of_the_items)
{
	struct msg_group_parted m;
	struct msg_partition p;
	uint32_t first;
	uint64_t rows;

	start(3);
	first = version + 1;
	fill();
	m = split(CHILD, BYTES_NONE);
	CHECK_INT(m.result, RESULT_OK);
	CHECK(msg_get_partition(m.partition, &p, MSG_VERSION) && m.time > 0);
	CHECK_INT(m.slot, p.config_slot);
	/* A message takes STEP_US.  The entry, the news that it is chosen, the new group's first entry and a heartbeat go there and back. */
	CHECK_INT(metrics_hist_n(&service_metrics(leader(BASE)->n)->split_pause_us), 1);
	CHECK(service_metrics(leader(BASE)->n)->split_pause_us.sum <= 10 * STEP_US);
	CHECK_INT(p.group, CHILD);
	CHECK_INT(p.low.n, KEY_HASH_N);
	CHECK_INT(p.high.n, 0);
	check_items(first);
	check_equal(BASE);
	check_equal(CHILD);
	rows = replica_find(w.peer[0].n, BASE)->meta.rows;
	CHECK(rows == ITEMS / 2);
	CHECK_INT(replica_find(w.peer[0].n, CHILD)->meta.rows, ITEMS - rows);
	stop();
}

TEST(whoever_asks_again_gets_the_same_answer)
{
	struct msg_group_parted m;
	struct buf first = { 0 };

	start(3);
	fill();
	m = split(CHILD, BYTES_NONE);
	buf_bytes(&first, m.partition);
	node_down(1);
	m = split(CHILD, BYTES_NONE);                    /* another leader */
	CHECK_INT(m.result, RESULT_OK);
	CHECK(m.partition.n == first.n && m.time > 0);
	boot(&w.peer[0]);
	buf_fini(&first);
	stop();
}

TEST(a_request_learns_who_has_the_key)
{
	struct msg_partition p;
	unsigned elsewhere = 0;

	start(3);
	fill();
	CHECK_INT(split(CHILD, BYTES_NONE).result, RESULT_OK);
	for (unsigned i = 0; i < ITEMS; i++) {
		enum result r = try_put(BASE, i, "new", &p);

		if (r == RESULT_OK)
			continue;
		CHECK_INT(r, RESULT_NOT_LEADER);
		CHECK_INT(p.group, CHILD);
		CHECK_INT(p.leader, leader(CHILD)->id);
		CHECK_INT(try_put(CHILD, i, "new", NULL), RESULT_OK);
		elsewhere++;
	}
	CHECK(elsewhere > 0 && elsewhere < ITEMS);
	stop();
}

TEST(what_cannot_be_split_is_refused)
{
	struct msg_group_parted m;

	start(3);
	m = split(CHILD, BYTES_NONE);
	CHECK_INT(m.result, RESULT_INVALID);
	CHECK_INT(try_put(BASE, 1, "one", NULL), RESULT_OK);
	m = split(CHILD, BYTES_NONE);
	CHECK_INT(m.result, RESULT_INVALID);
	CHECK(m.text.n > 0);
	fill();
	CHECK_INT(split(CHILD, BYTES_LIT("\0")).result, RESULT_INVALID);
	CHECK_INT(split(CHILD, BYTES_LIT("\x80")).result, RESULT_OK);
	CHECK_INT(split(CHILD + 1, BYTES_LIT("\x90")).result, RESULT_INVALID);    /* not its key any more */
	stop();
}

/* Whenever all nodes lose their power, each item is there afterwards, once, and the split is done or not. */
static unsigned keep_none(void *arg, uint64_t group, unsigned n)
{
	(void)arg, (void)group, (void)n;
	return 0;
}

static void all_down(void)
{
	for (uint32_t id = 1; id <= w.nodes; id++) {
		struct peer *p = up(id);

		node_free(p->n);
		p->n = NULL;
		fake_crash(&p->disk, 0);
		store_mem_crash(p->store, keep_none, NULL);
	}
	drop_packets(&w.way);
	for (uint32_t id = 1; id <= w.nodes; id++)
		boot(&w.peer[id - 1]);
}

TEST(a_power_cut_loses_nothing)
{
	for (unsigned turns = 0; turns < 40; turns++) {
		uint32_t first;

		start(3);
		first = version + 1;
		fill();
		send_split(leader(BASE), CHILD, BYTES_NONE);
		run(turns * STEP_US);
		all_down();
		leader(BASE);
		CHECK_INT(split(CHILD, BYTES_NONE).result, RESULT_OK);
		check_items(first);
		check_equal(BASE);
		check_equal(CHILD);
		all_down();
		check_items(first);
		stop();
	}
}

/* After the power cut the child waits for its rows again, and its log already has a chosen split. */
TEST(two_generations_of_splits_survive_a_power_cut)
{
	struct buf b = { 0 };

	start(3);
	fill();
	for (uint32_t id = 1; id <= w.nodes; id++)
		up(id)->n->trim_at = UINT64_MAX;         /* no checkpoints */
	CHECK_INT(split(CHILD, BYTES_NONE).result, RESULT_OK);
	msg_put_group_split(&b, &(struct msg_group_split){ 1, CHILD, CHILD + 1, BYTES_NONE }, MSG_VERSION);
	ask(leader(CHILD), MSG_group_split, &b);
	check_equal(CHILD + 1);
	all_down();
	CHECK(replica_find(up(1)->n, CHILD)->state.rows == ROWS_UNBORN);
	leader(CHILD + 1);
	check_equal(BASE);
	check_equal(CHILD);
	check_equal(CHILD + 1);
	CHECK_INT(replica_find(up(1)->n, BASE)->meta.rows + replica_find(up(1)->n, CHILD)->meta.rows +
		  replica_find(up(1)->n, CHILD + 1)->meta.rows, ITEMS);
	buf_fini(&b);
	stop();
}

TEST(a_replica_that_was_away_gets_both)
{
	uint32_t first;

	start(3);
	first = version + 1;
	fill();
	leader(BASE);
	node_down(3);
	CHECK_INT(split(CHILD, BYTES_NONE).result, RESULT_OK);
	boot(&w.peer[2]);
	check_items(first);
	check_equal(BASE);
	check_equal(CHILD);
	stop();
}

/* That is the state of a node whose old group got a snapshot before it applied the split. */
TEST(a_new_group_without_a_store_fetches_its_rows_after_a_restart)
{
	struct store store;
	uint32_t first;

	start(3);
	first = version + 1;
	fill();
	CHECK_INT(split(CHILD, BYTES_NONE).result, RESULT_OK);
	check_equal(CHILD);
	store = store_mem_store(up(3)->store);
	store.ops->checkpoint(store.ctx, BASE);
	store.ops->drop(store.ctx, CHILD);
	turn(up(3));
	node_down(3);
	boot(&w.peer[2]);
	CHECK(group_is_rowless(replica_find(up(3)->n, CHILD)));
	check_items(first);
	check_equal(CHILD);
	stop();
}

TEST(a_new_group_without_a_store_keeps_the_log_although_the_node_has_no_other_store)
{
	struct buf b = { 0 };
	struct store store;

	start(3);
	fill();
	CHECK_INT(split(CHILD, BYTES_NONE).result, RESULT_OK);
	check_equal(CHILD);
	store = store_mem_store(up(3)->store);
	log_trim_checkpoint(up(3)->n, replica_find(up(3)->n, BASE));
	run(20 * STEP_US);
	msg_put_group_drop(&b, &(struct msg_group_drop){ .epoch = 1, .group = BASE, .incarnation = 3 }, MSG_VERSION);
	ask(up(3), MSG_group_drop, &b);
	run(20 * STEP_US);
	CHECK(replica_find(up(3)->n, BASE) == NULL);
	store.ops->drop(store.ctx, CHILD);
	turn(up(3));
	node_down(3);
	boot(&w.peer[2]);
	CHECK(group_is_rowless(replica_find(up(3)->n, CHILD)));
	run(1000 * STEP_US);
	check_equal(CHILD);
	buf_fini(&b);
	stop();
}

static enum fate keep_snapshots(const struct packet *p)
{
	return p->type == MSG_snap_rows ? KEEP : DELIVER;
}

TEST(a_replica_without_rows_sees_a_split_and_then_gets_an_older_snapshot)
{
	struct buf b = { 0 };

	start(3);
	fill();
	CHECK_INT(split(CHILD, BYTES_NONE).result, RESULT_OK);
	check_equal(CHILD);
	node_down(3);
	CHECK(store_mem_damage(w.peer[2].store, CHILD));
	w.fate = keep_snapshots;
	boot(&w.peer[2]);
	run(100 * STEP_US);
	CHECK(!STAILQ_EMPTY(&w.kept));
	msg_put_group_split(&b, &(struct msg_group_split){ 1, CHILD, CHILD + 1, BYTES_NONE }, MSG_VERSION);
	ask(leader(CHILD), MSG_group_split, &b);
	run(20 * STEP_US);
	CHECK(group_is_rowless(replica_find(up(3)->n, CHILD)) && replica_find(up(3)->n, CHILD + 1) != NULL);
	w.fate = NULL;
	STAILQ_CONCAT(&w.way, &w.kept);
	check_equal(CHILD);
	check_equal(CHILD + 1);
	buf_fini(&b);
	stop();
}

TEST(the_only_replica_of_a_parent_gets_its_rows_from_a_log_with_a_split)
{
	start(1);
	fill();
	CHECK_INT(split(CHILD, BYTES_NONE).result, RESULT_OK);
	run(100 * STEP_US);
	for (uint64_t seed = 1; seed <= 8; seed++) {
		CHECK(store_mem_hole(up(1)->store, BASE, (struct hole){ .until = replica_find(up(1)->n, BASE)->high }, seed));
		run(100 * STEP_US);
		CHECK_INT(repair_count(up(1)->n) + store_mem_reads(up(1)->store)->wrong_mends, 0);
	}
	stop();
}

TEST(a_parent_without_rows_may_leave_and_its_child_fetches_rows_elsewhere)
{
	struct buf b = { 0 };
	struct msg_done m;

	start(3);
	fill();
	CHECK_INT(split(CHILD, BYTES_NONE).result, RESULT_OK);
	check_equal(CHILD);
	node_down(3);
	CHECK(store_mem_damage(w.peer[2].store, CHILD));
	w.fate = keep_snapshots;
	boot(&w.peer[2]);
	run(100 * STEP_US);
	msg_put_group_split(&b, &(struct msg_group_split){ 1, CHILD, CHILD + 1, BYTES_NONE }, MSG_VERSION);
	ask(leader(CHILD), MSG_group_split, &b);
	run(20 * STEP_US);
	CHECK(group_is_rowless(replica_find(up(3)->n, CHILD)) && replica_find(up(3)->n, CHILD + 1)->state.rows == ROWS_UNBORN);
	buf_clear(&b);
	msg_put_group_drop(&b, &(struct msg_group_drop){ .epoch = 1, .group = CHILD, .incarnation = 3 }, MSG_VERSION);
	ask(up(3), MSG_group_leave, &b);
	CHECK(w.type == MSG_done && msg_get_done(buf_view(&w.answer), &m, MSG_VERSION) && m.result == RESULT_OK);
	w.fate = NULL;
	run(1000 * STEP_US);
	check_equal(CHILD + 1);
	buf_fini(&b);
	stop();
}

/* What autoadmin sends when a member has no replica of the new group. */
static enum result create_child(struct peer *p, const struct group *like)
{
	struct buf config = { 0 }, b = { 0 };
	struct msg_done m;

	wire_config_to_entry(&config, &like->config, 0);
	msg_put_group_create(&b, &(struct msg_group_create){ .epoch = 1, .group = CHILD, .table = TABLE, .schema = 1, .low = like->low,
		.high = like->high, .incarnation = p->id, .config_slot = like->config.slot, .config = buf_view(&config) }, MSG_VERSION);
	ask(p, MSG_group_create, &b);
	CHECK(w.type == MSG_done && msg_get_done(buf_view(&w.answer), &m, MSG_VERSION));
	buf_fini(&config);
	buf_fini(&b);
	return (enum result)m.result;
}

/* Until it hears of the split, it has the rows of the new group among its own, and an empty replica would take their place. */
TEST(a_replica_that_was_away_makes_the_new_group_itself)
{
	uint32_t first;

	start(3);
	first = version + 1;
	fill();
	leader(BASE);
	node_down(3);
	CHECK_INT(split(CHILD, BYTES_NONE).result, RESULT_OK);
	boot(&w.peer[2]);
	CHECK_INT(create_child(&w.peer[2], replica_find(leader(CHILD)->n, CHILD)), RESULT_INVALID);
	check_items(first);
	check_equal(CHILD);
	CHECK_INT(split_parent(replica_find(w.peer[2].n, CHILD)), BASE);
	stop();
}

/* Node 3 returns when the others no longer have the entry of the split, so it gets a snapshot of the parent. */
static void miss_split(void)
{
	start(3);
	fill();
	node_down(3);
	CHECK_INT(split(CHILD, BYTES_NONE).result, RESULT_OK);
	run(200 * STEP_US);
	for (uint32_t id = 1; id <= 2; id++) {
		struct group *g = replica_find(up(id)->n, BASE);

		glog_trim(&g->log, g->meta.applied + 1);
		px_trimmed(&g->px, g->log.base);
	}
	boot(&w.peer[2]);
	for (unsigned i = 0; i < 2000 && replica_metrics(up(3)->n)->snapshots_got.v == 0; i++)
		run(STEP_US);
	CHECK_INT(replica_metrics(up(3)->n)->snapshots_got.v, 1);
}

TEST(a_node_that_missed_the_split_creates_the_child_and_completes_its_quorum)
{
	uint32_t first = version + 1;

	miss_split();
	node_down(1);
	check_items(first);
	boot(&w.peer[0]);
	run(2000000);
	check_equal(CHILD);
	stop();
}

TEST(a_crash_after_the_snapshot_does_not_lose_the_missed_child)
{
	for (unsigned steps = 0; steps < 4; steps++) {
		miss_split();
		run(steps * STEP_US);
		node_down(3);
		boot(&w.peer[2]);
		run(3000000);
		check_equal(CHILD);
		stop();
	}
}

TEST(another_snapshot_does_not_bring_back_a_missed_child_that_was_dropped)
{
	miss_split();
	run(2000000);
	drop_group(up(3)->n, replica_find(up(3)->n, CHILD));
	run(10 * STEP_US);
	node_down(3);
	CHECK(store_mem_damage(w.peer[2].store, BASE));
	boot(&w.peer[2]);
	run(3000000);
	CHECK_INT(replica_metrics(up(3)->n)->snapshots_got.v, 1);
	CHECK(replica_find(up(3)->n, CHILD) == NULL);
	stop();
}

/* The split is replayed, because the store has forgotten it, but the replica has left the node since. */
TEST(a_replica_that_has_left_does_not_come_back)
{
	struct peer *p;

	start(3);
	fill();
	CHECK_INT(split(CHILD, BYTES_NONE).result, RESULT_OK);
	run(10 * STEP_US);
	p = up(leader(CHILD)->id % 3 + 1);
	drop_leave(p->n, replica_find(p->n, CHILD));
	turn(p);
	run(10 * STEP_US);
	node_free(p->n);
	fake_crash(&p->disk, 0);
	store_mem_crash(p->store, keep_none, NULL);
	boot(p);
	run(400 * STEP_US);
	CHECK(replica_find(p->n, CHILD) == NULL);
	CHECK(replica_find(p->n, BASE) != NULL);
	stop();
}

/* A scan of somebody who does not know of the split must not skip what has left. */
TEST(a_scan_that_goes_too_far_is_refused)
{
	static const uint64_t groups[] = { BASE, BASE, CHILD };
	struct buf b = { 0 }, high = { 0 };
	struct msg_partition p;
	uint32_t count = 0;
	struct msg_page m;

	start(3);
	fill();
	CHECK_INT(split(CHILD, BYTES_NONE).result, RESULT_OK);
	for (unsigned i = 0; i < 3; i++) {
		buf_clear(&b);
		msg_put_scan(&b, &(struct msg_scan){ .group = groups[i], .table = TABLE, .schema = 1, .consistent = 1,
						     .to = i == 1 ? buf_view(&high) : BYTES_NONE }, MSG_VERSION);
		ask(leader(groups[i]), MSG_scan, &b);
		CHECK(msg_get_page(buf_view(&w.answer), &m, MSG_VERSION));
		CHECK_INT(m.result, i == 0 ? RESULT_NOT_LEADER : RESULT_OK);
		count += m.count;
		if (i > 0)
			continue;
		CHECK(msg_get_partition(m.partition, &p, MSG_VERSION));
		CHECK_INT(p.group, CHILD);
		buf_bytes(&high, p.low);
	}
	CHECK_INT(count, ITEMS);
	buf_fini(&b);
	buf_fini(&high);
	stop();
}

/* --- global indexes ------------------------------------------------------------------------------------------------ */

static const struct index_def by_a = { 1, "a", "ALL", "ACTIVE", 20 };

/* Every item has one row in the index, under its newest value, and each group has only its own keys. */
static void check_index(const uint64_t *groups, size_t n)
{
	unsigned rows = 0;

	run(100 * STEP_US);
	for (size_t i = 0; i < n; i++) {
		struct pairs *have = mem_new(sizeof *have);
		struct peer *p = leader(groups[i]);

		held(groups[i], have);
		rows += (unsigned)have->n;
		for (size_t k = 0; k < have->n; k++) {
			struct value v;

			CHECK(group_in_range(replica_find(p->n, groups[i]), have->v[k].key));
			CHECK(item_get(have->v[k].row, BYTES_LIT("a"), &v) && strtoul((const char *)v.body.p, NULL, 10) > version - ITEMS);
		}
		drop_pairs(have);
	}
	CHECK_INT(rows, ITEMS);
}

static void change_all(void)
{
	for (unsigned i = 0; i < ITEMS; i++) {
		struct msg_partition p;
		char value[16];

		snprintf(value, sizeof value, "%u", ++version);
		if (try_put(BASE, i, value, &p) != RESULT_OK)
			CHECK_INT(try_put(CHILD, i, value, NULL), RESULT_OK);
	}
}

TEST(global_indexes_follow_both_groups)
{
	const uint64_t groups[] = { 20, 21 };

	start(3);
	create_index(&by_a, 1, 2);
	set_indexes(1, &by_a, 1);
	fill();
	CHECK_INT(split(CHILD, BYTES_NONE).result, RESULT_OK);
	CHECK_INT(indexes_of(leader(CHILD)->n, replica_find(leader(CHILD)->n, CHILD))->n, 1);
	check_index(groups, 2);
	change_all();
	check_index(groups, 2);
	stop();
}

static void settle_both(void)
{
	for (unsigned i = 0; i < 2000 && own_rows(BASE, SYSTEM_ROW_OUTBOX, false) + own_rows(CHILD, SYSTEM_ROW_OUTBOX, false) > 0; i++)
		run(STEP_US);
	CHECK_INT(own_rows(BASE, SYSTEM_ROW_OUTBOX, false) + own_rows(CHILD, SYSTEM_ROW_OUTBOX, false), 0);
}

/* An index that was away gets what both groups have changed of an item in the order in which it was. */
TEST(global_indexes_hear_first_what_came_first)
{
	const uint64_t groups[] = { 20, 21 };

	start(3);
	create_index(&by_a, 1, 2);
	set_indexes(1, &by_a, 1);
	fill();
	settle();
	node_down(2);
	change_all();
	CHECK_INT(split(CHILD, BYTES_NONE).result, RESULT_OK);
	CHECK(lag() > 0);
	change_all();
	boot(&w.peer[1]);
	settle_both();
	check_index(groups, 2);
	node_down(1);
	change_all();
	boot(&w.peer[0]);
	settle_both();
	check_index(groups, 2);
	stop();
}

TEST(a_group_of_a_global_index_can_be_split)
{
	const uint64_t groups[] = { 20, 21, 50 };
	struct msg_group_parted m = { .result = RESULT_NOT_READY };
	struct buf b = { 0 };

	start(3);
	create_index(&by_a, 1, 2);
	set_indexes(1, &by_a, 1);
	fill();
	settle();
	msg_put_group_split(&b, &(struct msg_group_split){ 1, 20, 50, BYTES_NONE }, MSG_VERSION);
	ask(leader(20), MSG_group_split, &b);
	CHECK(w.type == MSG_group_parted && msg_get_group_parted(buf_view(&w.answer), &m, MSG_VERSION));
	CHECK_INT(m.result, RESULT_OK);
	check_index(groups, 3);
	fill();
	settle();
	check_index(groups, 3);
	buf_fini(&b);
	stop();
}

TEST(a_paused_replica_that_missed_the_split_discards_only_what_both_groups_have)
{
	start(3);
	fill();
	w.peer[2].room = MSG_ROOM_FOR_NOTHING;
	fill();
	CHECK_INT(split(CHILD, HALF).result, RESULT_OK);
	run(20000000);
	CHECK(!group_is_rowless(replica_find(up(3)->n, BASE))); /* nothing was deleted */
	for (uint32_t id = 1; id <= 2; id++)
		CHECK(store_mem_hole(up(id)->store, CHILD, (struct hole){ .from = HALF }, 1));
	run(3000000);
	for (unsigned i = 0; i < ITEMS; i++)
		try_put(BASE, i, NULL, NULL);
	run(20000000);
	CHECK(!group_is_rowless(replica_find(up(3)->n, BASE)));
	stop();
}

CHECK_MAIN(X(a_paused_replica_that_missed_the_split_discards_only_what_both_groups_have)
X(global_indexes_follow_both_groups) X(global_indexes_hear_first_what_came_first)
	X(a_group_of_a_global_index_can_be_split)
	X(a_new_group_gets_half_of_the_items) X(whoever_asks_again_gets_the_same_answer) X(a_request_learns_who_has_the_key)
	X(what_cannot_be_split_is_refused) X(a_power_cut_loses_nothing) X(a_replica_that_was_away_gets_both)
	X(a_replica_that_was_away_makes_the_new_group_itself) X(a_new_group_without_a_store_fetches_its_rows_after_a_restart)
	X(a_replica_without_rows_sees_a_split_and_then_gets_an_older_snapshot)
	X(two_generations_of_splits_survive_a_power_cut) X(the_only_replica_of_a_parent_gets_its_rows_from_a_log_with_a_split)
	X(a_parent_without_rows_may_leave_and_its_child_fetches_rows_elsewhere)
	X(a_replica_that_has_left_does_not_come_back)
X(a_node_that_missed_the_split_creates_the_child_and_completes_its_quorum)
X(a_crash_after_the_snapshot_does_not_lose_the_missed_child)
X(another_snapshot_does_not_bring_back_a_missed_child_that_was_dropped) X(a_scan_that_goes_too_far_is_refused)
           X(a_new_group_without_a_store_keeps_the_log_although_the_node_has_no_other_store))
