/*
 * op_replica_spec: reads the ReplicaUpdates of UpdateTable from JSON, and checks what needs no table and no peer.
 * Source: the API reference, ReplicationGroupUpdate; the messages are DynamoDB's.
 */
#ifndef ROUTER_OP_TABLE_OP_REPLICA_SPEC_H
#define ROUTER_OP_TABLE_OP_REPLICA_SPEC_H

#include "data/index.h"
#include "op/table/op_table_model.h"

#define OP_REPLICA_ACTIONS_MAX 8 /* of a request that are kept; different ones are refused anyway */

enum op_replica_action { OP_REPLICA_CREATE, OP_REPLICA_UPDATE, OP_REPLICA_DELETE, OP_REPLICA_DISASSOCIATE };

struct op_replica_index {
	struct bytes name;
	struct op_table_throughput t; /* the overrides; only those of reads count */
};

/* Views of the request's text.  p NULL: not given. */
struct op_replica_spec {
	enum op_replica_action action;
	size_t element; /* of ReplicaUpdates, from 1 */
	struct bytes region, kms_key, table_class, mode;
	struct op_table_throughput t;
	bool indexes_given;
	struct op_replica_index index[INDEX_GLOBAL_MAX];
	size_t indexes; /* in the request; may be more than were kept */
};

struct op_replica_list {
	struct op_replica_spec *v; /* owned */
	size_t elements;           /* of ReplicaUpdates; each may have any number of actions */
	size_t n, kept;            /* actions.  n: in the request; kept: in v */
};

enum djson_result op_replica_spec_read(struct json_read *r, struct op_replica_list *list, struct djson_error *e);
void op_replica_spec_free(struct op_replica_list *list);

/* Report failed constraints of the model to api_constraint. */
void op_replica_spec_validate(struct api_req *q, const struct op_replica_list *list);
/* Check that list->v[0] is the only action, and is possible in q's region.  The first error is appended to err. */
void op_replica_spec_check(const struct api_req *q, const struct op_replica_list *list, struct buf *err);

/* Make an item in b that has the overrides of x, as the API names them.  x has passed both checks. */
void op_replica_spec_overrides(const struct op_replica_spec *x, struct item_build *b);

#endif
