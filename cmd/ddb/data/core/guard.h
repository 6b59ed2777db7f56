/*
 * guard: runs work in a child process.  However the child ends, by ^C, another signal or a fault, its parent can
 * then remove files that are half written.
 * The caller waits, and passes on SIGINT, SIGTERM and SIGHUP.
 */
#ifndef DDB_DATA_CORE_GUARD_H
#define DDB_DATA_CORE_GUARD_H

/*
 * Returns what work returns, an exit code.  If a signal ends the work, calls clean and ends as that signal ends a
 * process. work gets a copy of arg: the caller does not see what work changes there.
 */
int guard(int (*work)(void *arg), void (*clean)(void *arg), void *arg);

#endif
