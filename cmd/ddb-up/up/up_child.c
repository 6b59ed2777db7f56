#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/programs.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/log_file.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/wait.h"
#include "home/home.h"
#include "os/compat.h"
#include "up/up.h"

#define READY_FD 3
#define LIFE_FD 4
#define SHARE_FD 5
#define RUN_LOCK_FD 6
#define SHOWN_BYTES_MAX 600
#define TEXT_OF(x) #x
#define TEXT(x) TEXT_OF(x)
#define POLL_MS 100 /* how often a child that waits for its restart checks for a newly deployed program */
#define ABOVE 16    /* descriptors are moved above this number first, then to their places */

struct up_child *up_child_add(struct up *u, enum up_phase phase, const char *name, const char *program)
{
	struct up_child *c = &u->children[u->children_n++];

	c->up = u;
	c->phase = phase;
	c->name = mem_str(name);
	c->program = mem_fmt("%s/%s", u->bin, program);
	c->ready_fd = -1;
	c->late = u->ready && u->taken == NULL;
	c->restart_ms = UP_RESTART_MS;
	uv_timer_init(&u->loop, &c->restart);
	c->restart.data = c;
	up_child_arg(c, program);
	up_child_arg(c, "--home");
	up_child_arg(c, u->home);
	up_child_arg(c, "--ready-fd");
	up_child_arg(c, TEXT(READY_FD));
	up_child_arg(c, "--life-fd");
	up_child_arg(c, TEXT(LIFE_FD));
	return c;
}

void up_child_arg(struct up_child *c, const char *arg)
{
	c->args = mem_resize(c->args, (c->args_n + 2) * sizeof *c->args);
	c->args[c->args_n++] = mem_str(arg);
	c->args[c->args_n] = NULL;
}

void up_child_command(struct up_child *c, const char *command)
{
	up_child_arg(c, command);
	for (size_t i = c->args_n - 1; i > 1; i--) {
		char *arg = c->args[i];

		c->args[i] = c->args[i - 1];
		c->args[i - 1] = arg;
	}
}

static void add_list(struct up_child *c, const char *option, const struct opt_list *list)
{
	for (size_t i = 0; i < list->n; i++)
		up_child_text(c, option, list->v[i]);
}

void up_child_guard(struct up_child *c, const struct origin_check *g)
{
	if (g->any_key)
		up_child_arg(c, "--any-key");
	if (g->open)
		up_child_arg(c, "--open-to-network");
	if (g->any_origin)
		up_child_arg(c, "--any-origin");
	if (g->like_local)
		up_child_arg(c, "--like-local");
	add_list(c, "--origin", &g->origins);
	add_list(c, "--host-name", &g->names);
}

void up_child_text(struct up_child *c, const char *option, const char *text)
{
	if (text != NULL) {
		up_child_arg(c, option);
		up_child_arg(c, text);
	}
}

void up_child_time(struct up_child *c, const char *option, uint64_t ms)
{
	char *text = mem_fmt("%" PRIu64 "ms", ms);

	up_child_text(c, option, text);
	free(text);
}

void up_child_bytes(struct up_child *c, const char *option, uint64_t bytes)
{
	char *text = mem_fmt("%" PRIu64, bytes);

	up_child_text(c, option, text);
	free(text);
}

void up_child_fini(struct up_child *c)
{
	MEM_FREE_ALL(c->args, c->args_n);
	free(c->node);
	free(c->name);
	free(c->program);
	free(c->dir);
}

void up_child_log(const struct up *u, const char *name)
{
	char *path = mem_fmt("%s/log/%s.log", u->home, name);

	log_queue_flush();
	if (log_file_open(path))
		log_queue_open();
	else
		log_err("%s: %m", path);
	free(path);
}

pid_t up_child_fork(void)
{
	pid_t parent = getpid(), pid;
	sigset_t all, mask;

	/* A signal to the new process would otherwise end up in the pipe that libuv's handler writes to. */
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &mask);
	pid = fork();
	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		if (getppid() != parent)
			_exit(DDB_EXIT_UNAVAILABLE); /* the supervisor died before the prctl */
		setpgid(0, 0);
		for (int i = 1; i < NSIG; i++)
			signal(i, SIG_DFL);
		sigemptyset(&mask);
	}
	sigprocmask(SIG_SETMASK, &mask, NULL);
	return pid;
}

/* from[i] becomes READY_FD + i, which is closed if from[i] is -1.  All higher descriptors are closed. */
static void inherit(int *from, int n)
{
	for (int i = 0; i < n; i++)
		from[i] = from[i] >= 0 ? fcntl(from[i], F_DUPFD, ABOVE) : -1;
	for (int i = 0; i < n; i++) {
		if (from[i] >= 0)
			dup2(from[i], READY_FD + i);
		else
			close(READY_FD + i);
	}
	compat_close_from(READY_FD + n);
}

