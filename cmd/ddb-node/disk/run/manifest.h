/*
 * manifest: an SQLite database that lists the runs of a store and the state of each group.  Format: ddb-store(5).
 *
 * All changes between manifest_begin and manifest_commit become durable at once, or not at all.  A run is part of the
 * store from the commit that adds it.  Every -1 has been logged.
 * An encrypted manifest seals all that derives from items: the keys that bound runs and shares, and the hashes of
 * groups.  A value that cannot be decrypted is an error, and no damage.
 * Fault point: store.commit.
 */
#ifndef NODE_DISK_RUN_MANIFEST_H
#define NODE_DISK_RUN_MANIFEST_H

#include "crypto/key_tally.h"
#include "disk/run/blob_uses.h"
#include "disk/run/file_keys.h"
#include "disk/run/share.h"
#include "disk/sqlite/sql_backup.h"
#include "home/files/home_store.h"
#include "store/store.h"

#define MANIFEST_BACKUP_FILE MANIFEST_FILE SQL_BACKUP_SUFFIX

struct manifest;

enum manifest_level {
	MANIFEST_L0 = 0, /* may overlap; a higher age is newer */
	MANIFEST_L1 = 1, /* disjoint, and older than all L0 runs */
};

/*
 * In L1 a row in a blob file weighs only this fraction of its size.  Compaction does not copy such a row, so major
 * compactions can be more frequent.  L0 then takes less space, which leaves room for garbage in blob files.
 */
#define MANIFEST_BLOB_L1_DIVISOR 3

struct manifest_run {
	uint64_t number, age, locked; /* locked: rows that transactions have locked */
	uint64_t bytes; /* its weight: the size of its rows or of those that they replaced, whichever is more */
	enum manifest_level level;
	bool old_format; /* a store of an earlier version: its keys have no space */
	bool sst;        /* in format 2 */
	char *file;      /* its name; owned */
	/* owned; its lowest and highest key.  An L1 run covers all keys from low to the next run's low */
	struct bytes low, high;
	struct blob_uses blobs; /* owned; the blob files that have its large rows */
};

struct manifest_group {
	uint64_t group;
	uint32_t space;      /* 0: its rows are lost */
	struct share *share; /* NULL: it has all of the space */
	struct store_meta meta;
};

struct manifest_next { /* the lowest numbers that were never used */
	uint64_t run;
	uint32_t space;
};

/*
 * Makes a damaged or missing manifest anew from its backup (sql_backup.h), unless read_only is set.
 * Creates it if both are missing.  *fresh: it was created, in a transaction that the caller must commit.
 * read_only: no file is changed.
 */
struct manifest *manifest_open(const char *path, bool read_only, bool *fresh);
void manifest_close(struct manifest *m);
int manifest_next(struct manifest *m, struct manifest_next *out);
/* `each` takes ownership of what run points to. */
int manifest_runs(struct manifest *m, void (*each)(void *arg, struct manifest_run *run), void *arg);
/* `each` takes ownership of the group's share. */
int manifest_groups(struct manifest *m, void (*each)(void *arg, const struct manifest_group *group), void *arg);
void manifest_verified(struct manifest *m); /* all its rows have been read, and are sound */
/* Outside a transaction: from now on it gets a backup if it has none.  One that exists is always kept up to date. */
int manifest_backup_allow(struct manifest *m);
/* Outside a transaction: if it has a backup, reads both files again, and mends either from the other. */
int manifest_examine(struct manifest *m);
bool manifest_was_mended(const struct manifest *m); /* by manifest_open, or by the last manifest_examine */

int manifest_begin(struct manifest *m);
int manifest_put_run(struct manifest *m, const struct manifest_run *run);
int manifest_remove_run(struct manifest *m, uint64_t number);
int manifest_put_group(struct manifest *m, const struct manifest_group *group);
int manifest_remove_group(struct manifest *m, uint64_t group);
int manifest_put_next(struct manifest *m, const struct manifest_next *next);
int manifest_commit(struct manifest *m);

/* --- keys (manifest_keys.c); not within a transaction */
const struct file_keys *manifest_keys(const struct manifest *m); /* valid until manifest_set_key */
/* Commits that the files from next->run on have this key of the keyring, and encrypts the manifest's rows with it. */
int manifest_set_key(struct manifest *m, uint64_t key, const struct manifest_next *next);
/* Rebuilds the file if its free space may have rows of an earlier key.  A full disk puts that off. */
int manifest_wipe(struct manifest *m);
uint64_t manifest_bytes(const struct manifest *m);
void manifest_tally_keys(const struct manifest *m, struct key_tally *out); /* its size, for each key that it may have */

uint64_t manifest_run_blob_weight(const struct manifest_run *run); /* what its rows in blob files add to run->bytes */
void manifest_run_fini(struct manifest_run *run);

#endif
