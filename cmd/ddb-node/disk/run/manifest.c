#include "disk/run/manifest.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/fault.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "crypto/sealed_value.h"
#include "disk/run/crc.h"
#include "disk/run/manifest_impl.h"
#include "disk/sector.h"
#include "disk/sqlite/sql.h"
#include "disk/sqlite/sql_meta.h"

#define APPLICATION_ID 0x64646273 /* "ddbs", as of the stores of earlier formats */
#define BLOBS_COLUMN 10
#define HASH_COLUMN 6
#define HAS_SHARE 0x73686172u /* from MANIFEST_FORMAT_SST on, XORed into the checksum of a group that has a share */

enum run_format { RUN_SQL = 0, RUN_OLD_STORE = 1, RUN_SST = 2 }; /* the column old_format */

enum statement {
	NEXT_PUT,
	RUNS,
	RUN_PUT,
	RUN_PUT_BLOBS,
	RUN_REMOVE,
	GROUPS,
	GROUP_PUT,
	GROUP_REMOVE,
	SHARE,
	SHARE_PUT,
	SHARE_REMOVE,
	BEGIN,
	COMMIT,
	STATEMENTS,
};

static const char *const statement_texts[STATEMENTS] = {
	[NEXT_PUT] = "UPDATE next SET run = ?1, space = ?2",
	[RUNS] = "SELECT * FROM run",
	[RUN_PUT] = "INSERT OR REPLACE INTO run VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10)",
	[RUN_PUT_BLOBS] = "INSERT OR REPLACE INTO run VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11)",
	[RUN_REMOVE] = "DELETE FROM run WHERE number = ?1",
	[GROUPS] = ("SELECT id, space, sum, applied, clock, deleted_clock, hash, rows, bytes, config_slot, config, "
	            "locals FROM replica"),
	[GROUP_PUT] = "INSERT OR REPLACE INTO replica VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12)",
	[GROUP_REMOVE] = "DELETE FROM replica WHERE id = ?1",
	[SHARE] = "SELECT own, counted, low, high, sum FROM share WHERE id = ?1",
	[SHARE_PUT] = "INSERT OR REPLACE INTO share VALUES (?1, ?2, ?3, ?4, ?5, ?6)",
	[SHARE_REMOVE] = "DELETE FROM share WHERE id = ?1",
	[BEGIN] = "BEGIN IMMEDIATE",
	[COMMIT] = "COMMIT",
};

static_assert(STATEMENTS <= MANIFEST_STATEMENTS_MAX, "room for all of them");

static void set_held(struct manifest *m, bool held)
{
	static const char *const names[] = { MANIFEST_FILE, MANIFEST_FILE "-wal" };
	char *dir = file_dir_of(m->path);

	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		if (m->held[i] != NULL)
			held_drop(dir, names[i]);
		m->held[i] = held ? held_add(-1, dir, names[i], HELD_STATE) : NULL;
	}
	free(dir);
}

int manifest_damaged(struct manifest *m)
{
	char *wal, *aside;

	if (m->read_only) {
		log_err("%s: the manifest is damaged, or this file is not part of a store", m->path);
		return -1;
	}
	if (m->verified && sql_backup_exists(m->backup)) {
		log_err("%s: the manifest is damaged; the node will rebuild it from its backup at the next start",
		        m->path);
		return -1;
	}
	log_err("%s: the manifest is damaged, and no intact backup of it exists; moving the file aside, and fetching "
	        "the rows from other replicas",
	        m->path);
	set_held(m, false);
	wal = mem_fmt("%s-wal", m->path);
	aside = mem_fmt("%s.damaged", m->path);
	if (sql_backup_remove(m->backup) == 0 && rename(m->path, aside) == 0)
		unlink(wal);
	else
		log_err("%s: rename: %m", m->path);
	free(wal);
	free(aside);
	return -1;
}

