/*
 * restore: makes a table in the cluster from what the archive has of another one.
 * As long as its definition has the attribute Restore, the table keeps clients out, so nobody sees it half full.  What
 * is to be done stands there, too: whoever finds such a table can fill it.
 * Does not: choose the time.
 */
#ifndef ARCHIVE_RESTORE_RESTORE_H
#define ARCHIVE_RESTORE_RESTORE_H

#include "format/job_state.h"
#include "pitr/pitr.h"

/*
 * Make the table `name` like p as of `time`, and fill it.  whole: with all settings, because the source is gone.
 * 0, or an exit code after saying why; then there is no such table, or the cluster's agent goes on with it.
 */
int restore_table(struct archive *a, const struct pitr *p, uint64_t time, const char *name, bool whole);
/*
 * Fill a table that has the attribute Restore; any other stays as it is.  If the archive is damaged, that of the source
 * is mended (mend.h).
 */
int restore_fill(struct archive *a, const char *name);
/* Delete such a table; whoever asks for it is told why.  DDB_EXIT_NEGATIVE when that is done. */
int restore_give_up(struct archive *a, const char *name, const char *why);

/*
 * An import is over.  Its table, if that is still closed, is opened with the items that it has; it is deleted if no
 * step was made.
 */
int restore_end_import(struct job_state *r);
/* The same, and the import is FAILED.  DDB_EXIT_NEGATIVE when that is done. */
int restore_give_up_import(struct job_state *r, const char *why);

#endif
