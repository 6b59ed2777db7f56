/* chain, pitr: segments by several writers, gaps, damage; and what can be restored then. */
#include "t/unit/ddb-archive/archive_bench.h"
#include "base/exit.h"

static int append(struct chain *c, uint64_t first, uint64_t last)
{
	struct buf list = { 0 };
	int code;

	add_entries(&list, first, last);
	code = chain_append(&bench, c, buf_view(&list));
	buf_fini(&list);
	return code;
}

/* The chain behind a snapshot at slot 1. */
static struct chain begin(void)
{
	struct chain c;

	put_snapshot(1, 500, NULL, 0);
	CHECK_INT(chain_load(&bench, TABLE, bench_group, 0, &c), 0);
	CHECK_INT(c.next, 1);
	return c;
}

static bool add_name(void *arg, const char *name, uint64_t bytes)
{
	(void)bytes;
	buf_fmt(arg, "%s ", strrchr(name, '/') + 1);
	return true;
}

static void check_segments(const char *wanted)
{
	char *group = mem_fmt("%s/t/%016x/g/%016" PRIx64, bench.id, TABLE, bench_group), *prefix = mem_fmt("%s/log/", group);
	struct buf b = { 0 };

	CHECK_INT(repo_list(bench.repo, prefix, NULL, add_name, &b), REPO_OK);
	buf_u8(&b, 0);
	CHECK_STR((char *)b.p, wanted);
	buf_fini(&b);
	free(prefix);
	free(group);
}

static void damage(uint64_t slot)
{
	char *group = mem_fmt("%s/t/%016x/g/%016" PRIx64, bench.id, TABLE, bench_group), *name = mem_fmt("%s/log/%016" PRIx64, group, slot);

	CHECK_INT(repo_delete(bench.repo, name), REPO_OK);
	CHECK_INT(repo_put(bench.repo, name, BYTES_LIT("ddb archive 1\nand nothing that makes sense, but more than a checksum")), REPO_OK);
	free(name);
	free(group);
}

TEST(an_empty_archive_has_no_chain)
{
	struct chain c;

	bench_open();
	c = chain_of_bench();
	CHECK_INT(c.next, 0);
	CHECK_INT(c.snapshot, 0);
	CHECK_STR(items_at(1000), "exit 8");
	bench_close();
}

TEST(segments_follow_each_other)
{
	struct chain c;

	bench_open();
	c = begin();
	CHECK_INT(append(&c, 1, 3), 0);
	CHECK_INT(append(&c, 4, 4), 0);
	CHECK_INT(c.next, 5);
	CHECK_INT(c.time, 4000);
	c = chain_of_bench();
	CHECK_INT(c.next, 5);
	CHECK_INT(c.time, 4000);
	CHECK_INT(c.whole, 1);
	CHECK_INT(append(&c, 5, 9), 0);
	check_segments("0000000000000001 0000000000000004 0000000000000005 ");
	CHECK_STR(items_at(999), "");
	CHECK_STR(items_at(1000), "a=1 ");
	CHECK_STR(items_at(4999), "a=4 ");
	CHECK_STR(items_at(9000), "a=9 ");
	bench_close();
}

/* a writes 1 to 5.  b had the same, more, less; then both go on from the same slot. */
TEST(a_slower_writer_follows_a_faster_one)
{
	static const uint64_t had[] = { 5, 8, 2 };

	for (size_t i = 0; i < 3; i++) {
		struct chain a, b;

		bench_open();
		a = begin();
		b = a;
		CHECK_INT(append(&a, 1, 5), 0);
		CHECK_INT(append(&b, 1, had[i]), 0);
		CHECK_INT(b.next, 6);
		CHECK(memcmp(&a.before, &b.before, sizeof a.before) == 0);
		CHECK_INT(append(&b, 6, 8), 0);
		CHECK_INT(append(&a, 6, 7), 0);
		CHECK_INT(a.next, 9);
		check_segments("0000000000000001 0000000000000006 ");
		CHECK_STR(items_at(8000), "a=8 ");
		bench_close();
	}
}

