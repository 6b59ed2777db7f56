/* push, snapshot: which time the archive calls complete, over fake leaders whose clocks differ and whose items are locked. */
#include "t/unit/ddb-archive/push/push_bench.h"

TEST(an_idle_table_is_complete_until_now_without_an_entry)
{
	struct push p;

	start(&p);
	for (int i = 0; i < 3; i++) {
		fake[0].wall = (fake[1].wall += 10000000) + 2000000;
		CHECK_INT(push_run(&bench, &p), 0);
		CHECK_INT(p.restorable_time, fake[1].wall);
	}
	CHECK_INT(fake[0].chosen + fake[1].chosen, 2);
	stop(&p);
}

TEST(a_backup_is_as_late_as_the_latest_write_of_any_partition)
{
	uint64_t time = 0, written;
	struct push p;

	start(&p);
	written = append(&fake[1], NOW + 50000);
	CHECK_INT(push_finalize(&bench, &p, &time), 0);
	CHECK(time >= written);
	CHECK(p.restorable_time >= time);
	stop(&p);
}

TEST(no_later_leader_can_write_before_a_final_time)
{
	uint64_t time = 0;
	struct push p;

	start(&p);
	CHECK_INT(push_finalize(&bench, &p, &time), 0);
	for (size_t i = 0; i < 2; i++) {
		fake[i].wall = NOW - HOUR;
		fake[i].promised = 0;
		CHECK(append(&fake[i], 0) > time);
	}
	stop(&p);
}

TEST(the_no_op_of_a_backup_causes_no_snapshot)
{
	uint64_t time = 0;
	struct push p;

	start(&p);
	CHECK_INT(push_finalize(&bench, &p, &time), 0);
	push_end(&p);
	p = (struct push){ .snapshot = true };
	CHECK_INT(push_begin(&bench, "t", &p), 0);
	CHECK_INT(push_run(&bench, &p), 0);
	CHECK_INT(p.chain[0].next, 3);
	CHECK_INT(p.chain[0].snapshot, 2);
	stop(&p);
}

TEST(a_write_from_when_clocks_were_ahead_can_be_restored_at_once)
{
	uint64_t written;
	struct push p;

	start(&p);
	written = append(&fake[0], NOW + HOUR);
	CHECK_INT(push_run(&bench, &p), 0);
	CHECK(p.restorable_time >= written);
	CHECK_INT(push_run(&bench, &p), 0);
	CHECK_INT(fake[0].chosen + fake[1].chosen, 4);           /* one no-op in all */
	stop(&p);
}

TEST(no_time_behind_a_lock_is_complete)
{
	uint64_t time = 0;
	struct push p;

	start(&p);
	fake[0].locked = append(&fake[0], 0);
	fake[0].reads = 8;
	fake[0].wall = fake[1].wall = NOW + 2000;
	append(&fake[0], 0);
	CHECK_INT(push_run(&bench, &p), 0);
	CHECK_INT(p.restorable_time, fake[0].locked - 1);
	CHECK_INT(push_finalize(&bench, &p, &time), 0);
	CHECK(time >= NOW + 2000);
	CHECK(fake[0].finished > 0 && p.chain[0].next > fake[0].finished);
	CHECK(push_newest(&p) >= fake[0].time[fake[0].finished]);
	stop(&p);
}

TEST(a_snapshot_is_later_than_the_end_of_the_locks_that_it_hides)
{
	struct push p;

	start(&p);
	fake[0].locked = append(&fake[0], 0);
	fake[0].reads = 8;
	fake[1].wall = NOW + 2000;
	p.snapshot = true;
	CHECK_INT(push_run(&bench, &p), 0);
	CHECK_INT(p.chain[0].snapshot, 3);
	CHECK(fake[0].finished > 0 && p.chain[0].snapshot_time >= fake[0].time[fake[0].finished]);
	stop(&p);
}

