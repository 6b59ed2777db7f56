/*
 * reaper: the duties of process 1 in a container.  That process inherits all orphans, and the kernel drops every signal
 * for which it has no handler (pid_namespaces(7)).
 */
#ifndef COMMON_OS_REAPER_H
#define COMMON_OS_REAPER_H

/*
 * Call it at the start of main.  In process 1 it forks, and returns in the child; elsewhere it does nothing.
 * Process 1 then reaps orphans, passes signals to the child, and exits with the child's exit code, or with 128 plus the
 * number of the signal that killed the child.
 */
void reaper_start(char **argv);

#endif
