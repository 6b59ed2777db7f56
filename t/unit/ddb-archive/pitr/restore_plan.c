/* restore_plan, replay, segment: which rows a restore reads, and what it does about holes, gaps, damage and merges. */
#include "t/unit/ddb-archive/archive_bench.h"
#include "cmd/ddb-archive/pitr/restore_plan.h"

static bool has_manifest(void)
{
	return bench.cluster.level >= FORMAT_LEVEL_MANIFEST;
}

static char *segment_key(uint64_t first)
{
	return mem_fmt(BENCH_LOG, TABLE, bench_group, first);
}

/* The plan as "snapshot 1: 1 4", with the first slots of its segments, and then the slot that it lacks. */
static const char *planned(struct restore_plan p)
{
	static char text[1000];
	struct buf b = { 0 };
	struct inventory i;
	int code;

	p.group = bench_group;
	CHECK_INT(inventory_read(&bench, TABLE, &i), 0);
	code = restore_plan_make(&bench, &i, &p);
	buf_fmt(&b, "snapshot %" PRIu64 ":", p.snapshot != NULL ? p.snapshot->slot : 0);
	for (size_t k = p.step[0].begin; p.steps > 0 && k < p.step[0].end; k++)
		buf_fmt(&b, " %" PRIu64, p.step[0].g->segment[k].first);
	if (code != 0)
		buf_fmt(&b, ", exit %d for slot %" PRIu64, code, p.missing_slot);
	snprintf(text, sizeof text, "%.*s", BYTES_ARG(b));
	inventory_fini(&i);
	buf_fini(&b);
	return text;
}

#define PLAN(...) planned((struct restore_plan){ __VA_ARGS__ })

/* Each slot from `first` to `last` restores to its own value. */
static void check_slots(uint64_t first, uint64_t last)
{
	for (uint64_t slot = first; slot <= last; slot++) {
		char wanted[20];

		snprintf(wanted, sizeof wanted, "a=%d ", (int)slot);
		CHECK_STR(items_at(slot * 1000), wanted);
	}
}

TEST(a_plan_has_the_newest_snapshot_and_the_log_up_to_the_time)
{
	BENCH_IN_BOTH_FORMATS {
		put_snapshot(1, 500, NULL, 0);
		put_slots(1, 3);
		put_slots(4, 6);
		put_snapshot(7, 6500, "a", 6);
		put_slots(7, 9);
		CHECK_STR(PLAN(.time = 499), "snapshot 0:, exit 8 for slot 0");
		CHECK_STR(PLAN(.time = 3000), "snapshot 1: 1");
		CHECK_STR(PLAN(.time = 3001), "snapshot 1: 1 4"); /* only that segment proves that nothing is in between */
		CHECK_STR(PLAN(.time = 2000, .until = 6200), "snapshot 1: 1 4 7");
		CHECK_STR(PLAN(.time = 6500), "snapshot 7: 7");
		CHECK_STR(PLAN(.time = 20000), "snapshot 7: 7");
		CHECK_STR(PLAN(.time = 8000, .snapshot_time = 6499), "snapshot 1: 1 4 7");
		check_slots(1, 9);
	}
}

TEST(a_hole_anywhere_in_a_long_log_is_an_error_that_names_it)
{
	for (uint64_t lost = 1; lost < 30; lost += 4)
		BENCH_IN_BOTH_FORMATS {
			char named[40];

			put_snapshot(1, 500, NULL, 0);
			for (uint64_t slot = 1; slot <= 30; slot++)
				if (slot != lost)
					put_slots(slot, slot);
			check_slots(1, lost - 1);
			CHECK_STR(items_at(lost * 1000), "exit 8");
			CHECK_STR(items_at(30000), "exit 8");
			snprintf(named, sizeof named, "at slot %d;", (int)lost);
			CHECK(strstr(bench_why, named) != NULL);
			CHECK(strstr(PLAN(.time = 30000, .is_thorough = true), "exit 8") != NULL);
		}
}

