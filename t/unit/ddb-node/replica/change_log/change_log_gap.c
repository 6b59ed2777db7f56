/* Gaps in a change log: what readers are told, and how replicas fill them. */
#include "t/unit/ddb-node/replica/change_log/stream_world.h"

#include "golden.h"

TEST(records_that_no_replica_has_are_a_gap_between_intact_ones)
{
	start_with_changes(3);
	lose_records(1, 3, 10);
	lose_records(2, 5, 12);
	lose_records(3, 4, 11);
	run(5000000);
	put_numbers(20, 25);
	run(1000000);
	check_stories(3, "0-4 lost 10-24", MSG_HISTORY_LOST);
	stop();
}

TEST(a_stream_begins_after_a_gap_that_has_expired)
{
	start_with_changes(1);
	w.wall_off += DAY_US / 24;
	put_numbers(20, 25);
	run(1000000);
	lose_records(1, 5, 10);
	run(1000000);
	check_stories(1, "0-4 lost 10-24", MSG_HISTORY_LOST);
	w.wall_off += DAY_US - DAY_US / 48;
	run(11000000);
	check_stories(1, "10-24", MSG_HISTORY_WHOLE);
	stop();
}

/* In the store, the hole of a lost block may reach over many intact records. */
TEST(a_hole_costs_only_the_records_that_are_really_missing)
{
	uint64_t segment;
	size_t left, got = 0;
	struct msg_changes q = { .group = BASE, .table = TABLE, .stream = LABEL };

	start_with_changes(1);
	trim_first_entry(1);
	segment = change_log_id(BASE, log_of(1)->v[0].number);
	CHECK(store_mem_hole(up(1)->store, segment, (struct hole){ 0 }, 1));
	left = count_remains(1, segment);
	CHECK(left > 3 && left < 17);
	put_numbers(20, 25);
	run(1000000);
	CHECK(strstr(story(1), "lost") != NULL);
	for (bool more = true; more;) {
		const struct read *r = ask(1, &q);

		got += r->n;
		more = r->page.more;
		q.after_time = r->page.next_time;
		q.after_n = r->page.next_n;
	}
	CHECK_INT(got, left + 5);
	stop();
}

/* Rewrites the records of the first segment as an earlier version has written them. */
static void unlink_records(uint32_t id)
{
	struct store s = store_mem_store(up(id)->store);
	struct store_batch *b = mem_new(sizeof *b);
	struct store_cursor *c;
	struct bytes key, row;

	b->group = change_log_id(BASE, log_of(id)->v[0].number);
	b->rows = mem_new(100 * sizeof *b->rows);
	s.ops->meta(s.ctx, b->group, &b->meta);
	b->meta.applied++;
	b->meta.config_slot &= 0xffff;
	for (c = s.ops->seek(s.ctx, b->group, BYTES_NONE, BYTES_NONE, false); s.ops->next(c, &key, &row);) {
		buf_bytes(&b->memory, key);
		buf_bytes(&b->memory, row);
		store_u64(b->memory.p + b->memory.n - row.n + 10, 0);
		b->rows[b->n++] = (struct store_row){ .key.n = key.n, .row.n = row.n };
	}
	s.ops->close(c);
	store_batch_point(b);
	s.ops->apply(s.ctx, b);
	turn(up(id));
	node_down(id);
	boot(&w.peer[id - 1]);
	leader(BASE);
}

TEST(records_of_an_earlier_version_stay_readable_around_a_gap)
{
	start_with_changes(1);
	unlink_records(1);
	CHECK_STR(story(1), "0-19");
	lose_records(1, 5, 10);
	put_numbers(20, 25);
	run(1000000);
	check_stories(1, "0-4 lost 10-24", MSG_HISTORY_LOST);
	stop();
}

/* Nodes 1 and 2 forget their logs, so that a node which was away needs a snapshot. */
static void trim_logs(void)
{
	for (uint32_t id = 1; id <= 2; id++) {
		struct group *g = replica_find(up(id)->n, BASE);

		log_trim_checkpoint(up(id)->n, g);
		turn(up(id));
		glog_trim(&g->log, g->meta.applied + 1);
		px_trimmed(&g->px, g->log.base);
	}
}

