/*
 * expr_code: generates programs (expr_prog.h) from expressions that have passed expr_sem.  The limits of a program are
 * checked only here.
 */
#ifndef COMMON_EXPR_EXPR_CODE_H
#define COMMON_EXPR_EXPR_CODE_H

#include "expr/expr_ast.h"
#include "expr/expr_subst.h"

/*
 * Each appends the program to out and returns NULL.  If the program would exceed a limit of expr_prog.h, each returns
 * the message of a ValidationException, and appends one byte that expr_check refuses: an empty program would stand for
 * no condition at all.
 *   s    where the expression's names and values were looked up
 *   out  NULL: only test the limits; no name or value is copied
 */
const char *expr_code_condition(const struct expr_ast *a, struct expr_subst *s, struct buf *out);
const char *expr_code_update(const struct expr_ast *a, struct expr_subst *s, struct buf *out);
const char *expr_code_projection(const struct expr_ast *a, struct expr_subst *s, struct buf *out);

#endif
