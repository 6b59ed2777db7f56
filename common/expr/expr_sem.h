/*
 * expr_sem: the rules for expressions beyond the grammar, checked in the order of the real service.
 * Looks up names and values (and marks them used), so that afterwards steps carry names and VALUE nodes their values.
 * s may be NULL: then steps and VALUE nodes have them already, as those of PartiQL have, and any word may be a name.
 * Each function returns false with a message to which the caller adds the beginning, "Invalid PARAMETER: ".
 */
#ifndef COMMON_EXPR_EXPR_SEM_H
#define COMMON_EXPR_EXPR_SEM_H

#include "expr/expr_ast.h"
#include "expr/expr_subst.h"

bool expr_sem_condition(struct expr_ast *a, struct expr_subst *s, struct buf *err);
bool expr_sem_update(struct expr_ast *a, struct expr_subst *s, struct buf *err);
bool expr_sem_projection(struct expr_ast *a, struct expr_subst *s, struct buf *err);

#endif
