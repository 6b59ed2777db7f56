#include "base/signals.h"

#include <errno.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"

int signals_open(struct signals *s, const int *signals)
{
	sigset_t set;

	*s = (struct signals){ .fd = -1 };
	sigemptyset(&set);
	for (; *signals != 0; signals++)
		sigaddset(&set, *signals);
	sigprocmask(SIG_BLOCK, &set, &s->before);
	s->fd = signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
	if (s->fd >= 0)
		return 0;
	log_err("signalfd: %m");
	sigprocmask(SIG_SETMASK, &s->before, NULL);
	return DDB_EXIT_IO;
}

void signals_close(struct signals *s)
{
	if (s->fd < 0)
		return;
	close(s->fd);
	s->fd = -1;
	if (s->signal == 0)
		sigprocmask(SIG_SETMASK, &s->before, NULL);
}

bool signals_asked(struct signals *s)
{
	struct signalfd_siginfo info;

	if (s->signal == 0 && s->fd >= 0 && read(s->fd, &info, sizeof info) == (ssize_t)sizeof info) {
		s->signal = (int)info.ssi_signo;
		sigprocmask(SIG_SETMASK, &s->before, NULL);
	}
	return s->signal != 0;
}

void signals_leave(const struct signals *s)
{
	if (s->signal == 0)
		return;
	signal(s->signal, SIG_DFL);
	raise(s->signal);
}

bool signals_start_thread(pthread_t *thread, const pthread_attr_t *attr, int kept, void *(*run)(void *), void *arg)
{
	sigset_t all, before;
	int error;

	sigfillset(&all);
	if (kept != 0)
		sigdelset(&all, kept);
	pthread_sigmask(SIG_BLOCK, &all, &before);
	error = pthread_create(thread, attr, run, arg);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	errno = error;
	return error == 0;
}
