/*
 * op_replica_ask: sends a global_edit about the request's table to the autoadmin of this region, or of a peer.
 * Does not: decide what an answer means.
 */
#ifndef ROUTER_OP_TABLE_OP_REPLICA_ASK_H
#define ROUTER_OP_TABLE_OP_REPLICA_ASK_H

#include "api/api_req.h"
#include "audit/audit_line.h"

struct op_replica_told { /* the views are valid during the callback */
	enum result result;
	bool reached; /* false: the peer has not looked at the question, and result is that of region_answer */
	struct bytes text;
	struct bytes definition; /* with RESULT_OK: a valid item, or empty if there is no table */
};

/* Both copy the edit, and call done exactly once, now or later. */
void op_replica_ask_here(struct api_req *q, const struct msg_global_edit *edit,
                         void (*done)(struct api_req *q, const struct op_replica_told *told));
/* The question goes through this host's relay.  It ends in time for one more request to autoadmin. */
void op_replica_ask_peer(struct api_req *q, struct bytes region, const struct msg_global_edit *edit,
                         void (*done)(struct api_req *q, const struct op_replica_told *told));
/* Send a line for the peer's audit log, as gate_peer_notice.  Nothing waits for it; a failure is logged. */
void op_replica_ask_to_audit(struct api_req *q, struct bytes region, const struct audit_line *line);

#endif