TEST(a_busy_partition_gets_one_snapshot_although_it_has_to_catch_up_with_another)
{
	struct push p;

	start(&p);
	append(&fake[0], 0);
	append(&fake[1], NOW + 5000);
	busy = p.snapshot = true;
	CHECK_INT(push_run(&bench, &p), 0);
	CHECK_STR(keys_of(bench.cluster.level, "t/0000000000000005/g/0000000000000007/snap/"), "0000000000000002/end 0000000000000003/end");
	CHECK(p.confirmed >= NOW + 5000);
	stop(&p);
}

TEST(a_snapshot_that_meets_a_split_is_taken_again)
{
	struct push p;

	start(&p);
	append(&fake[0], 0);
	splits = 1;
	p.snapshot = true;
	CHECK_INT(push_run(&bench, &p), 0);
	CHECK_INT(splits, 0);
	CHECK_INT(p.chain[0].snapshot, 3);
	stop(&p);
}

TEST(nodes_of_an_earlier_version_are_taken_at_their_word)
{
	uint64_t time = 0;
	struct push p;

	start(&p);
	earlier_version = p.snapshot = true;
	append(&fake[0], 0);
	CHECK_INT(push_finalize(&bench, &p, &time), 0);
	CHECK_INT(time, NOW + 1000);
	stop(&p);
}

TEST(a_first_push_that_is_overtaken_continues_the_other_one)
{
	struct push fast, slow = { .restorable_time = 0 };
	uint64_t end;

	start_unarchived(&fast);
	CHECK_INT(push_begin(&bench, "t", &slow), 0);
	busy = true;
	CHECK_INT(push_run(&bench, &fast), 0);
	fake[0].wall = fake[1].wall = NOW + 1000;
	append(&fake[0], 0);
	end = fake[0].chosen + 1;
	CHECK_INT(push_run(&bench, &slow), 0);
	check_unbroken(end);
	CHECK_INT(slow.chain[0].snapshot, fast.chain[0].snapshot);
	CHECK_INT(slow.floor, fast.floor);
	push_end(&slow);
	stop(&fast);
}

TEST(a_push_that_many_others_have_overtaken_skips_the_entries_that_they_have_archived)
{
	struct push slow, fast = { .restorable_time = 0 };

	start(&slow);
	CHECK_INT(push_begin(&bench, "t", &fast), 0);
	for (int i = 0; i < 10; i++) {
		append(&fake[0], 0);
		CHECK_INT(push_run(&bench, &fast), 0);
	}
	append(&fake[0], 0);
	fake[0].sent = 0;
	CHECK_INT(push_run(&bench, &slow), 0);
	/* It asks for the last archived entry to compare the histories, and the fake adds the new one.  Then it reads the new one. */
	CHECK_INT(fake[0].sent, 2 + 1);
	check_unbroken(fake[0].chosen + 1);
	push_end(&fast);
	stop(&slow);
}

TEST(a_first_snapshot_that_fails_leaves_no_hole)
{
	struct buf head = { 0 };
	struct push p;
	uint64_t end;

	start_unarchived(&p);
	busy = true;
	failures = 1;
	CHECK(push_run(&bench, &p) != 0);                /* at its first scan */
	failures = 1;
	CHECK(push_run(&bench, &p) != 0);                /* after it has stored segments */
	push_end(&p);
	append(&fake[0], 0);
	end = fake[0].chosen + 1;
	p = (struct push){ .restorable_time = 0 };
	CHECK_INT(push_begin(&bench, "t", &p), 0);
	CHECK_INT(push_run(&bench, &p), 0);
	check_unbroken(end);
	CHECK_INT(rows_get(&bench, &head, BENCH_SNAPSHOT "/end", TABLE, UINT64_C(7), p.chain[0].snapshot), 0);
	CHECK_INT(attr_number(buf_view(&head), "Begins"), 1);
	buf_fini(&head);
	stop(&p);
}

