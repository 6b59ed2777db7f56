/*
 * op_replica_access: policies and the audit log in the other regions that a request touches.  These are the region of a
 * ReplicaUpdates, for UpdateTimeToLive all that have a replica, and for UpdateTableReplicaAutoScaling those whose
 * targets it sets.
 * Source: DynamoDB Developer Guide, "DynamoDB global tables security".
 */
#ifndef ROUTER_OP_TABLE_OP_REPLICA_ACCESS_H
#define ROUTER_OP_TABLE_OP_REPLICA_ACCESS_H

#include "api/api_req.h"

struct op_replica_access { /* private; a part of struct op_table_spec */
	void (*allowed)(struct api_req *q);
	bool (*scales)(const struct api_req *q, struct bytes region); /* NULL for other operations */
	size_t judged;                                                /* regions */
	struct buf definition;                                        /* of the replica in the next one */
};

/* Calls `allowed`, now or later, or refuses the request.  For root no peer is asked. */
void op_replica_access_check(struct api_req *q, void (*allowed)(struct api_req *q));
/* The same for UpdateTableReplicaAutoScaling.  `scales` says whether it sets a target of that region. */
void op_replica_access_check_scaling(struct api_req *q, bool (*scales)(const struct api_req *q, struct bytes region),
                                     void (*allowed)(struct api_req *q));
/* The change has been made, or may have been.  definition: the table's; UpdateTable does not need it. */
void op_replica_access_audit(struct api_req *q, struct bytes definition, bool certain);

#endif