/* SQLite only reads a file whose header has a write version that it does not know. */
static bool has_bad_write_version(const struct manifest *m)
{
	enum { WRITE_VERSION_AT = 18, WRITE_VERSION_WAL = 2 };
	sqlite3_file *f = NULL;
	uint8_t version;

	return sqlite3_file_control(m->db, "main", SQLITE_FCNTL_FILE_POINTER, &f) == SQLITE_OK && f->pMethods != NULL &&
	       f->pMethods->xRead(f, &version, 1, WRITE_VERSION_AT) == SQLITE_OK && version > WRITE_VERSION_WAL;
}

/* SQLite reports some failed reads as corruption, and others as I/O errors. */
static bool is_damage(const struct manifest *m, int code)
{
	/* Our statements are valid, so SQLITE_ERROR means a damaged schema. */
	bool corrupt = code == SQLITE_CORRUPT || code == SQLITE_NOTADB || code == SQLITE_ERROR;
	enum sector_verdict v;
	char *wal;

	if (code == SQLITE_READONLY)
		return has_bad_write_version(m);
	if (!corrupt && code != SQLITE_IOERR && code != SQLITE_CANTOPEN)
		return false;
	v = sector_judge(m->path, 0, SECTOR_WHOLE_FILE);
	wal = mem_fmt("%s-wal", m->path);
	if (v == SECTOR_READABLE && access(wal, F_OK) == 0)
		v = sector_judge(wal, 0, SECTOR_WHOLE_FILE);
	free(wal);
	return v == SECTOR_BAD || (v == SECTOR_READABLE && corrupt);
}

int manifest_fail(struct manifest *m, const char *what)
{
	int code = sqlite3_errcode(m->db), err = code == SQLITE_FULL ? ENOSPC : sqlite3_system_errno(m->db);

	if (is_damage(m, code))
		return manifest_damaged(m);
	log_err("%s: %s: %s%s%s", m->path, what, sqlite3_errmsg(m->db), err != 0 ? ": " : "",
	        err != 0 ? strerror(err) : "");
	return -1;
}

static bool is_backed_up(const struct manifest *m)
{
	return m->backup != NULL && sql_backup_exists(m->backup) && !sqlite3_get_autocommit(m->db);
}

int manifest_save_backup(struct manifest *m)
{
	for (size_t i = 0; i < ARRAY_LEN(m->held); i++)
		held_check(m->held[i]);
	if (m->backup == NULL || (!m->backup_allowed && !sql_backup_exists(m->backup)))
		return 0;
	return sql_backup_save(m->backup, m->db);
}

int manifest_backup_allow(struct manifest *m)
{
	m->backup_allowed = true;
	return manifest_save_backup(m);
}

int manifest_exec(struct manifest *m, const char *text)
{
	if (is_backed_up(m))
		sql_backup_note(m->backup, text);
	return sqlite3_exec(m->db, text, NULL, NULL, NULL) == SQLITE_OK ? 0 : manifest_fail(m, "open");
}

static int query_number(struct manifest *m, const char *query, int64_t *out)
{
	sqlite3_stmt *s = NULL;
	int r = -1;

	if (sqlite3_prepare_v2(m->db, query, -1, &s, NULL) == SQLITE_OK && sqlite3_step(s) == SQLITE_ROW) {
		*out = sqlite3_column_int64(s, 0);
		r = 0;
	} else {
		manifest_fail(m, query);
	}
	sqlite3_finalize(s);
	return r;
}

static int write_header(struct manifest *m)
{
	char text[128];

	sqlite3_snprintf(sizeof text, text, "PRAGMA application_id=%d; PRAGMA user_version=%d", APPLICATION_ID,
	                 (int)m->format);
	return manifest_exec(m, text);
}

