/*
 * op_insights: the switch of Contributor Insights.  DynamoDB sends its figures to CloudWatch, so the switch is all that
 * a client of its API can see.  `ddb hot` has such figures for every table, whatever the switch says.
 * A table's definition, or a global index's map in it, has the attribute ContributorInsights once the switch was set:
 * a map of Enabled (boolean), Mode (string) and Changed (seconds since 1970).
 */
#ifndef ROUTER_OP_TABLE_OP_INSIGHTS_H
#define ROUTER_OP_TABLE_OP_INSIGHTS_H

#include "api/api_req.h"

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_insights_describe(struct api_req *q); /* DescribeContributorInsights */
void op_insights_list(struct api_req *q);     /* ListContributorInsights */
void op_insights_update(struct api_req *q);   /* UpdateContributorInsights */
extern const uint16_t op_insights_describe_members[], op_insights_list_members[], op_insights_update_members[];

#endif
