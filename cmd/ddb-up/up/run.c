/* ddb run: runs a command with a temporary cluster.  This process has two children: the supervisor and the command. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "base/opt.h"
#include "grammar/command.h"
#include "up/env.h"
#include "up/up.h"

#define EXIT_CANNOT_EXECUTE 126 /* as in a shell */
#define EXIT_NOT_FOUND 127
#define EXIT_SIGNALLED 128

struct run_opts {
	const char *port, *region, *regions, *seed, *level;
	struct home_seed_opts seed_opts;
	bool isolate, replicated;
};

struct child {
	pid_t pid;  /* 0: it has ended */
	int status; /* then as from waitpid */
};

static void reap_child(struct child *c, int options)
{
	if (c->pid > 0 && waitpid(c->pid, &c->status, options) == c->pid)
		c->pid = 0;
}

static int exit_code_of(const struct child *c)
{
	return WIFEXITED(c->status) ? WEXITSTATUS(c->status) : EXIT_SIGNALLED + WTERMSIG(c->status);
}

/* --- the cluster */

static void tell_home(const struct up *u, const void *arg, struct buf *out)
{
	const int *ready = arg;

	(void)out;
	dprintf(*ready, "%s", u->home); /* one write, so it is read whole */
}

/* In the new process; does not return.  When the cluster is ready, its home is written to `ready`. */
static void be_supervisor(const struct run_opts *w, int ready)
{
	const char *const valued[][2] = {
		{ "--port", w->port },   { "--region", w->region },         { "--regions", w->regions },
		{ "--seed", w->seed },   { "--format-level", w->level },    { "--table-wait", "8s" },
		{ "--ttl-change", "0" }, { "--stage", w->seed_opts.stage },
	};
	const struct opt_list *parameters = &w->seed_opts.parameters;
	const char **words = mem_new((4 + 2 * (ARRAY_LEN(valued) + parameters->n) + 1) * sizeof *words), *home, *region;
	const struct opt_usage usage = { .program = "ddb run" };
	int null = open("/dev/null", O_RDWR | O_CLOEXEC), n = 0;
	struct up u;

	prctl(PR_SET_PDEATHSIG, SIGTERM); /* after SIGKILL a home on a disk would stay */
	dup2(null, STDIN_FILENO);
	dup2(null, STDOUT_FILENO);
	words[n++] = "up";
	words[n++] = "--any-key";
	words[n++] = w->replicated ? "--ephemeral" : "--in-memory";
	if (w->isolate)
		words[n++] = "--isolate";
	for (size_t i = 0; i < ARRAY_LEN(valued); i++)
		if (valued[i][1] != NULL) {
			words[n++] = valued[i][0];
			words[n++] = valued[i][1];
		}
	for (size_t i = 0; i < parameters->n; i++) { /* as words, which a deployed supervisor gets, too */
		words[n++] = "--parameter";
		words[n++] = parameters->v[i];
	}
	up_parse(&u, &usage, n, (char **)words, &home, &region);
	log_limit(LOG_LEVEL_WARN);
	u.greet = tell_home;
	u.greet_arg = &ready;
	log_queue_exit(up_start(&u, home, region));
}

static void export_settings(const struct shell_settings *s, void *arg)
{
	(void)arg;
	shell_export(s);
	setenv("DDB_TEST_ENDPOINT", s->endpoint, 1);
}

/* Start the cluster, and point our environment at it.  0, or an exit code after saying why. */
static int start_cluster(const struct run_opts *w, struct child *supervisor)
{
	char home[PATH_MAX] = "";
	int ready[2];
	ssize_t n;

	if (pipe2(ready, O_CLOEXEC) != 0 || (supervisor->pid = up_child_fork()) < 0) {
		log_err("cannot start the cluster: %m");
		return DDB_EXIT_IO;
	}
	if (supervisor->pid == 0)
		be_supervisor(w, ready[1]);
	close(ready[1]);
	n = read(ready[0], home, sizeof home - 1);
	close(ready[0]);
	if (n > 0)
		return env_with_settings(home, export_settings, NULL);
	reap_child(supervisor, 0);
	log_err("the cluster did not start, so the command was not run");
	return exit_code_of(supervisor) != 0 ? exit_code_of(supervisor) : DDB_EXIT_UNAVAILABLE;
}

