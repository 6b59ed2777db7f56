/* sql_backup: a manifest comes through any damage to one of its files. */
#include "cmd/ddb-node/disk/run/manifest.h"

#include <fcntl.h>

#include "bad_sector.h"
#include "base/file.h"
#include "base/log.h"
#include "check.h"
#include "home/home.h"

#define GROUPS 40
#define FORMAT_AT 63

static char dir[] = "/tmp/ddb-backup-XXXXXX", path[128], backup[128];
static uint64_t commits;
static bool with_backup = true;

/* Nothing here cuts the power. */
int fsync(int fd)
{
	return fd >= 0 ? 0 : -1;
}

int fdatasync(int fd)
{
	return fsync(fd);
}

static void count_current(void *arg, const struct manifest_group *g)
{
	*(unsigned *)arg += g->meta.applied == commits;
}

/* Opens the manifest, finds the last commit in it, and adds one. */
static bool goes_on(void)
{
	bool fresh, ok;
	struct manifest *m = manifest_open(path, false, &fresh);
	struct manifest_next next;
	unsigned current = 0;

	ok = m != NULL && fresh == (commits == 0);
	if (ok && !fresh)
		ok = manifest_next(m, &next) == 0 && next.run >= commits && next.space == 7 &&
		     manifest_groups(m, count_current, &current) == 0 && current == GROUPS &&
		     (!with_backup || manifest_backup_allow(m) == 0) && manifest_begin(m) == 0;
	commits++;
	for (uint32_t g = 1; ok && g <= GROUPS; g++)
		ok = manifest_put_group(m, &(struct manifest_group){ .group = g, .space = g, .meta.applied = commits }) == 0;
	ok = ok && manifest_put_next(m, &(struct manifest_next){ commits, 7 }) == 0 && manifest_commit(m) == 0;
	manifest_close(m);
	return ok;
}

static void remove_all(void)
{
	home_remove(dir);
}

static void begin(void)
{
	if (path[0] == '\0') {
		assert(mkdtemp(dir) != NULL);
		snprintf(path, sizeof path, "%s/" MANIFEST_FILE, dir);
		snprintf(backup, sizeof backup, "%s/" MANIFEST_BACKUP_FILE, dir);
		atexit(remove_all);
		log_mute(true);
	}
	unlink(path);
	unlink(backup);
	commits = 0;
	CHECK(goes_on() && goes_on());
}

static off_t size_of(const char *file)
{
	struct stat st;

	assert(stat(file, &st) == 0);
	return st.st_size;
}

static void flip_bit(const char *file, off_t bit)
{
	int fd = open(file, O_RDWR);
	uint8_t byte;

	assert(pread(fd, &byte, 1, bit / 8) == 1);
	byte ^= (uint8_t)(1 << bit % 8);
	assert(pwrite(fd, &byte, 1, bit / 8) == 1 && close(fd) == 0);
}

/* The bits of SQLite's header are tried most densely. */
TEST(a_flipped_bit_in_either_file_costs_nothing)
{
	const char *files[] = { path, backup };

	for (int i = 0; i < 2; i++) {
		begin();
		for (off_t bit = 0, bits = 8 * size_of(files[i]); bit < bits; bit += i == 0 && bit < 900 ? 5 / CHECK_ROUNDS(5) : 1499) {
			flip_bit(files[i], bit);
			CHECK_INT(goes_on() && goes_on() ? -1 : bit, -1);
			begin();
		}
	}
}

TEST(so_do_a_bad_sector_and_a_missing_file)
{
	begin();
	for (off_t at = 0; at < size_of(path); at += 4096) {
		bad_sector(path, (uint64_t)at, 4096);
		CHECK(goes_on());
		bad_sector(backup, 0, 4096);
		CHECK(goes_on());
	}
	CHECK(unlink(path) == 0 && goes_on() && unlink(backup) == 0 && goes_on());
}

