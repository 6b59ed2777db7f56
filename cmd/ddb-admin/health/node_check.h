/* node_check: asks the nodes for their links, and has node_safe decide whether some of them may stop. */
#ifndef ADMIN_HEALTH_NODE_CHECK_H
#define ADMIN_HEALTH_NODE_CHECK_H

#include "health/node_safe.h"

/* As node_safe.  Blocks for some seconds if a node hangs that s takes for up, or if a link is in the way. */
unsigned node_check(struct rpc *l, const struct cluster *c, const struct cluster_state *s, struct node_safe_set nodes,
                    struct buf *why);

#endif
