/*
 * op_fault: AddFault, ListFaults and ClearFaults (ddb-fault(1)).  A caller sees only the rules of its namespace.
 * Does not: apply the rules (inject/inject.h), reach other routers.
 */
#ifndef ROUTER_OP_TESTING_OP_FAULT_H
#define ROUTER_OP_TESTING_OP_FAULT_H

#include "api/api_req.h"

/* The operations, for the table in api_ops.c; op_testing.h has their contract. */
void op_fault_add(struct api_req *q);
void op_fault_list(struct api_req *q);
void op_fault_clear(struct api_req *q);

/* Renew the nodes' views for stale reads.  Call it several times within MSG_PAST_LEASE_MS. */
void op_fault_tick(struct router *r);

#endif
