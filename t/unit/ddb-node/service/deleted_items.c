/*
 * Every reader does bounded work among deleted items, and goes on where it stopped.  The store in memory comes back with each of its
 * tombstones, so one of them counts for STORE_STEP_TOMBSTONES.
 */
#include "cmd/ddb-node/service/index/index_stream_impl.h"
#include "t/unit/ddb-node/service/index/index_world.h"

#define ITEMS 1500
#define LEFT 3

static struct group *lead(void)
{
	return replica_find(leader(BASE)->n, BASE);
}

static void write_items(unsigned from, unsigned to, const char *value)
{
	while (from < to) {
		struct buf ops = { 0 };
		char key[16];

		for (unsigned i = 0; i < 25 && from < to; i++) {
			snprintf(key, sizeof key, "k%u", from++);
			add_item(&ops, key, value, NULL, 0);
		}
		send_ops(&ops);
		CHECK_INT(answered(), RESULT_OK);
	}
}

static void start_emptied(unsigned nodes, unsigned members, unsigned left)
{
	start_with(nodes, members);
	write_items(0, ITEMS, "a");
	write_items(left, ITEMS, NULL);
	run(100000);
}

static struct bytes ask(unsigned type, struct buf *body)
{
	struct peer *p = leader(BASE);

	w.type = 0;
	node_request(p->n, 1, 1, type, buf_view(body), w.now);
	turn(p);
	for (unsigned i = 0; i < 200 && w.type == 0; i++)
		run(STEP_US);
	buf_fini(body);
	return buf_view(&w.answer);
}

static struct msg_page page(struct msg_scan s, unsigned version)
{
	struct msg_page m = { .result = RESULT_UNKNOWN };
	struct buf b = { 0 };

	s.group = BASE, s.table = TABLE, s.schema = 1, s.consistent = 1;
	s.no_pause = version == MSG_VERSION_MIN;
	msg_put_scan(&b, &s, MSG_VERSION);
	CHECK(msg_get_page(ask(MSG_scan, &b), &m, MSG_VERSION) && m.result == RESULT_OK);
	return m;
}

/* Returns the number of pages.  A request of the first version must get along without `paused`. */
static unsigned scan_all(bool reverse, unsigned version, unsigned items)
{
	struct buf from = { 0 };
	unsigned pages = 0;

	do {
		struct msg_page m = page((struct msg_scan){ .reverse = reverse, .from = buf_view(&from), .from_exclusive = 1 }, version);

		CHECK(version == MSG_VERSION_MIN ? m.paused.n == 0 : !m.more);
		buf_set(&from, m.more ? m.last_key : m.paused);
		items -= m.count;
		pages++;
	} while (from.n > 0);
	CHECK_INT(items, 0);
	buf_fini(&from);
	return pages;
}

TEST(a_scan_pauses_among_the_tombstones_of_the_store)
{
	start_emptied(1, 1, LEFT);
	CHECK_INT(scan_all(false, MSG_VERSION, LEFT), 6);
	CHECK_INT(scan_all(true, MSG_VERSION, LEFT), 6);
	CHECK_INT(scan_all(false, MSG_VERSION_MIN, LEFT), 6);
	CHECK_INT(service_metrics(leader(BASE)->n)->pauses.v, 15);
	stop();
}

TEST(a_page_that_has_reached_its_limit_passes_no_tombstones)
{
	struct msg_page m;

	start_emptied(1, 1, 100);
	m = page((struct msg_scan){ .limit = 3 }, MSG_VERSION);
	CHECK(m.count == 3 && m.more && m.paused.n == 0 && m.last_key.n > 0);
	stop();
}

TEST(a_scan_pauses_among_the_deletes_of_the_overlay_and_has_them_applied)
{
	struct msg_page m;

	start(1);
	write_items(0, 5000, "a");
	run(100000);
	leader(BASE)->n->opt.apply_delay_us = UINT64_MAX / 2;
	leader(BASE)->n->opt.apply_rows = leader(BASE)->n->opt.apply_bytes = UINT32_MAX;
	write_items(0, 5000, NULL);
	CHECK_INT(group_stored(lead())->rows, 5000);
	m = page((struct msg_scan){ .limit = 1 }, MSG_VERSION);
	CHECK(m.count == 0 && !m.more && m.paused.n > 0);
	run(100000);
	CHECK_INT(group_stored(lead())->rows, 0);
	stop();
}

