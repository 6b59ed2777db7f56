/*
 * prune_apply: carries out the plan for one table, and prints the result.
 * Both functions return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_PRUNE_PRUNE_APPLY_H
#define ARCHIVE_PRUNE_PRUNE_APPLY_H

#include "prune/erase.h"
#include "prune/prune_plan.h"

int prune_apply(struct prune_plan *p, struct erase *e, bool quiet); /* reorders p->name */
int prune_apply_dry(const struct prune_plan *p);                    /* only prints what would be deleted */

#endif