static int create(struct manifest *m)
{
	return manifest_exec(
		       m,
		       "BEGIN IMMEDIATE;"
		       "CREATE TABLE next (run INTEGER NOT NULL, space INTEGER NOT NULL);"
		       "INSERT INTO next VALUES (1, 1);"
		       "CREATE TABLE run (number INTEGER PRIMARY KEY, age INTEGER NOT NULL, bytes INTEGER NOT NULL, "
		       "locked INTEGER NOT NULL,"
		       " level INTEGER NOT NULL, old_format INTEGER NOT NULL, file TEXT NOT NULL, low BLOB NOT NULL, "
		       "high BLOB NOT NULL,"
		       " sum INTEGER NOT NULL);"
		       "CREATE TABLE replica (id INTEGER PRIMARY KEY, space INTEGER NOT NULL, sum INTEGER NOT NULL, "
		       "applied INTEGER NOT NULL,"
		       " clock INTEGER NOT NULL, deleted_clock INTEGER NOT NULL, hash BLOB NOT NULL, rows INTEGER NOT "
		       "NULL,"
		       " bytes INTEGER NOT NULL, config_slot INTEGER NOT NULL, config BLOB NOT NULL, locals BLOB NOT "
		       "NULL);") != 0
	               ? -1
	               : write_header(m);
}

static bool is_one_bit_from(int64_t found, uint32_t right)
{
	return __builtin_popcount((uint32_t)found ^ right) == 1;
}

static bool has_columns(const struct manifest *m, const char *query)
{
	return sqlite3_exec(m->db, query, NULL, NULL, NULL) == SQLITE_OK;
}

/* SQLite's header has no checksum.  Returns the format that fits the tables, if `found` differs from it in one bit. */
static int64_t unflipped_format(const struct manifest *m, int64_t found)
{
	enum manifest_format right = MANIFEST_FORMAT_FIRST;

	if (has_columns(m, "SELECT id FROM key LIMIT 0"))
		right = MANIFEST_FORMAT_KEYS;
	else if (has_columns(m, "SELECT blobs FROM run LIMIT 0"))
		right = is_one_bit_from(found, MANIFEST_FORMAT_SST) ? MANIFEST_FORMAT_SST : MANIFEST_FORMAT_BLOBS;
	else if (has_columns(m, "SELECT id FROM share LIMIT 0"))
		right = MANIFEST_FORMAT_SHARED;
	if (right == MANIFEST_FORMAT_KEYS && found > right) /* a newer format has all our tables, too */
		return found;
	/* A known format that lacks its tables may have a damaged schema. */
	return is_one_bit_from(found, right) && (found < right || found > MANIFEST_FORMAT_KEYS) ? right : found;
}

static int set_up(struct manifest *m, bool *fresh)
{
	int64_t id, found, version;

	if (query_number(m, "PRAGMA application_id", &id) != 0 || query_number(m, "PRAGMA user_version", &found) != 0)
		return -1;
	*fresh = id == 0 && found == 0;
	m->verified = *fresh;
	m->format = MANIFEST_FORMAT_FIRST;
	if (*fresh)
		return create(m);
	if (id != APPLICATION_ID && !is_one_bit_from(id, APPLICATION_ID)) {
		log_err("%s: not a store of ddb (application id %lld)", m->path, (long long)id);
		return -1;
	}
	version = unflipped_format(m, found);
	if (version < MANIFEST_FORMAT_FIRST || version > MANIFEST_FORMAT_KEYS) {
		log_err("%s: written by a newer ddb in store format %lld; this program reads up to %d", m->path,
		        (long long)version, MANIFEST_FORMAT_KEYS);
		return -1;
	}
	m->format = (enum manifest_format)version;
	if ((id != APPLICATION_ID || version != found) && !m->read_only) {
		log_warn("%s is damaged: its header has a flipped bit, which was corrected", m->path);
		m->mended = true;
		if (write_header(m) != 0)
			return -1;
	}
	return m->format >= MANIFEST_FORMAT_KEYS ? manifest_keys_load(m) : 0;
}

