/* Large rows in blob files: where they go, what compaction copies, when space comes back, and what damage does. */
#include "cmd/ddb-node/disk/lsm/lsm_impl.h"

#include <sched.h>
#include <sqlite3.h>
#include <sys/wait.h>

#include "base/file.h"
#include "base/prng.h"
#include "cmd/ddb-node/disk/run/blob.h"
#include "cmd/ddb-node/disk/run/run_sums.h"
#include "golden.h"
#include "store_bench.h"

#define ROW_BYTES 2000u
#define UNIT (32u * ROW_BYTES)

static const struct lsm_options options = { .flush_bytes = UNIT, .large_bytes = 1000 };

/* t/crash tests the syncs. */
static void begin(struct bench *b)
{
	file_stop_syncing();
	start_with(b, &options);
	lsm_blob_allow(b->s);
}

static void restart(struct bench *b)
{
	CHECK(reopen_with(b, &options));
	lsm_blob_allow(b->s);
}

static const char *key_of(unsigned i)
{
	static char text[16];

	snprintf(text, sizeof text, "%06u", i);
	return text;
}

/* A row of about ROW_BYTES whose value begins with a number. */
static const char *large(unsigned number)
{
	static char text[ROW_BYTES - 25];

	memset(text, '.', sizeof text - 1);
	text[sprintf(text, "%u", number)] = '.';
	return text;
}

static void put(struct bench *b, uint64_t group, const char *key, const char *value)
{
	unsigned applied = b->applied;

	apply_one(b, group, meta_of(b, group).applied + 1, key, value);
	WAIT(b, b->applied > applied);
}

static void settle(struct bench *b, bool disk_full)
{
	lsm_flush(b->s);
	WAIT(b, b->s->view->nfrozen == 0 && !lsm_is_compacting(b->s));
	lsm_reclaim(b->s, disk_full);
	WAIT(b, !lsm_is_compacting(b->s));
	WAIT(b, b->queued == 0 && (unsigned)files(b, BLOB_SUFFIX) == lsm_blob_totals(b->s).files);
}

static uint64_t disk_bytes(const struct bench *b)
{
	return lsm_blob_totals(b->s).bytes;
}

static void check_rows(struct bench *b, uint64_t group, unsigned first, unsigned step, unsigned end)
{
	unsigned wrong = 0;

	for (unsigned i = first; i < end; i += step)
		wrong += strtoul(get(b, group, key_of(i)), NULL, 10) != i + 1;
	CHECK_INT(wrong, 0);
}

static void fill(struct bench *b, uint64_t group, unsigned n)
{
	for (unsigned i = 0; i < n; i++)
		put(b, group, key_of(i), large(i + 1));
}

/* --- where rows go ------------------------------------------------------------------------------------------------ */

TEST(no_blob_file_is_written_before_that_is_allowed)
{
	struct bench b;

	start_with(&b, &options);
	fill(&b, G, 40);
	settle(&b, false);
	CHECK_INT(files(&b, BLOB_SUFFIX), 0);
	/* The next major compaction of their range moves the old rows, too. */
	lsm_blob_allow(b.s);
	for (unsigned i = 40; i < 300; i++) {
		put(&b, G, key_of(i), large(i + 1));
		put(&b, G, "!", "below all keys");
	}
	settle(&b, false);
	CHECK(disk_bytes(&b) > 299 * (ROW_BYTES - 5));
	check_rows(&b, G, 0, 1, 300);
	stop(&b);
}

static void count_lock(void *arg, struct bytes key, struct bytes row)
{
	(void)key, (void)row;
	++*(unsigned *)arg;
}

TEST(small_rows_locked_rows_and_system_rows_stay_in_the_run)
{
	struct store_batch *t = batch(G, 1);
	unsigned locks = 0;
	struct bench b;

	begin(&b);
	put_keyed(t, BYTES_LIT("\0system"), large(1), BYTES_NONE);
	put_locked(t, "locked", large(2), true);
	put_row(t, "small", "3");
	apply(&b, t);
	WAIT(&b, b.applied == 1);
	settle(&b, false);
	CHECK_INT(files(&b, ".run"), 1);
	CHECK_INT(files(&b, BLOB_SUFFIX), 0);
	b.store.ops->locks(b.store.ctx, G, count_lock, &locks);
	CHECK_INT(locks, 1);
	stop(&b);
}

