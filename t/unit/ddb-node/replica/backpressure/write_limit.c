/* write_limit: the size of the window, and how a backlog slows down each table. */
#include "cmd/ddb-node/replica/backpressure/write_limit.h"

#include "base/mem.h"
#include "check.h"

#define SECOND 1000000u
#define MB ((uint64_t)1 << 20)
#define LIMIT (128 * MB)

TEST(only_another_table_is_a_neighbour_and_only_for_a_while)
{
	struct write_limit l = { 0 };

	write_limit_note_quiet(&l, 1, SECOND);
	CHECK(!write_limit_has_neighbour(&l, 1, SECOND) && write_limit_has_neighbour(&l, 2, SECOND));
	write_limit_note_quiet(&l, 2, 2 * SECOND);
	write_limit_note_quiet(&l, 2, 3 * SECOND);
	CHECK(write_limit_has_neighbour(&l, 2, WRITE_LIMIT_QUIET_US));
	CHECK(!write_limit_has_neighbour(&l, 2, SECOND + WRITE_LIMIT_QUIET_US));
	CHECK(write_limit_has_neighbour(&l, 1, SECOND + WRITE_LIMIT_QUIET_US));
}

/* Three leaders fill their windows, on disks with this latency and speed.  Returns the size at which a window settles. */
static size_t settled(struct write_limit *l, uint64_t latency_us, uint64_t bytes_per_us)
{
	write_limit_synced(l, latency_us);
	write_limit_share(l, SECOND);
	for (unsigned i = 0; i < 1000; i++) {
		uint64_t took_us = latency_us + 3 * write_limit_window(l, 0, SECOND) / bytes_per_us;

		write_limit_synced(l, took_us);
		write_limit_chosen(l, took_us);
	}
	return write_limit_window(l, 0, SECOND);
}

TEST(the_shared_window_follows_the_disk_and_not_the_queues)
{
	struct write_limit l = { 0 };

	CHECK_INT(write_limit_window(&l, 0, SECOND), WRITE_LIMIT_ALONE_BYTES);
	CHECK_INT(settled(&l, 100000, 1000), WRITE_LIMIT_SHARED_BYTES_MAX);
	CHECK_INT(write_limit_window(&l, MB, SECOND), WRITE_LIMIT_SHARED_BYTES_MAX - MB);
	CHECK_INT(write_limit_window(&l, 20 * MB, SECOND), WRITE_LIMIT_SHARED_BYTES_MAX / 3);
	CHECK_INT(settled(&l, 500, 1000), WRITE_LIMIT_SHARED_BYTES_MIN);
	CHECK_INT(settled(&l, 500, 30), WRITE_LIMIT_SHARED_BYTES_MIN);
	CHECK(settled(&l, 200000, 1000) > 8 * 200000); /* the disk has become slow */
	CHECK_INT(settled(&l, 500, 1000), WRITE_LIMIT_SHARED_BYTES_MIN);
	CHECK_INT(write_limit_window(&l, 0, SECOND + WRITE_LIMIT_SHARED_US), WRITE_LIMIT_ALONE_BYTES);
}

static uint64_t spacing_us(uint64_t sync_us, uint64_t latency_us, size_t rows, uint64_t now_us)
{
	struct write_limit l = { 0 };

	write_limit_share(&l, SECOND);
	write_limit_synced(&l, sync_us - 1);
	for (unsigned i = 0; i < 100; i++)
		write_limit_chosen(&l, latency_us);
	CHECK_INT(write_limit_spacing_us(&l, MB / 4, rows, 3, now_us), 3 * write_limit_spacing_us(&l, MB / 4, rows, 0, now_us));
	return write_limit_spacing_us(&l, WRITE_LIMIT_SHARED_BYTES_MIN, rows, 1, now_us);
}

