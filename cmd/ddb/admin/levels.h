/*
 * levels: the level of a cluster, and the one that each of its processes can do (common/proto/format_level.h).
 * Does not: change anything.
 */
#ifndef DDB_ADMIN_LEVELS_H
#define DDB_ADMIN_LEVELS_H

#include "cluster/cluster.h"
#include "cluster/rpc.h"

struct levels_process {
	char *name;     /* "node a", "router tls:10.77.0.3:7004" */
	unsigned level; /* as far as this program knows; 0: it does not answer */
};

struct levels {
	unsigned cluster;
	struct levels_process *process; /* nodes first */
	size_t n;
};

/* 0, or an exit code after saying why: no autoadmin is active.  *out is to be given back in either case. */
int levels_ask(struct rpc *l, const struct cluster *c, struct levels *out);
bool levels_can(const struct levels *v, unsigned level); /* every process can do it */
void levels_fini(struct levels *v);

#endif
