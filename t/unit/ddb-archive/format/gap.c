/* gap: the restorable periods before gaps.  Covers cmd/ddb-archive/format/gap.c. */
#include "t/unit/ddb-archive/archive_bench.h"

#include "cmd/ddb-archive/format/gap.h"

static uint64_t floor_at(uint64_t time)
{
	uint64_t floor;

	CHECK_INT(gap_floor_at(&bench, TABLE, time, &floor), 0);
	return floor;
}

static void begin(void)
{
	static const struct gap records[] = { { TABLE, 10, 25, true }, { TABLE, 10, 20, false }, { TABLE, 30, 30, false },
		{ TABLE, 40, 50, false }, { TABLE + 1, 1, 100, false } };

	bench_open();
	for (size_t i = 0; i < ARRAY_LEN(records); i++)
		CHECK_INT(gap_put(&bench, &records[i]), 0);
}

TEST(a_name_is_a_record_only_in_its_exact_form)
{
	struct gap g;

	CHECK(gap_parse("0000000000000005-000000000000000a-0000000000000014-ack", &g));
	CHECK(g.table == 5 && g.floor == 10 && g.from == 20 && g.acknowledged);
	CHECK(!gap_parse("0000000000000005-000000000000000a-0000000000000014-", &g));
	CHECK(!gap_parse("0000000000000005-000000000000000a-0000000000000009", &g));
	CHECK(!gap_parse("0000000000000005", &g));
}

TEST(a_period_ends_with_the_first_gap_of_any_partition)
{
	static const uint64_t want[][2] = { { 9, 0 }, { 10, 10 }, { 20, 10 }, { 21, 0 }, { 30, 0 }, { 45, 40 }, { 51, 0 } };

	begin();
	for (size_t i = 0; i < ARRAY_LEN(want); i++)
		CHECK_INT(floor_at(want[i][0]), want[i][1]);
	bench_close();
}

TEST(pruned_times_leave_the_periods_and_an_acknowledgement_stays)
{
	struct gap *v;
	size_t n;

	begin();
	CHECK_INT(gap_trim(&bench, TABLE, 15), 0);
	CHECK_INT(gap_list(&bench, GAP_ALL_TABLES, &v, &n), 0);
	CHECK(n == 4 && v[0].floor == 15 && v[0].from == 20 && v[0].acknowledged && !v[2].acknowledged && v[3].floor == 1);
	free(v);
	CHECK_INT(gap_trim(&bench, TABLE, 40), 0);
	CHECK_INT(floor_at(20), 0);
	CHECK_INT(floor_at(40), 40);
	bench_close();
}

CHECK_MAIN(X(a_name_is_a_record_only_in_its_exact_form)
	X(a_period_ends_with_the_first_gap_of_any_partition)
	X(pruned_times_leave_the_periods_and_an_acknowledgement_stays))
