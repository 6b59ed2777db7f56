/*
 * op_index_spec: reads the secondary indexes in CreateTable and UpdateTable from JSON, and checks the constraints of
 * the API's model.
 * Does not: know what may be combined (op_index.h), or tables that exist.
 */
#ifndef ROUTER_OP_TABLE_OP_INDEX_SPEC_H
#define ROUTER_OP_TABLE_OP_INDEX_SPEC_H

#include "data/index.h"
#include "op/table/op_table_model.h"

#define OP_INDEX_SCHEMA_MAX (2 * INDEX_KEY_PARTS_MAX)
#define OP_INDEX_SEARCH_MAX (INDEX_FILTERS_MAX + 2) /* elements of a SearchSchema that are kept: one too many */
#define OP_INDEX_INCLUDED_MAX 20                    /* NonKeyAttributes of one index, by the API's model */
#define OP_INDEX_UPDATES_MAX 32 /* updates of a request that are kept; more than a table can have indexes */

enum op_index_action { OP_INDEX_UPDATE = 1, OP_INDEX_CREATE = 2, OP_INDEX_DELETE = 4 };

/* Views of the request's text. */
struct op_index_spec {
	unsigned actions;  /* of an element of a list of updates: which are given */
	struct bytes name; /* p NULL: not given, here and below */
	bool schema_given, projection_given, included_given;
	struct op_table_pair schema[OP_INDEX_SEARCH_MAX];         /* KeySchema, or SearchSchema */
	struct bytes projection, included[OP_INDEX_INCLUDED_MAX]; /* ProjectionType, NonKeyAttributes */
	size_t schemas, nincluded; /* counts in the request; may be more than were kept */
	struct op_table_throughput t;
	bool vector, attribute_given; /* it is of a list of vector indexes; only they have the fields from here on */
	struct bytes attribute, distance;
	struct op_table_number dimensions;
};

struct op_index_list {
	struct op_index_spec *v; /* owned; NULL: no list was given */
	size_t n, kept;          /* n: in the request; kept: in v */
};

/* Read LocalSecondaryIndexes or GlobalSecondaryIndexes.  Indexes beyond the first `max` are only counted. */
enum djson_result op_index_spec_read(struct json_read *r, struct op_index_list *list, size_t max,
                                     struct djson_error *e);
/* GlobalSecondaryIndexUpdates. */
enum djson_result op_index_spec_read_updates(struct json_read *r, struct op_index_list *list, struct djson_error *e);
/* VectorIndexes, and VectorIndexUpdates. */
enum djson_result op_index_spec_read_vectors(struct json_read *r, struct op_index_list *list, struct djson_error *e);
enum djson_result op_index_spec_read_vector_updates(struct json_read *r, struct op_index_list *list,
                                                    struct djson_error *e);
void op_index_spec_free(struct op_index_list *list);

/*
 * Report failed constraints to api_constraint.  where: "globalSecondaryIndexes"; keys: the most elements of a
 * KeySchema.
 */
void op_index_spec_validate(struct api_req *q, const char *where, const struct op_index_list *list, size_t keys);
void op_index_spec_validate_updates(struct api_req *q, const char *where, const struct op_index_list *list);
/* The member IndexName of the structure at `where`. */
void op_index_spec_validate_name(struct api_req *q, const char *where, struct bytes name);

/* How many elements of the schema are kept, and how many of NonKeyAttributes. */
size_t op_index_spec_keys(const struct op_index_spec *x);
size_t op_index_spec_included(const struct op_index_spec *x);

#endif