static void put_in_new_segment(unsigned number)
{
	for (uint32_t id = 1; id <= 2; id++) {
		up(id)->n->opt.stream_bytes = 0;
		up(id)->n->change_log_trim_at = w.now + 1000000;
	}
	put_numbers(number, number + 1);
	run(500000);
	for (uint32_t id = 1; id <= 2; id++)
		up(id)->n->opt.stream_bytes = w.opt.replica.stream_bytes;
}

/* Node 3 is down, and has the records 0-19.  The others have 0-39, and a new segment begins with 20 and with 30. */
static void start_with_absence(void)
{
	start_with_changes(3);
	node_down(3);
	for (unsigned i = 20; i < 40; i += 10) {
		w.wall_off += DAY_US / 96;
		put_in_new_segment(i);
		put_numbers(i + 1, i + 10);
		run(1000000);
	}
	CHECK_INT(log_of(1)->n, 3);
}

static void damage_segment(size_t index)
{
	for (uint32_t id = 1; id <= 2; id++) {
		uint64_t segment = change_log_id(BASE, log_of(id)->v[index].number);

		log_trim_checkpoint(up(id)->n, replica_find(up(id)->n, BASE));
		run(10 * STEP_US);
		node_down(id);
		CHECK(store_mem_damage(w.peer[id - 1].store, segment));
	}
	boot(&w.peer[0]);
	boot(&w.peer[1]);
	leader(BASE);
	run(1000000);
}

TEST(a_snapshot_keeps_the_records_that_only_its_receiver_has)
{
	start_with_absence();
	damage_segment(0);
	CHECK_STR(story(1), "copying 20-39");
	trim_logs();
	boot(&w.peer[2]);
	run(10000000);
	CHECK_INT(replica_metrics(up(3)->n)->snapshots_got.v, 1);
	check_stories(3, "0-39", MSG_HISTORY_WHOLE);
	stop();
}

static void put_descriptions(struct buf *text, uint32_t id)
{
	for (size_t i = 0; i < log_of(id)->n; i++) {
		const struct change_log_segment *c = &log_of(id)->v[i];
		struct store_meta m;

		CHECK(store_mem_meta(up(id)->store, change_log_id(BASE, c->number), true, &m));
		buf_fmt(text, "segment %u flags %u ordinals %llx;", c->number, m.config[1],
		        (unsigned long long)m.config_slot);
		CHECK(c->reach == 0 || m.clock == change_log_time(c->reach));
	}
}

/* Earlier versions drop a segment with the flag 2, and all with lower numbers.  So they never see a gap. */
static void check_descriptions(uint32_t id, const char *want)
{
	struct buf text = { 0 };

	put_descriptions(&text, id);
	buf_u8(&text, 0);
	CHECK_STR((const char *)text.p, want);
	buf_fini(&text);
}

TEST(a_lost_segment_takes_no_other_with_it)
{
	start_with_absence();
	damage_segment(1);
	trim_logs();
	boot(&w.peer[2]);
	run(10000000);
	check_stories(3, "0-19 lost 30-39", MSG_HISTORY_LOST);
	check_descriptions(1, "segment 4096 flags 10 ordinals ff010001;segment 4098 flags 4 ordinals 10001;");
	restart_all();
	run(3000000);
	check_stories(3, "0-19 lost 30-39", MSG_HISTORY_LOST);
	w.wall_off += DAY_US - DAY_US / 48 + DAY_US / 192; /* the first segment expires, but not the gap */
	run(11000000);
	check_stories(3, "lost 30-39", MSG_HISTORY_LOST);
	stop();
}

TEST(a_gap_that_is_filled_leaves_segments_that_earlier_versions_keep)
{
	start_with_absence();
	trim_logs();
	boot(&w.peer[2]);
	run(10000000);
	check_descriptions(3, "segment 4096 flags 0 ordinals 10001;segment 4097 flags 1 ordinals 10001;"
	                      "segment 4098 flags 1 ordinals 10001;segment 4225 flags 0 ordinals 0;");
	stop();
}