static int open_database(struct manifest *m)
{
	if (!m->read_only && (m->backup = sql_backup_open(m->path, "SELECT run FROM next")) == NULL)
		return -1;
	m->mended = !m->read_only && sql_backup_has_mended(m->backup);
	if (sql_open(m->path, m->verified ? SQL_WRITE : SQL_CREATE, &m->db) != SQLITE_OK)
		return manifest_fail(m, "open");
	return manifest_exec(m, "PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL; PRAGMA locking_mode=EXCLUSIVE");
}

static void close_database(struct manifest *m)
{
	for (int i = 0; i < STATEMENTS; i++)
		sqlite3_finalize(m->statement[i]);
	memset(m->statement, 0, sizeof m->statement);
	set_held(m, false);
	sqlite3_close(m->db);
	m->db = NULL;
	sql_backup_close(m->backup);
}

struct manifest *manifest_open(const char *path, bool read_only, bool *fresh)
{
	struct manifest *m = mem_new(sizeof *m);

	m->path = mem_str(path);
	m->read_only = read_only;
	if (open_database(m) == 0 && set_up(m, fresh) == 0)
		return m;
	manifest_close(m);
	return NULL;
}

void manifest_close(struct manifest *m)
{
	if (m == NULL)
		return;
	close_database(m);
	free(m->keys.v);
	free(m->path);
	free(m);
}

/* The empty transaction takes the lock again, and replaces a damaged backup. */
int manifest_examine(struct manifest *m)
{
	m->mended = false;
	if (!sql_backup_exists(m->backup))
		return 0;
	held_check_all();
	close_database(m);
	if (open_database(m) != 0 || manifest_begin(m) != 0 || manifest_commit(m) != 0)
		return -1;
	set_held(m, true);
	return 0;
}

bool manifest_was_mended(const struct manifest *m)
{
	return m->mended;
}

/* Ready to bind; NULL after saying why. */
static sqlite3_stmt *prepared(struct manifest *m, enum statement which)
{
	if (m->statement[which] == NULL &&
	    sqlite3_prepare_v3(m->db, statement_texts[which], -1, SQLITE_PREPARE_PERSISTENT, &m->statement[which],
	                       NULL) != SQLITE_OK)
		manifest_fail(m, "prepare");
	return m->statement[which];
}

static int run_once(struct manifest *m, sqlite3_stmt *s)
{
	int rc = sqlite3_step(s);

	if (rc != SQLITE_DONE) {
		manifest_fail(m, "write");
	} else if (is_backed_up(m) && s != m->statement[BEGIN]) {
		char *text = sqlite3_expanded_sql(s);

		if (text != NULL)
			sql_backup_note(m->backup, text);
		else if (sql_backup_remove(m->backup) != 0)
			rc = SQLITE_NOMEM;
		sqlite3_free(text);
	}
	sqlite3_reset(s);
	return rc == SQLITE_DONE ? 0 : -1;
}

static bool has_shares(const struct manifest *m)
{
	return m->format >= MANIFEST_FORMAT_SHARED;
}

static bool has_blobs(const struct manifest *m)
{
	return m->format >= MANIFEST_FORMAT_BLOBS;
}

/* --- sealed columns: a row's checksum covers them as they are stored ---------------------------------------------- */

static bool is_encrypted(const struct manifest *m)
{
	return m->keys.n > 0;
}

static struct sealed_value_place run_place(uint64_t number)
{
	return (struct sealed_value_place){ "manifest run", number };
}

static struct sealed_value_place share_place(uint64_t group)
{
	return (struct sealed_value_place){ "manifest share", group };
}

static struct sealed_value_place hash_place(uint64_t group)
{
	return (struct sealed_value_place){ "manifest hash", group };
}

/* Turns two keys into their columns.  If m is encrypted, *low has both and points into room, and *high is empty. */
static void seal_bounds(const struct manifest *m, struct sealed_value_place place, struct bytes *low,
                        struct bytes *high, struct buf *room)
{
	struct buf both = { 0 };