TEST(a_first_snapshot_marks_where_the_log_begins)
{
	struct push p;

	start_unarchived(&p);
	busy = true;
	CHECK_INT(push_run(&bench, &p), 0);
	CHECK_INT(p.chain[0].snapshot, 2);
	check_unbroken(3);
	stop(&p);
}

TEST(a_snapshot_goes_on_where_a_scan_has_paused)
{
	struct push p;

	pauses = 2;
	resumed = 0;
	start(&p);
	CHECK_INT(resumed, 2);
	stop(&p);
}

static void begin_anew(struct push *p)
{
	push_end(p);
	*p = (struct push){ .restorable_time = 0 };
	CHECK_INT(push_begin(&bench, "t", p), 0);
}

TEST(the_log_after_the_snapshot_of_another_process_is_no_gap)
{
	struct push slow, other = { .snapshot = true };
	uint64_t floor;

	start(&slow);
	floor = slow.floor;
	set_clocks(NOW + 2000);
	append(&fake[0], 0);
	CHECK_INT(push_begin(&bench, "t", &other), 0);
	CHECK_INT(push_run(&bench, &other), 0);
	begin_anew(&other);
	append(&fake[0], 0);
	CHECK_INT(push_run(&bench, &other), 0);
	CHECK_INT(push_run(&bench, &slow), 0);
	CHECK_INT(slow.floor, floor);
	CHECK_INT(slow.chain[0].snapshot, other.chain[0].snapshot);
	push_end(&other);
	stop(&slow);
}

static bool is_refused(uint64_t time)
{
	return coverage_range_at(row_of_table(), COVERAGE_CLOCK, time) != NULL;
}

TEST(the_restorable_time_of_an_idle_table_comes_back_with_the_clocks)
{
	struct push p;

	start(&p);
	push_at(&p, NOW + HOUR);
	begin_anew(&p);
	push_at(&p, NOW + 2000);
	CHECK_INT(announced(), NOW + 2000);
	CHECK_INT(fake[0].chosen + fake[1].chosen, 2);
	CHECK(!is_refused(NOW + 2000));
	stop(&p);
}

/* A sweep of tombstones gets the time of the previous entry, however old that is. */
TEST(an_entry_from_before_the_restorable_time_costs_no_restorable_time)
{
	struct push p;

	start(&p);
	push_at(&p, NOW + HOUR);
	fake[0].time[++fake[0].chosen] = NOW + 1;
	down = true;
	CHECK(push_run(&bench, &p) != 0);
	CHECK_INT(p.chain[0].time, NOW + 1);
	CHECK_INT(announced(), NOW + HOUR);
	stop(&p);
}

/* A transaction locks items of both partitions, and commits in partition 7.  Returns its commit timestamp. */
static uint64_t commit_half(void)
{
	uint64_t commit;

	fake[1].locked = append(&fake[1], 0);
	fake[1].reads = UINT32_MAX;
	commit = max_of(append(&fake[0], 0), fake[1].locked) + 1;
	append(&fake[0], commit + 1);
	return fake[0].commit[fake[0].chosen] = commit;
}

static void commit_rest(uint64_t commit)
{
	append(&fake[1], commit + 1);
	fake[1].commit[fake[1].chosen] = commit;
	fake[1].locked = 0;
}

static uint64_t restorable(void)
{
	const struct coverage *row = row_of_table();

	return MIN(row->time, coverage_merge_intents(row).own);
}

static int resolve(struct push *p, bool across)
{
	struct resolve proof = { &(struct resolve_table){ .id = TABLE, .p = p }, 1, .across = across };
	int code = resolve_prove(&bench, &proof);

	if (code == 0)
		code = push_commit_all(&bench, NULL, 0, &proof, NULL, NULL);
	resolve_fini(&proof);
	return code;
}

