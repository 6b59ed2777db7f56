/*
 * verify, faults, loss, verdict, findings: what a check finds, and what it records.
 * Partition 7 has snapshots and a log; partition 8 has one empty snapshot.  t/7205-archive-verified.bats has the agent.
 */
#include "t/unit/ddb-archive/folder/folder_bench.h"
#include "cmd/ddb-archive/cmd.h"
#include "cmd/ddb-archive/format/backup.h"
#include "cmd/ddb-archive/pitr/history.h"
#include "cmd/ddb-archive/format/findings.h"
#include "cmd/ddb-archive/verify/alarms.h"
#include "cmd/ddb-archive/verify/mend.h"
#include "cmd/ddb-archive/verify/verify.h"

#define LOG(first) mem_fmt(BENCH_LOG, TABLE, (uint64_t)7, (uint64_t)(first))
#define PART(slot) mem_fmt(BENCH_SNAPSHOT "/00000000", TABLE, (uint64_t)7, (uint64_t)(slot))
#define ALL ((struct faults_share){ 0, 1, 1 })
#define NONE ((struct faults_share){ 0, 0, 1 })

static void begin_table(void)
{
	put_definition(BYTES_NONE, NULL);
	bench_group = 8;
	put_snapshot(1, 500, NULL, 0);
	bench_group = 7;
	put_snapshot(1, 500, "a", 1);
}

/* Segments of three slots each up to slot 18, and a second snapshot at slot 10. */
static void put_history(void)
{
	begin_table();
	for (uint64_t first = 1; first < 18; first += 3)
		put_slots(first, first + 2);
	put_snapshot(10, 9500, "a", 9);
	put_coverage((struct coverage){ .floor = 500, .time = 18000, .slots = 19 + 1 });
}

static void put_backup(const char *id, uint64_t time)
{
	struct item_build b;

	item_build_init(&b);
	bench_head(&b);
	attr_put_str(&b, "BackupName", "nightly");
	attr_put_u64(&b, "Time", time);
	item_build_close(&b);
	CHECK_INT(rows_put_head(&bench, item_build_view(&b), BACKUP_KIND "/%s/" RECORDS_ASKED, id), 0);
	item_build_fini(&b);
}

static bool is_lost(const char *id)
{
	struct item_build b;
	bool is;

	item_build_init(&b);
	CHECK_INT(backup_get(&bench, id, false, &b), 0);
	is = backup_why_lost(item_build_view(&b)).n > 0;
	item_build_fini(&b);
	return is;
}

static uint64_t check(struct faults_share share)
{
	struct verify v = { .search.share = share, .is_thorough = true, .is_silent = true };

	CHECK_INT(verify_folder(&bench, &v), 0);
	CHECK(!v.is_unrecorded);
	CHECK_INT(folder_refresh(&bench), 0);
	return v.findings;
}

/* As the command verify. */
static uint64_t check_aloud(void)
{
	struct verify v = { .search.share = ALL, .is_thorough = true };

	CHECK_INT(verify_folder(&bench, &v), 0);
	return v.findings;
}

/* The ranges of damage, as "3000-9500 12000- ".  Valid until the next call. */
static const char *lost_times(void)
{
	static char text[200];
	struct coverage c;
	size_t n = 0;

	text[0] = '\0';
	CHECK_INT(tables_get(&bench, TABLE, &c), 0);
	for (const struct coverage_range *r = c.range; r < c.range + c.ranges; r++)
		if (r->kind == COVERAGE_DAMAGE && r->to == COVERAGE_OPEN)
			n += (size_t)snprintf(text + n, sizeof text - n, "%" PRIu64 "- ", r->from);
		else if (r->kind == COVERAGE_DAMAGE)
			n += (size_t)snprintf(text + n, sizeof text - n, "%" PRIu64 "-%" PRIu64 " ", r->from, r->to);
	coverage_fini(&c);
	return text;
}

/* The report, or "".  Valid until the next call. */
static const char *alarm_text(void)
{
	static char text[2000];
	struct alarms sum;

	CHECK_INT(alarms_read(&bench, &sum), 0);
	snprintf(text, sizeof text, "%s", sum.text != NULL ? sum.text : "");
	free(sum.text);
	return text;
}

