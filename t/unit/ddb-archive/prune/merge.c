/* merge, segment: merged segments beside writers that are behind, readers, other merges, and merges that were cut short. */
#include "t/unit/ddb-archive/archive_bench.h"
#include "base/exit.h"
#include "base/prng.h"
#include "cmd/ddb-archive/cmd.h"
#include "cmd/ddb-archive/prune/merge.h"
#include "cmd/ddb-archive/verify/verify.h"

#define ALL UINT64_MAX

static struct cron cron = { .mutex = PTHREAD_MUTEX_INITIALIZER, .stop.fd = -1, .lock = -1 };
static struct segment_log the_log = { &bench, TABLE, 7 };

static void append(struct chain *c, uint64_t last)
{
	struct buf list = { 0 };

	add_entries(&list, c->next, last);
	CHECK_INT(chain_append(&bench, c, buf_view(&list)), 0);
	buf_fini(&list);
}

/* Each has two slots. */
static void append_segments(struct chain *c, unsigned n)
{
	while (n-- > 0)
		append(c, c->next + 1);
}

static struct chain begin(unsigned segments)
{
	struct chain c;

	file_stop_syncing();
	bench_open();
	put_snapshot(1, 500, NULL, 0);
	c = chain_of_bench();
	append_segments(&c, segments);
	return c;
}

static struct inventory listing(void)
{
	struct inventory i;

	CHECK_INT(inventory_read(&bench, TABLE, &i), 0);
	return i;
}

/* Takes ownership of the listing.  The merge ends after so many deletions. */
static int merge(struct inventory i, uint64_t deletions)
{
	struct retention keep = { &(struct retention_range){ .group = 7 }, 1 };
	int code = merge_table(&bench, &(struct erase){ &cron, deletions }, &i, &keep);

	inventory_fini(&i);
	return code;
}

/* As "1-38 39 +2 ": the segments, and how many are superseded. */
static const char *layout(void)
{
	static char text[1000];
	struct inventory i = listing();
	struct buf b = { 0 };

	for (size_t k = 0; k < i.group->segments; k++) {
		buf_fmt(&b, "%" PRIu64, i.group->segment[k].first);
		if (segment_is_merged(&i.group->segment[k]))
			buf_fmt(&b, "-%" PRIu64, i.group->segment[k].last);
		buf_str(&b, " ");
	}
	snprintf(text, sizeof text, "%.*s+%zu", BYTES_ARG(b), i.group->superseded);
	buf_fini(&b);
	inventory_fini(&i);
	return text;
}

/* Takes ownership of the listing.  The bench has no definition, and its snapshots name no table. */
static uint64_t findings(struct inventory i, enum verify_how how)
{
	struct verify c = { .a = &bench, .cron = &cron, .how = how };
	uint64_t expected = 1 + i.group->snapshots;

	CHECK_INT(verify_table(&c, &i), 0);
	inventory_fini(&i);
	return c.findings - expected;
}

static void check_slot(uint64_t slot)
{
	char wanted[30];

	snprintf(wanted, sizeof wanted, "a=%" PRIu64 " ", slot);
	CHECK_STR(items_at(slot * 1000 + 1), wanted);
}

static void check_sound(uint64_t first, uint64_t last)
{
	for (uint64_t slot = first; slot <= last; slot++)
		check_slot(slot);
	CHECK_INT(findings(listing(), VERIFY_ALL), 0);
	CHECK_INT(findings(listing(), VERIFY_NAMES), 0);
}

/* contents NULL: delete it. */
static void damage(uint64_t first, uint64_t last, const char *contents)
{
	char *name = segment_name(&the_log, &(struct segment){ .first = first, .last = last });

	CHECK_INT(repo_delete(bench.repo, name), REPO_OK);
	if (contents != NULL)
		CHECK_INT(repo_put(bench.repo, name, bytes_str(contents)), REPO_OK);
	free(name);
}

TEST(all_but_the_last_segment_are_merged_and_the_chain_goes_on)
{
	struct chain c = begin(20), again;

	CHECK_INT(merge(listing(), ALL), 0);
	CHECK_STR(layout(), "1-38 39 +0");
	again = chain_of_bench();
	CHECK(again.next == c.next && again.whole == 1 && again.number == 20);
	append_segments(&again, 20);
	CHECK_INT(merge(listing(), ALL), 0);
	CHECK_STR(layout(), "1-38 39-78 79 +0");
	check_sound(1, 80);
	bench_close();
}

TEST(a_merge_that_was_cut_short_is_finished_by_the_next)
{
	begin(20);
	CHECK_INT(merge(listing(), 0), DDB_EXIT_INCOMPLETE);
	CHECK_STR(layout(), "1-38 39 +19");
	check_sound(1, 40);
	CHECK_INT(merge(listing(), 7), DDB_EXIT_INCOMPLETE);
	check_sound(1, 40);
	CHECK_INT(merge(listing(), ALL), 0);
	CHECK_STR(layout(), "1-38 39 +0");
	bench_close();
}