TEST(a_slow_process_that_publishes_a_broken_promise_tears_no_transaction)
{
	struct push slow, other = { .restorable_time = 0 };
	uint64_t commit;

	start(&slow);
	slow.log_only = true;
	set_clocks(NOW + 9000);
	CHECK_INT(push_stage(&bench, &slow), 0);
	set_clocks(NOW + 5000);
	commit = commit_half();
	CHECK_INT(push_begin(&bench, "t", &other), 0);
	down = true;
	CHECK(push_run(&bench, &other) != 0);
	CHECK_INT(push_commit(&bench, &slow, NULL, NULL), 0);
	CHECK(announced() > commit && restorable() < commit);

	down = false;
	set_clocks(NOW + 9500);
	CHECK_INT(resolve(&other, false), 0);    /* partition 8 still has the lock */
	CHECK(restorable() < commit);
	commit_rest(commit);
	CHECK_INT(resolve(&other, false), 0);    /* its commit is not archived */
	CHECK(restorable() < commit);
	push_at(&other, NOW + 9900);
	CHECK_INT(restorable(), NOW + 9900);
	CHECK_INT(fake[0].chosen + fake[1].chosen, 6);   /* no no-op */
	push_end(&other);
	stop(&slow);
}

TEST(a_slow_process_brings_no_resolved_intent_back)
{
	for (int across = 0; across < 2; across++) {
		struct push slow, fast = { .restorable_time = 0 };
		uint64_t commit;

		start(&slow);
		slow.log_only = true;
		commit_rest(commit_half());
		set_clocks(NOW + 5000);
		commit = commit_half();
		push_at(&slow, NOW + 6000);              /* it can prove the first transaction alone */
		commit_rest(commit);
		set_clocks(NOW + 9000);
		CHECK_INT(push_begin(&bench, "t", &fast), 0);
		overtakes = &fast;
		CHECK_INT(resolve(&slow, across), 0);
		overtakes = NULL;
		CHECK_INT(restorable(), NOW + 9000);
		push_end(&fast);
		stop(&slow);
	}
}

static int put_row(struct archive *a, void *row)
{
	return tables_put(a, row);
}

/* It is closed, and ends before NOW + 9500. */
static void add_gap(uint64_t table, uint64_t from)
{
	struct coverage row;

	CHECK_INT(tables_get(&bench, table, &row), 0);
	row.floor = row.floor > 0 ? row.floor : NOW;
	coverage_exclude(&row, &(struct coverage_range){ COVERAGE_GAP, from, .to = NOW + 9400 });
	CHECK_INT(folder_commit(&bench, put_row, &row), 0);
	coverage_fini(&row);
}

TEST(a_transaction_from_before_a_gap_that_turns_up_after_it_is_refused_for_good)
{
	struct resolve_table both[] = { { .id = TABLE }, { .id = TABLE + 1 } };
	struct resolve proof = { both, 2, .across = true };
	const struct coverage_range *torn;
	uint64_t commit;
	struct push p;

	start(&p);
	p.log_only = true;
	CHECK_INT(resolve(&p, true), 0);
	add_gap(TABLE, NOW + 8000);
	commit = commit_half();
	commit_rest(commit);
	push_at(&p, NOW + 9900);
	CHECK(!is_refused(commit - 1) && is_refused(commit) && is_refused(NOW + 8000) && !is_refused(NOW + 8001));
	add_gap(TABLE + 1, NOW + 9000);
	both[0].p = &p;
	CHECK_INT(resolve_prove(&bench, &proof), 0);
	CHECK_INT(push_commit_all(&bench, NULL, 0, &proof, NULL, NULL), 0);
	torn = coverage_range_at(row_of_table(), COVERAGE_TORN, NOW + 9000);
	CHECK(torn != NULL && torn->from == commit - 1);
	resolve_fini(&proof);
	stop(&p);
}