/* In the new process; does not return. */
static void exec_child(struct up_child *c, int ready_fd, int share_fd)
{
	int fds[RUN_LOCK_FD + 1] = { [READY_FD] = ready_fd,
		                     [LIFE_FD] = c->up->life[0],
		                     [SHARE_FD] = share_fd,
		                     [RUN_LOCK_FD] = c->up->run_lock };
	char *program;
	int null;

	null = open("/dev/null", O_RDONLY);
	dup2(null, STDIN_FILENO);
	unsetenv(LOG_FILE_ENV);
	if (c->up->detach)
		up_child_log(c->up, c->name);
	else
		dup2(STDERR_FILENO, STDOUT_FILENO);
	inherit(fds + READY_FD, RUN_LOCK_FD + 1 - READY_FD);
	up_settings_pass(c);
	if (share_fd >= 0)
		up_child_text(c, "--share-fd", TEXT(SHARE_FD));
	if (c->phase == UP_NODE && c->up->first_life && !c->newcomer)
		up_child_arg(c, "--first-life");
	program = c->dir != NULL ? mem_fmt("%s%s", c->dir, strrchr(c->program, '/')) : c->program;
	execv(program, c->args);
	log_err("%s: %m", program);
	log_queue_exit(DDB_EXIT_USAGE);
}

static void close_ready(struct up_child *c)
{
	if (c->ready_fd < 0)
		return;
	uv_poll_stop(&c->poll);
	/* libuv needs the handle until the next turn of the loop; this child is not started again before that. */
	uv_close((uv_handle_t *)&c->poll, NULL);
	close(c->ready_fd);
	c->ready_fd = -1;
}

static void on_ready(uv_poll_t *p, int status, int events)
{
	struct up_child *c = p->data;
	char text[16];
	ssize_t n = status == 0 ? read(c->ready_fd, text, sizeof text) : 0;

	(void)events;
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	close_ready(c);
	if (n > 0) {
		c->ready = true;
		c->refusal = 0;
		up_run_continue_start(c->up);
	}
}

/* To be freed; NULL: beside the supervisor.  A daemon that comes after a deployment gets its version. */
static char *deployed_dir(const struct up_child *c)
{
	char *dir = programs_dir(c->up->home, c->name);

	if (dir == NULL && (c->late || c->phase == UP_RELAY))
		dir = programs_latest(c->up->home);
	return dir;
}

/* `ddb deploy` may have chosen another program meanwhile.  That one has not failed, so it starts without backoff. */
static bool has_another_program(const struct up_child *c)
{
	char *dir = deployed_dir(c);
	bool same = dir != NULL && c->dir != NULL ? strcmp(dir, c->dir) == 0 : dir == c->dir;

	free(dir);
	return !same;
}

static void on_restart_timer(uv_timer_t *t)
{
	struct up_child *c = t->data;

	if (has_another_program(c))
		c->restart_ms = UP_RESTART_MS;
	else if (clock_ms() < c->restart_at)
		return;
	uv_timer_stop(t);
	up_child_start(c);
}

static void schedule_restart(struct up_child *c)
{
	c->restart_at = clock_ms() + c->restart_ms;
	uv_timer_start(&c->restart, on_restart_timer, c->restart_ms < POLL_MS ? c->restart_ms : POLL_MS, POLL_MS);
	c->restart_ms = wait_backoff(c->restart_ms, UP_RESTART_MS_MAX, 1);
}

static void close_channel(const struct up_child *c)
{
	if (c->number > 0)
		up_accept_detach(c->up->accept, c);
}

static void fail_start(struct up_child *c, const char *call)
{
	log_err("%s: %s: %m", c->name, call);
	c->pid = 0;
	close_channel(c);
	schedule_restart(c);
}

static void await_child(struct up_child *c, int fd)
{
	c->ready_fd = fd;
	uv_poll_init(&c->up->loop, &c->poll, c->ready_fd);
	c->poll.data = c;
	uv_poll_start(&c->poll, UV_READABLE | UV_DISCONNECT, on_ready);
}

void up_child_adopt(struct up_child *c, const struct handover_child *its)
{
	c->pid = its->pid;
	c->ready = its->ready;
	c->dir = its->dir[0] != '\0' ? mem_str(its->dir) : NULL;
	c->started_ms = clock_ms();
	if (its->ready_fd >= 0)
		await_child(c, its->ready_fd);
}

