/* sweep, erase: what is deleted besides the manifest's objects, and when. */
#include "t/unit/ddb-archive/prune/prune_bench.h"

#include "cmd/ddb-archive/folder/commit.h"

static void upload_only(uint64_t number, struct row_list *staged)
{
	char *key = mem_fmt(GROUP_DIR "snap/0000000000000009/%08" PRIx64, number);
	struct buf raw = { 0 };

	object_wrap(OBJECT_ZLIB, ITEM_EMPTY, BYTES_LIT("items"), &raw);
	CHECK_INT(upload_store(&bench, &(struct upload){ key, ITEM_EMPTY, buf_view(&raw), 0 }, staged), 0);
	buf_fini(&raw);
	free(key);
}

static int expire_log(struct archive *a, void *arg)
{
	struct rows r = rows_begin(a, GROUP_DIR "log/");

	(void)arg;
	while (rows_next(&r))
		r.code = sweep_expire(a, &r.row, clock_wall_us(), false);
	return rows_end(&r);
}

static int write_pages(struct archive *a, void *arg)
{
	static const uint8_t filling[4096];
	struct item_build b;
	int code = 0;

	(void)arg;
	open_head(&b);
	item_build_name(&b, BYTES_LIT("Filling")), item_build_b(&b, (struct bytes){ filling, sizeof filling });
	item_build_close(&b);
	for (unsigned i = 0; i < 60 && code == 0; i++)
		code = rows_put_head(a, item_build_view(&b), "state/filling-%u", i);
	folder_renew(a, FOLDER_NEW_PAGES);
	item_build_fini(&b);
	return code;
}

static void beat(unsigned n)
{
	while (n-- > 0)
		CHECK_INT(folder_commit(&bench, NULL, NULL), 0);
}

TEST(an_upload_may_take_a_day_and_cannot_be_entered_once_it_is_deleted)
{
	struct row_list staged = { .n = 0 };
	struct manifest_row row;

	begin_level(11);
	upload_only(0, &staged);
	upload_only(1, &staged);
	CHECK_INT(sweep_in(0, SWEEP_NOW) + sweep_in(24 * HOUR, SWEEP_NOW) + sweep_in(24 * HOUR, SWEEP_FULL), 0);
	row = row_list_at(&staged, 0);
	CHECK_INT(upload_enter(&bench, &row), 0);
	upload_only(2, &staged);
	CHECK_INT(sweep_in(26 * HOUR, SWEEP_NOW), 0);
	CHECK_INT(sweep_in(27 * HOUR, SWEEP_NOW), 1);
	CHECK(has_files(0, "*/00000001-*") && has_files(2, "*/snap/*"));
	row = row_list_at(&staged, 1);
	CHECK_INT(upload_enter(&bench, &row), DDB_EXIT_UNAVAILABLE);
	row = row_list_at(&staged, 2);
	CHECK_INT(upload_enter(&bench, &row), 0);
	row_list_fini(&staged);
	bench_close();
}

TEST(the_agent_leaves_expired_objects_until_its_next_run)
{
	begin_level(11);
	enter_segments(WRITES, 1, 6);
	CHECK_INT(folder_commit(&bench, expire_log, NULL), 0);
	CHECK_INT(sweep_in(0, SWEEP_ROUTINE) + sweep_in(HOUR / 2, SWEEP_ROUTINE), 0);
	CHECK_INT(sweep_in(HOUR - HOUR / 60, SWEEP_ROUTINE), 3);
	CHECK(has_files(0, "t/*"));
	CHECK_STR(keys_of(11, "expired/"), "");
	bench_close();
}

TEST(a_sweep_that_has_to_stop_is_continued)
{
	struct erase e = { &cron, .left = 2 };

	begin_level(11);
	enter_segments(WRITES, 1, 10);
	CHECK_INT(folder_commit(&bench, expire_log, NULL), 0);
	CHECK_INT(sweep_folder(&bench, &e, SWEEP_NOW, clock_wall_us()), 0);
	CHECK(e.done.n == 2 && e.stayed == 3 && has_files(3, "t/*"));
	CHECK_INT(sweep_in(0, SWEEP_NOW), 3);
	row_list_fini(&e.done);
	bench_close();
}

