/* api_op: the description of one operation of the API, and tables of operations. */
#ifndef ROUTER_API_API_OP_H
#define ROUTER_API_API_OP_H

#include "api/api_member.h"
#include "json/djson.h"
#include "json/json.h"

struct api_req;
struct api_shape;

/* The kind of an operation, for code that several operations share. */
enum api_op_kind {
	API_OP_CONTROL, /* tables, their settings and tags, the account */
	API_OP_LIST,    /* lists something of one table, or of all tables if there is no TableName */
	API_OP_GET,     /* one item */
	API_OP_PUT,
	API_OP_UPDATE,
	API_OP_DELETE,
	API_OP_QUERY,
	API_OP_SCAN,
	API_OP_SEARCH,
	API_OP_GETS, /* several items: a batch or a transaction */
	API_OP_WRITES,
	API_OP_STREAMS, /* DynamoDB Streams, whose constraint messages do not quote values */
	API_OP_TESTING, /* not of the API: op/testing/op_testing.h */
};

struct api_op {
	const char *name; /* "PutItem"; of another service "kms:DescribeKey" */
	enum api_op_kind kind;
	void (*run)(struct api_req *q);
	/* names its actions and resources (auth/gate.h).  NULL: only root may call it */
	void (*actions)(struct api_req *q);
	/* the request's members, in the order of the constraint messages; ends with API_NO_MEMBER */
	const uint16_t *members;
	/*
	 * Reads the value of a member of kind OWN.  r->token is the value's first token on entry, and its last on
	 * return.  Serialisation errors are returned with e filled in.  Failed constraints go to api_constraint, other
	 * errors to api_invalid.
	 */
	enum djson_result (*read)(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);
	/* or NULL: checks the values that `read` has read, and reports to api_constraint */
	void (*validate)(struct api_req *q);
	const char *list;              /* for op_info_none: the name of the empty list in the answer */
	const struct api_shape *shape; /* or NULL: further members, which api_shape_read reads */
	const char *service;           /* with which the name begins, as "kms"; NULL: DynamoDB */
};

/* All operations that a router knows, sorted by name. */
struct api_op_table {
	const struct api_op *op;
	size_t n;
};

const struct api_op *api_op_find(const struct api_op_table *t, struct bytes name); /* NULL: no such operation */
const char *api_op_verb(const struct api_op *op);                                  /* its name without the service */
bool api_op_takes(const struct api_op *op, enum api_member m);

#endif
