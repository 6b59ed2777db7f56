/* op_query: Query and Scan. */
#ifndef ROUTER_OP_ITEM_OP_QUERY_H
#define ROUTER_OP_ITEM_OP_QUERY_H

#include "api/api_req.h"

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_query(struct api_req *q);      /* Query */
void op_query_scan(struct api_req *q); /* Scan */
extern const uint16_t op_query_members[], op_query_scan_members[];

#endif
