/* old_store: stores of earlier versions are taken over, whole, and merged into runs in time. */
#include "cmd/ddb-node/disk/sqlite/old_store.h"
#include "cmd/ddb-node/disk/run/run.h"

#include <libdeflate.h>
#include <sqlite3.h>
#include <stdlib.h>

#include "data/key.h"
#include "t/unit/ddb-node/disk/lsm/store_bench.h"

#define KEYS 200

static const struct lsm_options small = { .flush_bytes = 2000, .wake_us = 1000, .open_max = 6 };

static int exec(sqlite3 *db, const char *text)
{
	return sqlite3_exec(db, text, NULL, NULL, NULL);
}

static void put(sqlite3 *db, const char *statement, struct bytes a, struct bytes b)
{
	sqlite3_stmt *s;

	CHECK_INT(sqlite3_prepare_v2(db, statement, -1, &s, NULL), SQLITE_OK);
	sqlite3_bind_blob(s, 1, a.p, (int)a.n, SQLITE_STATIC);
	if (b.n > 0)
		sqlite3_bind_blob(s, 2, b.p, (int)b.n, SQLITE_STATIC);
	CHECK_INT(sqlite3_step(s), SQLITE_DONE);
	sqlite3_finalize(s);
}

/* From version 4 on the second byte of a row says that a checksum of key and row follows. */
static void put_sealed(sqlite3 *db, const struct store_row *r)
{
	struct buf b = { 0 };

	buf_bytes(&b, r->row);
	b.p[1] |= 0x80;
	buf_u32(&b, libdeflate_crc32(libdeflate_crc32(0, r->key.p, r->key.n), b.p, b.n));
	put(db, "INSERT INTO kv VALUES (?1, ?2)", r->key, buf_view(&b));
	buf_fini(&b);
}

