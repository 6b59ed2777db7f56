/* global_read: what a global group hands out to peers, and what its clients and the readers of its stream see of that. */
#include "t/unit/ddb-node/service/global/global_world.h"

#include "cmd/ddb-node/replica/change_log/change_log_witness.h"
#include "cmd/ddb-node/store/change_log_id.h"
#include "golden.h"

#define DAY_US 86400000000u

static bool is_row(const struct msg_global_row *row, const char *name, const char *value, uint32_t region)
{
	return bytes_eq(row->key, key_of(name)) && strcmp(value_of(row->item), value) == 0 && row->region == region &&
	       row->written >= row->time;
}

static bool has_row(const struct page *p, const char *name, const char *value, uint32_t region)
{
	for (size_t i = 0; i < p->n; i++)
		if (is_row(&p->row[i], name, value, region))
			return true;
	return false;
}

/* Two of the five writes of clients change nothing. */
static void write_some(void)
{
	put("x", "one", NULL);
	put("x", "one", NULL);
	replicate("y", "theirs", 100, THERE);
	put("missing", NULL, NULL);
	put("x", "two", NULL);
	put("y", NULL, NULL);
}

static void check_some(const struct page *p)
{
	CHECK(p->result == RESULT_OK && p->n == 5);
	CHECK(is_row(&p->row[0], "x", "one", HERE) && is_row(&p->row[1], "x", "one", HERE) && is_row(&p->row[2], "missing", "-", HERE));
	CHECK(is_row(&p->row[3], "x", "two", HERE) && is_row(&p->row[4], "y", "-", HERE));
	for (size_t i = 1; i < p->n; i++)
		CHECK(p->row[i].time > p->row[i - 1].time && p->row[i].written == p->row[i].time);
}

/* --- changes ------------------------------------------------------------------------------------------------------ */

TEST(peers_get_all_writes_of_this_region_and_streams_all_changes)
{
	struct msg_global_changes from;
	const struct page *p;

	start_global(1);
	from = newest();
	write_some();
	p = changes(from);
	check_some(p);
	CHECK(!p->m.more && p->m.next_time == seen("y").time && p->m.next_n == UINT16_MAX);
	CHECK_INT(changes(position_after(p))->n, 0);
	CHECK_STR(stream(), "iimr");
	stop();
}

TEST(the_limit_of_a_stream_counts_only_what_it_shows)
{
	struct msg_changes q = { .limit = 2 };

	start_global(1);
	write_some();
	run(4 * STEP_US);
	CHECK_STR(read_stream(up(1), &q), "ii+");
	CHECK_STR(read_stream(up(1), &q), "mr");
	CHECK_STR(read_stream(up(1), &q), "");
	stop();
}

TEST(a_page_may_end_within_an_entry)
{
	struct msg_global_changes from;
	const struct page *p;
	char name[16];

	start_global(1);
	from = newest();
	delete_many(3);
	for (unsigned i = 0; i < 3; i++) {
		from.bytes_max = 1;
		p = changes(from);
		snprintf(name, sizeof name, "d%u", i);
		CHECK(p->n == 1 && is_row(&p->row[0], name, "-", HERE) && p->m.more == (i < 2));
		CHECK_INT(p->m.next_n, i < 2 ? i + 1 : UINT16_MAX);
		from = position_after(p);
	}
	stop();
}

TEST(many_records_for_others_end_a_page_with_progress)
{
	struct msg_changes q = { 0 };
	struct msg_global_changes from;
	const struct page *p;
	char name[16];

	start_global(1);
	delete_many(5000);
	from = newest();
	for (unsigned i = 0; i < 8; i++) {
		snprintf(name, sizeof name, "k%u", i);
		add_large_row(name, "theirs", 100, THERE, 300u << 10);
		write_rows();
	}
	put("x", "ours", NULL);
	p = changes(from);
	CHECK(p->n == 0 && p->m.more && p->m.next_time > from.after_time);
	p = changes(position_after(p));
	CHECK(p->n == 1 && !p->m.more);
	CHECK_STR(read_stream(up(1), &q), "+");
	CHECK_STR(read_stream(up(1), &q), "iii+");
	stop();
}

