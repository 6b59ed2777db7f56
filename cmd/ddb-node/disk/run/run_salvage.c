#include "disk/run/run_salvage.h"

#include <errno.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fault.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/held.h"
#include "disk/sector.h"
#include "disk/sqlite/sql.h"
#include "store/block.h"

#define BLOCK_BYTES_MIN 16u

/* Any statement may fail: then that part of the database is damaged, or the disk cannot read it. */
struct salvage {
	sqlite3 *db;
	sqlite3_stmt *read;
	uint64_t run, blocks; /* blocks: an upper bound */
};

static uint64_t count_blocks(sqlite3 *db, uint64_t most)
{
	static const char *const text[] = { "SELECT blocks FROM summary", "SELECT max(number) FROM block" };
	uint64_t n = 0;

	for (size_t i = 0; i < ARRAY_LEN(text) && (n == 0 || n > most); i++) {
		sqlite3_stmt *s = NULL;

		n = sqlite3_prepare_v2(db, text[i], -1, &s, NULL) == SQLITE_OK && sqlite3_step(s) == SQLITE_ROW
		            ? (uint64_t)sqlite3_column_int64(s, 0)
		            : 0;
		sqlite3_finalize(s);
	}
	return n < most ? n : most;
}

static void open_run(struct salvage *s, const char *path)
{
	struct stat st = { .st_size = 0 };

	stat(path, &st);
	if (sql_open(path, SQL_IMMUTABLE, &s->db) == SQLITE_OK &&
	    sqlite3_prepare_v2(s->db, "SELECT data FROM block WHERE number = ?1", -1, &s->read, NULL) == SQLITE_OK)
		s->blocks = count_blocks(s->db, (uint64_t)st.st_size / BLOCK_BYTES_MIN);
}

static bool read_block(struct salvage *s, uint64_t number, struct block *out)
{
	sqlite3_reset(s->read);
	sqlite3_bind_int64(s->read, 1, (int64_t)number);
	return sqlite3_step(s->read) == SQLITE_ROW && block_open(sql_column(s->read, 0), s->run, number, out);
}

static int salvage_sql(const struct run_remains *to, const char *from, uint64_t run)
{
	struct salvage s = { .run = run };
	struct buf until = { 0 }; /* the first key after the last sound block */
	bool lost = false, end = false;
	int r = 0;

	open_run(&s, from);
	for (uint64_t number = 1; number <= s.blocks && !end && r == 0; number++) {
		struct bytes key, row;
		struct block b;

		if (!read_block(&s, number, &b)) {
			lost = true; /* up to the first key of the next sound block */
			continue;
		}
		while (r == 0 && block_next(&b.rows, &key, &row)) {
			if (lost)
				to->lost(to->arg, buf_view(&until), key);
			lost = false;
			r = to->row(to->arg, key, row);
		}
		end = b.until.n == 0;
		buf_set(&until, b.until);
	}
	if (!end)
		to->lost(to->arg, buf_view(&until), BYTES_NONE);
	sqlite3_finalize(s.read);
	sqlite3_close(s.db);
	buf_fini(&until);
	return r;
}

static void ignore_range(void *arg, struct bytes from, struct bytes until)
{
	(void)arg, (void)from, (void)until;
}

/* A store of an earlier version is whole, or all of it counts as lost. */
static int salvage_old(const struct run_remains *to, const char *path, uint32_t space)
{
	struct run *r = run_open_old(path, space);
	struct run_walk *w = r != NULL && run_check(r, ignore_range, NULL) == 0 ? run_seek(r, BYTES_NONE, false) : NULL;
	struct bytes key, row;
	int rc = 0;

	if (w == NULL)
		to->lost(to->arg, BYTES_NONE, BYTES_NONE);
	while (w != NULL && rc == 0 && (rc = run_next(w, &key, &row)) > 0)
		rc = to->row(to->arg, key, row);
	run_end(w);
	run_close(r);
	return rc;
}

static int salvage_sst(const struct run_remains *to, const char *path, uint64_t number)
{
	struct run *r = run_open_sst(path, number, NULL);
	int rc = r != NULL ? run_find_remains(r, to) : -1;

	run_close(r);
	return rc;
}

/* SQLite does not say which read has failed, so its files are judged as a whole. */
static bool has_other_trouble(const char *path)
{
	return (access(path, F_OK) == 0 || errno != ENOENT) &&
	       sector_judge(path, 0, SECTOR_WHOLE_FILE) == SECTOR_UNKNOWN;
}

int run_salvage(const char *path, const struct manifest_run *run, struct run_remains to)
{
	if ((errno = fault_hit("store.open")) != 0 || (errno = fault_hit("store.read")) != 0) {
		log_err("%s: read: %m", path);
		return -1;
	}
	if (access(path, F_OK) != 0)
		held_check_all(); /* a descriptor may still lead to the file */
	to.strict = true;
	if (run->sst)
		return salvage_sst(&to, path, run->number);
	if (has_other_trouble(path)) {
		log_err("%s cannot be read, and a bad sector is not the cause; see the log of this host's kernel",
		        path);
		return -1;
	}
	return run->old_format ? salvage_old(&to, path, run_space(run->low)) : salvage_sql(&to, path, run->number);
}