/* --- the command */

/* In the new process; does not return.  The command stays in our process group, so it has the terminal. */
static void be_command(char **argv, const sigset_t *mask)
{
	int error;

	prctl(PR_SET_PDEATHSIG, SIGTERM);
	sigprocmask(SIG_SETMASK, mask, NULL);
	execvp(argv[0], argv);
	error = errno;
	log_err("%s: %m", argv[0]);
	_exit(error == ENOENT ? EXIT_NOT_FOUND : EXIT_CANNOT_EXECUTE);
}

/* Returns with the signals blocked, so that none interrupts the removal of the cluster. */
static int run_command(char **argv, struct child *command, struct child *supervisor)
{
	static const int watched[] = { SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM };
	sigset_t signals, before;
	siginfo_t came;

	sigemptyset(&signals);
	for (size_t i = 0; i < ARRAY_LEN(watched); i++)
		sigaddset(&signals, watched[i]);
	sigprocmask(SIG_BLOCK, &signals, &before);
	command->pid = fork();
	if (command->pid == 0)
		be_command(argv, &before);
	if (command->pid < 0) {
		log_err("starting %s: %m", argv[0]);
		return DDB_EXIT_IO;
	}
	while (command->pid > 0) {
		/* The terminal sends its signals to the command, too. */
		if (sigwaitinfo(&signals, &came) > 0 && came.si_signo != SIGCHLD && came.si_code != SI_KERNEL)
			kill(command->pid, came.si_signo);
		reap_child(supervisor, WNOHANG);
		reap_child(command, WNOHANG);
	}
	if (supervisor->pid > 0 || supervisor->status == 0)
		return exit_code_of(command);
	log_err("the cluster failed while %s ran", argv[0]);
	return command->status != 0 ? exit_code_of(command) : DDB_EXIT_UNAVAILABLE;
}

/* A shell ends its loop or script after ^C only if its child has died of that signal. */
static void die_of(int number)
{
	sigset_t only;

	setrlimit(RLIMIT_CORE, &(struct rlimit){ 0 });
	signal(number, SIG_DFL);
	raise(number);
	sigemptyset(&only);
	sigaddset(&only, number);
	sigprocmask(SIG_UNBLOCK, &only, NULL);
}

int run_run(int argc, char **argv)
{
	struct run_opts w = { .port = "0" };
	const struct opt opts[] = {
		OPT_FLAG(0, "isolate", "give each access key and region its own tables", &w.isolate),
		OPT_STR(0, "seed", "DIR", "create the tables and items in these files at startup", &w.seed),
		HOME_SEED_OPTS(0, w.seed_opts),
		OPT_FLAG(0, "replicated", "use three replicas on disk instead of one in memory", &w.replicated),
		OPT_LAST('p', "port", "PORT", "listen on this port of 127.0.0.1 (default: any free port)", &w.port),
		OPT_LAST(0, "region", "NAME", "the cluster's region (default: $AWS_REGION or us-east-1)", &w.region),
		OPT_STR(0, "regions", "A,B,...", "run several regions, for global tables", &w.regions),
		OPT_LAST(0, "format-level", "N", "start the cluster at this format level (default: the newest)",
		         &w.level),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb run",
		.operands = "[--] COMMAND [ARGUMENT...]",
		.example = "ddb run -- npm test",
		.opts = opts,
		.operands_min = 1,
		.operands_max = -1,
		.stop = true,
	};
	struct child supervisor = { 0 }, command = { 0 };
	int first = command_parse(&usage, argc, argv), code;

	home_seed_check_opts(&usage, w.seed, &w.seed_opts);
	signal(SIGCHLD, SIG_DFL); /* if it were ignored, the children's exit codes would be lost */
	code = start_cluster(&w, &supervisor);
	if (code == 0)
		code = run_command(argv + first, &command, &supervisor);
	if (supervisor.pid > 0)
		kill(supervisor.pid, SIGTERM);
	reap_child(&supervisor, 0);
	if (WIFSIGNALED(command.status))
		die_of(WTERMSIG(command.status));
	return code;
}