TEST(the_newest_position_is_good_at_once_on_all_replicas)
{
	struct msg_global_changes from;

	start_plain(3);
	w.opt.replica.apply_delay_us = 100000;
	restart_all();
	put("before", "one", NULL);
	send_definition(HERE, NULL);
	CHECK_INT(await_result(), RESULT_OK);
	from = newest();
	write_some();
	run(SECOND_US);
	for (uint32_t id = 1; id <= 3; id++)
		check_some(ask_changes(up(id), PLAIN_ASK, from));
	from.after_time--;
	CHECK_INT(changes(from)->result, RESULT_TRIMMED);
	stop();
}

static enum fate cut_off_3(const struct packet *p)
{
	return p->from == 3 || p->to == 3 ? LOSE : DELIVER;
}

TEST(a_stale_replica_never_says_that_there_is_no_more)
{
	struct msg_global_changes from;
	const struct page *p;

	start_global(3);
	from = newest();
	write_some();
	run(SECOND_US);
	w.fate = cut_off_3;
	run(2 * SECOND_US);
	p = ask_changes(up(3), PLAIN_ASK, from);
	check_some(p);
	CHECK(p->m.more);
	CHECK_INT(ask_changes(up(3), PLAIN_ASK, position_after(p))->result, RESULT_BEHIND);
	CHECK_INT(ask_changes(up(3), PLAIN_ASK, (struct msg_global_changes){ .after_time = UINT64_MAX })->result, RESULT_NOT_LEADER);
	stop();
}

TEST(only_a_reader_that_has_missed_changes_is_trimmed)
{
	struct msg_global_changes before, after;

	start_global(1);
	before = newest();
	write_some();
	after = position_after(changes(before));
	w.wall_off += 2 * DAY_US;
	run(11 * SECOND_US);
	CHECK_INT(changes(before)->result, RESULT_TRIMMED);
	write_some();
	check_some(changes(after));
	stop();
}

/* TRIMMED makes the peer's relay compare the table.  A witness from before the gap would look like another history. */
TEST(a_peer_gets_the_changes_around_a_gap_and_is_told_of_it)
{
	struct msg_global_changes from;
	struct system_key key, end;
	const struct page *p;
	uint64_t lost, segment;

	start_global(1);
	from = newest();
	put("a", "before", NULL);
	put("b", "lost", NULL);
	put("c", "after", NULL);
	run(4 * STEP_US);
	lost = seen("b").time;
	key = change_log_key(lost, 0);
	end = change_log_key(lost + 1, 0);
	segment = change_log_id(BASE, led(BASE)->change_log.v[0].number);
	glog_trim(&led(BASE)->log, 2);
	px_trimmed(&led(BASE)->px, 2);
	for (unsigned seed = 1; seed <= 20; seed++) /* each takes the record with a probability of one half */
		store_mem_hole(up(1)->store, segment, (struct hole){ system_row_view(&key), system_row_view(&end) }, seed);
	run(SECOND_US);
	p = changes(from);
	CHECK(p->n == 1 && p->m.more && has_row(p, "a", "before", HERE));
	CHECK_INT(changes(position_after(p))->result, RESULT_TRIMMED);
	CHECK_INT(change_log_witness_at(up(1)->n, led(BASE), lost, UINT16_MAX).time, 0);
	p = changes((struct msg_global_changes){ .after_time = lost, .after_n = UINT16_MAX });
	CHECK(p->n == 1 && has_row(p, "c", "after", HERE));
	stop();
}

static enum fate lose_change_log(const struct packet *p)
{
	return p->type == MSG_history_part ? LOSE : DELIVER;
}

TEST(a_healed_replica_gets_tombstones_and_all_records)
{
	struct msg_global_changes from;
	uint64_t segment;

	start_plain(3);
	w.opt.replica.trim_bytes = 0;
	w.opt.replica.archive_us = 0;
	w.opt.replica.snapshot_bytes = 100;
	restart_all();
	define(HERE, NULL);
	from = newest();
	write_some();
	run(5 * SECOND_US);
	segment = change_log_id(BASE, replica_find(up(3)->n, BASE)->change_log.v[0].number);
	node_down(3);
	CHECK(store_mem_damage(w.peer[2].store, BASE) && store_mem_damage(w.peer[2].store, segment));
	w.fate = lose_change_log;
	boot(&w.peer[2]);
	run(3 * SECOND_US);
	CHECK(replica_metrics(up(3)->n)->snapshots_got.v > 0);
	CHECK(is_version(seen_at(up(3), BASE, "y").version, seen("y").time, HERE, true));
	CHECK_INT(ask_changes(up(3), PLAIN_ASK, from)->result, RESULT_NOT_READY);
	w.fate = NULL;
	run(5 * SECOND_US);
	check_some(ask_changes(up(3), PLAIN_ASK, from));
	CHECK_STR(read_stream(up(3), &(struct msg_changes){ 0 }), "iimr");
	stop();
}

