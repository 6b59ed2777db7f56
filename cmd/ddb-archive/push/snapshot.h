/*
 * snapshot: copies the items of a partition into the archive, while others write.
 * The items are read page by page, so each page is as of another moment.  The entries of the log from the snapshot's
 * slot on make them all as of one: applied in order, they leave the newest version of each item that has changed
 * meanwhile.
 */
#ifndef ARCHIVE_PUSH_SNAPSHOT_H
#define ARCHIVE_PUSH_SNAPSHOT_H

#include "cluster/locate.h"
#include "format/chain.h"

#define SNAPSHOT_TAKEN (-1) /* another process takes one from the same slot */
#define SNAPSHOT_SPLIT (-2) /* the partition was split meanwhile */

/*
 * A snapshot from slot c->next on.
 *   between  called again and again meanwhile, so that the log is archived, too, however long this takes; it may change
 *            c
 * 0, SNAPSHOT_TAKEN, SNAPSHOT_SPLIT, or an exit code after saying why.
 */
int snapshot_take(struct archive *a, const struct location *p, struct location_part *part, struct chain *c,
                  int (*between)(void *arg), void *arg);

#endif
