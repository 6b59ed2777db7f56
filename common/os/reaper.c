#include "os/reaper.h"

#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "os/compat.h"

#define EXIT_SIGNALLED 128 /* as in a shell */

/* The child wipes the tokens and secrets among its arguments and variables, because /proc shows them. */
static void wipe(char **words)
{
	for (; *words != NULL; words++)
		explicit_bzero(*words, strlen(*words));
}

/* A terminal signals the whole process group, which has the child.  Only its hangup goes to the leader alone. */
static bool is_to_be_passed(const siginfo_t *came)
{
	return came->si_signo != SIGCHLD && (came->si_code != SI_KERNEL || came->si_signo == SIGHUP);
}

static int reap_until_end(pid_t child, const sigset_t *signals)
{
	for (;;) {
		siginfo_t came;
		int status;

		if (sigwaitinfo(signals, &came) > 0 && is_to_be_passed(&came))
			kill(child, came.si_signo);
		for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
			if (pid == child)
				return WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_SIGNALLED + WTERMSIG(status);
	}
}

void reaper_start(char **argv)
{
	sigset_t all, before;
	pid_t child;

	if (getpid() != 1)
		return;
	signal(SIGCHLD, SIG_DFL); /* if it were ignored, the child's exit code would be lost */
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &before);
	child = fork();
	if (child < 0) {
		log_err("fork: %m");
		_exit(DDB_EXIT_IO);
	}
	if (child == 0) {
		sigprocmask(SIG_SETMASK, &before, NULL);
		return;
	}
	prctl(PR_SET_NAME, "ddb reaper");
	wipe(argv + 1);
	wipe(environ);
	compat_close_from(STDERR_FILENO + 1); /* a reader may wait until the child closes its --ready-fd */
	_exit(reap_until_end(child, &all));
}