static int acknowledge_all(struct archive *a, void *arg)
{
	*(uint64_t *)arg = 0;
	return findings_acknowledge(a, NULL, arg);
}

/* Only a row tells when a missing segment begins. */
static bool has_rows(void)
{
	return bench.cluster.level >= FORMAT_LEVEL_MANIFEST;
}

static void save_objects(void)
{
	CHECK_INT(in_folder("cp -a t ../../saved"), 0);
}

static void restore_objects(void)
{
	CHECK_INT(in_folder("cp -af ../../saved/. t"), 0);
}

TEST(an_intact_archive_has_no_finding_and_is_not_written)
{
	BENCH_IN_BOTH_FORMATS {
		put_history();
		put_backup("00000000000001-00000000", 5000);
		CHECK_INT(in_folder("echo x >t/notes.txt && find . | sort >../../before"), 0);
		CHECK_INT(check(ALL), 0);
		CHECK_INT(in_folder("find . | sort | cmp -s - ../../before"), 0);
	}
}

TEST(a_missing_segment_costs_the_times_up_to_the_next_snapshot_until_it_is_back)
{
	BENCH_IN_BOTH_FORMATS {
		put_history();
		put_backup("00000000000001-00000000", 3000);
		put_backup("00000000000004-00000000", 3500);
		put_backup("00000000000002-00000000", 8000);
		put_backup("00000000000003-00000000", 9500);
		save_objects();
		bench_spoil(LOG(4), true);
		CHECK(check(NONE) > 0);
		CHECK_STR(lost_times(), has_rows() ? "3999-9500 " : "3000-9500 ");
		CHECK(!is_lost("00000000000001-00000000") && is_lost("00000000000002-00000000") && !is_lost("00000000000003-00000000"));
		CHECK_INT(is_lost("00000000000004-00000000"), bench.cluster.level < FORMAT_LEVEL_MANIFEST); /* only a row tells when it begins */
		CHECK(strstr(alarm_text(), "table t, partition 7") && strstr(alarm_text(), "nightly (00000000000002-00000000)"));
		restore_objects();
		CHECK_INT(check(NONE), 0);
		CHECK_STR(lost_times(), "");
		CHECK_STR(alarm_text(), "");
		CHECK(!is_lost("00000000000002-00000000"));
	}
}

TEST(every_time_that_is_still_offered_restores_whichever_two_objects_are_damaged)
{
	for (unsigned pair = 0; pair < 8 * 8; pair++) {
		struct coverage c;

		if (pair / 8 > pair % 8)
			continue;
		bench_open_at(FORMAT_LEVEL_MANIFEST);
		put_history();
		for (unsigned i = 0, k = pair / 8; i < 2; i++, k = pair % 8)
			bench_spoil(k < 6 ? LOG(1 + 3 * k) : PART(k == 6 ? 1 : 10), i == 1);
		CHECK(check(ALL) > 0);
		CHECK_INT(tables_get(&bench, TABLE, &c), 0);
		for (uint64_t time = 500; time <= 18000; time += 500) {
			bool is_offered = coverage_range_at(&c, COVERAGE_DAMAGE, time) == NULL;

			CHECK_INT(items_at(time)[0] == 'a', is_offered);
		}
		coverage_fini(&c);
		bench_close();
	}
}

TEST(a_range_is_open_until_a_new_snapshot)
{
	BENCH_IN_BOTH_FORMATS {
		put_history();
		bench_spoil(LOG(13), true);
		check(NONE);
		CHECK_STR(lost_times(), has_rows() ? "12999- " : "12000- ");
		put_snapshot(19, 18500, "a", 18);
		check(NONE);
		CHECK_STR(lost_times(), has_rows() ? "12999-18500 " : "12000-18500 ");
	}
}

/* The next push would otherwise offer the times since the snapshot. */
TEST(a_segment_is_missed_before_the_table_has_its_first_time)
{
	bench_open_at(FORMAT_LEVEL_MANIFEST);
	begin_table();
	put_slots(1, 3);
	put_coverage((struct coverage){ .floor = 0 });
	bench_spoil(LOG(1), true);
	CHECK(check(NONE) > 0);
	CHECK_STR(lost_times(), "999- ");
	bench_close();
}

