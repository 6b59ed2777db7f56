/* pitr, chain: a partition that came from a split has its past in the archive of another one. */
#include "t/unit/ddb-archive/archive_bench.h"
#include "base/exit.h"
#include "base/exit.h"
#include "data/lineage.h"

#define PARENT 7u
#define CHILD 8u
#define CUT 8500u                                /* the parent's slots 1 to 8 are earlier */
#define SLOT 20u                                 /* where the parent's log has the split, for all that the child's log knows */

static const char *const names[] = { "a", "b", "c", "d", "e", "f", "g", "h" };
#define NAMES (sizeof names / sizeof *names)

static struct buf middle;                        /* the key of "d": the child's first */
static struct item_build definition;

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

static void append(uint64_t group, bool split, struct buf *list)
{
	struct chain c;

	CHECK_INT(split ? chain_load_split(&bench, TABLE, group, SLOT + 1, &c) : chain_load(&bench, TABLE, group, &c), 0);
	CHECK(c.next > 0);
	CHECK_INT(chain_append(&bench, &c, buf_view(list)), 0);
	buf_clear(list);
}

/* Every item is written before the split, from time 1000 on, and again after it, from 9000 on. */
static void open_archive(void)
{
	struct buf lower = { 0 }, upper = { 0 };
	struct item_build b;

	bench_open();
	item_build_init(&b);
	item_of(&b, "d", 1);
	key_of(item_build_view(&b), &middle);
	item_build_fini(&b);
	item_build_init(&definition);
	item_build_item(&definition);
	lineage_put(&definition, BYTES_NONE, &(struct lineage){ CHILD, PARENT, CUT, SLOT, 0 });
	item_build_close(&definition);
	bench_group = PARENT;
	put_snapshot(1, 500, "old", 77);
	for (size_t i = 0; i < NAMES; i++)
		add_entry(&lower, i + 1, names[i], i + 1);
	append(PARENT, false, &lower);
	for (size_t i = 0; i < NAMES; i++)
		add_entry(is_upper(names[i]) ? &upper : &lower, NAMES + i + 1, names[i], NAMES + i + 1);
	CHECK(lower.n > 0 && upper.n > 0);
	append(PARENT, false, &lower);
	append(CHILD, true, &upper);
	buf_fini(&lower);
	buf_fini(&upper);
}

static void close_archive(void)
{
	item_build_fini(&definition);
	buf_fini(&middle);
	bench_close();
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
	uint64_t group[] = { PARENT, CHILD }, values[NAMES + 1] = { 0 };
	struct bytes low[] = { BYTES_NONE, buf_view(&middle) }, high[] = { buf_view(&middle), BYTES_NONE };
	struct pitr p = { .table = { .id = TABLE, .name = BYTES_LIT("t"), .key = { .part = { { BYTES_LIT("pk"), ITEM_S } }, .n = 1, .hash_n = 1 },
				     .definition = item_build_view(&definition) },
		.group = group, .low = low, .high = high, .groups = 2, .committed = tx_outcome_new(true) };

	for (size_t g = 0; g < 2; g++)
		CHECK_INT(pitr_items(&bench, &p, g, time, take, values), 0);
	for (size_t i = 0; i < NAMES; i++)
		CHECK_INT(values[i], time >= (NAMES + i + 1) * 1000 ? NAMES + i + 1 : time >= (i + 1) * 1000 ? i + 1 : 0);
	CHECK_INT(values[NAMES], 77);
	tx_outcome_free(p.committed);
}

TEST(every_item_is_there_once_before_at_and_after_the_split)
{
	open_archive();
	for (uint64_t time = 1000; time <= (2 * NAMES) * 1000; time += 500)
		check_at(time);
	close_archive();
}

TEST(a_snapshot_of_the_new_partition_changes_nothing)
{
	struct chain c;

	open_archive();
	CHECK_INT(chain_load_split(&bench, TABLE, CHILD, SLOT + 1, &c), 0);
	CHECK(chain_continues_parent(&c));
	bench_group = CHILD;
	put_snapshot(c.next, 2 * NAMES * 1000 + 500, "h", 2 * NAMES);
	CHECK_INT(chain_load(&bench, TABLE, CHILD, &c), 0);
	CHECK(c.snapshot > 0 && !c.begins);
	for (uint64_t time = 1000; time <= (2 * NAMES) * 1000; time += 1000)
		check_at(time);
	close_archive();
}

/* The parent's next entry is later than the time, but that does not prove that the new partition had none before. */
TEST(a_missing_segment_of_the_new_partition_is_noticed)
{
	uint64_t group[] = { PARENT, CHILD }, values[NAMES + 1] = { 0 };
	struct buf later = { 0 };
	char *first;

	open_archive();
	add_entry(&later, 99, NULL, 0);
	append(CHILD, true, &later);
	first = mem_fmt("%s/t/%016x/g/%016x/log/%016x", bench.id, TABLE, (unsigned)CHILD, (unsigned)SLOT + 1);
	CHECK_INT(repo_delete(bench.repo, first), REPO_OK);
	{
		struct bytes low[] = { BYTES_NONE, buf_view(&middle) }, high[] = { buf_view(&middle), BYTES_NONE };
		struct pitr p = { .table = { .id = TABLE, .name = BYTES_LIT("t"), .definition = item_build_view(&definition),
					     .key = { .part = { { BYTES_LIT("pk"), ITEM_S } }, .n = 1, .hash_n = 1 } },
			.group = group, .low = low, .high = high, .groups = 2, .alone = true };

		CHECK_INT(pitr_items(&bench, &p, 1, CUT + 1, take, values), DDB_EXIT_WINDOW);
	}
	free(first);
	buf_fini(&later);
	close_archive();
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
	X(the_lineage_is_read_as_it_was_written))
