#include "format/health_pipe.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/log.h"

#define FD_VARIABLE "DDB_ARCHIVE_HEALTH"

void health_pipe_send(enum health_pipe_event event, const char *why)
{
	const char *fd = getenv(FD_VARIABLE);
	struct health_pipe_message m = { .event = (char)event };

	snprintf(m.why, sizeof m.why, "%s", why);
	if (fd != NULL && write(atoi(fd), &m, sizeof m) < 0)
		log_debug("cannot report to the agent: %m");
}

bool health_pipe_open(struct health_pipe *p)
{
	char fd[16];

	if (pipe2(p->fd, O_NONBLOCK | O_CLOEXEC) != 0) {
		log_err("pipe: %m");
		return false;
	}
	fcntl(p->fd[1], F_SETFD, 0); /* jobs inherit the write end */
	snprintf(fd, sizeof fd, "%d", p->fd[1]);
	setenv(FD_VARIABLE, fd, 1);
	return true;
}

bool health_pipe_receive(struct health_pipe *p, struct health_pipe_message *out)
{
	return read(p->fd[0], out, sizeof *out) == sizeof *out;
}

void health_pipe_close(struct health_pipe *p)
{
	unsetenv(FD_VARIABLE);
	close(p->fd[0]);
	close(p->fd[1]);
}