TEST(the_newest_segment_is_missed)
{
	BENCH_IN_BOTH_FORMATS {
		put_history();
		bench_spoil(LOG(16), true);
		CHECK(check(NONE) > 0);
		CHECK(strstr(lost_times(), has_rows() ? "15999- " : "15000- ") != NULL);
	}
}

TEST(damage_that_only_reading_shows_is_remembered)
{
	BENCH_IN_BOTH_FORMATS {
		put_history();
		save_objects();
		CHECK_INT(in_folder("printf XX | dd of=$(echo t/*/g/*7/snap/*a/0*) bs=1 seek=40 conv=notrunc status=none"), 0);
		CHECK_INT(check(NONE), 0);
		CHECK(check(ALL) > 0);
		CHECK(check(NONE) > 0);
		CHECK_STR(lost_times(), "9499- ");
		restore_objects();
		CHECK_INT(check(NONE), 0);
		CHECK_STR(lost_times(), "");
	}
}

TEST(shares_read_each_object_once)
{
	uint64_t objects = 0;

	bench_open_at(FORMAT_LEVEL_MANIFEST);
	put_history();
	for (uint64_t first = 4; first < 4 + 9; first += 3) {
		struct verify v = { .search.share = { first, 3, 9 } };

		CHECK_INT(verify_folder(&bench, &v), 0);
		objects += v.search.objects;
	}
	CHECK_INT(objects, 8);
	bench_close();
}

TEST(an_object_that_nothing_needs_is_no_alarm)
{
	bench_open_at(FORMAT_LEVEL_MANIFEST);
	put_history();
	put_coverage((struct coverage){ .floor = 9500, .time = 18000 });
	bench_spoil(LOG(4), true);
	CHECK_INT(check(NONE), 1);
	CHECK_STR(lost_times(), "");
	CHECK_STR(alarm_text(), "");
	bench_close();
}

TEST(only_a_further_loss_is_reported_after_an_acknowledgement)
{
	BENCH_IN_BOTH_FORMATS {
		uint64_t n = 0;

		put_history();
		bench_spoil(LOG(4), true);
		check(NONE);
		CHECK_INT(folder_commit(&bench, acknowledge_all, &n), 0);
		CHECK_INT(n, 1);
		bench_spoil(LOG(7), true);
		check(NONE);
		CHECK_STR(alarm_text(), "");
		bench_spoil(LOG(13), true);
		check(NONE);
		CHECK(strstr(alarm_text(), "1 of 2 such periods") != NULL);
	}
}

TEST(rows_that_do_not_suffice_are_a_loss)
{
	bench_open_at(FORMAT_LEVEL_MANIFEST);
	put_history();
	CHECK_INT(rows_delete(&bench, BENCH_LOG, TABLE, (uint64_t)7, (uint64_t)4), 0);
	CHECK(check(NONE) > 0);
	CHECK_STR(lost_times(), "3000-9500 ");
	CHECK(strstr(alarm_text(), "the log of partition 7 is missing from slot 4 on") != NULL);
	bench_close();
}

TEST(the_loss_of_a_child_ends_at_the_next_snapshot_of_its_parent)
{
	bench_open_at(FORMAT_LEVEL_MANIFEST);
	put_definition(BYTES_NONE, &(struct lineage){ 8, 7, 12000, 12, 0 });
	put_snapshot(1, 500, "a", 1);
	put_slots(1, 6);
	put_snapshot(7, 6500, "a", 6);
	put_slots(7, 12);
	bench_group = 8;
	put_slots(13, 15);
	put_snapshot(16, 15500, NULL, 0);
	bench_group = 7;
	put_coverage((struct coverage){ .floor = 500, .time = 16000, .slots = 13 + 16 });
	bench_spoil(PART(1), true);
	CHECK(check(NONE) > 0);
	CHECK_STR(lost_times(), "499-6500 499-6500 ");
	put_coverage((struct coverage){ .floor = 500, .time = 16000, .slots = 13 + 16, .ranges = 1,
	                                .range = &(struct coverage_range){ COVERAGE_GAP, 3000, 6500, .acknowledged = true } });
	CHECK(check(NONE) > 0);
	CHECK_STR(lost_times(), "499-6500 499-6500 ");
	bench_close();
}

