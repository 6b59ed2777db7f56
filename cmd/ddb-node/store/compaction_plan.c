#include "store/compaction_plan.h"

#include <stdbool.h>

/* a late sweep holds back nothing while it could end in time by merging so many bytes for a new one */
#define EASY_RATIO 4

static uint64_t sum_of(const uint64_t *v, size_t n)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < n; i++)
		sum += v[i];
	return sum;
}

/*
 * Files are a tenth larger than their rows.  So all runs take 1.6 times the space of the old rows, and a few units.  A
 * small store gets more: its sweeps begin with COMPACTION_PLAN_MAJOR_UNITS_MIN, and would hold back new rows to save
 * very little.
 */
uint64_t compaction_plan_l0_bytes_max(uint64_t l1_bytes, uint64_t unit)
{
	uint64_t share = l1_bytes / 20 * 9 + unit, least = 2 * COMPACTION_PLAN_MAJOR_UNITS_MIN * unit;

	return share > least ? share : least;
}

/* Merging the newest runs costs what is in them, so an older, larger run is left out. */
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
	size_t fresh = n - in_major; /* those that came since the sweep began */
	bool many = fresh > COMPACTION_PLAN_L0_MAX ||
	            (n > 2 * COMPACTION_PLAN_L0_MAX && fresh > COMPACTION_PLAN_L0_MAX / 2);
	size_t compact = many ? minor_run_count(l0, fresh) : 0;
	uint64_t sum = sum_of(l0, n);
	/* Young runs that are merged into one are on the disk twice meanwhile. */
	bool no_room = sum + sum_of(l0, compact) > compaction_plan_l0_bytes_max(l1_bytes, unit);

	if (in_major == 0 && sum >= COMPACTION_PLAN_MAJOR_UNITS_MIN * unit && (sum >= l1_bytes / 10 * 3 || no_room))
		return (struct compaction_plan){ .kind = COMPACTION_PLAN_MAJOR };
	/* Each step of a sweep reads all young runs, and so may a client's read. */
	if (compact > 0)
		return (struct compaction_plan){ .kind = COMPACTION_PLAN_MINOR, .n = compact };
	return (struct compaction_plan){ .kind = in_major > 0 ? COMPACTION_PLAN_MAJOR : COMPACTION_PLAN_NONE };
}

/*
 * The bytes of new runs that may come during a sweep.  Swept runs stay on the disk until the sweep ends, so new ones
 * have what is left of the space for young runs.  One unit of that is kept for a sweep that is late.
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
	/* A sweep is on time if it has done the same part of its work as new runs have taken of their room. */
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