/* The writer then loads the chain, and compares its last entry with the leader's. */
TEST(another_entry_in_the_same_slot_is_not_committed)
{
	BENCH_IN_BOTH_FORMATS {
		struct buf other = { 0 };
		struct chain a = begin(), b = a;
		int code;

		CHECK_INT(append(&a, 1, 2), 0);
		add_entry(&other, 1, "a", 1);
		add_entry(&other, 7, "a", 7);
		code = chain_add_entries(&bench, &b, buf_view(&other));
		CHECK_INT(code == 0 ? folder_commit(&bench, enter_chain_of_bench, &b) : code, CHAIN_OUTDATED);
		CHECK_STR(items_at(2000), "a=2 ");
		chain_fini(&b);
		buf_fini(&other);
	}
}

TEST(entries_that_make_no_sense_are_refused)
{
	struct buf list = { 0 };
	struct chain c;

	bench_open();
	c = begin();
	add_entry(&list, 1, "a", 1);
	for (size_t n = 0; n < list.n; n++)
		CHECK_INT(chain_append(&bench, &c, (struct bytes){ list.p, n }), DDB_EXIT_NEGATIVE);
	check_segments("");
	buf_fini(&list);
	bench_close();
}

TEST(a_damaged_last_segment_is_written_again)
{
	struct chain a, b;

	bench_open();
	a = begin();
	CHECK_INT(append(&a, 1, 3), 0);
	b = a;
	CHECK_INT(append(&a, 4, 6), 0);
	damage(4);
	CHECK_STR(items_at(6000), "exit 1");
	CHECK_INT(append(&b, 4, 5), 0);          /* it was there when b came */
	CHECK_INT(b.next, 6);
	CHECK_STR(items_at(5000), "a=5 ");
	damage(4);
	b = chain_of_bench();
	CHECK_INT(b.next, 4);
	CHECK_INT(append(&b, 4, 6), 0);
	CHECK_STR(items_at(6000), "a=6 ");
	damage(1);
	damage(4);
	CHECK_INT(chain_of_bench().next, 1);
	bench_close();
}

TEST(a_gap_is_never_restored_over)
{
	struct chain a, b;

	bench_open();
	a = begin();
	CHECK_INT(append(&a, 1, 3), 0);
	b = a;
	CHECK_INT(chain_append_gap(&bench, &a, 6, 3300), 0);
	CHECK_INT(a.next, 6);
	CHECK_INT(a.whole, 6);
	CHECK_INT(append(&b, 4, 5), 0);          /* too late: the gap stays, and both go on behind it */
	CHECK_INT(b.next, 6);
	CHECK_INT(append(&a, 6, 8), 0);
	CHECK_INT(chain_of_bench().whole, 6);              /* which is behind the snapshot */
	a = chain_of_bench();
	CHECK(chain_awaits_snapshot(&a));
	CHECK_STR(items_at(3000), "a=3 ");
	CHECK_STR(items_at(3300), "a=3 ");       /* it was complete up to then */
	CHECK_STR(items_at(3301), "exit 8");
	CHECK_STR(items_at(8000), "exit 8");
	put_snapshot(9, 8500, "a", 8);
	CHECK_INT(chain_of_bench().snapshot, 9);
	a = chain_of_bench();
	CHECK(!chain_awaits_snapshot(&a));
	CHECK_STR(items_at(3301), "exit 8");
	CHECK_STR(items_at(8499), "exit 8");
	CHECK_STR(items_at(8500), "a=8 ");
	a = chain_of_bench();
	CHECK_INT(append(&a, 9, 9), 0);
	CHECK_STR(items_at(3000), "a=3 ");
	CHECK_STR(items_at(9000), "a=9 ");
	bench_close();
}

