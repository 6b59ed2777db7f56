/*
 * purge: frees what a versioned bucket still has of objects that were deleted on purpose, by an earlier version or by a
 * process that was killed.  The versions of all other objects stay: they may be the only way back from somebody's
 * mistake.
 */
#ifndef ARCHIVE_PRUNE_PURGE_H
#define ARCHIVE_PRUNE_PURGE_H

#include "format/inventory.h"
#include "run/cron.h"

/*
 * Each returns 0, or an exit code after saying why.  *left: how many objects may still be purged; it is counted down.
 */

/* What the table's last prune has not kept, and its outdated times. */
int purge_table(struct archive *a, struct cron *cron, const struct inventory *i, uint64_t *left);
int purge_watermarks(struct archive *a, struct cron *cron, uint64_t *left); /* outdated objects CLUSTER/reach/TIME */

#endif
