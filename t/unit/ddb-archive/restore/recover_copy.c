/* recover_copy: what can be recovered from an incomplete copy.  Covers cmd/ddb-archive/restore/recover_copy.c. */
#include "t/unit/ddb-archive/archive_bench.h"

#include "base/exit.h"
#include "cmd/ddb-archive/folder/commit.h"
#include "cmd/ddb-archive/restore/recover_copy.h"
#include "cmd/ddb-archive/restore/recover_read.h"

#define ROUND 6000 /* slots */
#define LOG_KEY(round) mem_fmt(BENCH_LOG, TABLE, UINT64_C(7), (uint64_t)((round) * ROUND + 1))

/* The item "a" has the last slot as its value.  Three rounds have a segment each. */
static void archive_rounds(void)
{
	file_stop_syncing();
	bench_open_at(FORMAT_LEVEL_MANIFEST);
	put_definition(BYTES_NONE, NULL);
	for (bench_group = 8; bench_group >= 7; bench_group--)
		put_snapshot(1, 500, NULL, 0);
	bench_group = 7;
	for (uint64_t round = 0; round < 3; round++) {
		put_slots(round * ROUND + 1, (round + 1) * ROUND);
		put_coverage((struct coverage){ .floor = 500, .time = (round + 1) * ROUND * 1000, .followed = true });
	}
}

static void shell(const char *command)
{
	char *line = mem_fmt("cd %s/a/%s && %s", bench_dir, bench.id, command);

	CHECK_INT(system(line), 0);
	free(line);
}

/* What a new process recovers, as "a=1 ", with "incomplete" if it says so.  Valid until the next call. */
static const char *recovered(void)
{
	static char text[100];
	struct recover_plan p = { .n = 0 };
	struct recover_copy c;
	int code;

	folder_set_free(bench.folders);
	bench.folders = folder_set_new();
	if ((code = recover_copy_open(&c, &bench)) == 0 &&
	    (code = recover_read(&bench, &p, (char[PREDECESSOR_ID_DIGITS + 1]){ "" })) == 0 &&
	    (code = recover_copy_fit(&c, &p)) == 0)
		code = folder_pin(&bench, p.v->commit);
	snprintf(text, sizeof text, "%s%s", code != 0 ? "failed " : p.v->time > 0 ? items_at(p.v->time) : "nothing ",
	         p.incomplete ? "incomplete" : "");
	recover_plan_fini(&p);
	recover_copy_close(&c);
	return text;
}

TEST(the_newest_complete_commit_is_recovered)
{
	archive_rounds();
	CHECK_STR(recovered(), "a=18000 ");
	bench_spoil(LOG_KEY(2), true);
	CHECK_STR(recovered(), "a=12000 incomplete");
	bench_spoil(LOG_KEY(1), true);
	CHECK_STR(recovered(), "a=6000 incomplete");
	bench_close();
}

TEST(without_earlier_commits_the_newest_rows_serve_for_an_earlier_time)
{
	archive_rounds();
	shell("cd commit && rm $(ls | tail -n +2)");
	bench_spoil(LOG_KEY(2), true);
	CHECK_STR(recovered(), "a=12000 incomplete");
	bench_spoil(LOG_KEY(0), true);
	CHECK_STR(recovered(), "incomplete"); /* the empty table, from before the first write */
	put_coverage((struct coverage){ .floor = 1000, .time = 3 * ROUND * 1000, .followed = true });
	CHECK_STR(recovered(), "nothing incomplete");
	bench_close();
}

TEST(the_time_is_before_a_lock_whose_release_is_missing)
{
	struct buf list = { 0 };

	archive_rounds();
	add_lock_of_b(&list, 3 * ROUND + 1);
	add_entries(&list, 3 * ROUND + 2, 4 * ROUND);
	put_segment(3 * ROUND + 1, &list);
	put_slots(4 * ROUND + 1, 5 * ROUND);
	add_entry(&list, 5 * ROUND + 1, "b", 1);
	put_segment(5 * ROUND + 1, &list);
	put_coverage((struct coverage){ .floor = 500, .time = (5 * ROUND + 1) * 1000, .followed = true });
	bench_spoil(LOG_KEY(5), true);
	CHECK_STR(recovered(), "a=18000 incomplete");
	bench_close();
}

TEST(a_missing_merged_segment_costs_nothing_if_the_copy_has_those_that_it_has_replaced)
{
	char *second = LOG_KEY(1);

	archive_rounds();
	put_slots(1, 2 * ROUND);
	CHECK_INT(rows_delete(&bench, "%s", second), 0);
	bench_spoil(LOG_KEY(0), true);
	CHECK_STR(recovered(), "a=18000 incomplete");
	free(second);
	bench_close();
}

TEST(an_upload_shows_that_commits_are_missing_unless_it_was_meant_for_the_next_one)
{
	archive_rounds();
	shell("cd commit && rm $(ls | head -n 2)");
	CHECK_STR(recovered(), "a=12000 ");
	shell("cd commit && rm $(ls | head -n 1)");
	CHECK_STR(recovered(), "a=6000 incomplete");
	bench_close();
}

/* So many changes go into pages at once. */
static int add_ballast(struct archive *a, void *arg)
{
	int code = 0;

	(void)arg;
	for (unsigned i = 0; i < 10000 && code == 0; i++)
		code = rows_put_head(a, ITEM_EMPTY, "state/%0400u", i);
	return code;
}

TEST(a_commit_needs_one_copy_of_each_page)
{
	archive_rounds();
	CHECK_INT(folder_commit(&bench, add_ballast, NULL), 0);
	put_slots(3 * ROUND + 1, 3 * ROUND + 1);
	put_coverage((struct coverage){ .floor = 500, .time = (3 * ROUND + 1) * 1000, .followed = true });
	shell("rm page/*-a");
	CHECK_STR(recovered(), "a=18001 ");
	shell("rm page/*-b");
	CHECK_STR(recovered(), "a=18000 incomplete");
	shell("cd commit && rm $(ls | tail -n +3)");
	CHECK_STR(recovered(), "failed ");
	bench_close();
}

CHECK_MAIN(X(the_newest_complete_commit_is_recovered) X(without_earlier_commits_the_newest_rows_serve_for_an_earlier_time)
	   X(the_time_is_before_a_lock_whose_release_is_missing) X(a_missing_merged_segment_costs_nothing_if_the_copy_has_those_that_it_has_replaced)
	   X(an_upload_shows_that_commits_are_missing_unless_it_was_meant_for_the_next_one) X(a_commit_needs_one_copy_of_each_page))
