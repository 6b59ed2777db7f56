/* node_file: keeps the nodes of other hosts in this home's cluster file, so that a restarted autoadmin finds them. */
#ifndef AUTOADMIN_NODE_FILE_H
#define AUTOADMIN_NODE_FILE_H

#include "base/bytes.h"

/* nodes: all that have tls: addresses, a list of msg_node.  The file gets the new ones and loses the others. */
void node_file_update(const char *home, struct bytes nodes);

#endif
