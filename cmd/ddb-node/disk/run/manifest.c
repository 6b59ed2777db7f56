#include "disk/run/manifest.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/fault.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/run/crc.h"
#include "disk/run/run.h"
#include "disk/run/sql.h"
#include "disk/run/sql_meta.h"

#define APPLICATION_ID 0x64646273 /* "ddbs", as of the stores of earlier formats */
#define FORMAT 5
#define FORMAT_SHARED 6 /* written only after the first split, so that other nodes can still be downgraded */
#define FORMAT_BLOBS 7  /* written only with the first blob file; it has the tables of FORMAT_SHARED, too */
#define FORMAT_SST 8    /* written only with the first SST; it has the tables of FORMAT_BLOBS */
#define BLOBS_COLUMN 10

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

static const char *const sql[STATEMENTS] = {
	[NEXT_PUT] = "UPDATE next SET run = ?1, space = ?2",
	[RUNS] = "SELECT * FROM run ORDER BY level, CASE level WHEN 0 THEN -age END, low",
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

struct manifest {
	sqlite3 *db;
	char *path;
	bool read_only;
	bool shares, blobs, ssts; /* the format is at least FORMAT_SHARED; FORMAT_BLOBS; FORMAT_SST */
	sqlite3_stmt *statement[STATEMENTS];
};

/* Sets the manifest aside; the next start makes a new one. */
static int damaged(struct manifest *m)
{
	char *wal = mem_fmt("%s-wal", m->path);

	if (!m->read_only)
		unlink(wal);
	free(wal);
	return run_damaged(m->path, "the manifest", m->read_only);
}

static int fail(struct manifest *m, const char *what)
{
	int code = sqlite3_errcode(m->db), err = code == SQLITE_FULL ? ENOSPC : sqlite3_system_errno(m->db);

	/* Our statements are valid, so SQLITE_ERROR means a damaged schema. */
	if (code == SQLITE_CORRUPT || code == SQLITE_NOTADB || code == SQLITE_ERROR)
		return damaged(m);
	log_err("%s: %s: %s%s%s", m->path, what, sqlite3_errmsg(m->db), err != 0 ? ": " : "",
	        err != 0 ? strerror(err) : "");
	return -1;
}

static int exec(struct manifest *m, const char *text)
{
	return sqlite3_exec(m->db, text, NULL, NULL, NULL) == SQLITE_OK ? 0 : fail(m, "open");
}

static int query_number(struct manifest *m, const char *query, int64_t *out)
{
	sqlite3_stmt *s = NULL;
	int r = -1;

	if (sqlite3_prepare_v2(m->db, query, -1, &s, NULL) == SQLITE_OK && sqlite3_step(s) == SQLITE_ROW) {
		*out = sqlite3_column_int64(s, 0);
		r = 0;
	} else {
		fail(m, query);
	}
	sqlite3_finalize(s);
	return r;
}

static int create(struct manifest *m)
{
	char text[128];

	sqlite3_snprintf(sizeof text, text, "PRAGMA application_id=%d; PRAGMA user_version=%d", APPLICATION_ID, FORMAT);
	return exec(m, "BEGIN IMMEDIATE;"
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
	               : exec(m, text);
}

static int set_up(struct manifest *m, bool *fresh)
{
	int64_t id, version;

	if (exec(m, "PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL; PRAGMA locking_mode=EXCLUSIVE") != 0 ||
	    query_number(m, "PRAGMA application_id", &id) != 0 || query_number(m, "PRAGMA user_version", &version) != 0)
		return -1;
	*fresh = id == 0 && version == 0;
	if (*fresh)
		return create(m);
	m->ssts = version == FORMAT_SST;
	m->blobs = version == FORMAT_BLOBS || m->ssts;
	m->shares = version == FORMAT_SHARED || m->blobs;
	if (id == APPLICATION_ID && (version == FORMAT || m->shares))
		return 0;
	if (id != APPLICATION_ID)
		log_err("%s: not a store of ddb (application id %lld)", m->path, (long long)id);
	else
		log_err("%s: store format %lld, this program knows %d: it was written by a newer ddb", m->path,
		        (long long)version, FORMAT_SST);
	return -1;
}

struct manifest *manifest_open(const char *path, bool read_only, bool *fresh)
{
	struct manifest *m = mem_new(sizeof *m);

	m->path = mem_str(path);
	m->read_only = read_only;
	if (sql_open(path, SQL_CREATE, &m->db) != SQLITE_OK)
		fail(m, "open");
	else if (set_up(m, fresh) == 0)
		return m;
	manifest_close(m);
	return NULL;
}

void manifest_close(struct manifest *m)
{
	if (m == NULL)
		return;
	for (int i = 0; i < STATEMENTS; i++)
		sqlite3_finalize(m->statement[i]);
	sqlite3_close(m->db);
	free(m->path);
	free(m);
}

/* Ready to bind; NULL after saying why. */
static sqlite3_stmt *prepared(struct manifest *m, enum statement which)
{
	if (m->statement[which] == NULL && sqlite3_prepare_v3(m->db, sql[which], -1, SQLITE_PREPARE_PERSISTENT,
	                                                      &m->statement[which], NULL) != SQLITE_OK)
		fail(m, "prepare");
	return m->statement[which];
}

static int run_once(struct manifest *m, sqlite3_stmt *s)
{
	int rc = sqlite3_step(s);

	if (rc != SQLITE_DONE)
		fail(m, "write");
	sqlite3_reset(s);
	return rc == SQLITE_DONE ? 0 : -1;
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

static uint32_t group_sum(const struct manifest_group *g)
{
	uint8_t fixed[16];

	store_u64(fixed, g->group);
	store_u64(fixed + 8, g->space);
	return sql_meta_crc(crc_add(0, (struct bytes){ fixed, sizeof fixed }), &g->meta);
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
	sqlite3_stmt *s = m->shares ? prepared(m, SHARE) : NULL;
	int rc, r = 0;

	if (s == NULL)
		return m->shares ? -1 : 0;
	sqlite3_bind_int64(s, 1, (int64_t)g->group);
	rc = sqlite3_step(s);
	if (rc == SQLITE_ROW) {
		struct share share = { .space = g->space,
			               .system_space = (uint32_t)sqlite3_column_int64(s, 0),
			               .counted = sqlite3_column_int(s, 1) != 0,
			               .low = sql_column(s, 2),
			               .high = sql_column(s, 3) };

		if (share_sum(g->group, &share) == (uint32_t)sqlite3_column_int64(s, 4))
			g->share = share_new(&share);
		else
			r = damaged(m);
	} else if (rc != SQLITE_DONE) {
		r = fail(m, "read");
	}
	sqlite3_reset(s);
	return r;
}

int manifest_runs(struct manifest *m, void (*each)(void *arg, struct manifest_run *run), void *arg)
{
	sqlite3_stmt *s = prepared(m, RUNS);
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
			                    .low = bytes_copy(sql_column(s, 7)),
			                    .high = bytes_copy(sql_column(s, 8)) };
		struct bytes blobs = m->blobs ? sql_column(s, BLOBS_COLUMN) : BYTES_NONE;

		if (run_sum(&run, blobs) == (uint32_t)sqlite3_column_int64(s, 9) && blob_uses_get(blobs, &run.blobs)) {
			each(arg, &run);
		} else {
			manifest_run_fini(&run);
			r = damaged(m);
		}
	}
	if (r == 0 && rc != SQLITE_DONE)
		r = fail(m, "read");
	sqlite3_reset(s);
	return r;
}

int manifest_groups(struct manifest *m, void (*each)(void *arg, const struct manifest_group *group), void *arg)
{
	sqlite3_stmt *s = prepared(m, GROUPS);
	int rc = SQLITE_ERROR, r = s != NULL ? 0 : -1;

	while (r == 0 && (rc = sqlite3_step(s)) == SQLITE_ROW) {
		struct manifest_group g = { .group = (uint64_t)sqlite3_column_int64(s, 0),
			                    .space = (uint32_t)sqlite3_column_int64(s, 1) };

		if (!sql_meta_column(s, 3, &g.meta) || group_sum(&g) != (uint32_t)sqlite3_column_int64(s, 2))
			r = damaged(m);
		else
			r = read_share(m, &g);
		if (r == 0)
			each(arg, &g);
	}
	if (r == 0 && rc != SQLITE_DONE)
		r = fail(m, "read");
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
	return s != NULL ? run_once(m, s) : -1;
}

/* From now on versions that do not know this format refuse the store. */
static int change_format(struct manifest *m, int format, const char *change)
{
	char text[64];

	sqlite3_snprintf(sizeof text, text, "PRAGMA user_version=%d", format);
	return exec(m, change) == 0 ? exec(m, text) : -1;
}

/* Earlier versions would give all rows of a space to each of its groups. */
static int begin_sharing(struct manifest *m)
{
	m->shares = true;
	return change_format(
		m, FORMAT_SHARED,
		"CREATE TABLE share (id INTEGER PRIMARY KEY, own INTEGER NOT NULL, counted INTEGER NOT NULL,"
		" low BLOB NOT NULL, high BLOB NOT NULL, sum INTEGER NOT NULL)");
}

/* Earlier versions would take references for rows, and delete the blob files. */
static int begin_blobs(struct manifest *m)
{
	if (!m->shares && begin_sharing(m) != 0)
		return -1;
	m->blobs = true;
	return change_format(m, FORMAT_BLOBS, "ALTER TABLE run ADD COLUMN blobs BLOB NOT NULL DEFAULT x''");
}

/* Earlier versions would take an SST for a damaged run, and delete it. */
static int begin_ssts(struct manifest *m)
{
	if (!m->blobs && begin_blobs(m) != 0)
		return -1;
	m->ssts = true;
	return change_format(m, FORMAT_SST, "");
}

int manifest_put_run(struct manifest *m, const struct manifest_run *run)
{
	struct buf blobs = { 0 };
	sqlite3_stmt *s;
	int r;

	if (run->blobs.n > 0 && !m->blobs && begin_blobs(m) != 0)
		return -1;
	if (run->sst && !m->ssts && begin_ssts(m) != 0)
		return -1;
	s = prepared(m, m->blobs ? RUN_PUT_BLOBS : RUN_PUT);
	if (s == NULL)
		return -1;
	blob_uses_put(&blobs, &run->blobs);
	sqlite3_bind_int64(s, 1, (int64_t)run->number);
	sqlite3_bind_int64(s, 2, (int64_t)run->age);
	sqlite3_bind_int64(s, 3, (int64_t)run->bytes);
	sqlite3_bind_int64(s, 4, (int64_t)run->locked);
	sqlite3_bind_int(s, 5, (int)run->level);
	sqlite3_bind_int(s, 6, run->sst ? RUN_SST : run->old_format ? RUN_OLD_STORE : RUN_SQL);
	sqlite3_bind_text(s, 7, run->file, -1, SQLITE_STATIC);
	sql_bind(s, 8, run->low);
	sql_bind(s, 9, run->high);
	sqlite3_bind_int64(s, 10, run_sum(run, buf_view(&blobs)));
	if (m->blobs)
		sql_bind(s, BLOBS_COLUMN + 1, buf_view(&blobs));
	r = run_once(m, s);
	buf_fini(&blobs);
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
	return m->shares ? remove_one(m, SHARE_REMOVE, group) : 0;
}

int manifest_remove_group(struct manifest *m, uint64_t group)
{
	return remove_share(m, group) == 0 ? remove_one(m, GROUP_REMOVE, group) : -1;
}

static int put_share(struct manifest *m, const struct manifest_group *g)
{
	sqlite3_stmt *s;

	if (g->share == NULL)
		return remove_share(m, g->group);
	if (!m->shares && begin_sharing(m) != 0)
		return -1;
	s = prepared(m, SHARE_PUT);
	if (s == NULL)
		return -1;
	sqlite3_bind_int64(s, 1, (int64_t)g->group);
	sqlite3_bind_int64(s, 2, (int64_t)g->share->system_space);
	sqlite3_bind_int(s, 3, g->share->counted);
	sql_bind(s, 4, g->share->low);
	sql_bind(s, 5, g->share->high);
	sqlite3_bind_int64(s, 6, share_sum(g->group, g->share));
	return run_once(m, s);
}

int manifest_put_group(struct manifest *m, const struct manifest_group *group)
{
	uint8_t scratch[SQL_META_LOCALS_BYTES];
	sqlite3_stmt *s = put_share(m, group) == 0 ? prepared(m, GROUP_PUT) : NULL;

	if (s == NULL)
		return -1;
	sqlite3_bind_int64(s, 1, (int64_t)group->group);
	sqlite3_bind_int64(s, 2, (int64_t)group->space);
	sqlite3_bind_int64(s, 3, group_sum(group));
	sql_meta_bind(s, 4, &group->meta, scratch);
	return run_once(m, s);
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

int manifest_copy(struct manifest *m, const char *path)
{
	char *text = sqlite3_mprintf("VACUUM INTO %Q", path);
	int rc = sqlite3_exec(m->db, text, NULL, NULL, NULL);

	if (rc != SQLITE_OK)
		log_err("%s: %s", path, sqlite3_errmsg(m->db));
	sqlite3_free(text);
	return rc == SQLITE_OK ? 0 : -1;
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
