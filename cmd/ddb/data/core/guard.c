#include "data/core/guard.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"

/* Wait until the child has ended.  Returns its status. */
static int wait_for_child(pid_t child, const sigset_t *signals)
{
	int status = 0;

	while (waitpid(child, &status, WNOHANG) != child) {
		int got = sigwaitinfo(signals, NULL);

		if (got > 0 && got != SIGCHLD)
			kill(child, got);
	}
	return status;
}

int guard(int (*work)(void *arg), void (*clean)(void *arg), void *arg)
{
	sigset_t signals, before, ended;
	pid_t parent = getpid(), child;
	int status;

	signal(SIGCHLD, SIG_DFL); /* if SIGCHLD is ignored, waitpid cannot report the child */
	sigemptyset(&signals);
	sigaddset(&signals, SIGINT);
	sigaddset(&signals, SIGTERM);
	sigaddset(&signals, SIGHUP);
	sigaddset(&signals, SIGCHLD);
	sigprocmask(SIG_BLOCK, &signals, &before);
	child = fork();
	if (child == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		if (getppid() != parent)
			_exit(DDB_EXIT_IO);
		sigprocmask(SIG_SETMASK, &before, NULL);
		exit(work(arg));
	}
	if (child < 0) {
		log_err("fork: %m");
		sigprocmask(SIG_SETMASK, &before, NULL);
		return DDB_EXIT_IO;
	}
	status = wait_for_child(child, &signals);
	if (WIFEXITED(status)) {
		sigprocmask(SIG_SETMASK, &before, NULL);
		return WEXITSTATUS(status);
	}
	clean(arg);
	sigemptyset(&ended);
	sigaddset(&ended, WTERMSIG(status));
	signal(WTERMSIG(status), SIG_DFL);
	raise(WTERMSIG(status));
	sigprocmask(SIG_UNBLOCK, &ended, NULL);
	return 128 + WTERMSIG(status); /* the shell's convention, in case the signal was not fatal */
}
