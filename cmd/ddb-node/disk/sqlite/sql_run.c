#include "disk/sqlite/sql_run.h"

#include <errno.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>

#include "base/fault.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/run/blob.h"
#include "disk/run/run_format.h"
#include "disk/sqlite/old_store.h"
#include "disk/sqlite/sql.h"
#include "disk/sqlite/sql_heads.h"
#include "disk/sqlite/sql_map.h"
#include "store/block.h"

#define MMAP_BYTES (1ull << 30)
#define CACHE_KB 64
#define SPARES_MAX 4
/* One transaction lasts as long as the run is open, because each new one would copy the first page. */
#define STAY "BEGIN; SELECT 1 FROM sqlite_schema"

struct sql_run {
	char *path;
	bool read_only;
	uint64_t number;
	struct old_store *old; /* NULL: a run */
	uint32_t space;        /* of old */

	sqlite3 *db;
	sqlite3_stmt *find;
	sqlite3_stmt *spare[SPARES_MAX]; /* prepared statements of finished walks */
	unsigned spares;
	uint64_t blocks;
	struct bytes filter, locked; /* owned */
	struct bytes collections;    /* owned; the Bloom filter of partition keys; n = 0: the run has none */
	sqlite3_blob *worths;        /* opened on first use */
	struct sql_heads *heads;     /* opened on first use */
	struct sql_map *map;         /* NULL if read_only */
};

struct sql_run_walk {
	struct sql_run *run;
	bool reverse;
	struct buf from; /* the walk skips the rows before it (reverse: after it) */
	struct old_store_walk *old;
	struct buf key; /* of old, with its space */

	sqlite3_stmt *read;     /* positioned at the current block */
	uint64_t next;          /* number of the next block; 0: none */
	struct buf block;       /* a copy, because a mapped page may fail while the caller has a row */
	struct block_walk rows; /* of the current block */
};

/* --- errors ------------------------------------------------------------------------------------------------------- */

static int damaged(const struct sql_run *r, const char *what)
{
	return run_say_damaged(r->path, what);
}

static int fail_read(const struct sql_run *r, const char *what)
{
	int err = r->db != NULL ? sqlite3_system_errno(r->db) : 0,
	    code = r->db != NULL ? sqlite3_errcode(r->db) : SQLITE_NOMEM;

	/* Our statements are valid, so SQLITE_ERROR means a damaged schema. */
	if (code == SQLITE_CORRUPT || code == SQLITE_NOTADB || code == SQLITE_ERROR)
		return damaged(r, what);
	log_err("%s: %s: %s%s%s", r->path, what, sqlite3_errstr(code), err != 0 ? ": " : "",
	        err != 0 ? strerror(err) : "");
	return -1;
}

static int fail_fault(const struct sql_run *r, const char *what, int err)
{
	log_err("%s: %s: %s", r->path, what, strerror(err));
	return -1;
}

/* --- opening ------------------------------------------------------------------------------------------------------ */

static sqlite3_stmt *prepare(const struct sql_run *r, const char *text)
{
	sqlite3_stmt *s = NULL;

	if (sqlite3_prepare_v3(r->db, text, -1, SQLITE_PREPARE_PERSISTENT, &s, NULL) != SQLITE_OK)
		fail_read(r, "the schema");
	return s;
}

static int load_summary(struct sql_run *r)
{
	sqlite3_stmt *s = prepare(r, "SELECT blocks, filter, locked, sum FROM summary");
	int rc = s != NULL ? sqlite3_step(s) : SQLITE_ERROR, ok = -1;

	if (rc == SQLITE_ROW) {
		r->blocks = (uint64_t)sqlite3_column_int64(s, 0);
		r->filter = bytes_copy(sql_column(s, 1));
		r->locked = bytes_copy(sql_column(s, 2));
		ok = run_summary_sum(r->number, r->blocks, r->filter, r->locked) ==
		                             (uint32_t)sqlite3_column_int64(s, 3) &&
		                     r->filter.n > 0
		             ? 0
		             : damaged(r, "the summary");
	} else if (s != NULL) {
		ok = rc == SQLITE_DONE ? damaged(r, "the summary") : fail_read(r, "the summary");
	}
	sqlite3_finalize(s);
	return ok;
}

