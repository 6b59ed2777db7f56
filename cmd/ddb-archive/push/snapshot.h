/*
 * snapshot: copies the items of a partition into the archive while clients keep writing.
 * The snapshot is fuzzy: each page of items is read at another moment.  Replaying the log from the snapshot's slot
 * makes it consistent, because that overwrites every item that changed meanwhile.
 */
#ifndef ARCHIVE_PUSH_SNAPSHOT_H
#define ARCHIVE_PUSH_SNAPSHOT_H

#include "push/push_part.h"

/* Instead of an exit code: */
#define SNAPSHOT_SPLIT (-2) /* the partition was split meanwhile; try again when the new ones are known */
#define SNAPSHOT_LARGE (-4) /* the snapshot needs much memory; try again with may_be_large */

bool snapshot_is_small(const struct push_part *o); /* it would take little time and memory */
/*
 * If a snapshot is due, stage it at slot o->c->next, and the log after it; with log_only, set o->p->due instead.  The
 * log is complete up to *restorable_time, both before and afterwards.  Returns 0, one of the above, CHAIN_OUTDATED, or
 * an exit code after logging why.
 */
int snapshot_if_due(const struct push_part *o, bool may_be_large, uint64_t *restorable_time);

#endif
