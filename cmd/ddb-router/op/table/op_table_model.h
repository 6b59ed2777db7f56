/*
 * op_table_model: reads the structures of table operations from JSON, and checks the constraints of DynamoDB's model.
 * Does not: know which operation uses them.
 */
#ifndef ROUTER_OP_TABLE_OP_TABLE_MODEL_H
#define ROUTER_OP_TABLE_OP_TABLE_MODEL_H

#include "api/api_req.h"

#define OP_TABLE_WHERE_MAX 160 /* "globalSecondaryIndexUpdates.1.member.create.indexName" */

struct op_table_pair {
	struct bytes a, b; /* attribute and type, attribute and kind of key, tag and value; p NULL: not given */
};

struct op_table_number {
	bool given;
	int64_t v;
};

struct op_table_throughput { /* as requested for a table or an index */
	bool units_given, limits_given, warm_given;
	struct op_table_number read, write;           /* ProvisionedThroughput */
	struct op_table_number max_read, max_write;   /* OnDemandThroughput */
	struct op_table_number warm_read, warm_write; /* WarmThroughput */
};

/* --- reading ------------------------------------------------------------------------------------------------------ */

struct op_table_field {
	const char *name;
	const char *type; /* of a number: see djson_mismatch_number */
	/* JSON_STRING, JSON_NUMBER or JSON_TRUE; for other types `read` is called, unless the value is null */
	enum json_token want;
	enum djson_result (*read)(struct json_read *r, void *to, struct djson_error *e);
	void *to;
	bool given, b;
	struct bytes s;
	int64_t i;
};

/* clang-format off */
#define OP_TABLE_FIELD(member, token)         { .name = member, .want = token }
#define OP_TABLE_NUMBER(member, java_type)    { .name = member, .want = JSON_NUMBER, .type = java_type }
#define OP_TABLE_FIELD_OF(member, reader, at) { .name = member, .want = JSON_OBJECT, .read = reader, .to = at }
/* clang-format on */

/* Read one structure.  Unknown members are ignored. */
enum djson_result op_table_model_read(struct json_read *r, struct op_table_field *f, size_t n, struct djson_error *e);
/*
 * Read a list of structures with the two strings a and b, or a list of strings.  *n counts all elements; those beyond
 * max are not kept.
 */
enum djson_result op_table_model_read_pairs(struct json_read *r, const char *a, const char *b,
                                            struct op_table_pair *out, size_t max, size_t *n, struct djson_error *e);
enum djson_result op_table_model_read_strings(struct json_read *r, struct bytes *out, size_t max, size_t *n,
                                              struct djson_error *e);
/* Read ProvisionedThroughput, OnDemandThroughput or WarmThroughput into a struct op_table_throughput. */
enum djson_result op_table_model_read_units(struct json_read *r, void *throughput, struct djson_error *e);
enum djson_result op_table_model_read_limits(struct json_read *r, void *throughput, struct djson_error *e);
enum djson_result op_table_model_read_warm(struct json_read *r, void *throughput, struct djson_error *e);

/* --- constraints: failures are reported to api_constraint --------------------------------------------------------- */

/* A required name of an attribute. */
void op_table_model_validate_name(struct api_req *q, const char *where, struct bytes name);
/* A required member of an enumeration; set: "Member must satisfy enum value set: [..]". */
void op_table_model_validate_word(struct api_req *q, const char *where, struct bytes v, const char *const *words,
                                  const char *set);
/* KMSMasterKeyId, if it is given. */
void op_table_model_validate_kms_key(struct api_req *q, const char *where, struct bytes key);
/* A KeySchema of n elements, of which `max` were kept.  More than `most` fail the constraint. */
void op_table_model_validate_schema(struct api_req *q, const char *where, const struct op_table_pair *schema, size_t n,
                                    size_t max, size_t most);
/* The required member `name` of the structure at `where`: a number of capacity units. */
void op_table_model_validate_count(struct api_req *q, const char *where, const char *name,
                                   struct op_table_number units);
/* ProvisionedThroughput, if it is given. */
void op_table_model_validate_units(struct api_req *q, const char *where, const struct op_table_throughput *t);

#endif