/* Runs of earlier versions lack this table. */
static int load_collections(struct sql_run *r)
{
	sqlite3_stmt *s;
	int rc, ok = -1;

	if (sqlite3_table_column_metadata(r->db, NULL, "collection", NULL, NULL, NULL, NULL, NULL, NULL) != SQLITE_OK)
		return 0;
	s = prepare(r, "SELECT filter, sum FROM collection");
	rc = s != NULL ? sqlite3_step(s) : SQLITE_ERROR;
	if (rc == SQLITE_ROW) {
		r->collections = bytes_copy(sql_column(s, 0));
		ok = run_collections_sum(r->number, r->collections) == (uint32_t)sqlite3_column_int64(s, 1) &&
		                     r->collections.n > 0
		             ? 0
		             : damaged(r, "the filter of partition keys");
	} else if (s != NULL) {
		ok = rc == SQLITE_DONE ? damaged(r, "the filter of partition keys")
		                       : fail_read(r, "the filter of partition keys");
	}
	sqlite3_finalize(s);
	return ok;
}

static int set_up_reader(struct sql_run *r)
{
	int rc = sql_open(r->path, SQL_IMMUTABLE, &r->db);
	char text[128];

	/* Without mmap, a disk error fails a read instead of raising SIGBUS. */
	sqlite3_snprintf(sizeof text, text, "PRAGMA mmap_size=%llu; PRAGMA cache_size=-%d",
	                 r->read_only ? 0 : MMAP_BYTES, CACHE_KB);
	if (rc != SQLITE_OK || sqlite3_exec(r->db, text, NULL, NULL, NULL) != SQLITE_OK ||
	    sqlite3_exec(r->db, STAY, NULL, NULL, NULL) != SQLITE_OK)
		return fail_read(r, "the header");
	r->find = prepare(r, "SELECT number, data FROM block WHERE number = "
	                     "(SELECT number FROM place WHERE first <= ?1 ORDER BY first DESC LIMIT 1)");
	if (r->find == NULL || load_summary(r) != 0)
		return -1;
	r->map = r->read_only ? NULL : sql_map_open(r->path, r->blocks);
	return load_collections(r);
}

struct sql_run *sql_run_open(const char *path, uint64_t number, bool read_only)
{
	struct sql_run *r = mem_new(sizeof *r);
	int err = fault_hit("store.open");

	r->path = mem_str(path);
	r->read_only = read_only;
	r->number = number;
	if ((err != 0 ? fail_fault(r, "open", err) : set_up_reader(r)) == 0)
		return r;
	sql_run_close(r);
	return NULL;
}

struct sql_run *sql_run_open_old(const char *path, uint32_t space)
{
	struct sql_run *r = mem_new(sizeof *r);

	r->path = mem_str(path);
	r->space = space;
	r->old = old_store_open(path, true);
	if (r->old != NULL)
		return r;
	sql_run_close(r);
	return NULL;
}

void sql_run_close(struct sql_run *r)
{
	if (r == NULL)
		return;
	for (unsigned i = 0; i < r->spares; i++)
		sqlite3_finalize(r->spare[i]);
	sqlite3_finalize(r->find);
	sqlite3_blob_close(r->worths);
	sql_heads_close(r->heads);
	sql_map_close(r->map);
	sqlite3_close(r->db);
	old_store_close(r->old);
	free((void *)r->filter.p);
	free((void *)r->locked.p);
	free((void *)r->collections.p);
	free(r->path);
	free(r);
}

/* --- getting ------------------------------------------------------------------------------------------------------ */

