/* plan: which runs are merged next, and that this keeps up with writing. */
#include "cmd/ddb-node/store/compaction_plan.h"

#include "check.h"

#define UNIT 32u
#define RUNS_MAX 200

/* in_major: so many of the runs, the oldest, existed when a major compaction began; it has passed `done` bytes of L1.  The others are new. */
static struct compaction_plan_tree tree_of(const uint64_t *young, size_t n, size_t in_major, uint64_t done, uint64_t old,
	struct compaction_plan_run l0[RUNS_MAX])
{
	for (size_t i = 0; i < n; i++)
		l0[i] = (struct compaction_plan_run){ young[i], i < n - in_major ? 1 : 1 - (double)done / (double)old };
	return (struct compaction_plan_tree){ l0, n, old, UNIT, in_major > 0, n - in_major };
}

static struct compaction_plan next(const uint64_t *young, size_t n, size_t in_major, uint64_t old)
{
	struct compaction_plan_run l0[RUNS_MAX];
	struct compaction_plan_tree t = tree_of(young, n, in_major, 0, old, l0);

	return compaction_plan_next(&t);
}

#define STALL (-1)

/* The whole part of the ratio, for n runs of one unit. */
static int pace(size_t n, size_t in_major, uint64_t done, uint64_t old)
{
	struct compaction_plan_run l0[RUNS_MAX];
	struct compaction_plan_tree t;
	struct compaction_plan_pace p;
	uint64_t young[RUNS_MAX];

	for (size_t i = 0; i < n; i++)
		young[i] = UNIT;
	t = tree_of(young, n, in_major, done, old, l0);
	p = compaction_plan_pace(&t);
	return p.stall ? STALL : (int)p.ratio;
}

TEST(few_runs_rest)
{
	const uint64_t young[] = { UNIT, UNIT, UNIT };

	CHECK_INT(next(young, 0, 0, 0).kind, COMPACTION_PLAN_NONE);
	CHECK_INT(next(young, 3, 0, 0).kind, COMPACTION_PLAN_NONE);
	CHECK_INT(next(young, 3, 0, 1000 * UNIT).kind, COMPACTION_PLAN_NONE);
}

TEST(a_sweep_waits_until_it_is_worth_it)
{
	uint64_t young[8];

	for (int i = 0; i < 8; i++)
		young[i] = UNIT;
	CHECK_INT(next(young, 5, 0, 0).kind, COMPACTION_PLAN_NONE);
	CHECK_INT(next(young, 6, 0, 0).kind, COMPACTION_PLAN_MAJOR);
	CHECK_INT(next(young, 8, 0, 27 * UNIT).kind, COMPACTION_PLAN_NONE);
	CHECK_INT(next(young, 8, 0, 26 * UNIT).kind, COMPACTION_PLAN_MAJOR);
	CHECK_INT(next(young, 8, 1, 1000 * UNIT).kind, COMPACTION_PLAN_MAJOR);   /* begun, so it goes on */
}

TEST(many_young_runs_become_one)
{
	uint64_t young[80] = { 0 };
	struct compaction_plan p;

	for (int i = 0; i < 80; i++)
		young[i] = i == 21 ? 100 * UNIT : UNIT;
	CHECK_INT(next(young, COMPACTION_PLAN_L0_MAX, 0, 1000 * UNIT).kind, COMPACTION_PLAN_NONE);
	p = next(young, 22, 0, 1000 * UNIT);
	CHECK_INT(p.kind, COMPACTION_PLAN_MINOR);
	CHECK_INT(p.n, 21);                      /* the large one is left out */
	p = next(young, 50, 23, 1000 * UNIT);
	CHECK_INT(p.kind, COMPACTION_PLAN_MINOR);         /* a sweep does not keep those apart that came since */
	CHECK(p.n <= 27);
}

TEST(young_runs_are_swept_if_there_is_no_room_to_merge_them)
{
	uint64_t young[21];

	for (int i = 0; i < 21; i++)
		young[i] = UNIT;
	CHECK_INT(next(young, 21, 0, 95 * UNIT).kind, COMPACTION_PLAN_MINOR);  /* 42 units, of 43 */
	CHECK_INT(next(young, 21, 0, 80 * UNIT).kind, COMPACTION_PLAN_MAJOR);    /* of 37 */
}

