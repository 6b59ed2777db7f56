#include "disk/sqlite/sql_vfs.h"

#include <assert.h>
#include <sqlite3.h>
#include <stddef.h>

#include "base/file.h"
#include "base/mem.h"
#include "disk/reserve.h"

#define NAME "ddb-store"
#define METHODS_VERSION 3 /* the last one that sqlite3_io_methods, as compiled in, has room for */

/* Stored after the base VFS's file, whose table of methods is replaced by `ours`. */
struct tail {
	const sqlite3_io_methods *base;
	sqlite3_io_methods ours; /* a copy with our xWrite and xSync */
	size_t unsynced;         /* bytes written since the last sync */
};

static thread_local size_t part_bytes = SQL_VFS_PART_BYTES;

void sql_vfs_hurry(bool yes)
{
	part_bytes = yes ? SQL_VFS_PART_BYTES_LARGE : SQL_VFS_PART_BYTES;
}

size_t sql_vfs_part_bytes(void)
{
	return part_bytes;
}

static struct tail *tail_of(sqlite3_file *f)
{
	return (struct tail *)((char *)f->pMethods - offsetof(struct tail, ours));
}

static size_t tail_at(const sqlite3_vfs *below)
{
	return ((size_t)below->szOsFile + alignof(struct tail) - 1) / alignof(struct tail) * alignof(struct tail);
}

static int sync_file(sqlite3_file *f, int flags)
{
	tail_of(f)->unsynced = 0;
	return file_is_syncing() ? tail_of(f)->base->xSync(f, flags) : SQLITE_OK;
}

static int write_file(sqlite3_file *f, const void *p, int n, sqlite3_int64 off)
{
	struct tail *t = tail_of(f);
	int rc = t->base->xWrite(f, p, n, off);

	while (rc == SQLITE_FULL && reserve_spend())
		rc = t->base->xWrite(f, p, n, off);
	t->unsynced += (size_t)n;
	return rc == SQLITE_OK && t->unsynced >= part_bytes ? sync_file(f, SQLITE_SYNC_NORMAL | SQLITE_SYNC_DATAONLY)
	                                                    : rc;
}

static int open_file(sqlite3_vfs *v, const char *path, sqlite3_file *f, int flags, int *out_flags)
{
	sqlite3_vfs *below = v->pAppData;
	struct tail *t = (struct tail *)((char *)f + tail_at(below));
	int rc = below->xOpen(below, path, f, flags, out_flags);

	if (f->pMethods == NULL)
		return rc;
	*t = (struct tail){ .base = f->pMethods, .ours = *f->pMethods };
	if (t->ours.iVersion > METHODS_VERSION)
		t->ours.iVersion = METHODS_VERSION;
	t->ours.xWrite = write_file;
	t->ours.xSync = sync_file;
	f->pMethods = &t->ours;
	return rc;
}

void sql_vfs_register(void)
{
	sqlite3_vfs *below = sqlite3_vfs_find(NULL), *ours;
	int rc;

	if (sqlite3_vfs_find(NAME) != NULL)
		return;
	ours = mem_new(sizeof *ours); /* owned by SQLite from now on */
	*ours = *below;
	ours->szOsFile = (int)(tail_at(below) + sizeof(struct tail));
	ours->zName = NAME;
	ours->pNext = NULL;
	ours->pAppData = below;
	ours->xOpen = open_file;
	rc = sqlite3_vfs_register(ours, 1);
	assert(rc == SQLITE_OK);
}
