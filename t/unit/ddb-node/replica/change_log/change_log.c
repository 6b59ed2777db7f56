/* history: what readers of a stream get, after everything that may happen to a node. */
#include "t/unit/ddb-node/replica/change_log/stream_world.h"

#include "proto/msg_compat.h"

/* Of the last answer. */
static unsigned result_for_earlier_router(void)
{
	struct msg_changes_page m = { 0 };
	struct buf b = { 0 };

	msg_compat_down(MSG_changes_page, buf_view(&w.answer), MSG_VERSION_HISTORY - 1, &b);
	CHECK(msg_get_changes_page(buf_view(&b), &m, MSG_VERSION_HISTORY - 1));
	buf_fini(&b);
	return m.result;
}

static void check_change(const struct msg_change *c, enum msg_change_kind kind, const char *old, const char *new)
{
	CHECK_INT(c->kind, kind);
	CHECK_STR(text_of(c->old), old);
	CHECK_STR(text_of(c->new), new);
}

/* The changes of put_numbers(0, to), from `from` on, each once and in order. */
static void check_numbers(const struct read *r, unsigned from, unsigned to)
{
	CHECK_INT(r->n, to - from);
	for (unsigned i = 0; i < r->n && i < to - from; i++) {
		char old[16], new[16];

		snprintf(new, sizeof new, "%u", from + i);
		snprintf(old, sizeof old, "%u", from + i - 5);
		check_change(&r->v[i], from + i < 5 ? MSG_CHANGE_INSERT : MSG_CHANGE_MODIFY, from + i < 5 ? "-" : old, new);
		CHECK(i == 0 || r->v[i].time > r->v[i - 1].time);
	}
}

TEST(a_change_has_the_item_before_and_after)
{
	struct read *r;

	start(1);
	put("x", "before", NULL);
	set_stream(1, LABEL, false);
	put("x", "one", NULL);
	put("y", "two", NULL);
	put("x", NULL, NULL);
	run(20 * STEP_US);
	r = all(1, LABEL);
	CHECK_INT(r->n, 3);
	check_change(&r->v[0], MSG_CHANGE_MODIFY, "before", "one");
	check_change(&r->v[1], MSG_CHANGE_INSERT, "-", "two");
	check_change(&r->v[2], MSG_CHANGE_REMOVE, "one", "-");
	CHECK(!r->page.more && !r->page.ended && r->page.next_time >= r->v[2].time && r->page.oldest_time < r->v[0].time);
	stop();
}

TEST(what_changes_nothing_leaves_no_record)
{
	start(1);
	set_stream(1, LABEL, false);
	put("x", "one", NULL);
	put("x", "one", NULL);
	put("z", NULL, NULL);
	run(20 * STEP_US);
	CHECK_INT(all(1, LABEL)->n, 1);
	stop();
}

/* All in one batch: the old image of a change is the new one of the change before. */
TEST(changes_of_one_item_follow_each_other)
{
	start(1);
	w.opt.replica.apply_delay_us = 1000000;
	node_down(1);
	boot(&w.peer[0]);
	set_stream(1, LABEL, false);
	run(2000000);
	put_numbers(0, 20);
	run(2000000);
	check_numbers(all(1, LABEL), 0, 20);
	stop();
}

TEST(pages_continue_where_the_last_one_ended)
{
	struct msg_changes q = { .group = BASE, .table = TABLE, .stream = LABEL, .limit = 3 };
	unsigned seen = 0;
	struct read *r;

	start(1);
	set_stream(1, LABEL, false);
	put_numbers(0, 10);
	run(20 * STEP_US);
	do {
		r = ask(1, &q);
		check_numbers(r, seen, seen + (seen < 9 ? 3 : 1));
		seen += (unsigned)r->n;
		q.after_time = r->page.next_time;
		q.after_n = r->page.next_n;
	} while (r->page.more && seen < 10);
	CHECK_INT(seen, 10);
	CHECK_INT(ask(1, &q)->n, 0);
	put_numbers(10, 12);
	run(20 * STEP_US);
	q.limit = 0;
	check_numbers(ask(1, &q), 10, 12);
	q.after_time = UINT64_MAX;
	r = ask(1, &q);
	CHECK(r->n == 0 && r->page.next_time > 0 && r->page.next_time < UINT64_MAX);
	q.after_time = r->page.next_time;
	q.after_n = r->page.next_n;
	put_numbers(12, 13);
	run(20 * STEP_US);
	check_numbers(ask(1, &q), 12, 13);
	stop();
}

