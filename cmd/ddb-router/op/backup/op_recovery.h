/*
 * op_recovery: point-in-time recovery (PITR) of a table, and what the operations on backups, restores and exports
 * share.  Times are microseconds since 1970.
 */
#ifndef ROUTER_OP_BACKUP_OP_RECOVERY_H
#define ROUTER_OP_BACKUP_OP_RECOVERY_H

#include "op/table/op_table.h"
#include "op/table/op_table_settings.h"

#define OP_RECOVERY_DAYS_MAX 35

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_recovery_describe(struct api_req *q); /* DescribeContinuousBackups */
void op_recovery_update(struct api_req *q);   /* UpdateContinuousBackups */
extern const uint16_t op_recovery_describe_members[], op_recovery_update_members[];
void op_recovery_validate(struct api_req *q);

struct op_recovery_window {
	uint64_t earliest, latest; /* latest 0: the table cannot be restored to any time yet */
	/* private */
	uint64_t floor;       /* there is no gap after this time */
	struct bytes earlier; /* the periods before gaps; points into `archived`; empty: there are none */
};

/*
 * The times to which a table can be restored.
 *   archived  ddb-archive's answer to the verb `window`
 */
struct op_recovery_window op_recovery_window(const struct op_table_pitr *r, struct bytes archived, uint64_t now);
/*
 * Clients send the earliest time, or the end of a gap, back with a truncated fraction.  Returns the exact time for such
 * a value, and any other value unchanged.
 */
uint64_t op_recovery_time(const struct op_recovery_window *w, uint64_t asked);
/* True if a gap has any of the times from `first` to `last`.  A message for the client is then appended to why. */
bool op_recovery_in_gap(const struct op_recovery_window *w, uint64_t first, uint64_t last, struct buf *why);
/*
 * Ask ddb-archive for the restore window of the table with this definition.  first: NULL, or what ddb-archive is to do
 * before it answers (ddb-protocol(5)).
 */
void op_recovery_ask(struct api_req *q, struct bytes definition, const char *first,
                     void (*done)(struct api_req *q, enum result result, const struct msg_admin_done *m));

/*
 * True if autoadmin answered with the table's definition.  Otherwise this function fails the request, with
 * TableNotFoundException if there is no such table.
 */
bool op_recovery_table(struct api_req *q, struct bytes name, enum result result, const struct msg_admin_done *m);
/* True if PITR is enabled.  Otherwise this function refuses the request. */
bool op_recovery_require(struct api_req *q, struct bytes name, struct bytes definition);

/* The table's ARN, which is a prefix of the ARN of its backup, export or import. */
struct bytes op_recovery_table_arn(struct bytes arn);

#endif
