/*
 * report: what the active autoadmin says of the cluster, as JSON.
 * Does not: read it.
 */
#ifndef DDB_ADMIN_REPORT_H
#define DDB_ADMIN_REPORT_H

#include "cluster/cluster.h"
#include "cluster/rpc.h"

/* Appends it to *out.  0, or an exit code after saying that no autoadmin became active within 10 s. */
int report_ask(struct rpc *l, const struct cluster *c, struct buf *out);

#endif