TEST(all_replicas_have_the_same_changes)
{
	struct buf one = { 0 };

	start(3);
	set_stream(1, LABEL, false);
	put_numbers(0, 30);
	node_down(leader(BASE)->id);
	put_numbers(30, 60);
	for (uint32_t id = 1; id <= 3; id++)
		if (up(id) == NULL)
			boot(&w.peer[id - 1]);
	run(2000000);
	for (uint32_t id = 1; id <= 3; id++) {
		struct read *r = all(id, LABEL);

		check_numbers(r, 0, 60);
		CHECK(id == 1 || bytes_eq(buf_view(&one), r->page.changes));
		buf_clear(&one);
		buf_bytes(&one, r->page.changes);
	}
	buf_fini(&one);
	stop();
}

/* The group loses half of the keys before the last changes are taken into its history. */
TEST(changes_before_a_split_have_the_item_before)
{
	struct buf ops = { 0 }, write = { 0 }, split = { 0 };
	struct peer *p;

	start(3);
	set_stream(1, LABEL, false);
	put_numbers(0, 5);
	p = leader(BASE);
	for (unsigned i = 5; i < 10; i++) {
		char key[16], value[16];

		snprintf(key, sizeof key, "k%u", i % 5);
		snprintf(value, sizeof value, "%u", i);
		add_item(&ops, key, value, NULL, 0);
	}
	msg_put_write(&write, &(struct msg_write){ BASE, TABLE, 1, buf_view(&ops), 0, 0 }, MSG_VERSION);
	msg_put_group_split(&split, &(struct msg_group_split){ 1, BASE, 40, HALF }, MSG_VERSION);
	node_request(p->n, 1, 1, MSG_write, buf_view(&write), w.now);
	node_request(p->n, 1, 2, MSG_group_split, buf_view(&split), w.now);
	turn(p);
	run(200 * STEP_US);
	for (uint32_t id = 1; id <= 3; id++) {
		const struct read *r = all(id, LABEL);

		CHECK(replica_find(up(id)->n, 40) != NULL);
		CHECK_INT(state_of(id, 40).history, MSG_HISTORY_WHOLE);
		CHECK_INT(r->n, 10);
		for (unsigned i = 5; i < r->n; i++) {
			char old[16], new[16];

			snprintf(old, sizeof old, "%u", i - 5);
			snprintf(new, sizeof new, "%u", i);
			check_change(&r->v[i], MSG_CHANGE_MODIFY, old, new);
		}
	}
	buf_fini(&ops);
	buf_fini(&write);
	buf_fini(&split);
	stop();
}

/* The store loses what was applied last, and the same entries are applied again. */
TEST(a_power_cut_neither_loses_nor_doubles_changes)
{
	start(1);
	set_stream(1, LABEL, false);
	for (unsigned i = 0; i < 40; i++) {
		struct peer *p = up(1);

		put_numbers(5 * i, 5 * i + 5);
		if (i % 3 == 0)
			run(3 * STEP_US);
		node_free(p->n);
		p->n = NULL;
		fake_crash(&p->disk, 0);
		store_mem_crash(p->store, some, &p->disk);
		boot(p);
	}
	run(2000000);
	check_numbers(all(1, LABEL), 0, 200);
	stop();
}

