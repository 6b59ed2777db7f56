/*
 * reclaim_plan: when to search the runs for obsolete rows, which newer ones have deleted or overwritten.  A busy store
 * leaves them to compaction.  Source: cmd/ddb-node/disk/lsm/DESIGN, Obsolete rows.
 * Does not: read or write anything, read a clock.
 */
#ifndef NODE_STORE_RECLAIM_PLAN_H
#define NODE_STORE_RECLAIM_PLAN_H

#include <stdbool.h>
#include <stdint.h>

#define RECLAIM_PLAN_QUIET_TICKS 30

struct reclaim_plan {   /* begins all zero */
	bool quiet;     /* hardly anything was written for RECLAIM_PLAN_QUIET_TICKS */
	unsigned ticks; /* since `changed` was set */
	uint64_t changed;
};

/* Call it once a second.  changed: the size of all rows so far, and of those that they have replaced. */
void reclaim_plan_tick(struct reclaim_plan *p, uint64_t changed, uint64_t unit);
/* So many bytes of rows must have been replaced before a store of this weight is searched again. */
uint64_t reclaim_plan_search_bytes(uint64_t weight, uint64_t unit, bool disk_full);

#endif
