/*
 * node_admin: adds, drains, activates and removes nodes for `ddb node`, and gives up nodes that stay down.  It only
 * records what is wanted in the node's row; rebalance.h moves the replicas.
 */
#ifndef AUTOADMIN_NODE_ADMIN_H
#define AUTOADMIN_NODE_ADMIN_H

#include "env/autoadmin.h"

/* m->name is the node.  The body of an addition is an item: zone S, addr S. */
void node_admin_add_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void node_admin_drain_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void node_admin_force_request(struct autoadmin *a, uint64_t conn, uint64_t rid,
                              const struct msg_admin *m); /* a drain */
void node_admin_activate_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void node_admin_remove_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
/* Remove a node that is down, with whatever it has. */
void node_admin_lost_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

/* Mark nodes as lost after core_options.replace_ms, and as active when they are back. */
void node_admin_tick(struct autoadmin *a);

#endif
