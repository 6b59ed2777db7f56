#include "disk/sqlite/sql_backup.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/run/crc.h"
#include "disk/sqlite/sql.h"

#define BACKUP_MAGIC "ddbsqlb1"
#define BACKUP_BYTES_MAX ((size_t)1 << 30)
#define BACKUP_SLACK_BYTES (256u << 10) /* a file of twice its dump and this much is compacted */
#define BACKUP_LAG_MAX (1 << 24)        /* a database that is further ahead has a flipped bit */

struct sql_backup {
	int dir;
	char *path;
	const char *name;           /* points into path */
	uint64_t bytes, dump_bytes; /* of the file; 0: there is none */
	struct buf noted;
	bool mended;
};

/* --- dumps: the functions return SQLite's codes ------------------------------------------------------------------- */

static int run_sql(sqlite3 *db, const char *text)
{
	return sqlite3_exec(db, text, NULL, NULL, NULL);
}

static void dump_value(struct buf *out, sqlite3_stmt *s, int column)
{
	int type = sqlite3_column_type(s, column);

	if (type == SQLITE_BLOB || type == SQLITE_TEXT) {
		buf_str(out, type == SQLITE_BLOB ? "x'" : "CAST(x'");
		buf_hex(out, sql_column(s, column));
		buf_str(out, type == SQLITE_BLOB ? "'" : "' AS TEXT)");
	} else {
		buf_str(out, type == SQLITE_NULL ? "NULL" : (const char *)sqlite3_column_text(s, column));
	}
}

/* Appends the values of each row of the query, between `before` and `after`. */
static int dump_rows(sqlite3 *db, const char *query, const char *before, const char *after, struct buf *out)
{
	sqlite3_stmt *s;
	int rc = sqlite3_prepare_v2(db, query, -1, &s, NULL);

	while (rc == SQLITE_OK && sqlite3_step(s) == SQLITE_ROW) {
		for (int i = 0; i < sqlite3_column_count(s); i++) {
			buf_str(out, i == 0 ? before : ",");
			dump_value(out, s, i);
		}
		buf_str(out, after);
	}
	return rc == SQLITE_OK ? sqlite3_finalize(s) : rc;
}

static int dump_table(sqlite3 *db, struct bytes name, struct bytes definition, struct buf *out)
{
	char *query = mem_fmt("SELECT * FROM %.*s", BYTES_ARG(name));
	char *insert = mem_fmt("INSERT INTO %.*s VALUES (", BYTES_ARG(name));
	int rc;

	buf_fmt(out, "%.*s;\n", BYTES_ARG(definition));
	rc = dump_rows(db, query, insert, ");\n", out);
	free(query);
	free(insert);
	return rc;
}

/* Equal databases have equal dumps.  A dump ends with a zero byte. */
static int dump_database(sqlite3 *db, struct buf *out)
{
	static const char tables[] = "SELECT name, sql FROM sqlite_master WHERE type = 'table' ORDER BY name";
	int rc = dump_rows(db, "PRAGMA application_id", "PRAGMA application_id=", ";\n", out), end;
	sqlite3_stmt *s = NULL;

	if (rc == SQLITE_OK)
		rc = dump_rows(db, "PRAGMA user_version", "PRAGMA user_version=", ";\n", out);
	if (rc == SQLITE_OK)
		rc = sqlite3_prepare_v2(db, tables, -1, &s, NULL);
	while (rc == SQLITE_OK && sqlite3_step(s) == SQLITE_ROW)
		rc = dump_table(db, sql_column(s, 0), sql_column(s, 1), out);
	end = sqlite3_finalize(s);
	buf_u8(out, 0);
	return rc != SQLITE_OK ? rc : out->over ? SQLITE_TOOBIG : end;
}

/* --- the file ----------------------------------------------------------------------------------------------------- */

sqlite3 *sql_backup_replay(struct bytes file)
{
	struct cur c = cur_of(file);
	sqlite3 *db = NULL;
	bool ok = bytes_is(cur_bytes(&c, strlen(BACKUP_MAGIC)), BACKUP_MAGIC) && !cur_done(&c) &&
	          sqlite3_open(":memory:", &db) == SQLITE_OK && run_sql(db, "BEGIN") == SQLITE_OK;

	if (ok)
		sqlite3_limit(db, SQLITE_LIMIT_ATTACHED, 0);
	while (ok && !cur_done(&c)) {
		uint32_t sum = cur_u32(&c);
		struct bytes text = cur_lenbytes(&c);

		ok = text.n > 0 && text.p[text.n - 1] == 0 && crc_add(0, text) == sum &&
		     run_sql(db, (const char *)text.p) == SQLITE_OK;
	}
	if (!ok)
		sqlite3_close(db);
	return ok ? db : NULL;
}

