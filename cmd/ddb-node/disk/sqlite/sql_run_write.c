#include <errno.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "disk/run/run_format.h"
#include "disk/run/run_sums.h"
#include "disk/sqlite/sql.h"
#include "disk/sqlite/sql_run.h"
#include "store/block.h"
#include "store/store.h"

#define PAGE_BYTES 65536u
#define PAGE_BYTES_SMALL 4096u
#define LARGE_ROW_BYTES 16384u
#define LARGE_ROW_PAGES 6u
#define SMALL_RUN_BYTES (1u << 20)

#define CACHE_KB 2048 /* with less, pages are written again and again before they are full */

struct sql_run_writer {
	sqlite3 *db;
	char *path;
	uint64_t number;
	sqlite3_stmt *put_block, *put_place;
	uint64_t blocks, rows;
	struct buf block, first; /* the one under construction, and its first key */
	struct buf locked, heads;
	uint64_t *hashes;      /* of all keys */
	uint64_t *collections; /* of the partition keys that the second filter has */
	size_t ncollections, cap_collections;
	uint32_t *worths; /* of all rows, as in the table */
	size_t cap;
};

static int fail_write(const struct sql_run_writer *w, const char *what)
{
	errno = sqlite3_errcode(w->db) == SQLITE_FULL ? ENOSPC : sqlite3_system_errno(w->db);
	log_err("%s: %s: %s%s%s", w->path, what, sqlite3_errmsg(w->db), errno != 0 ? ": " : "",
	        errno != 0 ? strerror(errno) : "");
	return -1;
}

static int exec(struct sql_run_writer *w, const char *text)
{
	return sqlite3_exec(w->db, text, NULL, NULL, NULL) == SQLITE_OK ? 0 : fail_write(w, "write");
}

static sqlite3_stmt *prepare_write(struct sql_run_writer *w, const char *text)
{
	sqlite3_stmt *s = NULL;

	if (sqlite3_prepare_v3(w->db, text, -1, SQLITE_PREPARE_PERSISTENT, &s, NULL) != SQLITE_OK)
		fail_write(w, "write");
	return s;
}

static int step(struct sql_run_writer *w, sqlite3_stmt *s)
{
	int rc = sqlite3_step(s);

	sqlite3_reset(s);
	return rc == SQLITE_DONE ? 0 : fail_write(w, "write");
}

/*
 * Several blocks fill a large page well, but a row that takes most of a page wastes the rest.  With smaller pages such
 * a row goes to overflow pages, and only the last of those is partly empty.  SQLite writes each page separately, so
 * pages are no smaller than needed.  Small runs get the smallest pages, because each of their six tables takes at least
 * one.
 */
static unsigned page_bytes(uint64_t bytes, size_t row_bytes)
{
	unsigned page = PAGE_BYTES;

	if (bytes < SMALL_RUN_BYTES)
		return PAGE_BYTES_SMALL;
	while (row_bytes > LARGE_ROW_BYTES && page > PAGE_BYTES_SMALL && page * LARGE_ROW_PAGES > row_bytes)
		page /= 2;
	return page;
}

struct sql_run_writer *sql_run_create(const char *path, uint64_t number, uint64_t bytes, size_t row_bytes)
{
	struct sql_run_writer *w = mem_new(sizeof *w);
	char text[256];