void up_child_start(struct up_child *c)
{
	int fds[2], share_fd = -1;

	if (c->phase == UP_NODE && home_say_lost(c->up->home, &c->up->cluster)) {
		if (!c->up->ready) {
			up_run_give_up(c->up, DDB_EXIT_UNAVAILABLE);
			return;
		}
	} else if (c->phase == UP_NODE) {
		up_home_warn_wiped(c->up, c->name);
	}
	if (c->number > 0 && (share_fd = up_accept_attach(c->up->accept, c)) < 0) {
		fail_start(c, "socketpair");
		return;
	}
	if (pipe2(fds, O_CLOEXEC | O_NONBLOCK) != 0) {
		fail_start(c, "pipe");
		return;
	}
	free(c->dir);
	c->dir = deployed_dir(c);
	c->pid = up_child_fork();
	if (c->pid == 0)
		exec_child(c, fds[1], share_fd);
	close(fds[1]);
	if (c->pid < 0) {
		fail_start(c, "fork");
		close(fds[0]);
		return;
	}
	c->ready = false;
	c->started_ms = clock_ms();
	await_child(c, fds[0]);
}

/* How a child ended.  If the disk is full, say so here, because the child could not write it to its log. */
static char *describe_exit(const char *home, int status)
{
	int code = WEXITSTATUS(status);
	long room = WIFEXITED(status) && code == DDB_EXIT_IO ? home_room(home) : -1;
	char *full = room >= 0 ? mem_fmt("; %ld MB are left on the disk of %s", room, home) : mem_str(""), *text;

	if (WIFSIGNALED(status))
		text = mem_fmt("was killed by signal %d (%s)", WTERMSIG(status), strsignal(WTERMSIG(status)));
	else
		text = mem_fmt("ended with code %d (%s%s)", code, exit_meaning(code) != NULL ? exit_meaning(code) : "?",
		               full);
	free(full);
	return text;
}

void up_child_show_log(const struct up_child *c)
{
	char *path = mem_fmt("%s/log/%s.log", c->up->home, c->name), text[SHOWN_BYTES_MAX + 1], *line = text, *end;
	int fd = c->up->detach ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	struct stat st;
	ssize_t n = 0;

	if (fd >= 0 && fstat(fd, &st) == 0)
		n = pread(fd, text, SHOWN_BYTES_MAX, st.st_size > SHOWN_BYTES_MAX ? st.st_size - SHOWN_BYTES_MAX : 0);
	if (fd >= 0)
		close(fd);
	free(path);
	if (n <= 0)
		return;
	text[n] = '\0';
	if (n == SHOWN_BYTES_MAX && (end = strchr(text, '\n')) != NULL)
		line = end + 1; /* the first line may be cut */
	out_to(STDERR_FILENO, "standard error", bytes_str(line));
}

/* Would a restart fail in the same way?  While the cluster starts, such an error goes to the user at once. */
static bool is_final(const struct up_child *c, int status)
{
	if (c->up->ready || !WIFEXITED(status))
		return false;
	switch (WEXITSTATUS(status)) {
	case DDB_EXIT_USAGE:
	case DDB_EXIT_REFUSED:
	case DDB_EXIT_BUSY:
		return true;
	case DDB_EXIT_IO:
		return c->up->first_life;
	}
	return false;
}

static void on_refusal(struct up_child *c, int code, const char *how)
{
	struct up *u = c->up;

	if (c->refusal == 0) {
		up_child_show_log(c);
		log_err("%s %s%s%s%s", c->name, how, u->detach ? "; the logs are in " : "", u->detach ? u->home : "",
		        u->detach ? "/log" : "");
	}
	c->refusal = code;
	if (up_missing_ends_start(u)) {
		up_run_give_up(u, code);
		return;
	}
	schedule_restart(c);
	up_run_continue_start(u);
}

void up_child_ended(struct up_child *c, int status)
{
	char *how = describe_exit(c->up->home, status);
	pid_t pid = c->pid;

	close_ready(c);
	close_channel(c);
	c->pid = 0;
	c->ready = false;
	if (c->up->stopping || c->removed) {
		if (status != 0 && !(WIFSIGNALED(status) && WTERMSIG(status) == SIGTERM))
			log_warn("%s (pid %d) %s", c->name, (int)pid, how);
	} else if (is_final(c, status)) {
		on_refusal(c, WEXITSTATUS(status), how);
	} else {
		if (clock_ms() - c->started_ms >= UP_LIVED_MS)
			c->restart_ms = UP_RESTART_MS;
		log_warn("%s (pid %d) %s; starting it again in %u ms", c->name, (int)pid, how, (unsigned)c->restart_ms);
		schedule_restart(c);
	}
	free(how);
}

struct up_child *up_child_find(const struct up *u, const char *name)
{
	for (struct up_child *c = u->children; c < u->children + u->children_n; c++)
		if (strcmp(c->name, name) == 0)
			return c;
	return NULL;
}

/* Its line in HOME/programs would make the next deployment wait for it. */
void up_child_retire(struct up_child *c)
{
	char *dir = programs_dir(c->up->home, c->name);

	if (dir != NULL)
		programs_set(c->up->home, c->name, NULL);
	free(dir);
	c->removed = c->late = true;
	uv_timer_stop(&c->restart);
	up_child_signal(c, SIGTERM);
}

void up_child_signal(struct up_child *c, int number)
{
	if (c->pid > 0)
		kill(c->pid, number);
}
