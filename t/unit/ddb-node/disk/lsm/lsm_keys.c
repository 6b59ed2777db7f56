/* An encrypted store: what its files show, a change of its key, and what a wrong key or damage does. */
#include "cmd/ddb-node/disk/lsm/lsm_impl.h"

#include <sched.h>
#include <sqlite3.h>
#include <sys/wait.h>

#include "base/file.h"
#include "cmd/ddb-node/disk/run/blob.h"
#include "cmd/ddb-node/disk/run/crc.h"
#include "cmd/ddb-node/disk/sst/sst_part.h"
#include "store_bench.h"

#define ROWS 60
#define CHILD 8
#define MARK "MARKED"

static uint64_t one, two; /* ids of keys */

static uint64_t add_key(uint8_t fill)
{
	uint8_t key[CIPHER_KEY_BYTES];

	memset(key, fill, sizeof key);
	return keyring_add(key);
}

static void hold_both_keys(void)
{
	one = add_key(1);
	two = add_key(2);
}

static bool restart(struct bench *b, uint64_t key)
{
	if (!reopen_with(b, &(struct lsm_options){ .flush_bytes = 8000, .large_bytes = 500, .key = key }))
		return false;
	lsm_blob_allow(b->s);
	return true;
}

static void begin(struct bench *b, uint64_t key)
{
	file_stop_syncing(); /* t/crash tests the syncs */
	hold_both_keys();
	start(b);
	CHECK(restart(b, key));
}

static void shut(struct bench *b)
{
	lsm_close(b->s);
	b->s = NULL;
}

static const char *key_of(unsigned i)
{
	static char text[32];

	snprintf(text, sizeof text, MARK "-key-%03u", i);
	return text;
}

/* Every other row is large. */
static const char *value_for(unsigned i)
{
	static char text[1000];

	snprintf(text, sizeof text, "%u " MARK "-value%*s", i + 1, i % 2 == 0 ? 900 : 0, "");
	return text;
}

static void put(struct bench *b, uint64_t group, unsigned i)
{
	unsigned applied = b->applied;

	apply_one(b, group, meta_of(b, group).applied + 1, key_of(i), value_for(i));
	WAIT(b, b->applied > applied);
}

/* Rows in runs and blob files, a locked key, and two groups that share a space. */
static void fill(struct bench *b)
{
	struct store_batch *t;
	unsigned applied;

	for (unsigned i = 0; i < ROWS; i++)
		put(b, G, i);
	applied = b->applied;
	t = batch(G, ROWS + 1);
	put_locked(t, MARK "-a-locked-key", "", false);
	t->split = BYTES_LIT(MARK "-key-030");
	t->child = CHILD;
	t->child_meta = t->meta;
	apply(b, t);
	WAIT(b, b->applied > applied);
	WAIT(b, b->s->view->nfrozen == 0);
}

static void check_rows(struct bench *b)
{
	struct store_meta m = meta_of(b, G);
	unsigned wrong = 0;

	for (unsigned i = 0; i < ROWS; i++)
		wrong += strtoul(get(b, i < 30 ? G : CHILD, key_of(i)), NULL, 10) != i + 1;
	CHECK_INT(wrong, 0);
	CHECK_STR(get(b, G, key_of(30)), "-");
	CHECK(m.hash.b[0] == ROWS + 1 && m.hash.b[sizeof m.hash.b - 1] == ROWS + 1);
}

static int run_shell(const struct bench *b, const char *command)
{
	char *text = mem_fmt("cd %s && %s", b->dir, command);
	int status = system(text);

	free(text);
	return status;
}

/* The hash of a group is 16 times its slot, 61. */
static bool shows_items(const struct bench *b)
{
	return run_shell(b, "grep -rqa -e " MARK " -e ================ .") == 0;
}

/* A count that was begun after this call. */
static struct key_tally count(struct bench *b)
{
	struct key_tally t = { 0 };

