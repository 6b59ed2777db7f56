/*
 * op_global: the operations on global tables that ddb has no use for.  Those of version 2017.11.29 find no table, as in
 * DynamoDB.  Those for the auto scaling of replicas find it switched off.
 */
#ifndef ROUTER_OP_TABLE_OP_GLOBAL_H
#define ROUTER_OP_TABLE_OP_GLOBAL_H

#include "api/api_req.h"

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_global_create(struct api_req *q);  /* CreateGlobalTable */
void op_global_missing(struct api_req *q); /* DescribeGlobalTable, UpdateGlobalTable, and both with Settings */
void op_global_scaling(struct api_req *q); /* DescribeTableReplicaAutoScaling */
void op_global_scale(struct api_req *q);   /* UpdateTableReplicaAutoScaling */
extern const uint16_t op_global_create_members[], op_global_missing_members[], op_global_scaling_members[],
	op_global_scale_members[];

#endif
