/*
 * job: processes of ddb-archive that its agent starts, each for one piece of work.
 * A job is named by its arguments: the same one never runs twice at once.  One that fails is started again, later each time, until it ends
 * with a code that says that this would not help.  Jobs end with the agent.
 */
#ifndef ARCHIVE_JOB_H
#define ARCHIVE_JOB_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#define JOB_ARGS_MAX 8

struct jobs;

/* options: those that every job gets, NULL ends; kept. */
struct jobs *job_list_new(uv_loop_t *loop, char *const *options);
void job_stop(struct jobs *j);                  /* SIGTERM to all; none is started any more */
bool job_over(const struct jobs *j);
void job_list_free(struct jobs *j);                  /* after the loop has closed its handles */

/* args: the sub-command and its operands, NULL ends.  Does nothing if such a job is there. */
void job_start(struct jobs *j, const char *const *args);
/* The same for a job that runs until it is stopped. */
void job_end(struct jobs *j, const char *const *args);

/* In the process of a job: end when the one that started it does. */
void job_follow(void);
bool job_is_one(void);                           /* is this process a job? */
void job_lead(void);                             /* processes that this one starts from now on end with it */

#endif