static sqlite3 *read_backup(const struct sql_backup *b, uint64_t *bytes)
{
	struct buf file = { .max = BACKUP_BYTES_MAX };
	/* A process may have been killed between its write and its sync. */
	bool durable = file_sync(b->path) == 0 && file_sync_fd(b->dir) == 0;
	sqlite3 *db = durable && file_read(b->path, &file) == 0 ? sql_backup_replay(buf_view(&file)) : NULL;

	*bytes = file.n;
	buf_fini(&file);
	return db;
}

/* Durably appends text to a file of *bytes bytes.  A file of another size is not ours any more. */
static bool append_text(const struct sql_backup *b, const char *name, uint64_t *bytes, struct bytes text)
{
	int fd = openat(b->dir, name, O_WRONLY | O_CLOEXEC | (*bytes == 0 ? O_CREAT : 0), 0600);
	struct buf frame = { .max = BACKUP_BYTES_MAX };
	struct stat st;
	bool ok;

	buf_str(&frame, *bytes == 0 ? BACKUP_MAGIC : "");
	buf_u32(&frame, crc_add(0, text));
	buf_lenbytes(&frame, text);
	ok = fd >= 0 && !frame.over && fstat(fd, &st) == 0 && (uint64_t)st.st_size == *bytes &&
	     pwrite(fd, frame.p, frame.n, st.st_size) == (ssize_t)frame.n && file_sync_fd(fd) == 0;
	*bytes += frame.n;
	if (fd >= 0)
		close(fd);
	buf_fini(&frame);
	return ok;
}

static bool replace_backup(struct sql_backup *b, sqlite3 *db)
{
	char *temporary = mem_fmt("%s" FILE_TEMPORARY, b->name);
	struct buf dump = { .max = BACKUP_BYTES_MAX };
	bool ok;

	b->bytes = 0;
	unlinkat(b->dir, temporary, 0);
	ok = dump_database(db, &dump) == SQLITE_OK && append_text(b, temporary, &b->bytes, buf_view(&dump)) &&
	     renameat(b->dir, temporary, b->dir, b->name) == 0 && file_sync_fd(b->dir) == 0;
	if (!ok)
		unlinkat(b->dir, temporary, 0);
	b->dump_bytes = b->bytes;
	buf_fini(&dump);
	free(temporary);
	return ok;
}

/* The database has no checksums, so a dump of it might copy damage. */
static bool compact_backup(struct sql_backup *b)
{
	sqlite3 *own = read_backup(b, &b->bytes);
	bool ok = own != NULL && replace_backup(b, own);

	sqlite3_close(own);
	return ok;
}

bool sql_backup_exists(const struct sql_backup *b)
{
	return b->bytes > 0;
}

bool sql_backup_has_mended(const struct sql_backup *b)
{
	return b->mended;
}

void sql_backup_note(struct sql_backup *b, const char *statements)
{
	buf_str(&b->noted, statements);
	buf_str(&b->noted, ";\n");
}

int sql_backup_save(struct sql_backup *b, sqlite3 *db)
{
	bool ok = sql_backup_exists(b);

	if (ok && b->noted.n > 0) {
		buf_u8(&b->noted, 0);
		ok = !b->noted.over && append_text(b, b->name, &b->bytes, buf_view(&b->noted)) &&
		     (b->bytes < 2 * b->dump_bytes + BACKUP_SLACK_BYTES || compact_backup(b));
	}
	buf_recycle(&b->noted, BACKUP_SLACK_BYTES);
	return ok || !file_is_syncing() || replace_backup(b, db) ? 0 : sql_backup_remove(b);
}

int sql_backup_remove(struct sql_backup *b)
{
	b->bytes = 0;
	if (unlinkat(b->dir, b->name, 0) == 0 ? file_sync_fd(b->dir) == 0 : errno == ENOENT)
		return 0;
	log_err("%s: cannot remove: %m", b->path);
	return -1;
}

/* --- opening ------------------------------------------------------------------------------------------------------ */

