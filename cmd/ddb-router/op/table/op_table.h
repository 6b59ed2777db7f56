/* op_table: the operations on tables, and what they share.  A table's definition is an item (common/data/table.h). */
#ifndef ROUTER_OP_TABLE_OP_TABLE_H
#define ROUTER_OP_TABLE_OP_TABLE_H

#include "api/api_arn.h"
#include "op/table/op_table_spec.h"

/* The operations, for the table in api_ops.c; api_op.h has their contracts. */
void op_table_create(struct api_req *q);   /* CreateTable */
void op_table_delete(struct api_req *q);   /* DeleteTable */
void op_table_describe(struct api_req *q); /* DescribeTable */
void op_table_list(struct api_req *q);     /* ListTables */
void op_table_update(struct api_req *q);   /* UpdateTable */
extern const uint16_t op_table_create_members[], op_table_delete_members[], op_table_describe_members[],
	op_table_list_members[], op_table_update_members[];

/* How a TableDescription is to differ from the definition.  NULL or empty fields change nothing. */
struct op_table_view {
	struct api_arn_scope scope; /* required */
	const char *status;
	/* from an older routing map; global indexes that cannot be queried there are shown as CREATING */
	const struct index_set *map;
	/* the definition before an update that is shown as in progress; its capacity units are shown */
	struct bytes old;
};

/* Write a definition as the API's TableDescription. */
void op_table_write(struct json_write *w, struct bytes definition, struct op_table_view view);
/* Write the few members that the API shows for a table that is being deleted. */
void op_table_write_deleted(struct json_write *w, struct bytes definition, struct api_arn_scope scope);

/*
 * Build the definition of a new table in q->item, from members of CreateTable that meet their constraints.  On failure:
 * false, with the first error appended to q->failed.
 */
bool op_table_create_define(struct api_req *q);

/* The name of the table in ResourceArn; false after refusing. */
bool op_table_resource(struct api_req *q, struct bytes *name);
/* True if autoadmin answered with a definition.  Otherwise this function fails the request. */
bool op_table_definition_ok(struct api_req *q, enum result result, const struct msg_admin_done *m);

/*
 * Change the definition of a table that is active.  q->own is a struct op_table_spec.
 *   change   puts the attributes that autoadmin shall set in the definition old, and its Version, into q->item.
 *            Returns RESULT_OK, or a refusal with its text in q->failed.  It is called again if another request has
 *            changed the definition meanwhile.
 *   changed  answers the request; definition is the new one
 */
void op_table_edit(struct api_req *q, struct bytes name, enum result (*change)(struct api_req *q, struct bytes old),
                   void (*changed)(struct api_req *q, struct bytes definition));

#endif