	WAIT(b, !b->s->keys.counting && b->s->keys.changes == 0);
	b->s->keys.count_at = 0;
	lsm_tally_keys(b->s, &t);
	key_tally_fini(&t);
	WAIT(b, !b->s->keys.counting);
	b->s->keys.count_at = UINT64_MAX;
	CHECK(lsm_tally_keys(b->s, &t));
	return t;
}

/* Which keys the files have, once the store has nothing left to do: "-" for none, "1" and "2". */
static const char *settle(struct bench *b, bool disk_full)
{
	static char text[4];
	struct key_tally t;

	WAIT(b, b->s->keys.changes == 0 && b->s->view->nfrozen == 0 && !lsm_is_compacting(b->s));
	lsm_reclaim(b->s, disk_full);
	WAIT(b, !lsm_is_compacting(b->s));
	t = count(b);
	snprintf(text, sizeof text, "%s%s%s", key_tally_has(&t, KEYRING_NONE) ? "-" : "",
	         key_tally_has(&t, one) ? "1" : "", key_tally_has(&t, two) ? "2" : "");
	key_tally_fini(&t);
	return text;
}

static void fingerprint(const struct bench *b, char out[80])
{
	char *command = mem_fmt("cd %s && find . -type f -size +0 ! -name '*-shm' | sort | xargs sha256sum | sha256sum",
	                        b->dir);
	FILE *p = popen(command, "r");

	CHECK(p != NULL && fgets(out, 80, p) != NULL && pclose(p) == 0);
	free(command);
}

/* --- encrypting --------------------------------------------------------------------------------------------------- */

TEST(no_file_of_an_encrypted_store_shows_a_key_a_value_or_a_hash)
{
	struct bench b;

	begin(&b, add_key(1));
	fill(&b);
	CHECK(files(&b, BLOB_SUFFIX) > 0);
	CHECK(!shows_items(&b));
	CHECK(restart(&b, one));
	check_rows(&b);
	CHECK_STR(settle(&b, false), "1");
	stop(&b);
}

TEST(a_store_is_encrypted_while_it_is_open)
{
	struct key_tally t = { 0 };
	struct bench b;

	begin(&b, KEYRING_NONE);
	fill(&b);
	CHECK_STR(settle(&b, false), "-");
	CHECK(shows_items(&b));
	lsm_set_key(b.s, one);
	CHECK(!lsm_tally_keys(b.s, &t));
	CHECK_STR(settle(&b, false), "1");
	CHECK(!shows_items(&b));
	check_rows(&b);
	stop(&b);
}

TEST(after_a_rotation_the_old_key_is_not_needed)
{
	struct bench b;

	begin(&b, add_key(1));
	fill(&b);
	CHECK(restart(&b, two));
	CHECK_STR(settle(&b, false), "2");
	shut(&b);
	keyring_clear();
	add_key(2);
	CHECK(restart(&b, two));
	check_rows(&b);
	stop(&b);
}

TEST(a_rotation_can_be_taken_back_halfway)
{
	struct bench b;

	begin(&b, add_key(1));
	fill(&b);
	CHECK_STR(settle(&b, false), "1");
	lsm_set_key(b.s, two);
	WAIT(&b, b.s->keys.changes == 0);
	lsm_reclaim(b.s, false);
	lsm_reclaim(b.s, true); /* so only the first purge runs */
	CHECK_STR(settle(&b, true), "12");
	lsm_set_key(b.s, one);
	CHECK_STR(settle(&b, false), "1");
	check_rows(&b);
	stop(&b);
}

TEST(a_store_without_a_key_in_its_options_stays_encrypted)
{
	struct bench b;

	begin(&b, add_key(1));
	CHECK(restart(&b, KEYRING_NONE));
	fill(&b);
	CHECK(!shows_items(&b));
	stop(&b);
}