	w->path = mem_str(path);
	w->number = number;
	sqlite3_snprintf(sizeof text, text,
	                 "PRAGMA journal_mode=OFF; PRAGMA synchronous=OFF; PRAGMA locking_mode=EXCLUSIVE;"
	                 "PRAGMA page_size=%d; PRAGMA application_id=%d; PRAGMA user_version=%d; PRAGMA cache_size=-%d",
	                 (int)page_bytes(bytes, row_bytes), RUN_APPLICATION_ID, RUN_VERSION, CACHE_KB);
	if (sql_open(path, SQL_CREATE, &w->db) != SQLITE_OK) {
		fail_write(w, "create");
	} else if (exec(w, text) == 0 &&
	           exec(w, "BEGIN;"
	                   "CREATE TABLE block (number INTEGER PRIMARY KEY, data BLOB NOT NULL);"
	                   "CREATE TABLE place (first BLOB PRIMARY KEY, number INTEGER NOT NULL) WITHOUT ROWID;"
	                   "CREATE TABLE fence (keys BLOB NOT NULL);"
	                   "CREATE TABLE worth (slots BLOB NOT NULL);"
	                   "CREATE TABLE collection (filter BLOB NOT NULL, sum INTEGER NOT NULL);"
	                   "CREATE TABLE summary (blocks INTEGER NOT NULL, filter BLOB NOT NULL, locked BLOB NOT NULL,"
	                   " sum INTEGER NOT NULL);") == 0) {
		w->put_block = prepare_write(w, "INSERT INTO block VALUES (?1, ?2)");
		w->put_place = prepare_write(w, "INSERT INTO place VALUES (?1, ?2)");
		if (w->put_block != NULL && w->put_place != NULL)
			return w;
	}
	sql_run_abort(w);
	return NULL;
}

void sql_run_abort(struct sql_run_writer *w)
{
	if (w == NULL)
		return;
	sqlite3_finalize(w->put_block);
	sqlite3_finalize(w->put_place);
	sqlite3_close(w->db);
	buf_fini(&w->block);
	buf_fini(&w->first);
	buf_fini(&w->locked);
	buf_fini(&w->heads);
	free(w->hashes);
	free(w->collections);
	free(w->worths);
	free(w->path);
	free(w);
}

/* until: the first key of the next block; nothing: this is the last one. */
static int end_block(struct sql_run_writer *w, struct bytes until)
{
	block_seal(&w->block, w->number, ++w->blocks, until);
	sqlite3_bind_int64(w->put_block, 1, (int64_t)w->blocks);
	sql_bind(w->put_block, 2, buf_view(&w->block));
	/* The first block is indexed under the empty key, so that every key maps to a block. */
	sql_bind(w->put_place, 1, w->blocks > 1 ? buf_view(&w->first) : BYTES_NONE);
	sqlite3_bind_int64(w->put_place, 2, (int64_t)w->blocks);
	return step(w, w->put_block) == 0 ? step(w, w->put_place) : -1;
}

static void begin_block(struct sql_run_writer *w, struct bytes key)
{
	uint8_t head[RUN_HEAD_BYTES];

	store_be64(head, bytes_head(key));
	if (w->blocks < RUN_HEADS_MAX)
		buf_put(&w->heads, head, sizeof head);
	block_begin(&w->block);
	buf_set(&w->first, key);
}

void sql_run_add_collection(struct sql_run_writer *w, uint64_t hash)
{
	MEM_GROW(w->collections, w->ncollections, w->cap_collections, 256);
	w->collections[w->ncollections++] = hash;
}

int sql_run_add(struct sql_run_writer *w, const struct sst_write_row *r)
{
	if (w->rows > 0 && w->block.n + r->key.n + r->row.n > (r->in_order ? BLOCK_BYTES_IN_ORDER : BLOCK_BYTES)) {
		if (end_block(w, r->key) != 0)
			return -1;
		begin_block(w, r->key);
	} else if (w->rows == 0) {
		begin_block(w, r->key);
	}
	block_add(&w->block, r->key, r->row);
	if (w->rows == w->cap) {
		w->cap = w->cap > 0 ? 2 * w->cap : 1024;
		w->hashes = mem_resize(w->hashes, w->cap * sizeof *w->hashes);
		w->worths = mem_resize(w->worths, w->cap * sizeof *w->worths);
	}
	w->worths[w->rows] = r->size;
	w->hashes[w->rows++] = r->hash;
	if (r->locked)
		buf_lenbytes(&w->locked, r->key);
	return 0;
}