TEST(the_parent_has_the_changes_before_a_split_and_the_child_those_after)
{
	struct msg_global_ask child = ASK_CHILD;
	struct msg_global_changes from;
	struct buf ops = { 0 }, body = { 0 };
	const struct page *p;

	start_global(3);
	from = newest();
	put(name_in(true, 0), "before", NULL);
	child.born = split_in_half();
	add_item(&ops, name_in(true, 0), "after", NULL, 0);
	msg_put_write(&body, &(struct msg_write){ CHILD, TABLE, 1, buf_view(&ops), 0, 0 }, MSG_VERSION);
	send_request(leader(CHILD), MSG_write, &body);
	CHECK_INT(await_result(), RESULT_OK);
	p = changes(from);
	CHECK(p->n == 1 && is_row(&p->row[0], name_in(true, 0), "before", HERE));
	CHECK(told_of_split());
	p = ask_changes(NULL, child, from);
	CHECK(p->n == 1 && is_row(&p->row[0], name_in(true, 0), "after", HERE));
	CHECK_INT(ask_changes(NULL, ASK_CHILD, from)->result, RESULT_TRIMMED);
	CHECK_INT(ask_changes(NULL, (struct msg_global_ask){ .key = HALF }, from)->result, RESULT_NO_GROUP);
	buf_fini(&ops);
	stop();
}

/* --- scans -------------------------------------------------------------------------------------------------------- */

TEST(a_scan_has_committed_items_and_tombstones_with_their_versions)
{
	const struct page *p;

	start_plain(1);
	put("old", "plain", NULL);
	define(HERE, NULL);
	write_some();
	replicate("z", "theirs", 100, THERE);
	prepare("x", "uncommitted");
	prepare("y", "uncommitted");
	prepare("new", "uncommitted");
	p = scan_all();
	CHECK(p->n == 5 && !p->m.more && has_row(p, "old", "plain", 0) && has_row(p, "x", "two", HERE) && has_row(p, "y", "-", HERE));
	CHECK(has_row(p, "missing", "-", HERE) && has_row(p, "z", "theirs", THERE));
	p = scan(PLAIN_ASK, (struct msg_global_scan){ .origin = THERE });
	CHECK(p->n == 3 && has_row(p, "z", "theirs", THERE));
	p = scan(PLAIN_ASK, (struct msg_global_scan){ .since = 100 });
	CHECK(p->n == 3 && has_row(p, "x", "two", HERE));
	CHECK_INT(scan(PLAIN_ASK, (struct msg_global_scan){ .since = UINT64_MAX })->n, 2);
	stop();
}

TEST(a_scan_goes_in_pages_and_stays_in_its_range)
{
	struct buf from = { 0 };
	unsigned pages = 0, rows = 0;
	const struct page *p;

	start_global(1);
	for (unsigned i = 0; i < 6; i++)
		put(name_in(i % 2, i), "one", NULL);
	do { /* rows that do not pass count, too */
		p = scan((struct msg_global_ask){ .key = buf_view(&from) }, (struct msg_global_scan){ .origin = THERE, .bytes_max = 1 });
		buf_clear(&from);
		buf_bytes(&from, p->m.next_key);
		rows += (unsigned)p->n;
	} while (++pages < 10 && p->m.more);
	CHECK(pages == 6 && rows == 0);
	CHECK_INT(scan(PLAIN_ASK, (struct msg_global_scan){ .to = HALF })->n, 3);
	split_in_half();
	CHECK_INT(scan_all()->n, 3);
	CHECK_INT(scan(ASK_CHILD, (struct msg_global_scan){ 0 })->n, 3);
	buf_fini(&from);
	stop();
}