TEST(counts_are_those_of_the_rows_and_not_of_their_references)
{
	struct store_meta before;
	struct bench b;

	begin(&b);
	fill(&b, G, 10);
	before = meta_of(&b, G);
	restart(&b);
	fill(&b, G, 10);
	CHECK_INT(meta_of(&b, G).rows, 10);
	CHECK_INT(meta_of(&b, G).bytes, before.bytes);
	stop(&b);
}

static int add_line(void *arg, int n, char **column, char **name)
{
	(void)n, (void)name;
	buf_fmt(arg, "%s\n", column[0]);
	return 0;
}

static void add_query(struct buf *text, struct bench *b, const char *suffix, const char *query)
{
	char path[512];
	sqlite3 *db;

	file_name(b, suffix, path, sizeof path);
	CHECK_INT(sqlite3_open_v2(path, &db, SQLITE_OPEN_READONLY, NULL), SQLITE_OK);
	CHECK_INT(sqlite3_exec(db, query, add_line, text, NULL), SQLITE_OK);
	sqlite3_close(db);
}

/* What ddb-store(5) says. */
TEST(the_format_is_golden)
{
	struct buf text = { 0 }, blob = { 0 };
	struct bench b;
	char path[512];

	start_with(&b, &(struct lsm_options){ .large_bytes = 30 });
	lsm_blob_allow(b.s);
	put(&b, G, "a", "the first large row");
	put(&b, G, "b", "small");
	put(&b, G, "c", "the second large row");
	lsm_close(b.s);
	b.s = NULL;
	add_query(&text, &b, MANIFEST_FILE,
	          "PRAGMA user_version; SELECT sql FROM sqlite_schema WHERE name IN ('run', 'share') ORDER BY name;"
	          "SELECT hex(blobs) || ' ' || sum FROM run");
	add_query(&text, &b, ".run", "SELECT hex(data) FROM block");
	file_name(&b, BLOB_SUFFIX, path, sizeof path);
	CHECK_INT(file_read(path, &blob), 0);
	buf_hex(&text, buf_view(&blob));
	buf_u8(&text, '\n');
	CHECK(golden_same("t/golden/store-v7.txt", &text));
	buf_fini(&text);
	buf_fini(&blob);
	stop(&b);
}

/* --- space -------------------------------------------------------------------------------------------------------- */

TEST(compaction_copies_no_row_of_a_file_without_garbage)
{
	const struct manifest_run *lowest;
	struct bench b;
	uint64_t first;

	begin(&b);
	fill(&b, G, 32);
	settle(&b, false);
	first = lsm_view_run(b.s->view, 0)->info.blobs.v[0].file;
	for (unsigned i = 32; i < 600; i++)
		put(&b, G, key_of(i), large(i + 1));
	settle(&b, false);
	lowest = &lsm_run_of(b.s->view->items->tree.node[0].run)->info;
	CHECK(lowest->level == MANIFEST_L1 && blob_uses_of(&lowest->blobs, first) > 0);
	CHECK_INT(lsm_blob_totals(b.s).garbage, 0);
	check_rows(&b, G, 0, 1, 600);
	stop(&b);
}

TEST(overwrites_keep_the_files_within_their_bound)
{
	enum { KEYS = 2000 };
	uint64_t dice = prng_seed(1), most = 0;
	struct bench b;

	begin(&b);
	fill(&b, G, KEYS);
	for (unsigned i = 0; i < CHECK_ROUNDS(2 * KEYS); i++) {
		unsigned k = (unsigned)(prng_roll(&dice) % KEYS);

		put(&b, G, key_of(k), large(k + 1));
		most = disk_bytes(&b) > most ? disk_bytes(&b) : most;
		WAIT(&b, b.s->view->nfrozen == 0 && !lsm_is_compacting(b.s));
	}
	printf("# %llu bytes at most, for %u of rows\n", (unsigned long long)most, KEYS * ROW_BYTES);
	CHECK(most <= KEYS * ROW_BYTES * 16 / 10 + 8 * UNIT);
	check_rows(&b, G, 0, 1, KEYS);
	stop(&b);
}

/* Every file keeps some rows, and no further compaction comes. */
TEST(an_idle_store_collects_what_deletes_have_left)
{
	struct store_batch *t = batch(G, 1001);
	struct bench b;

	begin(&b);
	fill(&b, G, 1000);
	for (unsigned i = 0; i < 1000; i++)
		if (i % 10 != 0)
			put_row(t, key_of(i), NULL);
	apply(&b, t);
	WAIT(&b, b.slot == 1001);
	settle(&b, false);
	/* L0 may keep tombstones for 6 units. */
	CHECK(disk_bytes(&b) <= (100 * ROW_BYTES + 6 * UNIT) * 12 / 10);
	restart(&b);
	check_rows(&b, G, 0, 10, 1000);
	CHECK_STR(get(&b, G, key_of(1)), "-");
	stop(&b);
}

