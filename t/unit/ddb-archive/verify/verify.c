/* retention, verify: what prune leaves, and what of a log is missing.  t/7100-archive-commands.bats has the rest. */
#include "t/unit/ddb-archive/archive_bench.h"
#include "cmd/ddb-archive/verify/verify.h"
#include "cmd/ddb-archive/cmd.h"
#include "cmd/ddb-archive/format/retention.h"
#include "cmd/ddb-archive/format/restorable_time.h"

static void check_ranges(const struct retention *k, const char *wanted)
{
	struct buf b = { 0 };

	for (size_t i = 0; i < k->n; i++)
		buf_fmt(&b, "%" PRIu64 ":%" PRIu64 "-%" PRIu64 " ", k->v[i].group, k->v[i].from, k->v[i].next);
	buf_u8(&b, 0);
	CHECK_STR((char *)b.p, wanted);
	buf_fini(&b);
}

TEST(ranges_that_touch_become_one)
{
	struct retention k = { .n = 0 };

	retention_add(&k, 7, 20, 30);
	retention_add(&k, 8, 1, 5);
	retention_add(&k, 7, 5, 10);
	check_ranges(&k, "7:5-10 7:20-30 8:1-5 ");
	CHECK(retention_of(&k, 7, 9) != NULL && retention_of(&k, 7, 10) == NULL && retention_of(&k, 8, 20) == NULL);
	retention_add(&k, 7, 10, 20);
	check_ranges(&k, "7:5-30 8:1-5 ");
	retention_add(&k, 7, 25, 0);
	retention_add(&k, 7, 100, 200);
	check_ranges(&k, "7:5-0 8:1-5 ");
	retention_fini(&k);
}

TEST(a_range_without_slots_still_has_its_snapshot)
{
	struct retention k = { .n = 0 };

	retention_add(&k, 7, 5, 5);
	CHECK(retention_of(&k, 7, 5) != NULL && retention_of(&k, 7, 4) == NULL && retention_of(&k, 7, 6) == NULL);
	retention_fini(&k);
}

TEST(ranges_are_read_as_they_were_written)
{
	struct retention k = { .n = 0 }, again;

	bench_open();
	retention_add(&k, 7, 5, 10);
	retention_add(&k, 8, UINT64_MAX, 0);
	CHECK_INT(retention_save(&bench, TABLE, 77, &k), 0);
	CHECK_INT(retention_load(&bench, TABLE, 77, &again), 0);
	check_ranges(&again, "7:5-10 8:18446744073709551615-0 ");
	retention_fini(&k);
	retention_fini(&again);
	bench_close();
}

static enum verify_how how;

static int count(void *arg, struct inventory *i)
{
	struct cron cron = { .stop.fd = -1, .lock = -1 };
	struct verify c = { .a = &bench, .cron = &cron, .how = how };
	int code = verify_table(&c, i);

	*(uint64_t *)arg = c.findings;
	return code;
}

/* How much is found if the archive once said that it has all slots before this one. */
static uint64_t findings(uint64_t slots)
{
	uint64_t n = 0;

	CHECK_INT(restorable_time_put(&bench, &(struct restorable_time){ .table = TABLE, .time = 3000, .followed = true, .slots = slots }, 1), 0);
	CHECK_INT(inventory_each(&bench, NULL, 0, count, &n), 0);
	return n;
}

TEST(the_newest_log_of_a_table_that_is_followed_is_missed)
{
	struct buf list = { 0 };
	struct chain c;
	uint64_t others;

	bench_open();
	put_snapshot(1, 500, NULL, 0);
	CHECK_INT(chain_load(&bench, TABLE, bench_group, &c), 0);
	add_entries(&list, 1, 3);
	CHECK_INT(chain_append(&bench, &c, buf_view(&list)), 0);
	others = findings(4);                            /* this archive has no definition, for instance */
	CHECK_INT(findings(3), others);
	CHECK_INT(findings(5), others + 1);
	buf_fini(&list);
	bench_close();
}

/* Two began at once, a at slot 1 and b at 2, and b ended early: a's first segment has the slots behind b's.  Without that one they are missing. */
TEST(slots_in_an_overlapping_segment_are_not_missed)
{
	static const uint64_t ranges[][2] = { { 2, 3 }, { 1, 5 }, { 6, 8 } };
	struct chain a, b, *writer[] = { &b, &a, &a };
	uint64_t others;
	char *name, *group;

	bench_open();
	put_snapshot(1, 500, NULL, 0);
	CHECK_INT(chain_load(&bench, TABLE, bench_group, &a), 0);
	b = a;
	b.next = b.whole = 2;
	for (size_t i = 0; i < 3; i++) {
		struct buf list = { 0 };

		add_entries(&list, ranges[i][0], ranges[i][1]);
		CHECK_INT(chain_append(&bench, writer[i], buf_view(&list)), 0);
		buf_fini(&list);
	}
	others = findings(4);
	group = archive_group(&bench, TABLE, bench_group);
	name = mem_fmt("%s/log/%016x", group, 1);
	CHECK_INT(repo_delete(bench.repo, name), REPO_OK);
	CHECK_INT(findings(4), others + 2);              /* slots 1, and 4 to 5 */
	free(name);
	free(group);
	bench_close();
}