/*
 * A damaged index may lead to the wrong block, and the key would seem absent.  So the block itself must confirm that
 * its range includes key.
 */
static bool belongs(struct bytes key, const struct block *b, uint64_t number)
{
	struct bytes rest = b->rows, first, row;

	if (b->until.n > 0 && bytes_cmp(key, b->until) >= 0)
		return false;
	return number == 1 || (block_next(&rest, &first, &row) && bytes_cmp(first, key) <= 0);
}

/* The block in which key lies, if it is anywhere. */
static int find_block(struct sql_run *r, struct bytes key, uint64_t *number, struct block *out)
{
	int rc;

	sql_bind(r->find, 1, key);
	rc = sqlite3_step(r->find);
	if (rc != SQLITE_ROW)
		return rc == SQLITE_DONE ? damaged(r, "the index") : fail_read(r, "the index");
	*number = (uint64_t)sqlite3_column_int64(r->find, 0);
	if (!block_open(sql_column(r->find, 1), r->number, *number, out))
		return damaged(r, "a block");
	return belongs(key, out, *number) ? 0 : damaged(r, "the index");
}

static bool open_mapped(struct sql_run *r, uint64_t number, struct block *out)
{
	return block_open(sql_map_block(r->map, number), r->number, number, out);
}

/* As find_block, but faster; out may point into room.  False: use find_block. */
static bool find_by_heads(struct sql_run *r, struct bytes key, uint8_t room[SQL_HEADS_BLOCK_BYTES_MAX],
                          struct block *out)
{
	uint64_t number;

	if (r->heads == NULL)
		r->heads = sql_heads_open(r->db, r->blocks);
	number = sql_heads_find(r->heads, key);
	if (number == 0)
		return false;
	if (!open_mapped(r, number, out) && !block_open(sql_heads_read(r->heads, number, room), r->number, number, out))
		return false;
	return belongs(key, out, number);
}

void sql_run_prefetch(const struct sql_run *r, uint64_t hash)
{
	if (r->old == NULL)
		run_filter_prefetch(r->filter, hash);
}

bool sql_run_may_have_key(const struct sql_run *r, uint64_t hash)
{
	return r->old != NULL || run_filter_has(r->filter, hash);
}

int sql_run_get(struct sql_run *r, struct bytes key, uint64_t hash, struct buf *row)
{
	int err = fault_hit("store.read"), c = -1, found;
	uint8_t room[SQL_HEADS_BLOCK_BYTES_MAX];
	struct bytes k, v;
	struct block b;
	uint64_t number;

	if (err != 0)
		return fail_fault(r, "read", err);
	if (r->old != NULL)
		return run_space(key) == r->space ? old_store_get(r->old, run_short_key(key), row) : 0;
	if (!run_filter_has(r->filter, hash))
		return 0;
	found = find_by_heads(r, key, room, &b) ? 0 : find_block(r, key, &number, &b);
	while (found == 0 && c < 0 && block_next(&b.rows, &k, &v))
		c = bytes_cmp(k, key);
	if (found == 0 && c == 0) {
		buf_bytes(row, v);
		found = 1;
	}
	sqlite3_reset(r->find);
	return found;
}

static int read_worth(struct sql_run *r, struct bytes key, uint64_t hash, struct store_worth *out)
{
	struct buf row = { 0 };
	int found = sql_run_get(r, key, hash, &row);

	if (found > 0)
		*out = blob_row_worth(run_short_key(key), buf_view(&row));
	buf_fini(&row);
	return found;
}

/* Slots that are likely to be looked at are read together. */
#define SLOTS 6