static void use_small_pages(void)
{
	w.opt.replica.snapshot_bytes = 300;
	for (uint32_t id = 1; id <= 2; id++)
		up(id)->n->opt.snapshot_bytes = 300;
}

TEST(a_power_cut_at_any_time_of_a_snapshot_and_its_copy_hides_no_record)
{
	for (unsigned steps = 0; steps < 120; steps += 3) {
		start_with_absence();
		trim_logs();
		use_small_pages();
		boot(&w.peer[2]);
		for (unsigned i = 0; i < 1000 && log_of(3)->v[0].reach == 0; i++)
			run(STEP_US);
		for (unsigned i = 0; i < steps; i++) {
			run(STEP_US);
			story(3);
		}
		node_free(up(3)->n);
		fake_crash(&w.peer[2].disk, 0);
		store_mem_crash(w.peer[2].store, some, &w.peer[2].disk);
		boot(&w.peer[2]);
		story(3);
		run(10000000);
		check_stories(3, "0-39", MSG_HISTORY_WHOLE);
		stop();
	}
}

/* The source takes the request for that of an earlier version, and its response is that of an earlier version. */
static enum fate by_segment(const struct packet *p)
{
	if (p->type == MSG_history_want)
		((struct packet *)p)->body[p->n - 1] = 0;
	return DELIVER;
}

TEST(gaps_and_holes_are_filled_in_the_protocol_of_earlier_versions)
{
	start_with_absence();
	trim_logs();
	use_small_pages();
	w.fate = by_segment;
	boot(&w.peer[2]);
	run(10000000);
	check_stories(3, "0-39", MSG_HISTORY_WHOLE);
	lose_records(3, 5, 15);
	run(3000000);
	check_stories(3, "0-39", MSG_HISTORY_WHOLE);
	damage_change_log(3, BASE);
	boot(&w.peer[2]);
	run(10000000);
	check_stories(3, "0-39", MSG_HISTORY_WHOLE);
	stop();
}

TEST(trimming_for_space_does_not_give_up_the_newer_records_of_a_gap)
{
	start_with_absence();
	trim_logs();
	w.fate = no_copies;
	boot(&w.peer[2]);
	run(3000000);
	CHECK_STR(story(3), "0-19 copying");
	up(3)->n->opt.stream_bytes = 1000;
	run(11000000);
	CHECK_STR(story(3), "copying");
	up(3)->n->opt.stream_bytes = UINT64_MAX / 2;
	w.fate = NULL;
	run(10000000);
	CHECK_STR(story(3), "20-39");
	CHECK_INT(state_of(3, BASE).history, MSG_HISTORY_WHOLE);
	stop();
}

/* Node 2 lacks the records of the gap as well, but has those before it. */
TEST(one_node_that_has_trimmed_early_does_not_make_the_others_drop_older_records)
{
	start_with_absence();
	damage_segment(1);
	change_log_trim(up(1)->n, replica_find(up(1)->n, BASE), 1);
	trim_logs();
	boot(&w.peer[2]);
	run(15000000);
	for (uint32_t id = 2; id <= 3; id++)
		CHECK_STR(story(id), "0-19 lost 30-39");
	stop();
}

TEST(a_replica_that_returns_trims_its_records_before_those_that_all_others_have_trimmed)
{
	start_with_absence();
	for (uint32_t id = 1; id <= 2; id++)
		change_log_trim(up(id)->n, replica_find(up(id)->n, BASE), 2);
	trim_logs();
	boot(&w.peer[2]);
	run(15000000);
	check_stories(3, "30-39", MSG_HISTORY_WHOLE);
	stop();
}

static void put_in_one_entry(unsigned from, unsigned to)
{
	struct buf ops = { 0 };

	for (unsigned i = from; i < to; i++) {
		char key[16], value[16];

		snprintf(key, sizeof key, "k%u", i % 5);
		snprintf(value, sizeof value, "%u", i);
		add_item(&ops, key, value, NULL, 0);
	}
	send_ops(&ops);
	CHECK_INT(answered(), RESULT_OK);
}