/* One row of H follows every `every` rows of G, so that all files have both. */
static void fill_both(struct bench *b, unsigned n, unsigned every)
{
	for (unsigned i = 0; i < n; i++) {
		put(b, G, key_of(i), large(i + 1));
		if (i % every == 0)
			put(b, H, key_of(i), large(i + 1));
	}
	settle(b, false);
}

TEST(a_drop_gives_the_space_of_shared_files_back)
{
	struct bench b;

	begin(&b);
	fill_both(&b, 200, 2);
	b.store.ops->drop(b.store.ctx, H);
	settle(&b, false);
	CHECK(disk_bytes(&b) <= 200 * ROW_BYTES * 16 / 15);
	check_rows(&b, G, 0, 1, 200);
	b.store.ops->drop(b.store.ctx, G);
	settle(&b, false);
	CHECK_INT(files(&b, BLOB_SUFFIX), 0);
	stop(&b);
}

TEST(few_dropped_rows_are_collected_only_on_a_full_disk)
{
	struct bench b;
	uint64_t before;

	begin(&b);
	fill_both(&b, 120, 40);
	before = disk_bytes(&b);
	b.store.ops->drop(b.store.ctx, H);
	settle(&b, false);
	CHECK_INT(disk_bytes(&b), before);
	settle(&b, true);
	CHECK(disk_bytes(&b) <= before - 3 * (ROW_BYTES - 5));
	check_rows(&b, G, 0, 1, 120);
	stop(&b);
}

TEST(a_cursor_keeps_the_files_of_its_view)
{
	struct store_cursor *c;
	struct store_meta m;
	struct bytes key, row;
	struct bench b;
	unsigned n = 0;

	begin(&b);
	fill(&b, G, 100);
	settle(&b, false);
	c = b.store.ops->snapshot(b.store.ctx, G, &m);
	b.store.ops->drop(b.store.ctx, G);
	settle(&b, false);
	CHECK_INT(lsm_blob_totals(b.s).garbage, disk_bytes(&b));
	while (b.store.ops->next(c, &key, &row) && strtoul(value_of(row), NULL, 10) == n + 1)
		n++;
	CHECK_INT(n, 100);
	b.store.ops->close(c);
	settle(&b, false);
	CHECK_INT(files(&b, BLOB_SUFFIX), 0);
	stop(&b);
}

TEST(a_start_deletes_the_blob_files_that_no_run_uses)
{
	struct bench b;
	char *stray;

	begin(&b);
	fill(&b, G, 3);
	stray = blob_path(b.dir, 0xabc);
	CHECK_INT(file_replace(stray, BYTES_LIT("left by a crash"), 0), 0);
	restart(&b);
	CHECK(access(stray, F_OK) != 0);
	check_rows(&b, G, 0, 1, 3);
	free(stray);
	stop(&b);
}

/* --- damage ------------------------------------------------------------------------------------------------------- */

/* Three rows of G in one blob file, and a row of H in another run. */
static void begin_damage(struct bench *b, char *path, size_t n)
{
	begin(b);
	fill(b, G, 3);
	restart(b);
	put(b, H, "other", "7");
	restart(b);
	file_name(b, BLOB_SUFFIX, path, n);
}

static void spoil_second_row(const char *path)
{
	FILE *f = fopen(path, "r+");

	fseek(f, ROW_BYTES * 3 / 2, SEEK_SET);
	fputc('X', f);
	fclose(f);
}

/* After the salvage: "+" for each row of G that is there, "-" for each that is lost. */
static const char *remains(struct bench *b)
{
	static char text[4];

	await_salvage(b);
	for (unsigned i = 0; i < 3; i++) {
		const char *value = get(b, G, key_of(i));

		text[i] = strtoul(value, NULL, 10) == i + 1 ? '+' : *value == '?' ? '-' : '!';
	}
	return text;
}

TEST(a_damaged_row_becomes_a_hole_and_the_others_are_salvaged)
{
	struct bench b;
	char path[512];

	begin_damage(&b, path, sizeof path);
	spoil_second_row(path);
	CHECK_STR(get(&b, G, key_of(1)), "?");
	await_salvage(&b);
	restart(&b);
	CHECK_INT(files(&b, BLOB_SUFFIX ".damaged"), 1);
	CHECK_STR(get(&b, H, "other"), "7");
	CHECK_STR(remains(&b), "+-+");
	stop(&b);
}

