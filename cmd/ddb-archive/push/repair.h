/*
 * repair: makes a table restorable to the present again when its archive is damaged (`ddb-archive mend`).
 *
 * It reads what a restore would read.  An unreadable partition gets a new snapshot, and the table's floor moves past
 * that.  The times from the damage up to the new floor are lost: they are recorded (lost_range.h), and backups that are
 * no longer restorable are marked.
 * An object counts as damaged only if two reads find it missing or with a wrong checksum.  A persistent I/O error
 * causes a new snapshot, but no times or backups are given up.
 * Does not: delete or replace a damaged object, because an operator may still restore it from a copy.
 */
#ifndef ARCHIVE_PUSH_REPAIR_H
#define ARCHIVE_PUSH_REPAIR_H

#include "format/records.h"
#include "push/push.h"

#define REPAIR_TRIES 3 /* an I/O error counts as persistent after so many tries */

void repair_pause(struct archive *a, unsigned failures); /* before the next try, after so many failed ones */
/* After push_begin: has this partition had a snapshot, and has none now? */
bool repair_has_lost_snapshot(const struct push *p, size_t part);

/* Each function returns 0, or an exit code after logging why. */

int repair_read_table(struct archive *a, uint64_t table, uint64_t time); /* as a restore would; repairs nothing */

/*
 * Push a table as push_finalize does, and repair it.  Sets *time to a time as of which it is restorable.  The caller
 * holds push_lock and has just called push_begin.
 *   time     NULL: no final time is needed, so a sound table gets no entry
 *   read_ms  stop reading after so long, and assume that the rest is intact; 0: read everything
 */
int repair_table(struct archive *a, struct push *p, uint64_t *time, uint64_t read_ms);
int repair_by_name(struct archive *a, const char *name); /* lock, push and repair a table */
/*
 * Read every backup of a table.  Mark those that cannot be restored, count them in *lost, and unmark the others.
 *   all         from backup_list
 *   unreadable  also mark a backup that has a persistent I/O error
 */
int repair_backups(struct archive *a, const struct records *all, uint64_t table, bool unreadable, size_t *lost);
int repair_backup(struct archive *a, uint64_t table, const char *id); /* the same for one; only damage marks it */

#endif