TEST(the_intact_records_of_an_entry_are_copied_without_its_lost_ones)
{
	start_with_changes(3);
	put_in_one_entry(20, 25);
	put_numbers(25, 30);
	run(1000000);
	for (uint32_t id = 2; id <= 3; id++) {
		log_trim_checkpoint(up(id)->n, replica_find(up(id)->n, BASE));
		run(10 * STEP_US);
		damage_change_log(id, BASE);
	}
	lose_records(1, 21, 23);
	boot(&w.peer[1]);
	boot(&w.peer[2]);
	run(10000000);
	check_stories(3, "0-20 lost 23-29", MSG_HISTORY_LOST);
	node_down(2);
	boot(&w.peer[1]);
	run(1000000);
	CHECK_STR(story(2), "0-20 lost 23-29");
	stop();
}

/* As autoadmin does with each poll.  0: there is no such node. */
static void name_non_member(uint32_t non_member)
{
	struct buf list = { 0 }, needs = { 0 };

	if (non_member != 0)
		buf_u32(&list, non_member);
	MSG_LIST_PUT(&needs, log_need,
	             (&(struct msg_log_need){
			     .group = BASE, .keeps = MSG_KEEPS_NOTHING, .non_members = buf_view(&list) }),
	             MSG_VERSION);
	for (uint32_t id = 1; id <= 2; id++)
		log_trim_set_needs(up(id)->n, buf_view(&needs));
	buf_fini(&list);
	buf_fini(&needs);
}

static void poll_for(unsigned seconds, uint32_t non_member)
{
	while (seconds-- > 0) {
		name_non_member(non_member);
		run(1000000);
	}
}

/* Node 3 is down and no member any more.  Only it has the records 0-19, and it has no later ones. */
static void start_with_former_member(void)
{
	struct buf config = { 0 };
	struct peer *p;

	start_with_absence();
	p = leader(BASE);
	entry_put_config(&config, 0, (struct entry_member[]){ { 1, PX_STORAGE }, { 2, PX_STORAGE } }, 2);
	CHECK_INT(group_configure(p->n, replica_find(p->n, BASE), buf_view(&config), 0), RESULT_OK);
	buf_fini(&config);
	run(1000000);
	damage_segment(0);
}

TEST(no_record_is_lost_before_autoadmin_has_named_the_former_members_and_they_have_responded)
{
	start_with_former_member();
	run(20000000);
	check_stories(2, "copying 20-39", MSG_HISTORY_COPYING);
	poll_for(20, 3);
	check_stories(2, "copying 20-39", MSG_HISTORY_COPYING);
	boot(&w.peer[2]);
	poll_for(8, 3);
	check_stories(2, "0-39", MSG_HISTORY_WHOLE);
	stop();
}

TEST(lost_records_are_sought_again_on_a_new_source)
{
	start_with_former_member();
	poll_for(6, 0);
	check_stories(2, "lost 20-39", MSG_HISTORY_LOST);
	boot(&w.peer[2]);
	name_non_member(3);
	CHECK_INT(state_of(1, BASE).history, MSG_HISTORY_COPYING);
	run(1000000);
	check_stories(2, "0-39", MSG_HISTORY_WHOLE);
	stop();
}

TEST(a_former_member_that_is_behind_does_not_delay_the_report_of_a_loss)
{
	start_with_former_member();
	damage_segment(0);
	trim_logs(); /* so that it stays behind */
	boot(&w.peer[2]);
	poll_for(8, 3);
	check_stories(2, "0-19 lost 30-39", MSG_HISTORY_LOST);
	stop();
}

TEST(a_former_member_that_catches_up_makes_the_records_that_all_members_have_lost)
{
	start_with_former_member();
	damage_segment(0);
	boot(&w.peer[2]);
	poll_for(8, 3);
	check_stories(2, "0-39", MSG_HISTORY_WHOLE);
	stop();
}

