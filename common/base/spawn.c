#include "base/spawn.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/mem.h"

#define READ_BYTES 4096
#define EXIT_PACE WAIT_PACE(1, 20) /* of looking whether the program has ended; the end of the pipe does not tell */

static void init_attributes(posix_spawnattr_t *a, bool own_group)
{
	sigset_t none, defaults;

	sigemptyset(&none);
	sigemptyset(&defaults);
	sigaddset(&defaults, SIGPIPE);
	if (own_group)
		sigfillset(&defaults);
	posix_spawnattr_init(a);
	posix_spawnattr_setflags(a, POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK |
	                                    (own_group ? POSIX_SPAWN_SETPGROUP : 0));
	posix_spawnattr_setsigdefault(a, &defaults);
	posix_spawnattr_setsigmask(a, &none);
}

/* The program's descriptor `to` becomes a copy of `from`; if that is -1, `how` decides. */
static void redirect(posix_spawn_file_actions_t *files, int to, int from, enum spawn_stream how)
{
	if (from >= 0)
		posix_spawn_file_actions_adddup2(files, from, to);
	else if (how == SPAWN_NULL)
		posix_spawn_file_actions_addopen(files, to, "/dev/null", to == STDIN_FILENO ? O_RDONLY : O_WRONLY, 0);
}

static bool is_overridden(const char *variable, const char *const *overrides)
{
	for (; *overrides != NULL; overrides++)
		if (strncmp(variable, *overrides, strcspn(*overrides, "=") + 1) == 0)
			return true;
	return false;
}

/* Only the array is to be freed. */
static const char **environment_with(const char *const *overrides)
{
	const char **all = NULL;
	size_t n = 0;

	for (char **v = environ; *v != NULL; v++)
		if (!is_overridden(*v, overrides))
			MEM_PUSH(all, n, *v);
	for (; *overrides != NULL; overrides++)
		MEM_PUSH(all, n, *overrides);
	MEM_PUSH(all, n, NULL);
	return all;
}

/* Returns 0 or an errno. */
static int execute(pid_t *pid, const struct spawn_opts *o, int in, int out)
{
	const char **env = o->env != NULL ? environment_with(o->env) : NULL;
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attributes;
	int error;

	init_attributes(&attributes, o->own_group);
	posix_spawn_file_actions_init(&files);
	redirect(&files, STDIN_FILENO, in, o->in);
	redirect(&files, STDOUT_FILENO, out, o->out);
	redirect(&files, STDERR_FILENO, o->err_fd != 0 ? o->err_fd : -1, o->err);
	for (size_t i = 0; i < ARRAY_LEN(o->keep); i++)
		if (o->keep[i] != 0)
			redirect(&files, o->keep[i], o->keep[i], SPAWN_INHERIT);
	error = posix_spawn(pid, o->program != NULL ? o->program : o->args[0], &files, &attributes,
	                    (char *const *)o->args, env != NULL ? (char *const *)env : environ);
	free(env);
	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attributes);
	return error;
}

/* The input is a file in memory.  Writing to a pipe could block, or raise SIGPIPE. */
static int open_input(struct bytes input, int *fd)
{
	*fd = memfd_create("input", MFD_CLOEXEC);
	return *fd >= 0 && file_write_all(*fd, input) == 0 && lseek(*fd, 0, SEEK_SET) == 0 ? 0 : -1;
}

