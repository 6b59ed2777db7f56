/* legacy: rows become the objects of format 1 and the reverse, and the conversion loses none.  Covers all of legacy/. */
#include "t/unit/ddb-archive/folder/folder_bench.h"

#include "base/prng.h"
#include "cmd/ddb-archive/folder/tables.h"
#include "cmd/ddb-archive/legacy/legacy_times.h"
#include "cmd/ddb-archive/legacy/legacy_upload.h"

#define OLD_LEVEL 10
#define NEW_LEVEL 11
#define HEX(n) "00000000000000" #n
#define TABLE_DIR "t/" HEX(05) "/"
#define GROUP_DIR TABLE_DIR "g/" HEX(07) "/"

/* Objects with an empty head.  The names are separated by blanks. */
static void put_objects(const char *names)
{
	struct buf raw = { 0 };

	object_wrap(OBJECT_ZLIB, ITEM_EMPTY, BYTES_NONE, &raw);
	while (*names != '\0') {
		char *name = mem_fmt("%s/%.*s", bench.id, (int)strcspn(names, " "), names);

		CHECK_INT(repo_put(bench.repo, name, buf_view(&raw)), REPO_OK);
		names += strcspn(names, " ");
		names += strspn(names, " ");
		free(name);
	}
	buf_fini(&raw);
}

static struct coverage table_as_read(void)
{
	struct archive a = process_begin(OLD_LEVEL);
	struct coverage c;

	CHECK_INT(tables_get(&a, TABLE, &c), 0);
	process_end(&a);
	return c;
}

static bool are_equal(const struct coverage *x, const struct coverage *y)
{
	struct buf one = { 0 }, other = { 0 };
	bool equal;

	coverage_encode(x, &one);
	coverage_encode(y, &other);
	equal = bytes_eq(buf_view(&one), buf_view(&other));
	buf_fini(&one);
	buf_fini(&other);
	return equal;
}

static int put_table(struct archive *a, void *c)
{
	return tables_put(a, c);
}

TEST(a_merged_segment_hides_what_it_has_replaced_wherever_a_loop_begins)
{
	struct archive a;
	struct rows r;

	bench_open();
	put_objects(GROUP_DIR "log/" HEX(01) " " GROUP_DIR "log/" HEX(02) " " GROUP_DIR "log/" HEX(05) " " GROUP_DIR "log/" HEX(09) " "
	            GROUP_DIR "merged/" HEX(06) "-" HEX(03) " " GROUP_DIR "merged/" HEX(08) "-" HEX(02) " " GROUP_DIR "log/notes.txt");
	CHECK_STR(keys_of(OLD_LEVEL, GROUP_DIR "log/"), HEX(01) " " HEX(02) " " HEX(09));
	CHECK_STR(keys_of(OLD_LEVEL, GROUP_DIR), "log/" HEX(01) " log/" HEX(02) " log/" HEX(09));
	a = process_begin(OLD_LEVEL);
	r = rows_begin(&a, GROUP_DIR "log/");
	rows_start_at(&r, HEX(05));
	CHECK(rows_next(&r) && strcmp(rows_rest(&r), HEX(09)) == 0);
	CHECK_INT(rows_end(&r), 0);
	r = rows_begin(&a, GROUP_DIR "log/");
	rows_start_at(&r, HEX(06));
	CHECK(rows_previous(&r) && strcmp(r.row.object, GROUP_DIR "merged/" HEX(08) "-" HEX(02)) == 0);
	CHECK(r.row.head.n == 0 && rows_load_head(&r) == REPO_OK && bytes_eq(r.row.head, ITEM_EMPTY));
	CHECK_INT(rows_end(&r), 0);
	process_end(&a);
	bench_close();
}

TEST(the_markers_that_concurrent_writers_leave_make_one_row)
{
	struct coverage c;

	bench_open();
	put_objects(TABLE_DIR "floor/" HEX(10) " " TABLE_DIR "floor/" HEX(50) " " TABLE_DIR "reach/" HEX(58) " " TABLE_DIR "reach/" HEX(60) " "
	            "gap/" HEX(05) "-" HEX(10) "-" HEX(20) " gap/" HEX(05) "-" HEX(10) "-" HEX(20) "-ack gap/" HEX(05) "-" HEX(10) "-" HEX(22) " "
	            "gap/" HEX(05) "-" HEX(30) "-" HEX(40) " gap/" HEX(05) "-" HEX(50) "-" HEX(60) " gap/" HEX(06) "-" HEX(01) "-" HEX(02));
	c = table_as_read();
	CHECK(c.floor == 0x10 && c.time == 0x60 && c.ranges == 3 && !c.followed);
	CHECK(c.range[0].from == 0x20 && c.range[0].to == 0x30 && c.range[0].acknowledged);
	CHECK(c.range[1].from == 0x40 && c.range[1].to == 0x50 && !c.range[1].acknowledged);
	CHECK(c.range[2].from == 0x60 && c.range[2].to == COVERAGE_OPEN);
	coverage_fini(&c);
	bench_close();
}