TEST(a_replica_without_rows_gives_its_records)
{
	start_with_former_member();
	boot(&w.peer[2]);
	replica_find(up(3)->n, BASE)->state = (struct replica_state){ .rows = ROWS_MISSING, .phase = PHASE_RUNNING };
	replica_state_refresh(up(3)->n, replica_find(up(3)->n, BASE));
	poll_for(8, 3);
	check_stories(2, "0-39", MSG_HISTORY_WHOLE);
	stop();
}

/* Clients cannot write to a hole, so these entries stand for some that were chosen just before the damage. */
static void write_over_lost_images(void)
{
	struct buf key = { 0 }, end = { 0 };

	start_with_changes(1);
	trim_first_entry(1);
	for (unsigned i = 1; i <= 2; i++) {
		buf_clear(&key);
		key_begin(&key, w.hasher, (struct value){ .tag = ITEM_S, .body = bytes_str(i == 1 ? "k1" : "k2") });
		buf_set(&end, buf_view(&key));
		buf_u8(&end, 0);
		CHECK(store_mem_hole(up(1)->store, BASE, (struct hole){ buf_view(&key), buf_view(&end) }, 1));
	}
	for (unsigned i = 20; i < 25; i++) {
		struct peer *p = leader(BASE);
		struct buf ops = { 0 };
		struct bytes rest, part;
		struct mutation c;
		struct msg_op op;
		char name[16], value[16];
		uint64_t slot;

		snprintf(name, sizeof name, "k%u", i % 5);
		snprintf(value, sizeof value, "%u", i);
		add_item(&ops, name, value, NULL, 0);
		rest = buf_view(&ops);
		CHECK(msg_list_next(&rest, &part) && msg_get_op(part, &op, MSG_VERSION));
		mutation_begin(&c, p->n, replica_find(p->n, BASE));
		mutation_row(&c, op.key, op.item);
		CHECK_INT(mutation_propose(&c, 0, &slot), RESULT_OK);
		mutation_fini(&c);
		buf_fini(&ops);
	}
	run(10000000);
	buf_fini(&key);
	buf_fini(&end);
}

TEST(an_entry_whose_old_image_is_lost_leaves_a_gap_of_its_own)
{
	write_over_lost_images();
	CHECK_STR(story(1), "0-20 lost 23-24");
	CHECK_INT(log_of(1)->n, 2);
	stop();
}

static enum fate no_repairs(const struct packet *p)
{
	return p->type == MSG_repair_ask ? LOSE : DELIVER;
}

TEST(two_replicas_that_lack_the_same_old_image_do_not_wait_for_each_other)
{
	start_with_changes(3);
	w.fate = no_repairs;
	for (uint32_t id = 2; id <= 3; id++) {
		trim_first_entry(id);
		CHECK(store_mem_hole(up(id)->store, BASE, (struct hole){ BYTES_LIT("\1"), BYTES_NONE }, 1));
	}
	put_numbers(20, 25);
	run(1000000);
	lose_records(1, 20, 22);
	w.fate = NULL;
	run(15000000);
	check_stories(3, "0-19 lost 22-24", MSG_HISTORY_LOST);
	stop();
}

/* --- format levels ------------------------------------------------------------------------------------------------ */

#define OLD_LEVEL (FORMAT_LEVEL_STREAM_GAPS - 1)

static size_t count_links(uint32_t id, uint64_t segment)
{
	struct store s = store_mem_store(up(id)->store);
	struct store_meta meta;
	struct store_cursor *c = s.ops->remains(s.ctx, segment, (struct hole){ 0 }, &meta);
	struct bytes key, row;
	size_t count = 0;

	while (s.ops->next(c, &key, &row))
		count += load_u64(row.p + 10) != 0;
	s.ops->close(c);
	return count;
}

/*
 * An earlier version drops the segments with the flag 2, and all with lower numbers.  Checks that these lie before the
 * node's own, which it has numbered from 4096, and that the others are in the old form.  Returns how many have the flag.
 */
