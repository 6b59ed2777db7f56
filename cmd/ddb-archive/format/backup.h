/*
 * backup: records of backups (record.h).
 * A backup has no items of its own: `prune` keeps what the archive needs to restore the table as of the backup's time.
 */
#ifndef ARCHIVE_FORMAT_BACKUP_H
#define ARCHIVE_FORMAT_BACKUP_H

#include "format/job_state.h"

#define BACKUP_KIND "backup"

/* Each 0, or an exit code after saying why. */

/*
 * Write down that a backup is wanted.  definition: the table's, as autoadmin describes it; type: USER or SYSTEM.  id is
 * set.
 */
int backup_create(struct archive *a, struct bytes name, struct bytes definition, const char *type,
                  char id[JOB_STATE_ID_MAX]);
/* The archive has everything up to `time`.  finished: as in struct retention_backup. */
int backup_done(struct job_state *r, uint64_t time, uint64_t finished);
/*
 * It cannot be restored, for that reason; it is DELETED from now on.  The mark is a record of its own, which earlier
 * versions pass over.
 */
int backup_mark_lost(struct archive *a, const char *id, const char *why);
int backup_unmark_lost(struct archive *a, const char *id); /* the mark goes */
int backup_delete(struct archive *a, const char *id);
/* The item that agent.h describes, whole and closed.  DDB_EXIT_NEGATIVE, without a message: there is no such backup. */
int backup_get(struct archive *a, const char *id, bool deleted, struct item_build *out);
struct bytes backup_why_lost(struct bytes backup); /* of such an item; empty: it is not */

#endif
