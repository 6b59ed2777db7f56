/* pitr: a partition that came from a split has its past in the archive of another one. */
#include "t/unit/ddb-archive/archive_bench.h"

#define PARENT 7u
#define CHILD 8u
#define CUT 8500u                                /* the parent's slots 1 to 8 are earlier */
#define SLOT 20u                                 /* where the parent's log has the split, for all that the child's log knows */

static const char *const names[] = { "a", "b", "c", "d", "e", "f", "g", "h" };
#define NAMES (sizeof names / sizeof *names)

static struct buf middle;                        /* the key of "d": the child's first */

static bool is_upper(const char *name)
{
	struct item_build b;
	struct buf key = { 0 };
	bool upper;

	item_build_init(&b);
	item_of(&b, name, 1);
	key_of(item_build_view(&b), &key);
	upper = bytes_cmp(buf_view(&key), buf_view(&middle)) >= 0;
	item_build_fini(&b);
	buf_fini(&key);
	return upper;
}

static uint64_t child_next;                      /* the first slot after the child's log */

/* Every item is written before the split, from time 1000 on, and again after it, from 9000 on. */
static void build_archive(void)
{
	struct buf lower = { 0 }, upper = { 0 };
	struct item_build b;

	item_build_init(&b);
	item_of(&b, "d", 1);
	buf_clear(&middle);
	key_of(item_build_view(&b), &middle);
	item_build_fini(&b);
	put_definition(buf_view(&middle), &(struct lineage){ CHILD, PARENT, CUT, SLOT, 0 });
	bench_group = PARENT;
	put_snapshot(1, 500, "old", 77);
	for (size_t i = 0; i < NAMES; i++)
		add_entry(&lower, i + 1, names[i], i + 1);
	put_segment(1, &lower);
	child_next = SLOT + 1;
	for (size_t i = 0; i < NAMES; i++) {
		add_entry(is_upper(names[i]) ? &upper : &lower, NAMES + i + 1, names[i], NAMES + i + 1);
		child_next += is_upper(names[i]);
	}
	CHECK(lower.n > 0 && upper.n > 0);
	put_segment(NAMES + 1, &lower);
	bench_group = CHILD;
	put_segment(SLOT + 1, &upper);
}

static int take(void *arg, struct bytes item)
{
	uint64_t *values = arg;
	struct value pk, v;
	struct num n;
	uint64_t u = 0;

	CHECK(item_get(item, BYTES_LIT("pk"), &pk) && item_get(item, BYTES_LIT("v"), &v) && item_value_num(v, &n) && num_to_u64(&n, &u));
	if (bytes_is(pk.body, "old")) {
		values[NAMES] += u;
		return 0;
	}
	CHECK_INT(pk.body.n, 1);
	values[pk.body.p[0] - 'a'] += u;                 /* an item that comes twice has a wrong sum */
	return 0;
}

/* Each item has the newest version as of that time; both partitions are asked. */
static void check_at(uint64_t time)
{
	uint64_t values[NAMES + 1] = { 0 };
	struct pitr p;

	CHECK_INT(pitr_table(&bench, TABLE, &p), 0);
	for (size_t g = 0; g < 2; g++)
		CHECK_INT(pitr_items(&bench, &p, g, time, take, values), 0);
	for (size_t i = 0; i < NAMES; i++)
		CHECK_INT(values[i], time >= (NAMES + i + 1) * 1000 ? NAMES + i + 1 : time >= (i + 1) * 1000 ? i + 1 : 0);
	CHECK_INT(values[NAMES], 77);
	pitr_fini(&p);
}

static int child_at(uint64_t time)
{
	uint64_t values[NAMES + 1] = { 0 };
	struct pitr p;
	int code;

	CHECK_INT(pitr_table(&bench, TABLE, &p), 0);
	code = pitr_items(&bench, &p, 1, time, take, values);
	pitr_fini(&p);
	return code;
}

/* Without a trace: in format 1 its object, and otherwise its row. */
static void remove_segment(uint64_t group, uint64_t first)
{
	if (bench.cluster.level < FORMAT_LEVEL_MANIFEST)
		bench_spoil(mem_fmt(BENCH_LOG, TABLE, group, first), true);
	else
		CHECK_INT(rows_delete(&bench, BENCH_LOG, TABLE, group, first), 0);
}

