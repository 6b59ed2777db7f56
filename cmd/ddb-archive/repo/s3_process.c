#include "repo/s3_process.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/text.h"

#define POLL_MS 20 /* poll for its exit, because a child of it may keep the pipe open */

/* In a process group of its own.  0, or an errno. */
static int start(const char *command, int output, pid_t *pid)
{
	char shell[] = "/bin/sh", option[] = "-c", *text = mem_str(command), *args[] = { shell, option, text, NULL };
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attributes;
	sigset_t all, none;
	int error;

	sigfillset(&all);
	sigemptyset(&none);
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);
	posix_spawnattr_setsigdefault(&attributes, &all);
	posix_spawnattr_setsigmask(&attributes, &none);
	posix_spawn_file_actions_init(&files);
	posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
	posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
	error = posix_spawn(pid, shell, &files, &attributes, args, environ);
	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attributes);
	free(text);
	return error;
}

/* Read what the pipe holds now.  Returns false at the end of the file. */
static bool drain(int fd, struct buf *text)
{
	uint8_t *room;
	ssize_t n = 0;

	while ((room = buf_room(text, 4096)) != NULL && (n = read(fd, room, 4096)) > 0)
		text->n += (size_t)n;
	return n != 0;
}

/* Returns false if we killed the command because it took too long or printed too much. */
static bool await_exit(pid_t pid, int fd, uint64_t end_ms, struct buf *text, int *status)
{
	struct pollfd p = { .fd = fd, .events = POLLIN };

	while (clock_ms() < end_ms && !text->over) {
		bool ended = waitpid(pid, status, WNOHANG) != 0;

		if (!drain(fd, text))
			p.fd = -1;
		if (ended)
			return true;
		poll(&p, 1, p.fd >= 0 ? POLL_MS : 1);
	}
	kill(-pid, SIGKILL);
	while (waitpid(pid, status, 0) < 0 && errno == EINTR)
		;
	return false;
}

enum repo_result s3_process_run(const char *profile, const char *command, uint64_t most_ms, struct s3_grant *out,
                                char *error)
{
	char *from = mem_fmt("credential_process of the profile %.100s", profile);
	struct buf text = { .max = S3_GRANT_BYTES_MAX };
	enum repo_result result = REPO_REFUSED;
	int fd[2] = { -1, -1 }, status = 0, failed;
	pid_t pid = 0;

	failed = pipe2(fd, O_CLOEXEC) == 0 && fcntl(fd[0], F_SETFL, O_NONBLOCK) == 0 ? start(command, fd[1], &pid)
	                                                                             : errno;
	if (fd[1] >= 0)
		close(fd[1]);
	if (failed != 0) {
		snprintf(error, CRED_ERROR_MAX, "%s: %s", from, strerror(failed));
	} else if (!await_exit(pid, fd[0], clock_ms() + most_ms, &text, &status) && !text.over) {
		snprintf(error, CRED_ERROR_MAX, "%s: the command did not end in time", from);
		result = REPO_UNAVAILABLE;
	} else if (text.over) {
		snprintf(error, CRED_ERROR_MAX, "%s: the command prints far more than a key", from);
	} else if (status != 0) {
		snprintf(error, CRED_ERROR_MAX, "%s: the command ended with %s %d", from,
		         WIFEXITED(status) ? "code" : "signal",
		         WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
	} else if (s3_grant_read(buf_view(&text), S3_GRANT_PROCESS, from, out, error)) {
		result = REPO_OK;
	}
	if (fd[0] >= 0)
		close(fd[0]);
	text_forget(&text);
	free(from);
	return result;
}
