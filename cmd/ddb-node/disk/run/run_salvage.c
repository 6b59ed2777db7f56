#include "disk/run/run_salvage.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "base/mem.h"
#include "disk/run/blob.h"
#include "disk/run/run.h"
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

static bool is_readable(const char *dir, struct bytes row)
{
	struct buf scratch = { 0 };
	bool yes = blob_resolve(dir, &row, true, &scratch) == 0;

	buf_fini(&scratch);
	return yes;
}

bool run_salvage_has_blobs(const char *dir, const char *path, uint64_t number)
{
	struct run *r = run_open(path, number, true);
	struct run_walk *w = r != NULL ? run_seek(r, BYTES_NONE, false) : NULL;
	struct bytes key, row;
	int more = -1;

	while (w != NULL && (more = run_next(w, &key, &row)) > 0 && is_readable(dir, row))
		;
	run_end(w);
	run_close(r);
	return more == 0;
}

struct copy {
	const char *dir;
	struct run_writer *to;
	void (*each)(void *arg, struct bytes from, struct bytes until);
	void *arg;
};

static void lose_range(void *arg, struct bytes from, struct bytes until)
{
	struct copy *c = arg;

	c->each(c->arg, from, until);
}

static int copy_row(void *arg, struct bytes key, struct bytes row)
{
	struct copy *c = arg;
	struct buf next = { 0 };

	if (is_readable(c->dir, row))
		return run_add(c->to, key, row);
	buf_bytes(&next, key);
	buf_u8(&next, 0);
	lose_range(c, key, buf_view(&next));
	buf_fini(&next);
	return 0;
}

static int copy_sql(struct copy *c, const char *from, uint64_t run)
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
				lose_range(c, buf_view(&until), key);
			lost = false;
			r = copy_row(c, key, row);
		}
		end = b.until.n == 0;
		buf_set(&until, b.until);
	}
	if (!end)
		lose_range(c, buf_view(&until), BYTES_NONE);
	sqlite3_finalize(s.read);
	sqlite3_close(s.db);
	buf_fini(&until);
	return r;
}

static int copy_sst(struct copy *c, const char *from, uint64_t run)
{
	struct run *r = run_open_sst(from, run, true, NULL);
	int rc = r != NULL ? run_find_remains(r, &(struct run_remains){ copy_row, lose_range, c }) : -1;

	run_close(r);
	return rc;
}

static struct run_writer *create_sst(const char *dir, const char *path, uint64_t number, uint64_t key)
{
	int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct run_writer *w;

	if (fd < 0) {
		log_err("%s: %m", dir);
		return NULL;
	}
	w = run_create_sst(dir, fd, strrchr(path, '/') + 1, number, key);
	close(fd);
	return w;
}

int run_salvage(const char *dir, const char *from, const char *to, const struct manifest_run *run, uint64_t key,
                void (*each)(void *arg, struct bytes from, struct bytes until), void *arg)
{
	struct copy c = { .dir = dir, .each = each, .arg = arg };

	c.to = run->sst ? create_sst(dir, to, run->number, key) : run_create(to, run->number, run->bytes, 0);
	if (c.to != NULL && (run->sst ? copy_sst : copy_sql)(&c, from, run->number) == 0)
		return run_finish(c.to);
	run_abort(c.to);
	return -1;
}
