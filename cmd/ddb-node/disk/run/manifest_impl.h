/* manifest_impl: what manifest.c and manifest_keys.c share.  Private to them.  Every -1 has been logged. */
#ifndef NODE_DISK_RUN_MANIFEST_IMPL_H
#define NODE_DISK_RUN_MANIFEST_IMPL_H

#include <sqlite3.h>

#include "disk/held.h"
#include "disk/run/manifest.h"

/* Each has the tables of the one before.  It is written only when it is needed, so that a node can be downgraded. */
enum manifest_format {
	MANIFEST_FORMAT_FIRST = 5,
	MANIFEST_FORMAT_SHARED = 6, /* from the first split on */
	MANIFEST_FORMAT_BLOBS = 7,  /* from the first blob file on */
	MANIFEST_FORMAT_SST = 8,    /* from the first SST on */
	MANIFEST_FORMAT_KEYS = 9,   /* encrypted */
};

#define MANIFEST_STATEMENTS_MAX 16

struct manifest {
	sqlite3 *db;
	char *path;
	bool read_only, verified, mended, backup_allowed;
	struct sql_backup *backup;       /* NULL if read_only */
	const struct held_file *held[2]; /* the database and its -wal */
	enum manifest_format format;
	struct file_keys keys;
	size_t wiped; /* so many entries of keys have had the file rebuilt after them */
	sqlite3_stmt *statement[MANIFEST_STATEMENTS_MAX];
};

int manifest_damaged(struct manifest *m);                /* the next start makes a new one.  Returns -1 */
int manifest_fail(struct manifest *m, const char *what); /* after an error of SQLite.  Returns -1 */
int manifest_save_backup(struct manifest *m);            /* outside a transaction */
int manifest_exec(struct manifest *m, const char *text);
int manifest_raise(struct manifest *m, enum manifest_format format); /* within a transaction */

int manifest_keys_load(struct manifest *m);

#endif
