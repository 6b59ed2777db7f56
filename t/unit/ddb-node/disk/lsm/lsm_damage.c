/* lsm_damage: damage in real files becomes holes, whoever meets it, and mends close them. */
#include "bad_sector.h"

#include <signal.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>

#include "base/fault.h"
#include "base/file.h"
#include "cmd/ddb-node/disk/lsm/lsm_impl.h"
#include "cmd/ddb-node/store/change_log_id.h"
#include "cmd/ddb-node/store/retained_id.h"
#include "crypto/keyring.h"
#include "golden.h"
#include "store_bench.h"

#define ROWS 3000u
#define BLOCK_ROWS_MAX 200u

static uint64_t store_key;
static bool format_1;
static char newer[512]; /* the path of the newer of two runs */

static atomic_bool disk_is_full;

/* Replaces that of the C library. */
int statvfs(const char *path, struct statvfs *out)
{
	(void)path;
	*out = (struct statvfs){ .f_frsize = 4096, .f_blocks = 1u << 24 };
	out->f_bfree = out->f_bavail = disk_is_full ? 1 : out->f_blocks;
	return 0;
}

static const char *key_of(unsigned i)
{
	static char text[32];

	snprintf(text, sizeof text, "the-key-of-an-item-%05u", i);
	return text;
}

/* The newer run deletes every third row.  Its other rows hardly compress. */
static const char *value_at(unsigned i)
{
	static char text[48];

	snprintf(text, sizeof text, "%016llx%016llx", i * 0x9e3779b97f4a7c15ull, i * 0xbf58476d1ce4e5b9ull);
	return i % 3 == 0 ? NULL : text;
}

static void restart(struct bench *b)
{
	CHECK(reopen_with(b, &(struct lsm_options){ .key = store_key }));
	if (!format_1)
		lsm_sst_allow(b->s);
}

static void write_all(struct bench *b, bool old)
{
	struct store_batch *t = batch(G, meta_of(b, G).applied + 1);
	unsigned before = b->applied;

	for (unsigned i = 0; i < ROWS; i++)
		put_row(t, key_of(i), old ? "old" : value_at(i));
	apply(b, t);
	WAIT(b, b->applied > before);
}

/* Returns the size of the newer run. */
static long begin(struct bench *b)
{
	start(b);
	restart(b);
	write_all(b, true);
	restart(b);
	write_all(b, false);
	restart(b);
	snprintf(newer, sizeof newer, "%s/%s", b->dir, lsm_view_run(b->s->view, 0)->info.file);
	return (long)lsm_view_run(b->s->view, 0)->shape.file_bytes;
}

static void flip(long at)
{
	FILE *f = fopen(newer, "r+");
	int c;

	fseek(f, at, SEEK_SET);
	c = fgetc(f);
	fseek(f, at, SEEK_SET);
	fputc(c ^ 1, f);
	fclose(f);
}

/* The rows that gets refuse after the salvage.  All others must be right. */
static unsigned refused(struct bench *b, uint64_t group, unsigned from, unsigned until)
{
	unsigned n = 0;

	for (unsigned i = from; i < until; i++) {
		if (*get(b, group, key_of(i)) == '?')
			await_salvage(b);
		if (*get(b, group, key_of(i)) == '?')
			n++;
		else
			CHECK_STR(get(b, group, key_of(i)), value_at(i) != NULL ? value_at(i) : "-");
	}
	return n;
}

static void mend(struct bench *b, uint64_t group)
{
	struct store_batch *t = batch(group, 2);

	for (unsigned i = 0; i < ROWS; i++)
		if (holes_have(b->store.ops->holes(b->s, group), bytes_str(key_of(i))))
			put_row(t, key_of(i), value_at(i));
	b->store.ops->mend(b->s, ready(t), (struct hole){ 0 });
}

static void mend_and_stop(struct bench *b)
{
	mend(b, G);
	WAIT(b, !meta_of(b, G).estimated);
	lsm_reclaim(b->s, false);
	restart(b);
	CHECK_INT(refused(b, G, 0, ROWS), 0);
	CHECK_INT(meta_of(b, G).rows, ROWS / 3 * 2);
	CHECK_INT(files(b, ".damaged"), 0);
	CHECK(access(newer, F_OK) != 0);
	stop(b);
}

