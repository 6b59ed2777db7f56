/*
 * health_pipe: carries reports about the repository from the agent's jobs to the agent (agent/health.h).
 * A pipe works on a full disk, too.  Jobs inherit its write end, and find the descriptor in their environment.
 */
#ifndef ARCHIVE_FORMAT_HEALTH_PIPE_H
#define ARCHIVE_FORMAT_HEALTH_PIPE_H

#define HEALTH_PIPE_STILL_MS 30000 /* without progress for so long, push --follow has stood still */

enum health_pipe_event {
	HEALTH_PIPE_FAILED,     /* a request to the repository has failed */
	HEALTH_PIPE_UNWRITABLE, /* the probe could not write its object */
	HEALTH_PIPE_WRITABLE,   /* the probe has written its object */
	HEALTH_PIPE_STALLED,    /* after a round of push --follow: what fails repeatedly; empty: nothing does */
	HEALTH_PIPE_AHEAD,      /* likewise: whose timestamps are ahead of the clocks; empty: no table's */
	HEALTH_PIPE_DAMAGE,     /* the manifest cannot be read, or lacks what it should have, so a check is due */
	HEALTH_PIPE_PROGRESS,   /* push --follow has gone on to another request to a leader, or to another table */
};

/* Smaller than PIPE_BUF, so the messages of several processes never interleave. */
struct health_pipe_message {
	char event;
	char why[511];
};

struct health_pipe {
	int fd[2];
};

/* For any process.  Does nothing unless the process is the agent or one of its jobs.  Never blocks. */
void health_pipe_send(enum health_pipe_event event, const char *why);

/* For the agent, before it starts a job.  Returns false after logging why. */
bool health_pipe_open(struct health_pipe *p);
bool health_pipe_receive(struct health_pipe *p, struct health_pipe_message *out); /* false: the pipe is empty */
void health_pipe_close(struct health_pipe *p);

#endif
