/* lsm_compaction: snapshots in many runs, the weight of tombstones, requests for ranges, and a view of 30,000 runs. */
#include "cmd/ddb-node/disk/lsm/lsm_impl.h"

#include "base/clock.h"
#include "base/file.h"
#include "cmd/ddb-node/disk/run/blob.h"
#include "store_bench.h"

#define UNIT (16u << 10)
#define ROW_BYTES 256u /* about */

static const struct lsm_options options = { .flush_bytes = UNIT, .large_bytes = 1000 };

static void begin(struct bench *b)
{
	file_stop_syncing();
	start_with(b, &options);
	lsm_blob_allow(b->s);
}

static const struct overlap_tree *tree_of(const struct bench *b)
{
	return &b->s->view->items->tree;
}

static const char *key_of(unsigned i)
{
	static char text[16];

	snprintf(text, sizeof text, "%06u", i);
	return text;
}

/* bytes = 0: tombstones */
static struct store_batch *rows(uint64_t slot, unsigned first, unsigned until, unsigned bytes)
{
	struct store_batch *t = batch(G, slot);
	char value[2000];

	for (unsigned i = first; i < until; i++) {
		snprintf(value, sizeof value, "%-*u", bytes > 0 ? (int)bytes - 30 : 0, i);
		put_row(t, key_of(i), bytes > 0 ? value : NULL);
	}
	return t;
}

static void settle(struct bench *b)
{
	lsm_flush(b->s);
	lsm_plan(b->s);
	WAIT(b, b->s->view->nfrozen == 0 && !lsm_is_compacting(b->s));
}

static void write_rows(struct bench *b, unsigned first, unsigned until, unsigned bytes)
{
	uint64_t slot = meta_of(b, G).applied + 1;

	apply(b, rows(slot, first, until, bytes));
	WAIT(b, b->slot == slot);
	settle(b);
}

static void receive(struct bench *b, unsigned n, unsigned bytes)
{
	b->store.ops->install_begin(b->store.ctx, G);
	for (unsigned i = 0; i < n; i += 100)
		b->store.ops->install_rows(b->store.ctx, ready(rows(0, i, i + 100, bytes)));
}

static void install_rows(struct bench *b, unsigned n, unsigned bytes)
{
	receive(b, n, bytes);
	CHECK(b->store.ops->install_backlog(b->store.ctx) > n * (bytes - 30));
	b->store.ops->install_end(b->store.ctx, G, &(struct store_meta){ .applied = 9 });
	WAIT(b, b->installed == 1);
	CHECK_INT(b->store.ops->install_backlog(b->store.ctx), 0);
}

TEST(a_snapshot_is_cut_into_ordinary_runs_that_stay)
{
	struct bench b;

	begin(&b);
	install_rows(&b, 2000, ROW_BYTES);
	for (int life = 0; life < 2; life++) {
		lsm_reclaim(b.s, false);
		CHECK(!lsm_is_compacting(b.s));
		CHECK(tree_of(&b)->n >= 2000 * ROW_BYTES / UNIT - 3);
		CHECK_INT(tree_of(&b)->depth, 1);
		for (uint32_t i = 0; i < tree_of(&b)->n; i++)
			CHECK(tree_of(&b)->node[i].bytes < UNIT + 2 * ROW_BYTES);
		for (unsigned i = 0; i < 2000; i++)
			CHECK_INT(strtoul(get(&b, G, key_of(i)), NULL, 10), i);
		CHECK_INT(meta_of(&b, G).rows, 2000);
		CHECK(reopen_with(&b, &options));
	}
	stop(&b);
}

TEST(a_snapshot_that_is_given_up_leaves_no_file)
{
	struct bench b;

	begin(&b);
	receive(&b, 100, 1500);
	WAIT(&b, files(&b, ".run") > 3);
	b.store.ops->install_abort(b.store.ctx, G);
	apply_one(&b, G, 1, "a", "b");
	WAIT(&b, b.applied == 1);
	CHECK_INT(files(&b, ".run") + files(&b, BLOB_SUFFIX) + files(&b, "-new"), 0);
	stop(&b);
}