TEST(a_push_that_has_stood_still_records_no_gap_where_others_have_archived)
{
	struct push p;

	start(&p);
	append(&fake[0], 0);
	push_elsewhere(false);
	fake[0].trimmed = fake[0].chosen;
	append(&fake[0], 0);
	p.log_only = true;
	push_at(&p, NOW + 2000);
	CHECK(count_gaps() == 0 && announced() == NOW + 2000);
	check_unbroken(fake[0].chosen + 1);
	stop(&p);
}

TEST(a_gap_excludes_the_times_up_to_the_next_snapshot_and_leaves_the_floor)
{
	const struct coverage *row;
	uint64_t floor;
	struct push p;

	start(&p);
	floor = p.floor;
	push_at(&p, NOW + 2000);
	append(&fake[0], 0);
	fake[0].trimmed = fake[0].chosen;
	p.log_only = true;
	push_at(&p, NOW + 3000);
	row = row_of_table();
	CHECK(p.due && row->time == NOW + 2000 && row->ranges == 1 && row->range->to == COVERAGE_OPEN);
	p.log_only = false;
	push_at(&p, NOW + 4000);
	row = row_of_table();
	CHECK(row->floor == floor && row->time == NOW + 4000 && row->ranges == 1 && !row->range->acknowledged);
	CHECK(row->range->from == NOW + 2000 && row->range->to == p.chain[0].snapshot_time);
	stop(&p);
}

TEST(a_process_that_has_stood_still_takes_no_time_back)
{
	struct push slow;

	start(&slow);
	CHECK_INT(push_stage(&bench, &slow), 0);
	set_clocks(NOW + HOUR);
	push_elsewhere(false);
	CHECK_INT(folder_refresh(&bench), 0);
	for (int commits = 0; commits < 2; commits++) { /* flush commits twice what it has staged once */
		CHECK_INT(push_commit(&bench, &slow, NULL, NULL), 0);
		CHECK_INT(announced(), NOW + HOUR);
	}
	stop(&slow);
}

TEST(the_times_at_which_timestamps_were_ahead_are_refused)
{
	uint64_t before, ahead;
	struct push p;

	start(&p);
	before = append(&fake[0], 0);
	push_at(&p, NOW + 2000);
	set_clocks(NOW + HOUR);
	append(&fake[0], 0);
	push_at(&p, NOW + HOUR);
	begin_anew(&p);
	push_at(&p, NOW + 9000);
	CHECK(!is_refused(before) && is_refused(NOW + 3000) && is_refused(NOW + HOUR - 1));
	ahead = append(&fake[1], NOW + HOUR + 5);
	push_at(&p, NOW + 10000);
	CHECK(is_refused(ahead - 1) && !is_refused(ahead) && announced() == ahead);
	stop(&p);
}

TEST(clocks_that_were_set_back_by_mistake_cost_only_the_times_that_they_showed)
{
	struct push p;

	start(&p);
	set_clocks(NOW + HOUR);
	append(&fake[0], 0);
	push_at(&p, NOW + HOUR);
	push_at(&p, NOW + 9000);
	CHECK(is_refused(NOW + HOUR / 2));
	push_at(&p, NOW + HOUR + 9000);
	CHECK(is_refused(NOW + 8999) && !is_refused(NOW + HOUR / 2) && p.ahead.range.to == 0);
	stop(&p);
}

TEST(times_after_a_write_by_clocks_that_were_behind_are_refused)
{
	for (int written = 0; written < 2; written++) {
		struct push p;

		start(&p);
		push_at(&p, NOW + 2ull * HOUR);
		begin_anew(&p);
		push_at(&p, NOW + 2ull * HOUR);
		push_at(&p, NOW + HOUR);
		if (written)
			append(&fake[0], 0);
		push_at(&p, NOW + 2ull * HOUR + 9000);
		CHECK_INT(is_refused(NOW + HOUR), written);
		CHECK_INT(leap_take_forward(&p.leap), 0);
		CHECK_INT(is_refused(NOW + 2ull * HOUR), written);
		CHECK(!is_refused(NOW + HOUR / 2) && !is_refused(NOW + 2ull * HOUR + 9000));
		stop(&p);
	}
}

