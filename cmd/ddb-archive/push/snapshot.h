/*
 * snapshot: copies the items of a partition into the archive while clients keep writing.
 * The snapshot is fuzzy: each page of items is read at another moment.  Replaying the log from the snapshot's slot
 * makes it consistent, because that overwrites every item that changed meanwhile.
 */
#ifndef ARCHIVE_PUSH_SNAPSHOT_H
#define ARCHIVE_PUSH_SNAPSHOT_H

#include "calls/locate.h"
#include "format/chain.h"

#define SNAPSHOT_TAKEN (-1) /* another process has begun one at the same slot; the log has a later slot now */
#define SNAPSHOT_SPLIT (-2) /* the partition was split meanwhile */

/*
 * Take a snapshot at slot c->next.  Returns 0, SNAPSHOT_TAKEN, SNAPSHOT_SPLIT, or an exit code after logging why.
 *   between  called between parts, on this thread, so that the log is archived however long this takes; it may change c
 */
int snapshot_take(struct archive *a, const struct location *p, struct location_part *part, struct chain *c,
                  int (*between)(void *arg), void *arg);

#endif
