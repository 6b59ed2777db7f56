/* op_bulk: bulk puts, which are jobs of ddb-archive. */
#ifndef ROUTER_OP_BACKUP_OP_BULK_H
#define ROUTER_OP_BACKUP_OP_BULK_H

#include "api/api_req.h"

#define OP_BULK_RESOURCE "bulk-operation" /* arn:aws:dynamodb:REGION:ACCOUNT:bulk-operation/ID */

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_bulk_start(struct api_req *q);    /* StartBulkPutItems */
void op_bulk_describe(struct api_req *q); /* DescribeBulkOperation */
void op_bulk_cancel(struct api_req *q);   /* CancelBulkOperation */
void op_bulk_list(struct api_req *q);     /* ListBulkOperations */
extern const uint16_t op_bulk_start_members[], op_bulk_describe_members[], op_bulk_cancel_members[],
	op_bulk_list_members[];
enum djson_result op_bulk_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);
void op_bulk_validate(struct api_req *q);

/* The id in BulkOperationArn.  If that is no such ARN, this function refuses the request and returns false. */
bool op_bulk_id(struct api_req *q, struct bytes *id);
/* Does StartBulkPutItems ask for a report that has items of the table? */
bool op_bulk_reports_items(const struct api_req *q);
struct bytes op_bulk_output(struct api_req *q, struct bytes *prefix); /* the bucket for its report */

#endif
