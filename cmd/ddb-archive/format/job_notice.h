/*
 * job_notice: tells the catalogue about jobs (ddb-protocol(5)).
 * Functions that return int return 0, or an exit code after logging why.  An autoadmin of an earlier version keeps no
 * account of jobs, which is no failure.
 */
#ifndef ARCHIVE_FORMAT_JOB_NOTICE_H
#define ARCHIVE_FORMAT_JOB_NOTICE_H

#include "data/table.h"
#include "format/archive.h"
#include "proto/result.h"

struct job_notice {
	const char *kind, *id;
	struct bytes table;
	uint64_t table_id;   /* 0: whichever table has the name */
	bool holds;          /* the table must not be deleted before the job ends */
	bool final;          /* it is the final backup of a table that is DELETING */
	bool made;           /* at the end: a backup has become AVAILABLE */
	const char *failure; /* at the end: why a backup has failed, which raises an alarm; else NULL */
};

void job_notice_build(struct item_build *b, const struct job_notice *n); /* the body of a request; replaces b's item */
/* Call this before the record is written.  DDB_EXIT_NEGATIVE: the table is gone, or needs no final backup. */
int job_notice_begin(const struct archive *a, const struct job_notice *n);
/* If autoadmin misses this, an agent takes the job over, and says it again. */
void job_notice_end(const struct archive *a, const struct job_notice *n);
/* An attempt has failed, and the job will be retried.  `ddb status` shows why, if a deletion waits for the job. */
void job_notice_error(const struct archive *a, const struct job_notice *n);

#define JOB_NOTICE_HOST_BYTES 17
void job_notice_host(const struct archive *a, char host[JOB_NOTICE_HOST_BYTES]); /* stands for this host and home */
/* Make this host the one that fills the table, also before its creation.  DDB_EXIT_BUSY: another host does. */
int job_notice_claim(const struct archive *a, struct bytes table);
/* The same for a caller that judges the result itself, so nothing is logged.  renewed: the table's id, or 0. */
enum result job_notice_send_claim(const struct archive *a, struct bytes table, uint64_t renewed, uint64_t patience_ms);
/* Is it still this host?  Also DDB_EXIT_NEGATIVE: the table is gone; DDB_EXIT_INCOMPLETE: another one has opened it. */
int job_notice_renew(const struct archive *a, const struct table *t);

/* Both add the number of jobs to *n.  An empty table acknowledges all. */
int job_notice_abandon(const struct archive *a, const char *table, uint64_t *n);
int job_notice_acknowledge(const struct archive *a, const char *table, uint64_t *n);

#endif
