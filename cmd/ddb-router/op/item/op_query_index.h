/*
 * op_query_index: the secondary index that a Query or a Scan names: which requests it allows, and where its rows are.
 * The rows of a local index are in the table's partitions, those of a global one in a hidden table
 * (common/data/index.h).  For a global index the router asks memds about both tables.
 * Source: API reference of Query and Scan, the developer guide's chapters on secondary indexes.
 * Does not: read.
 */
#ifndef ROUTER_OP_ITEM_OP_QUERY_INDEX_H
#define ROUTER_OP_ITEM_OP_QUERY_INDEX_H

#include "op/item/op_query_page.h"

/*
 * Make the page of q, for its table or for the index that it names; it becomes q->own.  next is called with it, now or
 * when the table with the index's rows is found.  Refuses unknown indexes, and requests that the index does not allow.
 */
void op_query_index_open(struct api_req *q, void (*next)(struct op_query_page *p));

/*
 * True if x projects every attribute that the filter names.  Otherwise DynamoDB's message is appended to err.  A Query
 * needs this for local indexes too, because DynamoDB filters rows before it fetches their items.  A Scan treats such an
 * attribute as missing.
 */
bool op_query_index_projects(const struct index *x, struct bytes filter, struct buf *err);
/* The same for the attributes of a projection, which may be empty, and a global or vector index. */
bool op_query_index_returns(const struct index *x, struct bytes projection, struct buf *err);

/*
 * For a request that does not fit the table's definition: if the definition came from the cache, fetch it and start
 * again.  Returns false if it has just been fetched.
 */
bool op_query_index_refetch(struct api_req *q);

#endif
