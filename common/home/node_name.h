/*
 * node_name: the nodes that a name in a command stands for.  A host's name stands for all its nodes, although it is
 * also that of the first.  NAME.1 stands for the first alone, unless a node has that name.
 */
#ifndef COMMON_HOME_NODE_NAME_H
#define COMMON_HOME_NODE_NAME_H

#include "base/bytes.h"

/* Does `name` stand for the node with this name and address?  is_taken: some node has exactly that name. */
bool node_name_covers(struct bytes name, bool is_taken, const char *node, const char *addr);

#endif