static unsigned check_old_form(uint32_t id)
{
	const struct change_log *h = log_of(id);
	unsigned unfinished = 0;

	for (size_t i = 0; i < h->n; i++) {
		uint64_t segment = change_log_id(BASE, h->v[i].number);
		struct store_meta m;

		CHECK(i == 0 || h->v[i - 1].number < h->v[i].number);
		if (!store_mem_meta(up(id)->store, segment, false, &m) || m.applied == 0)
			continue;
		unfinished += (m.config[1] & 2) != 0;
		CHECK(m.config[1] & 2 ? h->v[i].number < 4096 : m.config[1] < 8 && m.config_slot <= 0xffff);
		CHECK_INT(count_links(id, segment), 0);
	}
	return unfinished;
}

static void check_old_stories(uint32_t nodes, const char *want, enum msg_history history)
{
	check_stories(nodes, want, history);
	for (uint32_t id = 1; id <= nodes; id++)
		CHECK_INT(check_old_form(id), 0);
}

TEST(below_level_11_only_an_unfinished_copy_has_a_reach_and_a_power_cut_hides_no_record)
{
	unsigned unfinished = 0;

	for (unsigned steps = 0; steps < 60; steps += 2) {
		first_level = OLD_LEVEL;
		start_with_absence();
		trim_logs();
		use_small_pages();
		boot(&w.peer[2]);
		for (unsigned i = 0; i < 1000 && replica_metrics(up(3)->n)->snapshots_got.v == 0; i++) {
			run(STEP_US);
			check_old_form(3);
		}
		for (unsigned i = 0; i < steps; i++) {
			run(STEP_US);
			story(3);
			unfinished += check_old_form(3);
		}
		node_free(up(3)->n);
		fake_crash(&w.peer[2].disk, 0);
		store_mem_crash(w.peer[2].store, some, &w.peer[2].disk);
		boot(&w.peer[2]);
		story(3);
		run(10000000);
		check_old_stories(3, "0-39", MSG_HISTORY_WHOLE);
		stop();
	}
	CHECK(unfinished > 0);
}

TEST(below_level_11_a_lost_segment_costs_those_before_it)
{
	first_level = OLD_LEVEL;
	start_with_absence();
	damage_segment(1);
	trim_logs();
	boot(&w.peer[2]);
	run(15000000);
	check_old_stories(3, "lost 30-39", MSG_HISTORY_LOST);
	restart_all();
	run(3000000);
	check_old_stories(3, "lost 30-39", MSG_HISTORY_LOST);
	stop();
}

static unsigned copied_pages;

static enum fate count_pages(const struct packet *p)
{
	struct msg_history_part m;

	copied_pages += p->type == MSG_history_part &&
	                msg_get_history_part((struct bytes){ p->body, p->n }, &m, MSG_VERSION) && m.changes.n > 0;
	return DELIVER;
}

TEST(below_level_11_a_copy_that_ends_before_a_gap_is_dropped_and_not_repeated)
{
	first_level = OLD_LEVEL;
	start_with_former_member();
	damage_segment(0);
	w.fate = count_pages;
	boot(&w.peer[2]);
	poll_for(8, 3);
	check_old_stories(2, "lost 30-39", MSG_HISTORY_LOST);
	CHECK(copied_pages > 0);
	copied_pages = 0;
	poll_for(30, 3);
	CHECK_INT(copied_pages, 0);
	stop();
}

TEST(below_level_11_holes_are_filled_and_one_that_stays_costs_its_segment)
{
	first_level = OLD_LEVEL;
	start_with_changes(3);
	lose_records(1, 3, 10);
	run(5000000);
	check_old_stories(3, "0-19", MSG_HISTORY_WHOLE);
	for (uint32_t id = 1; id <= 3; id++)
		lose_records(id, 5, 10);
	run(15000000);
	put_numbers(20, 25);
	run(1000000);
	check_old_stories(3, "lost 20-24", MSG_HISTORY_LOST);
	stop();
}

TEST(below_level_11_an_entry_whose_old_image_is_lost_costs_the_records_before_it)
{
	first_level = OLD_LEVEL;
	write_over_lost_images();
	CHECK_STR(story(1), "lost 23-24");
	CHECK_INT(check_old_form(1), 0);
	stop();
}

