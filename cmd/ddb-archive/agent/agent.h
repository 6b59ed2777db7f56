/*
 * agent: the part of ddb-archive that runs all the time.  It answers ddb-router's questions about backups, restores,
 * exports and imports, and starts a process for each of them, and one that keeps the archive of tables with
 * point-in-time recovery up to date.
 *
 * Questions are `admin` messages and answers `admin_done` (common/proto/messages.def), as between ddb-router and
 * ddb-autoadmin.
 *
 *	verb            name        body                        answer
 *	window          table       Table, its id; First:       Earliest, Latest: times to which the table can be
 *                                                              restored; nothing: none yet
 *	                            "probe", try to write, or
 *	                            "push", begin to archive
 *	                            it; all may be missing
 *	backup-create   table       BackupName, Definition;     a backup
 *	                            Type, USER if it is missing
 *	backup-get      ARN         -                           a backup
 *	backup-delete   ARN         -                           a backup, with the status DELETED
 *	backup-pending  table       -                           BACKUP_IN_USE if a backup that a user wants of it is not
 *                                                              made yet
 *	backup-list     ARN         TableName; From, Until      backups behind that ARN (empty: from the first), each
 *                                                              with its length in front;
 *	                            (ms); Type; all may be      as many as limit; `more` if others follow
 *	                            missing
 *	restore         new table   Definition of it; Backup,   what autoadmin answers to `create`
 *	                            an ARN, or Source, a
 *	                            table's name, with Table,
 *	                            its id, and Time;
 *	                            without Time: the latest
 *	export-create   table       what was asked for: see     an export
 *	                            below
 *	export-get      ARN         -                           an export
 *	export-list     ARN         TableName; may be missing   exports before that ARN (empty: from the last), as
 *                                                              backup-list gives backups
 *	import-create   new table   what was asked for: see     an import
 *	                            below
 *	import-get      ARN         -                           an import
 *	import-list     ARN         TableName; may be missing   imports before that ARN (empty: from the last), as
 *                                                              backup-list gives backups
 *
 * A backup is an item:
 *	BackupArn, BackupName, Status (CREATING, AVAILABLE, DELETED), Type (USER, SYSTEM)
 *	Created (ms)                    when it was asked for
 *	Time                            the table is in it as it was then; missing while it is CREATING
 *	Lost                            why it cannot be restored; then it is DELETED
 *	Items, Bytes                    of the table when it was asked for
 *	Table, TableName, Definition    the source: its id, its name, and as autoadmin describes it
 *
 * An export is an item.  Those that export-create gets are marked with +; what nobody asked for is missing, as it is
 * later:
 *	ExportArn, Status (IN_PROGRESS, COMPLETED, FAILED)
 *	Type+ (FULL_EXPORT, INCREMENTAL_EXPORT), Format+ (DYNAMODB_JSON, ION), ClientToken+
 *	Bucket+, BucketOwner+, Prefix+, SseAlgorithm+, SseKey+
 *	Time+                           of a full export: the table as it was then; missing: the latest
 *	From+, To+, View+               of an incremental one: what was written from then until then; View: NEW_IMAGE,
 *                                      NEW_AND_OLD_IMAGES
 *	TableName, TableId+             the source; TableId is what DescribeTable says
 *	Started, Ended (ms)
 *	Items, Bytes, Manifest          once it is COMPLETED; Manifest: the object's name in the bucket
 *	FailureCode, FailureMessage     once it is FAILED
 * An import is an item:
 *	ImportArn, Status (IN_PROGRESS, COMPLETED, FAILED)
 *	Format+ (DYNAMODB_JSON, ION, CSV), Compression+ (GZIP, ZSTD, NONE), ClientToken+
 *	Bucket+, BucketOwner+, Prefix+
 *	Delimiter+, Headers+ (a list)   of CSV
 *	Definition+                     of the new table, as for autoadmin's `create`; later as autoadmin describes it,
 *                                      if there is a table
 *	Started, Ended (ms)
 *	Read, Items, Errors, Bytes      items that were read, written and refused; Bytes: of the files
 *	FailureCode, FailureMessage     once it is FAILED
 * Times are microseconds since 1970 but where (ms) is written.  A Definition is a binary value.
 *
 * If the ClientToken of a *-create was used in the last 8 hours, the answer is that export or import, or a conflict if
 * it was asked for with other words.
 *
 * Refusals: LIMIT if too many jobs of the kind are in progress; NO_BACKUP, BACKUP_IN_USE, NO_RECOVERY, RESTORE_TIME,
 * TABLE_EXISTS, EXPORT_CONFLICT and the like, with the API's text.
 */
#ifndef ARCHIVE_AGENT_AGENT_H
#define ARCHIVE_AGENT_AGENT_H

#include "cluster/daemon.h"
#include "format/archive.h"

struct agent_options {
	struct daemon daemon; /* not yet opened */
	struct archive_options archive;
	uint64_t max_bytes; /* size limit of the archive; 0: none */
	uint64_t jobs;      /* how many jobs of each queue run at once */
	uint64_t repair_ms; /* interval between runs of `ddb-archive mend` */
};

/* Serve until the daemon is told to stop.  Returns an exit code. */
int agent_run(const struct agent_options *o);

#endif
