/*
 * capture: archives the present state of a table as soon as possible, for backups, exports and shutdowns.
 * It takes snapshots only if the table cannot be restored without them, and waits for other processes only then.
 * Each function returns 0, or an exit code after logging why.  Call push_end in either case.
 */
#ifndef ARCHIVE_PUSH_CAPTURE_H
#define ARCHIVE_PUSH_CAPTURE_H

#include "push/push.h"

/*
 * After the log: stage the first snapshots of a small table, unless another process holds push_lock.  That takes little
 * time and memory.  Any other table is left as it is.
 */
int capture_if_small(struct archive *a, const char *table, struct push *p);
/* After the log: take the first snapshots, or those after a gap, or wait for the process that takes them. */
int capture_snapshots(struct archive *a, const char *table, struct push *p);
/*
 * Begin p, archive the log and those snapshots, and commit a final *time after all acknowledged writes.  id: the
 * table's, or 0 for any.  DDB_EXIT_NEGATIVE also if the table is gone.  p must be zeroed but for its `edit`, which
 * shares that commit, and may read *time and p.
 */
int capture_table(struct archive *a, const char *table, uint64_t id, struct push *p, uint64_t *time);

#endif
