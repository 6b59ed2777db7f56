/*
 * restore_plan: which rows a restore of one partition to a given time reads.  Restores follow it, prune keeps what it
 * names, verification learns from it what a lost object costs, and recovery whether a copy has all that is needed.
 *
 * A restore reads the newest snapshot as of that time, and then the log from the snapshot's slot on.  A partition that
 * a split has made may have no snapshot that is old enough.  Then the plan begins with a snapshot of its parent, or of
 * an earlier ancestor, and has one step for each log on the way.
 *
 * The rows suffice if each log has no hole up to an entry of that time or a later one, or up to a gap that begins no
 * earlier, or up to its end.  Whether the archive is complete up to that time at all is the caller's question: the
 * table's coverage, or a backup, must say so.
 * Does not: do I/O, except for the heads of segments from format 1 (inventory.h).
 */
#ifndef ARCHIVE_PITR_RESTORE_PLAN_H
#define ARCHIVE_PITR_RESTORE_PLAN_H

#include "format/inventory.h"

#define RESTORE_PLAN_STEPS_MAX 65

struct restore_plan_step {
	const struct inventory_group *g;
	uint64_t slot;       /* the first that is replayed */
	size_t begin, end;   /* the segments g->segment[begin] to g->segment[end - 1]; the last may be a gap */
	uint64_t split_time; /* later entries are in the log of the next step; UINT64_MAX for the last one */
};

struct restore_plan {
	/* Set by the caller, who zeroes the rest. */
	uint64_t group, time;
	/*
	 * An item may be locked at `time`, and a restore then reads on to the entry that releases it.  The steps
	 * include the log up to `until`, as far as it has no hole.  For a backup this is its attribute Finished.  0:
	 * the same as time.
	 */
	uint64_t until;
	uint64_t snapshot_time; /* begin with a snapshot as of this earlier time; 0: the same as time */
	bool is_backup;         /* a finished backup has this time, so a gap that may begin earlier does not */
	bool is_thorough;       /* read all heads from format 1; otherwise only the reader finds a hole among them */

	const struct inventory_snapshot *snapshot; /* of step[0].g; NULL: there is none, and no step either */
	struct restore_plan_step step[RESTORE_PLAN_STEPS_MAX];
	size_t steps;
	/* If the rows do not suffice: the first slot that is missing, and its partition.  slot 0: a snapshot is. */
	uint64_t missing_group, missing_slot;
};

static inline uint64_t restore_plan_begins(const struct restore_plan *p)
{
	return p->snapshot_time > 0 ? p->snapshot_time : p->time;
}

/*
 * Returns 0, or DDB_EXIT_WINDOW without logging if the rows do not suffice, or another exit code after logging why.
 * With DDB_EXIT_WINDOW the plan still has the rows up to each hole.  It points into i, which must be loaded.
 */
int restore_plan_make(struct archive *a, const struct inventory *i, struct restore_plan *p);

/* Call each for the rows of the snapshot and of the segments, until it returns other than 0.  Returns that. */
int restore_plan_each_row(const struct restore_plan *p, int (*each)(void *arg, const struct manifest_row *row),
                          void *arg);

#endif