/* The -wal is left with everything in it, as by a kill. */
static void make(const struct bench *b, uint64_t group, unsigned generation, int version, const struct store_batch *rows)
{
	char path[512], text[256];
	sqlite3 *db;

	snprintf(path, sizeof path, "%s/%016llx.%08x.db", b->dir, (unsigned long long)group, generation);
	CHECK_INT(sqlite3_open(path, &db), SQLITE_OK);
	snprintf(text, sizeof text, "PRAGMA application_id=0x64646273; PRAGMA user_version=%d; PRAGMA journal_mode=WAL", version);
	CHECK_INT(exec(db, text), SQLITE_OK);
	CHECK_INT(exec(db, "CREATE TABLE kv (key BLOB PRIMARY KEY, val BLOB NOT NULL) WITHOUT ROWID;"
	               "CREATE TABLE meta (applied INTEGER NOT NULL, clock INTEGER NOT NULL, deleted_clock INTEGER NOT NULL,"
	               " hash BLOB NOT NULL, rows INTEGER NOT NULL, bytes INTEGER NOT NULL, config_slot INTEGER NOT NULL, config BLOB NOT NULL)"),
	          SQLITE_OK);
	if (version >= 2)
		CHECK_INT(exec(db, "CREATE TABLE locks (key BLOB PRIMARY KEY) WITHOUT ROWID"), SQLITE_OK);
	if (version >= 3)
		CHECK_INT(exec(db, "ALTER TABLE meta ADD COLUMN locals BLOB NOT NULL DEFAULT x''"), SQLITE_OK);
	for (size_t i = 0; i < rows->n; i++) {
		const struct store_row *r = &rows->rows[i];

		if (version >= 4)
			put_sealed(db, r);
		else
			put(db, "INSERT INTO kv VALUES (?1, ?2)", r->key, r->row);
		if (version >= 2 && store_row_worth(r->key, r->row).locked)
			put(db, "INSERT INTO locks VALUES (?1)", r->key, BYTES_NONE);
	}
	snprintf(text, sizeof text, "INSERT INTO meta (applied, clock, deleted_clock, hash, rows, bytes, config_slot, config) "
	         "VALUES (30, 300, 3, zeroblob(16), %zu, 1000, 1, x'0102')", rows->n);
	CHECK_INT(exec(db, text), SQLITE_OK);
	sqlite3_db_config(db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
	sqlite3_close(db);
}

static struct store_batch *rows_of(unsigned n, const char *value, bool locked)
{
	struct store_batch *t = batch(G, 30);
	char key[16];

	for (unsigned i = 0; i < n; i++) {
		snprintf(key, sizeof key, "k%03u", i);
		if (locked && i == 7)
			put_locked(t, key, value, true);
		else
			put_row(t, key, value);
	}
	return ready(t);
}

static void free_rows(struct store_batch *t)
{
	free(t->rows);
	buf_fini(&t->memory);
	free(t);
}

static void close_store(struct bench *b)
{
	char path[512];

	lsm_close(b->s);
	b->s = NULL;
	file_name(b, "0000000000000000.00000000.db", path, sizeof path);
	CHECK_INT(unlink(path), 0);
}

static void add_lock(void *arg, struct bytes key, struct bytes row)
{
	(void)key, (void)row;
	++*(unsigned *)arg;
}

static unsigned count(struct bench *b, uint64_t group)
{
	struct store_cursor *c = b->store.ops->seek(b->store.ctx, group, BYTES_NONE, BYTES_NONE, false);
	struct bytes key, row;
	unsigned n = 0;

	while (b->store.ops->next(c, &key, &row))
		n++;
	b->store.ops->close(c);
	return n;
}

TEST(stores_of_all_versions_are_taken_over)
{
	struct bench b;
	struct store_meta m;

	start(&b);
	close_store(&b);
	for (int version = 1; version <= OLD_STORE_VERSION; version++) {
		struct store_batch *t = rows_of(KEYS, "old", version > 1);

		make(&b, (uint64_t)version, 5, version, t);
		free_rows(t);
	}
	for (int round = 0; round < 2; round++) {
		CHECK(reopen(&b));
		for (uint64_t g = 1; g <= OLD_STORE_VERSION; g++) {
			unsigned locks = 0;

			CHECK_INT(b.store.ops->meta(b.store.ctx, g, &m), 1);
			CHECK_INT(m.applied, 30);
			CHECK_INT(m.rows, KEYS);
			CHECK_INT(m.config_bytes, 2);
			CHECK_STR(get(&b, g, "k150"), "old");
			CHECK_STR(get(&b, g, "k"), "-");
			CHECK_INT(count(&b, g), KEYS);
			b.store.ops->locks(b.store.ctx, g, add_lock, &locks);
			CHECK_INT(locks, g > 1);
		}
		CHECK_INT(files(&b, ".db"), 1 + OLD_STORE_VERSION);
		CHECK_INT(files(&b, ".db-wal") <= 1, 1);
	}
	stop(&b);
}

TEST(the_higher_generation_counts)
{
	struct store_batch *old = rows_of(3, "old", false), *new = rows_of(2, "new", false);
	struct bench b;

	start(&b);
	close_store(&b);
	make(&b, G, 1, 3, old);
	make(&b, G, 2, 4, new);
	free_rows(old);
	free_rows(new);
	CHECK(reopen(&b));
	CHECK_STR(walk(&b, "", false), "k000=new k001=new");
	CHECK_INT(files(&b, ".db"), 2);
	stop(&b);
}

/* New rows lie over old ones, deletes too, until they weigh enough for a merge that replaces the old store. */
TEST(merging_replaces_them)
{
	struct store_batch *t = rows_of(KEYS, "old", false);
	char large[700] = "";
	struct bench b;

	memset(large, 'v', sizeof large - 1);
	start(&b);
	close_store(&b);
	make(&b, G, 1, 4, t);
	make(&b, 9, 1, 3, t);
	free_rows(t);
	CHECK(reopen_with(&b, &small));
	for (uint64_t slot = 31; slot < 2000 && files(&b, ".db") > 1; slot++) {
		char key[16], other[16];

		snprintf(key, sizeof key, "k%03d", (int)(slot % 100));
		b.applied = 0;
		apply_one(&b, G, slot, key, slot % 2 == 0 ? NULL : "new");
		snprintf(other, sizeof other, "k%03d", 160 + (int)(slot % 40));
		apply_one(&b, G, slot, other, large);
		apply_one(&b, 9, slot, other, large);
		WAIT(&b, b.applied == 3);
		lsm_poll(b.s);
		CHECK_STR(get(&b, G, "k150"), "old");
		CHECK_STR(get(&b, G, key), slot % 2 == 0 ? "-" : "new");
	}
	CHECK_INT(files(&b, ".db"), 1);
	CHECK_INT(count(&b, 9), KEYS);
	CHECK_INT(count(&b, G), meta_of(&b, G).rows);
	CHECK_STR(get(&b, 9, "k000"), "old");
	stop(&b);
}

TEST(they_become_ssts_and_so_do_runs_in_format_1)
{
	struct store_batch *t = rows_of(KEYS, "old", true);
	unsigned locks = 0;
	struct bench b;
	char path[512];

	start(&b);
	close_store(&b);
	make(&b, G, 1, 4, t);
	free_rows(t);
	CHECK(reopen(&b));
	apply_one(&b, G, 31, "k001", NULL);
	apply_one(&b, G, 32, "k002", "new");
	WAIT(&b, b.applied == 2);
	CHECK(reopen(&b));
	file_name(&b, ".run", path, sizeof path);
	CHECK(!run_is_sst(path));
	lsm_sst_allow(b.s);
	lsm_reclaim(b.s, false);
	WAIT(&b, !lsm_is_compacting(b.s) && files(&b, ".db") == 1 && access(path, F_OK) != 0);
	CHECK(reopen(&b));
	CHECK_INT(files(&b, ".run"), 2);
	file_name(&b, ".run", path, sizeof path);
	CHECK(run_is_sst(path));
	CHECK_STR(get(&b, G, "k001"), "-");
	CHECK_STR(get(&b, G, "k002"), "new");
	CHECK_STR(get(&b, G, "k150"), "old");
	CHECK_INT(count(&b, G), meta_of(&b, G).rows);
	b.store.ops->locks(b.store.ctx, G, add_lock, &locks);
	CHECK_INT(locks, 1);
	stop(&b);
}

TEST(a_damaged_one_is_put_aside)
{
	struct store_batch *t = rows_of(KEYS, "old", false);
	struct bench b;
	char path[512];
	FILE *f;

	start(&b);
	close_store(&b);
	make(&b, G, 1, 4, t);
	free_rows(t);
	CHECK(reopen(&b));
	lsm_close(b.s);
	b.s = NULL;
	file_name(&b, "7.00000001.db", path, sizeof path);
	f = fopen(path, "r+");
	fputs("not a database.", f);
	fclose(f);
	close_store(&b);                         /* it is met before there is a manifest */
	CHECK(reopen(&b));
	CHECK_INT(b.store.ops->meta(b.store.ctx, G, &(struct store_meta){ 0 }), 0);
	install(&b, "z", "new", 40);
	WAIT(&b, b.installed == 1);
	CHECK_STR(walk(&b, "", false), "z=new");
	stop(&b);
}

CHECK_MAIN(X(stores_of_all_versions_are_taken_over) X(the_higher_generation_counts) X(merging_replaces_them) X(they_become_ssts_and_so_do_runs_in_format_1) X(a_damaged_one_is_put_aside))
