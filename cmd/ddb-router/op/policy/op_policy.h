/* op_policy: the resource policies of tables and streams.  They are in the table's definition (data/table_policy.h). */
#ifndef ROUTER_OP_POLICY_OP_POLICY_H
#define ROUTER_OP_POLICY_OP_POLICY_H

#include "api/api_req.h"

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_policy_delete(struct api_req *q); /* DeleteResourcePolicy */
void op_policy_get(struct api_req *q);    /* GetResourcePolicy */
void op_policy_put(struct api_req *q);    /* PutResourcePolicy */
extern const uint16_t op_policy_delete_members[], op_policy_get_members[], op_policy_put_members[];

#endif
