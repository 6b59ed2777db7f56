/* history: the times that the commands and the API offer follow the table's coverage. */
#include "t/unit/ddb-archive/archive_bench.h"
#include "cmd/ddb-archive/cmd.h"
#include "cmd/ddb-archive/pitr/history.h"

#define SECOND 1000000u

/* The table has the item a = n from n seconds on, for n from 1 to 9, and its archive ends at 10 s. */
static void open_archive(struct coverage c)
{
	bench_open_at(FORMAT_LEVEL_MANIFEST);
	put_definition(BYTES_NONE, NULL);
	bench_group = 8;
	put_snapshot(1, 500, NULL, 0);
	bench_group = 7;
	put_snapshot(1, 500, NULL, 0);
	for (uint64_t n = 1; n <= 9; n++) {
		struct buf list = { 0 };

		add_entry(&list, n * 1000, "a", n);
		put_segment(n, &list);
	}
	c.floor = 500;
	c.time = 10 * SECOND;
	put_coverage(c);
}

/* Does the command end with this code, and print this text? */
static bool prints(int (*command)(int argc, char **argv), const char *option, const char *other, int code, const char *text)
{
	struct buf out = { 0 };
	bool does = bench_run(command, option, other, &out) == code && strstr((char *)out.p, text) != NULL;

	if (!does)
		fprintf(stderr, "it has printed: %s\n", (char *)out.p);
	buf_fini(&out);
	return does;
}

static const char *restore_time;

static int restore(int argc, char **argv)
{
	char *all[] = { argv[0], argv[1], argv[2], argv[3], argv[4], mem_str("t"), restore_time != NULL ? mem_str(restore_time) : NULL, NULL };
	int code = cmd_restore(argc + 1 + (restore_time != NULL), all);

	free(all[5]);
	free(all[6]);
	return code;
}

static bool restores(const char *time, int code, const char *text)
{
	restore_time = time;
	return prints(restore, "--print", "--offline", code, text);
}

static const char *periods(void)
{
	static char text[200];
	struct coverage_period *v;
	size_t n, at = 0;

	text[0] = '\0';
	CHECK_INT(history_periods(&bench, TABLE, &v, &n), 0);
	for (size_t i = 0; i < n; i++)
		at += (size_t)snprintf(text + at, sizeof text - at, "%d-%d ", (int)(v[i].from / SECOND), (int)(v[i].to / SECOND));
	free(v);
	return text;
}

TEST(damage_that_no_snapshot_has_followed_ends_the_latest_time)
{
	open_archive((struct coverage){ .range = &(struct coverage_range){ COVERAGE_DAMAGE, 4 * SECOND, COVERAGE_OPEN, .group = 7 }, .ranges = 1 });
	CHECK_STR(periods(), "0-4 ");
	CHECK(prints(cmd_list, "--json", "t", 0, "\"to\":\"1970-01-01T00:00:04.000000Z\""));
	CHECK(prints(cmd_list, "--json", "--gaps", 0, "\"partition\":7,\"from\":\"1970-01-01T00:00:04.000000Z\",\"to\":null"));
	CHECK(restores(NULL, DDB_EXIT_WINDOW, ""));
	CHECK(restores("--to-time=1970-01-01T00:00:04Z", 0, "{\"N\":\"4\"}"));
	CHECK(restores("--to-time=1970-01-01T00:00:05Z", DDB_EXIT_WINDOW, ""));
	bench_close();
}

TEST(the_times_around_repaired_damage_are_restored_and_none_within_it)
{
	open_archive((struct coverage){ .range = &(struct coverage_range){ COVERAGE_DAMAGE, 4 * SECOND, 7 * SECOND, .group = 7 }, .ranges = 1 });
	CHECK_STR(periods(), "0-4 7-10 ");
	CHECK(prints(cmd_list, "--json", "t", 0, "\"from\":\"1970-01-01T00:00:07.000000Z\",\"to\":\"1970-01-01T00:00:10.000000Z\""));
	CHECK(restores("--to-time=1970-01-01T00:00:04Z", 0, "{\"N\":\"4\"}"));
	CHECK(restores("--to-time=1970-01-01T00:00:05Z", DDB_EXIT_WINDOW, ""));
	CHECK(restores("--to-time=1970-01-01T00:00:07Z", 0, "{\"N\":\"7\"}"));
	CHECK(restores(NULL, 0, "{\"N\":\"9\"}"));
	bench_close();
}

