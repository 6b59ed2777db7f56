/*
 * backup: the records of backups (job_state.h).  A backup has no items of its own.  It is a time, and prune keeps the
 * objects that a restore to that time needs.
 */
#ifndef ARCHIVE_FORMAT_BACKUP_H
#define ARCHIVE_FORMAT_BACKUP_H

#include "format/job_state.h"

#define BACKUP_KIND "backup"

/* Each function returns 0, or an exit code after logging why. */

/*
 * Record the request for a backup, and set id.  definition: the table's, as autoadmin describes it.  type: USER or
 * SYSTEM.
 */
int backup_create(struct archive *a, struct bytes name, struct bytes definition, const char *type,
                  char id[JOB_STATE_ID_MAX]);
/* Record that the archive is complete up to `time`.  finished: as in struct retention_backup. */
int backup_done(struct job_state *r, uint64_t time, uint64_t finished);
/* Record the same as the only step of a backup that is still to be read. */
int backup_fix_time(struct job_state *r, uint64_t time, uint64_t finished);
int backup_fixed_time(struct job_state *r, uint64_t *time, uint64_t *finished); /* reads that step */
/*
 * Mark the backup as not restorable; its status becomes DELETED.  The mark is a separate record, which earlier versions
 * ignore.
 */
int backup_mark_lost(struct archive *a, const char *id, const char *why);
int backup_unmark_lost(struct archive *a, const char *id); /* if it has a mark */
int backup_delete(struct archive *a, const char *id);
/* Build the item that agent.h describes.  Returns DDB_EXIT_NEGATIVE, without logging, if there is no such backup. */
int backup_get(struct archive *a, const char *id, bool deleted, struct item_build *out);
struct bytes backup_why_lost(struct bytes backup); /* from such an item; empty: it is not lost */

#endif
