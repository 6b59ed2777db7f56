/*
 * levels: the format level of a cluster, and the highest that each process supports (common/proto/format_level.h).
 */
#ifndef COMMON_ADMIN_LEVELS_H
#define COMMON_ADMIN_LEVELS_H

#include "home/cluster.h"
#include "calls/rpc.h"

struct levels_process {
	char *name;     /* "node a", "router tls:10.77.0.3:7004" */
	unsigned level; /* at most this program's own level; 0: the process does not answer */
};

struct levels {
	unsigned cluster;
	unsigned creator;               /* the level of the version that has made the cluster; 0: not known */
	struct levels_process *process; /* nodes first */
	size_t n;
	/* Those that run.  One whose level is too low is also a process, if `ddb deploy` can replace it. */
	struct levels_process *supervisor;
	size_t supervisors_n;
};

/* 0, or an exit code after logging that no autoadmin is active.  Call levels_fini in either case. */
int levels_ask(struct rpc *l, const char *home, const struct cluster *c, struct levels *out);
bool levels_all_support(const struct levels *v, unsigned level); /* does every process support it? */
void levels_fini(struct levels *v);

/* Raise only the cluster file of home, which is read into c.  Returns 0, or an exit code after logging why. */
int levels_note(const char *home, struct cluster *c, unsigned level);
/*
 * Raise the cluster to FORMAT_LEVEL_LAST, and note that in the cluster file of home, which is read into c again.
 * Returns 0, or an exit code after logging why.
 */
int levels_finish(struct rpc *l, const char *home, struct cluster *c);
/*
 * The same for the level that a feature needs.  The code is DDB_EXIT_NEGATIVE if a node is down, or if the cluster
 * could then no longer be rolled back to the version that created it, or to the level of --format-level.
 */
int levels_allow(struct rpc *l, const char *home, struct cluster *c, unsigned level);
int levels_allow_peers(struct rpc *l, const char *home, struct cluster *c); /* also logs what to do */

#endif
