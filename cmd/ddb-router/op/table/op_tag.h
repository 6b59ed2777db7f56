/* op_tag: TagResource, UntagResource, ListTagsOfResource.  Tags are the attribute Tags of a table's definition. */
#ifndef ROUTER_OP_TABLE_OP_TAG_H
#define ROUTER_OP_TABLE_OP_TAG_H

#include "op/table/op_table_spec.h"

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_tag(struct api_req *q);        /* TagResource */
void op_tag_list(struct api_req *q);   /* ListTagsOfResource */
void op_tag_remove(struct api_req *q); /* UntagResource */
extern const uint16_t op_tag_members[], op_tag_list_members[], op_tag_remove_members[];

/*
 * Check Tags (values true) or TagKeys, of which there must be at least one, and append the first error.  CreateTable
 * uses this, too.
 */
void op_tag_validate(const struct op_table_spec *s, bool values, struct buf *err);

#endif
