/*
 * merge: replaces runs of small segments by merged ones (format/segment.h).
 * Source: cmd/ddb-archive/prune/DESIGN, Merging.
 */
#ifndef ARCHIVE_PRUNE_MERGE_H
#define ARCHIVE_PRUNE_MERGE_H

#include "format/inventory.h"
#include "format/retention.h"
#include "prune/erase.h"

#define MERGE_SEGMENTS_MIN 16 /* fewer are read as fast as one */

/*
 * Merge within the ranges that prune keeps, and delete the superseded segments that others have left.  The cluster must
 * have FORMAT_LEVEL_ARCHIVE.  Returns as erase_objects.  Damaged segments stay as they are, for verify and mend.
 */
int merge_table(struct archive *a, struct erase *e, const struct inventory *i, const struct retention *keep);

#endif
