/* sql_heads: gets need no index while the fences are sound, and give the same answers when they are missing or wrong. */
#include <sqlite3.h>
#include <stdlib.h>
#include <unistd.h>

#include "check.h"
#include "cmd/ddb-node/disk/run/run.h"

#define KEYS 2000u                               /* those with an even number are in the run */
#define KEY_BYTES 24                             /* shorter keys are those of system rows */

/* alike: so many keys in a row have the same fence. */
static struct bytes key_of(unsigned i, unsigned alike, uint8_t out[KEY_BYTES])
{
	store_be64(out, 0x510000000u + i / alike);
	store_be64(out + 8, 0);
	store_be64(out + 16, i);
	return (struct bytes){ out, KEY_BYTES };
}

static void write_run(const char *path, unsigned alike, const char *then)
{
	uint8_t key[KEY_BYTES], row[500] = { 0 };
	struct run_writer *w = run_create(path, 9, KEYS * sizeof row, sizeof row);
	sqlite3 *db;

	for (unsigned i = 0; i < KEYS; i += 2) {
		store_u32(row, i);
		CHECK_INT(run_add(w, key_of(i, alike, key), (struct bytes){ row, sizeof row }), 0);
	}
	CHECK_INT(run_finish(w), 0);
	CHECK_INT(sqlite3_open(path, &db), SQLITE_OK);
	CHECK_INT(sqlite3_exec(db, then, NULL, NULL, NULL), SQLITE_OK);
	sqlite3_close(db);
}

static unsigned wrong_answers(unsigned alike, const char *change)
{
	char path[] = "/tmp/ddb-run-XXXXXX";
	uint8_t room[KEY_BYTES];
	uint64_t passes = run_hash(key_of(0, alike, room));      /* the filter, so that absent keys are looked for, too */
	struct buf row = { 0 };
	unsigned wrong = 0;
	struct run *r;

	close(mkstemp(path));
	write_run(path, alike, change);
	r = run_open(path, 9, true);
	for (unsigned i = 0; i < KEYS; i++) {
		int found = run_get(r, key_of(i, alike, room), passes, &row);

		wrong += found != (i % 2 == 0) || (found == 1 && load_u32(row.p) != i);
		buf_clear(&row);
	}
	buf_fini(&row);
	run_close(r);
	unlink(path);
	return wrong;
}

TEST(fences_alone_find_keys_that_begin_differently)
{
	CHECK_INT(wrong_answers(1, "DELETE FROM place"), 0);
}

TEST(keys_that_begin_alike_are_found)
{
	CHECK_INT(wrong_answers(5, ""), 0);
	CHECK_INT(wrong_answers(100, ""), 0);
}

TEST(a_run_without_fences_is_read)
{
	CHECK_INT(wrong_answers(1, "DROP TABLE fence"), 0);
	CHECK_INT(wrong_answers(1, "DELETE FROM fence"), 0);
}

TEST(wrong_fences_hide_no_row)
{
	CHECK_INT(wrong_answers(1, "UPDATE fence SET keys = zeroblob(length(keys))"), 0);
	CHECK_INT(wrong_answers(1, "UPDATE fence SET keys = substr(keys, 9)"), 0);
	CHECK_INT(wrong_answers(1, "UPDATE fence SET keys = CAST(zeroblob(8) || keys AS BLOB)"), 0);
}

CHECK_MAIN(X(fences_alone_find_keys_that_begin_differently) X(keys_that_begin_alike_are_found) X(a_run_without_fences_is_read)
	X(wrong_fences_hide_no_row))