/* Returns the weight of L0 after the first minor compaction.  Each flush also has the last key, so that all overlap. */
static uint64_t weight_after_minor(unsigned step, unsigned bytes, unsigned *flushes)
{
	uint64_t weight;
	struct bench b;

	begin(&b);
	install_rows(&b, 4000, ROW_BYTES);
	for (*flushes = 0; tree_of(&b)->depth == 1 + *flushes; ++*flushes) {
		apply_one(&b, G, 10 + 2 * *flushes, key_of(3999), NULL);
		WAIT(&b, b.slot == 10 + 2 * *flushes);
		write_rows(&b, step * *flushes, step * *flushes + 4, bytes);
	}
	CHECK_INT(tree_of(&b)->depth, 2);
	weight = tree_of(&b)->l0_bytes;
	stop(&b);
	return weight;
}

TEST(a_minor_compaction_keeps_the_weight_of_tombstones_and_not_of_hidden_rows)
{
	unsigned flushes;
	uint64_t weight = weight_after_minor(4, 0, &flushes);

	CHECK(weight > 4 * flushes * (ROW_BYTES - 40) && weight < 4 * flushes * ROW_BYTES);
	weight = weight_after_minor(0, ROW_BYTES, &flushes);
	CHECK(weight > 4 * (ROW_BYTES - 40) && weight < 6 * ROW_BYTES);
}

static void compact(struct bench *b, unsigned first, unsigned until)
{
	struct buf low = { 0 }, high = { 0 };

	run_key(&low, lsm_group_find(b->s, G)->space, bytes_str(key_of(first)));
	run_key(&high, lsm_group_find(b->s, G)->space, bytes_str(key_of(until)));
	lsm_compact_range(b->s, buf_view(&low), buf_view(&high));
	buf_fini(&low);
	buf_fini(&high);
	settle(b);
}

TEST(ranges_are_compacted_by_themselves_and_at_a_limited_rate)
{
	unsigned served = 0, seconds = 0;
	struct bench b;

	begin(&b);
	install_rows(&b, 4000, ROW_BYTES);
	write_rows(&b, 3000, 3010, 0);
	do {
		write_rows(&b, served, served + 1, 0);
		CHECK_INT(tree_of(&b)->depth, 2);
		compact(&b, 0, 100);
	} while (b.s->ranges.n == 0 && ++served < 60);
	CHECK(served > 0 && served < 60);
	while (b.s->ranges.n > 0 && ++seconds < 100) {
		lsm_reclaim(b.s, false);
		settle(&b);
	}
	CHECK(seconds < 100);
	CHECK(tree_of(&b)->l0_bytes > 9 * (ROW_BYTES - 30) && tree_of(&b)->l0_bytes < 10 * ROW_BYTES);
	CHECK_STR(get(&b, G, key_of(served)), "-");
	stop(&b);
}

/* --- many runs ---------------------------------------------------------------------------------------------------- */

#define L1_RUNS 20480u

/* A run without a file, over so many L1 runs. */
static struct lsm_run *fake_run(const struct bench *b, uint32_t first, uint32_t n, uint64_t age)
{
	struct manifest_run run = { .level = age > 0 ? MANIFEST_L0 : MANIFEST_L1, .age = age, .file = mem_str("none") };
	uint8_t key[RUN_SPACE_BYTES + 8] = { 0, 0, 0, 1 };

	run.bytes = age > 0 ? UNIT / 2 : UNIT;
	store_be64(key + RUN_SPACE_BYTES, UINT64_MAX / L1_RUNS * first);
	run.low = bytes_copy((struct bytes){ key, sizeof key });
	store_be64(key + RUN_SPACE_BYTES, UINT64_MAX / L1_RUNS * (first + n) - 1);
	run.high = bytes_copy((struct bytes){ key, sizeof key });
	return lsm_run_new(b->dir, &run);
}

static void add_fake_runs(struct bench *b)
{
	struct lsm_run **run = mem_new(2 * L1_RUNS * sizeof *run);
	uint64_t age = 1;
	size_t n = 0;

	for (uint32_t i = 0; i < L1_RUNS; i++)
		run[n++] = fake_run(b, i, 1, 0);
	for (uint32_t width = 5; width <= L1_RUNS; width *= 8)
		for (unsigned layer = 0; layer < (width == 5 ? 2 : 3); layer++)
			for (uint32_t i = 0; i < L1_RUNS; i += width)
				run[n++] = fake_run(b, i, width, ++age);
	lsm_change_view(b->s, &(struct lsm_change){ .added = run, .added_n = n });
	free(run);
}

