/* op_import: ImportTable, DescribeImport and ListImports. */
#ifndef ROUTER_OP_BACKUP_OP_IMPORT_H
#define ROUTER_OP_BACKUP_OP_IMPORT_H

#include "api/api_req.h"

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_import(struct api_req *q);          /* ImportTable */
void op_import_describe(struct api_req *q); /* DescribeImport */
void op_import_list(struct api_req *q);     /* ListImports */
extern const uint16_t op_import_members[], op_import_describe_members[], op_import_list_members[];
enum djson_result op_import_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);
void op_import_validate(struct api_req *q);

#endif
