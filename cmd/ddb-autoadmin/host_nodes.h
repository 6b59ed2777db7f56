/* host_nodes: keeps the nodes of other hosts in this home's cluster file, for the next start of autoadmin. */
#ifndef AUTOADMIN_HOST_NODES_H
#define AUTOADMIN_HOST_NODES_H

#include "base/bytes.h"

/* nodes: all that have tls: addresses, a list of msg_node.  The file gets the new ones and loses the others. */
void host_nodes_update(const char *home, struct bytes nodes);

#endif
