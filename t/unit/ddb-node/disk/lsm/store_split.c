/* store_runs: two groups in one space, since a split. */
#include "cmd/ddb-node/disk/lsm/lsm.h"

#include <sqlite3.h>

#include "cmd/ddb-node/disk/run/manifest.h"
#include "golden.h"
#include "cmd/ddb-node/disk/lsm/lsm_impl.h"
#include "store_bench.h"

/* Nearly every batch becomes a run, and runs are merged all the time. */
static const struct lsm_options small = { .flush_bytes = 600, .wake_us = 1000, .open_max = 6 };

static void split_at(struct bench *b, uint64_t group, uint64_t slot, struct bytes key, uint64_t child)
{
	struct store_batch *t = batch(group, slot);
	unsigned before = b->applied;

	put_keyed(t, BYTES_LIT("\0s2345678"), "heir", BYTES_NONE);
	t->split = key;
	t->child = child;
	t->child_meta = t->meta;
	t->child_meta.config_slot = slot;
	apply(b, t);
	WAIT(b, b->applied > before);
}

static const char *walk_of(struct bench *b, uint64_t group, const char *from, bool reverse)
{
	return keys_of(b, b->store.ops->seek(b->store.ctx, group, bytes_str(from), BYTES_NONE, reverse));
}

/* Six items, and what the group has noted of its indexes. */
static void fill(struct bench *b)
{
	struct store_batch *t = batch(G, 1);

	put_keyed(t, BYTES_LIT("\0i"), "indexes", BYTES_NONE);
	put_keyed(t, BYTES_LIT("\0o2345678"), "outbox", BYTES_NONE);
	put_row(t, "a", "1");
	put_row(t, "b", "2");
	put_row(t, "c", "3");
	put_row(t, "p", "4");
	put_row(t, "q", "5");
	apply(b, t);
	WAIT(b, b->applied > 0);
}

static void check_halves(struct bench *b)
{
	CHECK_STR(walk_of(b, G, "a", false), "a=1 b=2 c=3");
	CHECK_STR(walk_of(b, H, "a", false), "p=4 q=5");
	CHECK_STR(get(b, G, "p"), "-");
	CHECK_STR(get(b, H, "p"), "4");
	CHECK_STR(get(b, H, "a"), "-");
}

static struct bytes row_of(struct bench *b, uint64_t group, struct bytes key, struct buf *row)
{
	buf_clear(row);
	b->store.ops->get(b->store.ctx, group, key, row);
	return buf_view(row);
}

TEST(both_groups_have_their_rows)
{
	struct bench b;
	struct buf row = { 0 };
	struct store_meta m;

	start(&b);
	fill(&b);
	split_at(&b, G, 2, BYTES_LIT("m"), H);
	check_halves(&b);
	m = meta_of(&b, H);
	CHECK_INT(m.applied, 2);
	CHECK_INT(m.config_slot, 2);
	CHECK_STR(value_of(row_of(&b, H, BYTES_LIT("\0i"), &row)), "indexes");
	CHECK_INT(row_of(&b, H, BYTES_LIT("\0o2345678"), &row).n, 0);
	CHECK_INT(row_of(&b, H, BYTES_LIT("\0s2345678"), &row).n, 0);
	CHECK(row_of(&b, G, BYTES_LIT("\0s2345678"), &row).n > 0);
	buf_fini(&row);
	stop(&b);
}

TEST(both_groups_have_the_horizon)
{
	struct store_batch *t = batch(G, 2);
	struct buf row = { 0 };
	struct bench b;

	start(&b);
	fill(&b);
	put_keyed(t, BYTES_LIT("\0g"), "horizon", BYTES_NONE);
	apply(&b, t);
	WAIT(&b, b.applied == 2);
	split_at(&b, G, 3, BYTES_LIT("m"), H);
	CHECK_STR(value_of(row_of(&b, G, BYTES_LIT("\0g"), &row)), "horizon");
	CHECK_STR(value_of(row_of(&b, H, BYTES_LIT("\0g"), &row)), "horizon");
	buf_fini(&row);
	stop(&b);
}

TEST(system_rows_do_not_meet)
{
	struct bench b;
	struct store_batch *t;
	struct buf row = { 0 };
	struct bytes key, value;
	struct store_cursor *c;
	unsigned n = 0;

	start(&b);
	fill(&b);
	split_at(&b, G, 2, BYTES_LIT("m"), H);
	t = batch(H, 3);
	put_keyed(t, BYTES_LIT("\0i"), "others", BYTES_NONE);
	put_row(t, "q", "6");
	apply(&b, t);
	apply_one(&b, G, 3, "b", "7");
	WAIT(&b, b.applied == 4);
	CHECK_STR(value_of(row_of(&b, G, BYTES_LIT("\0i"), &row)), "indexes");
	CHECK_STR(value_of(row_of(&b, H, BYTES_LIT("\0i"), &row)), "others");
	CHECK_STR(walk_of(&b, H, "p", false), "p=4 q=6");
	CHECK_STR(walk_of(&b, G, "a", false), "a=1 b=7 c=3");
	/* All rows of the new group: its system row, then its items; backward, too. */
	c = b.store.ops->seek(b.store.ctx, H, BYTES_NONE, BYTES_NONE, false);
	for (; b.store.ops->next(c, &key, &value); n++)
		CHECK(n == 0 ? key.p[0] == 0 : key.p[0] == 'o' + n);
	b.store.ops->close(c);
	CHECK_INT(n, 3);
	c = b.store.ops->seek(b.store.ctx, H, BYTES_NONE, BYTES_NONE, true);
	for (; b.store.ops->next(c, &key, &value); n--)
		CHECK(n == 1 ? key.p[0] == 0 : key.p[0] == 'o' + n - 1);
	b.store.ops->close(c);
	CHECK_INT(n, 0);
	buf_fini(&row);
	stop(&b);
}