TEST(segments_of_level_10_open_at_level_11_and_can_have_gaps_then)
{
	first_level = OLD_LEVEL;
	start_with_changes(1);
	set_level(FORMAT_LEVEL_STREAM_GAPS);
	restart_all();
	leader(BASE);
	put_numbers(20, 25);
	run(1000000);
	CHECK_INT(count_links(1, change_log_id(BASE, log_of(1)->v[0].number)), 5);
	lose_records(1, 5, 10);
	run(1000000);
	check_stories(1, "0-4 lost 10-24", MSG_HISTORY_LOST);
	stop();
}

static void put_stored_segment(struct buf *text, const char *name, size_t index)
{
	struct store_meta m;

	run(4 * STEP_US);
	CHECK(store_mem_meta(up(1)->store, change_log_id(BASE, log_of(1)->v[index].number), false, &m));
	buf_fmt(text, "%s clock %llx config_slot %llx config", name, (unsigned long long)m.clock,
	        (unsigned long long)m.config_slot);
	golden_line(text, "", (struct bytes){ m.config, m.config_bytes });
}

TEST(the_descriptions_of_segments_are_golden)
{
	struct change_log_segment like = { .stream = LABEL, .start = change_log_after(0x3000), .lost = true };
	struct buf text = { 0 };

	start(1);
	set_level(OLD_LEVEL);
	change_log_insert(up(1)->n, replica_find(up(1)->n, BASE), 0, like);
	put_stored_segment(&text, "level-10", 0);
	set_level(FORMAT_LEVEL_STREAM_GAPS);
	like.start = change_log_at(0x2000, 3);
	change_log_insert(up(1)->n, replica_find(up(1)->n, BASE), 0, like);
	put_stored_segment(&text, "reach", 0);
	CHECK(golden_same("t/golden/change_segment-v11.txt", &text));
	buf_fini(&text);
	stop();
}

/* clang-format off */
CHECK_MAIN(X(below_level_11_only_an_unfinished_copy_has_a_reach_and_a_power_cut_hides_no_record)
           X(below_level_11_a_lost_segment_costs_those_before_it)
           X(below_level_11_a_copy_that_ends_before_a_gap_is_dropped_and_not_repeated)
           X(below_level_11_holes_are_filled_and_one_that_stays_costs_its_segment)
           X(below_level_11_an_entry_whose_old_image_is_lost_costs_the_records_before_it)
           X(segments_of_level_10_open_at_level_11_and_can_have_gaps_then)
           X(the_descriptions_of_segments_are_golden)
           X(records_that_no_replica_has_are_a_gap_between_intact_ones)
           X(a_stream_begins_after_a_gap_that_has_expired)
           X(a_hole_costs_only_the_records_that_are_really_missing)
           X(records_of_an_earlier_version_stay_readable_around_a_gap)
           X(a_snapshot_keeps_the_records_that_only_its_receiver_has)
           X(a_lost_segment_takes_no_other_with_it)
           X(a_gap_that_is_filled_leaves_segments_that_earlier_versions_keep)
           X(a_power_cut_at_any_time_of_a_snapshot_and_its_copy_hides_no_record)
           X(gaps_and_holes_are_filled_in_the_protocol_of_earlier_versions)
           X(trimming_for_space_does_not_give_up_the_newer_records_of_a_gap)
           X(one_node_that_has_trimmed_early_does_not_make_the_others_drop_older_records)
           X(a_replica_that_returns_trims_its_records_before_those_that_all_others_have_trimmed)
           X(the_intact_records_of_an_entry_are_copied_without_its_lost_ones)
           X(no_record_is_lost_before_autoadmin_has_named_the_former_members_and_they_have_responded)
           X(lost_records_are_sought_again_on_a_new_source)
           X(a_former_member_that_is_behind_does_not_delay_the_report_of_a_loss)
           X(a_replica_without_rows_gives_its_records)
           X(an_entry_whose_old_image_is_lost_leaves_a_gap_of_its_own)
           X(two_replicas_that_lack_the_same_old_image_do_not_wait_for_each_other)
           X(a_former_member_that_catches_up_makes_the_records_that_all_members_have_lost))
