/*
 * mend: sees to it that a table can be restored as it is now, whatever is damaged or missing in its archive.
 *
 * It reads what a restore would read.  A partition that cannot be read gets a new snapshot, and the table's floor moves behind it.  The times
 * from the damage up to the new floor are lost: a record says which (loss.h), and backups that cannot be restored any more are marked.
 * If no item has changed since a damaged snapshot, its parts are written again, and no time is lost.
 * Does not: delete a damaged segment, which somebody may still replace by a copy.
 */
#ifndef ARCHIVE_MEND_H
#define ARCHIVE_MEND_H

#include "push.h"

/* Each 0, or an exit code after saying why. */

/*
 * Push a table, which has just begun (push_begin), as push_settle does.  It can then be restored as of *time, which this chooses.
 * The caller has the table's lock (push_lock).
 *   read_ms  what is not read within so long counts as sound; 0: everything is read
 */
int mend_table(struct archive *a, struct push *p, uint64_t *time, uint64_t read_ms);
int mend_named(struct archive *a, const char *name);     /* lock, push and mend a table of the cluster */
/* Read every backup of a table.  Those that cannot be restored are marked, and those that can lose the mark.  *lost: how many cannot. */
int mend_backups(struct archive *a, uint64_t table, size_t *lost);

#endif
