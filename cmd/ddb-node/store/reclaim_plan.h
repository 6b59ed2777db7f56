/*
 * reclaim_plan: when to search the runs for obsolete rows, which newer ones have deleted or overwritten.  A busy store
 * leaves them to compaction.  Source: cmd/ddb-node/disk/lsm/DESIGN, Obsolete rows.
 * Does not: read or write anything, read a clock.
 */
#ifndef NODE_STORE_RECLAIM_PLAN_H
#define NODE_STORE_RECLAIM_PLAN_H

#include <stdint.h>

#define RECLAIM_PLAN_QUIET_TICKS 30
#define RECLAIM_PLAN_DELETE_TICKS 30 /* after so long without a new low of the live bytes, the deletes have ended */

struct reclaim_plan {   /* begins all zero */
	bool quiet;     /* hardly anything was written for RECLAIM_PLAN_QUIET_TICKS */
	unsigned ticks; /* since `changed` was set */
	uint64_t changed;
};

/*
 * A full disk begins a sweep, in which purges free even small amounts of space, and do not wait for a quiet store.
 * Its first purges make the disk take puts again, but only just.  So the sweep goes on while the user keeps deleting,
 * and then until nothing is left to purge.  Steady overwrites would always leave something, so it also ends when
 * half of the store has changed since the deletes.  By then compaction has taken over.
 */
struct reclaim_sweep { /* begins all zero */
	bool active;
	uint64_t least_live; /* the lowest size of the live rows since the disk was last full */
	unsigned ticks;      /* since the disk was last full, or least_live fell */
	uint64_t changed;    /* at that time */
};

struct reclaim_facts {
	bool disk_full;
	bool idle;        /* no flush is under way, and the last look for a run to measure or purge found none */
	uint64_t live;    /* the size of the live rows */
	uint64_t weight;  /* of the runs, with their obsolete rows */
	uint64_t changed; /* as for reclaim_plan_tick */
};

void reclaim_plan_sweep(struct reclaim_sweep *w, const struct reclaim_facts *f); /* call it once a second */
/* Call it once a second.  changed: the size of all rows so far, and of those that they have replaced. */
void reclaim_plan_tick(struct reclaim_plan *p, uint64_t changed, uint64_t unit);
/* So many bytes of rows must have been replaced before a store of this weight is searched again. */
uint64_t reclaim_plan_search_bytes(uint64_t weight, uint64_t unit, bool sweeping);

#endif
