/*
 * job_state: creates the record of a job (records.h), and adds the steps and the result of the process that runs it.
 * Functions that return int return 0, or an exit code after logging why.
 * Does not: interpret steps.
 */
#ifndef ARCHIVE_FORMAT_JOB_STATE_H
#define ARCHIVE_FORMAT_JOB_STATE_H

#include "format/job_notice.h"
#include "format/records.h"

#define JOB_STATE_BULK "bulk" /* the one kind that can be cancelled */

/* --- creating and reading records --------------------------------------------------------------------------------- */

void job_state_id(char id[JOB_STATE_ID_MAX]); /* generate a new id */
void job_state_id_at(char id[JOB_STATE_ID_MAX], uint64_t ms);
bool job_state_is_id(const char *id);
const char *job_state_arn_name(const char *kind); /* the attribute of such a record that has its ARN */
/* Add what the requests of all exports, imports and bulk puts have to an open item: ARN, TableName and Started. */
void job_state_put_request(struct item_build *b, const struct archive *a, const char *kind, const char *id,
                           struct bytes table);
int job_state_create(struct archive *a, const char *kind, const char *id, const struct item_build *asked);
/* The same, after the job has become pending in the catalogue.  DDB_EXIT_NEGATIVE: its table is gone. */
int job_state_begin(struct archive *a, const struct job_notice *job, const struct item_build *asked);
/* Also false if the repository fails. */
bool job_state_exists(struct archive *a, const char *kind, const char *id);
/*
 * Build the whole item, with its Status and progress.  Returns DDB_EXIT_NEGATIVE, without logging, if there is no such
 * record.
 */
int job_state_get(struct archive *a, const char *kind, const char *id, struct item_build *out);

int job_state_purge(struct archive *a, const char *kind, const char *id); /* deletes its rows, not the job's output */

/* --- running a job ------------------------------------------------------------------------------------------------ */

/* A record that is locked by the process that runs its job. */
struct job_state {
	struct archive *a;
	const char *kind, *id;
	char *dir;   /* KIND/ID */
	char *table; /* the name that the request has */
	char *lock_path;
	int lock;
	bool is_done;
	uint64_t steps;
	uint64_t pause_until_ms; /* a step is a commit, so take none before this time that can be left out */
	struct buf raw, raw_step;
	struct bytes asked, step; /* these point into raw and raw_step */
	struct item_build head; /* an open item, to which the job adds the attributes of its next step or its result */
	char code[64];          /* FailureCode; empty: no failure so far */
	struct buf why;
};

/* Borrows kind and id.  DDB_EXIT_BUSY: another process runs the job.  Call job_state_close in any case. */
int job_state_open(struct archive *a, const char *kind, const char *id, struct job_state *r);
void job_state_close(struct job_state *r);
/* For a finished job: returns 0, or DDB_EXIT_NEGATIVE after logging why it failed. */
int job_state_result(const struct job_state *r);

/*
 * Store r->head as the next step, and empty it.  Returns DDB_EXIT_BUSY if a process of another host has been faster,
 * and DDB_EXIT_NEGATIVE if the record has been deleted.
 */
int job_state_step(struct job_state *r);
/* The same within an edit, which may run again.  So the caller increments r->steps, after the commit. */
int job_state_enter_step(struct archive *a, struct job_state *r);
/* Add Progress to r->head.  job_state_get has that of the last step, until the job ends. */
void job_state_put_progress(struct job_state *r, uint64_t done, uint64_t total);
/* Read step n, counted from 1, into r->step; with 0 that becomes an empty item.  Only exports keep earlier steps. */
int job_state_load_step(struct job_state *r, uint64_t n);

/* Log why the job fails, and keep the reason for job_state_done.  Returns exit. */
int job_state_fail(struct job_state *r, int exit, const char *code, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
bool job_state_is_transient(int exit); /* does the job go on after this failure, here or on another host? */
/*
 * Record the result of the job, given as an exit code, with the attributes in r->head.  A transient failure, such as a
 * timeout, is not recorded.  Returns exit, or the exit code of a failed write.
 */
int job_state_done(struct job_state *r, int exit);
int job_state_enter_result(struct archive *a, struct job_state *r, int exit); /* the same within an edit */
/*
 * Record the job as FAILED, with the progress of its last step.  Returns DDB_EXIT_NEGATIVE, or the exit code of a
 * failed write.
 */
int job_state_give_up(struct job_state *r, const char *why);

#endif