/* The snapshot at 3 was read until 6.5, and the log changes it. */
/* A backup as of that time would prove the log complete, and mend takes exit code 8 for damage. */
TEST(a_time_is_not_called_lost_while_the_backups_cannot_be_listed)
{
	struct chain c;
	char *backups;

	bench_open();
	c = begin();
	CHECK_INT(append(&c, 1, 3), 0);
	CHECK_INT(chain_append_gap(&bench, &c, 6, 3300), 0);
	backups = mem_fmt("%s/a/%s/backup", bench_dir, bench.id);
	CHECK_INT(symlink(backups, backups), 0);
	CHECK_STR(items_at(3301), "exit 9");
	free(backups);
	bench_close();
}

TEST(a_snapshot_and_the_log_behind_it)
{
	struct buf list = { 0 };
	struct chain c;

	bench_open();
	put_snapshot(3, 6500, "b", 5);
	c = chain_of_bench();
	add_entry(&list, 3, NULL, 0);
	add_entry(&list, 4, "a", 4);
	add_entry(&list, 5, "b", 5);
	add_entry(&list, 6, "a", 0);
	add_entry(&list, 7, "c", 7);
	add_entry(&list, 8, "b", 0);
	add_entry(&list, 9, "a", 9);
	CHECK_INT(chain_append(&bench, &c, buf_view(&list)), 0);
	CHECK_STR(items_at(6000), "exit 8");
	CHECK_STR(items_at(6500), "b=5 ");
	CHECK_STR(items_at(7000), "b=5 c=7 ");
	CHECK_STR(items_at(8000), "c=7 ");
	CHECK_STR(items_at(9000), "c=7 a=9 ");
	buf_fini(&list);
	bench_close();
}

TEST(the_newest_snapshot_before_the_time_is_used)
{
	struct buf end = { 0 };
	uint64_t slot;

	bench_open();
	put_snapshot(1, 500, "a", 100);
	put_snapshot(5, 4500, "a", 500);
	put_snapshot(9, 8500, "a", 900);
	for (uint64_t time = 0; time < 10000; time += 500) {
		CHECK_INT(chain_find_snapshot(&bench, TABLE, bench_group, time, UINT64_MAX, &slot, &end), 0);
		CHECK_INT(slot, time < 500 ? 0 : time < 4500 ? 1 : time < 8500 ? 5 : 9);
	}
	buf_fini(&end);
	bench_close();
}

/* b took a snapshot at 4 and died.  The log is a's, and has no segment that begins there. */
TEST(a_snapshot_in_the_middle_of_a_segment)
{
	BENCH_IN_BOTH_FORMATS {
		struct chain a = begin();

		CHECK_INT(append(&a, 1, 5), 0);
		put_snapshot(4, 3500, "a", 3);
		CHECK_STR(items_at(5000), "a=5 ");
		CHECK_INT(append(&a, 6, 8), 0);
		CHECK_STR(items_at(3500), "a=3 ");
		CHECK_STR(items_at(5000), "a=5 ");
		CHECK_STR(items_at(7000), "a=7 ");
		a = chain_of_bench();
		CHECK(!chain_awaits_snapshot(&a));
	}
}

/* The segment before the snapshot does not reach the one after it. */
TEST(a_hole_after_a_snapshot_needs_another_one)
{
	BENCH_IN_BOTH_FORMATS {
		struct chain a;

		put_snapshot(1, 500, NULL, 0);
		put_slots(1, 4);
		put_snapshot(4, 3500, "a", 3);
		put_slots(6, 8);
		CHECK_STR(items_at(3000), "a=3 ");
		a = chain_of_bench();
		CHECK(chain_awaits_snapshot(&a));
	}
}