/* The rows that a cursor gives before a hole ends it. */
static unsigned rows_before_hole(struct bench *b, bool reverse)
{
	struct store_cursor *c = b->store.ops->seek(b->s, G, BYTES_NONE, BYTES_NONE, reverse);
	struct bytes key, row;
	unsigned n = 0;

	for (; b->store.ops->next(c, &key, &row); n++)
		CHECK(strcmp(value_of(row), "old") != 0);
	CHECK(b->store.ops->damaged(c));
	b->store.ops->close(c);
	return n;
}

TEST(a_flipped_bit_costs_one_block_until_it_is_mended)
{
	struct bench b;
	unsigned lost;

	flip(begin(&b) / 2);
	lost = refused(&b, G, 0, ROWS);
	CHECK(lost > 0 && lost < BLOCK_ROWS_MAX);
	CHECK_INT(b.holed, 1);
	lsm_reclaim(b.s, false);
	restart(&b);
	CHECK_INT(files(&b, ".run.damaged"), 1);
	CHECK_INT(refused(&b, G, 0, ROWS), lost);
	CHECK(rows_before_hole(&b, false) + rows_before_hole(&b, true) >= (ROWS - lost) / 3 * 2 - 2);
	mend_and_stop(&b);
}

TEST(a_checkpoint_has_the_rows_that_were_repaired_at_its_slot)
{
	struct bench b;
	unsigned before;

	flip(begin(&b) / 2);
	CHECK(refused(&b, G, 0, ROWS) > 0);
	lsm_reclaim(b.s, false);
	restart(&b);
	mend(&b, G);
	before = b.checkpointed;
	b.store.ops->checkpoint(b.s, G);
	WAIT(&b, b.checkpointed > before);
	restart(&b);
	CHECK_INT(refused(&b, G, 0, ROWS), 0);
	stop(&b);
}

TEST(a_flush_that_began_before_a_repair_is_no_checkpoint)
{
	struct bench b;
	unsigned before;

	flip(begin(&b) / 2);
	CHECK(refused(&b, G, 0, ROWS) > 0);
	lsm_reclaim(b.s, false);
	restart(&b);
	lsm_set_dirty(b.s, lsm_group_find(b.s, G), true);
	lsm_freeze(b.s);
	before = b.checkpointed;
	mend(&b, G);
	WAIT(&b, b.checkpointed > before);
	CHECK_INT(b.checkpointed_slot, 0);
	b.store.ops->checkpoint(b.s, G);
	WAIT(&b, b.checkpointed_slot > 0);
	restart(&b);
	CHECK_INT(refused(&b, G, 0, ROWS), 0);
	stop(&b);
}

TEST(a_bad_sector_costs_the_blocks_in_it_and_none_behind_them)
{
	for (long at = 0, size = 1; at < size; at += at < size * 2 / 3 ? 8 * 4096 : 4096) {
		struct bench b;

		size = begin(&b);
		bad_sector(newer, (uint64_t)at, 4096);
		lsm_suspect(b.s, strtoull(strrchr(newer, '/') + 1, NULL, 16));
		await_salvage(&b);
		CHECK(refused(&b, G, 0, ROWS) <= (at > size - 8 * ROWS ? 0 : 3 * BLOCK_ROWS_MAX));
		mend_and_stop(&b);
	}
}

TEST(a_short_or_missing_run_is_a_larger_hole)
{
	struct bench b;
	unsigned lost;

	CHECK_INT(truncate(newer, begin(&b) / 3), 0);
	lost = refused(&b, G, 0, ROWS);
	CHECK(lost > ROWS / 3 && (lost < ROWS || format_1));
	mend_and_stop(&b);
	begin(&b);
	CHECK_INT(unlink(newer), 0);
	restart(&b);
	WAIT(&b, (lsm_poll(b.s), b.holed == 1));
	restart(&b);
	CHECK_INT(file_replace(newer, BYTES_LIT("put back too late"), 0), 0);
	restart(&b);
	CHECK_INT(files(&b, ".run.damaged"), 1);
	CHECK_INT(refused(&b, G, 0, ROWS), ROWS);
	mend_and_stop(&b);
}

