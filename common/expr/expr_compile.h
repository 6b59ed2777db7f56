/*
 * expr_compile: what the compile functions of expr.h share.
 */
#ifndef COMMON_EXPR_EXPR_COMPILE_H
#define COMMON_EXPR_EXPR_COMPILE_H

#include "expr/expr_ast.h"
#include "expr/expr_subst.h"

/*
 * Check size, grammar and rules of a condition.  Messages name the parameter, such as "FilterExpression".  The function
 * initialises a; the caller calls expr_ast_fini in either case.
 */
bool expr_compile_parse(struct bytes text, struct expr_subst *s, const char *parameter, struct expr_ast *a,
                        struct buf *err);

/* Does an update leave the key alone?  schema may be NULL.  False with the whole message. */
bool expr_compile_keeps_key(const struct expr_ast *a, const struct key_schema *schema, struct buf *err);
/* Does a filter name no key attribute?  what is its name in the message: "Filter Expression". */
bool expr_compile_without_key(const struct expr_ast *a, const struct key_schema *schema, const char *what,
                              struct buf *err);
/* The key range of a condition on key attributes: the second half of expr_compile_key_condition. */
bool expr_compile_range(const struct expr_ast *a, const struct key_schema *schema, struct expr_key_condition *out,
                        struct buf *err);

#endif