TEST(a_full_disk_only_pauses_the_rewrite)
{
	struct bench b;

	begin(&b, add_key(1));
	fill(&b);
	CHECK_STR(settle(&b, true), "1");
	lsm_set_key(b.s, two);
	CHECK_STR(settle(&b, true), "12");
	check_rows(&b);
	CHECK_STR(settle(&b, false), "2");
	stop(&b);
}

TEST(a_key_counts_as_long_as_a_cursor_keeps_its_files)
{
	struct store_cursor *c;
	struct store_meta m;
	struct bench b;

	begin(&b, add_key(1));
	fill(&b);
	c = b.store.ops->snapshot(b.store.ctx, G, &m);
	lsm_set_key(b.s, two);
	CHECK_STR(settle(&b, false), "12");
	b.store.ops->close(c);
	CHECK_STR(settle(&b, false), "2");
	stop(&b);
}

TEST(a_key_counts_as_long_as_a_snapshot_that_is_being_received_has_it)
{
	struct store_batch *t = batch(H, 0);
	struct bench b;

	begin(&b, add_key(1));
	b.store.ops->install_begin(b.store.ctx, H);
	put_row(t, key_of(1), value_for(1));
	b.store.ops->install_rows(b.store.ctx, ready(t));
	lsm_set_key(b.s, two);
	CHECK_STR(settle(&b, false), "12");
	b.store.ops->install_end(b.store.ctx, H, &(struct store_meta){ .applied = 5 });
	WAIT(&b, b.installed == 1);
	CHECK_STR(settle(&b, false), "2");
	CHECK_INT(strtoul(get(&b, H, key_of(1)), NULL, 10), 2);
	stop(&b);
}

/* --- what is no damage -------------------------------------------------------------------------------------------- */

TEST(a_missing_key_is_refused_and_changes_no_byte)
{
	char before[80], after[80];
	struct bench b;

	begin(&b, add_key(1));
	fill(&b);
	CHECK(restart(&b, two)); /* the manifest has one key, and the runs the other */
	shut(&b);
	fingerprint(&b, before);
	for (uint8_t held = 1; held <= 3; held++) {
		keyring_clear();
		CHECK(!restart(&b, add_key(held)));
		fingerprint(&b, after);
		CHECK_STR(after, before);
	}
	hold_both_keys();
	CHECK(restart(&b, two));
	check_rows(&b);
	stop(&b);
}

