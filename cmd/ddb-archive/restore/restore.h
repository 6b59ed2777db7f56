/*
 * restore: creates a table from the archive of another one.
 * While its definition has the attribute Restore, the new table is closed to clients, so nobody sees it half full.  The
 * attribute also names the source and the time, so any process can resume the restore.
 * Does not: choose the time.
 */
#ifndef ARCHIVE_RESTORE_RESTORE_H
#define ARCHIVE_RESTORE_RESTORE_H

#include "format/job_state.h"
#include "pitr/pitr.h"

/*
 * Create the table `name` as a copy of p as of `time`.  whole: copy all settings, because the source no longer exists.
 * Returns 0, or an exit code after logging why.  After a failure the table is gone, or the agent resumes the restore.
 */
int restore_table(struct archive *a, const struct pitr *p, uint64_t time, const char *name, bool whole);
/*
 * Fill a table that has the attribute Restore; leave any other alone.  If the source's archive turns out to be damaged,
 * record that (verify/verify.h).
 * Unless give_up is NULL, delete the table instead, and return DDB_EXIT_NEGATIVE.  autoadmin gives that reason to
 * clients that ask for it.
 */
int restore_resume(struct archive *a, const char *name, const char *give_up);

/*
 * Clean up after an import.  If its table is still closed, open it with the items that it has, or delete it if the
 * import recorded no step.
 */
int restore_end_import(struct job_state *r);
/* The same, and record the import as FAILED.  Returns DDB_EXIT_NEGATIVE when done. */
int restore_give_up_import(struct job_state *r, const char *why);

#endif