static void delete_segment(uint64_t first)
{
	char *group = archive_group(&bench, TABLE, bench_group), *name = mem_fmt("%s/log/%016" PRIx64, group, first);

	CHECK_INT(repo_delete(bench.repo, name), REPO_OK);
	free(name);
	free(group);
}

static void append(struct chain *c, uint64_t first, uint64_t last)
{
	struct buf list = { 0 };

	add_entries(&list, first, last);
	CHECK_INT(chain_append(&bench, c, buf_view(&list)), 0);
	buf_fini(&list);
}

/* b began a moment after a, and both wrote a segment before they knew of each other. */
TEST(segments_of_two_that_began_at_once_continue_each_other)
{
	struct chain a, b;
	uint64_t others;

	bench_open();
	put_snapshot(1, 500, NULL, 0);
	CHECK_INT(chain_load(&bench, TABLE, bench_group, &a), 0);
	b = a;
	b.next = 4;
	append(&a, 1, 3);
	others = findings(4);
	append(&b, 4, 6);
	append(&b, 7, 8);
	CHECK_INT(findings(9), others);
	b.next = 9;
	b.before[0] ^= 1;
	append(&b, 9, 9);
	CHECK_INT(findings(10), others + 1);
	bench_close();
}

/* 30 segments of 3 slots each. */
TEST(of_two_segments_that_end_at_one_slot_either_may_be_continued)
{
	struct chain a, b;
	uint64_t others;

	bench_open();
	put_snapshot(1, 500, NULL, 0);
	CHECK_INT(chain_load(&bench, TABLE, bench_group, &a), 0);
	b = a;
	b.next = 3;
	append(&a, 1, 8);
	others = findings(9);
	append(&b, 3, 5);
	append(&b, 6, 8);
	append(&a, 9, 9);
	CHECK_INT(findings(10), others);
	bench_close();
}

TEST(missing_segments_are_noticed_without_reading_all)
{
	uint64_t others, slots = 91;
	struct chain c;

	bench_open();
	put_snapshot(1, 500, NULL, 0);
	CHECK_INT(chain_load(&bench, TABLE, bench_group, &c), 0);
	for (uint64_t first = 1; first < slots; first += 3) {
		if (first == 31)
			CHECK_INT(chain_load(&bench, TABLE, bench_group, &c), 0);
		append(&c, first, first + 2);
	}
	CHECK_INT(c.number, 30);
	how = VERIFY_NAMES;
	others = findings(slots);
	delete_segment(40);
	CHECK_INT(findings(slots), others + 1);
	delete_segment(43);
	CHECK_INT(findings(slots), others + 1);          /* slots 40 to 45 */
	delete_segment(4);
	delete_segment(85);
	CHECK_INT(findings(slots), others + 3);
	how = VERIFY_ALL;
	bench_close();
}

TEST(a_gap_is_listed_with_the_time_that_cannot_be_had)
{
	struct buf list = { 0 }, out = { 0 };
	struct chain c;

	bench_open();
	put_snapshot(1, 500, NULL, 0);
	CHECK_INT(chain_load(&bench, TABLE, bench_group, &c), 0);
	add_entries(&list, 1, 3);
	CHECK_INT(chain_append(&bench, &c, buf_view(&list)), 0);
	CHECK_INT(chain_append_gap(&bench, &c, 10, 0), 0);
	put_snapshot(10, 5000000, NULL, 0);
	CHECK_INT(bench_run(cmd_list, "--gaps", "--json", &out), 0);
	CHECK_STR((char *)out.p, "{\"table\":\"?\",\"partition\":7,\"from\":\"1970-01-01T00:00:00.003000Z\",\"to\":\"1970-01-01T00:00:05.000000Z\","
		"\"from_slot\":4,\"to_slot\":9}\n");
	buf_fini(&list);
	buf_fini(&out);
	bench_close();
}

/*
 * Two began at once, each with a snapshot, and b ended early.  What b has not archived is in a segment that begins before its snapshot, which is
 * the newest one: that segment must stay.
 */
TEST(prune_keeps_what_the_newest_snapshot_needs)
{
	struct buf out = { 0 };
	struct chain a, b;

	bench_open();
	bench_begins = true;
	put_snapshot(1, 500, NULL, 0);
	CHECK_INT(chain_load(&bench, TABLE, bench_group, &a), 0);
	b = a;
	b.next = b.whole = 2;
	put_snapshot(2, 1500, "a", 1);
	bench_begins = false;
	append(&b, 2, 3);
	append(&a, 1, 5);
	append(&a, 6, 8);
	CHECK_INT(bench_run(cmd_prune, "--keep-within=1d", "--quiet", &out), 0);
	CHECK_STR(items_at(2000), "a=2 ");
	CHECK_STR(items_at(5000), "a=5 ");
	CHECK_STR(items_at(8000), "a=8 ");
	buf_fini(&out);
	bench_close();
}

CHECK_MAIN(X(of_two_segments_that_end_at_one_slot_either_may_be_continued)
	   X(ranges_that_touch_become_one) X(a_range_without_slots_still_has_its_snapshot) X(ranges_are_read_as_they_were_written)
	X(the_newest_log_of_a_table_that_is_followed_is_missed)
	X(slots_in_an_overlapping_segment_are_not_missed)
	X(segments_of_two_that_began_at_once_continue_each_other) X(a_gap_is_listed_with_the_time_that_cannot_be_had)
	X(missing_segments_are_noticed_without_reading_all) X(prune_keeps_what_the_newest_snapshot_needs))
