/*
 * mend: makes live tables restorable to the present again.  A check (verify.h) leaves an open COVERAGE_DAMAGE range for
 * each partition whose newest snapshot or log is lost.  This takes a snapshot of those, and a second check ends the
 * ranges.  So whoever finds the damage need not repair it, and a repair that is interrupted is resumed from the rows.
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_VERIFY_MEND_H
#define ARCHIVE_VERIFY_MEND_H

#include "format/job_state.h"

#define MEND_READ_AGAIN (-5) /* instead of an exit code */

/* Repair the tables with these names, or all tables and the users, roles and keys.  A failure stops no other repair. */
int mend_tables(struct archive *a, char *const *names, size_t n);

/*
 * Read a table as a restore to this time would.  After a failure, check and repair the table, and read it again.  The
 * caller holds push_lock.
 *   read_ms   stop reading after so long, and assume that the rest is intact; 0: read everything
 *   *is_lost  this time cannot be restored, but a later one probably can
 */
int mend_read(struct archive *a, uint64_t table, uint64_t time, uint64_t read_ms, bool *is_lost);

struct mend_backup {
	struct job_state *r;
	uint64_t time, finished; /* as for backup_enter */
	uint64_t findings;       /* from findings_hash, before the backup was read */
};

/*
 * Make a backup AVAILABLE after it has been read.  A check does not judge unfinished backups.  So if one has recorded
 * anything since the reading began, an object may have been damaged after it was read: the result is MEND_READ_AGAIN.
 */
int mend_finish_backup(struct mend_backup *b);

#endif
