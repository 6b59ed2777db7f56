/* node_pressure: asks a node each second how busy it is, and with which of its replicas. */
#ifndef AUTOADMIN_NODE_PRESSURE_H
#define AUTOADMIN_NODE_PRESSURE_H

#include "nodes/node.h"

void node_pressure_ask(struct autoadmin_node *n); /* if that is due */

#endif