/* It will never have them.  The hole stems from an archive that has vanished and come back. */
TEST(times_after_the_last_one_of_a_dropped_table_are_no_loss)
{
	bench_open_at(FORMAT_LEVEL_MANIFEST);
	begin_table();
	put_slots(1, 3);
	put_gap(4, 4, 3500);
	put_snapshot(10, 9500, "a", 9);
	put_coverage((struct coverage){ .floor = 500, .time = 3500, .slots = 4 + 1, .dropped = 10000 });
	CHECK_INT(check(ALL), 0);
	CHECK_STR(lost_times(), "");
	bench_close();
}

/* Two writers began at once, and the one that began at slot 2 ended early. */
TEST(slots_in_an_overlapping_segment_are_not_missed)
{
	BENCH_IN_BOTH_FORMATS {
		begin_table();
		put_slots(2, 3);
		put_slots(1, 5);
		put_slots(6, 8);
		put_coverage((struct coverage){ .floor = 500, .time = 8000 });
		CHECK_INT(check(ALL), 0);
		bench_spoil(LOG(1), true);
		CHECK(check(ALL) > 0);
	}
}

TEST(a_check_that_only_reads_records_nothing)
{
	struct verify v = { .only_reads = true, .is_silent = true };

	bench_open_at(FORMAT_LEVEL_MANIFEST);
	put_history();
	bench_spoil(LOG(4), true);
	CHECK_INT(in_folder("find . | sort >../../before"), 0);
	CHECK_INT(verify_folder(&bench, &v), 0);
	CHECK(v.findings > 0);
	CHECK_INT(in_folder("find . | sort | cmp -s - ../../before"), 0);
	bench_close();
}

TEST(converted_rows_get_their_heads_and_checksums)
{
	struct rows r;

	bench_open_at(FORMAT_LEVEL_MANIFEST - 1);
	put_history();
	bench.cluster.level = FORMAT_LEVEL_MANIFEST;
	CHECK_INT(folder_commit(&bench, NULL, NULL), 0);
	CHECK_INT(check(ALL), 0);
	for (r = rows_begin(&bench, "t/"); rows_next(&r);)
		CHECK(r.row.head.n > 0 && (r.row.object == NULL || (r.row.sum != 0 && r.row.key_id == KEYRING_NONE)));
	CHECK_INT(rows_end(&r), 0);
	CHECK_INT(check(ALL), 0);
	CHECK_STR(items_at(8000), "a=8 ");
	bench_close();
}

TEST(the_loss_of_a_predecessors_backup_is_recorded_in_the_own_folder)
{
	static const char id[] = "00000000000002-00000000", own[] = "ffffffffffffffffffffffffffffffff";
	struct archive successor;

	bench_open_at(FORMAT_LEVEL_MANIFEST);
	put_history();
	put_backup(id, 8000);
	save_objects();
	bench_spoil(LOG(4), true);
	memcpy(bench.timeline, own, sizeof own);
	successor = bench;
	memcpy(successor.id, own, sizeof own);
	CHECK_INT(rows_put_head(&successor, ITEM_EMPTY, "predecessor/%s-%016x", bench.id, 18000), 0);
	CHECK_INT(in_folder("find . | sort >../../before"), 0);
	check(NONE);
	CHECK(is_lost(id));
	CHECK_INT(in_folder("find . | sort | cmp -s - ../../before"), 0);
	restore_objects();
	check(NONE);
	CHECK(!is_lost(id));
	bench_close();
}

/* The periods that a table of the successor offers, as "500-3000 9500-18000 ".  Valid until the next call. */
static const char *offered_times(struct archive *successor, uint64_t table)
{
	static char text[200];
	struct coverage_period *v;
	size_t n, used = 0;

	text[0] = '\0';
	CHECK_INT(history_periods(successor, table, &v, &n), 0);
	for (size_t i = 0; i < n; i++)
		used += (size_t)snprintf(text + used, sizeof text - used, "%" PRIu64 "-%" PRIu64 " ", v[i].from, v[i].to);
	free(v);
	return text;
}

