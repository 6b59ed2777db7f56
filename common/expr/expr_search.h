/*
 * expr_search: SearchConditionExpression.  The grammar is that of conditions, on top-level attributes, with no other
 * functions than attribute_exists and attribute_not_exists.  Errors are reported as expr.h says.
 * Source: the Developer Guide.  ddb-differences(7) lists the conditions that only ddb accepts.
 */
#ifndef COMMON_EXPR_EXPR_SEARCH_H
#define COMMON_EXPR_EXPR_SEARCH_H

#include "data/index.h"
#include "expr/expr.h"

#define EXPR_SEARCH_CONDITIONS_MAX 50 /* comparisons, BETWEENs, INs and functions */

/* Make the checks that need no index, and compile the whole condition as a filter. */
bool expr_search_compile(struct bytes text, struct expr_subst *s, struct buf *prog, struct buf *err);

struct expr_search {
	struct expr_key_condition key; /* hash[0]: the value of the HASH attribute, if the index has one */
	bool filters;                  /* the condition says more than that */
};

/*
 * Does a condition that expr_search_compile has accepted fit the vector index x?  It may name only the attributes of
 * the SearchSchema, and must be false unless the HASH attribute equals one value.
 *   text  empty: there is no condition
 */
bool expr_search_match(struct bytes text, struct expr_subst *s, const struct index *x, struct expr_search *out,
                       struct buf *err);

#endif