TEST(every_item_is_there_once_before_at_and_after_the_split)
{
	BENCH_IN_BOTH_FORMATS {
		build_archive();
		for (uint64_t time = 1000; time <= (2 * NAMES) * 1000; time += 500)
			check_at(time);
	}
}

TEST(a_snapshot_of_the_new_partition_changes_nothing)
{
	BENCH_IN_BOTH_FORMATS {
		build_archive();
		put_snapshot(child_next, 2 * NAMES * 1000 + 500, "h", 2 * NAMES);
		for (uint64_t time = 1000; time <= (2 * NAMES) * 1000; time += 1000)
			check_at(time);
	}
}

/* The child has no snapshot, so its restore needs one that the parent itself has long replaced. */
TEST(the_parent_is_read_from_before_the_split)
{
	BENCH_IN_BOTH_FORMATS {
		build_archive();
		bench_group = PARENT;
		for (uint64_t k = 1; k <= 3; k++)
			put_snapshot(100 * k, 100000 * k, NULL, 0);
		CHECK_INT(child_at(1000000), 0);
	}
}

/* The parent's last entry is the split, so its snapshot has that time.  It has none of the child's items. */
TEST(a_snapshot_of_an_idle_parent_after_the_split_does_not_serve_the_child)
{
	BENCH_IN_BOTH_FORMATS {
		uint64_t values[NAMES + 1] = { 0 };
		struct pitr p;

		build_archive();
		bench_group = PARENT;
		put_snapshot(SLOT + 1, CUT, NULL, 0);
		CHECK_INT(pitr_table(&bench, TABLE, &p), 0);
		CHECK_INT(pitr_items(&bench, &p, 1, CUT + 1, take, values), 0);
		for (size_t i = 0; i < NAMES; i++)
			CHECK_INT(values[i], is_upper(names[i]) ? i + 1 : 0);
		pitr_fini(&p);
	}
}

/* The parent's next entry is later than the time, but that does not prove that the new partition had none before. */
TEST(a_missing_segment_of_the_new_partition_is_noticed)
{
	BENCH_IN_BOTH_FORMATS {
		struct buf later = { 0 };

		build_archive();
		add_entry(&later, 99, NULL, 0);
		put_segment(child_next, &later);
		remove_segment(CHILD, SLOT + 1);
		CHECK_INT(child_at(CUT + 1), DDB_EXIT_WINDOW);
	}
}

TEST(a_parent_whose_log_ends_before_the_split_is_noticed)
{
	BENCH_IN_BOTH_FORMATS {
		build_archive();
		remove_segment(PARENT, NAMES + 1);
		CHECK_INT(child_at(NAMES * 1000), 0);
		CHECK_INT(child_at(CUT + 1), DDB_EXIT_WINDOW);
	}
}

TEST(the_lineage_is_read_as_it_was_written)
{
	struct item_build first, second;
	struct item_iter it;
	struct lineage l;

	item_build_init(&first);
	item_build_init(&second);
	item_build_item(&first);
	lineage_put(&first, BYTES_NONE, &(struct lineage){ 8, 7, 100, 5, 0 });
	CHECK(item_build_close(&first));
	item_build_item(&second);
	lineage_put(&second, item_build_view(&first), &(struct lineage){ 9, 8, 200, 6, 77 });
	CHECK(item_build_close(&second));
	CHECK(lineage_of(item_build_view(&second), 8, &l) && l.parent == 7 && l.time == 100);
	CHECK(lineage_of(item_build_view(&second), 9, &l) && l.parent == 8 && l.time == 200 && l.slot == 6 && l.token == 77);
	CHECK(!lineage_of(item_build_view(&second), 7, &l) && l.parent == 0);
	it = lineage_begin(item_build_view(&second));
	CHECK(lineage_next(&it, &l) && l.group == 8 && lineage_next(&it, &l) && l.group == 9 && !lineage_next(&it, &l));
	it = lineage_begin(BYTES_NONE);
	CHECK(!lineage_next(&it, &l));
	item_build_fini(&first);
	item_build_fini(&second);
}

CHECK_MAIN(X(a_missing_segment_of_the_new_partition_is_noticed) X(every_item_is_there_once_before_at_and_after_the_split) X(a_snapshot_of_the_new_partition_changes_nothing)
	X(the_parent_is_read_from_before_the_split)
           X(a_snapshot_of_an_idle_parent_after_the_split_does_not_serve_the_child) X(a_parent_whose_log_ends_before_the_split_is_noticed)
	X(the_lineage_is_read_as_it_was_written))
