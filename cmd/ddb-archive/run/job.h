/*
 * job: the child processes of the agent, one for each piece of work.
 * A job is identified by its arguments, and never runs twice at once.  A failed job is restarted with exponential
 * backoff, unless its exit code shows that a retry would not help.  Jobs end with the agent.
 *
 * Jobs that clients request wait in queues.  Each kind has its own, so a long import does not delay a backup.  The
 * oldest jobs of each queue run; one that waits for a retry lets others pass.  A queued job that has failed too often
 * is started once more with "--give-up WHY", and then only records its failure.
 * Does not: store the queues.  The agent rebuilds them from the job records and the catalogue.
 */
#ifndef ARCHIVE_RUN_JOB_H
#define ARCHIVE_RUN_JOB_H

#include <stdint.h>
#include <uv.h>

#include "base/bytes.h"

#define JOB_ARGS_MAX 8
#define JOB_CRASHES_MAX 5 /* attempts that end by a signal or with an I/O error */
#define JOB_TRIES_MAX 60  /* attempts that time out or are refused: about an hour */
#define JOB_GRACE_S 5
#define JOB_FIXING_MAX 16 /* jobs of each queue that run with --fix-time at once */

enum job_queue {
	JOB_BACKUP,
	JOB_SYSTEM_BACKUP, /* the deletion of its table waits for it */
	JOB_EXPORT,
	JOB_IMPORT,
	JOB_BULK,
	JOB_RESTORE, /* exempt from JOB_TRIES_MAX: dropping the table ends it */
	JOB_PUSH,    /* never given up */
	JOB_QUEUES,
};

struct jobs;

struct job_options {
	const char *program;  /* what jobs run; must outlive the list */
	char *const *options; /* passed to every job; ends with NULL; borrowed */
	size_t at_once;       /* how many jobs of each queue run at once */
	uint64_t again_ms;    /* the pause after a first failure */
};

struct jobs *job_list_new(uv_loop_t *loop, const struct job_options *o);
void job_stop_all(struct jobs *j); /* sends SIGTERM to all, and starts no more */
void job_kill_all(struct jobs *j); /* after that, for those that do not stop.  Every job can resume after a crash */
bool job_all_ended(const struct jobs *j);
void job_list_free(struct jobs *j); /* after the loop has closed its handles */

/* Start a job outside the queues, unless it exists.  args: the sub-command and its operands, ending with NULL. */
void job_start(struct jobs *j, const char *const *args);
/*
 * The same, at the end of a queue.  table: the name of the table that the job works on.
 * A user's backup and an export are as of their request.  If such a job has to wait, it first runs out of turn with
 * "--fix-time", as soon as no other job of its queue does so for this table.
 */
void job_enqueue(struct jobs *j, enum job_queue queue, struct bytes table, const char *const *args);
/* If the job waits, run it now, however many others of its queue are running. */
void job_hurry(struct jobs *j, const char *const *args);
/* Stop the job, if it exists. */
void job_end(struct jobs *j, const char *const *args);
/* The same, but let a running attempt finish. */
void job_cancel(struct jobs *j, const char *const *args);
/* Remove the jobs that have never run from a queue. */
void job_clear(struct jobs *j, enum job_queue queue);

size_t job_count(const struct jobs *j, enum job_queue queue); /* running and waiting */
void job_each(const struct jobs *j, enum job_queue queue, void (*each)(void *arg, char *const *args), void *arg);
bool job_works_on(const struct jobs *j, enum job_queue queue, struct bytes table);

/* In a child process: arrange to get SIGTERM when the parent exits. */
void job_exit_with_parent(void);
/* Let SIGTERM end this process only after JOB_GRACE_S, so that it can record its progress first. */
void job_defer_stop(void);
bool job_must_stop(void);     /* has that signal come? */
bool job_is_child(void);      /* is this process a job? */
void job_become_parent(void); /* make all future children jobs of this process */

#endif
