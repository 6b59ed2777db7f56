/* outcomes: which failures of calls count against the router. */
#include "check.h"
#include "cmd/ddb-router/route/outcomes.h"

#define T 100000u

static bool are_bad(const struct outcomes *o, uint64_t now_ms)
{
	return outcomes_are_bad(outcomes_count(o, now_ms));
}

TEST(one_broken_table_does_not_count_and_most_tables_do)
{
	struct outcomes o = { 0 };

	outcomes_failed(&o, 1, true, T - 10000, T);
	CHECK(outcomes_count(&o, T).failing == 1 && !are_bad(&o, T));
	outcomes_failed(&o, 2, false, T - 10000, T);
	outcomes_served(&o, 3, true, T);
	CHECK(are_bad(&o, T));
	outcomes_served(&o, 4, true, T);
	CHECK(!are_bad(&o, T));
}

TEST(a_failure_ends_with_a_success_of_its_kind_or_with_time)
{
	struct outcomes o = { 0 };

	outcomes_failed(&o, 1, true, T - 10000, T);
	outcomes_failed(&o, 2, true, T - 10000, T);
	outcomes_served(&o, 1, false, T);
	CHECK(are_bad(&o, T + OUTCOMES_KEPT_MS - 1));
	CHECK(!are_bad(&o, T + OUTCOMES_KEPT_MS));
	outcomes_served(&o, 1, true, T);
	CHECK(!are_bad(&o, T));
}

TEST(quick_failures_count_only_when_they_last)
{
	struct outcomes o = { 0 };

	for (uint64_t ms = 0; ms <= OUTCOMES_FAILING_MS; ms += 500) {
		CHECK_INT(outcomes_count(&o, T + ms).failing, 0);
		outcomes_failed(&o, 1, true, T + ms, T + ms);
	}
	CHECK_INT(outcomes_count(&o, T + OUTCOMES_FAILING_MS).failing, 1);
	outcomes_failed(&o, 1, true, 2 * T, 2 * T);
	CHECK_INT(outcomes_count(&o, 2 * T).failing, 0);
}

TEST(a_broken_partition_beside_one_that_serves_does_not_count)
{
	struct outcomes o = { 0 };

	outcomes_served(&o, 1, true, T - 100);
	outcomes_failed(&o, 1, true, T - 10000, T);
	CHECK_INT(outcomes_count(&o, T).failing, 0);
}

TEST(a_table_does_not_inherit_the_failures_of_another)
{
	struct outcomes o = { 0 };

	outcomes_failed(&o, 1, true, T - 10000, T);
	outcomes_served(&o, 1 + OUTCOMES_TABLES, false, T);
	CHECK(outcomes_count(&o, T).used == 1 && outcomes_count(&o, T).failing == 0);
}

CHECK_MAIN(X(one_broken_table_does_not_count_and_most_tables_do) X(a_failure_ends_with_a_success_of_its_kind_or_with_time)
	X(quick_failures_count_only_when_they_last) X(a_broken_partition_beside_one_that_serves_does_not_count)
	X(a_table_does_not_inherit_the_failures_of_another))
