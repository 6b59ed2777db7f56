/*
 * expr_print: a compiled expression as text, so that tests can compare it.
 */
#ifndef T_LIB_EXPR_PRINT_H
#define T_LIB_EXPR_PRINT_H

#include "base/bytes.h"

/* Append the program, with values like {S:abc}; "<malformed>" if expr_check (expr_eval.h) refuses it. */
void expr_print(struct bytes prog, struct buf *out);

#endif