TEST(nothing_is_deleted_for_a_merged_segment_that_is_damaged)
{
	begin(20);
	CHECK_INT(merge(listing(), 0), DDB_EXIT_INCOMPLETE);
	damage(1, 38, "rot");
	CHECK_INT(merge(listing(), ALL), 0);
	CHECK_STR(layout(), "1-38 39 +19");
	CHECK_INT(findings(listing(), VERIFY_ALL), 1);
	bench_close();
}

TEST(a_writer_that_is_behind_builds_nothing_on_a_name_that_was_freed)
{
	struct chain c = begin(3), behind = c, second = c;

	append_segments(&c, 17);
	CHECK_INT(merge(listing(), ALL), 0);
	append(&behind, 45);
	CHECK_INT(behind.next, 39);
	append(&second, 46); /* meets the first one's object */
	CHECK_INT(second.next, 39);
	while (behind.next <= 45)
		append(&behind, 45);
	CHECK_STR(layout(), "1-38 39 41 +1");
	check_sound(1, 45);
	CHECK_INT(merge(listing(), ALL), 0);
	CHECK_STR(layout(), "1-38 39 41 +0");
	bench_close();
}

TEST(a_writer_that_is_behind_makes_no_gap_of_merged_entries)
{
	struct chain c = begin(3), asks = c, puts = c;
	bool adopted;

	append_segments(&c, 17);
	CHECK_INT(merge(listing(), ALL), 0);
	CHECK_INT(chain_adopt(&bench, &asks, BYTES_NONE, &adopted), 0);
	CHECK(adopted && asks.next == 39);
	CHECK_INT(chain_append_gap(&bench, &puts, 41, 0), 0);
	CHECK(puts.next == 39 && puts.whole == 1);
	check_sound(1, 40);
	bench_close();
}

TEST(a_second_chain_builds_nothing_on_a_segment_that_a_merge_is_about_to_supersede)
{
	struct chain puts = { .table = TABLE, .group = 7, .next = 2, .whole = 2 }, adopts = puts;
	struct inventory before;
	bool adopted;

	begin(20);
	before = listing();
	while (puts.next <= 45)
		append(&puts, 45);
	append(&puts, 50);
	CHECK_INT(chain_adopt(&bench, &adopts, BYTES_NONE, &adopted), 0);
	CHECK(adopted && adopts.next == 5);
	CHECK_INT(merge(before, ALL), 0);
	CHECK_INT(merge(listing(), ALL), 0);
	CHECK_STR(layout(), "1-38 39 41 46 +0");
	check_sound(1, 50);
	bench_close();
}

TEST(a_chain_that_has_lost_its_last_segment_goes_on_after_the_merged_one)
{
	begin(20);
	CHECK_INT(merge(listing(), ALL), 0);
	damage(39, 0, NULL);
	CHECK_INT(chain_of_bench().next, 39);
	bench_close();
}

TEST(a_log_that_differs_from_a_merged_segment_is_refused)
{
	struct chain c = begin(3), behind = c;
	struct buf other = { 0 };

	append_segments(&c, 17);
	CHECK_INT(merge(listing(), ALL), 0);
	add_entry(&other, 7, "b", 1);
	CHECK_INT(chain_append(&bench, &behind, buf_view(&other)), DDB_EXIT_NEGATIVE);
	check_sound(1, 40);
	buf_fini(&other);
	bench_close();
}

TEST(readers_follow_a_merge_that_came_after_their_listing)
{
	struct inventory read, quick, full;
	struct segment_reader r;

	begin(20);
	read = listing(), quick = listing(), full = listing();
	segment_reader_init(&r, the_log, read.group->segment, 0, read.group->segments);
	CHECK(segment_reader_next(&r) && r.result == REPO_OK && r.segment.first == 1 && r.segment.last == 0);
	CHECK_INT(merge(listing(), ALL), 0);
	CHECK(segment_reader_next(&r) && r.result == REPO_OK && r.segment.first == 1 && r.segment.last == 38);
	CHECK(segment_reader_next(&r) && r.result == REPO_OK && r.segment.first == 39);
	CHECK(!segment_reader_next(&r));
	CHECK_INT(findings(quick, VERIFY_NAMES), 0);
	CHECK_INT(findings(full, VERIFY_ALL), 0);
	segment_reader_fini(&r);
	inventory_fini(&read);
	bench_close();
}

TEST(snapshots_gaps_and_damage_end_a_run)
{
	struct chain c = begin(16);

	put_snapshot(33, 32500, "a", 32);
	append_segments(&c, 16);
	CHECK_INT(chain_append_gap(&bench, &c, 71, 0), 0);
	append_segments(&c, 52);
	damage(103, 0, "rot");
	damage(139, 0, NULL);
	CHECK_INT(merge(listing(), ALL), 0);
	CHECK_STR(layout(), "1-32 33-64 65 71-102 103 105-136 137 141-172 173 +0");
	CHECK_INT(findings(listing(), VERIFY_ALL), 2);
	bench_close();
}