/* Its store is damaged, so it gets all rows from another replica, and then what they were before. */
TEST(a_replica_that_was_healed_gets_the_whole_history)
{
	struct buf one = { 0 };
	struct read *r;

	start(3);
	w.opt.replica.trim_bytes = 0;
	w.opt.replica.archive_us = 0;
	w.opt.replica.snapshot_bytes = 300;
	for (uint32_t id = 1; id <= 3; id++) {
		node_down(id);
		boot(&w.peer[id - 1]);
	}
	set_stream(1, LABEL, false);
	put_numbers(0, 50);
	set_stream(2, LABEL, true);
	set_stream(3, LABEL + 5, false);
	put_numbers(50, 60);
	run(5000000);
	node_down(3);
	CHECK(store_mem_damage(w.peer[2].store, BASE));
	boot(&w.peer[2]);
	put_numbers(60, 70);
	for (unsigned i = 0; i < 1000 && (!group_has_rows(replica_find(up(3)->n, BASE)) || all(3, LABEL)->n < 50); i++)
		run(STEP_US);
	CHECK(replica_metrics(up(3)->n)->snapshots_got.v > 0);
	run(1000000);
	check_numbers(all(3, LABEL), 0, 50);
	r = all(3, LABEL + 5);
	check_numbers(r, 50, 70);
	buf_bytes(&one, r->page.changes);
	r = all(1, LABEL + 5);
	CHECK(bytes_eq(buf_view(&one), r->page.changes));
	buf_clear(&one);
	buf_u64(&one, r->page.oldest_time);
	buf_u64(&one, all(1, LABEL)->page.oldest_time);
	CHECK_INT(load_u64(one.p), all(3, LABEL + 5)->page.oldest_time);
	CHECK_INT(load_u64(one.p + 8), all(3, LABEL)->page.oldest_time);
	CHECK(all(3, LABEL)->page.ended && !replica_find(up(3)->n, BASE)->change_log.v[0].is_short);
	buf_fini(&one);
	stop();
}

static unsigned none(void *arg, uint64_t group, unsigned n)
{
	(void)arg, (void)group, (void)n;
	return 0;
}

TEST(a_copy_that_is_reported_as_whole_survives_a_power_cut)
{
	start_with_changes(3);
	log_trim_checkpoint(up(3)->n, replica_find(up(3)->n, BASE));
	run(10 * STEP_US);
	damage_change_log(3, BASE);
	boot(&w.peer[2]);
	CHECK_INT(state_of(3, BASE).history, MSG_HISTORY_COPYING);
	for (unsigned i = 0; i < 1000 && state_of(3, BASE).history != MSG_HISTORY_WHOLE; i++)
		run(STEP_US);
	for (uint32_t id = 1; id <= 3; id++)
		node_down(id);
	store_mem_crash(w.peer[2].store, none, NULL);
	boot(&w.peer[2]);
	check_numbers(all(3, LABEL), 0, 20);
	stop();
}

/* Segments are checkpointed one by one, so a power cut may take a copied one and leave the later one, as this drop does. */
TEST(the_loss_of_a_copied_segment_does_not_look_like_trimming)
{
	start_with_changes(3);
	log_trim_checkpoint(up(3)->n, replica_find(up(3)->n, BASE));
	run(10 * STEP_US);
	damage_change_log(3, BASE);
	boot(&w.peer[2]);
	run(5000000);
	CHECK(log_of(3)->n == 2 && state_of(3, BASE).history == MSG_HISTORY_WHOLE);
	up(3)->n->store.ops->drop(up(3)->n->store.ctx, change_log_id(BASE, log_of(3)->v[0].number));
	run(STEP_US);
	node_down(3);
	boot(&w.peer[2]);
	run(5000000);
	check_numbers(all(3, LABEL), 0, 20);
	stop();
}

TEST(replicas_wait_for_the_only_member_that_has_the_changes)
{
	start_with_changes(3);
	node_down(1);
	damage_change_log(2, BASE);
	damage_change_log(3, BASE);
	boot(&w.peer[1]);
	boot(&w.peer[2]);
	run(15000000);
	CHECK_INT(all(2, LABEL)->page.missed, MSG_MISSED_COPYING);
	CHECK_INT(result_for_earlier_router(), RESULT_NOT_READY);
	boot(&w.peer[0]);
	run(5000000);
	check_numbers(all(2, LABEL), 0, 20);
	CHECK_INT(state_of(2, BASE).history, MSG_HISTORY_WHOLE);
	stop();
}