int sql_run_worth(struct sql_run *r, struct bytes key, uint64_t hash, struct store_worth *out)
{
	uint64_t slots, at;
	uint8_t slot[SLOTS * RUN_WORTH_BYTES];

	if (r->old == NULL && !run_filter_has(r->filter, hash))
		return 0;
	if (r->old == NULL && r->worths == NULL &&
	    sqlite3_blob_open(r->db, "main", "worth", "slots", 1, 0, &r->worths) != SQLITE_OK)
		return fail_read(r, "the table of sizes");
	slots = r->old == NULL ? (uint64_t)sqlite3_blob_bytes(r->worths) / RUN_WORTH_BYTES : 0;
	if (slots == 0)
		return read_worth(r, key, hash, out);
	at = run_worth_slot(hash, slots);
	for (uint64_t seen = 0; seen < slots;) {
		uint64_t n = slots - at < SLOTS ? slots - at : SLOTS;

		if (sqlite3_blob_read(r->worths, slot, (int)(n * RUN_WORTH_BYTES), (int)(at * RUN_WORTH_BYTES)) !=
		    SQLITE_OK)
			return fail_read(r, "the table of sizes");
		for (uint64_t i = 0; i < n; i++) {
			uint32_t tag = load_u32(slot + i * RUN_WORTH_BYTES),
				 worth = load_u32(slot + i * RUN_WORTH_BYTES + 4);

			if (tag == 0)
				return 0;
			if (tag != run_worth_tag(hash))
				continue;
			out->rows = worth > 0;
			out->bytes = worth > 0 ? worth - 1 : 0;
			return 1;
		}
		seen += n;
		at = (at + n) % slots;
	}
	return 0;
}

bool sql_run_may_have(const struct sql_run *r, const struct run_collection *c)
{
	return r->collections.n == 0 || run_filter_has(r->collections, c->hash) || run_filter_has(r->filter, c->item);
}

/* --- walking ------------------------------------------------------------------------------------------------------ */

/* b is the block with the number w->next. */
static void enter_block(struct sql_run_walk *w, const struct block *b)
{
	buf_set(&w->block, b->rows);
	block_walk_begin(&w->rows, buf_view(&w->block), buf_view(&w->from), w->reverse);
	if (w->reverse)
		w->next--;
	else
		w->next = w->next < w->run->blocks ? w->next + 1 : 0;
}

struct sql_run_walk *sql_run_seek(struct sql_run *r, struct bytes from, bool reverse)
{
	struct sql_run_walk *w = mem_new(sizeof *w);
	struct block b;
	int found = 0;

	w->run = r;
	w->reverse = reverse;
	buf_bytes(&w->from, from);
	if (r->old != NULL) {
		uint32_t space = from.n > 0 ? run_space(from) : r->space;
		bool beyond = reverse ? space < r->space : space > r->space;

		/* A key of another space sorts before or after all rows of this file. */
		w->old = beyond ? NULL
		                : old_store_seek(r->old, space == r->space ? run_short_key(from) : BYTES_NONE, reverse);
		found = beyond || w->old != NULL ? 0 : -1;
	} else {
		w->read = r->spares > 0 ? r->spare[--r->spares]
		                        : prepare(r, "SELECT data FROM block WHERE number = ?1");
		w->next = reverse ? r->blocks : 1;
		if (w->read != NULL && from.n > 0) {
			found = find_block(r, from, &w->next, &b);
			if (found == 0)
				enter_block(w, &b);
			sqlite3_reset(r->find);
		}
		if (w->read == NULL)
			found = -1;
	}
	if (found == 0)
		return w;
	sql_run_end(w);
	return NULL;
}

static int select_block(struct sql_run_walk *w, struct block *out)
{
	struct sql_run *r = w->run;
	int rc;

	sqlite3_reset(w->read);
	sqlite3_bind_int64(w->read, 1, (int64_t)w->next);
	rc = sqlite3_step(w->read);
	if (rc != SQLITE_ROW)
		return rc == SQLITE_DONE ? damaged(r, "the table of blocks") : fail_read(r, "the table of blocks");
	return block_open(sql_column(w->read, 0), r->number, w->next, out) ? 0 : damaged(r, "a block");
}

