/*
 * lsm_tombstones: keeps cursors from passing the same tombstones again and again.  It remembers where they lie close
 * together, and has them flushed and compacted.  Source: cmd/ddb-node/disk/lsm/DESIGN, Tombstones.
 */
#ifndef NODE_DISK_LSM_LSM_TOMBSTONES_H
#define NODE_DISK_LSM_LSM_TOMBSTONES_H

#include "disk/lsm/lsm.h"
#include "store/empty_ranges.h"

struct lsm_tombstones { /* of the store */
	struct empty_ranges empty;
	uint64_t state;       /* 1 + the number of batches that were added */
	uint64_t in_memtable; /* passed by slow reads, since the last flush that they have asked for */
	struct lsm_tombstone_totals totals;
};

struct lsm_passed { /* what one cursor has passed; zeroed at first */
	/*
	 * lsm_tombstones.state when it was opened; 0: it is a snapshot.  Only a cursor that reads the current state may
	 * use and add empty ranges.
	 */
	uint64_t state;
	uint64_t rows, tombstones;
	unsigned unreported; /* tombstones since it last came back with one */
	unsigned streak;     /* tombstones since the last row */
	/* The keys, with their space, between which the latest streak is noted; last.n = 0: it is too short. */
	struct buf first, last;
	struct buf streaks; /* the earlier ones: a list of these two keys */
	/* Estimates, from a sample: */
	uint64_t in_memtable, in_runs;
	struct buf low, high; /* the keys between which those in runs lie, with their spaces */
};

enum lsm_tombstone_action {
	LSM_TOMBSTONE_PASS,   /* go on to the next key */
	LSM_TOMBSTONE_REPORT, /* come back with this one (store_ops.step) */
	LSM_TOMBSTONE_SEEK,   /* go on from the key in `to` */
};

/* A cursor has met a tombstone.  key, and what is put into `to`, begin with their space. */
enum lsm_tombstone_action lsm_tombstones_meet(struct lsm *s, struct lsm_passed *p, struct bytes key, bool reverse,
                                              struct buf *to);

static inline void lsm_tombstones_row(struct lsm_passed *p) /* it has met a row */
{
	p->rows++;
	p->streak = 0;
}

/* The cursor is being closed.  missed: within an attempt that has missed, so the read will be repeated. */
void lsm_tombstones_close(struct lsm *s, struct lsm_passed *p, bool missed);
void lsm_tombstones_add(struct lsm *s, uint32_t space, const struct store_batch *b); /* the memtable gets these rows */

#endif