TEST(a_leap_forward_that_corrects_no_known_one_is_told_once)
{
	struct push p;

	start(&p);
	CHECK_INT(leap_take_forward(&p.leap), 0);
	push_at(&p, NOW + HOUR);
	CHECK(leap_take_forward(&p.leap) > HOUR / 2);
	CHECK_INT(leap_take_forward(&p.leap), 0);
	stop(&p);
}

TEST(a_new_process_notices_the_reset_of_an_idle_table)
{
	for (int shorter = 0; shorter < 2; shorter++) {
		struct push p;
		int code;

		start(&p);
		append(&fake[0], 0);
		CHECK_INT(push_run(&bench, &p), 0);
		if (shorter)
			fake[0].chosen--;
		else
			fake[0].time[2]++;
		push_end(&p);
		code = push_begin(&bench, "t", &p);
		/* At the newer level it would begin a new timeline, but no autoadmin responds. */
		CHECK_INT(code == 0 ? push_run(&bench, &p) : code, bench.cluster.level > 0 ? DDB_EXIT_UNAVAILABLE : DDB_EXIT_NEGATIVE);
		stop(&p);
	}
}

#define IN_BOTH_FORMATS \
	X(an_idle_table_is_complete_until_now_without_an_entry) \
	X(a_backup_is_as_late_as_the_latest_write_of_any_partition) \
	X(no_later_leader_can_write_before_a_final_time) \
	X(the_no_op_of_a_backup_causes_no_snapshot) \
	X(a_write_from_when_clocks_were_ahead_can_be_restored_at_once) \
	X(no_time_behind_a_lock_is_complete) \
	X(a_snapshot_is_later_than_the_end_of_the_locks_that_it_hides) \
	X(a_snapshot_that_meets_a_split_is_taken_again) \
	X(a_busy_partition_gets_one_snapshot_although_it_has_to_catch_up_with_another) \
	X(nodes_of_an_earlier_version_are_taken_at_their_word) \
	X(a_first_push_that_is_overtaken_continues_the_other_one) \
	X(a_push_that_many_others_have_overtaken_skips_the_entries_that_they_have_archived) \
	X(a_first_snapshot_that_fails_leaves_no_hole) \
	X(a_first_snapshot_marks_where_the_log_begins) \
	X(a_snapshot_goes_on_where_a_scan_has_paused) \
	X(the_log_after_the_snapshot_of_another_process_is_no_gap) \
	X(the_restorable_time_of_an_idle_table_comes_back_with_the_clocks) \
	X(an_entry_from_before_the_restorable_time_costs_no_restorable_time) \
	X(a_slow_process_that_publishes_a_broken_promise_tears_no_transaction) \
	X(a_slow_process_brings_no_resolved_intent_back) \
	X(a_transaction_from_before_a_gap_that_turns_up_after_it_is_refused_for_good) \
	X(a_push_that_has_stood_still_records_no_gap_where_others_have_archived) \
	X(a_gap_excludes_the_times_up_to_the_next_snapshot_and_leaves_the_floor) \
	X(a_process_that_has_stood_still_takes_no_time_back) \
	X(the_times_at_which_timestamps_were_ahead_are_refused) \
	X(clocks_that_were_set_back_by_mistake_cost_only_the_times_that_they_showed) \
	X(times_after_a_write_by_clocks_that_were_behind_are_refused) \
	X(a_leap_forward_that_corrects_no_known_one_is_told_once) \
	X(a_new_process_notices_the_reset_of_an_idle_table)

CHECK_MAIN(IN_BOTH_FORMATS
	bench.cluster.level = FORMAT_LEVEL_MANIFEST;
	IN_BOTH_FORMATS)