static int64_t number_of(sqlite3 *db, const char *query)
{
	sqlite3_stmt *s;
	bool found = sqlite3_prepare_v2(db, query, -1, &s, NULL) == SQLITE_OK && sqlite3_step(s) == SQLITE_ROW;
	int64_t number = found ? sqlite3_column_int64(s, 0) : 0;

	sqlite3_finalize(s);
	return number;
}

/* Dumps the database if its structure is sound, and it can be written. */
static int inspect_database(const char *path, const char *progress, int64_t *reached, struct buf *dump)
{
	sqlite3 *db;
	int rc = sql_open(path, SQL_WRITE, &db);

	if (rc == SQLITE_OK)
		rc = run_sql(db, "PRAGMA locking_mode=EXCLUSIVE; BEGIN IMMEDIATE");
	if (rc == SQLITE_OK && number_of(db, "SELECT quick_check = 'ok' FROM pragma_quick_check") == 0)
		rc = SQLITE_CORRUPT;
	if (rc == SQLITE_OK)
		rc = dump_database(db, dump);
	*reached = rc == SQLITE_OK ? number_of(db, progress) : 0;
	sqlite3_close(db);
	return rc;
}

/* After a crash in here, the next start begins again. */
static int rebuild_database(const struct sql_backup *b, const char *path, const char *dump)
{
	static const char *const parts[] = { "", "-wal", "-shm", "-journal" };
	sqlite3 *db = NULL;
	bool ok;

	log_warn("%s is damaged, or differs from its backup; it is rebuilt from the backup, and nothing is lost", path);
	for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
		char *name = mem_fmt("%s%s", path + (b->name - b->path), parts[i]);

		unlinkat(b->dir, name, 0);
		free(name);
	}
	ok = sql_open(path, SQL_CREATE, &db) == SQLITE_OK && run_sql(db, "BEGIN") == SQLITE_OK &&
	     run_sql(db, dump) == SQLITE_OK && run_sql(db, "COMMIT") == SQLITE_OK;
	if (!ok)
		log_err("%s: %s", path, sqlite3_errmsg(db));
	sqlite3_close(db);
	return ok ? 0 : -1;
}

static int reconcile(struct sql_backup *b, sqlite3 *own, const char *path, const char *progress)
{
	struct buf ours = { .max = BACKUP_BYTES_MAX }, theirs = { .max = BACKUP_BYTES_MAX };
	int64_t reached, known = number_of(own, progress);
	char *wal = mem_fmt("%s-wal", path);
	bool crashed = access(wal, F_OK) == 0; /* so a sound database may have one more transaction */
	int rc = inspect_database(path, progress, &reached, &theirs), r = 0;

	if (rc == SQLITE_BUSY || rc == SQLITE_FULL) {
		log_err("%s: %s", path, sqlite3_errstr(rc));
		r = -1;
	} else if ((reached > known && reached - known < BACKUP_LAG_MAX) || dump_database(own, &ours) != SQLITE_OK) {
		r = sql_backup_remove(b);
	} else if (rc != SQLITE_OK || !bytes_eq(buf_view(&ours), buf_view(&theirs))) {
		b->mended = rc != SQLITE_OK || !crashed;
		r = rebuild_database(b, path, (const char *)ours.p);
	}
	b->dump_bytes = ours.n;
	buf_fini(&ours);
	buf_fini(&theirs);
	free(wal);
	return r;
}

struct sql_backup *sql_backup_open(const char *path, const char *progress)
{
	struct sql_backup *b = mem_new(sizeof *b);
	char *dir = file_dir_of(path);
	sqlite3 *own = NULL;
	int r = -1;

	b->path = mem_fmt("%s" SQL_BACKUP_SUFFIX, path);
	b->name = file_name_of(b->path);
	b->dir = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (b->dir < 0)
		file_failed(path);
	else if (file_is_syncing() && (own = read_backup(b, &b->bytes)) != NULL)
		r = reconcile(b, own, path, progress);
	else
		r = sql_backup_remove(b);
	sqlite3_close(own);
	free(dir);
	if (r != 0)
		sql_backup_close(b);
	return r == 0 ? b : NULL;
}

void sql_backup_close(struct sql_backup *b)
{
	if (b == NULL)
		return;
	if (b->dir >= 0)
		close(b->dir);
	buf_fini(&b->noted);
	free(b->path);
	free(b);
}
