/*
 * node_safe: may a node stop?  Not while a partition would be left without a quorum.
 * Does not: ask anybody.
 */
#ifndef DDB_ADMIN_NODE_SAFE_H
#define DDB_ADMIN_NODE_SAFE_H

#include "base/bytes.h"

/*
 * report: what autoadmin says of the cluster, as JSON.  Counts the partitions that would not serve without the node,
 * and says in why, a line, which node they wait for, if it is one.
 */
unsigned node_safe(struct bytes report, const char *node, struct buf *why);

#endif