TEST(changes_that_no_member_has_are_lost_until_they_expire)
{
	start_with_changes(3);
	for (uint32_t id = 1; id <= 3; id++)
		damage_change_log(id, BASE);
	for (uint32_t id = 1; id <= 3; id++)
		boot(&w.peer[id - 1]);
	run(5000000);
	for (uint32_t id = 1; id <= 3; id++)
		CHECK(state_of(id, BASE).stream_lost && all(id, LABEL)->page.missed == MSG_MISSED_LOST);
	CHECK_INT(result_for_earlier_router(), RESULT_TRIMMED);
	w.wall_off += DAY_US;
	run(3000000);
	CHECK(!state_of(1, BASE).stream_lost && all(1, LABEL)->page.missed == MSG_MISSED_TRIMMED);
	CHECK_INT(result_for_earlier_router(), RESULT_OK);
	stop();
}

/* The records from the first to before the end, on that node. */
static void hole_records(uint32_t id, size_t first, size_t end)
{
	const struct read *r = all(id, LABEL);
	struct system_key from = change_log_key(r->v[first].time, 0), until = change_log_key(r->v[end].time, 0);
	uint64_t segment = change_log_id(BASE, replica_find(up(id)->n, BASE)->change_log.v[0].number);

	CHECK(store_mem_hole(up(id)->store, segment, (struct hole){ system_row_view(&from), system_row_view(&until) }, id));
}

static void check_repaired(unsigned changes)
{
	for (uint32_t id = 1; id <= 3; id++) {
		check_numbers(all(id, LABEL), 0, changes);
		CHECK_INT(state_of(id, BASE).history, MSG_HISTORY_WHOLE);
		CHECK_INT(replica_metrics(up(id)->n)->repairs.v, 1);
		CHECK_INT(store_mem_reads(up(id)->store)->wrong_mends, 0);
	}
}

TEST(holes_in_different_records_of_all_replicas_lose_none)
{
	start_with_changes(3);
	for (uint32_t id = 1; id <= 3; id++)
		hole_records(id, 5 * (id - 1), 5 * id + 2);
	run(1000000);
	check_repaired(20);
	stop();
}

TEST(a_complete_log_makes_the_records_again_that_no_replica_has)
{
	start_with_changes(3);
	for (uint32_t id = 1; id <= 3; id++)
		hole_records(id, 3, 15);
	put_numbers(20, 25);
	run(1000000);
	check_repaired(25);
	stop();
}

TEST(the_only_replica_keeps_a_segment_whose_hole_has_taken_no_record)
{
	struct system_key from, until;
	uint64_t segment;

	start_with_changes(1);
	trim_first_entry(1);
	from = change_log_key(all(1, LABEL)->v[5].time, 2);
	until = change_log_key(all(1, LABEL)->v[6].time, 0);
	segment = change_log_id(BASE, replica_find(up(1)->n, BASE)->change_log.v[0].number);
	CHECK(store_mem_hole(up(1)->store, segment, (struct hole){ system_row_view(&from), system_row_view(&until) }, 1));
	put_numbers(20, 25);
	run(1000000);
	check_numbers(all(1, LABEL), 0, 25);
	CHECK_INT(repair_count(up(1)->n), 0);
	stop();
}

TEST(a_replica_borrows_the_records_whose_old_images_it_has_lost)
{
	uint32_t segment;

	start_with_changes(3);
	segment = replica_find(up(3)->n, BASE)->change_log.v[0].number;
	node_down(3);
	CHECK(store_mem_hole(w.peer[2].store, BASE, (struct hole){ 0 }, 1));
	put_numbers(20, 40);
	run(1000000);
	boot(&w.peer[2]);
	run(3000000);
	check_numbers(all(3, LABEL), 0, 40);
	CHECK_INT(replica_find(up(3)->n, BASE)->change_log.v[0].number, segment); /* it was not copied anew */
	CHECK_INT(repair_count(up(3)->n) + store_mem_reads(up(3)->store)->wrong_mends, 0);
	stop();
}

