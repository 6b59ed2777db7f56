/*
 * levels: the format level of a cluster, and the highest that each process supports (common/proto/format_level.h).
 * Does not: change anything.
 */
#ifndef DDB_ADMIN_LEVELS_H
#define DDB_ADMIN_LEVELS_H

#include "cluster/cluster.h"
#include "cluster/rpc.h"

struct levels_process {
	char *name;     /* "node a", "router tls:10.77.0.3:7004" */
	unsigned level; /* at most this program's own level; 0: the process does not answer */
};

struct levels {
	unsigned cluster;
	struct levels_process *process; /* nodes first */
	size_t n;
};

/* 0, or an exit code after logging that no autoadmin is active.  Call levels_fini in either case. */
int levels_ask(struct rpc *l, const struct cluster *c, struct levels *out);
bool levels_all_support(const struct levels *v, unsigned level); /* does every process support it? */
void levels_fini(struct levels *v);

#endif
