/*
 * proc: what /proc says of other processes.  Every pid here is one of the caller's PID namespace.  A /proc that belongs
 * to another namespace counts as missing, because its numbers mean other processes.
 * Does not: log, send signals.
 */
#ifndef COMMON_OS_PROC_H
#define COMMON_OS_PROC_H

#include <sys/types.h>

struct proc_stat {
	pid_t parent;
	bool ended; /* all its threads have exited, and it waits to be reaped */
};

struct proc_sleep {                  /* of a process's first thread */
	char state;                  /* R: it runs; S, D: it sleeps, D uninterruptibly; T: it is stopped; and others */
	unsigned long long switches; /* how often it has left the processor */
};

/* Open /proc/PID/NAME for reading.  The descriptor stays with that process if its pid is reused.  -1 with errno. */
int proc_open(pid_t pid, const char *name);
/* Read a descriptor of the file "stat".  False with errno; ESRCH: the process has been reaped. */
bool proc_read_stat(int fd, struct proc_stat *out);
bool proc_read_sleep(pid_t pid, struct proc_sleep *out); /* false: /proc does not show it */
pid_t proc_parent(pid_t pid);                            /* 0: unknown */
/* Has this process taken an exclusive flock on the file that we have open as fd?  False if /proc does not show it. */
bool proc_has_flock(pid_t pid, int fd);
/* Is text in the path of one of its control groups?  Each path ends with a newline. */
bool proc_cgroup_has(pid_t pid, const char *text);

#endif
