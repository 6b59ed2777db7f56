/*
 * agent: the daemon of ddb-archive.  It answers ddb-router's requests about backups, restores, exports and imports, and
 * starts a job for each.  One more job archives the tables with point-in-time recovery continuously.
 *
 * Requests are `admin` messages and answers are `admin_done` (common/proto/messages.def), as with ddb-autoadmin.  Each
 * verb is listed with the meaning of the field `name`, and with the attributes of the item in `body`.
 * If `name` begins with a namespace (data/namespace.h), records about other tables are neither found nor listed.
 *
 *	window TABLE           Table (its id) and First, both optional.  First "probe" tests writing; "push" starts
 *	                       archiving the table.  Answers Earliest and Latest, or neither if nothing is restorable.
 *	                       After gaps and recoveries also Earlier: the periods before them, oldest first, as maps
 *	                       of From and To.
 *	backup-create TABLE    BackupName, Definition, Type (default USER).  Answers a backup.
 *	backup-get ARN         Answers a backup.
 *	backup-delete ARN      Answers a backup with the status DELETED.
 *	backup-pending TABLE   Answers BACKUP_IN_USE if this agent works on a user's backup of the table.  Only for
 *	                       clusters with earlier versions; otherwise the catalogue decides (calls/job_verbs.h).
 *	backup-list ARN        TableName, From and Until (ms), Type, all optional.  Answers up to `limit` backups after
 *	                       the ARN (empty: from the first), each with a length prefix; sets `more` if others follow.
 *	restore NEW-TABLE      Definition, and either Backup (an ARN), or Source (a name), Table (its id) and Time
 *	                       (default: the latest).  Answers as autoadmin does to `create`.
 *	export-create TABLE    The attributes marked + below.  Answers an export.
 *	export-get ARN         Answers an export.
 *	export-list ARN        TableName and TableId, optional.  Like backup-list, but newest first.
 *	import-create NEW-TABLE, import-get ARN, import-list ARN: likewise.
 *	bulk-create TABLE, bulk-get ARN, bulk-list ARN: likewise.
 *	bulk-cancel ARN        Answers the bulk put as it was before.
 *
 * A backup is an item:
 *	BackupArn, BackupName, Status (CREATING, AVAILABLE, DELETED), Type (USER, SYSTEM)
 *	Created (ms)                    when it was requested
 *	Time                            it holds the table as of this time; missing while it is CREATING
 *	Progress                        the answer to job-describe; only from backup-get, while it is CREATING
 *	Lost                            why it cannot be restored; it is DELETED then
 *	OtherTimeline                   its folder, if it was made there after the histories parted
 *	Items, Bytes                    of the table at the request
 *	Table, TableName, Definition    the source's id and name, and autoadmin's description of it
 *
 * An export is an item.  An optional attribute that the request omits stays missing:
 *	ExportArn, Status (IN_PROGRESS, COMPLETED, FAILED)
 *	Type+ (FULL_EXPORT, INCREMENTAL_EXPORT), Format+ (DYNAMODB_JSON, ION), ClientToken+
 *	Bucket+, BucketOwner+, Prefix+, SseAlgorithm+, SseKey+
 *	Time+                           of a full export; default: the latest
 *	From+, To+, View+               of an incremental export.  View: NEW_IMAGE or NEW_AND_OLD_IMAGES
 *	TableName, TableId+             the source; TableId as in DescribeTable
 *	Started, Ended (ms)
 *	Items, Bytes, Manifest          once it is COMPLETED.  Manifest: the object's name in the bucket
 *	FailureCode, FailureMessage     once it is FAILED
 *
 * An import is an item:
 *	ImportArn, Status (IN_PROGRESS, COMPLETED, FAILED)
 *	Format+ (DYNAMODB_JSON, ION, CSV), Compression+ (GZIP, ZSTD, NONE), ClientToken+
 *	Bucket+, BucketOwner+, Prefix+
 *	Delimiter+, Headers+ (a list)   for CSV
 *	Definition+                     as for autoadmin's `create`; later its description, if the table exists
 *	Started, Ended (ms)
 *	Read, Items, Errors, Bytes      items read, written and rejected; the size of the files
 *	FailureCode, FailureMessage     once it is FAILED
 *
 * A bulk put is an item, too; ddb-archive(5) lists its attributes.  Its Status may also be CANCELLING.  The router
 * derives the API's other statuses from Errors and FailureCode.
 *
 * Times are microseconds since 1970 unless marked (ms).  A Definition is a binary value.
 * If the ClientToken of a *-create was used in the last 8 hours, the answer is that job, or a conflict if the
 * parameters differ.
 * Refusals carry the API's text: LIMIT if too many jobs of the kind are in progress, NO_BACKUP, BACKUP_IN_USE,
 * NO_RECOVERY, RESTORE_TIME, TABLE_EXISTS, EXPORT_CONFLICT and the like.
 */
#ifndef ARCHIVE_AGENT_AGENT_H
#define ARCHIVE_AGENT_AGENT_H

#include "daemon/daemon.h"
#include "format/archive.h"

struct agent_options {
	struct daemon daemon; /* not yet opened */
	struct archive_options archive;
};

/* Serve until the daemon is told to stop.  Returns an exit code. */
int agent_run(const struct agent_options *o);

#endif