/* --- clients ------------------------------------------------------------------------------------------------------ */

TEST(clients_see_no_tombstones_and_their_scan_pauses_among_many)
{
	struct buf body = { 0 }, from = { 0 };
	unsigned pages = 0, items = 0;
	struct msg_page page;
	struct msg_got got;

	start_global(1);
	put("x", "one", NULL);
	delete_many(5000);
	msg_put_get(&body, &(struct msg_get){ .group = BASE, .table = TABLE, .schema = 1, .key = key_of("d1") }, MSG_VERSION);
	send_request(up(1), MSG_get, &body);
	CHECK(await_result() == RESULT_OK && msg_get_got(buf_view(&w.answer), &got, MSG_VERSION) && !got.found);
	do {
		msg_put_scan(&body, &(struct msg_scan){ .group = BASE, .table = TABLE, .schema = 1, .from = buf_view(&from) }, MSG_VERSION);
		send_request(up(1), MSG_scan, &body);
		assert(await_result() == RESULT_OK && msg_get_page(buf_view(&w.answer), &page, MSG_VERSION));
		items += page.scanned;
		buf_clear(&from);
		buf_bytes(&from, page.paused);
	} while (++pages < 10 && from.n > 0);
	CHECK(pages == 2 && items == 1 && group_stored(led(BASE))->rows == 1);
	buf_fini(&from);
	stop();
}

/* --- formats ------------------------------------------------------------------------------------------------------ */

/* unlinked: without the slot in the header, where a change record now names the one before it. */
static void put_stored(struct buf *text, const char *name, uint64_t space, bool system, bool unlinked)
{
	const struct store *s = &up(1)->n->store;
	struct store_cursor *c = s->ops->seek(s->ctx, space, BYTES_NONE, BYTES_NONE, false);
	struct bytes key, row;
	uint64_t of;

	while (s->ops->next(c, &key, &row))
		if (system_row_is(key) == system && system_row_kind(key, &of) != SYSTEM_ROW_INDEXES) {
			struct buf copy = { 0 };

			buf_set(&copy, row);
			if (unlinked)
				store_u64(copy.p + 10, 0);
			buf_fmt(text, "%s ", name);
			buf_hex(text, key);
			golden_line(text, "", buf_view(&copy));
			buf_fini(&copy);
		}
	s->ops->close(c);
}

TEST(stored_rows_and_records_are_golden)
{
	struct buf text = { 0 };
	uint64_t slot;

	start_plain(1);
	group_advance(up(1)->n, led(BASE), WALL_US + 60 * SECOND_US, &slot); /* so the times do not depend on how long steps take */
	define(HERE, NULL);
	write_some();
	advance(0, 1000);
	prepare("missing", "locked");
	run(4 * STEP_US);
	put_stored(&text, "row", BASE, false, false);
	put_stored(&text, "horizon", BASE, true, false);
	put_stored(&text, "record", change_log_id(BASE, led(BASE)->change_log.v[0].number), true, true);
	CHECK(golden_same("t/golden/global_rows-v1.txt", &text));
	buf_clear(&text);
	put_stored(&text, "record", change_log_id(BASE, led(BASE)->change_log.v[0].number), true, false);
	CHECK(golden_same("t/golden/change_links-v11.txt", &text));
	buf_fini(&text);
	stop();
}

CHECK_MAIN(X(peers_get_all_writes_of_this_region_and_streams_all_changes)
           X(the_limit_of_a_stream_counts_only_what_it_shows) X(a_page_may_end_within_an_entry)
           X(many_records_for_others_end_a_page_with_progress) X(the_newest_position_is_good_at_once_on_all_replicas)
           X(a_stale_replica_never_says_that_there_is_no_more) X(only_a_reader_that_has_missed_changes_is_trimmed)
           X(a_peer_gets_the_changes_around_a_gap_and_is_told_of_it)
           X(a_healed_replica_gets_tombstones_and_all_records)
           X(the_parent_has_the_changes_before_a_split_and_the_child_those_after)
           X(a_scan_has_committed_items_and_tombstones_with_their_versions)
           X(a_scan_goes_in_pages_and_stays_in_its_range) X(clients_see_no_tombstones_and_their_scan_pauses_among_many)
           X(stored_rows_and_records_are_golden))
