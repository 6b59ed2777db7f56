/*
 * tables_warm: records in a definition that a table or its indexes need more partitions for their warm throughput
 * (data/warm.h).  balance/warm_splits.h makes them.
 * Only a change that raises the warm throughput is recorded.  So an upgrade or another option splits no table.
 */
#ifndef AUTOADMIN_TABLES_WARM_H
#define AUTOADMIN_TABLES_WARM_H

#include "catalogue/state.h"

/* Add to new, the next definition of t, the splits that it needs.  False: the definition would be too large. */
bool tables_warm_begin(struct autoadmin *a, const struct autoadmin_table *t, struct table *new);
/* A change for tables_update: this index of t, or WARM_TABLE, needs no more splits. */
void tables_warm_end(const struct autoadmin_table *t, uint32_t index, struct item_build *b);

#endif
