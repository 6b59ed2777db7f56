/* tables_metrics: the sizes of tables and of their global indexes, as DescribeTable shows them. */
#ifndef AUTOADMIN_TABLES_METRICS_H
#define AUTOADMIN_TABLES_METRICS_H

#include "catalogue/state.h"

/* Only the largest are named.  The others are summed as "(others)", so the total stays right. */
#define TABLES_METRICS_NAMED_MAX 1000

void tables_metrics_print(const struct autoadmin *a, struct buf *out);

#endif