#define MEASURE(name, ...)                                                  \
	do {                                                                \
		uint64_t least = UINT64_MAX;                                \
		for (int round = 0; round < 5; round++) {                   \
			uint64_t began = clock_us(), took;                  \
			__VA_ARGS__;                                        \
			took = clock_us() - began;                          \
			least = took < least ? took : least;                \
		}                                                           \
		printf("# %s: %llu us\n", name, (unsigned long long)least); \
	} while (0)

/* The times are figures, and are not judged. */
TEST(with_30000_runs_only_a_change_of_runs_rebuilds_the_tree)
{
	struct compaction_limits l;
	struct compaction_plan p;
	const struct lsm_runs *items;
	struct lsm_memtable *frozen = lsm_memtable_new();
	struct bench b;

	mem_keep(64u << 20); /* as ddb-node does */
	begin(&b);
	apply_one(&b, G, 1, "a", "b");
	WAIT(&b, b.applied == 1);
	add_fake_runs(&b);
	CHECK(tree_of(&b)->n >= 30000);
	MEASURE("a new run", struct lsm_run *f = fake_run(&b, 0, L1_RUNS, 1000000 + round);
	        lsm_change_view(b.s, &(struct lsm_change){ .added = &f, .added_n = 1 }));
	items = b.s->view->items;
	MEASURE("a memtable is frozen and goes", lsm_change_view(b.s, &(struct lsm_change){ .frozen = frozen });
	        lsm_change_view(b.s, &(struct lsm_change){ .flushed = true }));
	CHECK(b.s->view->items == items);
	MEASURE("a second without work", lsm_reclaim(b.s, false));
	MEASURE("the same after a drop", b.s->drops++; lsm_reclaim(b.s, false));
	CHECK(b.s->settled && !lsm_is_compacting(b.s));
	MEASURE("1,000 polls", for (int i = 0; i < 1000; i++) lsm_plan(b.s));
	l = compaction_plan_limits(tree_of(&b), b.s->live_bytes, UNIT, UINT64_MAX);
	l.depth = tree_of(&b)->depth - 1;
	MEASURE("a plan, if all paths are too deep", p = compaction_plan_next(tree_of(&b), &l); CHECK(p.n > 1);
	        compaction_plan_fini(&p));
	lsm_memtable_drop(frozen);
	stop(&b);
}

TEST(groups_that_are_filled_in_key_order_get_runs_that_do_not_overlap)
{
	enum { FLUSHES = 3, ROWS = 1800 };
	unsigned batches = 0;
	struct bench b;

	file_stop_syncing();
	start_with(&b, &(struct lsm_options){ .flush_bytes = 32u << 20 });
	lsm_sst_allow(b.s);
	for (unsigned i = 0; i < FLUSHES; i++) {
		for (uint64_t group = G; group < G + 2; group++, batches++) {
			struct store_batch *t = rows(i + 1, i * ROWS, (i + 1) * ROWS, 1900);

			t->group = group;
			apply(&b, t);
		}
		WAIT(&b, (unsigned)b.applied == batches);
		settle(&b);
	}
	CHECK(reopen(&b));
	CHECK_INT(tree_of(&b)->l0_n, 2 * FLUSHES);
	CHECK_INT(tree_of(&b)->depth, 1);
	CHECK_INT(meta_of(&b, G + 1).rows, FLUSHES * ROWS);
	lsm_plan(b.s);
	CHECK(b.s->live_bytes > tree_of(&b)->l0_bytes / 10 * 9);
	stop(&b);
}

CHECK_MAIN(X(groups_that_are_filled_in_key_order_get_runs_that_do_not_overlap)
	X(a_snapshot_is_cut_into_ordinary_runs_that_stay)
	X(a_snapshot_that_is_given_up_leaves_no_file)
	X(a_minor_compaction_keeps_the_weight_of_tombstones_and_not_of_hidden_rows)
	X(ranges_are_compacted_by_themselves_and_at_a_limited_rate)
	X(with_30000_runs_only_a_change_of_runs_rebuilds_the_tree))
