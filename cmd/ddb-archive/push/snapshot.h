/*
 * snapshot: copies the items of a partition into the archive while clients keep writing.
 * The snapshot is fuzzy: each page of items is read at another moment.  Replaying the log from the snapshot's slot
 * makes it consistent, because that overwrites every item that changed meanwhile.
 */
#ifndef ARCHIVE_PUSH_SNAPSHOT_H
#define ARCHIVE_PUSH_SNAPSHOT_H

#include "push/push_part.h"

#define SNAPSHOT_SPLIT (-2) /* instead of an exit code: the partition was split meanwhile */

bool snapshot_is_small(const struct push_part *o); /* it would take little time and memory */
/*
 * Stage a snapshot at slot o->c->next.  Returns 0, SNAPSHOT_SPLIT, CHAIN_OUTDATED, or an exit code after logging why.
 *   between  called between parts, on this thread, so that the log is archived however long this takes
 */
int snapshot_take(const struct push_part *o, int (*between)(const struct push_part *o));

#endif
