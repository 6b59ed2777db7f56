/* op_ttl: DescribeTimeToLive and UpdateTimeToLive. */
#ifndef ROUTER_OP_TABLE_OP_TTL_H
#define ROUTER_OP_TABLE_OP_TTL_H

#include "api/api_req.h"

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_ttl_describe(struct api_req *q); /* DescribeTimeToLive */
void op_ttl_update(struct api_req *q);   /* UpdateTimeToLive */
extern const uint16_t op_ttl_describe_members[], op_ttl_update_members[];
void op_ttl_validate(struct api_req *q);

#endif
