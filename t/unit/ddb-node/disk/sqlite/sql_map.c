/* sql_map: it finds every block that SQLite has kept in one page, and stays within the file whatever that holds. */
#include "cmd/ddb-node/disk/sqlite/sql_map.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/prng.h"
#include "check.h"
#include "cmd/ddb-node/disk/run/run.h"
#include "cmd/ddb-node/disk/sqlite/sql.h"
#include "seed.h"

#define SMALL_PAGES 0 /* as the expected size of the run */
#define LARGE_PAGES (32u << 20)
#define ROW_BYTES_MAX 5000

/* Each row is large enough to have a block of its own. */
static void write_run(char *path, uint64_t expected, unsigned rows, size_t row_bytes)
{
	uint8_t key[24] = { 0 }, row[ROW_BYTES_MAX] = { 0 };
	struct run_writer *w;

	close(mkstemp(path));
	w = run_create(path, 9, expected, row_bytes);
	for (unsigned i = 0; i < rows; i++) {
		store_be64(key, 0x510000000u + i);
		CHECK_INT(run_add(w, (struct bytes){ key, sizeof key }, (struct bytes){ row, row_bytes }), 0);
	}
	CHECK_INT(run_finish(w), 0);
}

/* How many blocks the map finds.  They must be those that SQLite reads. */
static unsigned found_blocks(uint64_t expected, unsigned blocks, size_t row_bytes)
{
	char path[] = "/tmp/ddb-run-XXXXXX";
	unsigned found = 0;
	struct sql_map *m;
	sqlite3_stmt *s;
	sqlite3 *db;

	write_run(path, expected, blocks, row_bytes);
	m = sql_map_open(path, blocks);
	CHECK_INT(sql_open(path, SQL_IMMUTABLE, &db), SQLITE_OK);
	CHECK_INT(sqlite3_prepare_v2(db, "SELECT number, data FROM block ORDER BY number * 7919 % 1009", -1, &s, NULL),
	          SQLITE_OK);
	while (sqlite3_step(s) == SQLITE_ROW) {
		struct bytes block = sql_map_block(m, (uint64_t)sqlite3_column_int64(s, 0));

		CHECK(block.n == 0 || bytes_eq(block, sql_column(s, 1)));
		found += block.n > 0;
	}
	CHECK_INT(sql_map_block(m, 0).n, 0);
	CHECK_INT(sql_map_block(m, blocks + 1).n, 0);
	sqlite3_finalize(s);
	sqlite3_close(db);
	sql_map_close(m);
	unlink(path);
	return found;
}

TEST(blocks_are_found_in_trees_of_one_to_three_levels)
{
	CHECK_INT(found_blocks(LARGE_PAGES, 5, 3000), 5);
	CHECK_INT(found_blocks(LARGE_PAGES, 300, 3000), 300);
	CHECK_INT(found_blocks(SMALL_PAGES, 1000, 3000), 1000);
}

TEST(a_block_that_overflows_its_page_is_left_to_sqlite)
{
	CHECK_INT(found_blocks(SMALL_PAGES, 3, ROW_BYTES_MAX), 0);
	for (size_t row_bytes = 3990; row_bytes < 4030; row_bytes++)
		found_blocks(SMALL_PAGES, 2, row_bytes);
}

TEST(a_missing_file_has_no_blocks)
{
	struct sql_map *m = sql_map_open("/nonexistent", 1);

	CHECK_INT(sql_map_block(m, 1).n, 0);
	sql_map_close(m);
}

/* The heads of pages and their first cell pointers are changed at random, and the file shrinks. */
TEST(a_damaged_file_gives_no_bytes_beyond_its_end)
{
	enum { BLOCKS = 20, PAGE = 4096, ROUNDS = 3000 };
	char path[] = "/tmp/ddb-run-XXXXXX";
	uint64_t seed = seed_get(), dice = prng_seed(seed);
	int fd;
	off_t size;

	write_run(path, SMALL_PAGES, BLOCKS, 3000);
	fd = open(path, O_RDWR);
	size = lseek(fd, 0, SEEK_END);
	for (int round = 0; round < ROUNDS; round++) {
		uint8_t byte = (uint8_t)prng_below(&dice, round % 2 == 0 ? 256 : 16);
		uint64_t page = prng_below(&dice, (uint64_t)size / PAGE);
		struct sql_map *m;

		CHECK_INT(pwrite(fd, &byte, 1, (off_t)(page * PAGE + prng_below(&dice, 20))), 1);
		CHECK_INT(ftruncate(fd, size -= 16), 0);
		m = sql_map_open(path, BLOCKS);
		for (uint64_t number = 1; number <= BLOCKS; number++) {
			struct bytes block = sql_map_block(m, number);

			CHECK(block.n < (size_t)size);
			bytes_fnv(BYTES_FNV, block); /* a page beyond the file would raise a signal */
		}
		sql_map_close(m);
	}
	if (check_failures > 0)
		printf("# SEED=%llu\n", (unsigned long long)seed);
	close(fd);
	unlink(path);
}

CHECK_MAIN(X(blocks_are_found_in_trees_of_one_to_three_levels) X(a_block_that_overflows_its_page_is_left_to_sqlite)
           X(a_missing_file_has_no_blocks) X(a_damaged_file_gives_no_bytes_beyond_its_end))
