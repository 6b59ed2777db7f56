/*
 * purge: frees the versions that a versioned bucket still has of objects that ddb deleted on purpose.  An earlier
 * release, or a process that was stopped halfway, leaves such versions.  The versions of all other objects stay,
 * because they may be the only way to undo somebody's mistake.
 */
#ifndef ARCHIVE_PRUNE_PURGE_H
#define ARCHIVE_PRUNE_PURGE_H

#include "format/inventory.h"
#include "prune/erase.h"

/* Each function returns 0, or an exit code after logging why. */

/* The tables that have versions of deleted objects.  The caller frees *table. */
int purge_find_tables(struct archive *a, uint64_t **table, size_t *n);
/* Purge what the table's last prune did not keep, what is merged, and outdated floor, reach and pruned objects. */
int purge_table(struct archive *a, struct erase *e, const struct inventory *i);
/* The outdated objects CLUSTER/reach/TIME. */
int purge_restorable_times(struct archive *a, struct erase *e);
int purge_intents(struct archive *a, struct erase *e);

#endif
