/*
 * run: a sorted run: an immutable file of rows in key order, with a Bloom filter of its keys.  It is an SST
 * (disk/sst/sst.h), or in format 1 an SQLite database (sql_run.h).  Formats: ddb-store(5).
 *
 * A key here begins with the number of its space, RUN_SPACE_BYTES, big-endian.  A row with n = 0 is a tombstone.
 * A row may be a reference to a blob file (blob.h); readers get the reference.
 * Functions that return int return -1 after logging an error, with the file's name.
 * A reader belongs to one thread.
 * The reads of an SST may also return RUN_MISSED (disk/cache/fetch.h), and can be repeated then.
 * Fault points: store.open, store.read.
 */
#ifndef NODE_DISK_RUN_RUN_H
#define NODE_DISK_RUN_RUN_H

#include "store/store.h"

#define RUN_SPACE_BYTES 4
#define RUN_MISSED (-2)

#define RUN_DAMAGED_SUFFIX ".damaged"

int run_say_damaged(const char *path, const char *what); /* returns -1 */

void run_key(struct buf *out, uint32_t space, struct bytes key); /* clears out */
uint32_t run_space(struct bytes key);

static inline struct bytes run_short_key(struct bytes key) /* without its space */
{
	return key.n > 0 ? (struct bytes){ key.p + RUN_SPACE_BYTES, key.n - RUN_SPACE_BYTES } : key;
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

struct run_writer;

/* name: of the new file in dir, which is open as dir_fd.  key: one of the keyring, or KEYRING_NONE. */
struct run_writer *run_create_sst(const char *dir, int dir_fd, const char *name, uint64_t number, uint64_t key);
/* In format 1.  bytes and row_bytes: the expected size of the run and of one row.  They decide the page size. */
struct run_writer *run_create(const char *path, uint64_t number, uint64_t bytes, size_t row_bytes);
void run_compress_lightly(struct run_writer *w);                       /* as sst_write_compress_lightly */
void run_with_outline(struct run_writer *w);                           /* before the first row; format 1 has none */
int run_add(struct run_writer *w, struct bytes key, struct bytes row); /* keys ascend */
uint64_t run_written(const struct run_writer *w);                      /* bytes of rows so far */
uint64_t run_written_locked(const struct run_writer *w);               /* rows that a transaction has locked */
/* Completes the file and closes it, without a sync.  Frees w, also on failure. */
int run_finish(struct run_writer *w);
void run_abort(struct run_writer *w); /* the file stays, unusable */

/* --- reading ------------------------------------------------------------------------------------------------------ */

struct run;

struct sst_context;

bool run_is_sst(const char *path); /* by the file itself, also if it is damaged */
/* In either format.  read_only: format 1 is not mapped, so that an error of the disk raises no signal. */
struct run *run_open(const char *path, uint64_t number, bool read_only);
struct run *run_open_sql(const char *path, uint64_t number, bool read_only);
/* Does no I/O.  context = NULL: it gets one of its own, whose reads wait for the disk. */
struct run *run_open_sst(const char *path, uint64_t number, struct sst_context *context);
/* a store of an earlier version: all its keys are of one space */
struct run *run_open_old(const char *path, uint32_t space);
void run_close(struct run *r);         /* no walk may be open */
bool run_is_busy(const struct run *r); /* a walk is open */

/* The hash that run_get and run_worth need.  It is the same for all runs, so a read computes it once. */
uint64_t run_hash(struct bytes key);
/* Makes a later run_may_have_key with this hash faster, if there is other work to do in between. */
void run_prefetch(const struct run *r, uint64_t hash);
int run_may_have_key(struct run *r, uint64_t hash); /* asks the filter.  0: the key is not in this run; else 1 */
/* 1: found, and appended to row (a tombstone appends nothing).  0: not in this run. */
int run_get(struct run *r, struct bytes key, uint64_t hash, struct buf *row);

/* What the row under key adds to the counts of its group, without reading the row.  1: found; 0: not in this run. */
int run_worth(struct run *r, struct bytes key, uint64_t hash, struct store_worth *out);

/* An item collection: the rows with one partition key, which is what a Query reads. */
struct run_collection {
	uint64_t hash; /* of space and hash of the partition key */
	uint64_t item; /* of the key of the item, if the table has no sort key */
};
/* False: the keys in from <= key <= until may have several partition keys. */
bool run_collection_of(struct bytes from, struct bytes until, struct run_collection *out);
int run_may_have(struct run *r, const struct run_collection *c); /* 0: none of its rows is in c; else 1 */

struct run_walk;
/* From the first key >= from, reverse: from the last <= from; from.n = 0: all. */
struct run_walk *run_seek(struct run *r, struct bytes from, bool reverse);
/* until and narrow: hints, as for sst_walk_new. */
struct run_walk *run_seek_range(struct run *r, struct bytes from, struct bytes until, bool reverse, bool narrow);
int run_next(struct run_walk *w, struct bytes *key, struct bytes *row); /* 1, valid until the next call; 0 at the end */
void run_ahead(struct run_walk *w);                                     /* as sst_walk_ahead */
struct bytes run_rest(const struct run_walk *w);                        /* as sst_walk_rest */
void run_sample(struct run_walk *w, uint32_t one_in);                   /* as sst_walk_sample; format 1 reads all */
void run_end(struct run_walk *w);

/*
 * Reads all blocks, and calls each with every damaged key range, from <= key < until (n = 0: unbounded).  -1: the
 * damage is not limited to blocks.  Only for a run that was opened read_only.
 */
int run_check(struct run *r, void (*each)(void *arg, struct bytes from, struct bytes until), void *arg);

/*
 * After a walk has failed: a walk from the end of the next damaged key range.  at: the last key that was read, or the
 * one that was sought; it becomes the new walk's, and must outlive it.  NULL: nothing more can be read.  Only for a run
 * that was opened read_only.  The first call reads the whole run.
 */
struct run_walk *run_seek_past_damage(struct run *r, struct buf *at);

struct run_remains {
	int (*row)(void *arg, struct bytes key, struct bytes row);      /* may be NULL; other than 0 ends the search */
	void (*lost)(void *arg, struct bytes from, struct bytes until); /* as `each` of run_check */
	void *arg;
	bool strict;         /* the lost rows will be given up, so an error that may pass ends the search */
	struct buf *outline; /* NULL, or it gets the run's outline (run_outline.h), if that is sound */
};

/* Goes through the sound rows and the lost key ranges of an SST, in order.  Returns 0, -1, or the result of `row`. */
int run_find_remains(struct run *r, const struct run_remains *to);

/* Calls each with every key that is locked here, in order. */
int run_locked(struct run *r, void (*each)(void *arg, struct bytes key), void *arg);

#endif