/* The same, but a's own snapshot took longer than b's.  Then only b's is as old as the first times. */
TEST(the_later_of_two_snapshots_ends_first)
{
	struct chain a;

	bench_open();
	put_snapshot(1, 4500, "a", 4);
	a = chain_of_bench();
	put_snapshot(4, 3500, "a", 3);
	CHECK_INT(append(&a, 1, 5), 0);
	CHECK_INT(append(&a, 6, 8), 0);
	for (uint64_t slot = 4; slot <= 8; slot++) {
		char wanted[20];

		snprintf(wanted, sizeof wanted, "a=%d ", (int)slot);
		CHECK_STR(items_at(slot * 1000), wanted);
	}
	bench_close();
}

/* Two began at once, each with a snapshot, and neither finds the other's segments. */
TEST(segments_that_overlap)
{
	struct chain a, b;

	bench_open();
	a = begin();
	CHECK_INT(append(&a, 1, 2), 0);
	b = a;
	b.next = b.whole = 2;
	put_snapshot(2, 1500, "a", 1);
	CHECK_INT(append(&b, 2, 4), 0);
	CHECK_INT(append(&a, 3, 6), 0);
	CHECK_INT(append(&b, 5, 7), 0);
	for (uint64_t slot = 1; slot <= 7; slot++) {
		char wanted[20];

		snprintf(wanted, sizeof wanted, "a=%d ", (int)slot);
		CHECK_STR(items_at(slot * 1000), wanted);
	}
	bench_close();
}

/* The same, but b died early.  What it has not archived is in a segment of a's that begins before b's snapshot. */
TEST(segments_that_overlap_and_end)
{
	bench_open();
	put_snapshot(1, 500, NULL, 0);
	put_snapshot(2, 1500, "a", 1);
	put_slots(2, 3);
	put_slots(1, 5);
	put_slots(6, 8);
	for (uint64_t slot = 1; slot <= 8; slot++) {
		char wanted[20];

		snprintf(wanted, sizeof wanted, "a=%d ", (int)slot);
		CHECK_STR(items_at(slot * 1000), wanted);
	}
	bench_close();
}

/* A locked item has its old image until the transaction is committed. */
TEST(locks_are_no_items)
{
	struct buf list = { 0 }, e = { 0 }, key = { 0 };
	struct item_build b;
	struct chain c;

	bench_open();
	c = begin();
	item_build_init(&b);
	item_of(&b, "a", 1);
	key_of(item_build_view(&b), &key);
	item_build_reset(&b);
	item_build_item(&b);
	item_build_close(&b);
	entry_put_write(&e, 1000, 1);
	entry_put_row(&e, &(struct entry_row){ .flags = ENTRY_ROW_PUT | ENTRY_ROW_LOCK, .key = buf_view(&key), .image = item_build_view(&b),
		.lock = BYTES_LIT("lock") });
	buf_lenbytes(&list, buf_view(&e));
	add_entry(&list, 2, "a", 2);
	CHECK_INT(chain_append(&bench, &c, buf_view(&list)), 0);
	CHECK_STR(items_at(1000), "");
	CHECK_STR(items_at(2000), "a=2 ");
	item_build_fini(&b);
	buf_fini(&list);
	buf_fini(&e);
	buf_fini(&key);
	bench_close();
}

CHECK_MAIN(X(an_empty_archive_has_no_chain) X(segments_follow_each_other) X(a_slower_writer_follows_a_faster_one)
	X(another_entry_in_the_same_slot_is_not_committed) X(entries_that_make_no_sense_are_refused) X(a_damaged_last_segment_is_written_again)
	X(a_gap_is_never_restored_over)
	X(a_time_is_not_called_lost_while_the_backups_cannot_be_listed) X(a_snapshot_and_the_log_behind_it) X(the_newest_snapshot_before_the_time_is_used)
	X(a_snapshot_in_the_middle_of_a_segment) X(a_hole_after_a_snapshot_needs_another_one)
	X(the_later_of_two_snapshots_ends_first) X(segments_that_overlap) X(segments_that_overlap_and_end) X(locks_are_no_items))
