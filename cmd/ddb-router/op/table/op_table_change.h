/*
 * op_table_change: applies UpdateTable to a table's definition; and the checks that CreateTable has in common with it.
 * Source: the API reference, UpdateTable; its messages are the service's.  Does not: read a clock, ask anybody.
 */
#ifndef ROUTER_OP_TABLE_OP_TABLE_CHANGE_H
#define ROUTER_OP_TABLE_OP_TABLE_CHANGE_H

#include "op/table/op_table_spec.h"

/* Check that the request has members, and that they may be used together.  The first mistake is appended to err. */
void op_table_change_test(struct api_req *q, struct buf *err);
/*
 * Make an item in b with the attributes that autoadmin shall set in the definition old, and with the Version of old.
 *   now_ms  since 1970
 * RESULT_OK, or RESULT_INVALID or RESULT_LIMIT with the reason appended to err.
 */
enum result op_table_change(struct api_req *q, struct bytes old, uint64_t now_ms, struct item_build *b,
                            struct buf *err);

/* Check a specification by itself.  Mistakes are appended to err. */
void op_table_change_test_sse(const struct op_table_spec *s, struct buf *err);
bool op_table_change_encrypts(const struct op_table_spec *s); /* with a key that somebody asked for */

#endif
