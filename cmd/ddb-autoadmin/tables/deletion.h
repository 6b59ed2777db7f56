/*
 * deletion: tables that are DELETING while they wait for ddb-archive (cmd/ddb-autoadmin/tables/DESIGN, Deletions that
 * wait).
 * This module decides what such a table waits for, and reports why it makes no progress.  jobs.c has the requests of
 * ddb-archive, and tables_delete.c removes the table in the end.
 */
#ifndef AUTOADMIN_DELETION_H
#define AUTOADMIN_DELETION_H

#include "catalogue/state.h"

/* An attribute of a definition: the deletion_id whose final backup is AVAILABLE or was abandoned. */
#define DELETION_SETTLED "FinalBackupSettled"

#define DELETION_NO_AGENT_MS 15000 /* agents poll every 2 s */
#define DELETION_ERROR_MS 180000   /* an error is reported for so long; a job that keeps failing repeats it sooner */
#define DELETION_STILL_MS 300000   /* without any progress for so long, a deletion is reported as stuck */

/* Identifies this deletion of t, because a replica that was kept as the last copy can be deleted again.  0: none. */
uint64_t deletion_id(const struct autoadmin_table *t);
/* Must this plain table become DELETING, because it cannot be removed at once? */
bool deletion_must_wait(const struct autoadmin *a, const struct autoadmin_table *t);
bool deletion_needs_backup(const struct autoadmin *a, const struct autoadmin_table *t);
/* It does, no partition accepts writes, and no job is making the backup yet. */
bool deletion_may_begin_backup(const struct autoadmin *a, const struct autoadmin_table *t);
bool deletion_is_held(const struct autoadmin *a, const struct autoadmin_table *t); /* by that backup, or by a job */
/* What t is waiting for, as a text for clients, which the caller frees.  NULL: nothing prevents its removal. */
char *deletion_hold_on(const struct autoadmin *a, const struct autoadmin_table *t);

/* Write the definition that makes t DELETING, or that settles its final backup.  *new is for tables_update_done. */
void deletion_put_begun(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_table *t,
                        struct table *new);
void deletion_put_settled(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_table *t,
                          struct table *new);

/* A job of t has failed for this reason.  t may be NULL, or a table that is not being deleted. */
void deletion_note_error(struct autoadmin *a, struct autoadmin_table *t, struct bytes why);
void deletion_delay_backup(struct autoadmin *a, struct autoadmin_table *t); /* an attempt has ended without success */
void deletion_offer_backups(struct autoadmin *a, struct buf *list);         /* appends items, as job-poll lists them */
void deletion_report(struct autoadmin *a); /* sets a trouble for each deletion that is stuck */
void deletion_end_report(struct autoadmin *a, struct autoadmin_table *t); /* before t is removed */

#endif