/* It opens and takes a commit, whatever it holds, or it is put aside. */
static bool blocks_no_start(void)
{
	bool fresh, ok;
	struct manifest *m = manifest_open(path, false, &fresh);
	struct manifest_next next;
	unsigned current = 0;

	ok = m != NULL && manifest_next(m, &next) == 0 && manifest_groups(m, count_current, &current) == 0 &&
	     manifest_begin(m) == 0 && manifest_put_group(m, &(struct manifest_group){ .group = 1, .space = 1 }) == 0 &&
	     manifest_put_next(m, &next) == 0 && manifest_commit(m) == 0;
	manifest_close(m);
	return ok || access(path, F_OK) != 0;
}

TEST(a_flipped_bit_is_no_newer_format)
{
	bool fresh;
	struct manifest *m;

	with_backup = false;
	begin();
	m = manifest_open(path, false, &fresh);
	CHECK(manifest_begin(m) == 0 && manifest_put_run(m, &(struct manifest_run){ .number = 1, .sst = true, .file = path }) == 0 &&
	      manifest_commit(m) == 0);
	manifest_close(m);
	for (int bit = 1; bit < 8; bit++) {
		flip_bit(path, 8 * FORMAT_AT + bit);
		CHECK(goes_on());
	}
	flip_bit(path, 8 * FORMAT_AT);
	CHECK(blocks_no_start());
	with_backup = true;
}

TEST(a_newer_format_is_no_flipped_bit)
{
	with_backup = false;
	for (int format = 10; format <= 15; format++) {
		char *text = sqlite3_mprintf("CREATE TABLE key (place, first, id, sum, wiped); PRAGMA user_version=%d", format);
		struct buf file = { 0 };
		sqlite3 *db;

		begin();
		CHECK(sqlite3_open(path, &db) == SQLITE_OK && sqlite3_exec(db, text, NULL, NULL, NULL) == SQLITE_OK);
		sqlite3_close(db);
		CHECK(!goes_on());
		CHECK(file_read(path, &file) == 0 && file.p[FORMAT_AT] == format);
		buf_fini(&file);
		sqlite3_free(text);
	}
	with_backup = true;
}

TEST(without_a_backup_no_flipped_bit_blocks_the_start)
{
	with_backup = false;
	begin();
	CHECK(access(backup, F_OK) != 0);
	for (off_t bit = 0, bits = 8 * size_of(path); bit < bits; bit += bit < 900 ? 5 / CHECK_ROUNDS(5) : 1499) {
		flip_bit(path, bit);
		CHECK_INT(blocks_no_start() ? -1 : bit, -1);
		begin();
	}
	with_backup = true;
}

TEST(an_outdated_backup_undoes_nothing)
{
	off_t before;

	begin();
	before = size_of(backup);
	CHECK(goes_on() && truncate(backup, before) == 0 && goes_on());
}

TEST(a_backup_does_not_grow_for_ever)
{
	off_t before;

	begin();
	do
		before = size_of(backup);
	while (before < 1 << 20 && goes_on() && size_of(backup) > before);
	CHECK(size_of(backup) < before && unlink(path) == 0 && goes_on());
}

TEST(the_first_format_is_read)
{
	struct buf file = { 0 };
	sqlite3 *db = file_read("t/golden/sql-backup-v1.bin", &file) == 0 ? sql_backup_replay(buf_view(&file)) : NULL;

	CHECK(db != NULL && sqlite3_exec(db, "DELETE FROM t WHERE n = 42", NULL, NULL, NULL) == SQLITE_OK && sqlite3_changes(db) == 1);
	sqlite3_close(db);
	buf_fini(&file);
}

CHECK_MAIN(X(a_flipped_bit_in_either_file_costs_nothing) X(so_do_a_bad_sector_and_a_missing_file) X(an_outdated_backup_undoes_nothing)
           X(a_flipped_bit_is_no_newer_format) X(a_newer_format_is_no_flipped_bit) X(without_a_backup_no_flipped_bit_blocks_the_start)
           X(a_backup_does_not_grow_for_ever) X(the_first_format_is_read))
