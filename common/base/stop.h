/*
 * stop: lets a long command look for the signals that end it, so that it can end in order and say how far it came.
 * A second signal ends the process at once.
 * Signals that the process ignores stay ignored.  The signals are blocked, also in child processes.
 */
#ifndef COMMON_STOP_H
#define COMMON_STOP_H

#include <signal.h>
#include <stdbool.h>

struct stop {
	int fd;                                          /* readable from the first signal to stop_asked; -1: not open */
	int signal;                                      /* the first that came; 0: none yet */
	sigset_t before;
};

/* signals: SIGTERM and the like, ended by 0.  0, or an exit code after saying why. */
int stop_open(struct stop *s, const int *signals);
void stop_close(struct stop *s);
bool stop_asked(struct stop *s);                         /* has a signal come?  Does not wait */
/* If a signal came, end the process by that signal.  Else return. */
void stop_leave(const struct stop *s);

#endif
