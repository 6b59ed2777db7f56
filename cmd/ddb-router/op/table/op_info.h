/*
 * op_info: describes DynamoDB, and features of tables that ddb lacks.  Terraform and CloudFormation ask for these.
 */
#ifndef ROUTER_OP_TABLE_OP_INFO_H
#define ROUTER_OP_TABLE_OP_INFO_H

#include "api/api_req.h"

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_info_endpoints(struct api_req *q);  /* DescribeEndpoints */
void op_info_kinesis(struct api_req *q);    /* DescribeKinesisStreamingDestination */
void op_info_limits(struct api_req *q);     /* DescribeLimits */
void op_info_no_kinesis(struct api_req *q); /* refuses to enable, update or disable a Kinesis destination */
void op_info_none(struct api_req *q);       /* operations that answer with an empty list */
extern const uint16_t op_info_endpoints_members[], op_info_kinesis_members[], op_info_limits_members[],
	op_info_no_kinesis_members[], op_info_none_members[];

#endif
