/*
 * op_table_change: applies UpdateTable to a table's definition.  CreateTable shares some of its checks.
 * Source: the API reference, UpdateTable; the messages are DynamoDB's.
 * Does not: read a clock, send messages.
 */
#ifndef ROUTER_OP_TABLE_OP_TABLE_CHANGE_H
#define ROUTER_OP_TABLE_OP_TABLE_CHANGE_H

#include "op/table/op_table_spec.h"

/* Check that the request has members, and that they may be used together.  The first error is appended to err. */
void op_table_change_validate(struct api_req *q, struct buf *err);
/*
 * Make an item in b with the attributes that autoadmin shall set in the definition old, and with the Version of old.
 *   now_ms  since 1970
 * RESULT_OK, or RESULT_INVALID or RESULT_LIMIT with the reason appended to err.
 */
enum result op_table_change(struct api_req *q, struct bytes old, uint64_t now_ms, struct item_build *b,
                            struct buf *err);

/* Check an SSESpecification.  Errors are appended to err. */
void op_table_change_validate_sse(const struct op_table_spec *s, struct buf *err);
/* true if the request asks for encryption with a KMS key */
bool op_table_change_encrypts(const struct op_table_spec *s);

#endif
