/* node_poll: asks every node for its status, and keeps it told of the other nodes and of the format level. */
#ifndef AUTOADMIN_NODE_POLL_H
#define AUTOADMIN_NODE_POLL_H

#include "env/autoadmin.h"

/* A status that arrives sets nodes.reported.  busy: something waits for the next reports, so ask more often. */
void node_poll_tick(struct autoadmin *a, bool busy);
void node_poll_soon(struct autoadmin *a); /* ask all nodes at the next tick */

#endif