TEST(commits_go_after_an_hour_or_when_the_storage_is_full_but_never_the_newest)
{
	begin_level(11);
	beat(28);
	CHECK_INT(sweep_in(HOUR / 2, SWEEP_NOW), 0);
	CHECK_INT(sweep_in(2 * HOUR, SWEEP_ROUTINE), 30 - COMMIT_KEPT);
	beat(5);
	CHECK_INT(sweep_in(0, SWEEP_FULL), 5);
	CHECK(has_files(COMMIT_KEPT, "commit/*") && has_files(1, "commit/ffffffffffffffdc")); /* number 35 */
	bench_close();
}

TEST(a_page_stays_while_any_remaining_commit_names_it)
{
	begin_level(11);
	CHECK_INT(folder_commit(&bench, write_pages, NULL), 0);
	beat(20);
	CHECK(has_files(2, "page/*"));
	CHECK_INT(folder_commit(&bench, write_pages, NULL), 0);
	beat(COMMIT_KEPT - 2);
	sweep_in(2 * HOUR, SWEEP_NOW);
	CHECK(has_files(4, "page/*"));
	beat(1);
	sweep_in(2 * HOUR, SWEEP_NOW);
	CHECK(has_files(2, "page/*"));
	CHECK_STR(keys_of(11, "state/filling-5"), "0 1 2 3 4 5 6 7 8 9");
	bench_close();
}

TEST(foreign_files_stay_and_a_converted_folder_keeps_its_data_and_its_last_heartbeat)
{
	begin_level(10);
	enter_snapshot(1);
	enter_segments(WRITES, 1, 4);
	CHECK_INT(sweep_in(100 * HOUR, SWEEP_NOW), 0);
	bench.cluster.level = 11;
	beat(1);
	CHECK_INT(in_folder("rm owner/ffffffffffffffff && touch fenced README commit/x " GROUP_DIR "log/0000000000000001.bak"), 0);
	for (unsigned day = 0; day < 4; day++)
		sweep_in(day * 30 * HOUR, SWEEP_NOW);
	CHECK(has_files(0, "*/end") && has_files(0, "*/floor/*") && has_files(1, "owner/ffffffffffffffff"));
	CHECK_INT(in_folder("ls fenced README commit/x " GROUP_DIR "log/*.bak >/dev/null"), 0);
	CHECK(has_files(1, "*/snap/*") && reaches(4));
	bench_close();
}

TEST(no_upload_is_deleted_while_an_older_commit_stands_in_for_the_newest)
{
	struct row_list staged = { .n = 0 };

	begin_level(11);
	upload_only(0, &staged);
	sweep_in(0, SWEEP_NOW);
	sweep_in(26 * HOUR, SWEEP_NOW);
	beat(1);
	CHECK_INT(in_folder("echo rot >commit/$(ls commit | head -n 1)"), 0);
	CHECK_INT(sweep_in(27 * HOUR, SWEEP_NOW), 0);
	beat(1);
	CHECK_INT(sweep_in(27 * HOUR, SWEEP_NOW), 1);
	row_list_fini(&staged);
	bench_close();
}

CHECK_MAIN(X(an_upload_may_take_a_day_and_cannot_be_entered_once_it_is_deleted)
	X(the_agent_leaves_expired_objects_until_its_next_run)
	X(a_sweep_that_has_to_stop_is_continued)
	X(commits_go_after_an_hour_or_when_the_storage_is_full_but_never_the_newest)
	X(a_page_stays_while_any_remaining_commit_names_it)
	X(foreign_files_stay_and_a_converted_folder_keeps_its_data_and_its_last_heartbeat)
	X(no_upload_is_deleted_while_an_older_commit_stands_in_for_the_newest))
