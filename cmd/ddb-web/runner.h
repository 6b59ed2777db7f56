/*
 * runner: one command of ddb as a child process, and what it has printed.  The child dies with this process.
 * Does not: block, handle SIGCHLD.
 */
#ifndef WEB_RUNNER_H
#define WEB_RUNNER_H

#include <uv.h>

#include "backlog.h"
#include "base/spawn.h"

#define RUNNER_MESSAGES_BYTES_MAX 4096

struct runner_opts {
	struct bytes words, env; /* what follows "ddb", and NAME=VALUE; each with its NUL */
	size_t output_bytes_max;
	bool tells_ready; /* it gets --ready-fd; without that it is ready at once */
};

enum runner_pipe { RUNNER_OUT, RUNNER_ERR, RUNNER_READY, RUNNER_PIPES };

struct runner {
	struct backlog output;
	struct buf messages; /* the last lines of its standard error */
	bool is_ready, has_ended;
	unsigned code; /* once it has ended; 128 + N after signal N */

	/* private */
	struct spawn child;
	int life, fds[RUNNER_PIPES];
	uv_poll_t polls[RUNNER_PIPES];
	unsigned closed; /* of the polls */
};

struct runner *runner_new(uv_loop_t *loop, const struct runner_opts *o); /* NULL with errno */
void runner_check(struct runner *r);                                     /* after SIGCHLD: sets has_ended */
void runner_kill(const struct runner *r);                                /* harmless once it has ended */
void runner_free(struct runner *r);                                      /* only once it has ended */

#endif