TEST(digests_come_in_parts)
{
	struct msg_barrier_done done = { .result = RESULT_UNKNOWN };
	struct buf b = { 0 }, from = { 0 };
	unsigned parts = 0, rows = 0;

	start_emptied(1, 1, LEFT);
	msg_put_barrier(&b, &(struct msg_barrier){ BASE, TABLE }, MSG_VERSION);
	CHECK(msg_get_barrier_done(ask(MSG_barrier, &b), &done, MSG_VERSION) && done.result == RESULT_OK);
	run(100000);
	do {
		struct msg_sums_part m = { .result = RESULT_UNKNOWN };
		struct buf q = { 0 };
		struct bytes row;

		msg_put_sums_read(&q, &(struct msg_sums_read){ .group = BASE, .table = TABLE, .slot = done.slot, .from = buf_view(&from),
							       .rows = DIGEST_WHOLE_ROWS }, MSG_VERSION);
		CHECK(msg_get_sums_part(ask(MSG_sums_read, &q), &m, MSG_VERSION) && m.result == RESULT_OK);
		while (msg_list_next(&m.rows, &row))
			rows++;
		buf_set(&from, m.next);
		parts++;
	} while (from.n > 0);
	CHECK_INT(parts, ITEMS / 250);
	CHECK_INT(rows, LEFT);
	buf_fini(&from);
	stop();
}

static enum fate keep_snapshots(const struct packet *p)
{
	return p->type == MSG_snap_rows ? KEEP : DELIVER;
}

TEST(a_chunk_of_a_snapshot_may_have_no_rows)
{
	struct msg_snap_rows m = { .done = 1 };
	struct peer *from;

	start_emptied(4, 3, 0);
	from = leader(BASE);
	w.fate = keep_snapshots;
	snap_send_offer(from->n, lead(), 4);
	for (unsigned i = 0; i < 100 && STAILQ_EMPTY(&w.kept); i++)
		run(STEP_US);
	CHECK(!STAILQ_EMPTY(&w.kept) &&
	      msg_get_snap_rows((struct bytes){ STAILQ_FIRST(&w.kept)->body, STAILQ_FIRST(&w.kept)->n }, &m, MSG_VERSION));
	CHECK(!m.done && m.rows.n == 0);
	stop();
}

static enum result split(void)
{
	struct msg_group_parted m = { .result = RESULT_UNKNOWN };
	struct buf b = { 0 };

	msg_put_group_split(&b, &(struct msg_group_split){ 1, BASE, BASE + 1, BYTES_NONE }, MSG_VERSION);
	CHECK(msg_get_group_parted(ask(MSG_group_split, &b), &m, MSG_VERSION));
	return (enum result)m.result;
}

/* A checkpoint takes the tombstones out of the store in memory. */
TEST(a_split_waits_while_tombstones_hide_the_items)
{
	struct store store;

	start_emptied(1, 1, 0);
	CHECK_INT(split(), RESULT_NOT_READY);
	store = store_mem_store(leader(BASE)->store);
	store.ops->checkpoint(store.ctx, BASE);
	run(100000);
	CHECK_INT(split(), RESULT_INVALID);
	stop();
}

TEST(a_new_leader_passes_the_deleted_rows_of_the_outbox_in_slices)
{
	static const struct index_def by_a = { 1, "a", "ALL", "ACTIVE", 21 };
	unsigned slices = 0;
	uint64_t done = 0;
	char key[16];
	size_t rows;

	start(3);
	create_index(&by_a, 2, 3);
	set_indexes(1, &by_a, 1);
	for (unsigned i = 0; i < 2500; i++) {
		snprintf(key, sizeof key, "k%u", i % 10);
		send_put(key, i % 20 < 10 ? "x" : "y", NULL, 0);
		if (i % 50 == 49)
			CHECK_INT(answered(), RESULT_OK);
	}
	settle();
	run(100000);
	/* As if it had just been elected. */
	service_group(lead())->stream->ballot = 0;
	for (bool some = true; some && slices < 10; slices++) {
		const struct index_stream *f = service_group(lead())->stream;

		index_stream_run(leader(BASE)->n, lead());
		CHECK(f->done > done);
		done = f->done;
		some = f->some;
	}
	CHECK_INT(slices, 3);
	put("k0", "z", NULL);
	settle();
	CHECK(is_same(&by_a, &rows) && rows == 10);
	stop();
}

CHECK_MAIN(X(a_scan_pauses_among_the_tombstones_of_the_store) X(a_page_that_has_reached_its_limit_passes_no_tombstones)
	X(a_scan_pauses_among_the_deletes_of_the_overlay_and_has_them_applied) X(digests_come_in_parts)
	X(a_chunk_of_a_snapshot_may_have_no_rows) X(a_split_waits_while_tombstones_hide_the_items)
	X(a_new_leader_passes_the_deleted_rows_of_the_outbox_in_slices))
