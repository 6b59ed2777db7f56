/*
 * prune_plan: decides which rows of one table prune removes.  It keeps those that are read by
 *  - a restore to the limit, or to any later time;
 *  - the restore of a backup.
 * A backup that is not finished may get any time after its request, so it lowers the limit.
 * Does not: do I/O, except for the heads of segments from format 1 (format/inventory.h).
 */
#ifndef ARCHIVE_PRUNE_PRUNE_PLAN_H
#define ARCHIVE_PRUNE_PRUNE_PLAN_H

#include "format/inventory.h"
#include "format/records.h"
#include "legacy/legacy_pruned.h"

#define PRUNE_PLAN_DAY_US UINT64_C(86400000000)

struct prune_plan {
	/* Set by the caller, who zeroes the rest.  The plan may lower `limit`, and clear `expired`. */
	struct archive *a;
	const struct inventory *i;
	const struct records *backups; /* of all tables */
	uint64_t limit;                /* the table must stay restorable from this time on */
	bool expired;                  /* the table was dropped before the limit, so only its backups need anything */
	bool is_legacy;                /* the folder has format 1, so an earlier version may work in it, too */

	/* The result. */
	struct row_list rows; /* the snapshots and segments to remove */
	uint64_t floor;       /* the earliest restorable time without them */
	uint64_t base_slots;  /* the sum of the slots of the snapshots with which the period begins */
	bool has_backups;
	struct legacy_pruned_range *kept; /* at least one for each partition */
	size_t kepts;
	struct row_list needed; /* private: the segments that stay */
};

/* Returns 0, or an exit code after logging why.  Call prune_plan_fini in either case. */
int prune_plan_make(struct prune_plan *p);
void prune_plan_fini(struct prune_plan *p); /* the plan can then be made again */

#endif
