/*
 * home: the directory of a cluster on one host: where it is, which process runs it, and at which port.
 *
 *   cluster  credentials  run/NAME.sock  log/  node-NAME/     see ddb-up(1), FILES
 *   ddb.pid     the supervisor's pid.  It counts only while the supervisor holds a flock on the file
 *   port        the router's port, one line; exists while the cluster is ready
 *   host        the router's address, one line; exists if the address is not 127.0.0.1
 *   started     empty; exists once all nodes have served.  From then on a node without a directory has lost its data
 *   programs    which programs to start for some processes (common/admin/programs.h)
 *   deploying   exists while `ddb deploy` runs (cmd/ddb-admin/deploy/deploy_note.h)
 *   throttle    empty; exists if provisioned throughput is enforced (cluster.h)
 *   keep-level  empty; exists if --format-level was given.  The catalogue is then created with a level that does not
 *               rise automatically
 *   regions/    the homes of further regions (home_region.h).  If it exists, ddb.pid belongs to the process that runs
 *               all regions, and regions/first.pid to the supervisor of this one
 * Does not: write the cluster file, talk to daemons.
 */
#ifndef COMMON_HOME_HOME_H
#define COMMON_HOME_HOME_H

#include <sys/types.h>

#include "home/cluster.h"
#include "os/pidfile.h"

#define HOME_REGIONS "regions"
#define HOME_KEEP_LEVEL "keep-level"
#define HOME_SHARED_DB "shared-db" /* a file in a home that isolates, if its last start had -sharedDb */
#define HOME_NEW "new"       /* a file in node-NAME until the node has joined: the node is new, and has lost nothing */
#define HOME_NOTICE "notice" /* a file in node-NAME while that node knows of an older copy that is in use: one line */

/* In these, wanted is the value of an option, or NULL.  The paths are absolute, and to be freed. */
const char *home_named(const char *wanted); /* wanted, else DDB_HOME, as it is written; NULL if both are empty */
char *home_path(const char *wanted);        /* that, else ~/.ddb; NULL without HOME.  For a look at the home */
char *home_choose(const char *wanted); /* that, or the installed home (home_installed.h).  NULL after logging why */
char *home_find(const char *wanted);   /* that, to work on it: root becomes its owner (home_owner.h) */
int home_say_none(void);               /* logs that home_path has found none; returns an exit code */

/*
 * The option that selects this home, for commands that a message suggests: " --home DIR", quoted for a shell.  Empty
 * for ~/.ddb, unless DDB_HOME is set, which may name another home in the user's shell.  To be freed.
 */
char *home_option(const char *home);
char *home_program(void); /* for the same commands: this program as it was called, quoted for a shell.  To be freed */

/*
 * Make the directory, its parents, and run and log in it, all of mode 0700 when new.  0, or an exit code after logging
 * why.
 */
int home_make(const char *home);

/*
 * Become the supervisor of this home: lock ddb.pid, and write our pid there.  Root is dropped for good.
 * Returns the descriptor to keep open, or -1 after logging why; *code is then DDB_EXIT_BUSY or DDB_EXIT_IO.
 */
int home_lock(const char *home, int *code);
void home_unlock(int fd); /* empties ddb.pid, then closes */

/* As home_lock, for the process that runs all regions of a home, or its only one. */
int home_lock_all(const char *home, int *code);

/* Who holds the lock of home_lock at this moment, or with `all` that of home_lock_all?  As pidfile_read. */
enum pidfile_state home_supervisor(const char *home, bool all, pid_t *pid);
int home_say_unreadable(const char *home); /* logs errno after PIDFILE_UNREADABLE; returns an exit code */
/* False only if it is certain that no supervisor runs.  *pid is 0 unless it is known in our PID namespace. */
bool home_running(const char *home, pid_t *pid);
bool home_exists(const char *home);      /* there is a cluster file */
bool home_has_regions(const char *home); /* it is the home of the first of several regions */
/* is there such a file or directory?  true if that cannot be found out */
bool home_has(const char *home, const char *name);

/* Write HOME_NEW, without which an empty directory means a wiped disk.  False after logging why. */
bool home_mark_new(const char *home, const char *node);

/* Load the host key that this file of the home needs, if any.  0, or an exit code after logging why. */
int home_need_secret(const char *home, const char *name);

/*
 * Find the home as home_find does, and read its cluster file.  0, or an exit code after logging why; the caller frees
 * *home and *c in either case.  It fails if the host's certificate lacks its key, or all hosts would seem to be down.
 */
int home_open(const char *wanted, char **home, struct cluster *c);

/* What was removed from a home that has served, and what to do: "has lost ...".  NULL: nothing is known to be. */
const char *home_loss(const char *home);
void home_warn_if_copy(const char *home); /* of a running home: its file `port` leads to the original */

/* Log why the cluster of this home does not answer, and what to do.  Returns the exit code for that. */
int home_say_away(const char *home);

/* The line in a file of the home, without its end; false if there is none. */
bool home_read_line(const char *home, const char *name, char *line, size_t size);
/* Replace such a file; line NULL removes it.  0, or -1 after logging why. */
int home_write_line(const char *home, const char *name, const char *line);

/*
 * "http://127.0.0.1:8000", where programs of this machine reach the router; to be freed.  NULL: the cluster is not
 * ready.
 */
char *home_endpoint(const char *home);
int home_set_port(const char *home, int port); /* port 0 removes the file.  Returns 0, or -1 after logging why */
/* The same.  Call it first, because readers expect the host once there is a port. */
int home_set_host(const char *home, const char *host);

/*
 * Has a cluster that once served lost its quorum for good?  That is so when too many nodes have lost their identity
 * through a damaged log or a wiped disk.  If so, log that, and what to do.  A zone counts as lost only if all its nodes
 * are.  Nodes on other hosts count as intact.
 */
bool home_say_lost(const char *home, const struct cluster *c);

/* The line in the HOME_NOTICE of one of this home's nodes, to be freed; NULL: there is none. */
char *home_notice(const char *home, const struct cluster *c);

/* The free megabytes if the disk of home is nearly full, else -1. */
long home_room(const char *home);

/* Remove a directory and all in it, without crossing file systems.  0, or -1 after logging why. */
int home_remove(const char *home);

#endif
