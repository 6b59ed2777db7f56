/*
 * mend: sees to it that a table can be restored as it is now, whatever is damaged or missing in its archive.
 *
 * It reads what a restore would read.  A partition that cannot be read gets a new snapshot, and the table's floor moves
 * behind it.  The times from the damage up to the new floor are lost: a record says which (loss.h), and backups that
 * cannot be restored any more are marked.  Only an object that is missing or fails its checksum is damage, and only if
 * a second reading says so, too.  An I/O error that stays costs a new snapshot, but no time and no backup.
 * Does not: delete or replace a damaged object, which somebody may still replace by a copy.
 */
#ifndef ARCHIVE_PUSH_REPAIR_H
#define ARCHIVE_PUSH_REPAIR_H

#include "push/push.h"

#define REPAIR_TRIES 3      /* an I/O error that comes so often counts as one that stays */
#define REPAIR_RETRY_MS 300 /* between the first two tries, and twice as long before the third */

/* Each 0, or an exit code after saying why. */

/*
 * Push a table, which has just begun (push_begin), as push_finalize does.  It can then be restored as of *time, which
 * this chooses.  The caller has the table's lock (push_lock).
 *   read_ms  what is not read within so long counts as sound; 0: everything is read
 */
int repair_table(struct archive *a, struct push *p, uint64_t *time, uint64_t read_ms);
int repair_by_name(struct archive *a, const char *name); /* lock, push and mend a table of the cluster */
/*
 * Read every backup of a table.  Those that cannot be restored are marked, and those that can lose the mark.  *lost:
 * how many cannot.
 *   unreadable  an I/O error that stays marks a backup, too
 */
int repair_backups(struct archive *a, uint64_t table, bool unreadable, size_t *lost);
int repair_backup(struct archive *a, uint64_t table, const char *id); /* one of them, which only damage marks */

#endif