TEST(large_rows_are_spaced_out_by_their_work_and_not_by_the_syncs)
{
	CHECK_INT((spacing_us(500, 3000, 1, SECOND) + 500) / 1000, 12);
	CHECK_INT(spacing_us(500, 30000, 1, SECOND), WRITE_LIMIT_SHARED_BYTES_MIN / 8);
	CHECK_INT(spacing_us(100000, 200000, 1, SECOND), 0);
	CHECK_INT(spacing_us(500, 3000, 100, SECOND), 0);
	CHECK_INT(spacing_us(500, 3000, 1, SECOND + WRITE_LIMIT_SHARED_US), 0);
}

TEST(the_largest_backlog_answers_for_the_whole)
{
	struct write_limit_backlog v[] = { { 3, 30 * MB, 0 }, { 9, 1024, 0 }, { 5, 16 * MB, 0 }, { 3, 18 * MB, 0 } };
	size_t n = write_limit_rank(v, ARRAY_LEN(v), LIMIT);

	CHECK_INT(n, 3);
	CHECK_INT(write_limit_level(v, n, 3), 500);
	CHECK_INT(write_limit_level(v, n, 5), 250);
	CHECK_INT(write_limit_level(v, n, 9), 0);
	CHECK_INT(write_limit_level(v, n, 4), 0);
	CHECK_INT(write_limit_level(NULL, write_limit_rank(NULL, 0, LIMIT), 3), 0);
}

TEST(many_small_backlogs_count_together)
{
	struct write_limit_backlog v[200];

	for (size_t i = 0; i < ARRAY_LEN(v); i++)
		v[i] = (struct write_limit_backlog){ i, MB, 0 };
	CHECK_INT(write_limit_level(v, write_limit_rank(v, ARRAY_LEN(v), LIMIT), 77), WRITE_LIMIT_LEVEL_FULL);
}

TEST(only_small_backlogs_get_the_reserve)
{
	CHECK(write_limit_has_room(WRITE_LIMIT_LEVEL_FULL, LIMIT, LIMIT));
	CHECK(!write_limit_has_room(WRITE_LIMIT_LEVEL_FULL, LIMIT + 1, LIMIT));
	CHECK(write_limit_has_room(0, LIMIT + 32 * MB, LIMIT));
	CHECK(!write_limit_has_room(0, LIMIT + 32 * MB + 1, LIMIT));
}

TEST(a_store_of_any_speed_is_kept_busy_and_below_the_limit)
{
	for (uint64_t speed = MB / 16; speed <= 512 * MB; speed *= 2) {
		uint64_t backlog = 0, level = 0, size = speed < 8 * MB ? 2048 : 300000;

		for (unsigned i = 0; i < 100000; i++) {
			uint64_t applied = write_limit_delay_us((unsigned)level, size) * speed / SECOND;

			backlog += size - (applied < backlog ? applied : backlog);
			level = backlog * WRITE_LIMIT_LEVEL_FULL / LIMIT;
		}
		CHECK(level > WRITE_LIMIT_LEVEL_SLOW && level < 990);
	}
	CHECK_INT(write_limit_delay_us(WRITE_LIMIT_LEVEL_SLOW, 4 * MB), 0);
	CHECK_INT(write_limit_delay_us(UINT32_MAX, 4 * MB), WRITE_LIMIT_DELAY_US_MAX);
}

TEST(a_store_that_stands_still_for_ten_seconds_leaves_writers_4_MB_a_second)
{
	for (uint64_t backlog = 0, now = 0; now < 10 * SECOND; backlog += MB) {
		uint64_t us = write_limit_delay_us((unsigned)(backlog * WRITE_LIMIT_LEVEL_FULL / LIMIT), MB);

		CHECK(us < SECOND * 3 / 10);
		now += us;
	}
}

CHECK_MAIN(X(only_another_table_is_a_neighbour_and_only_for_a_while)
           X(the_shared_window_follows_the_disk_and_not_the_queues) X(the_largest_backlog_answers_for_the_whole)
           X(large_rows_are_spaced_out_by_their_work_and_not_by_the_syncs)
           X(many_small_backlogs_count_together) X(only_small_backlogs_get_the_reserve)
           X(a_store_of_any_speed_is_kept_busy_and_below_the_limit)
           X(a_store_that_stands_still_for_ten_seconds_leaves_writers_4_MB_a_second))