TEST(they_stay_apart_over_restarts_and_merges)
{
	struct bench b;
	char key[8];

	start_with(&b, &small);
	fill(&b);
	split_at(&b, G, 2, BYTES_LIT("m"), H);
	for (uint64_t i = 3; i < 300; i++) {
		snprintf(key, sizeof key, "%c%02u", i % 2 ? 'd' : 'r', (unsigned)(i % 50));
		apply_one(&b, i % 2 ? G : H, i, key, "x");
		WAIT(&b, b.applied == i);
		if (i % 100 == 0)
			CHECK(reopen_with(&b, &small));
		b.applied = (unsigned)i;
	}
	CHECK_STR(get(&b, G, "c"), "3");
	CHECK_STR(get(&b, G, "d01"), "x");
	CHECK_STR(get(&b, G, "r02"), "-");
	CHECK_STR(get(&b, H, "p"), "4");
	CHECK_STR(get(&b, H, "r02"), "x");
	stop(&b);
}

TEST(rows_are_counted_afterwards)
{
	struct bench b;

	start_with(&b, &small);
	fill(&b);
	split_at(&b, G, 2, BYTES_LIT("m"), H);
	CHECK(meta_of(&b, G).estimated && meta_of(&b, H).estimated);
	apply_one(&b, H, 3, "r", "6");                   /* counted as always, before the others are */
	apply_one(&b, G, 3, "a", NULL);
	WAIT(&b, b.applied == 4);
	b.store.ops->checkpoint(b.store.ctx, G);
	WAIT(&b, meta_of(&b, G).bytes == 4 && meta_of(&b, H).bytes == 6);        /* before, they are halves */
	CHECK_INT(meta_of(&b, G).rows, 2);
	CHECK_INT(meta_of(&b, H).rows, 3);
	CHECK(!meta_of(&b, G).estimated && !meta_of(&b, H).estimated);
	stop(&b);
}

TEST(rows_are_counted_after_a_restart)
{
	struct bench b;

	start(&b);
	fill(&b);
	split_at(&b, G, 2, BYTES_LIT("m"), H);
	CHECK(reopen(&b));
	apply_one(&b, G, 3, "d", "6");
	WAIT(&b, meta_of(&b, G).rows == 4 && meta_of(&b, H).rows == 2);
	stop(&b);
}

/* What the group that left had is never seen again, and takes no space in the end. */
TEST(rows_that_nobody_has_go)
{
	struct bench b;

	start_with(&b, &small);
	fill(&b);
	split_at(&b, G, 2, BYTES_LIT("m"), H);
	b.store.ops->drop(b.store.ctx, H);
	CHECK_STR(get(&b, H, "p"), "-");
	CHECK_STR(get(&b, G, "c"), "3");
	apply_one(&b, H, 1, "r", "new");
	for (uint64_t i = 3; i < 200; i++)
		apply_one(&b, G, i, "d", "x");
	WAIT(&b, meta_of(&b, G).applied == 199);
	CHECK_STR(walk_of(&b, H, "", false), "r=new");
	CHECK_STR(walk_of(&b, G, "a", false), "a=1 b=2 c=3 d=x");
	CHECK(reopen_with(&b, &small));
	CHECK_STR(walk_of(&b, H, "", false), "r=new");
	stop(&b);
}

static uint64_t run_bytes(struct bench *b)
{
	const struct lsm_view *v = b->s->view;

	CHECK(lsm_view_count(v) == 1);
	return lsm_view_run(v, 0)->info.bytes;
}

static void tidy(struct bench *b)
{
	lsm_reclaim(b->s, true);
	WAIT(b, b->s->view->nfrozen == 0 && !lsm_is_compacting(b->s));
}

/* The dead rows lie between live ones of the same space. */
TEST(a_dropped_part_is_purged_from_the_run_that_all_share)
{
	char large[1000] = "";
	struct bench b;
	uint64_t before;

	memset(large, 'v', sizeof large - 1);
	start(&b);
	fill(&b);
	apply_one(&b, G, 2, "c2", large);
	split_at(&b, G, 3, BYTES_LIT("c"), H);
	tidy(&b);
	before = run_bytes(&b);
	split_at(&b, H, 4, BYTES_LIT("m"), H + 1);
	b.store.ops->drop(b.store.ctx, H);
	tidy(&b);
	CHECK(lsm_view_run(b.s->view, lsm_view_count(b.s->view) - 1)->info.bytes + sizeof large < before);
	CHECK(reopen(&b));
	CHECK_STR(walk_of(&b, G, "a", false), "a=1 b=2");
	CHECK_STR(walk_of(&b, H + 1, "a", false), "p=4 q=5");
	stop(&b);
}