static void close_if_open(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

int spawn_start(struct spawn *p, const struct spawn_opts *o)
{
	int in = -1, out[2] = { -1, -1 }, error;
	pid_t pid = 0;

	assert(o->in != SPAWN_PIPE && o->err != SPAWN_PIPE);
	if ((o->input.n > 0 && open_input(o->input, &in) != 0) ||
	    (o->out == SPAWN_PIPE && (pipe2(out, O_CLOEXEC) != 0 || fcntl(out[0], F_SETFL, O_NONBLOCK) != 0)))
		error = errno;
	else
		error = execute(&pid, o, in, out[1]);
	close_if_open(&in);
	close_if_open(&out[1]);
	if (error != 0) {
		close_if_open(&out[0]);
		pid = 0;
	}
	*p = (struct spawn){ .pid = pid, .out = out[0], .status = -1, .own_group = o->own_group };
	errno = error;
	return error == 0 ? 0 : -1;
}

/*
 * The pipe becomes readable only when this process dies.  The kernel then signals the owner of the reading end.
 * PR_SET_PDEATHSIG would reach only the child, and a watchdog process could be killed with us.
 */
int spawn_tie(const struct spawn *p, int life)
{
	assert(p->own_group);
	if (fcntl(life, F_SETOWN, -p->pid) != 0 || fcntl(life, F_SETSIG, SIGKILL) != 0)
		return -1;
	return fcntl(life, F_SETFL, O_ASYNC);
}

static void reap(struct spawn *p, int flags)
{
	while (p->pid != 0) {
		pid_t ended = waitpid(p->pid, &p->status, flags);

		if (ended == 0)
			return;
		if (ended > 0 || errno != EINTR)
			p->pid = 0;
	}
}

bool spawn_has_ended(struct spawn *p)
{
	reap(p, WNOHANG);
	return p->pid == 0;
}

void spawn_kill(const struct spawn *p, int signal)
{
	if (p->pid != 0)
		kill(p->own_group ? -p->pid : p->pid, signal);
}

void spawn_wait(struct spawn *p)
{
	close_if_open(&p->out);
	reap(p, 0);
}

/* Append what the pipe holds now.  At its end the pipe is closed. */
static void drain(struct spawn *p, struct buf *output)
{
	uint8_t *room;
	ssize_t n = -1;

	while ((room = buf_room(output, READ_BYTES)) != NULL && (n = read(p->out, room, READ_BYTES)) > 0)
		output->n += (size_t)n;
	if (n == 0)
		close_if_open(&p->out);
}

/* Returns 0 when the program has ended, or the errno that says why it must be killed. */
static int collect(struct spawn *p, uint64_t limit_ms, struct buf *output)
{
	for (struct wait w = wait_begin(limit_ms, EXIT_PACE);;) {
		bool ended = spawn_has_ended(p); /* before reading, so that its last output is not missed */
		uint64_t pause;

		if (p->out >= 0)
			drain(p, output);
		if (output != NULL && output->over)
			return EFBIG;
		if (ended)
			return 0;
		pause = wait_next(&w, clock_ms());
		if (pause == 0)
			return ETIMEDOUT;
		poll(&(struct pollfd){ .fd = p->out, .events = POLLIN }, 1, (int)pause);
	}
}

int spawn_run(const struct spawn_opts *o, uint64_t limit_ms, struct buf *output, int *status)
{
	struct spawn p;
	int error = 0;

	assert(o->out != SPAWN_PIPE || output != NULL);
	*status = -1;
	if (spawn_start(&p, o) != 0)
		return -1;
	if (p.out >= 0 || limit_ms != WAIT_FOREVER)
		error = collect(&p, limit_ms, output);
	if (error != 0)
		spawn_kill(&p, SIGKILL);
	spawn_wait(&p);
	*status = p.status;
	errno = error;
	return error == 0 ? 0 : -1;
}

int spawn_key_command(const char *command, uint64_t limit_ms, struct buf *output, struct buf *why)
{
	const struct spawn_opts how = {
		.args = SPAWN_SHELL(command),
		.in = SPAWN_NULL,
		.out = SPAWN_PIPE,
		.own_group = true,
	};
	int status, error = spawn_run(&how, limit_ms, output, &status) == 0 ? 0 : errno;

	if (error == ETIMEDOUT)
		buf_str(why, "timed out");
	else if (error == EFBIG)
		buf_str(why, "prints too much output for a key");
	else if (error != 0)
		buf_fmt(why, "cannot be run: %s", strerror(error));
	else if (status != 0)
		buf_fmt(why, "ended with %s %d", WIFEXITED(status) ? "code" : "signal",
		        WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
	errno = error;
	return error == 0 && status == 0 ? 0 : -1;
}

/* realpath would fail after an upgrade, because the link then ends in " (deleted)". */
char *spawn_own_dir(void)
{
	char path[PATH_MAX] = "";
	struct stat st;

	if (readlink(SPAWN_SELF, path, sizeof path - 1) < 0 || (stat(path, &st) != 0 && errno != ENOENT))
		return NULL;
	return file_dir_of(path);
}

/* Without /proc the path leads nowhere.  The current directory may have anybody's program of that name. */
char *spawn_sibling(const char *name)
{
	char *dir = spawn_own_dir(), *path = mem_fmt("%s/%s", dir != NULL ? dir : SPAWN_SELF, name);

	free(dir);
	return path;
}
