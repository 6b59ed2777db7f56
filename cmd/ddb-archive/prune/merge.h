/* merge: replaces runs of small segments by larger ones.  See DESIGN. */
#ifndef ARCHIVE_PRUNE_MERGE_H
#define ARCHIVE_PRUNE_MERGE_H

#include "format/inventory.h"
#include "run/cron.h"

#define MERGE_SEGMENTS_MIN 16 /* fewer are read as fast as one */

/*
 * Merge the table's segments, except those in `expiring`.  The folder must have a manifest.  Damaged segments stay as
 * they are, and the sweep deletes the objects that were replaced.
 * Returns 0, DDB_EXIT_INCOMPLETE without logging if the run must stop, or another exit code after logging why.
 */
int merge_table(struct archive *a, struct cron *cron, const struct inventory *i, const struct row_list *expiring);

#endif
