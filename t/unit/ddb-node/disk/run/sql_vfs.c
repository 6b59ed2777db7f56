/* sql_vfs over files that only count. */
#include "cmd/ddb-node/disk/sqlite/sql_vfs.h"

#include <errno.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "check.h"
#include "cmd/ddb-node/disk/reserve.h"
#include "base/mem.h"

#define PAGE 8192
#define PART_PAGES (SQL_VFS_PART_BYTES / PAGE)

static struct {
	int writes, syncs, flags, closes;
	int sync_rc;
	const char *full_with;                   /* there is no room while this file exists */
} seen;

static int counted_write(sqlite3_file *f, const void *p, int n, sqlite3_int64 off)
{
	(void)f, (void)p, (void)n, (void)off;
	seen.writes++;
	return seen.full_with != NULL && access(seen.full_with, F_OK) == 0 ? SQLITE_FULL : SQLITE_OK;
}

static int counted_sync(sqlite3_file *f, int flags)
{
	(void)f;
	seen.syncs++;
	seen.flags = flags;
	return seen.sync_rc;
}

static int counted_close(sqlite3_file *f)
{
	(void)f;
	seen.closes++;
	return SQLITE_OK;
}

static int counted_open(sqlite3_vfs *v, sqlite3_filename path, sqlite3_file *f, int flags, int *out_flags)
{
	static const sqlite3_io_methods methods = { .iVersion = 3, .xClose = counted_close, .xWrite = counted_write, .xSync = counted_sync };

	(void)v, (void)out_flags;
	f->pMethods = path != NULL ? &methods : NULL;
	return flags == SQLITE_OPEN_WAL ? SQLITE_OK : SQLITE_CANTOPEN;
}

/* The caller's to close and free. */
static sqlite3_file *open_one(void)
{
	static sqlite3_vfs counting;
	sqlite3_vfs *v;
	sqlite3_file *f;

	if (counting.xOpen == NULL) {
		counting = *sqlite3_vfs_find(NULL);
		counting.szOsFile = sizeof(sqlite3_file) + 1;    /* so that what lies behind it has to be aligned */
		counting.zName = "counting";
		counting.xOpen = counted_open;
		sqlite3_vfs_register(&counting, 1);
	}
	sql_vfs_register();
	v = sqlite3_vfs_find(NULL);
	f = mem_new((size_t)v->szOsFile);
	CHECK_INT(v->xOpen(v, "a-wal", f, SQLITE_OPEN_WAL, NULL), SQLITE_OK);
	memset(&seen, 0, sizeof seen);
	return f;
}

static int write_pages(sqlite3_file *f, int n)
{
	static const char page[PAGE];
	int rc = SQLITE_OK;

	for (int i = 0; i < n && rc == SQLITE_OK; i++)
		rc = f->pMethods->xWrite(f, page, PAGE, (sqlite3_int64)i * PAGE);
	return rc;
}

static void close_one(sqlite3_file *f)
{
	CHECK_INT(f->pMethods->xClose(f), SQLITE_OK);
	CHECK_INT(seen.closes, 1);
	free(f);
}

TEST(parts)
{
	sqlite3_file *f = open_one();

	CHECK_INT(write_pages(f, PART_PAGES - 1), SQLITE_OK);
	CHECK_INT(seen.syncs, 0);
	CHECK_INT(write_pages(f, 1), SQLITE_OK);
	CHECK_INT(seen.syncs, 1);
	CHECK_INT(seen.flags, SQLITE_SYNC_NORMAL | SQLITE_SYNC_DATAONLY);
	CHECK_INT(write_pages(f, 3 * PART_PAGES), SQLITE_OK);
	CHECK_INT(seen.syncs, 4);
	CHECK_INT(seen.writes, 4 * PART_PAGES);
	close_one(f);
}

/* SQLite's own syncs pass, and what they wrote is owed no more. */
TEST(syncs_of_its_own)
{
	sqlite3_file *f = open_one();

	CHECK_INT(write_pages(f, PART_PAGES - 1), SQLITE_OK);
	CHECK_INT(f->pMethods->xSync(f, SQLITE_SYNC_FULL), SQLITE_OK);
	CHECK_INT(seen.flags, SQLITE_SYNC_FULL);
	CHECK_INT(write_pages(f, PART_PAGES - 1), SQLITE_OK);
	CHECK_INT(seen.syncs, 1);
	close_one(f);
}

/* What a sync says must not be lost: another one would say that all is well. */
TEST(failed_sync)
{
	sqlite3_file *f = open_one();

	seen.sync_rc = SQLITE_IOERR_FSYNC;
	CHECK_INT(write_pages(f, PART_PAGES), SQLITE_IOERR_FSYNC);
	close_one(f);
}

/* A write that finds the disk full gets the node's reserve, and is done again. */
TEST(full_disk)
{
	char dir[] = "/var/tmp/ddb-vfs.XXXXXX", *path;
	sqlite3_file *f = open_one();

	CHECK(mkdtemp(dir) != NULL);
	path = mem_fmt("%s/reserve", dir);
	reserve_open(dir);
	reserve_renew(&(struct diskfree){ .free = 8u << 20, .floor = 1u << 20 });
	if (access(path, F_OK) != 0)                     /* the disk is really full, or cannot keep room */
		fclose(fopen(path, "w"));
	seen.full_with = path;
	CHECK_INT(write_pages(f, 1), SQLITE_OK);
	CHECK_INT(seen.writes, 2);
	CHECK(access(path, F_OK) != 0);
	seen.full_with = dir;                            /* still full */
	CHECK_INT(write_pages(f, 1), SQLITE_FULL);
	CHECK_INT(seen.writes, 3);
	errno = ENOSPC;
	CHECK(!reserve_spend());
	CHECK_INT(errno, ENOSPC);                        /* whoever has asked still wants to know why the write failed */
	close_one(f);
	rmdir(dir);
	free(path);
}

TEST(failed_open)
{
	sqlite3_vfs *v;
	sqlite3_file *f = open_one();

	close_one(f);
	v = sqlite3_vfs_find(NULL);
	f = mem_new((size_t)v->szOsFile);
	CHECK_INT(v->xOpen(v, NULL, f, SQLITE_OPEN_MAIN_DB, NULL), SQLITE_CANTOPEN);
	CHECK(f->pMethods == NULL);
	free(f);
}

CHECK_MAIN(X(parts) X(syncs_of_its_own) X(failed_sync) X(full_disk) X(failed_open))