TEST(an_offline_restore_stays_before_a_transaction_that_may_be_archived_in_part)
{
	open_archive((struct coverage){ .intent = &(struct coverage_intent){ 3 * SECOND, 3 * SECOND, 8 * SECOND, 1 }, .intents = 1 });
	CHECK(prints(cmd_list, "--json", "t", 0, "\"to\":\"1970-01-01T00:00:03.000000Z\""));
	CHECK(restores(NULL, 0, "{\"N\":\"3\"}"));
	CHECK(restores("--to-time=1970-01-01T00:00:04Z", DDB_EXIT_WINDOW, ""));
	bench_close();
}

TEST(an_error_names_the_times_around_all_ranges_that_overlap)
{
	struct coverage_range ranges[] = { { COVERAGE_CLOCK, 1 * SECOND, 3 * SECOND, .group = 0 }, { COVERAGE_CLOCK, 2 * SECOND, 5 * SECOND, .group = 0 },
		                           { COVERAGE_CLOCK, 4 * SECOND, 6 * SECOND, .group = 0 } };
	struct coverage c = { .range = ranges, .ranges = ARRAY_LEN(ranges) };

	CHECK_INT(history_check(&bench, &c, BYTES_LIT("t"), COVERAGE_CLOCK, 3 * SECOND), DDB_EXIT_WINDOW);
	CHECK(strstr(bench_why, "up to 1970-01-01T00:00:01.000000Z and from 1970-01-01T00:00:06.000000Z on") != NULL);
	CHECK_INT(history_check(&bench, &c, BYTES_LIT("t"), COVERAGE_CLOCK, 6 * SECOND), 0);
	CHECK_INT(history_check(&bench, &c, BYTES_LIT("t"), COVERAGE_LOST, 3 * SECOND), 0);
}

TEST(an_error_names_the_cause_of_damage_or_else_the_command_that_finds_it)
{
	struct coverage_range range = { COVERAGE_DAMAGE, 4 * SECOND, COVERAGE_OPEN, .group = 7 };
	struct coverage c = { .range = &range, .ranges = 1 };

	CHECK_INT(history_check(&bench, &c, BYTES_LIT("t"), COVERAGE_DAMAGE, 5 * SECOND), DDB_EXIT_WINDOW);
	CHECK(strstr(bench_why, "04.000000Z; after that its archive is damaged; see `ddb-archive verify`") != NULL);
	snprintf(range.why, sizeof range.why, "x is missing");
	CHECK_INT(history_check(&bench, &c, BYTES_LIT("t"), COVERAGE_DAMAGE, 5 * SECOND), DDB_EXIT_WINDOW);
	CHECK(strstr(bench_why, "its archive is damaged: x is missing") != NULL);
}

TEST(drill_finds_a_snapshot_whose_items_are_not_those_of_the_log)
{
	open_archive((struct coverage){ .ranges = 0 });
	put_snapshot(10, 9 * SECOND, "a", 9);
	put_coverage((struct coverage){ .floor = 9 * SECOND, .time = 10 * SECOND });
	CHECK(prints(cmd_drill, "--seed=1", "t", 0, ""));
	put_snapshot(10, 9 * SECOND, "a", 1);
	CHECK(prints(cmd_drill, "--seed=1", "t", DDB_EXIT_NEGATIVE, ""));
	bench_close();
}

CHECK_MAIN(X(damage_that_no_snapshot_has_followed_ends_the_latest_time) X(the_times_around_repaired_damage_are_restored_and_none_within_it)
	X(an_offline_restore_stays_before_a_transaction_that_may_be_archived_in_part) X(an_error_names_the_times_around_all_ranges_that_overlap)
	X(an_error_names_the_cause_of_damage_or_else_the_command_that_finds_it) X(drill_finds_a_snapshot_whose_items_are_not_those_of_the_log))
