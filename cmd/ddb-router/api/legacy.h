/*
 * legacy: the parameters that predate expressions: Expected, AttributeUpdates, KeyConditions, QueryFilter, ScanFilter.
 *
 *   legacy_read.c   reads them, in the one pass of api_parse.c
 *   legacy_check.c  validates them
 *   legacy_code.c   compiles them into the same programs as expressions, so that no other code needs to know them
 *
 * Source: Amazon DynamoDB Developer Guide, "Legacy conditional parameters"; botocore's service model for the shapes.
 * Where the guide is silent, a comment or a test names another source, or says "unconfirmed".
 * Does not: validate ConditionalOperator's value, handle AttributesToGet, or check which parameters may be combined
 * (api_expr.c).
 */
#ifndef ROUTER_API_LEGACY_H
#define ROUTER_API_LEGACY_H

#include "api/api_req.h"

/* ddb's own limits.  They make sure that the program fits into EXPR_PROG_CODE_MAX. */
#define LEGACY_ENTRIES_MAX 2048               /* attributes of one parameter */
#define LEGACY_VALUES_MAX 4096                /* values of a request */
#define LEGACY_BYTES_MAX EXPR_SUBST_BYTES_MAX /* names and values of a request */

enum legacy_map { LEGACY_EXPECTED, LEGACY_UPDATES, LEGACY_KEYS, LEGACY_FILTER, LEGACY_MAPS };

enum legacy_op {
	LEGACY_NO_OP, /* none is given */
	LEGACY_EQ,
	LEGACY_NE,
	LEGACY_LT,
	LEGACY_LE,
	LEGACY_GT,
	LEGACY_GE,
	LEGACY_BETWEEN,
	LEGACY_IN,
	LEGACY_NOT_NULL,
	LEGACY_NULL,
	LEGACY_CONTAINS,
	LEGACY_NOT_CONTAINS,
	LEGACY_BEGINS_WITH,
	LEGACY_OPS,
};

enum legacy_action { LEGACY_PUT, LEGACY_ADD, LEGACY_DELETE };

/* The part of a parameter for one attribute. */
struct legacy_entry {
	struct bytes name; /* a view that lives as long as the request's JSON reader */
	enum legacy_op op;
	enum legacy_action action;
	bool value_given, list_given, exists_given, exists;
	size_t first, n; /* its values in legacy.value; those of Value and of AttributeValueList, if both are given */
};

struct legacy {
	struct legacy_list {
		struct legacy_entry *entry;
		size_t n, cap;
	} map[LEGACY_MAPS];
	struct {
		size_t at, n;
	} *value; /* offsets into `bytes`; values are encoded as in item.h */
	size_t values_n, values_cap, names_bytes;
	struct buf bytes;
	struct buf invalid; /* message about the first invalid value; empty: all are good */
};

void legacy_free(struct legacy *l); /* NULL is harmless */

/* The name of an operator, as in "EQ"; of LEGACY_NO_OP: NULL. */
const char *legacy_op_name(enum legacy_op op);
struct value legacy_value(const struct legacy *l, const struct legacy_entry *e, size_t i);

/*
 * Read the value of member m into q->legacy, which is allocated on first use; otherwise as op->read (api_op.h).  Failed
 * constraints are reported at once.  Invalid values are kept for legacy_check.
 */
enum djson_result legacy_read(struct api_req *q, enum api_member m, struct json_read *r, struct djson_error *e);

/*
 * All checks that do not need the table.
 *   l   NULL: none of these parameters is given
 *   op  is there a ConditionalOperator?
 * On failure: false, with the message in err of the ValidationException.
 */
bool legacy_check(const struct legacy *l, bool op, struct buf *err);

/*
 * Append the program for a parameter that has passed legacy_check to prog; nothing if the parameter has no entries.
 *   map     LEGACY_EXPECTED or LEGACY_FILTER
 *   any     ConditionalOperator is OR
 *   schema  NULL while the table is unknown, and for a filter that may name key attributes (Scan)
 * On failure: false, with the message in err.
 */
bool legacy_condition(const struct legacy *l, enum legacy_map map, bool any, const struct key_schema *schema,
                      struct buf *prog, struct buf *err);
bool legacy_update(struct legacy *l, const struct key_schema *schema, struct buf *prog, struct buf *err);
/*
 * Compile KeyConditions into the range that expr_compile_key_condition would give.  Does nothing without a schema.  The
 * range points into l.
 */
bool legacy_range(const struct legacy *l, const struct key_schema *schema, struct expr_key_condition *out,
                  struct buf *err);

#endif
