/*
 * op_table_spec: reads the members of requests about tables (CreateTable, UpdateTable), their tags, time to live and
 * backups, from JSON, and checks the constraints of the API's model.
 * Does not: know tables that exist, or what may be combined.
 */
#ifndef ROUTER_OP_TABLE_OP_TABLE_SPEC_H
#define ROUTER_OP_TABLE_OP_TABLE_SPEC_H

#include "op/table/op_index_spec.h"
#include "op/table/op_replica_access.h"
#include "op/table/op_replica_spec.h"

#define OP_TABLE_DEFINITIONS_MAX \
	(2 + INDEX_LOCAL_MAX + INDEX_GLOBAL_MAX * OP_INDEX_SCHEMA_MAX + INDEX_VECTOR_MAX * OP_INDEX_SEARCH_MAX)
#define OP_TABLE_SCHEMA_MAX 8      /* read; more than 2 are refused */
#define OP_TABLE_TAGS_MAX 50       /* of a table */
#define OP_TABLE_TAGS_READ_MAX 100 /* of a request; further ones are only counted */

/* Views of the request's text.  q->m says which top-level members are given. */
struct op_table_spec {
	struct op_table_pair definition[OP_TABLE_DEFINITIONS_MAX], schema[OP_TABLE_SCHEMA_MAX],
		tag[OP_TABLE_TAGS_READ_MAX];
	size_t definitions, schemas, tags; /* counts in the request; TagKeys are tags without a value */
	struct op_table_throughput t;
	struct op_index_list local, global, updates, vectors, vector_updates;
	bool stream_given, stream; /* StreamEnabled */
	struct bytes view;         /* StreamViewType */
	bool sse_given, sse;       /* Enabled */
	struct bytes sse_type, sse_key;
	bool ttl_given, ttl; /* TimeToLiveSpecification: Enabled */
	struct bytes ttl_attribute;
	bool recovery_given, recovery; /* PointInTimeRecoveryEnabled */
	struct op_table_number recovery_days;
	uint64_t wait_until_ms; /* for the first snapshot */
	struct op_replica_list replicas;
	struct op_replica_access access;
	size_t members_asked; /* of the global table, before a replica is added */
	struct buf old;       /* a definition kept for a later step, such as the one that UpdateTable changes */
	struct bytes name;    /* this field and the following ones belong to op_table_edit */
	enum result (*change)(struct api_req *q, struct bytes old);
	void (*changed)(struct api_req *q, struct bytes definition);
};

/*
 * op->read and op->validate of these operations.  They use q->own, a struct op_table_spec that op_table_spec_of
 * allocates on first use.
 */
enum djson_result op_table_spec_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);
void op_table_spec_validate(struct api_req *q);
struct op_table_spec *op_table_spec_of(struct api_req *q);
/* The constraints of an SSESpecification; where: "sSESpecification". */
void op_table_spec_validate_sse(struct api_req *q, const char *where);

#endif