TEST(the_lost_times_of_a_predecessor_are_not_offered_and_its_later_times_are_no_loss)
{
	static const char own[] = "ffffffffffffffffffffffffffffffff";
	struct archive successor;

	bench_open_at(FORMAT_LEVEL_MANIFEST);
	put_history();
	save_objects();
	memcpy(bench.timeline, own, sizeof own);
	successor = bench;
	memcpy(successor.id, own, sizeof own);
	CHECK_INT(rows_put_head(&successor, ITEM_EMPTY, "predecessor/%s-%016x-fork", bench.id, 11000), 0);
	CHECK_INT(rows_put_head(&successor, ITEM_EMPTY, "origin/%016x-%s-%016" PRIx64, 77, bench.id, (uint64_t)TABLE), 0);
	bench_spoil(LOG(16), true);
	CHECK_INT(check(NONE), 0);
	CHECK_STR(offered_times(&successor, 77), "500-11000 ");
	bench_spoil(LOG(4), true);
	CHECK(check(NONE) > 0);
	CHECK_STR(offered_times(&successor, 77), "500-3999 9500-11000 ");
	CHECK_STR(lost_times(), ""); /* the folder itself is only read */
	restore_objects();
	CHECK_INT(check(NONE), 0);
	CHECK_STR(offered_times(&successor, 77), "500-11000 ");
	bench_close();
}

/* Let the row of a segment name a key that nobody has. */
static void give_foreign_key(uint64_t first)
{
	struct rows r = rows_begin(&bench, BENCH_LOG, TABLE, bench_group, first);

	CHECK(rows_next(&r));
	r.row.key_id = 99;
	CHECK_INT(rows_put(&bench, &r.row), 0);
	CHECK_INT(rows_end(&r), 0);
}

TEST(only_the_keys_of_a_predecessors_offered_times_are_missed)
{
	static const char own[] = "ffffffffffffffffffffffffffffffff";

	for (uint64_t first = 10; first <= 13; first += 3) {
		struct verify v = { .search.share = ALL };
		struct archive successor;

		bench_open_at(FORMAT_LEVEL_MANIFEST);
		put_history();
		give_foreign_key(first);
		memcpy(bench.timeline, own, sizeof own);
		successor = bench;
		memcpy(successor.id, own, sizeof own);
		CHECK_INT(rows_put_head(&successor, ITEM_EMPTY, "predecessor/%s-%016x-fork", bench.id, 12500), 0);
		CHECK_INT(verify_folder(&bench, &v), 0);
		CHECK_INT(v.search.missing_key, first == 10 ? 99 : KEYRING_NONE);
		bench_close();
	}
}

TEST(a_hole_in_one_partition_does_not_keep_the_present_of_the_next_from_being_read)
{
	struct verify v = { .reads_present = true, .is_thorough = true, .is_silent = true };
	struct alarms sum;

	bench_open_at(FORMAT_LEVEL_MANIFEST);
	put_history();
	CHECK_INT(rows_delete(&bench, BENCH_LOG, TABLE, (uint64_t)7, (uint64_t)13), 0);
	bench_group = 8;
	put_snapshot(2, 9500, "z", 1);
	bench_group = 7;
	CHECK_INT(in_folder("printf XX | dd of=$(echo t/*/g/*8/snap/*2/0*) bs=1 seek=40 conv=notrunc status=none"), 0);
	CHECK_INT(verify_folder(&bench, &v), 0);
	CHECK_INT(folder_refresh(&bench), 0);
	CHECK_INT(alarms_read(&bench, &sum), 0);
	CHECK_INT(sum.objects, 1);
	free(sum.text);
	bench_close();
}

/* --- objects that contradict each other --------------------------------------------------------------------------- */

/* Append a segment with one entry, as push does. */
static void append_entry(uint64_t slot, uint64_t v)
{
	struct buf list = { 0 };
	struct chain c;

	CHECK_INT(chain_load(&bench, TABLE, bench_group, 0, &c), 0);
	add_entry(&list, slot, "a", v);
	CHECK_INT(chain_append(&bench, &c, buf_view(&list)), 0);
	buf_fini(&list);
}

