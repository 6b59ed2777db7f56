/* push, snapshot: which time the archive calls complete, over fake leaders whose clocks differ and whose items are locked. */
#include "t/unit/ddb-archive/archive_bench.h"
#include "cmd/ddb-archive/push/push.h"
#include "cmd/ddb-archive/push/resolve.h"
#include "base/clock.h"
#include "base/exit.h"
#include "cmd/ddb-archive/format/gap.h"
#include "cmd/ddb-archive/format/health_pipe.h"
#include "cmd/ddb-archive/format/intent.h"
#include "cmd/ddb-archive/format/inventory.h"
#include "cmd/ddb-archive/format/restorable_time.h"
#include "t/unit/ddb-archive/push/leader_fake.h"

/* Both partitions have one entry. */
static void start_unarchived(struct push *p)
{
	bench_open();
	bench.link = rpc_open(bench_dir, &bench.cluster);
	earlier_version = busy = down = false;
	for (size_t i = 0; i < 2; i++) {
		fake[i] = (struct leader_fake){ .wall = NOW };
		append(&fake[i], 0);
	}
	*p = (struct push){ .restorable_time = 0 };
	CHECK_INT(push_begin(&bench, "t", p), 0);
}

static void start(struct push *p)
{
	start_unarchived(p);
	CHECK_INT(push_run(&bench, p), 0);
	fake[0].wall = fake[1].wall = NOW + 1000;
}

static void stop(struct push *p)
{
	push_end(p);
	rpc_close(bench.link);
	bench_close();
}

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

/* From the first object of partition 7 on, each slot that was chosen before `end` is in a segment. */
static void check_unbroken(uint64_t end)
{
	const struct inventory_group *g;
	struct inventory i;
	uint64_t next;

	CHECK_INT(inventory_read(&bench, TABLE, &i), 0);
	g = inventory_group(&i, 7);
	next = g->snapshot[0].slot < g->segment[0].first ? g->snapshot[0].slot : g->segment[0].first;
	for (size_t s = 0; s < g->segments; s++) {
		struct inventory_times t;

		CHECK_INT(inventory_segment_times(&bench, &i, g, s, &t), 0);
		CHECK_INT(g->segment[s].first, next);
		next = t.last + 1;
	}
	CHECK(next >= end);
	inventory_fini(&i);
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

TEST(a_push_that_many_others_have_overtaken_reads_each_entry_once)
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
	CHECK_INT(fake[0].sent, 11);
	check_unbroken(fake[0].chosen + 1);
	push_end(&fast);
	stop(&slow);
}

TEST(a_push_continues_the_log_of_a_first_snapshot_that_failed)
{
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
	CHECK(p.chain[0].begins);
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
	start(&p);
	CHECK_INT(resumed, 2);
	stop(&p);
}

/* The leaders forget their promises, as after a failover or a large step back. */
static void set_clocks(uint64_t wall)
{
	fake[0].wall = fake[1].wall = wall;
	fake[0].promised = fake[1].promised = 0;
}

static void push_at(struct push *p, uint64_t wall)
{
	set_clocks(wall);
	CHECK_INT(push_run(&bench, p), 0);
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

static uint64_t announced(void)
{
	uint64_t time;

	CHECK_INT(restorable_time_of(&bench, TABLE, &time), 0);
	return time;
}

static bool is_refused(uint64_t time)
{
	struct ahead_range r;

	CHECK_INT(ahead_range_find(&bench, TABLE, time, &r), 0);
	return r.to > 0;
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
	uint64_t time = announced();

	CHECK_INT(intent_limit(&bench, TABLE, &time), 0);
	return time;
}

TEST(a_slow_process_that_publishes_a_broken_promise_tears_no_transaction)
{
	struct push slow, other = { .restorable_time = 0 };
	uint64_t commit;

	start(&slow);
	slow.log_only = true;
	push_at(&slow, NOW + 9000);
	set_clocks(NOW + 5000);
	commit = commit_half();
	CHECK_INT(push_begin(&bench, "t", &other), 0);
	down = true;
	CHECK(push_run(&bench, &other) != 0);
	CHECK_INT(push_publish_restorable_time(&bench, &slow), 0);
	CHECK(announced() > commit && restorable() < commit);

	down = false;
	set_clocks(NOW + 9500);
	CHECK_INT(resolve_within(&bench, &other), 0);    /* partition 8 still has the lock */
	CHECK(restorable() < commit);
	commit_rest(commit);
	CHECK_INT(resolve_within(&bench, &other), 0);    /* its commit is not archived */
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
		CHECK_INT(across ? resolve_across(&bench, &(struct resolve_table){ TABLE, &slow }, 1, NULL) : resolve_within(&bench, &slow), 0);
		overtakes = NULL;
		CHECK_INT(restorable(), NOW + 9000);
		push_end(&fast);
		stop(&slow);
	}
}