/* Returns how many of the four rows that the run does not have are refused. */
static unsigned collateral_of_small_run(bool outlined)
{
	struct bench b;
	unsigned n;

	start(&b);
	for (uint64_t group = 1; group <= 3; group++) {
		apply_one(&b, group, 1, "a", "old");
		apply_one(&b, group, 2, "z", "old");
	}
	WAIT(&b, b.applied == 6);
	restart(&b);
	if (outlined)
		lsm_backup_allow(b.s);
	apply_one(&b, 1, 3, "a", "new");
	apply_one(&b, 3, 3, "z", NULL);
	WAIT(&b, b.applied == 2);
	restart(&b);
	snprintf(newer, sizeof newer, "%s/%s", b.dir, lsm_view_run(b.s->view, 0)->info.file);
	bad_sector(newer, 0, 4096);
	get(&b, 1, "a");
	await_salvage(&b);
	restart(&b);
	CHECK(*get(&b, 1, "a") == '?' && *get(&b, 3, "z") == '?');
	n = *get(&b, 1, "z") == '?';
	n += *get(&b, 2, "a") == '?';
	n += *get(&b, 2, "z") == '?';
	n += *get(&b, 3, "a") == '?';
	stop(&b);
	return n;
}

TEST(a_bad_sector_in_a_small_run_costs_only_the_keys_that_it_had)
{
	CHECK_INT(collateral_of_small_run(false), 4);
	CHECK_INT(collateral_of_small_run(true), 0);
}

TEST(a_salvage_waits_for_room_while_the_sound_blocks_serve)
{
	struct bench b;
	unsigned lost;

	flip(begin(&b) / 2);
	disk_is_full = true;
	lost = refused(&b, G, 0, ROWS);
	CHECK(lost > 0 && lost < BLOCK_ROWS_MAX);
	lsm_reclaim(b.s, true);
	await_salvage(&b);
	CHECK(lsm_salvage_lacks_room(b.s) && b.holed == 0);
	disk_is_full = false;
	lsm_reclaim(b.s, false);
	WAIT(&b, b.holed == 1);
	CHECK(!lsm_salvage_lacks_room(b.s));
	CHECK_INT(refused(&b, G, 0, ROWS), lost);
	mend_and_stop(&b);
}

TEST(the_same_holds_under_a_key_and_in_format_1)
{
	store_key = keyring_add((const uint8_t[CIPHER_KEY_BYTES]){ 1 });
	test_a_flipped_bit_costs_one_block_until_it_is_mended();
	test_a_bad_sector_costs_the_blocks_in_it_and_none_behind_them();
	test_a_bad_sector_in_a_small_run_costs_only_the_keys_that_it_had();
	store_key = KEYRING_NONE;
	format_1 = true;
	test_a_flipped_bit_costs_one_block_until_it_is_mended();
	test_a_short_or_missing_run_is_a_larger_hole();
	format_1 = false;
}

TEST(a_batch_goes_on_past_a_damaged_table_of_sizes_and_the_counts_become_exact)
{
	struct bench b;

	flip(begin(&b) - 4 * ROWS);
	write_all(&b, false);
	CHECK(meta_of(&b, G).estimated);
	WAIT(&b, !meta_of(&b, G).estimated);
	CHECK_INT(meta_of(&b, G).rows, ROWS / 3 * 2);
	CHECK_INT(lsm_damaged_files(b.s), 1);
	CHECK_INT(b.holed, 0);
	stop(&b);
}

TEST(compaction_meets_damage_and_goes_on_across_the_hole)
{
	struct bench b;

	flip(begin(&b) / 3);
	lsm_compact_range(b.s, BYTES_NONE, BYTES_NONE);
	lsm_reclaim(b.s, false);
	WAIT(&b, b.holed == 1 && lsm_view_count(b.s->view) == 1);
	CHECK(refused(&b, G, 0, ROWS) > 0);
	mend_and_stop(&b);
}

TEST(a_split_divides_a_hole)
{
	struct store_batch *t = batch(G, 3);
	struct bench b;

	begin(&b);
	CHECK_INT(unlink(newer), 0);
	restart(&b);
	await_salvage(&b);
	t->split = BYTES_LIT("the-key-of-an-item-01");
	t->child = H;
	t->child_meta = t->meta;
	apply(&b, t);
	WAIT(&b, b.applied == 1);
	mend(&b, G);
	restart(&b);
	CHECK_INT(refused(&b, G, 0, 1000), 0);
	CHECK_INT(refused(&b, H, 1000, ROWS), ROWS - 1000);
	mend(&b, H);
	CHECK_INT(refused(&b, H, 1000, ROWS), 0);
	stop(&b);
}

