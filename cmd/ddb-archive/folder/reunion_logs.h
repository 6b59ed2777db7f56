/*
 * reunion_logs: unites the logs of a lost branch with those of the manifest; see reunion.h.
 */
#ifndef ARCHIVE_FOLDER_REUNION_LOGS_H
#define ARCHIVE_FOLDER_REUNION_LOGS_H

#include "format/archive.h"
#include "manifest/row_list.h"

/*
 * Within an edit, add the segments among `lost`, which has all rows of the branch.  This must precede the addition of
 * its snapshots and tables.  Returns 0, or an exit code after logging why.
 */
int reunion_logs_add(struct archive *a, const struct row_list *lost);

#endif
