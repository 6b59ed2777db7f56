/*
 * loss: which times and backups of a table cannot be restored, given the faults of its objects.
 * It asks pitr/restore_plan.h, as a restore does.  So it also notices rows that are missing, whatever the reason.
 * Functions that return int return 0, or an exit code after logging why.
 * Does not: change the archive, or read more of it than the heads of segments from format 1, and the log that leads
 * from a snapshot to a fault.
 */
#ifndef ARCHIVE_VERIFY_LOSS_H
#define ARCHIVE_VERIFY_LOSS_H

#include "format/inventory.h"
#include "verify/faults.h"

struct loss {
	/* Set by the caller, who zeroes the rest. */
	struct archive *a;
	const struct inventory *i; /* loaded */
	const struct faults *f;
	bool is_thorough; /* as in struct restore_plan */
	/* Unless NULL, this gets the names of the objects that a restore reads; *is_lost is then void. */
	struct row_list *needed;

	char why[COVERAGE_WHY_MAX]; /* the cause of the last loss */
	uint64_t missing_key;       /* as in struct faults_search, for the objects with the times that are judged */
	uint64_t time, finished;    /* private */
};

/*
 * Are the rows readable enough to tell?  In format 1 a definition or the end of a snapshot may be unknown because its
 * key is missing or a read has failed.  That would look like a loss.
 */
bool loss_is_decidable(const struct loss *l);
/* Can all partitions be restored to this time?  finished: that attribute of a backup; 0 if it is no backup's time. */
int loss_at(struct loss *l, uint64_t time, uint64_t finished, bool *is_lost);
/* The log of this partition is lost from the time *first on.  Lower that to the oldest lock that is held then. */
int loss_include_locked_times(struct loss *l, struct bytes partition, uint64_t *first);
/*
 * Add a COVERAGE_DAMAGE range to out for the times of each partition that the table's coverage offers in vain.  A range
 * is open if no snapshot follows it.
 */
int loss_of_times(struct loss *l, struct coverage *out);

#endif