static size_t largest_response;

static enum fate measure_responses(const struct packet *p)
{
	if (p->type == MSG_repair_told && p->n > largest_response)
		largest_response = p->n;
	return DELIVER;
}

TEST(the_records_of_one_entry_are_borrowed_in_pages)
{
	struct buf ops = { 0 };
	char key[16];

	start_with_changes(3);
	for (unsigned i = 0; i < 25; i++) {
		snprintf(key, sizeof key, "large%u", i);
		send_put(key, "old", NULL, 300000);
		CHECK_INT(answered(), RESULT_OK);
		add_item(&ops, key, "new", NULL, 0);
	}
	run(1000000);
	node_down(3);
	CHECK(store_mem_hole(w.peer[2].store, BASE, (struct hole){ BYTES_LIT("\1"), BYTES_NONE }, 1));
	send_ops(&ops);
	CHECK_INT(answered(), RESULT_OK);
	w.fate = measure_responses;
	boot(&w.peer[2]);
	run(3000000);
	CHECK(largest_response > 300000 && largest_response < 1000000);
	CHECK_INT(replica_change_log_bytes(up(3)->n), replica_change_log_bytes(up(1)->n));
	CHECK_INT(repair_count(up(3)->n) + store_mem_reads(up(3)->store)->wrong_mends, 0);
	CHECK_INT(store_mem_digest(up(3)->store, BASE), store_mem_digest(up(1)->store, BASE));
	stop();
}

TEST(copies_become_whole_although_their_source_dies_at_once)
{
	start_with_changes(3);
	damage_change_log(2, BASE);
	damage_change_log(3, BASE);
	boot(&w.peer[1]);
	for (unsigned i = 0; i < 1000 && all(2, LABEL)->n < 20; i++)
		run(STEP_US);
	run(2 * STEP_US);
	node_down(1);
	boot(&w.peer[2]);
	run(15000000);
	for (uint32_t id = 2; id <= 3; id++) {
		check_numbers(all(id, LABEL), 0, 20);
		CHECK_INT(state_of(id, BASE).history, MSG_HISTORY_WHOLE);
	}
	stop();
}

static unsigned missed_after(uint32_t id, uint64_t time, uint16_t n)
{
	return ask(id, &(struct msg_changes){ .group = BASE, .table = TABLE, .stream = LABEL, .after_time = time, .after_n = n })->page.missed;
}

/* Node 2 has that from its store, and node 3 from a copy. */
TEST(replicas_know_the_last_change_that_was_trimmed_and_whether_that_was_early)
{
	uint64_t last;

	start_with_changes(3);
	last = all(1, LABEL)->v[19].time;
	w.wall_off += 2 * DAY_US;
	run(11000000);
	CHECK(!state_of(1, BASE).trimmed_early);
	w.wall_off -= 2 * DAY_US;
	run(3000000);
	put_numbers(20, 25);
	run(1000000);
	node_down(2);
	damage_change_log(3, BASE);
	boot(&w.peer[1]);
	boot(&w.peer[2]);
	run(8000000);
	for (uint32_t id = 1; id <= 3; id++) {
		CHECK_INT(missed_after(id, last, 0), MSG_MISSED_TRIMMED);
		CHECK_INT(missed_after(id, last, 1), MSG_MISSED_NOTHING);
		CHECK(state_of(id, BASE).trimmed_early);
	}
	stop();
}

TEST(a_stream_ends_and_another_one_begins)
{
	struct read *r;

	start(1);
	set_stream(1, LABEL, false);
	put("x", "one", NULL);
	set_stream(2, LABEL, true);
	put("x", "unseen", NULL);
	set_stream(3, LABEL + 5, false);
	put("x", "three", NULL);
	run(20 * STEP_US);
	r = all(1, LABEL);
	CHECK(r->n == 1 && r->page.ended);
	check_change(&r->v[0], MSG_CHANGE_INSERT, "-", "one");
	r = all(1, LABEL + 5);
	CHECK(r->n == 1 && !r->page.ended);
	check_change(&r->v[0], MSG_CHANGE_MODIFY, "unseen", "three");
	CHECK_INT(all(1, LABEL + 6)->page.result, RESULT_NOT_READY);
	node_down(1);
	boot(&w.peer[0]);
	leader(BASE);
	CHECK(all(1, LABEL)->n == 1 && all(1, LABEL)->page.ended && !all(1, LABEL + 5)->page.ended);
	stop();
}