TEST(a_name_is_a_marker_only_in_its_exact_form)
{
	struct coverage c;

	bench_open();
	put_objects(TABLE_DIR "floor/" HEX(10) " " TABLE_DIR "reach/" HEX(60));
	put_objects("gap/" HEX(05) " gap/" HEX(05) "-" HEX(10) " gap/" HEX(05) "-" HEX(10) "-20 gap/" HEX(05) "-" HEX(10) "-" HEX(2g) " "
	            "gap/" HEX(05) "-" HEX(10) "-" HEX(20) "- gap/" HEX(05) "-" HEX(10) "-" HEX(20) "-ack.bak");
	put_objects("intent/" HEX(05) " intent/" HEX(05) "-" HEX(20) "-" HEX(30) "-" HEX(40) " "
	            "intent/" HEX(05) "-" HEX(20) "-" HEX(30) "-" HEX(40) "-" HEX(01) "-" HEX(02));
	c = table_as_read();
	CHECK(c.floor == 0x10 && c.time == 0x60 && c.ranges == 0 && c.intents == 0);
	coverage_fini(&c);
	bench_close();
}

TEST(an_intent_whose_times_are_out_of_order_is_ignored)
{
	struct coverage c;

	bench_open();
	put_objects(TABLE_DIR "floor/" HEX(10) " " TABLE_DIR "reach/" HEX(60));
	put_objects("intent/" HEX(05) "-" HEX(30) "-" HEX(20) "-" HEX(40) "-" HEX(01) " "
	            "intent/" HEX(05) "-" HEX(20) "-" HEX(40) "-" HEX(30) "-" HEX(02) " "
	            "intent/" HEX(05) "-" HEX(20) "-" HEX(20) "-" HEX(20) "-" HEX(03) " "
	            "intent/" HEX(05) "-" HEX(20) "-" HEX(30) "-" HEX(40) "-" HEX(04)); /* only this one is valid */
	c = table_as_read();
	CHECK(c.intents == 1 && c.intent[0].nonce == 4);
	coverage_fini(&c);
	bench_close();
}

TEST(a_gap_whose_period_ends_before_it_begins_adds_no_restorable_time)
{
	struct coverage_period *v;
	struct coverage c;

	bench_open();
	put_objects(TABLE_DIR "floor/" HEX(50) " " TABLE_DIR "reach/" HEX(60) " gap/" HEX(05) "-" HEX(30) "-" HEX(20));
	c = table_as_read();
	CHECK_INT(coverage_periods(&c, COVERAGE_LOST, &v), 1);
	CHECK(v != NULL && v[0].from == 0x50 && v[0].to == 0x60);
	free(v);
	coverage_fini(&c);
	bench_close();
}

/* One of the things that push, verify, prune and an operator do to a table. */
static void change_table(struct coverage *c, uint64_t *dice)
{
	uint64_t before = c->time;
	bool is_open = coverage_range_at(c, COVERAGE_GAP, COVERAGE_OPEN - 1) != NULL;

	c->time += 10000;
	c->slots++;
	switch (prng_below(dice, 8)) {
	case 0:
		if (is_open)
			coverage_close(c, COVERAGE_GAP, before + 1);
		else
			coverage_exclude(c, &(struct coverage_range){ COVERAGE_GAP, before, .to = COVERAGE_OPEN });
		break;
	case 1:
		coverage_exclude(c, &(struct coverage_range){ COVERAGE_DAMAGE, before + 2, before + 5, false, 7, "why" });
		break;
	case 2:
		coverage_exclude(c, &(struct coverage_range){ COVERAGE_CLOCK, before + 3, before + 6, .acknowledged = true });
		break;
	case 3:
		MEM_PUSH(c->intent, c->intents, (struct coverage_intent){ before, before, c->time, prng_roll(dice) });
		break;
	case 4:
		c->intents = 0;
		c->followed = !c->followed;
		break;
	case 5:
		for (size_t i = 0; i < c->ranges; i++)
			c->range[i].acknowledged = true;
		break;
	case 6:
		if (coverage_range_at(c, COVERAGE_GAP, c->floor + 20000) == NULL && c->floor + 20000 < before)
			coverage_raise_floor(c, c->floor + 20000);
		break;
	default:
		c->time = is_open || c->ranges > 0 ? c->time : before - 1; /* the clocks were set back */
	}
}