TEST(each_missing_merged_segment_is_found_and_fails_a_restore)
{
	static const uint64_t merged[][2] = { { 1, 38 }, { 39, 78 }, { 79, 118 } };

	for (size_t k = 0; k < ARRAY_LEN(merged); k++) {
		struct chain c = begin(0);

		for (size_t n = 0; n < ARRAY_LEN(merged); n++) {
			append_segments(&c, 20);
			CHECK_INT(merge(listing(), ALL), 0);
		}
		damage(merged[k][0], merged[k][1], NULL);
		CHECK_INT(findings(listing(), VERIFY_ALL), 1);
		CHECK_INT(findings(listing(), VERIFY_NAMES), 1);
		CHECK_STR(items_at(120000), "exit 8");
		bench_close();
	}
}

/* The snapshot had no object yet when the segments were merged. */
TEST(prune_keeps_a_merged_segment_that_begins_before_the_oldest_snapshot)
{
	struct chain c = begin(20);
	struct buf out = { 0 };

	CHECK_INT(merge(listing(), ALL), 0);
	append_segments(&c, 20);
	CHECK_INT(merge(listing(), ALL), 0);
	put_snapshot(51, 50500, "a", 50);
	CHECK_INT(chain_of_bench().whole, 1);
	CHECK_INT(bench_run(cmd_prune, "--keep-within=1d", "--quiet", &out), 0);
	CHECK_STR(layout(), "39-78 79 +0");
	for (uint64_t slot = 51; slot <= 80; slot++)
		check_slot(slot);
	CHECK_INT(findings(listing(), VERIFY_ALL), 1); /* the bench has a floor now, and no restorable time */
	buf_fini(&out);
	bench_close();
}

/* A bucket is read ahead in batches, and a restore lists its segments in pages. */
TEST(a_long_log_is_read_ahead_before_and_after_its_merge)
{
	begin(1100);
	bench.archives_all = true;
	check_sound(2199, 2200);
	CHECK_INT(merge(listing(), 50), DDB_EXIT_INCOMPLETE);
	check_sound(2199, 2200);
	CHECK_INT(merge(listing(), ALL), 0);
	CHECK_STR(layout(), "1-2198 2199 +0");
	bench.archives_all = false;
	bench_close();
}

/* One writer is quick, and two are far behind.  Two merges work from old listings, and end at any deletion. */
static void run_mixed(uint64_t seed)
{
	struct chain first = begin(1), writer[] = { first, first, first };
	struct inventory listed[] = { listing(), listing() };
	uint64_t dice = prng_seed(seed), snapshot = 1;

	printf("# seed %" PRIu64 "\n", seed);
	for (uint64_t chosen = 3; chosen < 200; chosen += 1 + prng_below(&dice, 2)) {
		uint64_t what = prng_below(&dice, 40), who = prng_below(&dice, 2);

		if (what < 2) {
			append(&writer[1 + who], chosen);
		} else if (what < 6) {
			int code = merge(listed[who], what < 4 ? 0 : prng_below(&dice, 40));

			CHECK(code == 0 || code == DDB_EXIT_INCOMPLETE);
			listed[who] = listing();
		} else if (what == 6 && writer[1 + who].next > snapshot) {
			snapshot = writer[1 + who].next;
			put_snapshot(snapshot, snapshot * 1000 - 500, "a", snapshot - 1);
		} else if (what == 7) {
			writer[who] = chain_of_bench();
		}
		while (writer[0].next <= chosen)
			append(&writer[0], chosen);
		if (what < 8)
			check_sound(chosen, chosen);
	}
	CHECK_INT(merge(listing(), ALL), 0);
	CHECK(strchr(layout(), '-') != NULL && strstr(layout(), "+0") != NULL);
	check_sound(1, writer[0].next - 1);
	inventory_fini(&listed[0]);
	inventory_fini(&listed[1]);
	bench_close();
}

TEST(whatever_writers_and_merges_leave_is_sound)
{
	const char *one = getenv("SEED");

	for (uint64_t seed = 1; seed <= (one != NULL ? 1 : 5); seed++)
		run_mixed(one != NULL ? strtoull(one, NULL, 10) : seed);
}

CHECK_MAIN(X(all_but_the_last_segment_are_merged_and_the_chain_goes_on)
	X(a_merge_that_was_cut_short_is_finished_by_the_next)
	X(nothing_is_deleted_for_a_merged_segment_that_is_damaged)
	X(a_writer_that_is_behind_builds_nothing_on_a_name_that_was_freed)
	X(a_writer_that_is_behind_makes_no_gap_of_merged_entries)
	X(a_second_chain_builds_nothing_on_a_segment_that_a_merge_is_about_to_supersede)
	X(a_chain_that_has_lost_its_last_segment_goes_on_after_the_merged_one)
	X(a_log_that_differs_from_a_merged_segment_is_refused)
	X(readers_follow_a_merge_that_came_after_their_listing)
	X(snapshots_gaps_and_damage_end_a_run)
	X(each_missing_merged_segment_is_found_and_fails_a_restore)
	X(prune_keeps_a_merged_segment_that_begins_before_the_oldest_snapshot)
	X(a_long_log_is_read_ahead_before_and_after_its_merge)
	X(whatever_writers_and_merges_leave_is_sound))