static int add_columns(void *text, int n, char **value, char **name)
{
	for (int i = 0; i < n; i++)
		buf_fmt(text, "%s %s\n", name[i], value[i]);
	return 0;
}

TEST(a_hole_is_listed_as_a_missing_run)
{
	struct buf text = { 0 };
	struct bench b;
	char path[512];
	sqlite3 *db;

	begin(&b);
	CHECK_INT(unlink(newer), 0);
	restart(&b);
	await_salvage(&b);
	lsm_close(b.s);
	b.s = NULL;
	file_name(&b, MANIFEST_FILE, path, sizeof path);
	CHECK_INT(sqlite3_open(path, &db), SQLITE_OK);
	CHECK_INT(sqlite3_exec(db, "SELECT number, file, hex(low), hex(high) FROM run WHERE bytes = 0", add_columns, &text, NULL),
	          SQLITE_OK);
	sqlite3_close(db);
	CHECK(golden_same("t/golden/store-hole.txt", &text));
	CHECK(reopen_with(&b, &(struct lsm_options){ .alone = true }));
	CHECK_INT(refused(&b, G, 0, ROWS), ROWS);
	buf_fini(&text);
	stop(&b);
}

/* False: the repair has ended before the fault came. */
static bool is_killed_at(const char *point, unsigned nth)
{
	struct bench b;
	int status;
	pid_t pid;

	flip(begin(&b) / 3);
	lsm_close(b.s);
	b.s = NULL;
	fflush(NULL);
	pid = fork();
	if (pid == 0) {
		CHECK_INT(fault_arm(mem_fmt("%s:kill:%u", point, nth)), 0);
		restart(&b);
		refused(&b, G, 0, ROWS);
		mend(&b, G);
		lsm_close(b.s);
		_exit(0);
	}
	CHECK_INT(waitpid(pid, &status, 0), pid);
	restart(&b);
	lsm_suspect(b.s, strtoull(strrchr(newer, '/') + 1, NULL, 16));
	CHECK(refused(&b, G, 0, ROWS) < BLOCK_ROWS_MAX);
	await_salvage(&b);
	mend_and_stop(&b);
	return WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL;
}

TEST(a_crash_at_any_step_brings_no_old_row_back)
{
	unsigned commits = 0, files = 0;

	while (is_killed_at("store.commit", commits + 1))
		commits++;
	while (is_killed_at("store.publish", files + 1))
		files++;
	CHECK(commits >= 3 && files >= 2);
}

/* --- snapshots with holes ---------------------------------------------------------------------------------------- */

#define SNAPSHOT_SLOT 9

/* The snapshot has one row, and lacks the keys from that of item `from` up to that of item 2000. */
static void submit_snapshot(struct bench *b, unsigned from)
{
	struct store_batch *t = batch(G, 0);
	struct holes *holes = NULL;

	holes_add(&holes, (struct hole){ bytes_str(key_of(from)), BYTES_LIT("the-key-of-an-item-02000") });
	b->store.ops->install_begin(b->s, G);
	put_row(t, "z", "new");
	b->store.ops->install_rows(b->s, ready(t));
	b->store.ops->install_holes(b->s, G, holes);
	b->store.ops->install_end(b->s, G, &(struct store_meta){ .applied = SNAPSHOT_SLOT });
	holes_drop(holes);
}

static void install_with_hole(struct bench *b, unsigned from)
{
	unsigned before = b->installed;

	submit_snapshot(b, from);
	WAIT(b, b->installed > before);
}

static void check_inherited(struct bench *b)
{
	CHECK_STR(get(b, G, "z"), "new");
	CHECK_STR(get(b, G, key_of(998)), "-");
	CHECK_INT(refused(b, G, 1000, 2000), 1000);
	CHECK_INT(store_retained(&b->store, G), 1);
	CHECK_INT(meta_of(b, retained_id(G, 0)).applied, 2);
	CHECK_INT(refused(b, retained_id(G, 0), 0, ROWS), 0);
}

static void count_store(void *count, uint64_t group, const struct store_meta *meta)
{
	(void)group, (void)meta;
	++*(unsigned *)count;
}