TEST(parts_are_bounded)
{
	const uint64_t old[] = { 10, 10, 10, 10, 500, 1 };

	CHECK_INT(compaction_plan_step_runs(old, 6, UNIT), 3);
	CHECK_INT(compaction_plan_step_runs(old + 4, 2, UNIT), 1);
	CHECK_INT(compaction_plan_step_runs(old + 5, 1, UNIT), 1);
	CHECK_INT(compaction_plan_step_runs(old, 0, UNIT), 0);
}

TEST(merges_are_gentle_while_they_keep_up)
{
	const uint64_t old = 100 * UNIT;         /* L0 may have 46 units */

	CHECK_INT(pace(21, 0, 0, old), 0);       /* nothing is swept, and few are merged */
	CHECK_INT(pace(26, 0, 0, old), COMPACTION_PLAN_STALL_RATIO);
	CHECK_INT(pace(41, 0, 0, old), STALL);
	CHECK_INT(pace(30, 30, 0, old), 8);      /* 130 units while 15 come */
	CHECK_INT(pace(30, 30, old / 2, old), 4);
	CHECK_INT(pace(38, 30, old / 2, old), 9);
	CHECK_INT(pace(40, 30, old / 2, old), COMPACTION_PLAN_STALL_RATIO);
	CHECK_INT(pace(41, 30, old / 2, old), STALL);
}

TEST(runs_that_came_during_a_sweep_set_its_pace_too)
{
	CHECK_INT(pace(30, 10, 99 * UNIT, 100 * UNIT), 5);     /* 130 units while 25 come */
}

TEST(a_sweep_of_a_small_store_does_not_hold_back_the_first_runs)
{
	CHECK_INT(pace(10, 6, 0, 3 * UNIT), COMPACTION_PLAN_STALL_RATIO);
	CHECK_INT(pace(11, 6, 0, 3 * UNIT), STALL);
}

/* So it is after a restart in the middle of a sweep. */
TEST(a_sweep_of_more_than_there_is_space_for_stalls_writes)
{
	CHECK_INT(pace(70, 70, 0, 120 * UNIT), STALL);
}

/* What all this writes for new rows, and how many runs a read asks, while rows come and go at random. */
TEST(merging_costs_little)
{
	uint64_t young[RUNS_MAX] = { 0 }, old = 0, written = 0, rows = 1000 * UNIT;
	size_t n = 0, most = 0;

	for (int flush = 0; flush < 20000; flush++) {
		struct compaction_plan p;

		memmove(young + 1, young, n++ * sizeof *young);
		young[0] = UNIT;
		written += UNIT;
		most = n > most ? n : most;
		while ((p = next(young, n, 0, old)).kind != COMPACTION_PLAN_NONE) {
			uint64_t sum = 0;

			for (size_t i = 0; i < (p.kind == COMPACTION_PLAN_MAJOR ? n : p.n); i++)
				sum += young[i];
			if (p.kind == COMPACTION_PLAN_MAJOR) {
				old = old + sum > rows ? rows : old + sum;
				written += old;
				n = 0;
			} else {
				memmove(young + 1, young + p.n, (n - p.n) * sizeof *young);
				young[0] = sum;
				written += sum;
				n -= p.n - 1;
			}
		}
	}
	CHECK(written < 20000 * UNIT * 7);
	CHECK(most <= COMPACTION_PLAN_L0_MAX + 1);
}

CHECK_MAIN(X(few_runs_rest) X(a_sweep_waits_until_it_is_worth_it) X(many_young_runs_become_one)
	X(young_runs_are_swept_if_there_is_no_room_to_merge_them) X(merges_are_gentle_while_they_keep_up)
	X(a_sweep_of_a_small_store_does_not_hold_back_the_first_runs)
	X(a_sweep_of_more_than_there_is_space_for_stalls_writes) X(runs_that_came_during_a_sweep_set_its_pace_too)
	X(parts_are_bounded) X(merging_costs_little))
