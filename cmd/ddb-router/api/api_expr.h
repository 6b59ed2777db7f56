/* api_expr: compiles the expressions of a request, or its legacy parameters. */
#ifndef ROUTER_API_API_EXPR_H
#define ROUTER_API_API_EXPR_H

#include "api/api_req.h"

/*
 * Refuse a request that mixes legacy parameters with expressions, or has names or values without an expression.  False
 * after refusing.
 */
bool api_expr_unmixed(struct api_req *q);
/*
 * Compile the request's expressions into q->prog and q->key_condition; schema may be NULL (see expr.h).  False after
 * refusing.
 */
bool api_compile(struct api_req *q, const struct key_schema *schema);
/* The same, but it only returns false. */
bool api_expr_try(struct api_req *q, const struct key_schema *schema);

#endif
