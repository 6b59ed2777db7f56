/*
 * op_replica: UpdateTable with ReplicaUpdates, which adds, changes and removes the replicas of a global table.
 * The router refuses what the request or a peer rules out.  autoadmin refuses what the table's state rules out, and
 * makes the change.  Source: cmd/ddb-relay/DESIGN, Members.
 */
#ifndef ROUTER_OP_TABLE_OP_REPLICA_H
#define ROUTER_OP_TABLE_OP_REPLICA_H

#include "api/api_req.h"

void op_replica_update(struct api_req *q); /* q has passed op_table_change_validate */

#endif
