/*
 * backup: the records of backups (job_state.h).  A backup has no items of its own.  It is a time, and prune keeps the
 * objects that a restore to that time needs.
 */
#ifndef ARCHIVE_FORMAT_BACKUP_H
#define ARCHIVE_FORMAT_BACKUP_H

#include "format/job_state.h"

#define BACKUP_KIND "backup"

/* Each function returns 0, or an exit code after logging why. */

struct backup_request {
	struct bytes name;
	struct bytes definition; /* the table's, as autoadmin describes it */
	bool system;             /* it is the final backup of a table that is to be deleted */
	bool final;              /* the same, and autoadmin has asked for it, not a router below format level 11 */
};

/*
 * Record the request in the catalogue and in the archive.  Sets id, and builds the backup in out unless that is NULL.
 * DDB_EXIT_NEGATIVE: the table is gone.
 */
int backup_create(struct archive *a, const struct backup_request *q, char id[JOB_STATE_ID_MAX], struct item_build *out);
/*
 * For an edit: record that the archive is complete up to `time`.  The entries up to `finished` release the locks that
 * were held then.  Unless is_done, this is the only step of a backup that is still to be read.
 */
int backup_enter(struct archive *a, struct job_state *r, uint64_t time, uint64_t finished, bool is_done);
/*
 * Mark the backup as not restorable; its status becomes DELETED.  The mark is a separate record, which earlier versions
 * ignore.  It goes into the folder a->id, and the backup is in `folder`, which may be a predecessor.
 */
int backup_mark_lost(struct archive *a, const char *folder, const char *id, const char *why);
int backup_unmark_lost(struct archive *a, const char *id); /* if it has a mark */
int backup_delete(struct archive *a, const char *id);
/*
 * Record that an attempt to make the backup has failed: delete it if `discard` is set, and otherwise mark it as lost.
 * If a process of another host has finished the backup meanwhile, nothing changes, and *is_made is set.
 */
int backup_fail(struct archive *a, const char *id, const char *why, bool discard, bool *is_made);
/* Build the record of ddb-protocol(5).  Returns DDB_EXIT_NEGATIVE, without logging, if there is no such backup. */
int backup_get(struct archive *a, const char *id, bool deleted, struct item_build *out);
struct bytes backup_why_lost(struct bytes backup); /* from such an item; empty: it is not lost */

/*
 * All backups of the folder a->id, oldest first, as backup_get builds them.  Hidden ones are included.  Call
 * records_fini in either case.
 */
int backup_list(struct archive *a, struct records *out);
bool backup_is_possible(uint64_t ms, uint64_t now_ms); /* false: this date is in the future */
/*
 * When all->v[i] was requested.  A date in the future stems from a wrong clock; the date of the next backup that has a
 * possible one stands in for it.
 */
uint64_t backup_created_ms(const struct records *all, size_t i, uint64_t now_ms);
/* The same for its expiry, which a wrong clock must not hasten.  Of its date and its time, the later possible one. */
uint64_t backup_made_ms(const struct records *all, size_t i, uint64_t now_ms);

/* From now on this cluster neither lists, describes nor restores that backup.  Its objects stay. */
int backup_hide(struct archive *own, const char *folder, const char *id);
int backup_unhide(struct archive *own, const char *folder, const char *id); /* once the backup is deleted */
/* The markers in the folder own->id; only id and folder are set.  Call records_fini in either case. */
int backup_list_hidden(struct archive *own, struct records *out);
int backup_is_hidden(struct archive *own, const char *folder, const char *id, bool *hidden);

#endif
