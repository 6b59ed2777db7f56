#include "store/compaction_plan.h"

/* During a major compaction, a minor one makes no run of more than this fraction of L0's budget. */
#define MINOR_DIVISOR 4

static uint64_t sum_of(const struct compaction_plan_run *run, size_t n)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < n; i++)
		sum += run[i].bytes;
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

/*
 * How many of the newest runs a minor compaction may take.  Its output stays as long as the newest of them would.  So
 * during a major compaction it leaves out the oldest runs, and the large ones that existed before that began.
 */
static size_t fresh_runs(const struct compaction_plan_tree *t)
{
	uint64_t most = compaction_plan_l0_bytes_max(t->l1_bytes, t->unit) / MINOR_DIVISOR, sum = 0;

	for (size_t i = 0; t->in_major && i < t->n; i++) {
		sum += t->l0[i].bytes;
		if (sum > most || (i >= t->since_major && t->l0[i].bytes >= 2 * t->unit))
			return i;
	}
	return t->n;
}

/* How many of the newest runs to compact.  The cost is their size, so an older run that outweighs them is left out. */
static size_t minor_run_count(const struct compaction_plan_run *l0, size_t n)
{
	uint64_t sum = l0[0].bytes;
	size_t i = 1;

	while (i < n && (i < COMPACTION_PLAN_L0_MAX / 2 || l0[i].bytes <= sum))
		sum += l0[i++].bytes;
	return i;
}

struct compaction_plan compaction_plan_next(const struct compaction_plan_tree *t)
{
	size_t fresh = fresh_runs(t);
	bool many = fresh > COMPACTION_PLAN_L0_MAX ||
	            (t->n > 2 * COMPACTION_PLAN_L0_MAX && fresh > COMPACTION_PLAN_L0_MAX / 2);
	size_t minor_n = many ? minor_run_count(t->l0, fresh) : 0;
	uint64_t sum = sum_of(t->l0, t->n);
	/* During a minor compaction, its rows are on the disk twice. */
	bool no_room = sum + sum_of(t->l0, minor_n) > compaction_plan_l0_bytes_max(t->l1_bytes, t->unit);

	if (!t->in_major && sum >= COMPACTION_PLAN_MAJOR_UNITS_MIN * t->unit &&
	    (sum >= t->l1_bytes / 10 * 3 || no_room))
		return (struct compaction_plan){ .kind = COMPACTION_PLAN_MAJOR };
	/* A minor compaction goes first: each step of a major one reads all L0 runs, and so may a client's read. */
	if (minor_n > 0)
		return (struct compaction_plan){ .kind = COMPACTION_PLAN_MINOR, .n = minor_n };
	return (struct compaction_plan){ .kind = t->in_major ? COMPACTION_PLAN_MAJOR : COMPACTION_PLAN_NONE };
}

/*
 * The least ratio at which steps delete every run before L0 has more than `most` bytes.  Runs are deleted oldest first,
 * so until a run is deleted, L0 has that run, the newer ones, and all that are flushed meanwhile.
 */
static double ratio_to_stay_within(const struct compaction_plan_tree *t, uint64_t most)
{
	double input = (double)t->l1_bytes + (double)sum_of(t->l0, t->n), ratio = 0;
	uint64_t kept = 0;

	for (size_t i = 0; i < t->n; i++) {
		double needed;

		kept += t->l0[i].bytes;
		needed = input * t->l0[i].unmerged / (kept < most ? (double)(most - kept) : 1);
		ratio = needed > ratio ? needed : ratio;
	}
	return ratio;
}

struct compaction_plan_pace compaction_plan_pace(const struct compaction_plan_tree *t)
{
	const struct compaction_plan_pace fastest = { .ratio = COMPACTION_PLAN_STALL_RATIO };
	uint64_t budget = compaction_plan_l0_bytes_max(t->l1_bytes, t->unit);
	size_t fresh = fresh_runs(t);
	double ratio;

	if (fresh > 2 * COMPACTION_PLAN_L0_MAX || (t->in_major && ratio_to_stay_within(t, budget) > fastest.ratio))
		return (struct compaction_plan_pace){ .ratio = fastest.ratio, .stall = true };
	if (fresh > COMPACTION_PLAN_L0_MAX + COMPACTION_PLAN_L0_MAX / 4)
		return fastest;
	if (!t->in_major)
		return (struct compaction_plan_pace){ 0 };
	/* One unit is held back, so that a small delay does not stall writes. */
	ratio = ratio_to_stay_within(t, budget - t->unit);
	return ratio < fastest.ratio ? (struct compaction_plan_pace){ .ratio = ratio } : fastest;
}

size_t compaction_plan_step_runs(const uint64_t *l1, size_t n, uint64_t unit)
{
	uint64_t sum = 0;
	size_t i = 0;

	while (i < n && (i == 0 || sum + l1[i] <= unit))
		sum += l1[i++];
	return i;
}
