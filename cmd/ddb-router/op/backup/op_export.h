/* op_export: ExportTableToPointInTime, DescribeExport and ListExports. */
#ifndef ROUTER_OP_BACKUP_OP_EXPORT_H
#define ROUTER_OP_BACKUP_OP_EXPORT_H

#include "api/api_req.h"

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_export(struct api_req *q);          /* ExportTableToPointInTime */
void op_export_describe(struct api_req *q); /* DescribeExport */
void op_export_list(struct api_req *q);     /* ListExports */
extern const uint16_t op_export_members[], op_export_describe_members[], op_export_list_members[];
enum djson_result op_export_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);
void op_export_validate(struct api_req *q);

#endif