TEST(a_segment_of_format_1_from_another_copy_of_the_cluster_is_found)
{
	bench_open_at(FORMAT_LEVEL_MANIFEST - 1);
	begin_table();
	append_entry(1, 1);
	append_entry(2, 222);
	CHECK_INT(in_folder("mv t/*/g/*7/log/*2 ../../other"), 0);
	append_entry(2, 2);
	append_entry(3, 3);
	put_coverage((struct coverage){ .floor = 500, .time = 3000 });
	CHECK_INT(check_aloud(), 0);
	CHECK_INT(in_folder("cp -f ../../other t/*/g/*7/log/*2"), 0);
	CHECK_INT(check_aloud(), 1);
	bench_close();
}

static void append_slots(struct chain *c, uint64_t first, uint64_t last)
{
	struct buf list = { 0 };

	add_entries(&list, first, last);
	CHECK_INT(chain_append(&bench, c, buf_view(&list)), 0);
	CHECK_INT(c->next, last + 1);
	buf_fini(&list);
}

/* Two writers began at once, at the slots 1 and 3. */
TEST(of_two_segments_that_end_at_one_slot_either_may_be_continued)
{
	for (size_t continued = 0; continued < 2; continued++) {
		struct chain writer[2];

		bench_open_at(FORMAT_LEVEL_MANIFEST - 1);
		begin_table();
		writer[0] = writer[1] = chain_of_bench();
		writer[1].next = 3;
		append_slots(&writer[0], 1, 8);
		append_slots(&writer[1], 3, 5);
		append_slots(&writer[1], 6, 8);
		append_slots(&writer[continued], 9, 9);
		put_coverage((struct coverage){ .floor = 500, .time = 9000 });
		CHECK_INT(check_aloud(), 0);
		bench_close();
	}
}

TEST(a_snapshot_with_too_few_items_is_found)
{
	struct buf end = { 0 };
	struct item_build b;

	bench_open_at(FORMAT_LEVEL_MANIFEST);
	put_history();
	CHECK_INT(check_aloud(), 0);
	CHECK_INT(rows_get(&bench, &end, BENCH_SNAPSHOT "/end", TABLE, bench_group, (uint64_t)10), 0);
	item_build_init(&b);
	bench_head(&b);
	attr_copy(&b, buf_view(&end), "Slot");
	attr_copy(&b, buf_view(&end), "Time");
	attr_copy(&b, buf_view(&end), "Parts");
	attr_copy(&b, buf_view(&end), "Bytes");
	attr_put_u64(&b, "Items", 2);
	item_build_close(&b);
	CHECK_INT(rows_put_head(&bench, item_build_view(&b), BENCH_SNAPSHOT "/end", TABLE, bench_group, (uint64_t)10), 0);
	CHECK_INT(check_aloud(), 1);
	item_build_fini(&b);
	buf_fini(&end);
	bench_close();
}

/* --- pages -------------------------------------------------------------------------------------------------------- */

static void fill_pages(void)
{
	static const uint8_t filler[100000];
	struct item_build b;

	item_build_init(&b);
	item_build_item(&b);
	item_build_name(&b, BYTES_LIT("Filler")), item_build_b(&b, (struct bytes){ filler, sizeof filler });
	item_build_close(&b);
	for (unsigned i = 0; i < 100 && in_folder("test -d page") != 0; i++)
		CHECK_INT(rows_put_head(&bench, item_build_view(&b), "state/filler-%u", i), 0);
	item_build_fini(&b);
}

/* As a new process, which has no page in its cache. */
static uint64_t check_afresh(void)
{
	folder_set_free(bench.folders);
	bench.folders = folder_set_new();
	return check(NONE);
}

TEST(a_page_with_one_bad_copy_is_written_again)
{
	bench_open_at(FORMAT_LEVEL_MANIFEST);
	put_history();
	fill_pages();
	CHECK_INT(in_folder("rm page/*-b"), 0);
	CHECK(check_afresh() > 0);
	CHECK_INT(check_afresh(), 0);
	CHECK_STR(alarm_text(), "");
	CHECK_STR(items_at(8000), "a=8 ");
	bench_close();
}