TEST(a_gap_ends_the_times_except_that_of_a_backup)
{
	BENCH_IN_BOTH_FORMATS {
		put_snapshot(1, 500, NULL, 0);
		put_slots(1, 3);
		put_gap(4, 5, 3300);
		for (uint64_t slot = 6; slot <= 30; slot++)
			put_slots(slot, slot);
		CHECK_STR(items_at(3300), "a=3 ");
		CHECK_STR(items_at(3301), "exit 8");
		CHECK_STR(items_at(30000), "exit 8");
		CHECK_STR(PLAN(.time = 3301, .is_backup = true), "snapshot 1: 1 4");
		CHECK_STR(PLAN(.time = 7000, .is_backup = true), "snapshot 1: 1 4, exit 8 for slot 4");
	}
}

TEST(a_log_that_stops_before_a_later_snapshot_has_a_hole)
{
	BENCH_IN_BOTH_FORMATS {
		put_snapshot(1, 500, NULL, 0);
		put_slots(1, 3);
		CHECK_STR(items_at(5000), "a=3 ");
		put_snapshot(9, 8500, "a", 8);
		CHECK_STR(items_at(3000), "a=3 ");
		CHECK_STR(items_at(5000), "exit 8");
		CHECK_STR(items_at(8500), "a=8 ");
	}
}

/* Format 1 has no other trace of them. */
TEST(lost_last_segments_are_missed_by_the_count_of_slots)
{
	bench_open();
	put_definition(BYTES_NONE, NULL);
	put_snapshot(1, 500, NULL, 0);
	put_slots(1, 3);
	put_slots(4, 6);
	put_coverage((struct coverage){ .floor = 500, .time = 7000, .slots = 7 + 1, .followed = true });
	CHECK_STR(items_at(7000), "a=6 ");
	bench_spoil(segment_key(4), true);
	CHECK_STR(items_at(3000), "a=3 ");
	CHECK_STR(items_at(7000), "exit 8");
	bench_close();
}

TEST(a_lost_object_is_named_and_costs_only_the_times_that_need_it)
{
	for (int is_deleted = 0; is_deleted <= 1; is_deleted++)
		BENCH_IN_BOTH_FORMATS {
			char *name;

			put_snapshot(1, 500, NULL, 0);
			for (uint64_t slot = 1; slot <= 9; slot++)
				put_slots(slot, slot);
			put_snapshot(10, 9500, "a", 9);
			name = bench_object(segment_key(5));
			bench_spoil(segment_key(5), is_deleted);
			check_slots(1, 4);
			CHECK_STR(items_at(9500), "a=9 ");
			CHECK_STR(items_at(9000), is_deleted && !has_manifest() ? "exit 8" : "exit 1");
			CHECK((is_deleted && !has_manifest()) || strstr(bench_why, name) != NULL);
			bench_spoil(mem_fmt(BENCH_SNAPSHOT "/00000000", TABLE, bench_group, (uint64_t)10), is_deleted);
			CHECK(strncmp(items_at(9500), "exit ", 5) == 0);
			free(name);
		}
}

/* An intact object under the name of another one. */
static void copy_object(char *from_key, char *to_key)
{
	char *from = bench_object(from_key), *to = bench_object(to_key);
	struct buf raw = { 0 };

	CHECK_INT(repo_get(bench.repo, from, &raw), REPO_OK);
	CHECK_INT(repo_delete(bench.repo, to), REPO_OK);
	CHECK_INT(repo_put(bench.repo, to, buf_view(&raw)), REPO_OK);
	buf_fini(&raw);
	free(from);
	free(to);
}

TEST(an_object_in_the_place_of_another_is_damage)
{
	BENCH_IN_BOTH_FORMATS {
		bench_group = 8;
		put_slots(1, 3);
		put_snapshot(4, 3500, "a", 8);
		bench_group = 7;
		put_snapshot(1, 500, NULL, 0);
		put_slots(1, 3);
		put_snapshot(4, 3500, "a", 3);
		copy_object(mem_fmt(BENCH_LOG, TABLE, (uint64_t)8, (uint64_t)1), segment_key(1));
		CHECK_STR(items_at(3000), "exit 1");
		CHECK_STR(items_at(3500), "a=3 ");
		copy_object(mem_fmt(BENCH_SNAPSHOT "/00000000", TABLE, (uint64_t)8, (uint64_t)4),
		            mem_fmt(BENCH_SNAPSHOT "/00000000", TABLE, (uint64_t)7, (uint64_t)4));
		CHECK_STR(items_at(3500), "exit 1");
	}
}

