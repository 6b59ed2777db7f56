#include "child.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"

#define POLL_MS 100 /* how often to check whether the run must stop */
#define IDLE_MS 5000
#define READ_BYTES 65536

/* The signals that this process watches are blocked here, and must not be there. */
static int start(struct scrub *s, const char *const *args, pid_t *pid, int *out)
{
	char *path = mem_fmt("%s/%s", s->bin, args[0]);
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attributes;
	sigset_t none;
	int pipes[2], err;

	if (pipe2(pipes, O_CLOEXEC) != 0) {
		log_err("pipe: %m");
		free(path);
		return DDB_EXIT_IO;
	}
	sigemptyset(&none);
	posix_spawn_file_actions_init(&files);
	posix_spawn_file_actions_adddup2(&files, pipes[1], STDOUT_FILENO);
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setsigmask(&attributes, &none);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
	err = posix_spawn(pid, path, &files, &attributes, (char *const *)args, environ);
	if (err != 0)
		log_err("%s: %s", path, strerror(err));
	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attributes);
	close(pipes[1]);
	*out = pipes[0];
	free(path);
	return err == 0 ? 0 : DDB_EXIT_IO;
}

/* Passes the complete lines in b to the callback.  False: it wants no more. */
static bool deliver_lines(struct buf *b, const struct child *c)
{
	size_t at = 0;
	bool more = true;

	for (uint8_t *end; more && at < b->n && (end = memchr(b->p + at, '\n', b->n - at)) != NULL;
	     at = (size_t)(end - b->p) + 1) {
		*end = '\0';
		more = c->line(c->arg, (char *)b->p + at);
	}
	buf_drop(b, at);
	return more;
}

/* True: the child's output was read to its end. */
static bool read_all(struct scrub *s, int fd, const struct child *c)
{
	uint64_t heard = clock_ms();
	struct buf b = { 0 };
	ssize_t n = 1;
	bool more = true;

	while (n > 0 && more && !scrub_must_stop(s)) {
		uint8_t *room;

		if (poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, POLL_MS) <= 0) {
			if (c->idle != NULL && clock_ms() >= heard + IDLE_MS) {
				c->idle(c->arg);
				heard = clock_ms();
			}
			continue;
		}
		room = buf_room(&b, READ_BYTES);
		n = room != NULL ? read(fd, room, READ_BYTES) : -1;
		b.n += n > 0 ? (size_t)n : 0;
		more = n <= 0 || deliver_lines(&b, c);
	}
	buf_fini(&b);
	return n == 0;
}

int child_run(struct scrub *s, const char *const *args, const struct child *c)
{
	int fd, status = 0, code;
	bool all;
	pid_t pid;

	code = start(s, args, &pid, &fd);
	if (code != 0)
		return code;
	all = read_all(s, fd, c);
	close(fd);
	if (!all)
		kill(pid, SIGTERM);
	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	if (!all)
		return DDB_EXIT_INCOMPLETE;
	if (WIFEXITED(status))
		return WEXITSTATUS(status);
	log_err("%s died of signal %d", args[0], WTERMSIG(status));
	return DDB_EXIT_IO;
}
