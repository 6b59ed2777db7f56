/*
 * compaction_plan: which runs to compact next, and how fast.  Source: cmd/ddb-node/disk/lsm/DESIGN, Compaction.
 *
 * A major compaction merges whole subtrees (overlap_tree.h) into L1, which bounds space.  A minor compaction merges a
 * path of L0 runs, and cuts the result by key into narrower ones, which bounds the depth.  Each compaction replaces
 * all its input, so the plan has no state but the runs.
 *
 * Compaction takes a core and the disk from clients, so it goes no faster than the limits demand.  If it cannot go so
 * fast, writes stall.
 * Does not: read or write anything.
 */
#ifndef NODE_STORE_COMPACTION_PLAN_H
#define NODE_STORE_COMPACTION_PLAN_H

#include "store/compaction_cuts.h"

#define COMPACTION_PLAN_CHANGE_LOGS_MAX 20 /* more small runs of change logs start a minor compaction */

/* They follow from the size of the store. */
struct compaction_limits {
	uint64_t unit;         /* the size of a full memtable */
	uint64_t room_bytes;   /* of the disk, for the output */
	uint64_t run_bytes;    /* of an ordinary run */
	uint64_t job_bytes;    /* of a compaction's input, unless a single run is larger */
	uint64_t growth_bytes; /* so much of L0 has replaced nothing; it counts as base */
	/* Compaction begins above the first of each pair, and writes stall at the second. */
	uint32_t depth, depth_max;
	uint64_t l0_bytes, l0_bytes_max;
	uint32_t depth_paced; /* up to this depth, compaction gets only the time that it always has */
};

/* live_bytes: at most what the rows of the runs would weigh if all were merged into L1. */
struct compaction_limits compaction_plan_limits(const struct overlap_tree *t, uint64_t live_bytes, uint64_t unit,
                                                uint64_t room_bytes);

struct compaction_plan {
	struct overlap_run **input; /* owned; of two that overlap, the newer comes first */
	size_t n;                   /* 0: nothing is due */
	uint64_t age;               /* of the output; OVERLAP_AGE_L1: nothing older lies below, so tombstones can go */
	struct compaction_cuts cuts;
};

struct compaction_plan compaction_plan_next(const struct overlap_tree *t, const struct compaction_limits *l);
/*
 * The next step in merging into L1 all rows in from <= key < until (n = 0: to the end) that L0 runs of at most this age
 * have.  The steps rewrite little more than those runs and the L1 runs of the range.
 */
struct compaction_plan compaction_plan_range(const struct overlap_tree *t, const struct compaction_limits *l,
                                             struct bytes from, struct bytes until, uint64_t age);
/* For the runs of change logs, which never go to L1. */
struct compaction_plan compaction_plan_change_logs(const struct overlap_tree *t, const struct compaction_limits *l);
void compaction_plan_fini(struct compaction_plan *p);

struct compaction_plan_pace {
	double ratio; /* bytes of input to compact per new byte */
	bool urgent;  /* it goes before other work */
	bool stall;   /* new batches wait for that */
};

/* The least pace.  Both take no time. */
struct compaction_plan_pace compaction_plan_pace(const struct overlap_tree *t, const struct compaction_limits *l);
struct compaction_plan_pace compaction_plan_change_logs_pace(const struct overlap_tree *t,
                                                             const struct compaction_limits *l);

#endif
