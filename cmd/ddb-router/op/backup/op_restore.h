/* op_restore: new tables that begin with the items of another one. */
#ifndef ROUTER_OP_BACKUP_OP_RESTORE_H
#define ROUTER_OP_BACKUP_OP_RESTORE_H

#include "op/backup/op_backup.h"

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_restore_backup(struct api_req *q); /* RestoreTableFromBackup */
void op_restore_time(struct api_req *q);   /* RestoreTableToPointInTime */
extern const uint8_t op_restore_backup_members[], op_restore_time_members[];
void op_restore_test(struct api_req *q);

/*
 * op_restore_define.c: the definition of the new table: the source's, with what the request overrides.
 *   b  reset; has the item then
 * RESULT_OK, or RESULT_INVALID with the reason appended to err.
 */
enum result op_restore_define(struct api_req *q, struct bytes source, struct item_build *b, struct buf *err);

#endif