static int next_block(struct sql_run_walk *w)
{
	struct sql_run *r = w->run;
	struct block b;

	if (!open_mapped(r, w->next, &b) && select_block(w, &b) != 0)
		return -1;
	enter_block(w, &b);
	return 0;
}

static int next_old(struct sql_run_walk *w, struct bytes *key, struct bytes *row)
{
	struct bytes k;
	int r = w->old != NULL ? old_store_next(w->old, &k, row) : 0;

	if (r <= 0)
		return r;
	run_key(&w->key, w->run->space, k);
	*key = buf_view(&w->key);
	return 1;
}

int sql_run_next(struct sql_run_walk *w, struct bytes *key, struct bytes *row)
{
	int err = fault_hit("store.read");

	if (err != 0)
		return fail_fault(w->run, "read", err);
	if (w->run->old != NULL)
		return next_old(w, key, row);
	while (!block_walk_next(&w->rows, &w->from, key, row)) {
		if (w->next == 0)
			return 0;
		if (next_block(w) != 0)
			return -1;
	}
	return 1;
}

void sql_run_end(struct sql_run_walk *w)
{
	struct sql_run *r = w != NULL ? w->run : NULL;

	if (w == NULL)
		return;
	if (w->read != NULL)
		sqlite3_reset(w->read);
	if (w->read != NULL && r->spares < SPARES_MAX)
		r->spare[r->spares++] = w->read;
	else
		sqlite3_finalize(w->read);
	old_store_end(w->old);
	buf_fini(&w->from);
	buf_fini(&w->key);
	buf_fini(&w->block);
	free(w->rows.back);
	free(w);
}

/* --- locks -------------------------------------------------------------------------------------------------------- */

struct with_space {
	uint32_t space;
	void (*each)(void *arg, struct bytes key);
	void *arg;
	struct buf key;
};

static void add_space(void *arg, struct bytes key)
{
	struct with_space *a = arg;

	run_key(&a->key, a->space, key);
	a->each(a->arg, buf_view(&a->key));
}

int sql_run_locked(struct sql_run *r, void (*each)(void *arg, struct bytes key), void *arg)
{
	struct cur c = cur_of(r->locked);

	if (r->old != NULL) {
		struct with_space a = { .space = r->space, .each = each, .arg = arg };
		int rc = old_store_locked(r->old, add_space, &a);

		buf_fini(&a.key);
		return rc;
	}
	while (!c.bad && !cur_done(&c))
		each(arg, cur_lenbytes(&c));
	return 0;
}

/* --- checking ----------------------------------------------------------------------------------------------------- */

int sql_run_check(struct sql_run *r, void (*each)(void *arg, struct bytes from, struct bytes until), void *arg)
{
	struct sql_run_walk *w = sql_run_seek(r, BYTES_NONE, false);
	struct buf from = { 0 };
	bool damaged = false;
	struct bytes key, row;
	int rc = w != NULL ? 0 : -1;

	while (r->old != NULL && rc == 0 && (rc = sql_run_next(w, &key, &row)) > 0)
		rc = 0;
	for (uint64_t number = 1; r->old == NULL && rc == 0 && number <= r->blocks; number++) {
		struct block b;

		sqlite3_reset(w->read);
		sqlite3_bind_int64(w->read, 1, (int64_t)number);
		if (sqlite3_step(w->read) != SQLITE_ROW) {
			rc = fail_read(r, "the table of blocks");
		} else if (!block_open(sql_column(w->read, 0), r->number, number, &b)) {
			damaged = true; /* up to the first key of the next good one */
		} else {
			struct bytes rows = b.rows;

			if (damaged && block_next(&rows, &key, &row))
				each(arg, buf_view(&from), key);
			damaged = false;
			buf_set(&from, b.until);
		}
	}
	if (rc == 0 && damaged)
		each(arg, buf_view(&from), BYTES_NONE);
	sql_run_end(w);
	buf_fini(&from);
	return rc;
}