TEST(a_snapshot_with_a_hole_retains_the_old_rows_until_the_hole_is_mended)
{
	unsigned stores = 0;
	struct bench b;

	start(&b);
	restart(&b);
	write_all(&b, true);
	write_all(&b, false); /* these are only in the memtable */
	install_with_hole(&b, 1000);
	check_inherited(&b);
	lsm_reclaim(b.s, true);
	await_salvage(&b);
	restart(&b);
	lsm_reclaim(b.s, true);
	await_salvage(&b);
	check_inherited(&b);
	b.store.ops->scan_all(b.s, count_store, &stores);
	CHECK_INT(stores, 1);
	mend(&b, G);
	lsm_reclaim(b.s, false);
	CHECK_INT(store_retained(&b.store, G), 0);
	restart(&b);
	CHECK_INT(store_retained(&b.store, G), 0);
	CHECK_INT(refused(&b, G, 1000, 2000), 0);
	stop(&b);
}

TEST(a_second_snapshot_retains_rows_only_if_they_are_intact_in_its_holes)
{
	struct bench b;

	begin(&b);
	install_with_hole(&b, 1000);
	install_with_hole(&b, 1000);
	check_inherited(&b);
	install_with_hole(&b, 500);
	restart(&b);
	CHECK_INT(store_retained(&b.store, G), 2);
	CHECK_INT(refused(&b, retained_id(G, 1), 1000, 2000), 1000);
	install(&b, "z", "whole", SNAPSHOT_SLOT);
	WAIT(&b, b.installed == 1);
	lsm_reclaim(b.s, false);
	restart(&b);
	CHECK(b.store.ops->holes(b.s, G) == NULL);
	CHECK_INT(store_retained(&b.store, G), 0);
	stop(&b);
}

TEST(a_group_that_is_dropped_during_the_installation_leaves_no_retained_rows)
{
	struct bench b;

	begin(&b);
	submit_snapshot(&b, 1000);
	b.store.ops->drop(b.s, G);
	apply_one(&b, H, 1, "key", "value");
	b.store.ops->checkpoint(b.s, H);
	WAIT(&b, lsm_group_find(b.s, G) == NULL);
	restart(&b);
	CHECK_INT(store_retained(&b.store, G), 0);
	stop(&b);
}

TEST(a_crash_leaves_the_old_rows_or_the_snapshot_with_its_hole)
{
	unsigned commits = 0;

	for (bool killed = true; killed; commits++) {
		struct bench b;
		int status;
		pid_t pid;

		begin(&b);
		lsm_close(b.s);
		b.s = NULL;
		fflush(NULL);
		pid = fork();
		if (pid == 0) {
			CHECK_INT(fault_arm(mem_fmt("store.commit:kill:%u", commits + 1)), 0);
			restart(&b);
			install_with_hole(&b, 1000);
			_exit(0);
		}
		CHECK_INT(waitpid(pid, &status, 0), pid);
		killed = WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL;
		restart(&b);
		if (killed && meta_of(&b, G).applied != SNAPSHOT_SLOT)
			CHECK_INT(refused(&b, G, 0, ROWS) + store_retained(&b.store, G), 0);
		else
			check_inherited(&b);
		stop(&b);
	}
	CHECK(commits >= 3);
}

TEST(an_error_that_passes_loses_nothing)
{
	struct bench b;

	begin(&b);
	CHECK_INT(fault_arm("store.read:EIO:1"), 0);
	CHECK_INT(refused(&b, G, 0, ROWS), 0);
	CHECK_INT(lsm_damaged_files(b.s), 1);
	stop(&b);
}

TEST(what_an_earlier_version_has_saved_stays_while_a_group_lacks_its_rows)
{
	char saved[128];
	struct bench b;

	begin(&b);
	give_up_rows(&b, G);
	snprintf(saved, sizeof saved, "%s/left-1", b.dir);
	CHECK_INT(mkdir(saved, 0700), 0);
	restart(&b);
	lsm_reclaim(b.s, false);
	restart(&b);
	CHECK(file_exists(b.dir, "left-1"));
	install(&b, "z", "new", 9);
	WAIT(&b, b.installed == 1);
	lsm_reclaim(b.s, false);
	WAIT(&b, !file_exists(b.dir, "left-1"));
	stop(&b);
}