TEST(a_transaction_from_before_a_gap_that_turns_up_after_it_is_refused_for_good)
{
	struct ahead_range r;
	uint64_t commit;
	struct push p;

	start(&p);
	p.log_only = true;
	CHECK_INT(gap_put(&bench, &(struct gap){ TABLE, NOW, NOW + 8000, false }), 0);
	CHECK_INT(gap_put(&bench, &(struct gap){ TABLE + 1, NOW, NOW + 9000, false }), 0);
	commit = commit_half();
	commit_rest(commit);
	push_at(&p, NOW + 9900);
	CHECK_INT(resolve_across(&bench, &(struct resolve_table){ TABLE, &p }, 1, NULL), 0);
	CHECK(!is_refused(commit - 1) && is_refused(commit) && is_refused(NOW + 8000) && !is_refused(NOW + 8001));
	CHECK_INT(ahead_range_find(&bench, AHEAD_RANGE_COMMON, NOW + 9000, &r), 0);
	CHECK_INT(r.from, commit - 1);
	stop(&p);
}

static size_t count_gaps(void)
{
	struct gap *v;
	size_t n;

	CHECK_INT(gap_list(&bench, GAP_ALL_TABLES, &v, &n), 0);
	free(v);
	return n;
}

TEST(a_push_that_has_stood_still_records_no_gap_before_it_has_read_the_archive_again)
{
	struct push_progress progress = { .noted_ms = clock_ms() - HEALTH_PIPE_STILL_MS };
	struct push p;
	uint64_t next;

	start(&p);
	next = p.chain[0].next;
	append(&fake[0], 0);
	fake[0].trimmed = fake[0].chosen;
	p.log_only = true;
	p.progress = &progress;
	CHECK_INT(push_run(&bench, &p), DDB_EXIT_UNAVAILABLE);
	CHECK(progress.stood_still && p.chain[0].next == next && count_gaps() == 0);
	progress.stood_still = false;
	push_end(&p);
	CHECK_INT(push_begin(&bench, "t", &p), 0);
	CHECK_INT(push_run(&bench, &p), 0);
	CHECK(p.chain[0].whole > next);
	stop(&p);
}

