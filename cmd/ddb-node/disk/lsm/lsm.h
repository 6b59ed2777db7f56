/*
 * lsm: struct store as a log-structured merge tree (LSM tree) that all groups of a node share.  Applied rows go to a
 * memtable, a flush writes the memtable to a sorted run, and compaction merges runs.
 * Source: cmd/ddb-node/disk/DESIGN.  Files: ddb-store(5).
 *
 * A worker thread writes.  The event loop reads through descriptors of its own, so a read never waits for the worker.
 * Reader threads fetch what the loop has missed.  lsm_poll, on the loop, reports what the threads have done.
 * Errors are logged with the file's name.  Damage leaves holes; after any other error `failed` is called on the loop.
 * Does not: fetch lost rows, know what is in a row beyond its size.
 */
#ifndef NODE_DISK_LSM_LSM_H
#define NODE_DISK_LSM_LSM_H

#include "crypto/key_tally.h"
#include "store/store.h"

#define LSM_FILES 220 /* default for the files that loop and worker have open together */

struct lsm_options {
	const char *dir;           /* made if missing; its parent must be there */
	uint64_t flush_bytes;      /* size of a full memtable, and the unit of compaction; 0 = 32 MiB */
	uint64_t change_log_bytes; /* expected size of all change logs, at most; 0 = 8 GiB */
	uint64_t large_bytes;      /* rows of this size go to blob files (lsm_blob_allow); 0 = 16 KiB */
	uint64_t memory_bytes;     /* for filters, indexes and cached blocks; 0 = 64 MiB */
	uint64_t wake_us;          /* delay of a requested checkpoint, at most; 0 = 5 s */
	uint64_t key;              /* as for lsm_set_key.  KEYRING_NONE: an encrypted store keeps its key */
	/* read-only: the store must exist, and no file in the directory is renamed, removed or taken over */
	bool look;
	/* NULL, or with `look`: forward cursors go on past damage, and each loss is logged and counted here */
	uint64_t *losses;
	/* NULL, or runs without a manifest are not deleted: lsm_open sets this, and fails */
	bool *unlisted;
	bool alone;        /* new damage is a failure, and so is a missing file */
	unsigned open_max; /* descriptors of the loop, and as many of the worker; 0 = LSM_FILES / 2 */
	/* Called by any thread: the caller is to call lsm_poll on the loop soon. */
	void (*notify)(void *arg);
	/* On the loop, after the error was logged: end the process (exit code 9).  Must not return. */
	void (*failed)(void *arg);
	void *arg;
};

struct lsm;

/*
 * Opens the store, and takes over the stores of earlier versions in its directory.  Returns NULL after logging why: a
 * disk error, a newer format, or a key that cannot be had.
 */
struct lsm *lsm_open(const struct lsm_options *o);
struct store lsm_store(struct lsm *s);
void lsm_events(struct lsm *s, const struct store_events *e); /* before the first poll */
void lsm_poll(struct lsm *s);                                 /* deliver events; cheap when there are none */
/*
 * Flushes the memtables, ends the worker and closes the files.  Cursors must be closed.  No more events are reported.
 */
void lsm_close(struct lsm *s);
bool lsm_is_compacting(const struct lsm *s);
uint64_t lsm_queued_bytes(const struct lsm *s);          /* that waited for the worker at the last poll */
uint64_t lsm_unflushed_bytes(const struct lsm *s);       /* bytes in memtables */
uint64_t lsm_stalled_us(struct lsm *s, uint64_t now_us); /* of its threads, as stall_look (disk/stall.h) */
void lsm_flush(struct lsm *s);                           /* begin to flush the memtables */
/*
 * Begins to purge the runs in which dropped groups have left many rows, and to collect garbage in blob files, as far as
 * the disk has room for that.  If the disk is full or the store is quiet, the same goes for deleted and overwritten
 * rows.  What a full disk has begun goes on when it has room again.  Call it once a second; it is cheap if there is
 * nothing to purge.
 */
