/*
 * job: processes of ddb-archive that its agent starts, each for one piece of work.
 * A job is named by its arguments: the same one never runs twice at once.  One that fails is started again, later each
 * time, until it ends with a code that says that this would not help.  Jobs end with the agent.
 *
 * What clients ask for waits in a queue.  Each kind of work has its own, so a long import does not hold up a backup.
 * Of each queue the oldest jobs run; one that waits for its next attempt lets others pass.  A queued job that has
 * failed too often is started with "--give-up WHY" in place of its next attempt, and then only writes down its failure.
 * Does not: store the queues.  The agent fills them again from the records and the catalogue.
 */
#ifndef ARCHIVE_RUN_JOB_H
#define ARCHIVE_RUN_JOB_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/bytes.h"

#define JOB_ARGS_MAX 8
#define JOB_CRASHES_MAX 5 /* attempts that end by a signal or with an I/O error */
#define JOB_TRIES_MAX 60  /* attempts that find nobody, or are refused: about an hour */

enum job_queue {
	JOB_BACKUP,
	JOB_SYSTEM_BACKUP, /* DeleteTable waits for it */
	JOB_EXPORT,
	JOB_IMPORT,
	JOB_RESTORE, /* not bound by JOB_TRIES_MAX: dropping the table ends it */
	JOB_PUSH,    /* never given up */
	JOB_QUEUES,
};

struct jobs;

struct job_options {
	const char *program;  /* what jobs run */
	char *const *options; /* those that every job gets, NULL ends; kept */
	size_t at_once;       /* so many jobs of each queue run */
	uint64_t again_ms;    /* the pause after a first failure */
};

struct jobs *job_list_new(uv_loop_t *loop, const struct job_options *o);
void job_stop_all(struct jobs *j); /* SIGTERM to all; none is started any more */
bool job_all_ended(const struct jobs *j);
void job_list_free(struct jobs *j); /* after the loop has closed its handles */

/* args: the sub-command and its operands, NULL ends.  Does nothing if such a job is there. */
void job_start(struct jobs *j, const char *const *args);
/* The same at the end of a queue.  table: the name of the one that it works on. */
void job_enqueue(struct jobs *j, enum job_queue queue, struct bytes table, const char *const *args);
/* Stop the job, if there is one. */
void job_end(struct jobs *j, const char *const *args);
/* The same, but an attempt that is under way comes to its end. */
void job_cancel(struct jobs *j, const char *const *args);
/* Take the jobs out of a queue that have never run. */
void job_clear(struct jobs *j, enum job_queue queue);

size_t job_count(const struct jobs *j, enum job_queue queue); /* running and waiting */
bool job_works_on(const struct jobs *j, enum job_queue queue, struct bytes table);

/* In the process of a job: end when the one that started it does. */
void job_exit_with_parent(void);
bool job_is_child(void);      /* is this process a job? */
void job_become_parent(void); /* processes that this one starts from now on end with it */

#endif