TEST(a_row_of_a_table_reads_back_as_it_was_written)
{
	file_stop_syncing();
	for (uint64_t seed = 1; seed <= CHECK_ROUNDS(50) && check_failures == 0; seed++) {
		struct coverage c = { TABLE, .floor = 100000, .time = 200000 }, read;
		uint64_t dice = prng_seed(seed);
		struct archive a;

		bench_open();
		put_objects(TABLE_DIR "def/" HEX(01));
		a = process_begin(OLD_LEVEL);
		for (unsigned i = 0; i < 30 && check_failures == 0; i++) {
			change_table(&c, &dice);
			if (i % 3 == 0)
				CHECK_INT(folder_refresh(&a), 0);
			CHECK_INT(folder_commit(&a, put_table, &c), 0);
			read = table_as_read();
			if (!are_equal(&read, &c))
				printf("# seed %" PRIu64 ", change %u\n", seed, i);
			CHECK(are_equal(&read, &c));
			coverage_fini(&read);
		}
		coverage_fini(&c);
		process_end(&a);
		bench_close();
	}
}

/* --- concurrent writers */

/* A process that has read the table's row, and commits later. */
static struct archive stalled_process(void)
{
	struct archive a = process_begin(OLD_LEVEL);
	struct coverage c;

	CHECK_INT(tables_get(&a, TABLE, &c), 0);
	coverage_fini(&c);
	return a;
}

/* What a round does with the floor and the time of *confirmed. */
static int confirm_time(struct archive *a, void *confirmed)
{
	const struct coverage *wanted = confirmed;
	struct coverage c;
	int code = tables_get(a, TABLE, &c);

	c.time = c.time > wanted->time ? c.time : wanted->time;
	c.floor = c.floor > 0 ? c.floor : wanted->floor;
	c.followed = true;
	if (code == 0)
		code = tables_put(a, &c);
	coverage_fini(&c);
	return code;
}

static void confirm_in_new_process(uint64_t floor, uint64_t time)
{
	struct archive a = process_begin(OLD_LEVEL);

	CHECK_INT(folder_commit(&a, confirm_time, &(struct coverage){ .floor = floor, .time = time }), 0);
	process_end(&a);
}

static bool has_period(uint64_t floor, uint64_t time)
{
	struct coverage c = table_as_read();
	bool has = c.floor == floor && c.time == time && c.ranges == 0;

	coverage_fini(&c);
	return has;
}

TEST(a_stalled_writer_neither_lowers_the_time_nor_moves_the_floor)
{
	struct archive first, second;

	bench_open();
	put_objects(TABLE_DIR "def/" HEX(01));
	first = stalled_process();
	confirm_in_new_process(100, 200);
	second = stalled_process();
	confirm_in_new_process(100, 900);
	CHECK_INT(folder_commit(&second, confirm_time, &(struct coverage){ .time = 300 }), 0);
	CHECK(has_period(100, 900));
	CHECK_INT(folder_commit(&first, confirm_time, &(struct coverage){ .floor = 150, .time = 400 }), 0);
	CHECK(has_period(100, 900));
	process_end(&first);
	process_end(&second);
	bench_close();
}

TEST(of_two_shared_objects_that_were_written_at_once_the_later_time_applies)
{
	struct archive a;
	struct legacy_times slow;

	bench_open();
	put_objects(TABLE_DIR "def/" HEX(01));
	confirm_in_new_process(100, 200);
	a = process_begin(OLD_LEVEL);
	CHECK_INT(legacy_times_read(&a, &slow), REPO_OK);
	confirm_in_new_process(100, 900);
	slow.read_at += 2000000; /* its clock is ahead, so its object gets the higher name */
	slow.v[0].time = 300;
	CHECK_INT(legacy_times_store(&a, &slow), REPO_OK);
	CHECK_INT(in_folder("test $(ls reach | wc -l) = 2"), 0);
	CHECK(has_period(100, 900));
	confirm_in_new_process(100, 901);
	CHECK_INT(in_folder("test $(ls reach | wc -l) = 1"), 0);
	legacy_times_fini(&slow);
	process_end(&a);
	bench_close();
}

