#include "disk/sqlite/old_store.h"

#include <assert.h>
#include <errno.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/run/crc.h"
#include "disk/run/run.h"
#include "disk/sqlite/sql.h"
#include "disk/sqlite/sql_meta.h"

#define APPLICATION_ID 0x64646273 /* "ddbs" */
#define MMAP_BYTES (1ull << 30)
#define CACHE_KB 128

#define FLAGS_AT 1   /* the byte of an item's header with its flags (ddb-item(5)) */
#define CHECKED 0x80 /* since format 4: a checksum follows the row */
#define CRC_BYTES 4

struct old_store {
	sqlite3 *db;
	char *path;
	bool read_only;
	sqlite3_stmt *get;
	int64_t version;
	unsigned walks;
};

struct old_store_walk {
	struct old_store *store;
	sqlite3_stmt *rows;
	struct buf from, row;
	bool over;
};

static int store_damaged(const struct old_store *s, const char *what)
{
	char *aside = mem_fmt("%s" RUN_DAMAGED_SUFFIX, s->path);

	if (!s->read_only && rename(s->path, aside) != 0)
		log_err("%s: rename: %m", s->path);
	free(aside);
	return run_say_damaged(s->path, what);
}

static int fail_store(const struct old_store *s, const char *what)
{
	int err = sqlite3_system_errno(s->db), code = sqlite3_errcode(s->db);

	if (code == SQLITE_CORRUPT || code == SQLITE_NOTADB)
		return store_damaged(s, what);
	log_err("%s: %s: %s%s%s", s->path, what, sqlite3_errmsg(s->db), err != 0 ? ": " : "",
	        err != 0 ? strerror(err) : "");
	return -1;
}

static sqlite3_stmt *prepare_query(struct old_store *s, const char *text)
{
	sqlite3_stmt *st = NULL;

	if (sqlite3_prepare_v2(s->db, text, -1, &st, NULL) != SQLITE_OK)
		fail_store(s, "the schema");
	return st;
}

static int read_number(struct old_store *s, const char *query, int64_t *out)
{
	sqlite3_stmt *st = prepare_query(s, query);
	int rc = st != NULL ? sqlite3_step(st) : SQLITE_ERROR, r = rc == SQLITE_ROW ? 0 : -1;

	if (r == 0)
		*out = sqlite3_column_int64(st, 0);
	else if (st != NULL)
		r = rc == SQLITE_DONE ? store_damaged(s, query) : fail_store(s, query);
	sqlite3_finalize(st);
	return r;
}

/* --- opening ------------------------------------------------------------------------------------------------------ */

static int open_db(struct old_store *s, enum sql_use use)
{
	int64_t id;

	if (sql_open(s->path, use, &s->db) != SQLITE_OK)
		return fail_store(s, "the header");
	if (sqlite3_exec(s->db, "PRAGMA locking_mode=EXCLUSIVE", NULL, NULL, NULL) != SQLITE_OK)
		return fail_store(s, "the header");
	if (read_number(s, "PRAGMA application_id", &id) != 0 ||
	    read_number(s, "PRAGMA user_version", &s->version) != 0)
		return -1;
	if (id == APPLICATION_ID && s->version >= 1 && s->version <= OLD_STORE_VERSION)
		return 0;
	log_err("%s: not a store that this program knows (application id %lld, format %lld)", s->path, (long long)id,
	        (long long)s->version);
	return -1;
}

int old_store_settle(const char *path)
{
	struct old_store *s = mem_new(sizeof *s);
	char *wal = mem_fmt("%s-wal", path);
	int64_t busy = 0;
	int r = 0;

	s->path = mem_str(path);
	if (access(wal, F_OK) == 0) {
		r = open_db(s, SQL_WRITE);
		if (r == 0)
			r = read_number(s, "PRAGMA wal_checkpoint(TRUNCATE)", &busy);
		if (r == 0 && busy != 0) {
			log_err("%s: another program has it open", path);
			r = -1;
		}
	}
	free(wal);
	old_store_close(s);
	if (r == 0 && file_sync(path) != 0) {
		log_err("%s: sync: %m", path);
		r = -1;
	}
	return r;
}

struct old_store *old_store_open(const char *path, bool read_only)
{
	struct old_store *s = mem_new(sizeof *s);
	char text[128];
	int r;

	s->path = mem_str(path);
	s->read_only = read_only;
	r = open_db(s, SQL_IMMUTABLE);
	sqlite3_snprintf(sizeof text, text, "PRAGMA mmap_size=%llu; PRAGMA cache_size=-%d", MMAP_BYTES, CACHE_KB);
	if (r == 0 && sqlite3_exec(s->db, text, NULL, NULL, NULL) == SQLITE_OK) {
		s->get = prepare_query(s, "SELECT val FROM kv WHERE key = ?1");
		if (s->get != NULL)
			return s;
	}
	old_store_close(s);
	return NULL;
}

