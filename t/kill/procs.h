/*
 * procs: finds, stops and kills the processes of a cluster that runs under a supervisor.
 * A process is a child of the supervisor, and its arguments tell which one it is.  It is killed through a process descriptor, which
 * cannot mean another process.
 */
#ifndef T_KILL_PROCS_H
#define T_KILL_PROCS_H

#include <stddef.h>
#include <sys/types.h>

#include "os/compat.h"

#define PROCS_MAX 16
#define PROCS_NAME_MAX 32

struct proc {
	pid_t pid;
	char name[PROCS_NAME_MAX];                       /* "node-a", "memds", "autoadmin", "router", "supervisor" */
};

struct procs {
	struct proc v[PROCS_MAX];                        /* the supervisor first */
	size_t n;
};

/* Who runs now; none if the supervisor does not. */
struct procs procs_of(const char *home);
const struct proc *procs_find(const struct procs *p, const char *name);    /* NULL: not running */

/* kill -9; returns the process, which is closed if it is gone already. */
struct compat_process procs_kill(const char *home, const struct proc *p);
/* Stop it for so long; false if it is gone. */
bool procs_pause(const char *home, const struct proc *p, unsigned ms);
/* Watch without killing. */
struct compat_process procs_watch(const struct proc *p);
/* Wait for it, and close; false: still there after 10 s. */
bool procs_gone(struct compat_process process);

#endif