TEST(changes_go_after_a_day)
{
	uint64_t begun;
	struct read *r;

	start(1);
	set_stream(1, LABEL, false);
	put_numbers(0, 10);
	run(20 * STEP_US);
	begun = all(1, LABEL)->page.oldest_time;
	w.wall_off += DAY_US / 2;
	put_numbers(10, 20);
	run(20 * STEP_US);
	check_numbers(all(1, LABEL), 0, 20);
	w.wall_off += DAY_US / 2 + 1000000;
	run(11000000);
	r = all(1, LABEL);
	check_numbers(r, 10, 20);
	CHECK(r->page.oldest_time > begun && r->page.oldest_time < r->v[0].time);
	w.wall_off += DAY_US;
	run(11000000);
	CHECK_INT(all(1, LABEL)->n, 0);
	CHECK_INT(replica_change_log_bytes(up(1)->n), 0);
	put_numbers(20, 21);
	run(20 * STEP_US);
	check_numbers(all(1, LABEL), 20, 21);
	stop();
}

TEST(histories_take_no_more_than_they_may)
{
	struct read *r;

	start(1);
	w.opt.replica.stream_bytes = 2000;
	node_down(1);
	boot(&w.peer[0]);
	set_stream(1, LABEL, false);
	put_numbers(0, 200);
	run(11000000);
	CHECK(replica_change_log_bytes(up(1)->n) <= 2000);
	r = all(1, LABEL);
	CHECK(r->n > 5 && r->n < 50 && r->page.oldest_time < r->v[0].time);
	check_numbers(r, 200 - (unsigned)r->n, 200);
	CHECK(replica_metrics(up(1)->n)->change_log_cut.v > 0);
	stop();
}

static void write_large_items(const char *value) /* NULL: deletes them */
{
	for (char key[] = "a"; key[0] <= 'z'; key[0]++) {
		send_put(key, value, NULL, value != NULL ? 20000 : 0);
		CHECK_INT(answered(), RESULT_OK);
	}
	run(1000000);
}

TEST(a_paused_replica_keeps_changes_that_a_member_has_lost)
{
	struct change_log_segment *first;

	start_with_changes(3);
	write_large_items("a");
	first = replica_find(up(2)->n, BASE)->change_log.v;
	w.fate = no_copies;
	first->lost = true;
	first->start = change_log_after(++first->begin);
	w.peer[2].room = MSG_ROOM_FOR_NOTHING;
	write_large_items(NULL);
	run(20000000);
	CHECK(!group_is_rowless(replica_find(up(3)->n, BASE)));
	first = replica_find(up(2)->n, BASE)->change_log.v;
	first->start = change_log_after(--first->begin);
	run(5000000);
	CHECK(group_is_rowless(replica_find(up(3)->n, BASE)));
	stop();
}

TEST(a_crash_in_a_discard_leaves_no_half_of_a_change_log)
{
	struct store_meta meta;
	uint64_t first;

	start_with_changes(3);
	set_stream(2, LABEL, true);
	set_stream(3, LABEL + 5, false);
	write_large_items("a");
	first = change_log_id(BASE, replica_find(up(3)->n, BASE)->change_log.v[0].number);
	w.peer[2].room = MSG_ROOM_FOR_NOTHING;
	write_large_items(NULL);
	w.peer[2].store_hangs = true;
	run(20000000);
	while (store_mem_meta(w.peer[2].store, first, false, &meta) && store_mem_step(w.peer[2].store))
		;
	CHECK(!store_mem_meta(w.peer[2].store, first, false, &meta));
	node_down(3);
	w.peer[2].store_hangs = false;
	w.peer[2].room = MSG_ROOM_FOR_ALL;
	boot(&w.peer[2]);
	CHECK_INT(state_of(3, BASE).history, MSG_HISTORY_COPYING);
	run(10000000);
	check_numbers(all(3, LABEL), 0, 20);
	CHECK_INT(state_of(3, BASE).history, MSG_HISTORY_WHOLE);
	stop();
}

