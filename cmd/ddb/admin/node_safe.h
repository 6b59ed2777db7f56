/*
 * node_safe: decides whether a node may stop.  It may not while a partition would be left without a quorum, or
 * without a complete replica.
 * Does not: do I/O.
 */
#ifndef DDB_ADMIN_NODE_SAFE_H
#define DDB_ADMIN_NODE_SAFE_H

#include "admin/cluster_state.h"

/*
 * The number of partitions that would lose either without the node.  If there are any, why says who is missing.
 */
unsigned node_safe(const struct cluster_state *s, const char *node, struct buf *why);

#endif
