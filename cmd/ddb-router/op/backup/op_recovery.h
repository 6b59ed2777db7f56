/*
 * op_recovery: point-in-time recovery of a table, as its definition has it (common/data/table.h); and what is common to
 * the operations on backups, restores and exports.  Times are microseconds since 1970.
 */
#ifndef ROUTER_OP_BACKUP_OP_RECOVERY_H
#define ROUTER_OP_BACKUP_OP_RECOVERY_H

#include "op/table/op_table.h"
#include "op/table/op_table_settings.h"

#define OP_RECOVERY_DAYS_MAX 35

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_recovery_describe(struct api_req *q); /* DescribeContinuousBackups */
void op_recovery_update(struct api_req *q);   /* UpdateContinuousBackups */
extern const uint8_t op_recovery_describe_members[], op_recovery_update_members[];
void op_recovery_test(struct api_req *q);

struct op_recovery_window {
	uint64_t earliest, latest; /* latest 0: the table cannot be restored to any time yet */
};

/*
 * To which times a table can be restored.
 *   archived  what ddb-archive answers to `window`
 */
struct op_recovery_window op_recovery_window(const struct op_table_pitr *r, struct bytes archived, uint64_t now);
/*
 * Clients send the earliest time back without a part of its fraction.  Such a time means the earliest; any other is
 * returned as it is.
 */
uint64_t op_recovery_time(const struct op_recovery_window *w, uint64_t asked);
/*
 * Ask ddb-archive for the window of the table with this definition.  first: NULL, or what it is to do before
 * (cmd/ddb-archive/agent/agent.h).
 */
void op_recovery_ask(struct api_req *q, struct bytes definition, const char *first,
                     void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m));

/*
 * Did autoadmin answer with the definition of this table?  If not, q has been answered, with TableNotFoundException if
 * there is none.
 */
bool op_recovery_table(struct api_req *q, struct bytes name, enum result result, const struct msg_admin_done *m);
/* Is recovery enabled?  If not, q has been answered. */
bool op_recovery_on(struct api_req *q, struct bytes name, struct bytes definition);

/* The table's ARN, from that of its backup, export or import: it begins so. */
struct bytes op_recovery_table_arn(struct bytes arn);

#endif
