/*
 * compaction_plan: which runs to compact next, and how fast.  Source: cmd/ddb-node/disk/DESIGN, Compaction.
 *
 * L0 runs come from flushes and may overlap; L1 runs are disjoint.  A major compaction goes through the keys step by
 * step, and merges the rows of all L0 runs into L1.  It rewrites all of L1, so it waits until L0 is large enough to be
 * worth that.  An L0 run is deleted when the steps have passed all keys since it was flushed.  For a run that was
 * flushed during one major compaction, that happens during the next one.
 * Meanwhile minor compactions merge many small L0 runs into one, because a read may have to search each of them.
 * Sizes are measured in units: the size of a full memtable.  An L1 run has about one unit, which bounds a step.
 *
 * Compaction takes a core and the disk from clients, so it goes no faster than L0's budget demands.  If it cannot go so
 * fast, writes stall, so that L0 stays bounded.
 * Does not: read or write anything.
 */
#ifndef NODE_STORE_COMPACTION_PLAN_H
#define NODE_STORE_COMPACTION_PLAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define COMPACTION_PLAN_L0_MAX 20         /* more L0 runs start a minor compaction */
#define COMPACTION_PLAN_MAJOR_UNITS_MIN 6 /* a major compaction needs so much in L0 */
/* bytes compacted per new byte during a write stall */
#define COMPACTION_PLAN_STALL_RATIO 12

enum compaction_plan_kind { COMPACTION_PLAN_NONE, COMPACTION_PLAN_MAJOR, COMPACTION_PLAN_MINOR };

struct compaction_plan {
	enum compaction_plan_kind kind;
	size_t n; /* MINOR: its input is the newest n runs of L0 */
};

struct compaction_plan_run {
	uint64_t bytes;
	double unmerged; /* the share of L1 that steps must still pass before the run is deleted; 1 for a new run */
};

struct compaction_plan_tree {
	const struct compaction_plan_run *l0; /* newest first */
	size_t n;
	uint64_t l1_bytes, unit;
	bool in_major;      /* a major compaction is under way */
	size_t since_major; /* if so: how many runs were flushed since it began */
};

struct compaction_plan_pace {
	double ratio; /* bytes of input to compact per new byte, up to COMPACTION_PLAN_STALL_RATIO */
	bool stall;   /* new batches wait for that */
};

/* The budget of L0. */
uint64_t compaction_plan_l0_bytes_max(uint64_t l1_bytes, uint64_t unit);

struct compaction_plan compaction_plan_next(const struct compaction_plan_tree *t);

/* The least pace for the compaction under way. */
struct compaction_plan_pace compaction_plan_pace(const struct compaction_plan_tree *t);

/* How many of these consecutive L1 runs the next step of a major compaction takes: at least one, if n > 0. */
size_t compaction_plan_step_runs(const uint64_t *l1, size_t n, uint64_t unit);

#endif