TEST(a_crash_after_a_damaged_segment_is_dropped_hides_no_records)
{
	for (unsigned steps = 0; steps < 12; steps++) {
		start_with_changes(3);
		set_stream(2, LABEL, true);
		set_stream(3, LABEL + 5, false);
		put_numbers(20, 25);
		run(1000000);
		log_trim_checkpoint(up(3)->n, replica_find(up(3)->n, BASE));
		run(10 * STEP_US);
		damage_change_log(3, BASE);
		w.peer[2].store_hangs = true;
		boot(&w.peer[2]);
		CHECK_INT(state_of(3, BASE).history, MSG_HISTORY_COPYING);
		for (unsigned i = 0; i < steps; i++) {
			run(STEP_US);
			store_mem_step(w.peer[2].store);
		}
		node_down(3);
		store_mem_crash(w.peer[2].store, none, NULL);
		w.peer[2].store_hangs = false;
		boot(&w.peer[2]);
		run(10000000);
		check_numbers(all(3, LABEL), 0, 20);
		stop();
	}
}

TEST(a_replica_catches_up_on_no_more_deletes_at_once_than_its_disk_has_room_for)
{
	uint64_t slot;

	start_with_changes(3);
	write_large_items("a");
	slot = replica_find(up(3)->n, BASE)->chosen;
	node_down(3);
	write_large_items(NULL);
	boot(&w.peer[2]);
	w.peer[2].room = MSG_ROOM_FOR_NOTHING;
	run(1000000);
	w.peer[2].room = MSG_ROOM_FOR_ALL;
	w.peer[2].store_hangs = true;
	space_set_spare(up(3)->n, 200000);
	run(3000000);
	CHECK(replica_find(up(3)->n, BASE)->chosen > slot && replica_find(up(3)->n, BASE)->chosen < slot + 10);
	w.peer[2].store_hangs = false;
	run(10000000);
	CHECK_INT(replica_find(up(3)->n, BASE)->meta.applied, replica_find(up(1)->n, BASE)->chosen);
	stop();
}

CHECK_MAIN(X(the_loss_of_a_copied_segment_does_not_look_like_trimming)
	X(a_change_has_the_item_before_and_after)
           X(what_changes_nothing_leaves_no_record)
           X(changes_of_one_item_follow_each_other)
           X(pages_continue_where_the_last_one_ended)
           X(all_replicas_have_the_same_changes)
           X(changes_before_a_split_have_the_item_before)
           X(a_power_cut_neither_loses_nor_doubles_changes)
           X(a_replica_that_was_healed_gets_the_whole_history)
           X(a_copy_that_is_reported_as_whole_survives_a_power_cut)
           X(replicas_wait_for_the_only_member_that_has_the_changes)
           X(changes_that_no_member_has_are_lost_until_they_expire)
           X(holes_in_different_records_of_all_replicas_lose_none)
           X(a_complete_log_makes_the_records_again_that_no_replica_has)
           X(the_only_replica_keeps_a_segment_whose_hole_has_taken_no_record)
           X(a_replica_borrows_the_records_whose_old_images_it_has_lost)
           X(the_records_of_one_entry_are_borrowed_in_pages)
           X(copies_become_whole_although_their_source_dies_at_once)
           X(replicas_know_the_last_change_that_was_trimmed_and_whether_that_was_early)
           X(a_stream_ends_and_another_one_begins)
           X(changes_go_after_a_day)
           X(histories_take_no_more_than_they_may)
           X(a_paused_replica_keeps_changes_that_a_member_has_lost)
           X(a_crash_in_a_discard_leaves_no_half_of_a_change_log)
           X(a_crash_after_a_damaged_segment_is_dropped_hides_no_records)
           X(a_replica_catches_up_on_no_more_deletes_at_once_than_its_disk_has_room_for))