TEST(a_page_that_has_lost_both_copies_is_given_up_and_reported)
{
	uint64_t n = 0;

	bench_open_at(FORMAT_LEVEL_MANIFEST);
	put_history();
	fill_pages();
	CHECK_INT(in_folder("rm page/*"), 0);
	CHECK(check_afresh() > 0);
	check_afresh();
	CHECK(strstr(alarm_text(), "both copies of a page") != NULL);
	CHECK(check_afresh() > 0);
	CHECK_INT(folder_commit(&bench, acknowledge_all, &n), 0);
	CHECK_STR(alarm_text(), "");
	bench_close();
}

TEST(a_gap_is_listed_with_the_time_that_cannot_be_had)
{
	struct buf list = { 0 }, out = { 0 };
	struct chain c;

	bench_open_at(0);
	put_definition(BYTES_NONE, NULL);
	put_snapshot(1, 500, NULL, 0);
	CHECK_INT(chain_load(&bench, TABLE, bench_group, 0, &c), 0);
	add_entries(&list, 1, 3);
	CHECK_INT(chain_append(&bench, &c, buf_view(&list)), 0);
	CHECK_INT(chain_append_gap(&bench, &c, 10, 0), 0);
	put_snapshot(10, 5000000, NULL, 0);
	CHECK_INT(bench_run(cmd_list, "--gaps", "--json", &out), 0);
	CHECK_STR((char *)out.p, "{\"table\":\"t\",\"partition\":7,\"from\":\"1970-01-01T00:00:00.003000Z\",\"to\":\"1970-01-01T00:00:05.000000Z\","
		"\"from_slot\":4,\"to_slot\":9}\n");
	buf_fini(&list);
	buf_fini(&out);
	bench_close();
}

TEST(a_lost_segment_also_costs_the_times_since_a_lock_that_it_releases)
{
	for (size_t gaps = 0; gaps < 2; gaps++) { /* with the gap, the lost segment has no time that is offered */
		struct coverage_range gap = { COVERAGE_GAP, 4000, .to = COVERAGE_OPEN };
		struct buf list = { 0 };

		bench_open_at(FORMAT_LEVEL_MANIFEST);
		begin_table();
		add_entries(&list, 1, 2);
		add_lock_of_b(&list, 3);
		add_entries(&list, 4, 5);
		put_segment(1, &list);
		add_entry(&list, 6, "b", 1);
		put_segment(6, &list);
		put_coverage((struct coverage){ .floor = 500, .time = 6000, .slots = 7 + 1, .range = &gap, .ranges = gaps });
		bench_spoil(LOG(6), true);
		CHECK(check(NONE) > 0);
		CHECK_STR(lost_times(), "2999- ");
		CHECK_STR(items_at(2999), "a=2 ");
		bench_close();
	}
}

/* Each finds one object, so their counts do not show that the slow one knows less. */
TEST(two_checks_that_find_different_objects_keep_both)
{
	struct verify v = { .search.share = NONE, .table = TABLE, .is_silent = true };
	struct archive slow;

	bench_open_at(FORMAT_LEVEL_MANIFEST);
	put_history();
	slow = process_begin(FORMAT_LEVEL_MANIFEST);
	CHECK_INT(folder_refresh(&slow), 0);
	CHECK_INT(in_folder("printf damage | dd of=$(echo t/*/g/*7/log/0000000000000004-*) bs=1 seek=40 conv=notrunc status=none"), 0);
	CHECK(check(ALL) > 0);
	bench_spoil(LOG(16), true);
	CHECK_INT(verify_folder(&slow, &v), 0);
	CHECK_INT(folder_refresh(&bench), 0);
	CHECK_STR(lost_times(), "3999-9500 15999- ");
	process_end(&slow);
	bench_close();
}