static void filter_add(uint8_t *bits, uint64_t nbits, uint64_t h)
{
	uint64_t d = h >> 17 | 1;

	for (int i = 0; i < RUN_FILTER_PROBES; i++, h += d)
		bits[h % nbits / 8] |= (uint8_t)(1u << (h % nbits % 8));
}

static int put_blob(struct sql_run_writer *w, const char *insert, struct bytes blob)
{
	sqlite3_stmt *s = prepare_write(w, insert);
	int r;

	if (s == NULL)
		return -1;
	sql_bind(s, 1, blob);
	r = step(w, s);
	sqlite3_finalize(s);
	return r;
}

static int put_heads(struct sql_run_writer *w)
{
	return w->blocks <= RUN_HEADS_MAX ? put_blob(w, "INSERT INTO fence VALUES (?1)", buf_view(&w->heads)) : 0;
}

static int put_worths(struct sql_run_writer *w)
{
	uint64_t slots = run_worth_slots(w->rows), at;
	struct bytes all = { NULL, w->rows <= RUN_WORTH_ROWS_MAX ? (size_t)slots * RUN_WORTH_BYTES : 0 };
	uint8_t *slot = mem_new(all.n);
	int r;

	for (uint64_t i = 0; i < w->rows && all.n > 0; i++) {
		at = run_worth_slot(w->hashes[i], slots);
		while (load_u32(slot + at * RUN_WORTH_BYTES) != 0)
			at = (at + 1) % slots;
		store_u32(slot + at * RUN_WORTH_BYTES, run_worth_tag(w->hashes[i]));
		store_u32(slot + at * RUN_WORTH_BYTES + 4, w->worths[i]);
	}
	all.p = slot;
	r = put_blob(w, "INSERT INTO worth VALUES (?1)", all);
	free(slot);
	return r;
}

/* To be freed. */
static struct bytes filter_of(const uint64_t *hashes, uint64_t n)
{
	struct bytes filter = { NULL, (size_t)(n * RUN_FILTER_BITS / 8 + 8) };
	uint8_t *bits = mem_new(filter.n);

	for (uint64_t i = 0; i < n; i++)
		filter_add(bits, filter.n * 8, hashes[i]);
	filter.p = bits;
	return filter;
}

static int put_collections(struct sql_run_writer *w)
{
	struct bytes filter = filter_of(w->collections, w->ncollections);
	sqlite3_stmt *s = prepare_write(w, "INSERT INTO collection VALUES (?1, ?2)");
	int r = -1;

	if (s != NULL) {
		sql_bind(s, 1, filter);
		sqlite3_bind_int64(s, 2, run_collections_sum(w->number, filter));
		r = step(w, s);
		sqlite3_finalize(s);
	}
	free((void *)filter.p);
	return r;
}

static int put_summary(struct sql_run_writer *w)
{
	struct bytes filter = filter_of(w->hashes, w->rows);
	sqlite3_stmt *s = prepare_write(w, "INSERT INTO summary VALUES (?1, ?2, ?3, ?4)");
	int r = -1;

	if (s != NULL) {
		sqlite3_bind_int64(s, 1, (int64_t)w->blocks);
		sql_bind(s, 2, filter);
		sql_bind(s, 3, buf_view(&w->locked));
		sqlite3_bind_int64(s, 4, run_summary_sum(w->number, w->blocks, filter, buf_view(&w->locked)));
		r = step(w, s);
		sqlite3_finalize(s);
	}
	free((void *)filter.p);
	return r;
}

int sql_run_finish(struct sql_run_writer *w)
{
	int r;

	if (w->rows == 0)
		begin_block(w, BYTES_NONE);
	r = end_block(w, BYTES_NONE) == 0 && put_heads(w) == 0 && put_worths(w) == 0 && put_collections(w) == 0 &&
	                    put_summary(w) == 0
	            ? exec(w, "COMMIT")
	            : -1;
	if (r == 0 && run_sums_put(w->db, w->number) != SQLITE_OK)
		r = fail_write(w, "checksums");
	sql_run_abort(w);
	return r;
}
