/*
 * home: the directory of a cluster, as `ddb` sees it: where it is, who runs it, at which port.
 *
 *	cluster  credentials  run/NAME.sock  log/  node-NAME/     see ddb-up(1), FILES
 *	ddb.pid      the supervisor's pid.  The supervisor holds a flock on the file; without the flock the pid means
 *                   nothing
 *	port         the router's port, a line; the file exists while the cluster is ready
 *	host         the router's address, a line; the file exists if the address is not 127.0.0.1
 *	started      empty; exists once all nodes have served.  From then on a node without a directory has lost it
 *	programs     which programs to start for some processes (cmd/ddb/admin/programs.h)
 *	deploying    exists while `ddb deploy` is under way (cmd/ddb/deploy/deploy_note.h)
 *	throttle     empty; exists if tables are held to their provisioned throughput (cluster.h)
 * Does not: write the cluster file, talk to daemons.
 */
#ifndef COMMON_CLUSTER_HOME_H
#define COMMON_CLUSTER_HOME_H

#include <stdbool.h>
#include <sys/types.h>

#include "cluster/cluster.h"

#define HOME_NEW "new" /* in node-NAME until the node has joined: it has lost nothing */

/* wanted (an option; may be NULL), else DDB_HOME, else ~/.ddb.  Absolute; to be freed.  NULL after saying why. */
char *home_find(const char *wanted);

/*
 * What a command line needs for this home, to be put after the command in advice to users: " --home DIR", quoted for a
 * shell.  Empty for ~/.ddb, unless DDB_HOME is set: it may name another home in the user's shell.  To be freed.
 */
char *home_option(const char *home);

/*
 * Make the directory, its parents, and run and log in it, all of mode 0700 when new.  0, or an exit code after saying
 * why.
 */
int home_make(const char *home);

/*
 * Become the supervisor of this home: lock ddb.pid, and write our pid there.
 * Returns the descriptor to keep open, or -1 after saying why; *code is then DDB_EXIT_BUSY or DDB_EXIT_IO.
 */
int home_lock(const char *home, int *code);
void home_unlock(int fd); /* empties ddb.pid, then closes */

/*
 * Returns a pidfd of the supervisor, which is the process that holds the lock at this moment, and its pid in *pid.
 * Returns -1, and 0 in *pid, if there is no supervisor or if that cannot be found out.
 */
int home_running(const char *home, pid_t *pid);
bool home_exists(const char *home); /* there is a cluster file */
/* is there such a file or directory?  true if that cannot be found out */
bool home_has(const char *home, const char *name);

/*
 * The home as home_find finds it, and its cluster file.  0, or an exit code after saying why; *home and *c are to be
 * freed either way.
 */
int home_open(const char *wanted, char **home, struct cluster *c);

/* Say why the cluster of this home does not answer, and what to do about it.  Returns the exit code for that. */
int home_say_away(const char *home);

/*
 * "http://127.0.0.1:8000", where programs of this machine reach the router; to be freed.  NULL: the cluster is not
 * ready.
 */
char *home_endpoint(const char *home);
int home_set_port(const char *home, int port); /* port 0 removes the file.  Returns 0, or -1 after saying why */
/* the same.  Call it first: once there is a port, readers expect the host */
int home_set_host(const char *home, const char *host);

/*
 * Have so many nodes of a cluster that once served no identity any more, because their logs were damaged or their disks
 * wiped, that it can never serve again by itself?  Then say so, and what to do.  With several nodes in a zone, all of
 * them must have lost theirs; those of other hosts have not, as far as this one knows.
 */
bool home_say_lost(const char *home, const struct cluster *c);

/* If the disk of home is nearly full: the megabytes that are free.  Else -1. */
long home_room(const char *home);

/* Remove a directory and all in it, without crossing file systems.  0, or -1 after saying why. */
int home_remove(const char *home);

#endif
