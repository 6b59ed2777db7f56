/*
 * prune_plan: decides which objects of one table prune keeps, and lists the others.
 *
 * Of each partition it keeps:
 *  - the newest snapshot that is as old as the limit, and everything after it;
 *  - for each backup, the newest snapshot before the backup's time, and the log from there to the first entry after
 *    the last lock of that time has ended.  That entry proves that nothing is missing.
 * Does not: write or delete anything.
 */
#ifndef ARCHIVE_PRUNE_PRUNE_PLAN_H
#define ARCHIVE_PRUNE_PRUNE_PLAN_H

#include "format/inventory.h"
#include "format/retention.h"

#define PRUNE_PLAN_DAY_US 86400000000u

struct prune_plan {
	/* Set by the caller, who zeroes the rest. */
	struct archive *a;
	struct inventory *i;
	struct retention_backup *backup; /* of the table; the plan takes ownership */
	size_t backups;
	uint64_t now;     /* by this host's clock; names the object pruned/TIME of this run */
	uint64_t present; /* the time from which retention counts back */
	uint64_t limit;   /* the table must stay restorable from this time on */
	bool expired;     /* the table was dropped before the limit, so only its backups need anything */
	bool followed;    /* push --follow archives the table */
	bool check;       /* read the snapshots that become the oldest ones, and fail if one is damaged */

	/* The result. */
	struct retention keep;
	uint64_t floor; /* the earliest restorable time after the deletions; 0: unchanged */
	char **name;    /* the objects to delete */
	size_t names;
	size_t of_groups; /* so many are snapshots and segments; the others follow, and go last and in order */
	uint64_t bytes;   /* their size */
};

/* Returns 0, or an exit code after logging why.  Call prune_plan_fini in either case. */
int prune_plan_make(struct prune_plan *p);
/* For so long the present may advance, and the limit with it, until other snapshots or segments are to go. */
uint64_t prune_plan_lasts(const struct prune_plan *p);
void prune_plan_fini(struct prune_plan *p);

#endif
