/* prune, prune_apply, prune_plan, legacy_pruned: what retention leaves, with a manifest and in format 1. */
#include "t/unit/ddb-archive/prune/prune_bench.h"

#define ID "00000000000001-0123abcd"

static int prune_with(const char *option)
{
	struct buf out = { 0 };
	int code = bench_run(cmd_prune, "--keep-within=1d", option, &out);

	buf_fini(&out);
	CHECK_INT(folder_refresh(&bench), 0);
	return code;
}

static void begin(unsigned level)
{
	begin_level(level);
	enter_snapshot(1);
	enter_segments(WRITES, 1, 12);
	enter_snapshot(5);
	enter_snapshot(11);
}

static void enter_backup(const char *row, const char *name, uint64_t value)
{
	struct item_build head;

	open_head(&head);
	attr_put_u64(&head, name, value);
	enter(mem_fmt("backup/" ID "/%s", row), &head, BYTES_NONE);
}

static uint64_t floor_of_table(void)
{
	struct coverage c;
	uint64_t floor;

	CHECK_INT(tables_get(&bench, TABLE, &c), 0);
	floor = c.floor;
	coverage_fini(&c);
	return floor;
}

TEST(the_period_begins_with_the_last_snapshot_before_the_limit)
{
	for (unsigned level = 10; level <= 11; level++) {
		begin(level);
		CHECK_INT(prune_with("--quiet"), 0);
		CHECK_STR(layout(), "@11 11-12");
		CHECK(floor_of_table() == 10500 && has_files(1, "*/snap/*/00000000*") && has_files(1, "*/log/*") && reaches(12));
		CHECK(has_files(level == 10, "*/pruned/*"));
		bench_close();
	}
}

TEST(a_snapshot_after_the_restorable_time_replaces_nothing)
{
	begin(11);
	covered.time = 10000;
	CHECK_INT(folder_commit(&bench, cover_table, NULL), 0);
	CHECK_INT(prune_with("--quiet"), 0);
	CHECK_STR(layout(), "@5 @11 5-6 7-8 9-10 11-12");
	bench_close();
}

TEST(a_backup_keeps_what_it_reads_from_its_request_until_its_deletion)
{
	for (unsigned level = 10; level <= 11; level++) {
		begin(level);
		enter_backup("asked", "Created", 1);
		CHECK_INT(prune_with("--quiet"), 0);
		CHECK_STR(layout(), "@1 @5 @11 1-2 3-4 5-6 7-8 9-10 11-12");
		enter_backup("done", "Time", 7500);
		CHECK_INT(prune_with("--quiet"), 0);
		CHECK_STR(layout(), level == 10 ? "@5 @11 5-6 7-8 9-10 11-12" : "@5 @11 5-6 7-8 11-12");
		CHECK(reaches(8) && floor_of_table() == 10500);
		CHECK_INT(prune_with("--delete-backup=00000000000002-0123abcd"), DDB_EXIT_NEGATIVE);
		CHECK_INT(prune_with("--delete-backup=arn:aws:dynamodb:here:0:table/t/backup/" ID), 0);
		CHECK_STR(layout(), "@11 11-12");
		bench_close();
	}
}

TEST(a_segment_that_reaches_beyond_the_oldest_snapshot_stays)
{
	for (unsigned level = 10; level <= 11; level++) {
		begin(level);
		enter_segment(WRITES, 13, 20);
		enter_snapshot(15);
		CHECK_INT(prune_with("--quiet"), 0);
		CHECK_STR(layout(), level == 10 ? "@11 @15 11-12 13-20" : "@15 13-20");
		CHECK(reaches(20));
		bench_close();
	}
}

/* A stalled writer has stored the slots 3 to 8 after a prune.  That of an earlier version will delete them again. */
TEST(in_format_1_a_segment_that_begins_before_a_backups_snapshot_replaces_no_other)
{
	begin_level(10);
	enter_segment(WRITES, 3, 8);
	enter_snapshot(5);
	enter_segments(WRITES, 5, 14);
	enter_snapshot(13);
	enter_backup("asked", "Created", 1);
	enter_backup("done", "Time", 7500);
	CHECK_INT(prune_with("--quiet"), 0);
	CHECK_STR(layout(), "@5 @13 3-8 5-6 7-8 9-10 13-14");
	bench_close();
}

TEST(nothing_is_given_up_for_a_snapshot_that_is_damaged_or_incomplete)
{
	begin(11);
	CHECK_INT(in_folder("echo rot >$(echo " GROUP_DIR "snap/*b/*)"), 0);
	CHECK_INT(prune_with("--quiet"), DDB_EXIT_NEGATIVE);
	CHECK_STR(layout(), "@1 @5 @11 1-2 3-4 5-6 7-8 9-10 11-12");
	CHECK_INT(in_folder("rm " GROUP_DIR "snap/*b/*"), 0);
	CHECK_INT(prune_with("--quiet"), 0);
	CHECK_STR(layout(), "@5 @11 5-6 7-8 9-10 11-12");
	bench_close();
}

static int delete_backup(struct archive *a, void *arg)
{
	(void)arg;
	return rows_delete_all(a, "backup/");
}

TEST(of_a_dropped_table_only_the_backups_stay)
{
	struct buf out = { 0 };

	for (unsigned level = 10; level <= 11; level++) {
		begin(level);
		enter_backup("asked", "Created", 1);
		enter_backup("done", "Time", 1500);
		covered.dropped = covered.time;
		coverage_exclude(&covered, &(struct coverage_range){ COVERAGE_GAP, 4000, .to = 4500 });
		CHECK_INT(folder_commit(&bench, cover_table, NULL), 0);
		CHECK_INT(prune_with("--quiet"), 0);
		CHECK_STR(layout(), level == 10 ? "@1 1-2 3-4" : "@1 1-2");
		CHECK_INT(floor_of_table(), 0);
		CHECK_INT(folder_commit(&bench, delete_backup, NULL), 0);
		CHECK_INT(bench_run(cmd_prune, "--keep-within=36500d", "--quiet", &out), 0); /* it stays expired */
		CHECK_STR(keys_of(level, "t"), "");
		CHECK(has_files(0, "t/*") && has_files(0, "dropped/*") && has_files(0, "gap/*"));
		coverage_fini(&covered);
		bench_close();
	}
	buf_fini(&out);
}

CHECK_MAIN(X(the_period_begins_with_the_last_snapshot_before_the_limit)
	X(a_snapshot_after_the_restorable_time_replaces_nothing)
	X(a_backup_keeps_what_it_reads_from_its_request_until_its_deletion)
	X(a_segment_that_reaches_beyond_the_oldest_snapshot_stays)
	X(in_format_1_a_segment_that_begins_before_a_backups_snapshot_replaces_no_other)
	X(nothing_is_given_up_for_a_snapshot_that_is_damaged_or_incomplete)
	X(of_a_dropped_table_only_the_backups_stay))
