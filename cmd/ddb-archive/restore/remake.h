/*
 * remake: makes a table in the cluster from what the archive has of another one.
 * As long as its definition has the attribute Restore, the table keeps clients out, so nobody sees it half full.  What is to be done stands
 * there, too: whoever finds such a table can fill it.
 * Does not: choose the time.
 */
#ifndef ARCHIVE_REMAKE_H
#define ARCHIVE_REMAKE_H

#include "format/record.h"
#include "pitr/past.h"

/*
 * Make the table `name` like p as of `time`, and fill it.  whole: with all settings, because the source is gone.
 * 0, or an exit code after saying why; then there is no such table, or the cluster's agent goes on with it.
 */
int remake_table(struct archive *a, const struct past *p, uint64_t time, const char *name, bool whole);
/* Fill a table that has the attribute Restore; any other stays as it is.  If the archive is damaged, that of the source is mended (mend.h). */
int remake_fill(struct archive *a, const char *name);
/* Delete such a table; whoever asks for it is told why.  DDB_EXIT_NEGATIVE when that is done. */
int remake_give_up(struct archive *a, const char *name, const char *why);

/* An import is over.  Its table, if that is still closed, is opened with the items that it has; it is deleted if no step was made. */
int remake_end_import(struct record *r);
/* The same, and the import is FAILED.  DDB_EXIT_NEGATIVE when that is done. */
int remake_give_up_import(struct record *r, const char *why);

#endif