TEST(entries_without_items_may_be_in_the_row)
{
	BENCH_IN_BOTH_FORMATS {
		struct buf list = { 0 };

		put_snapshot(1, 500, NULL, 0);
		put_slots(1, 1);
		add_entry(&list, 2, NULL, 0);
		add_entry(&list, 3, NULL, 0);
		put_segment(2, &list);
		put_slots(4, 4);
		CHECK_STR(items_at(3000), "a=1 ");
		CHECK_STR(items_at(4000), "a=4 ");
	}
}

/* Two writers began at once.  The second one died early, and the rest is in a segment that begins before its snapshot. */
TEST(segments_may_overlap)
{
	BENCH_IN_BOTH_FORMATS {
		put_snapshot(1, 500, NULL, 0);
		put_snapshot(3, 2500, "a", 2);
		put_slots(1, 20);
		for (uint64_t slot = 3; slot <= 8; slot++)
			put_slots(slot, slot);
		put_slots(21, 22);
		check_slots(1, 22);
	}
}

/* Only the later rows of a large table are read. */
TEST(every_time_is_restored_among_many_snapshots)
{
	BENCH_IN_BOTH_FORMATS {
		put_definition(BYTES_NONE, NULL);
		for (uint64_t slot = 1; slot <= 60; slot += 3) {
			put_snapshot(slot + (slot > 1), slot * 1000 + (slot > 1 ? 500 : 0), "a", slot);
			put_slots(slot, slot + 2);
		}
		check_slots(1, 60);
	}
}

/* Replace the segments from `first` to `last` by one, as prune does. */
static void merge(uint64_t first, uint64_t last)
{
	for (uint64_t slot = first; slot <= last; slot++) {
		bench_spoil(segment_key(slot), true);
		CHECK_INT(rows_delete(&bench, BENCH_LOG, TABLE, bench_group, slot), 0);
	}
	put_slots(first, last);
}

TEST(a_reader_goes_on_after_a_merge)
{
	for (uint64_t at = 1; at <= 9; at++) {
		struct segment_reader r;
		struct inventory i;
		uint64_t next = 1, wanted = 1;

		bench_open_at(FORMAT_LEVEL_MANIFEST);
		for (uint64_t slot = 1; slot <= 9; slot++)
			put_slots(slot, slot);
		CHECK_INT(inventory_read(&bench, TABLE, &i), 0);
		segment_reader_init(&r, inventory_log(&bench, &i, i.group), i.group->segment, 0, i.group->segments);
		while (segment_reader_next(&r)) {
			CHECK_INT(segment_reader_check(&r), 0);
			while (segment_reader_entry(&r, &next))
				CHECK_INT(r.entry.timestamp, 1000 * wanted++);
			if (r.segment.first == at && r.segment.last == at) {
				merge(2, 5);
				merge(6, 8);
			}
		}
		CHECK_INT(wanted, 10);
		segment_reader_fini(&r);
		inventory_fini(&i);
		bench_close();
	}
}

CHECK_MAIN(X(a_plan_has_the_newest_snapshot_and_the_log_up_to_the_time) X(a_hole_anywhere_in_a_long_log_is_an_error_that_names_it)
	X(a_gap_ends_the_times_except_that_of_a_backup) X(a_log_that_stops_before_a_later_snapshot_has_a_hole)
	X(lost_last_segments_are_missed_by_the_count_of_slots) X(a_lost_object_is_named_and_costs_only_the_times_that_need_it)
	X(an_object_in_the_place_of_another_is_damage) X(entries_without_items_may_be_in_the_row) X(segments_may_overlap)
	X(every_time_is_restored_among_many_snapshots) X(a_reader_goes_on_after_a_merge))
