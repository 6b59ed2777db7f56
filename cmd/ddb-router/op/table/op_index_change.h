/*
 * op_index_change: applies UpdateTable to the global and vector indexes in a definition.  It adds a new index
 * without an Id, and gives an index that is to be deleted the IndexStatus DELETING.  autoadmin does the rest.
 * Source: the API reference, UpdateTable; the developer guide, "Managing global secondary indexes".
 * Does not: read a clock, send messages.
 */
#ifndef ROUTER_OP_TABLE_OP_INDEX_CHANGE_H
#define ROUTER_OP_TABLE_OP_INDEX_CHANGE_H

#include "op/table/op_index.h"

/* Check both lists of updates by themselves.  The first error is appended to err. */
void op_index_change_validate(const struct op_table_spec *s, struct buf *err);
bool op_index_change_creates(const struct op_table_spec *s);
/*
 * May a table with the definition old be updated now?  RESULT_OK; or RESULT_IN_USE or RESULT_LIMIT, with the reason
 * appended, while an index is being created or deleted.
 */
enum result op_index_change_may(const struct op_table_spec *s, struct bytes table, struct bytes old, struct buf *err);
/*
 * Put the changed attributes into b, an open item: AttributeDefinitions and the lists of indexes, or none.
 *   on_demand  the table's billing mode after the update
 * Returns RESULT_OK or an error.  The error's text is appended to err, unless result.def has one.
 */
enum result op_index_change(const struct op_table_spec *s, struct bytes old, bool on_demand, uint64_t now_ms,
                            struct item_build *b, struct buf *err);

#endif