void old_store_close(struct old_store *s)
{
	if (s == NULL)
		return;
	assert(s->walks == 0);
	sqlite3_finalize(s->get);
	sqlite3_close(s->db);
	free(s->path);
	free(s);
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

int old_store_meta(struct old_store *s, struct store_meta *out)
{
	sqlite3_stmt *st = prepare_query(
		s,
		s->version < 3
			? "SELECT applied, clock, deleted_clock, hash, rows, bytes, config_slot, config, x'' FROM meta"
			: "SELECT applied, clock, deleted_clock, hash, rows, bytes, config_slot, config, locals FROM "
			  "meta");
	int rc = st != NULL ? sqlite3_step(st) : SQLITE_ERROR, r = 0;

	if (st == NULL)
		return -1;
	if (rc != SQLITE_ROW)
		r = rc == SQLITE_DONE ? store_damaged(s, "meta") : fail_store(s, "meta");
	else if (!sql_meta_column(st, 0, true, out))
		r = store_damaged(s, "meta");
	sqlite3_finalize(st);
	return r;
}

/* Append the row that is stored under key.  False: it is damaged. */
static bool open_row(struct bytes key, struct bytes stored, struct buf *out)
{
	struct bytes row = stored;

	if (stored.n <= FLAGS_AT)
		return false;
	if ((stored.p[FLAGS_AT] & CHECKED) == 0) {
		buf_bytes(out, stored);
		return true;
	}
	if (stored.n <= FLAGS_AT + CRC_BYTES)
		return false;
	row.n -= CRC_BYTES;
	if (load_u32(row.p + row.n) != crc_add(crc_add(0, key), row))
		return false;
	buf_bytes(out, row);
	out->p[out->n - row.n + FLAGS_AT] &= (uint8_t)~CHECKED;
	return true;
}

int old_store_get(struct old_store *s, struct bytes key, struct buf *row)
{
	int rc, r = 0;

	sql_bind(s->get, 1, key);
	rc = sqlite3_step(s->get);
	if (rc == SQLITE_ROW)
		r = open_row(key, sql_column(s->get, 0), row) ? 1 : store_damaged(s, "a row");
	else if (rc != SQLITE_DONE)
		r = fail_store(s, "a page");
	sqlite3_reset(s->get);
	return r;
}

int old_store_locked(struct old_store *s, void (*each)(void *arg, struct bytes key), void *arg)
{
	sqlite3_stmt *st;
	int rc;

	if (s->version < 2)
		return 0;
	st = prepare_query(s, "SELECT key FROM locks ORDER BY key");
	if (st == NULL)
		return -1;
	while ((rc = sqlite3_step(st)) == SQLITE_ROW)
		each(arg, sql_column(st, 0));
	if (rc != SQLITE_DONE)
		fail_store(s, "the table of locks");
	sqlite3_finalize(st);
	return rc == SQLITE_DONE ? 0 : -1;
}

struct old_store_walk *old_store_seek(struct old_store *s, struct bytes from, bool reverse)
{
	struct old_store_walk *w = mem_new(sizeof *w);

	w->store = s;
	w->rows = prepare_query(s, !reverse     ? "SELECT key, val FROM kv WHERE key >= ?1 ORDER BY key"
	                           : from.n > 0 ? "SELECT key, val FROM kv WHERE key <= ?1 ORDER BY key DESC"
	                                        : "SELECT key, val FROM kv ORDER BY key DESC");
	if (w->rows == NULL) {
		free(w);
		return NULL;
	}
	s->walks++;
	buf_bytes(&w->from, from);
	if (!reverse || from.n > 0)
		sql_bind(w->rows, 1, buf_view(&w->from));
	return w;
}

int old_store_next(struct old_store_walk *w, struct bytes *key, struct bytes *row)
{
	int rc = w->over ? SQLITE_DONE : sqlite3_step(w->rows);

	w->over = rc != SQLITE_ROW; /* a finished statement would start again */
	if (rc == SQLITE_DONE)
		return 0;
	if (rc != SQLITE_ROW)
		return fail_store(w->store, "a page");
	*key = sql_column(w->rows, 0);
	buf_clear(&w->row);
	if (!open_row(*key, sql_column(w->rows, 1), &w->row))
		return store_damaged(w->store, "a row");
	*row = buf_view(&w->row);
	return 1;
}

void old_store_end(struct old_store_walk *w)
{
	if (w == NULL)
		return;
	w->store->walks--;
	sqlite3_finalize(w->rows);
	buf_fini(&w->from);
	buf_fini(&w->row);
	free(w);
}
