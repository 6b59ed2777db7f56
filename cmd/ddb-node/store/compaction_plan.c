#include "store/compaction_plan.h"

#include <stdbool.h>

/* no stall while a late major compaction can still end in time by compacting so many bytes per new byte */
#define EASY_RATIO 4

static uint64_t sum_of(const uint64_t *v, size_t n)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < n; i++)
		sum += v[i];
	return sum;
}

/*
 * Files are a tenth larger than their rows, so with L0 at 45 % all runs take 1.6 times the size of L1's rows, and a few
 * units.  A small store gets more: its major compactions begin only at COMPACTION_PLAN_MAJOR_UNITS_MIN, and would stall
 * writes to save very little.
 */
uint64_t compaction_plan_l0_bytes_max(uint64_t l1_bytes, uint64_t unit)
{
	uint64_t share = l1_bytes / 20 * 9 + unit, least = 2 * COMPACTION_PLAN_MAJOR_UNITS_MIN * unit;

	return share > least ? share : least;
}

/* How many of the newest runs to compact.  The cost is their size, so an older run that outweighs them is left out. */
static size_t minor_run_count(const uint64_t *l0, size_t n)
{
	uint64_t sum = l0[0];
	size_t i = 1;

	while (i < n && (i < COMPACTION_PLAN_L0_MAX / 2 || l0[i] <= sum))
		sum += l0[i++];
	return i;
}

struct compaction_plan compaction_plan_next(const uint64_t *l0, size_t n, size_t in_major, uint64_t l1_bytes,
                                            uint64_t unit)
{
	size_t fresh = n - in_major; /* runs that were flushed since the major compaction began */
	bool many = fresh > COMPACTION_PLAN_L0_MAX ||
	            (n > 2 * COMPACTION_PLAN_L0_MAX && fresh > COMPACTION_PLAN_L0_MAX / 2);
	size_t minor_n = many ? minor_run_count(l0, fresh) : 0;
	uint64_t sum = sum_of(l0, n);
	/* During a minor compaction, its rows are on the disk twice. */
	bool no_room = sum + sum_of(l0, minor_n) > compaction_plan_l0_bytes_max(l1_bytes, unit);

	if (in_major == 0 && sum >= COMPACTION_PLAN_MAJOR_UNITS_MIN * unit && (sum >= l1_bytes / 10 * 3 || no_room))
		return (struct compaction_plan){ .kind = COMPACTION_PLAN_MAJOR };
	/* A minor compaction goes first: each step of a major one reads all L0 runs, and so may a client's read. */
	if (minor_n > 0)
		return (struct compaction_plan){ .kind = COMPACTION_PLAN_MINOR, .n = minor_n };
	return (struct compaction_plan){ .kind = in_major > 0 ? COMPACTION_PLAN_MAJOR : COMPACTION_PLAN_NONE };
}

/*
 * How many bytes may be flushed during a major compaction.  Its L0 input stays on the disk until it ends, so new runs
 * get the rest of L0's budget.  One unit of that is held back in case the compaction is late.
 */
static uint64_t room_for_new(uint64_t major_bytes, uint64_t l1_bytes, uint64_t unit)
{
	uint64_t most = compaction_plan_l0_bytes_max(l1_bytes, unit) - unit,
		 least = l1_bytes / COMPACTION_PLAN_STALL_RATIO + unit;

	return most > major_bytes + least ? most - major_bytes : least;
}

enum compaction_plan_pace compaction_plan_pace(const uint64_t *l0, size_t n, size_t in_major, uint64_t done,
                                               uint64_t l1_bytes, uint64_t unit)
{
	size_t fresh = n - in_major;
	uint64_t arrived = sum_of(l0, fresh), room, on_time;
	enum compaction_plan_pace least = fresh > COMPACTION_PLAN_L0_MAX + COMPACTION_PLAN_L0_MAX / 4
	                                          ? COMPACTION_PLAN_FULL_SPEED
	                                          : COMPACTION_PLAN_THROTTLED;

	if (fresh > 2 * COMPACTION_PLAN_L0_MAX)
		return COMPACTION_PLAN_STALL;
	if (in_major == 0)
		return least;
	/*
	 * A major compaction is on time if its share of work done is at least the share of room that new runs have
	 * used.
	 */
	room = room_for_new(sum_of(l0 + fresh, in_major), l1_bytes, unit);
	on_time = done > 0 ? (uint64_t)((double)room * (double)done / (double)l1_bytes) : 0;
	if (arrived > on_time + unit && arrived + (l1_bytes - done) / EASY_RATIO > room)
		return COMPACTION_PLAN_STALL;
	return arrived > 0 && arrived + unit > on_time ? COMPACTION_PLAN_FULL_SPEED : least;
}

size_t compaction_plan_step_runs(const uint64_t *l1, size_t n, uint64_t unit)
{
	uint64_t sum = 0;
	size_t i = 0;

	while (i < n && (i == 0 || sum + l1[i] <= unit))
		sum += l1[i++];
	return i;
}
