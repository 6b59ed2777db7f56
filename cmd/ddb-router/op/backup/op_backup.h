/*
 * op_backup: backups as ddb-archive describes them (ddb-protocol(5)), for the operations that show or use
 * one.
 */
#ifndef ROUTER_OP_BACKUP_OP_BACKUP_H
#define ROUTER_OP_BACKUP_OP_BACKUP_H

#include "op/backup/op_recovery.h"

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_backup_create(struct api_req *q);   /* CreateBackup */
void op_backup_delete(struct api_req *q);   /* DeleteBackup */
void op_backup_describe(struct api_req *q); /* DescribeBackup */
void op_backup_list(struct api_req *q);     /* ListBackups */
extern const uint16_t op_backup_create_members[], op_backup_delete_members[], op_backup_describe_members[],
	op_backup_list_members[];
void op_backup_list_validate(struct api_req *q);

/* True if BackupArn has the form of a backup's ARN.  Otherwise this function refuses the request. */
bool op_backup_arn_ok(struct api_req *q);
/* The table's definition at the time of the backup; ITEM_EMPTY if it is damaged. */
struct bytes op_backup_definition(struct bytes backup);

/*
 * Write BillingMode and throughput, or a list of indexes, from a definition.  zeros: write ProvisionedThroughput for
 * on-demand tables, too.
 */
void op_backup_write_throughput(struct json_write *w, struct bytes definition, bool zeros);
void op_backup_write_indexes(struct json_write *w, struct bytes definition, const char *name, bool global, bool zeros);

#endif
