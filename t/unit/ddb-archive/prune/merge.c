/* merge: which segments are merged, beside other merges and readers, and with which key. */
#include "t/unit/ddb-archive/prune/prune_bench.h"

#include "base/prng.h"

static void begin(uint64_t last)
{
	begin_level(11);
	enter_snapshot(1);
	enter_segments(WRITES, 1, last);
}

static struct inventory listing(void)
{
	struct inventory i;

	CHECK_INT(inventory_read(&bench, TABLE, &i), 0);
	return i;
}

/* Takes ownership of the listing. */
static void merge(struct inventory i)
{
	CHECK_INT(merge_table(&bench, &cron, &i, &(struct row_list){ .n = 0 }), 0);
	inventory_fini(&i);
}

TEST(all_but_the_last_segment_are_merged_and_the_sweep_deletes_them)
{
	begin(40);
	merge(listing());
	CHECK_STR(layout(), "@1 1-38 39-40");
	CHECK_INT(sweep_in(0, SWEEP_ROUTINE), 0);
	CHECK_INT(sweep_in(0, SWEEP_NOW), 19);
	CHECK(has_files(2, "*/log/*") && reaches(40));
	enter_segments(WRITES, 41, 60);
	merge(listing());
	CHECK(strstr(layout(), "@1 1-38 39-40 41-42") != NULL); /* too few */
	enter_segments(WRITES, 61, 80);
	merge(listing());
	CHECK_STR(layout(), "@1 1-78 79-80");
	CHECK(reaches(80));
	bench_close();
}

TEST(a_merge_changes_nothing_if_another_was_faster)
{
	struct inventory old;

	begin(40);
	old = listing();
	enter_segments(WRITES, 41, 50);
	merge(listing());
	merge(old);
	CHECK_STR(layout(), "@1 1-48 49-50");
	sweep_in(0, SWEEP_NOW);
	CHECK(reaches(50));
	bench_close();
}

TEST(a_merge_changes_nothing_if_a_segment_was_entered_within_its_run)
{
	struct inventory old;

	begin(40);
	old = listing();
	enter_segment(WRITES, 4, 45);
	merge(old);
	CHECK(strstr(layout(), "@1 1-2 3-4 4-45 5-6") != NULL && reaches(45));
	bench_close();
}

TEST(a_reader_follows_a_merge_that_came_after_its_listing)
{
	struct segment_reader r;
	struct inventory old;

	begin(40);
	old = listing();
	segment_reader_init(&r, inventory_log(&bench, &old, old.group), old.group->segment, 0, old.group->segments);
	merge(listing());
	sweep_in(0, SWEEP_NOW);
	CHECK(segment_reader_next(&r) && r.result == REPO_OK && r.segment.first == 1 && r.segment.last == 38);
	CHECK(segment_reader_next(&r) && r.result == REPO_OK && r.segment.first == 39);
	CHECK(!segment_reader_next(&r));
	segment_reader_fini(&r);
	inventory_fini(&old);
	bench_close();
}

TEST(snapshots_gaps_and_damage_end_a_run)
{
	begin(64);
	enter_snapshot(33);
	enter_segment(GAP, 65, 70);
	enter_segments(WRITES, 71, 174);
	CHECK_INT(in_folder("echo rot >$(echo " GROUP_DIR "log/*0067-*-*) && rm " GROUP_DIR "log/*008b-*-*"), 0);
	merge(listing());
	CHECK_STR(layout(), "@1 @33 1-32 33-64 65-70 71-102 103-104 105-138 139-140 141-172 173-174");
	bench_close();
}

TEST(noops_join_the_object_before_them_and_otherwise_stay_in_the_manifest)
{
	begin(0);
	enter_segments(NOOPS, 1, 40);
	enter_segments(WRITES, 41, 42);
	enter_segments(NOOPS, 43, 80);
	merge(listing());
	CHECK_STR(layout(), "@1 1-40 41-78 79-80");
	sweep_in(0, SWEEP_NOW);
	CHECK(has_files(1, "*/log/*") && reaches(80));
	bench_close();
}

TEST(segments_of_format_1_are_merged_after_the_conversion)
{
	begin_level(10);
	enter_snapshot(1);
	enter_segments(WRITES, 1, 40);
	bench.cluster.level = 11;
	CHECK_INT(folder_commit(&bench, NULL, NULL), 0);
	merge(listing());
	sweep_in(0, SWEEP_NOW);
	CHECK_STR(layout(), "@1 1-38 39-40");
	CHECK(has_files(2, "*/log/*") && reaches(40));
	bench_close();
}

/* Two merges work from old listings, while segments and snapshots are added, and sweeps delete. */
static void run_mixed(uint64_t seed)
{
	uint64_t dice = prng_seed(seed), next = 3;
	struct inventory listed[2];

	printf("# seed %" PRIu64 "\n", seed);
	begin(2);
	listed[0] = listing(), listed[1] = listing();
	for (; next < 300; next += 2) {
		uint64_t what = prng_below(&dice, 60), who = prng_below(&dice, 2);

		if (what == 0)
			enter_snapshot(next);
		enter_segment(prng_below(&dice, 4) == 0 ? NOOPS : WRITES, next, next + 1);
		if (what > 0 && what < 10) {
			merge(listed[who]);
			listed[who] = listing();
		} else if (what < 14) {
			sweep_in(who * 30 * HOUR, SWEEP_NOW);
		}
	}
	merge(listing());
	sweep_in(0, SWEEP_NOW);
	for (uint64_t slot = 1; slot < next; slot += 7)
		CHECK(reaches(slot));
	inventory_fini(&listed[0]);
	inventory_fini(&listed[1]);
	bench_close();
}

TEST(whatever_merges_and_sweeps_leave_is_restorable)
{
	const char *one = getenv("SEED");

	for (uint64_t seed = 1; seed <= (one != NULL ? 1 : 3); seed++)
		run_mixed(one != NULL ? strtoull(one, NULL, 10) : seed);
}

CHECK_MAIN(X(all_but_the_last_segment_are_merged_and_the_sweep_deletes_them)
	X(a_merge_changes_nothing_if_another_was_faster)
	X(a_merge_changes_nothing_if_a_segment_was_entered_within_its_run)
	X(a_reader_follows_a_merge_that_came_after_its_listing)
	X(snapshots_gaps_and_damage_end_a_run)
	X(noops_join_the_object_before_them_and_otherwise_stay_in_the_manifest)
	X(segments_of_format_1_are_merged_after_the_conversion)
	X(whatever_merges_and_sweeps_leave_is_restorable))
