/* op_item: GetItem, PutItem, UpdateItem and DeleteItem. */
#ifndef ROUTER_OP_ITEM_OP_ITEM_H
#define ROUTER_OP_ITEM_OP_ITEM_H

#include "api/api_req.h"

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_item_delete(struct api_req *q); /* DeleteItem */
void op_item_get(struct api_req *q);    /* GetItem */
void op_item_put(struct api_req *q);    /* PutItem */
void op_item_update(struct api_req *q); /* UpdateItem */
extern const uint16_t op_item_delete_members[], op_item_get_members[], op_item_put_members[], op_item_update_members[];

#endif
