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
 * Does x project every attribute that the filter names?  If not, the API's text is appended to err.  A Query needs this
 * of local indexes too, because the service filters rows before it fetches their items.  To a Scan such an attribute is
 * missing.
 */
bool op_query_index_holds(const struct index *x, struct bytes filter, struct buf *err);

/*
 * The request does not fit the table's definition.  If the definition is from the cache, get it anew and begin again.
 * False if it is new.
 */
bool op_query_index_again(struct api_req *q);

#endif