TEST(a_file_that_was_cut_short_is_damaged)
{
	struct bench b;
	char path[512];

	begin_damage(&b, path, sizeof path);
	CHECK_INT(truncate(path, ROW_BYTES * 5 / 2), 0);
	CHECK_STR(get(&b, G, key_of(2)), "?");
	CHECK_STR(remains(&b), "++-");
	stop(&b);
}

TEST(a_missing_file_is_noticed_at_the_start)
{
	struct bench b;
	char path[512];

	begin_damage(&b, path, sizeof path);
	CHECK_INT(unlink(path), 0);
	restart(&b);
	CHECK_STR(remains(&b), "---");
	CHECK_INT(b.holed, 1);
	stop(&b);
}

TEST(a_damaged_row_that_a_newer_run_hides_is_no_loss)
{
	struct bench b;
	char path[512];

	begin_damage(&b, path, sizeof path);
	put(&b, G, key_of(1), "2");
	restart(&b);
	spoil_second_row(path);
	lsm_suspect(b.s, blob_number(strrchr(path, '/') + 1));
	CHECK_STR(remains(&b), "+++");
	restart(&b);
	CHECK(access(path, F_OK) != 0);
	stop(&b);
}

static void count_part(void *arg, uint64_t from, uint64_t to)
{
	(void)from, (void)to;
	++*(unsigned *)arg;
}

TEST(a_scrub_reports_damage_and_renames_nothing)
{
	struct store_cursor *snapshot, *c;
	struct bytes key, row;
	struct store_meta m;
	unsigned parts = 0;
	struct bench b;
	char path[512];
	uint64_t size, file;

	begin_damage(&b, path, sizeof path);
	file = blob_number(strrchr(path, '/') + 1);
	CHECK_INT(run_sums_check(path, file, 0, count_part, &parts, &size), RUN_SUMS_OK);
	spoil_second_row(path);
	CHECK_INT(run_sums_check(path, file, 0, count_part, &parts, &size), RUN_SUMS_DAMAGED);
	CHECK_INT(parts, 1);
	snapshot = b.store.ops->snapshot(b.store.ctx, G, &m);
	c = b.store.ops->look(snapshot, BYTES_NONE);
	CHECK(b.store.ops->next(c, &key, &row));
	CHECK(!b.store.ops->next(c, &key, &row));
	CHECK(b.store.ops->damaged(c));
	CHECK_INT(access(path, F_OK), 0);
	b.store.ops->close(c);
	b.store.ops->close(snapshot);
	stop(&b);
}

TEST(the_size_of_a_file_tells_the_size_of_its_rows)
{
	static const uint8_t zeros[2 * RUN_SUMS_PART_BYTES + 1];
	static const size_t sizes[] = { 1, RUN_SUMS_PART_BYTES - 1, RUN_SUMS_PART_BYTES, RUN_SUMS_PART_BYTES + 1, sizeof zeros };

	for (size_t i = 0; i < ARRAY_LEN(sizes); i++) {
		struct run_sums_writer w = { 0 };

		run_sums_add(&w, (struct bytes){ zeros, sizes[i] });
		CHECK_INT(run_sums_covered(sizes[i] + run_sums_end(&w, 1).n), sizes[i]);
		buf_fini(&w.out);
	}
}

CHECK_MAIN(X(no_blob_file_is_written_before_that_is_allowed) X(small_rows_locked_rows_and_system_rows_stay_in_the_run)
	X(counts_are_those_of_the_rows_and_not_of_their_references) X(the_format_is_golden)
	X(compaction_copies_no_row_of_a_file_without_garbage) X(overwrites_keep_the_files_within_their_bound)
	X(an_idle_store_collects_what_deletes_have_left) X(a_drop_gives_the_space_of_shared_files_back)
	X(few_dropped_rows_are_collected_only_on_a_full_disk) X(a_cursor_keeps_the_files_of_its_view)
	X(a_start_deletes_the_blob_files_that_no_run_uses) X(a_damaged_row_becomes_a_hole_and_the_others_are_salvaged)
	X(a_file_that_was_cut_short_is_damaged) X(a_missing_file_is_noticed_at_the_start)
	X(a_damaged_row_that_a_newer_run_hides_is_no_loss)
	X(a_scrub_reports_damage_and_renames_nothing) X(the_size_of_a_file_tells_the_size_of_its_rows))
