/* plan: which runs are merged next, and that this keeps up with writing. */
#include "cmd/ddb-node/store/compaction_plan.h"

#include "check.h"

#define UNIT 32u
#define RUNS_MAX 200

TEST(few_runs_rest)
{
	const uint64_t young[] = { UNIT, UNIT, UNIT };

	CHECK_INT(compaction_plan_next(young, 0, 0, 0, UNIT).kind, COMPACTION_PLAN_NONE);
	CHECK_INT(compaction_plan_next(young, 3, 0, 0, UNIT).kind, COMPACTION_PLAN_NONE);
	CHECK_INT(compaction_plan_next(young, 3, 0, 1000 * UNIT, UNIT).kind, COMPACTION_PLAN_NONE);
}

TEST(a_sweep_waits_until_it_is_worth_it)
{
	uint64_t young[8];

	for (int i = 0; i < 8; i++)
		young[i] = UNIT;
	CHECK_INT(compaction_plan_next(young, 5, 0, 0, UNIT).kind, COMPACTION_PLAN_NONE);
	CHECK_INT(compaction_plan_next(young, 6, 0, 0, UNIT).kind, COMPACTION_PLAN_MAJOR);
	CHECK_INT(compaction_plan_next(young, 8, 0, 27 * UNIT, UNIT).kind, COMPACTION_PLAN_NONE);
	CHECK_INT(compaction_plan_next(young, 8, 0, 26 * UNIT, UNIT).kind, COMPACTION_PLAN_MAJOR);
	CHECK_INT(compaction_plan_next(young, 8, 1, 1000 * UNIT, UNIT).kind, COMPACTION_PLAN_MAJOR);   /* begun, so it goes on */
}

TEST(many_young_runs_become_one)
{
	uint64_t young[80] = { 0 };
	struct compaction_plan p;

	for (int i = 0; i < 80; i++)
		young[i] = i == 21 ? 100 * UNIT : UNIT;
	CHECK_INT(compaction_plan_next(young, COMPACTION_PLAN_L0_MAX, 0, 1000 * UNIT, UNIT).kind, COMPACTION_PLAN_NONE);
	p = compaction_plan_next(young, 22, 0, 1000 * UNIT, UNIT);
	CHECK_INT(p.kind, COMPACTION_PLAN_MINOR);
	CHECK_INT(p.n, 21);                      /* the large one is left out */
	p = compaction_plan_next(young, 50, 23, 1000 * UNIT, UNIT);
	CHECK_INT(p.kind, COMPACTION_PLAN_MINOR);         /* a sweep does not keep those apart that came since */
	CHECK(p.n <= 27);
}

TEST(young_runs_are_swept_if_there_is_no_room_to_merge_them)
{
	uint64_t young[21];

	for (int i = 0; i < 21; i++)
		young[i] = UNIT;
	CHECK_INT(compaction_plan_next(young, 21, 0, 95 * UNIT, UNIT).kind, COMPACTION_PLAN_MINOR);  /* 42 units, of 43 */
	CHECK_INT(compaction_plan_next(young, 21, 0, 80 * UNIT, UNIT).kind, COMPACTION_PLAN_MAJOR);    /* of 37 */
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
	const uint64_t old = 100 * UNIT;         /* 11 units may come while 34 are swept into it */
	uint64_t young[80];

	for (int i = 0; i < 80; i++)
		young[i] = UNIT;
	CHECK_INT(compaction_plan_pace(young, 21, 0, 0, old, UNIT), COMPACTION_PLAN_THROTTLED);           /* nothing is swept, and few are merged */
	CHECK_INT(compaction_plan_pace(young, 26, 0, 0, old, UNIT), COMPACTION_PLAN_FULL_SPEED);
	CHECK_INT(compaction_plan_pace(young, 41, 0, 0, old, UNIT), COMPACTION_PLAN_STALL);
	CHECK_INT(compaction_plan_pace(young, 34, 34, 0, old, UNIT), COMPACTION_PLAN_THROTTLED);          /* nothing came */
	CHECK_INT(compaction_plan_pace(young, 35, 34, 0, old, UNIT), COMPACTION_PLAN_FULL_SPEED);        /* one came, and nothing is done */
	CHECK_INT(compaction_plan_pace(young, 37, 34, old / 5, old, UNIT), COMPACTION_PLAN_FULL_SPEED);
	CHECK_INT(compaction_plan_pace(young, 37, 34, old / 2, old, UNIT), COMPACTION_PLAN_THROTTLED);
	CHECK_INT(compaction_plan_pace(young, 40, 34, old / 2, old, UNIT), COMPACTION_PLAN_FULL_SPEED);
	CHECK_INT(compaction_plan_pace(young, 41, 34, old / 2, old, UNIT), COMPACTION_PLAN_STALL);     /* more than a unit behind */
	CHECK_INT(compaction_plan_pace(young, 60, 10, old / 2, old, UNIT), COMPACTION_PLAN_STALL);
}

TEST(a_sweep_of_a_small_store_does_not_hold_back_the_first_runs)
{
	const uint64_t old = 3 * UNIT;
	uint64_t young[12];

	for (int i = 0; i < 12; i++)
		young[i] = UNIT;
	CHECK_INT(compaction_plan_pace(young, 10, 6, 0, old, UNIT), COMPACTION_PLAN_FULL_SPEED);
	CHECK_INT(compaction_plan_pace(young, 11, 6, 0, old, UNIT), COMPACTION_PLAN_STALL);
}

/* So it is after a restart in the middle of a sweep. */
TEST(a_sweep_of_more_than_there_is_space_for_lets_some_rows_come)
{
	const uint64_t old = 120 * UNIT;
	uint64_t young[80];

	for (int i = 0; i < 80; i++)
		young[i] = UNIT;
	CHECK_INT(compaction_plan_pace(young, 73, 70, old / 2, old, UNIT), COMPACTION_PLAN_THROTTLED);
	CHECK_INT(compaction_plan_pace(young, 77, 70, old / 2, old, UNIT), COMPACTION_PLAN_STALL);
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
		while ((p = compaction_plan_next(young, n, 0, old, UNIT)).kind != COMPACTION_PLAN_NONE) {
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
	X(a_sweep_of_more_than_there_is_space_for_lets_some_rows_come) X(parts_are_bounded) X(merging_costs_little))
