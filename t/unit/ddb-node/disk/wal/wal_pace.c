#include "cmd/ddb-node/disk/wal/wal_pace.h"

#include "check.h"

#define NOW 1000000u

static void note(struct wal_pace *p, int batches, uint64_t records, uint64_t took_us)
{
	for (int i = 0; i < batches; i++)
		wal_pace_note(p, records, took_us, NOW);
}

TEST(batches_are_shared_only_while_they_have_many_records)
{
	struct wal_pace p = { 0 };

	note(&p, 100, WAL_PACE_FEW_RECORDS, 100);
	CHECK(!wal_pace_is_shared(&p));
	note(&p, 100, 1, 100);
	note(&p, 1, 25, 100); /* one BatchWriteItem */
	CHECK(!wal_pace_is_shared(&p));
	note(&p, 3, 32, 100);
	CHECK(wal_pace_is_shared(&p));
	note(&p, 30, 1, 100);
	CHECK(!wal_pace_is_shared(&p));
}

TEST(a_disk_is_quick_only_once_it_has_been_so)
{
	struct wal_pace fast = { 0 }, slow = { 0 };

	CHECK(!wal_pace_is_quick(&fast, 4096, NOW));
	note(&fast, 1, 1, 100);
	CHECK(wal_pace_is_quick(&fast, WAL_PACE_QUICK_BYTES, NOW));
	CHECK(!wal_pace_is_quick(&fast, WAL_PACE_QUICK_BYTES + 1, NOW));
	for (int i = 0; i < 100; i++) {
		note(&slow, 1, 1, 2 * WAL_PACE_FAST_US);
		CHECK(!wal_pace_is_quick(&slow, 4096, NOW));
	}
}

TEST(a_disk_is_slow_when_several_syncs_in_a_row_are)
{
	struct wal_pace p = { 0 };

	note(&p, 100, 1, 100);
	note(&p, WAL_PACE_SLOW_SYNCS - 1, 1, 5 * WAL_PACE_FAST_US);
	CHECK(wal_pace_is_quick(&p, 4096, NOW));
	note(&p, 1, 1, 5 * WAL_PACE_FAST_US);
	CHECK(!wal_pace_is_quick(&p, 4096, NOW));
	note(&p, 1, 1, 100);
	CHECK(wal_pace_is_quick(&p, 4096, NOW));
}

TEST(a_stall_is_remembered_however_fast_the_next_syncs_are)
{
	struct wal_pace p = { 0 };

	note(&p, 100, 1, 100);
	note(&p, 1, 1, WAL_PACE_STALL_US);
	note(&p, 1000, 1, 100);
	CHECK(!wal_pace_is_quick(&p, 4096, NOW + WAL_PACE_DISTRUST_TIMES * WAL_PACE_STALL_US - 1));
	CHECK(wal_pace_is_quick(&p, 4096, NOW + WAL_PACE_DISTRUST_TIMES * WAL_PACE_STALL_US));
	note(&p, 1, 1, 3600000000u);
	note(&p, 1, 1, WAL_PACE_STALL_US);
	CHECK(!wal_pace_is_quick(&p, 4096, NOW + WAL_PACE_DISTRUST_US_MAX - 1));
	CHECK(wal_pace_is_quick(&p, 4096, NOW + WAL_PACE_DISTRUST_US_MAX));
}

TEST(the_median_follows_the_disk_and_ignores_a_stall)
{
	struct wal_pace p = { 0 };

	wal_pace_note(&p, 1, 5000000, 0);
	CHECK(wal_pace_median_us(&p) == 0);
	for (unsigned i = 0; i < 1000; i++)
		wal_pace_note(&p, 1, i == 998 ? 5000000 : 300, 0);
	CHECK(wal_pace_median_us(&p) == 300);
	for (unsigned i = 0; i <= WAL_PACE_KEPT / 2; i++)
		wal_pace_note(&p, 1, 40000, 0);
	CHECK(wal_pace_median_us(&p) == 40000);
}

int main(int argc, char **argv)
{
	X(batches_are_shared_only_while_they_have_many_records)
	X(a_disk_is_quick_only_once_it_has_been_so)
	X(a_disk_is_slow_when_several_syncs_in_a_row_are)
	X(a_stall_is_remembered_however_fast_the_next_syncs_are)
	X(the_median_follows_the_disk_and_ignores_a_stall)
	return check_failures > 0;
}
