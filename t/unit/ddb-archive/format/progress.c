/* progress: the total that is extrapolated from the bytes so far. */
#include "check.h"
#include "cmd/ddb-archive/format/progress.h"

static bool is(uint64_t done, uint64_t total)
{
	struct progress now = progress_get();

	return now.done == done && now.total == total;
}

TEST(the_total_of_a_backup_covers_the_snapshot_and_its_reading)
{
	progress_expect(2);
	CHECK(is(0, 0));
	progress_add(100, 0.25);
	CHECK(is(100, 800));
	progress_add(500, 0.75);
	CHECK(is(600, 1200));
	progress_expect(1);
	progress_add(7, 0); /* the log */
	CHECK(is(607, 1207));
	for (int i = 0; i < 6; i++)
		progress_add(100, 1.0 / 6);
	CHECK(is(1207, 1207));
	progress_add(100, 1.0 / 6); /* a partition is read again */
	CHECK(is(1307, 1307));
}

CHECK_MAIN(X(the_total_of_a_backup_covers_the_snapshot_and_its_reading))