TEST(an_emptied_group_keeps_its_system_rows_and_spares_its_sibling)
{
	struct buf row = { 0 };
	struct bench b;

	start(&b);
	fill(&b);
	split_at(&b, G, 2, BYTES_LIT("m"), H);
	b.store.ops->empty(b.store.ctx, G);
	tidy(&b);
	for (int life = 0; life < 2; life++) {
		CHECK_STR(walk_of(&b, G, "a", false), "");
		CHECK_STR(value_of(row_of(&b, G, BYTES_LIT("\0i"), &row)), "indexes");
		CHECK(meta_of(&b, G).rows == 0 && meta_of(&b, G).applied == 2);
		CHECK_STR(walk_of(&b, H, "a", false), "p=4 q=5");
		CHECK(reopen(&b));
	}
	buf_fini(&row);
	stop(&b);
}

/* The first group gets a snapshot: the other one's rows must not go with its old ones, not even after a crash. */
TEST(a_snapshot_replaces_only_one_of_them)
{
	struct bench b;

	start(&b);
	fill(&b);
	split_at(&b, G, 2, BYTES_LIT("m"), H);
	install(&b, "c", "anew", 9);
	WAIT(&b, b.installed == 1);
	CHECK_STR(walk_of(&b, G, "", false), "c=anew");
	CHECK_STR(walk_of(&b, H, "p", false), "p=4 q=5");
	CHECK(reopen(&b));
	CHECK_STR(walk_of(&b, G, "", false), "c=anew");
	CHECK_STR(walk_of(&b, H, "p", false), "p=4 q=5");
	stop(&b);
}

TEST(a_part_can_be_split_again)
{
	struct bench b;

	start(&b);
	fill(&b);
	split_at(&b, G, 2, BYTES_LIT("m"), H);
	split_at(&b, H, 3, BYTES_LIT("q"), H + 1);
	split_at(&b, G, 3, BYTES_LIT("b"), H + 2);
	for (unsigned i = 0; i < 2; i++) {
		CHECK_STR(walk_of(&b, G, "a", false), "a=1");
		CHECK_STR(walk_of(&b, H + 2, "a", false), "b=2 c=3");
		CHECK_STR(walk_of(&b, H, "a", false), "p=4");
		CHECK_STR(walk_of(&b, H + 1, "a", false), "q=5");
		CHECK(reopen(&b));
	}
	stop(&b);
}

static int64_t format_of(struct bench *b, struct buf *schema)
{
	sqlite3_stmt *s = NULL;
	sqlite3 *db = NULL;
	char path[512];
	int64_t version;

	lsm_close(b->s);
	b->s = NULL;
	file_name(b, MANIFEST_FILE, path, sizeof path);
	CHECK(sqlite3_open(path, &db) == SQLITE_OK);
	CHECK(sqlite3_prepare_v2(db, "PRAGMA user_version", -1, &s, NULL) == SQLITE_OK && sqlite3_step(s) == SQLITE_ROW);
	version = sqlite3_column_int64(s, 0);
	sqlite3_finalize(s);
	CHECK(sqlite3_prepare_v2(db, "SELECT sql FROM sqlite_schema WHERE name = 'share'", -1, &s, NULL) == SQLITE_OK);
	if (sqlite3_step(s) == SQLITE_ROW)
		buf_fmt(schema, "%lld\n%s\n", (long long)version, (const char *)sqlite3_column_text(s, 0));
	sqlite3_finalize(s);
	sqlite3_close(db);
	return version;
}

/* Whoever never splits can go back to an earlier version. */
TEST(only_a_split_changes_the_format)
{
	struct buf schema = { 0 };
	struct bench b;

	start(&b);
	fill(&b);
	CHECK_INT(format_of(&b, &schema), 5);
	CHECK_INT(schema.n, 0);
	CHECK(reopen(&b));
	split_at(&b, G, 2, BYTES_LIT("m"), H);
	CHECK_INT(format_of(&b, &schema), 6);
	CHECK(golden_same("t/golden/store-v6.txt", &schema));
	CHECK(reopen(&b));
	check_halves(&b);
	buf_fini(&schema);
	stop(&b);
}

CHECK_MAIN(X(both_groups_have_their_rows) X(system_rows_do_not_meet) X(both_groups_have_the_horizon)
	X(they_stay_apart_over_restarts_and_merges)
	X(rows_are_counted_afterwards) X(rows_are_counted_after_a_restart) X(rows_that_nobody_has_go)
	X(a_dropped_part_is_purged_from_the_run_that_all_share) X(an_emptied_group_keeps_its_system_rows_and_spares_its_sibling)
	X(a_snapshot_replaces_only_one_of_them) X(a_part_can_be_split_again) X(only_a_split_changes_the_format))
