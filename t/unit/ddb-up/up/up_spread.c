/* up_spread: which router gets a connection, and which gives some up. */
#include "cmd/ddb-up/up/up_spread.h"

#include "check.h"

#define ROUTERS(...) ((struct up_spread_router[]){ __VA_ARGS__ })
#define SERVES(n) { UP_SPREAD_SERVES, n }

TEST(the_fewest_connections_win_and_equals_take_turns)
{
	CHECK(up_spread_choose(ROUTERS(SERVES(2), SERVES(1), SERVES(2)), 3, 2) == 1);
	for (size_t from = 0; from <= 3; from++)
		CHECK(up_spread_choose(ROUTERS(SERVES(1), SERVES(1), SERVES(1)), 3, from) == from % 3);
}

TEST(a_router_that_does_not_serve_is_the_last_resort)
{
	CHECK(up_spread_choose(ROUTERS({ UP_SPREAD_STUCK, 0 }, { UP_SPREAD_HANGS, 0 }, SERVES(900)), 3, 0) == 2);
	CHECK(up_spread_choose(ROUTERS({ UP_SPREAD_STUCK, 0 }, { UP_SPREAD_HANGS, 5 }), 2, 0) == 1);
	CHECK(up_spread_choose(ROUTERS({ UP_SPREAD_AWAY, 0 }, { UP_SPREAD_AWAY, 0 }), 2, 1) == 2);
}

TEST(a_connection_waits_for_a_router_that_has_just_started)
{
	CHECK(up_spread_choose(ROUTERS({ UP_SPREAD_STARTS, 0 }, { UP_SPREAD_AWAY, 0 }), 2, 0) == 2);
	CHECK(up_spread_choose(ROUTERS({ UP_SPREAD_STARTS, 0 }, { UP_SPREAD_STUCK, 5 }), 2, 0) == 1);
}

TEST(only_large_differences_between_serving_routers_are_evened_out)
{
	CHECK(up_spread_excess(ROUTERS(SERVES(6), SERVES(0)), 2, 0) == 3);
	CHECK(up_spread_excess(ROUTERS(SERVES(6), SERVES(0)), 2, 1) == 0);
	CHECK(up_spread_excess(ROUTERS(SERVES(2), SERVES(2), SERVES(0)), 3, 0) == 1);
	CHECK(up_spread_excess(ROUTERS(SERVES(1), SERVES(0)), 2, 0) == 0);
	CHECK(up_spread_excess(ROUTERS(SERVES(110), SERVES(100)), 2, 0) == 0);
	CHECK(up_spread_excess(ROUTERS(SERVES(6), { UP_SPREAD_HANGS, 0 }), 2, 0) == 0);
	CHECK(up_spread_excess(ROUTERS({ UP_SPREAD_AWAY, 6 }, { UP_SPREAD_AWAY, 0 }), 2, 0) == 0);
}

CHECK_MAIN(X(the_fewest_connections_win_and_equals_take_turns) X(a_router_that_does_not_serve_is_the_last_resort)
                   X(a_connection_waits_for_a_router_that_has_just_started)
                           X(only_large_differences_between_serving_routers_are_evened_out))
