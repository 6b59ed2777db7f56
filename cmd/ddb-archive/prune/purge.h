/*
 * purge: frees the versions that a versioned bucket still has of objects that ddb deleted on purpose.  An earlier
 * release, or a process that was stopped halfway, leaves such versions.  The versions of all other objects stay,
 * because they may be the only way to undo somebody's mistake.
 */
#ifndef ARCHIVE_PRUNE_PURGE_H
#define ARCHIVE_PRUNE_PURGE_H

#include "format/inventory.h"
#include "run/cron.h"

/* Each function returns 0, or an exit code after logging why.  *left counts down how many objects may be purged. */

/* Purge the objects that the table's last prune did not keep, and its outdated floor, reach and pruned objects. */
int purge_table(struct archive *a, struct cron *cron, const struct inventory *i, uint64_t *left);
/* The outdated objects CLUSTER/reach/TIME. */
int purge_restorable_times(struct archive *a, struct cron *cron, uint64_t *left);
int purge_intents(struct archive *a, struct cron *cron, uint64_t *left);

#endif
