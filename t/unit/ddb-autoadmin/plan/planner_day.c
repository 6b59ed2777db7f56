/* The planner through a simulated day, in a small cluster.  t/bench/day.c does the same with a thousand nodes. */
#include <stdlib.h>

#include "check.h"
#include "t/lib/day_cluster.h"

#define NODES 30

static struct day_figures *run_day(bool balancing)
{
	const char *given = getenv("SEED");
	struct day_options o = { NODES, 60 * NODES, given != NULL ? strtoull(given, NULL, 0) : 1, 10, balancing };

	printf("# SEED=%llu\n", (unsigned long long)o.seed);
	return day_cluster_run(&o);
}

/* All tests look at the same day. */
static const struct day_figures *day(void)
{
	static struct day_figures *figures;

	if (figures == NULL)
		figures = run_day(true);
	return figures;
}

TEST(the_day_needs_balancing)
{
	struct day_figures *off = run_day(false);

	CHECK(off->uneven_s > 10 * DAY_UNEVEN_MAX_S);
	CHECK(day()->steps[PLANNER_LEAD][PLANNER_HEAT] > 0);
	CHECK(day()->steps[PLANNER_MOVE][PLANNER_HEAT] > 0);
	CHECK(day()->steps[PLANNER_MOVE][PLANNER_COUNT] > 0);
	CHECK(day()->steps[PLANNER_SPLIT][PLANNER_HEAT] > 0);
	free(off);
}

TEST(steps_keep_one_replica_in_each_zone_and_do_what_they_say)
{
	CHECK_INT(day()->illegal_steps, 0);
}

TEST(moves_stay_within_their_budgets)
{
	CHECK(day()->moves_most <= planner_moves_max(NODES + 3));
	CHECK(day()->node_moves_most <= PLANNER_MOVES_OF_NODE);
}

TEST(nothing_goes_back_and_forth)
{
	CHECK(day()->quickest_return_s >= PLANNER_MEMORY_MS / 1000);
}

TEST(no_node_is_too_busy_for_long)
{
	CHECK_INT(day()->long_uneven, 0);
}

TEST(steady_traffic_moves_nothing)
{
	CHECK_INT(day()->steady_steps, 0);
}

CHECK_MAIN(X(the_day_needs_balancing) X(steps_keep_one_replica_in_each_zone_and_do_what_they_say)
                   X(moves_stay_within_their_budgets) X(nothing_goes_back_and_forth) X(no_node_is_too_busy_for_long)
                           X(steady_traffic_moves_nothing))
