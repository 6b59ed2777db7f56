/* join: how a node without an identity gets one. */
#ifndef NODE_JOIN_H
#define NODE_JOIN_H

#include "daemon/daemon.h"
#include "identity.h"

/* The cluster never started: take the incarnation that the cluster file gives.  0 or an exit code. */
int join_first(struct identity *id, const struct cluster_node *self);
/*
 * Ask ddb-autoadmin for a new incarnation until it gives one.  After a signal to stop, id has none.  Old files in wal/
 * and store/ are put aside first.  Returns 0 or an exit code.
 */
int join_run(struct daemon *d, const struct cluster_node *self, struct identity *id);

#endif
