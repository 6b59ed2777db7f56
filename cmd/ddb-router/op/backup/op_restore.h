/* op_restore: creates a table from a backup, or from another table at a point in time. */
#ifndef ROUTER_OP_BACKUP_OP_RESTORE_H
#define ROUTER_OP_BACKUP_OP_RESTORE_H

#include "op/backup/op_backup.h"

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_restore_backup(struct api_req *q); /* RestoreTableFromBackup */
void op_restore_time(struct api_req *q);   /* RestoreTableToPointInTime */
extern const uint16_t op_restore_backup_members[], op_restore_time_members[];
void op_restore_validate(struct api_req *q);

/*
 * Build the new table's definition in b, which the caller has reset: the source's definition with the request's
 * overrides.  Returns RESULT_OK, or RESULT_INVALID with the reason appended to err.
 */
enum result op_restore_define(struct api_req *q, struct bytes source, struct item_build *b, struct buf *err);

#endif