/* Leaves the store closed, as an earlier version does after damage: the group has no rows, and left-1 has its runs. */
static void save_damaged_store(struct bench *b)
{
	char *copy;
	long size = begin(b);

	apply_one(b, change_log_id(G, 1), 1, "time", "record");
	WAIT(b, b->applied == 1);
	flip(size / 2);
	lsm_close(b->s);
	b->s = NULL;
	copy = mem_fmt("cd %s && mkdir left-1 && cp 0* left-1", b->dir);
	CHECK_INT(system(copy), 0);
	give_up_rows(b, G);
	give_up_rows(b, change_log_id(G, 1));
	free(copy);
}

static bool only_g_fits(void *arg, uint64_t group, uint64_t applied)
{
	(void)arg, (void)applied;
	return group == G;
}

/* fault: NULL, or one that is armed just before.  False: the rows are still to be taken over. */
static bool take_over(struct bench *b, const char *fault)
{
	struct lsm_saved *saved;

	restart(b);
	saved = lsm_saved_find(b->s, only_g_fits, NULL);
	lsm_close(b->s);
	b->s = NULL;
	if (fault != NULL)
		CHECK_INT(fault_arm(fault), 0);
	return saved == NULL || lsm_saved_take_over(saved);
}

static void take_over_and_stop(struct bench *b)
{
	unsigned lost;

	CHECK(take_over(b, NULL));
	restart(b);
	lost = refused(b, G, 0, ROWS);
	CHECK(lost > 0 && lost < BLOCK_ROWS_MAX);
	CHECK(file_exists(b->dir, "left-1"));
	CHECK_STR(get(b, change_log_id(G, 1), "time"), "record");
	mend(b, G);
	CHECK_INT(refused(b, G, 0, ROWS), 0);
	lsm_reclaim(b->s, false);
	WAIT(b, !file_exists(b->dir, "left-1"));
	stop(b);
}

TEST(saved_rows_stay_until_the_disk_has_room_for_them)
{
	struct bench b;

	save_damaged_store(&b);
	disk_is_full = true;
	CHECK(!take_over(&b, NULL));
	disk_is_full = false;
	CHECK(!take_over(&b, "store.publish:ENOSPC:2"));
	take_over_and_stop(&b);
}

TEST(saved_rows_outlast_a_crash_while_they_are_taken_over)
{
	static const char *const faults[] = { "store.publish:kill:1", "store.publish:kill:2", "store.dirsync:kill:2", "store.commit:kill:1" };

	for (size_t i = 0; i < ARRAY_LEN(faults); i++) {
		struct bench b;
		int status;
		pid_t pid;

		save_damaged_store(&b);
		fflush(NULL);
		pid = fork();
		if (pid == 0)
			_exit(take_over(&b, faults[i]));
		CHECK(waitpid(pid, &status, 0) == pid && WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
		take_over_and_stop(&b);
	}
}

CHECK_MAIN(X(a_flipped_bit_costs_one_block_until_it_is_mended)
	X(a_bad_sector_costs_the_blocks_in_it_and_none_behind_them)
	X(a_short_or_missing_run_is_a_larger_hole)
	X(a_bad_sector_in_a_small_run_costs_only_the_keys_that_it_had)
	X(a_salvage_waits_for_room_while_the_sound_blocks_serve)
	X(the_same_holds_under_a_key_and_in_format_1)
	X(a_batch_goes_on_past_a_damaged_table_of_sizes_and_the_counts_become_exact)
	X(compaction_meets_damage_and_goes_on_across_the_hole)
	X(a_split_divides_a_hole)
	X(a_hole_is_listed_as_a_missing_run)
	X(a_crash_at_any_step_brings_no_old_row_back)
	X(a_snapshot_with_a_hole_retains_the_old_rows_until_the_hole_is_mended)
	X(a_second_snapshot_retains_rows_only_if_they_are_intact_in_its_holes)
	X(a_group_that_is_dropped_during_the_installation_leaves_no_retained_rows)
	X(a_crash_leaves_the_old_rows_or_the_snapshot_with_its_hole)
	X(an_error_that_passes_loses_nothing)
	X(saved_rows_stay_until_the_disk_has_room_for_them)
	X(saved_rows_outlast_a_crash_while_they_are_taken_over)
	X(what_an_earlier_version_has_saved_stays_while_a_group_lacks_its_rows)
           X(a_checkpoint_has_the_rows_that_were_repaired_at_its_slot)
           X(a_flush_that_began_before_a_repair_is_no_checkpoint))
