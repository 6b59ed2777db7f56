#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "base/spawn.h"
#include "function_impl.h"
#include "mapping/answer.h"
#include "os/compat.h"

#define READ_BYTES 65536
#define FREE_FDS 10 /* a shell script may use the descriptors below for itself */

static bool is_program(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode) && access(path, X_OK) == 0;
}

char *function_command_find(const char *name)
{
	const char *dirs = getenv("PATH") != NULL ? getenv("PATH") : "/usr/bin:/bin";
	bool is_path = strchr(name, '/') != NULL;

	if (is_path && is_program(name))
		return mem_str(name);
	for (size_t n; !is_path && *dirs != '\0'; dirs += n + (dirs[n] == ':')) {
		char *path;

		n = strcspn(dirs, ":");
		path = mem_fmt("%.*s%s%s", (int)n, dirs, n > 0 ? "/" : "", name);
		if (is_program(path))
			return path;
		free(path);
	}
	if (strchr(name, ' ') != NULL && access(name, F_OK) != 0) {
		log_err("%s: no such command.  No shell is used, so pass each word as a separate argument, or use sh "
		        "-c 'COMMAND'",
		        name);
		return NULL;
	}
	log_err("%s: %s", name,
	        !is_path                  ? "no such command in PATH; for a file in this directory, put ./ before it"
	        : access(name, F_OK) == 0 ? "not an executable file; see chmod(1)"
	                                  : strerror(errno));
	return NULL;
}

/* --- a call */

struct run { /* a descriptor that is not open is -1 */
	struct spawn child;
	struct compat_process process;
	int err[2];  /* its standard error */
	int life[2]; /* see tie */
	int keep[2]; /* what it inherits: life[0] and the lock */
	size_t err_bytes;
};

static void close_if_open(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

/* False with errno. */
static bool start(struct run *r, const struct function *f, struct bytes event, int lock_fd)
{
	struct spawn_opts o = {
		.args = f->o->command,
		.program = f->program,
		.input = event,
		.out = SPAWN_PIPE,
		.own_group = true,
	};

	if (pipe2(r->err, O_CLOEXEC) != 0 || fcntl(r->err[0], F_SETFL, O_NONBLOCK) != 0 ||
	    pipe2(r->life, O_CLOEXEC) != 0)
		return false;
	o.err_fd = r->err[1];
	o.keep[0] = r->keep[0] = fcntl(r->life[0], F_DUPFD_CLOEXEC, FREE_FDS);
	o.keep[1] = r->keep[1] = fcntl(lock_fd, F_DUPFD_CLOEXEC, FREE_FDS);
	if (r->keep[0] < 0 || r->keep[1] < 0 || spawn_start(&r->child, &o) != 0 ||
	    spawn_tie(&r->child, r->life[0]) != 0)
		return false;
	close_if_open(&r->err[1]);
	return compat_process_open(&r->process, r->child.pid) == 0;
}

/* Take what the pipe holds now; *fd is closed at its end.  Empty: there is nothing. */
static struct bytes take(int *fd, uint8_t room[READ_BYTES])
{
	ssize_t n = *fd >= 0 ? read(*fd, room, READ_BYTES) : -1;

	if (n == 0)
		close_if_open(fd);
	return (struct bytes){ room, n > 0 ? (size_t)n : 0 };
}

/* False: the child has printed too much. */
static bool take_output(struct run *r, struct buf *out)
{
	uint8_t room[READ_BYTES];
	struct bytes piece;

	while (!out->over && (piece = take(&r->child.out, room)).n > 0)
		buf_bytes(out, piece);
	while (r->err_bytes <= ANSWER_BYTES_MAX && (piece = take(&r->err[0], room)).n > 0) {
		log_queue_write(piece);
		r->err_bytes += piece.n;
	}
	return !out->over && r->err_bytes <= ANSWER_BYTES_MAX;
}

static enum function_end await(struct run *r, struct function *f)
{
	uint64_t now_ms = clock_ms(), end_ms = now_ms + f->o->timeout_ms;

	for (; now_ms < end_ms; now_ms = clock_ms()) {
		struct pollfd fds[] = { { r->process.pidfd, POLLIN, 0 },
			                { r->child.out, POLLIN, 0 },
			                { r->err[0], POLLIN, 0 } };
		bool ended;

		poll(fds, ARRAY_LEN(fds), compat_process_poll_ms(&r->process, end_ms - now_ms));
		ended = compat_process_wait(&r->process, 0); /* before reading, so that no output is missed */
		if (!take_output(r, &f->answer.body))
			return function_fail(f, FUNCTION_FAILED, "it was killed, because it printed more than %zu MB",
			                     ANSWER_BYTES_MAX >> 20);
		if (ended)
			return FUNCTION_ANSWERED;
	}
	return function_fail(f, FUNCTION_FAILED, "it was killed, because it ran for %g s (--function-timeout)",
	                     (double)f->o->timeout_ms / 1000);
}

/* The child has not been waited for, so the id of its group cannot have been reused. */
static void finish(struct run *r)
{
	int *fds[] = { &r->err[0], &r->err[1], &r->life[0], &r->life[1], &r->keep[0], &r->keep[1] };

	spawn_kill(&r->child, SIGKILL);
	if (r->child.pid != 0)
		kill(r->child.pid, SIGKILL); /* it may have left its group */
	spawn_wait(&r->child);
	compat_process_close(&r->process);
	for (size_t i = 0; i < ARRAY_LEN(fds); i++)
		close_if_open(fds[i]);
}

enum function_end function_command_call(struct function *f, struct bytes event, int lock_fd)
{
	struct run r = { .child.out = -1, .err = { -1, -1 }, .life = { -1, -1 }, .keep = { -1, -1 } };
	enum function_end end;

	if (start(&r, f, event, lock_fd))
		end = await(&r, f);
	else
		end = function_fail(f, FUNCTION_UNREACHED, "%s%s", strerror(errno),
		                    errno == ENOEXEC || errno == ENOENT
		                            ? "; a script needs a first line such as #!/bin/sh, without a CR at its end"
		                            : "");
	finish(&r);
	if (end != FUNCTION_ANSWERED || r.child.status == 0)
		return end;
	if (WIFEXITED(r.child.status))
		return function_fail(f, FUNCTION_FAILED, "it exited with status %d", WEXITSTATUS(r.child.status));
	return function_fail(f, FUNCTION_FAILED, "it was ended by signal %d", WTERMSIG(r.child.status));
}