TEST(a_gap_that_begins_after_all_times_is_ignored)
{
	struct coverage c;

	bench_open();
	put_objects(TABLE_DIR "floor/" HEX(10) " " TABLE_DIR "reach/" HEX(60) " gap/" HEX(05) "-" HEX(10) "-ffffffffffffffff");
	c = table_as_read();
	CHECK(c.floor == 0x10 && c.time == 0x60 && c.ranges == 0);
	coverage_fini(&c);
	bench_close();
}

TEST(the_restorable_times_of_an_agent_whose_clock_was_ahead_hide_no_later_ones)
{
	bench_open();
	put_objects(TABLE_DIR "def/" HEX(01));
	confirm_in_new_process(100, 200);
	CHECK_INT(in_folder("mv reach/* reach/7000000000000000"), 0);
	confirm_in_new_process(100, 900);
	CHECK(has_period(100, 900));
	/* The name tells when the cluster last wrote, so the new one must not continue from the wrong one. */
	CHECK_INT(in_folder("test $(ls reach | wc -l) = 1 && test -f reach/0*"), 0);
	bench_close();
}

TEST(a_floor_that_prune_has_raised_does_not_end_a_later_gap)
{
	struct coverage c;

	bench_open();
	put_objects(TABLE_DIR "floor/" HEX(30) " " TABLE_DIR "reach/" HEX(60) " gap/" HEX(05) "-" HEX(10) "-" HEX(60));
	for (unsigned i = 0; i < 2; i++) {
		c = table_as_read();
		CHECK(c.floor == 0x30 && c.ranges == 1 && c.range[0].from == 0x60 && c.range[0].to == COVERAGE_OPEN);
		coverage_fini(&c);
		put_objects("gap/" HEX(05) "-" HEX(30) "-" HEX(60));
	}
	bench_close();
}

static int delete_table(struct archive *a, void *arg)
{
	int code = rows_delete_all(a, TABLE_DIR);

	(void)arg;
	return code == 0 ? tables_delete(a, TABLE) : code;
}

TEST(an_expired_table_is_deleted_with_all_its_markers)
{
	struct archive a;

	bench_open();
	put_objects(TABLE_DIR "def/" HEX(01) " " TABLE_DIR "floor/" HEX(10) " " TABLE_DIR "floor/" HEX(20) " " TABLE_DIR "reach/" HEX(60) " "
	            TABLE_DIR "pruned/" HEX(70) " dropped/" HEX(05) "-" HEX(61));
	a = process_begin(OLD_LEVEL);
	CHECK_INT(folder_commit(&a, delete_table, NULL), 0);
	CHECK_INT(in_folder("test -z \"$(find . -type f ! -path './reach/*')\""), 0);
	process_end(&a);
	bench_close();
}

TEST(a_writer_does_not_go_on_after_a_segment_within_which_another_begins)
{
	struct row_list staged = { .n = 0 };
	struct upload u = { GROUP_DIR "log/" HEX(03), ITEM_EMPTY, .key_id = 0 };
	struct buf raw = { 0 };
	struct archive a;

	bench_open();
	put_objects(GROUP_DIR "log/" HEX(05));
	a = process_begin(OLD_LEVEL);
	object_wrap(OBJECT_ZLIB, ITEM_EMPTY, BYTES_NONE, &raw);
	u.raw = buf_view(&raw);
	CHECK_INT(legacy_upload_store(&a, &u, &staged), DDB_EXIT_BUSY);
	CHECK_INT(staged.n, 0);
	u.key = GROUP_DIR "log/" HEX(09);
	CHECK_INT(legacy_upload_store(&a, &u, &staged), 0);
	CHECK_INT(staged.n, 1);
	row_list_fini(&staged);
	buf_fini(&raw);
	process_end(&a);
	bench_close();
}

/* An earlier version has merged the slots 1 to 8 and deleted their segments.  No later segment reveals that. */
TEST(a_writer_that_is_behind_builds_nothing_on_a_name_that_was_freed)
{
	static const char *const freed[] = { GROUP_DIR "log/" HEX(01), GROUP_DIR "log/" HEX(03), GROUP_DIR "log/" HEX(08) };
	struct buf raw = { 0 };

	object_wrap(OBJECT_ZLIB, ITEM_EMPTY, BYTES_NONE, &raw);
	for (size_t i = 0; i < ARRAY_LEN(freed); i++) {
		struct upload u = { freed[i], ITEM_EMPTY, buf_view(&raw), .key_id = 0 };
		struct row_list staged = { .n = 0 };
		struct archive a;

		bench_open();
		put_objects(GROUP_DIR "merged/" HEX(08) "-" HEX(01));
		a = process_begin(OLD_LEVEL);
		CHECK_INT(legacy_upload_store(&a, &u, &staged), DDB_EXIT_BUSY);
		CHECK_INT(legacy_upload_store(&a, &u, &staged), DDB_EXIT_BUSY); /* now it meets the object of its first attempt */
		CHECK_INT(staged.n, 0);
		u.key = GROUP_DIR "log/" HEX(09);
		CHECK_INT(legacy_upload_store(&a, &u, &staged), 0);
		CHECK_STR(keys_of(OLD_LEVEL, GROUP_DIR "log/"), HEX(01) " " HEX(09));
		row_list_fini(&staged);
		process_end(&a);
		bench_close();
	}
	buf_fini(&raw);
}

