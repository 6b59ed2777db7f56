/*
 * redundancy: counts the partitions that have fewer than three replicas, and says why.  That is a trouble, except in a
 * cluster that has never had three zones.  So is a copy that has stalled (stalls.h).
 * A member whose node is down is only counted: that node is the trouble.
 */
#ifndef AUTOADMIN_REDUNDANCY_H
#define AUTOADMIN_REDUNDANCY_H

#include "env/autoadmin.h"

struct json_write;

void redundancy_tick(struct autoadmin *a);
/* Count anew, bring the trouble up to date, and write the report's member "redundancy". */
void redundancy_write(struct autoadmin *a, struct json_write *w);

#endif