/* The exit status of a process that opens the store and gets this row. */
static int status_of_get(struct bench *b, unsigned i)
{
	int status;
	pid_t pid;

	shut(b);
	fflush(NULL);
	pid = fork();
	if (pid == 0) {
		bool right = restart(b, one) && strtoul(get(b, G, key_of(i)), NULL, 10) == i + 1;

		await_salvage(b);
		_exit(right ? 0 : 1);
	}
	CHECK_INT(waitpid(pid, &status, 0), pid);
	return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

/* Changes a bit of the first block of the only run, and perhaps gives the block its checksum again. */
static void alter_block(struct bench *b, bool mend_checksum)
{
	const size_t at = SST_MAGIC_BYTES + SST_PART_STAMP_BYTES;
	struct buf file = { 0 };
	uint8_t place[16], *part;
	char path[512];

	file_name(b, ".run", path, sizeof path);
	CHECK_INT(file_read(path, &file), 0);
	part = file.p + at;
	part[SST_PART_HEAD_BYTES] ^= 1;
	store_u64(place, strtoull(strrchr(path, '/') + 1, NULL, 16));
	store_u64(place + 8, at);
	if (mend_checksum)
		store_u32(part, crc_add(crc_add(0, (struct bytes){ place, sizeof place }),
		                        (struct bytes){ part + 4, sst_part_length(part) - 4 }));
	CHECK_INT(file_replace(path, buf_view(&file), 0), 0);
	buf_fini(&file);
}

TEST(a_wrong_tag_under_a_sound_checksum_ends_the_process_and_changes_no_byte)
{
	char before[80], after[80];
	struct bench b;

	begin(&b, add_key(1));
	put(&b, G, 1);
	CHECK_INT(status_of_get(&b, 1), 0);
	alter_block(&b, true);
	fingerprint(&b, before);
	CHECK_INT(status_of_get(&b, 1), 9);
	CHECK_INT(files(&b, ".damaged"), 0);
	fingerprint(&b, after);
	CHECK_STR(after, before);
	stop(&b);
}

/* --- damage ------------------------------------------------------------------------------------------------------- */

TEST(damage_is_salvaged_under_the_key_that_the_remains_keep_in_use)
{
	struct lsm_options one_run = { .large_bytes = 1 << 20 };
	struct bench b;

	begin(&b, add_key(1));
	CHECK(reopen_with(&b, &one_run));
	for (unsigned i = 0; i < ROWS; i++)
		put(&b, G, i);
	shut(&b);
	alter_block(&b, false);
	CHECK(restart(&b, one));
	CHECK_STR(get(&b, G, key_of(0)), "?");
	await_salvage(&b);
	CHECK(restart(&b, two));
	CHECK_INT(files(&b, ".run.damaged"), 1);
	CHECK_STR(get(&b, G, key_of(0)), "?");
	CHECK_INT(strtoul(get(&b, G, key_of(ROWS - 1)), NULL, 10), ROWS);
	CHECK(!shows_items(&b));
	CHECK_STR(settle(&b, false), "12");
	b.store.ops->drop(b.store.ctx, G);
	CHECK_STR(settle(&b, false), "2");
	stop(&b);
}

TEST(a_manifest_that_has_lost_a_share_is_damaged)
{
	struct bench b;
	char path[512];
	sqlite3 *db;

	begin(&b, add_key(1));
	fill(&b);
	shut(&b);
	file_name(&b, MANIFEST_FILE, path, sizeof path);
	CHECK_INT(sqlite3_open(path, &db), SQLITE_OK);
	CHECK_INT(sqlite3_exec(db, "DELETE FROM share WHERE id = 7", NULL, NULL, NULL), SQLITE_OK);
	sqlite3_close(db);
	CHECK(restart(&b, one));
	CHECK_INT(meta_of(&b, G).applied, 0);
	stop(&b);
}

/* --- the format --------------------------------------------------------------------------------------------------- */

/* Salts are random, so the golden store is only read.  Its manifest has the key of twos, its other files that of ones. */
TEST(the_golden_store_opens)
{
	char *archive = realpath("t/golden/store-v9.tar.xz", NULL), *command = mem_fmt("rm * && tar -xf %s", archive);
	struct bench b;

	begin(&b, add_key(1));
	if (getenv("MAKE_GOLDEN") != NULL) {
		fill(&b);
		CHECK(restart(&b, two));
		shut(&b);
		run_shell(&b, "tar --owner=0 --group=0 -cJf $MAKE_GOLDEN *");
	}
	shut(&b);
	CHECK_INT(run_shell(&b, command), 0);
	CHECK(restart(&b, two));
	check_rows(&b);
	stop(&b);
	free(command);
	free(archive);
}

CHECK_MAIN(X(no_file_of_an_encrypted_store_shows_a_key_a_value_or_a_hash) X(a_store_is_encrypted_while_it_is_open)
                   X(after_a_rotation_the_old_key_is_not_needed) X(a_rotation_can_be_taken_back_halfway) X(
			   a_store_without_a_key_in_its_options_stays_encrypted) X(a_full_disk_only_pauses_the_rewrite)
                           X(a_key_counts_as_long_as_a_cursor_keeps_its_files)
                                   X(a_key_counts_as_long_as_a_snapshot_that_is_being_received_has_it) X(
					   a_missing_key_is_refused_and_changes_no_byte)
                                           X(a_wrong_tag_under_a_sound_checksum_ends_the_process_and_changes_no_byte)
                                                   X(damage_is_salvaged_under_the_key_that_the_remains_keep_in_use)
                                                           X(a_manifest_that_has_lost_a_share_is_damaged)
                                                                   X(the_golden_store_opens))
