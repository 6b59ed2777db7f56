/*
 * readiness: the verb "node-ready", by which a router asks whether the node of its host runs and has caught up.  Only
 * then may a rollout stop the next host (cmd/ddb-router/DESIGN, Readiness).
 * A group without a leader is left out, because no replica of it can catch up.  A drained node is always ready.
 */
#ifndef AUTOADMIN_READINESS_H
#define AUTOADMIN_READINESS_H

#include "env/autoadmin.h"

void readiness_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                       const struct msg_node_ready *q);

#endif
