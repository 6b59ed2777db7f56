/*
 * node_admin: adds, drains, activates and removes nodes for `ddb node`, and gives up nodes that stay down.  It only
 * records what is wanted in the node's row; rebalance.h moves the replicas.
 */
#ifndef AUTOADMIN_NODE_ADMIN_H
#define AUTOADMIN_NODE_ADMIN_H

#include "env/autoadmin.h"

void node_admin_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

/* Mark nodes as lost after core_options.replace_ms, and as active when they are back. */
void node_admin_tick(struct autoadmin *a);

#endif
