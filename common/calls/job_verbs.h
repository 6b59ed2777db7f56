/*
 * job_verbs: what ddb-archive tells autoadmin about its jobs, as requests `admin`.
 *
 * A job is named KIND/ID, as its record in the archive is.  It is pending from job-begin to job-end.  While a pending
 * job holds its table, autoadmin refuses to delete that.  This refusal and the answer to `describe` then set `more`,
 * and their text gives the reason.
 * A restore or an import is the job fill/TABLE.  It belongs to one host, until that has been silent for 30 s.
 * Each verb is listed with the meaning of the field `name`, and with the attributes of the item in `body`.
 *
 *	job-begin TABLE        Job; Table, its id (0: any); Holds
 *	job-end                Job; Failure, why a backup has failed; Made, true if it is AVAILABLE
 *	job-abandon TABLE      The pending jobs of the table hold it no longer.  Answers their number as a u64.
 *	job-acknowledge TABLE  Ends the alarm for its failed backup, or without a name for all.  Answers likewise.
 *	job-claim TABLE        Host, which is to fill the table; the table may not exist yet.  CONFLICT: another host
 *	                       does.  With Table, its id, this renews a claim, and takes none over.  It then also
 *	                       answers NO_TABLE, or IN_USE if the table is open.
 *	job-progress           Done and Total bytes of the Job, or of other work; Moved, true if Done has changed;
 *	                       Waits, true if the job waits for other work
 *	job-describe           Job.  Answers Done, Total, and Activity, which changes when other work has moved
 *	                       while the job waits.
 *	job-poll               The body lists the jobs that the agent has.  The answer lists those that nobody
 *	                       attends, which the agent is to take over, as items with Job, TableName and Holds.
 *	journal-add JOB        Its record has changed.  Without a name: any record may have.
 *	journal                Answers two u64, autoadmin's epoch and the serial number of the last change.  The
 *	                       names of the last changes follow, oldest first.
 *
 * Each element of a list has a length prefix.  All verbs are idempotent.
 */
#ifndef COMMON_CALLS_JOB_VERBS_H
#define COMMON_CALLS_JOB_VERBS_H

#define JOB_VERBS_VERSION 10u /* the protocol version from which autoadmin and the agent use them */
#define JOB_VERBS_FILL "fill"
#define JOB_VERBS_NAME_MAX 48
#define JOB_VERBS_FAILURE_MAX 400 /* bytes */

#endif
