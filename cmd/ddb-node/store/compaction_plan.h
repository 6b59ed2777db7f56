/*
 * compaction_plan: which runs to compact next, and how fast.  Source: cmd/ddb-node/disk/DESIGN, Compaction.
 *
 * L0 runs come from flushes and may overlap; L1 runs are disjoint.  A major compaction merges into L1, step by step,
 * all L0 runs that existed when it began.  It rewrites all of L1, so it waits until L0 is large enough to be worth
 * that.
 * Meanwhile minor compactions merge many small L0 runs into one, because a read may have to search each of them.
 * Sizes are measured in units: the size of a full memtable.  An L1 run has about one unit, which bounds a step.
 *
 * Compaction takes a core and the disk from clients, so it is throttled while it keeps up with the flushes.  If it
 * falls behind even at full speed, writes stall, so that L0 stays bounded.
 * Does not: read or write anything.
 */
#ifndef NODE_STORE_COMPACTION_PLAN_H
#define NODE_STORE_COMPACTION_PLAN_H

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

enum compaction_plan_pace {
	COMPACTION_PLAN_THROTTLED,  /* a tenth of the time */
	COMPACTION_PLAN_FULL_SPEED, /* whenever the worker has no other job */
	COMPACTION_PLAN_STALL,      /* after each batch, COMPACTION_PLAN_STALL_RATIO times its size is compacted */
};

/* The budget of L0: the input of a major compaction, plus the runs that are flushed before it ends. */
uint64_t compaction_plan_l0_bytes_max(uint64_t l1_bytes, uint64_t unit);

/*
 * l0: the sizes of the n runs, newest first.  The last in_major of them are the input of the current major compaction.
 */
struct compaction_plan compaction_plan_next(const uint64_t *l0, size_t n, size_t in_major, uint64_t l1_bytes,
                                            uint64_t unit);

/* The pace for the compaction under way.  done: bytes of L1 that the major compaction has passed. */
enum compaction_plan_pace compaction_plan_pace(const uint64_t *l0, size_t n, size_t in_major, uint64_t done,
                                               uint64_t l1_bytes, uint64_t unit);

/* How many of these consecutive L1 runs the next step of a major compaction takes: at least one, if n > 0. */
size_t compaction_plan_step_runs(const uint64_t *l1, size_t n, uint64_t unit);

#endif
