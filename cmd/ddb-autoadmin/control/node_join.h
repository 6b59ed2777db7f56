/* node_join: gives a new incarnation to a node that has an empty disk, and retires its old one. */
#ifndef AUTOADMIN_NODE_JOIN_H
#define AUTOADMIN_NODE_JOIN_H

#include "env/autoadmin.h"

/* body: msg_join.  number: of the node, as its certificate says; 0: it has shown none. */
void node_join_request(struct autoadmin *a, uint64_t conn, uint32_t number, uint64_t rid, struct bytes body);

#endif
