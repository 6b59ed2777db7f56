/*
 * signals: lets a long command poll for termination signals, so that it can stop cleanly and report its progress.
 * A second signal ends the process at once.
 * Signals that the process ignores stay ignored.  The signals are blocked, also in children made by fork.
 */
#ifndef COMMON_BASE_SIGNALS_H
#define COMMON_BASE_SIGNALS_H

#include <pthread.h>
#include <signal.h>

struct signals {
	int fd;     /* readable from the first signal until signals_asked is called; -1: not open */
	int signal; /* the first that came; 0: none yet */
	sigset_t before;
};

/* signals: SIGTERM and the like, ended by 0.  0, or an exit code after logging why. */
int signals_open(struct signals *s, const int *signals);
void signals_close(struct signals *s);
bool signals_asked(struct signals *s); /* has a signal come?  Does not wait */
/* If a signal came, end the process by that signal.  Else return. */
void signals_leave(const struct signals *s);

/* Start a thread that blocks all signals but `kept`, which may be 0.  attr may be NULL.  False: errno says why not. */
bool signals_start_thread(pthread_t *thread, const pthread_attr_t *attr, int kept, void *(*run)(void *), void *arg);

#endif