/* --- the conversion */

TEST(the_conversion_keeps_all_rows_and_needs_only_the_data_objects_afterwards)
{
	struct coverage before, after;
	struct archive a;
	char *keys;

	bench_open();
	put_objects(TABLE_DIR "def/" HEX(01) " " TABLE_DIR "floor/" HEX(10) " " TABLE_DIR "reach/" HEX(60) " " GROUP_DIR "log/" HEX(01) " "
	            GROUP_DIR "snap/" HEX(01) "/00000000 " GROUP_DIR "snap/" HEX(01) "/end backup/1-a/asked backup/1-a/done hidden/x-1-a chains/" HEX(01));
	keys = mem_str(keys_of(OLD_LEVEL, ""));
	before = table_as_read();
	a = process_begin(NEW_LEVEL);
	CHECK_INT(folder_commit(&a, NULL, NULL), 0);
	process_end(&a);
	CHECK_INT(in_folder("rm -r backup hidden chains t/*/def t/*/floor t/*/reach t/*/g/*/snap/*/end"), 0);
	CHECK_STR(keys_of(OLD_LEVEL, ""), keys);
	after = table_as_read();
	CHECK(before.time == 0x60 && are_equal(&before, &after));
	/* A copy without the commits must not pass for an archive of format 1. */
	CHECK_INT(in_folder("rm -r commit"), 0);
	CHECK_STR(keys_of(OLD_LEVEL, ""), "");
	coverage_fini(&before);
	coverage_fini(&after);
	free(keys);
	bench_close();
}

/* The level rises, and another process converts the folder, after this writer has decided on format 1. */
static int put_during_conversion(struct archive *a, void *writer)
{
	struct archive other = process_begin(NEW_LEVEL);

	if (((struct archive *)writer)->cluster.level == OLD_LEVEL)
		CHECK_INT(folder_commit(&other, NULL, NULL), 0);
	((struct archive *)writer)->cluster.level = NEW_LEVEL;
	process_end(&other);
	return rows_put_head(a, ITEM_EMPTY, "backup/2-b/asked");
}

TEST(a_row_that_is_stored_during_the_conversion_reaches_the_manifest)
{
	struct archive a;

	bench_open();
	put_objects("backup/1-a/asked");
	a = process_begin(OLD_LEVEL);
	CHECK_INT(folder_commit(&a, put_during_conversion, &a), 0);
	CHECK_INT(in_folder("test -d commit && rm -r backup"), 0);
	CHECK_STR(keys_of(NEW_LEVEL, "backup/"), "1-a/asked 2-b/asked");
	process_end(&a);
	bench_close();
}

CHECK_MAIN(X(a_merged_segment_hides_what_it_has_replaced_wherever_a_loop_begins) X(the_markers_that_concurrent_writers_leave_make_one_row)
           X(a_row_of_a_table_reads_back_as_it_was_written) X(the_conversion_keeps_all_rows_and_needs_only_the_data_objects_afterwards)
           X(a_stalled_writer_neither_lowers_the_time_nor_moves_the_floor) X(a_floor_that_prune_has_raised_does_not_end_a_later_gap)
           X(of_two_shared_objects_that_were_written_at_once_the_later_time_applies) X(an_expired_table_is_deleted_with_all_its_markers)
           X(a_writer_does_not_go_on_after_a_segment_within_which_another_begins)
           X(a_writer_that_is_behind_builds_nothing_on_a_name_that_was_freed)
           X(the_restorable_times_of_an_agent_whose_clock_was_ahead_hide_no_later_ones)
           X(a_name_is_a_marker_only_in_its_exact_form) X(an_intent_whose_times_are_out_of_order_is_ignored)
           X(a_gap_that_begins_after_all_times_is_ignored) X(a_gap_whose_period_ends_before_it_begins_adds_no_restorable_time)
           X(a_row_that_is_stored_during_the_conversion_reaches_the_manifest))
