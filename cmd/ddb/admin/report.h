/*
 * report: what the active autoadmin says of the cluster, as JSON.
 * Does not: read it.
 */
#ifndef DDB_REPORT_H
#define DDB_REPORT_H

#include "cluster/cluster.h"
#include "cluster/link.h"

/* Appends it to *out.  0, or an exit code after saying that no autoadmin became active within 10 s. */
int report_ask(struct link *l, const struct cluster *c, struct buf *out);

#endif