void lsm_reclaim(struct lsm *s, bool disk_full);
/* Changes lsm_options.memory_bytes.  The caches shrink by one step at each call, so call it once a second. */
void lsm_resize(struct lsm *s, uint64_t memory_bytes);

/* The run or blob file with this number may be damaged.  It is replaced by a copy of its sound rows. */
void lsm_suspect(struct lsm *s, uint64_t file);
bool lsm_has_suspects(const struct lsm *s);       /* that are not replaced yet */
bool lsm_salvage_lacks_room(const struct lsm *s); /* for such a copy, so nobody knows yet which rows are lost */
uint64_t lsm_damaged_files(const struct lsm *s);  /* runs so replaced, and manifests mended, since the start */

struct lsm_saved; /* a damaged store that an earlier version has saved in a directory left-N */

/* Does the group need rows, and can its log continue from this slot? */
typedef bool lsm_saved_fits(void *arg, uint64_t group, uint64_t applied);

/* The newest saved store that fits any group without rows, or NULL.  Changes no file. */
struct lsm_saved *lsm_saved_find(struct lsm *s, lsm_saved_fits *fits, void *arg);
/*
 * Gives those groups their sound rows, and holes for the others, in one commit.  The store must be closed.
 * Frees saved.  False after logging why.
 */
bool lsm_saved_take_over(struct lsm_saved *saved);
/* Adds the ranges in the content of its file `gaps`.  False: that is malformed. */
bool lsm_saved_parse_gaps(struct bytes file, uint32_t next_space, struct holes **out);

/* From now on large rows are written to blob files, which versions below FORMAT_LEVEL_LARGE_ROWS cannot read. */
void lsm_blob_allow(struct lsm *s);

/* From now on runs are written in format 2, which versions below FORMAT_LEVEL_SST cannot read. */
void lsm_sst_allow(struct lsm *s);

/* From now on the manifest has a backup, and runs have outlines.  Both belong to FORMAT_LEVEL_REDUNDANCY. */
void lsm_backup_allow(struct lsm *s);
void lsm_examine_manifest(struct lsm *s); /* mends it from that backup, if it is damaged.  The disk must have room */

/*
 * From now on files are encrypted with this key of the keyring, and lsm_reclaim has all others rewritten.
 * Versions below FORMAT_LEVEL_ENCRYPTION cannot read them.
 */
void lsm_set_key(struct lsm *s, uint64_t key);
/*
 * Adds the size of the store's files by key, as last counted, and has them counted again.  No file will ever need a key
 * that this leaves out, unless it is set again.  False: there is no count since the start or since lsm_set_key.
 */
bool lsm_tally_keys(struct lsm *s, struct key_tally *out);

struct lsm_read_totals {                   /* of the loop */
	uint64_t index_bytes, block_bytes; /* in its cache */
	uint64_t hits, misses;             /* of blocks there */
	uint64_t fetches, fetched_bytes;   /* of what the page cache lacked, too */
};
struct lsm_read_totals lsm_read_totals(const struct lsm *s);

struct lsm_blob_totals {
	size_t files;
	uint64_t bytes;   /* of the rows in all blob files */
	uint64_t garbage; /* the part of them that no current run uses */
};
struct lsm_blob_totals lsm_blob_totals(const struct lsm *s);

struct lsm_purge_totals { /* in bytes of files */
	uint64_t change_logs;
	uint64_t obsolete; /* dropped, deleted and overwritten rows; an estimate */
};
/* change_bytes: the size of the rows of all change logs, which the store does not count. */
struct lsm_purge_totals lsm_purge_totals(const struct lsm *s, uint64_t change_bytes);

struct lsm_tombstone_totals { /* since the start */
	uint64_t passed;      /* by cursors, one by one */
	uint64_t seeks;       /* past a range that was known to have only tombstones */
	uint64_t flushes;     /* that reads have asked for */
};
struct lsm_tombstone_totals lsm_tombstones_totals(const struct lsm *s);

#endif
