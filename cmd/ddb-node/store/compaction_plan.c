#include "store/compaction_plan.h"

#include <stdbool.h>

/* a late sweep holds back nothing while it could end in time by merging so many bytes for a new one */
#define EASY_SHARE 4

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
uint64_t compaction_plan_l0_bytes_max(uint64_t old_bytes, uint64_t unit)
{
	uint64_t share = old_bytes / 20 * 9 + unit, least = 2 * COMPACTION_PLAN_MAJOR_UNITS_MIN * unit;

	return share > least ? share : least;
}

/* Merging the newest runs costs what is in them, so an older, larger run is left out. */
static size_t worth_merging(const uint64_t *young, size_t n)
{
	uint64_t sum = young[0];
	size_t i = 1;

	while (i < n && (i < COMPACTION_PLAN_L0_MAX / 2 || young[i] <= sum))
		sum += young[i++];
	return i;
}

struct compaction_plan compaction_plan_next(const uint64_t *young, size_t n, size_t swept, uint64_t old_bytes,
                                            uint64_t unit)
{
	size_t fresh = n - swept; /* those that came since the sweep began */
	bool many = fresh > COMPACTION_PLAN_L0_MAX ||
	            (n > 2 * COMPACTION_PLAN_L0_MAX && fresh > COMPACTION_PLAN_L0_MAX / 2);
	size_t compact = many ? worth_merging(young, fresh) : 0;
	uint64_t sum = sum_of(young, n);
	/* Young runs that are merged into one are on the disk twice meanwhile. */
	bool no_room = sum + sum_of(young, compact) > compaction_plan_l0_bytes_max(old_bytes, unit);

	if (swept == 0 && sum >= COMPACTION_PLAN_MAJOR_UNITS_MIN * unit && (sum >= old_bytes / 10 * 3 || no_room))
		return (struct compaction_plan){ .kind = COMPACTION_PLAN_MAJOR };
	/* Each step of a sweep reads all young runs, and so may a client's read. */
	if (compact > 0)
		return (struct compaction_plan){ .kind = COMPACTION_PLAN_COMPACT, .n = compact };
	return (struct compaction_plan){ .kind = swept > 0 ? COMPACTION_PLAN_MAJOR : COMPACTION_PLAN_REST };
}

/*
 * The bytes of new runs that may come during a sweep.  Swept runs stay on the disk until the sweep ends, so new ones
 * have what is left of the space for young runs.  One unit of that is kept for a sweep that is late.
 */
static uint64_t room_for_new(uint64_t swept_bytes, uint64_t old_bytes, uint64_t unit)
{
	uint64_t most = compaction_plan_l0_bytes_max(old_bytes, unit) - unit,
		 least = old_bytes / COMPACTION_PLAN_FIRST_SHARE + unit;

	return most > swept_bytes + least ? most - swept_bytes : least;
}

enum compaction_plan_pace compaction_plan_pace(const uint64_t *young, size_t n, size_t swept, uint64_t done,
                                               uint64_t old_bytes, uint64_t unit)
{
	size_t fresh = n - swept;
	uint64_t came = sum_of(young, fresh), room, on_time;
	enum compaction_plan_pace least = fresh > COMPACTION_PLAN_L0_MAX + COMPACTION_PLAN_L0_MAX / 4
	                                          ? COMPACTION_PLAN_STEADILY
	                                          : COMPACTION_PLAN_GENTLY;

	if (fresh > 2 * COMPACTION_PLAN_L0_MAX)
		return COMPACTION_PLAN_FIRST;
	if (swept == 0)
		return least;
	/* A sweep is on time if it has done the same part of its work as new runs have taken of their room. */
	room = room_for_new(sum_of(young + fresh, swept), old_bytes, unit);
	on_time = done > 0 ? (uint64_t)((double)room * (double)done / (double)old_bytes) : 0;
	if (came > on_time + unit && came + (old_bytes - done) / EASY_SHARE > room)
		return COMPACTION_PLAN_FIRST;
	return came > 0 && came + unit > on_time ? COMPACTION_PLAN_STEADILY : least;
}

size_t compaction_plan_parts(const uint64_t *old, size_t n, uint64_t unit)
{
	uint64_t sum = 0;
	size_t i = 0;

	while (i < n && (i == 0 || sum + old[i] <= unit))
		sum += old[i++];
	return i;
}