	if (!is_encrypted(m))
		return;
	buf_lenbytes(&both, *low);
	buf_bytes(&both, *high);
	sealed_value_put(room, file_keys_newest(&m->keys), place, buf_view(&both));
	*low = buf_view(room);
	*high = BYTES_NONE;
	buf_fini(&both);
}

/* The reverse. */
static bool open_bounds(const struct manifest *m, struct sealed_value_place place, struct bytes *low,
                        struct bytes *high, struct buf *room)
{
	struct cur c;

	if (!is_encrypted(m))
		return true;
	buf_set(room, *low);
	if (!sealed_value_open(m->path, place, buf_view(room), room->p))
		return false;
	c = cur_of((struct bytes){ room->p, room->n - SEALED_VALUE_OVERHEAD });
	*low = cur_lenbytes(&c);
	*high = cur_rest(&c);
	return true;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

int manifest_next(struct manifest *m, struct manifest_next *out)
{
	int64_t run, space;

	if (query_number(m, "SELECT run FROM next", &run) != 0 ||
	    query_number(m, "SELECT space FROM next", &space) != 0)
		return -1;
	*out = (struct manifest_next){ (uint64_t)run, (uint32_t)space };
	return 0;
}

static uint32_t run_sum(const struct manifest_run *run, struct bytes blobs)
{
	uint8_t fixed[48];
	uint32_t sum;

	store_u64(fixed, run->number);
	store_u64(fixed + 8, run->age);
	store_u64(fixed + 16, run->bytes);
	store_u64(fixed + 24, run->locked);
	store_u64(fixed + 32, (uint64_t)run->sst << 2 | (uint64_t)run->level << 1 | run->old_format);
	store_u64(fixed + 40, run->low.n);
	sum = crc_add(crc_add(0, (struct bytes){ fixed, sizeof fixed }), bytes_str(run->file));
	return crc_add(crc_add(crc_add(sum, run->low), run->high), blobs);
}

/* If there is a sealed hash, g->meta has zeros in its place. */
static uint32_t group_sum(const struct manifest_group *g, struct bytes sealed_hash)
{
	uint8_t fixed[16];

	store_u64(fixed, g->group);
	store_u64(fixed + 8, g->space);
	return crc_add(sql_meta_crc(crc_add(0, (struct bytes){ fixed, sizeof fixed }), &g->meta), sealed_hash);
}

static uint32_t share_sum(uint64_t group, const struct share *s)
{
	uint8_t fixed[24];

	store_u64(fixed, group);
	store_u64(fixed + 8, (uint64_t)s->system_space << 1 | s->counted);
	store_u64(fixed + 16, s->low.n);
	return crc_add(crc_add(crc_add(0, (struct bytes){ fixed, sizeof fixed }), s->low), s->high);
}

/* Returns 0 also if the group has no share. */
static int read_share(struct manifest *m, struct manifest_group *g)
{
	sqlite3_stmt *s = has_shares(m) ? prepared(m, SHARE) : NULL;
	int rc, r = 0;

	if (s == NULL)
		return has_shares(m) ? -1 : 0;
	sqlite3_bind_int64(s, 1, (int64_t)g->group);
	rc = sqlite3_step(s);
	if (rc == SQLITE_ROW) {
		struct share share = { .space = g->space,
			               .system_space = (uint32_t)sqlite3_column_int64(s, 0),
			               .counted = sqlite3_column_int(s, 1) != 0,
			               .low = sql_column(s, 2),
			               .high = sql_column(s, 3) };
		struct buf room = { 0 };

		if (share_sum(g->group, &share) != (uint32_t)sqlite3_column_int64(s, 4))
			r = manifest_damaged(m);
		else if (!open_bounds(m, share_place(g->group), &share.low, &share.high, &room))
			r = -1;
		else
			g->share = share_new(&share);
		buf_fini(&room);
	} else if (rc != SQLITE_DONE) {
		r = manifest_fail(m, "read");
	}
	sqlite3_reset(s);
	return r;
}

int manifest_runs(struct manifest *m, void (*each)(void *arg, struct manifest_run *run), void *arg)
{
	sqlite3_stmt *s = prepared(m, RUNS);
	struct buf room = { 0 };
	int rc = SQLITE_ERROR, r = s != NULL ? 0 : -1;

	while (r == 0 && (rc = sqlite3_step(s)) == SQLITE_ROW) {
		struct manifest_run run = { .number = (uint64_t)sqlite3_column_int64(s, 0),
			                    .age = (uint64_t)sqlite3_column_int64(s, 1),
			                    .bytes = (uint64_t)sqlite3_column_int64(s, 2),
			                    .locked = (uint64_t)sqlite3_column_int64(s, 3),
			                    .level = sqlite3_column_int(s, 4) != 0 ? MANIFEST_L1 : MANIFEST_L0,
			                    .old_format = sqlite3_column_int(s, 5) == RUN_OLD_STORE,
			                    .sst = sqlite3_column_int(s, 5) == RUN_SST,
			                    .file = mem_fmt("%s", (const char *)sqlite3_column_text(s, 6)),
			                    .low = sql_column(s, 7),
			                    .high = sql_column(s, 8) };
		struct bytes blobs = has_blobs(m) ? sql_column(s, BLOBS_COLUMN) : BYTES_NONE;

		if (run_sum(&run, blobs) != (uint32_t)sqlite3_column_int64(s, 9) || !blob_uses_get(blobs, &run.blobs))
			r = manifest_damaged(m);
		else if (!open_bounds(m, run_place(run.number), &run.low, &run.high, &room))
			r = -1;
		run.low = bytes_copy(run.low);
		run.high = bytes_copy(run.high);
		if (r == 0)
			each(arg, &run);
		else
			manifest_run_fini(&run);
	}
	buf_fini(&room);
	if (r == 0 && rc != SQLITE_DONE)
		r = manifest_fail(m, "read");
	sqlite3_reset(s);
	return r;
}

static int read_group(struct manifest *m, sqlite3_stmt *s, struct manifest_group *g)
{
	struct bytes sealed = is_encrypted(m) ? sql_column(s, HASH_COLUMN) : BYTES_NONE;
	uint32_t mark;

	if (!sql_meta_column(s, 3, !is_encrypted(m), &g->meta) ||
	    (is_encrypted(m) && sealed.n != sizeof g->meta.hash.b + SEALED_VALUE_OVERHEAD))
		return manifest_damaged(m);
	mark = group_sum(g, sealed) ^ (uint32_t)sqlite3_column_int64(s, 2);
	if (mark != 0 && mark != HAS_SHARE)
		return manifest_damaged(m);
	if (is_encrypted(m) && !sealed_value_open(m->path, hash_place(g->group), sealed, g->meta.hash.b))
		return -1;
	if (read_share(m, g) != 0)
		return -1;
	/* Without its share the group would have the rows of its whole space. */
	return mark == HAS_SHARE && g->share == NULL ? manifest_damaged(m) : 0;
}

int manifest_groups(struct manifest *m, void (*each)(void *arg, const struct manifest_group *group), void *arg)
{
	sqlite3_stmt *s = prepared(m, GROUPS);
	int rc = SQLITE_ERROR, r = s != NULL ? 0 : -1;

	while (r == 0 && (rc = sqlite3_step(s)) == SQLITE_ROW) {
		struct manifest_group g = { .group = (uint64_t)sqlite3_column_int64(s, 0),
			                    .space = (uint32_t)sqlite3_column_int64(s, 1) };

		r = read_group(m, s, &g);
		if (r == 0)
			each(arg, &g);
	}
	if (r == 0 && rc != SQLITE_DONE)
		r = manifest_fail(m, "read");
	sqlite3_reset(s);
	return r;
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

int manifest_begin(struct manifest *m)
{
	sqlite3_stmt *s = prepared(m, BEGIN);

	return s != NULL ? run_once(m, s) : -1;
}

int manifest_commit(struct manifest *m)
{
	sqlite3_stmt *s = prepared(m, COMMIT);
	int err = fault_hit("store.commit");

	if (err != 0) {
		log_err("%s: commit: %s", m->path, strerror(err));
		return -1;
	}
	return s != NULL && run_once(m, s) == 0 ? manifest_save_backup(m) : -1;
}

void manifest_verified(struct manifest *m)
{
	m->verified = true;
	set_held(m, !m->read_only);
}

/* From now on versions that do not know this format refuse the store. */
int manifest_raise(struct manifest *m, enum manifest_format format)
{
	static const char *const change[] = {
		/* Earlier versions would give all rows of a space to each of its groups. */
		[MANIFEST_FORMAT_SHARED] =
			"CREATE TABLE share (id INTEGER PRIMARY KEY, own INTEGER NOT NULL, counted INTEGER NOT NULL,"
			" low BLOB NOT NULL, high BLOB NOT NULL, sum INTEGER NOT NULL)",
		/* They would take references for rows, and delete the blob files. */
		[MANIFEST_FORMAT_BLOBS] = "ALTER TABLE run ADD COLUMN blobs BLOB NOT NULL DEFAULT x''",
		/* They would take an SST, or an encrypted one, for a damaged run, and delete it. */
		[MANIFEST_FORMAT_SST] = "",
		[MANIFEST_FORMAT_KEYS] = "CREATE TABLE key (place INTEGER PRIMARY KEY, first INTEGER NOT NULL,"
					 " id INTEGER NOT NULL, sum INTEGER NOT NULL, wiped INTEGER NOT NULL)",
	};

	while (m->format < format) {
		m->format++;
		if (manifest_exec(m, change[m->format]) != 0 || write_header(m) != 0)
			return -1;
	}
	return 0;
}

int manifest_put_run(struct manifest *m, const struct manifest_run *run)
{
	struct buf blobs = { 0 }, room = { 0 };
	struct manifest_run stored = *run;
	sqlite3_stmt *s;
	int r;

	if ((run->sst || run->blobs.n > 0) &&
	    manifest_raise(m, run->sst ? MANIFEST_FORMAT_SST : MANIFEST_FORMAT_BLOBS) != 0)
		return -1;
	s = prepared(m, has_blobs(m) ? RUN_PUT_BLOBS : RUN_PUT);
	if (s == NULL)
		return -1;
	blob_uses_put(&blobs, &run->blobs);
	seal_bounds(m, run_place(run->number), &stored.low, &stored.high, &room);
	sqlite3_bind_int64(s, 1, (int64_t)run->number);
	sqlite3_bind_int64(s, 2, (int64_t)run->age);
	sqlite3_bind_int64(s, 3, (int64_t)run->bytes);
	sqlite3_bind_int64(s, 4, (int64_t)run->locked);
	sqlite3_bind_int(s, 5, (int)run->level);
	sqlite3_bind_int(s, 6, run->sst ? RUN_SST : run->old_format ? RUN_OLD_STORE : RUN_SQL);
	sqlite3_bind_text(s, 7, run->file, -1, SQLITE_STATIC);
	sql_bind(s, 8, stored.low);
	sql_bind(s, 9, stored.high);
	sqlite3_bind_int64(s, 10, run_sum(&stored, buf_view(&blobs)));
	if (has_blobs(m))
		sql_bind(s, BLOBS_COLUMN + 1, buf_view(&blobs));
	r = run_once(m, s);
	buf_fini(&blobs);
	buf_fini(&room);
	return r;
}

static int remove_one(struct manifest *m, enum statement which, uint64_t number)
{
	sqlite3_stmt *s = prepared(m, which);

	if (s == NULL)
		return -1;
	sqlite3_bind_int64(s, 1, (int64_t)number);
	return run_once(m, s);
}

int manifest_remove_run(struct manifest *m, uint64_t run)
{
	return remove_one(m, RUN_REMOVE, run);
}

static int remove_share(struct manifest *m, uint64_t group)
{
	return has_shares(m) ? remove_one(m, SHARE_REMOVE, group) : 0;
}

int manifest_remove_group(struct manifest *m, uint64_t group)
{
	return remove_share(m, group) == 0 ? remove_one(m, GROUP_REMOVE, group) : -1;
}

static int put_share(struct manifest *m, const struct manifest_group *g)
{
	struct buf room = { 0 };
	struct share stored;
	sqlite3_stmt *s;
	int r;

	if (g->share == NULL)
		return remove_share(m, g->group);
	if (manifest_raise(m, MANIFEST_FORMAT_SHARED) != 0)
		return -1;
	s = prepared(m, SHARE_PUT);
	if (s == NULL)
		return -1;
	stored = (struct share){ .system_space = g->share->system_space,
		                 .counted = g->share->counted,
		                 .low = g->share->low,
		                 .high = g->share->high };
	seal_bounds(m, share_place(g->group), &stored.low, &stored.high, &room);
	sqlite3_bind_int64(s, 1, (int64_t)g->group);
	sqlite3_bind_int64(s, 2, (int64_t)stored.system_space);
	sqlite3_bind_int(s, 3, stored.counted);
	sql_bind(s, 4, stored.low);
	sql_bind(s, 5, stored.high);
	sqlite3_bind_int64(s, 6, share_sum(g->group, &stored));
	r = run_once(m, s);
	buf_fini(&room);
	return r;
}

int manifest_put_group(struct manifest *m, const struct manifest_group *group)
{
	uint8_t scratch[SQL_META_LOCALS_BYTES];
	sqlite3_stmt *s = put_share(m, group) == 0 ? prepared(m, GROUP_PUT) : NULL;
	struct manifest_group stored = *group;
	struct buf hash = { 0 };
	int r;

	if (s == NULL)
		return -1;
	if (is_encrypted(m)) {
		sealed_value_put(&hash, file_keys_newest(&m->keys), hash_place(group->group),
		                 (struct bytes){ group->meta.hash.b, sizeof group->meta.hash.b });
		memset(&stored.meta.hash, 0, sizeof stored.meta.hash);
	}
	sqlite3_bind_int64(s, 1, (int64_t)group->group);
	sqlite3_bind_int64(s, 2, (int64_t)group->space);
	sqlite3_bind_int64(s, 3,
	                   group_sum(&stored, buf_view(&hash)) ^
	                           (group->share != NULL && m->format >= MANIFEST_FORMAT_SST ? HAS_SHARE : 0));
	sql_meta_bind(s, 4, &stored.meta, scratch);
	if (is_encrypted(m))
		sql_bind(s, HASH_COLUMN + 1, buf_view(&hash));
	r = run_once(m, s);
	buf_fini(&hash);
	return r;
}

int manifest_put_next(struct manifest *m, const struct manifest_next *next)
{
	sqlite3_stmt *s = prepared(m, NEXT_PUT);

	if (s == NULL)
		return -1;
	sqlite3_bind_int64(s, 1, (int64_t)next->run);
	sqlite3_bind_int64(s, 2, (int64_t)next->space);
	return run_once(m, s);
}

uint64_t manifest_run_blob_weight(const struct manifest_run *run)
{
	return run->blobs.bytes / (run->level == MANIFEST_L1 ? MANIFEST_BLOB_L1_DIVISOR : 1);
}

void manifest_run_fini(struct manifest_run *run)
{
	blob_uses_fini(&run->blobs);
	free(run->file);
	free((void *)run->low.p);
	free((void *)run->high.p);
	*run = (struct manifest_run){ 0 };
}
