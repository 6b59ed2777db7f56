/*
 * compaction_plan: which runs of a store to merge next.
 *
 * Young runs come from memory, one after the other, and may have the same keys; the old ones divide all keys among
 * them.  A sweep merges all young runs of its beginning into the old ones, part by part.  It writes all old rows again,
 * so it waits until the young runs are large enough to be worth it.  Until then many small young runs are merged into
 * one, for a read may have to ask each of them.  All sizes are compared with a unit: as many bytes as a run from memory
 * has.  An old run has about as much, too, so that a step of a sweep is bounded.
 * A merge takes a core and the disk from clients, so it goes no faster than it must: gently, unless new runs come in
 * faster than it gets on.  If a sweep falls behind all the same, new rows wait for it.  So young runs do not pile up on
 * the disk.
 * Does not: read or write anything.
 */
#ifndef NODE_STORE_COMPACTION_PLAN_H
#define NODE_STORE_COMPACTION_PLAN_H

#include <stddef.h>
#include <stdint.h>

#define COMPACTION_PLAN_L0_MAX 20         /* more are merged */
#define COMPACTION_PLAN_MAJOR_UNITS_MIN 6 /* of young runs */
/* bytes that are merged for each byte of new rows, at the pace COMPACTION_PLAN_STALL */
#define COMPACTION_PLAN_STALL_RATIO 12

enum compaction_plan_kind { COMPACTION_PLAN_NONE, COMPACTION_PLAN_MAJOR, COMPACTION_PLAN_MINOR };

struct compaction_plan {
	enum compaction_plan_kind kind;
	size_t n; /* COMPACT: the newest so many young runs */
};

enum compaction_plan_pace {
	COMPACTION_PLAN_THROTTLED,  /* a tenth of the time */
	COMPACTION_PLAN_FULL_SPEED, /* whenever nothing else is to be done */
	COMPACTION_PLAN_STALL,      /* new rows wait until COMPACTION_PLAN_STALL_RATIO times as much is merged */
};

/* What young runs may have together: those of a sweep, and those that come before the sweep ends. */
uint64_t compaction_plan_l0_bytes_max(uint64_t l1_bytes, uint64_t unit);

/* young: sizes, the newest first; a sweep that has begun merges the last `swept` of them. */
struct compaction_plan compaction_plan_next(const uint64_t *l0, size_t n, size_t in_major, uint64_t l1_bytes,
                                            uint64_t unit);

/* For the merge that is under way.  Of the old runs, done bytes lie behind the sweep. */
enum compaction_plan_pace compaction_plan_pace(const uint64_t *l0, size_t n, size_t in_major, uint64_t done,
                                               uint64_t l1_bytes, uint64_t unit);

/* How many of these old runs, which are neighbours, the next step of a sweep takes: one or more if there are any. */
size_t compaction_plan_step_runs(const uint64_t *l1, size_t n, uint64_t unit);

#endif
