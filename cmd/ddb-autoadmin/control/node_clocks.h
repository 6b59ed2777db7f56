/* node_clocks: asks each node how its wall clock compares with the others, and records changes as events. */
#ifndef AUTOADMIN_NODE_CLOCKS_H
#define AUTOADMIN_NODE_CLOCKS_H

#include "nodes/node.h"

void node_clocks_ask(struct autoadmin_node *n); /* n is connected; does nothing if it was asked a moment ago */

#endif