TEST(the_restorable_times_of_an_agent_whose_clock_was_ahead_hide_no_later_ones)
{
	char *name;

	bench_open();
	name = mem_fmt("%s/reach/7000000000000000", bench.id);
	CHECK_INT(restorable_time_put(&bench, &(struct restorable_time){ .table = TABLE, .time = 1 }, 1), 0);
	CHECK_INT(archive_put_marker(&bench, name), 0);
	CHECK_INT(restorable_time_put(&bench, &(struct restorable_time){ .table = TABLE, .time = 2 }, 1), 0);
	CHECK_INT(announced(), 2);
	free(name);
	bench_close();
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

/* Begin again from a checkpoint of p. */
static int resume(struct push *p)
{
	struct buf raw = { 0 };
	struct checkpoint k;
	int code;

	checkpoint_encode(&raw, &(struct checkpoint){ TABLE, p->version, p->published, p->floor, p->chain, 2 });
	CHECK(checkpoint_decode(buf_view(&raw), &k));
	push_end(p);
	*p = (struct push){ .log_only = true, .leaves_no_ops = true };
	code = push_resume(&bench, "t", &k, p);
	free(k.chain);
	buf_fini(&raw);
	return code == 0 ? push_run(&bench, p) : code;
}

TEST(a_checkpoint_is_confirmed_only_for_a_partition_with_writes)
{
	struct push p;

	start(&p);
	append(&fake[0], 0);
	append(&fake[1], 0);
	fake[0].noop[2] = fake[1].noop[2] = true;
	append(&fake[0], 0);
	CHECK_INT(resume(&p), 0);
	CHECK(!p.chain[0].assumed && p.chain[1].assumed && p.confirmed == NOW + 1000);
	check_unbroken(4);
	stop(&p);
}

TEST(an_outdated_checkpoint_causes_no_gap_where_others_have_archived_and_pruned)
{
	struct push p, other = { .snapshot = true };
	char *segment;

	start(&p);
	append(&fake[0], 0);
	CHECK_INT(push_begin(&bench, "t", &other), 0);
	CHECK_INT(push_run(&bench, &other), 0);
	segment = mem_fmt("%s/t/%016x/g/%016x/log/%016x", bench.id, TABLE, 7, 2);
	CHECK_INT(archive_delete(&bench, segment), 0);
	fake[0].trimmed = 2;
	CHECK_INT(resume(&p), 0);
	CHECK(p.chain[0].snapshot == 3 && !p.due && p.confirmed > 0);
	free(segment);
	push_end(&other);
	stop(&p);
}

TEST(a_checkpoint_hides_no_reset_of_an_idle_table)
{
	for (int shorter = 0; shorter < 2; shorter++) {
		struct push p;

		start(&p);
		append(&fake[0], 0);
		CHECK_INT(push_run(&bench, &p), 0);
		if (shorter)
			fake[0].chosen--;
		else
			fake[0].time[2]++;
		CHECK_INT(resume(&p), DDB_EXIT_NEGATIVE);
		stop(&p);
	}
}

CHECK_MAIN(X(a_checkpoint_is_confirmed_only_for_a_partition_with_writes) X(a_checkpoint_hides_no_reset_of_an_idle_table)
	   X(an_outdated_checkpoint_causes_no_gap_where_others_have_archived_and_pruned)
	   X(a_push_that_many_others_have_overtaken_reads_each_entry_once)
	   X(a_leap_forward_that_corrects_no_known_one_is_told_once) X(times_after_a_write_by_clocks_that_were_behind_are_refused)
	   X(the_restorable_time_of_an_idle_table_comes_back_with_the_clocks) X(an_entry_from_before_the_restorable_time_costs_no_restorable_time)
	   X(a_slow_process_that_publishes_a_broken_promise_tears_no_transaction) X(a_slow_process_brings_no_resolved_intent_back)
	   X(a_push_that_has_stood_still_records_no_gap_before_it_has_read_the_archive_again)
	   X(a_transaction_from_before_a_gap_that_turns_up_after_it_is_refused_for_good)
	   X(the_restorable_times_of_an_agent_whose_clock_was_ahead_hide_no_later_ones)
	   X(the_times_at_which_timestamps_were_ahead_are_refused)
	   X(clocks_that_were_set_back_by_mistake_cost_only_the_times_that_they_showed)
	   X(a_first_push_that_is_overtaken_continues_the_other_one) X(a_push_continues_the_log_of_a_first_snapshot_that_failed)
	   X(a_first_snapshot_marks_where_the_log_begins) X(a_snapshot_goes_on_where_a_scan_has_paused)
	   X(the_log_after_the_snapshot_of_another_process_is_no_gap)
	   X(an_idle_table_is_complete_until_now_without_an_entry) X(a_backup_is_as_late_as_the_latest_write_of_any_partition)
	   X(no_later_leader_can_write_before_a_final_time) X(a_write_from_when_clocks_were_ahead_can_be_restored_at_once)
	   X(no_time_behind_a_lock_is_complete) X(a_snapshot_is_later_than_the_end_of_the_locks_that_it_hides)
	   X(the_no_op_of_a_backup_causes_no_snapshot) X(a_snapshot_that_meets_a_split_is_taken_again)
	   X(nodes_of_an_earlier_version_are_taken_at_their_word))