TEST(a_slow_check_does_not_erase_what_a_later_one_has_found)
{
	struct verify v = { .search.share = NONE, .table = TABLE, .is_silent = true };
	struct archive slow;

	bench_open_at(FORMAT_LEVEL_MANIFEST);
	put_history();
	slow = process_begin(FORMAT_LEVEL_MANIFEST);
	CHECK_INT(folder_refresh(&slow), 0);
	bench_spoil(LOG(16), true);
	CHECK_INT(in_folder("printf damage | dd of=$(echo t/*/g/*7/log/0000000000000004-*) bs=1 seek=40 conv=notrunc status=none"), 0);
	CHECK(check(ALL) > 0);
	CHECK_INT(verify_folder(&slow, &v), 0);
	CHECK_INT(folder_refresh(&bench), 0);
	CHECK_STR(lost_times(), "3999-9500 15999- ");
	process_end(&slow);
	bench_close();
}

TEST(a_backup_is_read_again_if_a_check_has_found_damage_since_its_reading)
{
	BENCH_IN_BOTH_FORMATS {
		const char *id = "00000000000001-00000000";
		struct job_state r = { .a = &bench, .kind = BACKUP_KIND, .id = id, .dir = mem_fmt(BACKUP_KIND "/%s", id), .lock = -1 };
		struct mend_backup b = { &r, .time = 5000, .finished = 5000 };

		item_build_init(&r.head);
		item_build_item(&r.head);
		put_history();
		put_backup(id, 0);
		CHECK_INT(findings_hash(&bench, &b.findings), 0);
		bench_spoil(LOG(4), true);
		CHECK(check(ALL) > 0 && !is_lost(id));
		CHECK_INT(mend_finish_backup(&b), MEND_READ_AGAIN);
		CHECK_INT(rows_get(&bench, NULL, BACKUP_KIND "/%s/" RECORDS_DONE, id), DDB_EXIT_NEGATIVE);

		b.time = b.finished = 12000;
		CHECK(findings_hash(&bench, &b.findings) == 0 && mend_finish_backup(&b) == 0);
		CHECK_INT(rows_get(&bench, NULL, BACKUP_KIND "/%s/" RECORDS_DONE, id), 0);
		bench_spoil(LOG(10), true);
		CHECK(check(ALL) > 0 && is_lost(id));
		CHECK(mend_finish_backup(&b) == 0 && is_lost(id)); /* a second process, or a repeated edit */
		job_state_close(&r);
	}
}

CHECK_MAIN(X(a_backup_is_read_again_if_a_check_has_found_damage_since_its_reading)
           X(a_slow_check_does_not_erase_what_a_later_one_has_found) X(two_checks_that_find_different_objects_keep_both)
	X(the_lost_times_of_a_predecessor_are_not_offered_and_its_later_times_are_no_loss)
	X(only_the_keys_of_a_predecessors_offered_times_are_missed)
	X(a_hole_in_one_partition_does_not_keep_the_present_of_the_next_from_being_read)
	X(a_segment_of_format_1_from_another_copy_of_the_cluster_is_found) X(a_snapshot_with_too_few_items_is_found)
	X(of_two_segments_that_end_at_one_slot_either_may_be_continued)
           X(a_lost_segment_also_costs_the_times_since_a_lock_that_it_releases)
           X(an_intact_archive_has_no_finding_and_is_not_written)
	X(a_missing_segment_costs_the_times_up_to_the_next_snapshot_until_it_is_back)
	X(every_time_that_is_still_offered_restores_whichever_two_objects_are_damaged) X(a_range_is_open_until_a_new_snapshot)
	X(a_segment_is_missed_before_the_table_has_its_first_time)
           X(the_newest_segment_is_missed) X(damage_that_only_reading_shows_is_remembered) X(shares_read_each_object_once)
	X(an_object_that_nothing_needs_is_no_alarm) X(only_a_further_loss_is_reported_after_an_acknowledgement)
	X(the_loss_of_a_child_ends_at_the_next_snapshot_of_its_parent) X(times_after_the_last_one_of_a_dropped_table_are_no_loss)
	X(rows_that_do_not_suffice_are_a_loss) X(slots_in_an_overlapping_segment_are_not_missed)
	X(a_check_that_only_reads_records_nothing) X(converted_rows_get_their_heads_and_checksums)
	X(the_loss_of_a_predecessors_backup_is_recorded_in_the_own_folder) X(a_page_with_one_bad_copy_is_written_again)
	X(a_page_that_has_lost_both_copies_is_given_up_and_reported) X(a_gap_is_listed_with_the_time_that_cannot_be_had))
