/* clocks: what a node makes of the other nodes' answers. */
#include "cmd/ddb-node/replica/leadership/clocks.h"

#include "check.h"

#define MS ((int64_t)1000)
#define SEC ((int64_t)1000000)
#define HOUR (3600 * SEC)
#define EPOCH ((uint64_t)1700000000 * SEC)
#define SILENT INT64_MIN

static struct clocks c;
static uint64_t now;
static int64_t own;                              /* by how much our clock is wrong */

static void begin(int64_t wrong)
{
	c = (struct clocks){ 0 };
	now = 50 * SEC;
	own = wrong;
}

static uint64_t wall(int64_t wrong)
{
	return EPOCH + now + (uint64_t)wrong;
}

/* By how much the time is wrong that the node decides by. */
static int64_t error(void)
{
	return (int64_t)(clocks_time(&c, now, wall(own)) - wall(0));
}

static void exchange(uint32_t replica, int64_t wrong, uint64_t there_us, uint64_t back_us)
{
	uint64_t asked = now, told;

	now += there_us;
	told = wall(wrong);
	now += back_us;
	clocks_told(&c, replica, replica, asked, told, now, wall(own));
}

/* Peers 1.. answer every round.  Returns the states that were seen, a bit each. */
static unsigned run_with(uint64_t us, const int64_t *wrong, size_t n)
{
	unsigned seen = 0;

	for (uint64_t end = now + us; now < end; now += 100 * MS) {
		bool asks = clocks_tick(&c, now, wall(own));

		for (size_t i = 0; asks && i < n; i++)
			if (wrong[i] != SILENT)
				exchange((uint32_t)i + 1, wrong[i], 100, 100);
		seen |= 1u << c.state;
	}
	return seen;
}
#define RUN(us, ...) run_with(us, (int64_t[]){ __VA_ARGS__ }, sizeof (int64_t[]){ __VA_ARGS__ } / sizeof(int64_t))

TEST(a_node_that_knows_no_other_clock_goes_by_its_own)
{
	begin(HOUR);
	CHECK_INT(error(), HOUR);
	CHECK_INT(RUN(10 * SEC, SILENT), 1u << MSG_CLOCK_GOOD);
	own = -HOUR;
	CHECK_INT(error(), -HOUR);
}

TEST(a_clock_counts_until_it_is_five_seconds_from_the_majority)
{
	for (int sign = -1; sign <= 1; sign += 2) {
		begin(sign * 4990 * MS);
		CHECK_INT(RUN(5 * SEC, 0, 0), 1u << MSG_CLOCK_GOOD);
		CHECK_INT(error(), own);
		CHECK_INT(clocks_ahead_us(&c), own);
		CHECK_INT(clocks_spread_us(&c), 4990 * MS);
		own = sign * 5010 * MS;
		RUN(3 * SEC, 0, 0);
		CHECK_INT(c.state, MSG_CLOCK_FAR);
		CHECK_INT(error(), 0);
	}
}

TEST(a_step_of_the_own_clock_does_not_reach_a_single_timestamp)
{
	begin(0);
	RUN(2 * SEC, 0, 0);
	own = HOUR;
	CHECK_INT(error(), 0);
	own = -HOUR;
	CHECK_INT(error(), 0);
	RUN(3 * SEC, 0, 0);
	CHECK_INT(c.state, MSG_CLOCK_FAR);
	own = 20 * MS;
	CHECK_INT(error(), own);
	RUN(3 * SEC, 0, 0);
	CHECK_INT(c.state, MSG_CLOCK_GOOD);
}

TEST(a_far_peer_changes_nothing_but_the_spread)
{
	begin(0);
	CHECK_INT(RUN(5 * SEC, HOUR, 0), 1u << MSG_CLOCK_GOOD);
	CHECK_INT(error(), 0);
	CHECK_INT(clocks_spread_us(&c), HOUR);
	CHECK(!clocks_trusts(&c, 1) && clocks_trusts(&c, 2) && !clocks_trusts(&c, 3));
}

TEST(clocks_that_step_together_are_followed_at_once_and_nobody_is_far)
{
	for (int sign = -1; sign <= 1; sign += 2) {
		begin(0);
		RUN(1500 * MS, 0, 0);
		own = sign * HOUR;
		RUN(100 * MS, own, own);
		CHECK_INT(error(), own);
		CHECK_INT(RUN(5 * SEC, own, own), 1u << MSG_CLOCK_GOOD);
	}
}

TEST(what_dead_peers_said_before_a_step_accuses_nobody)
{
	begin(0);
	RUN(2 * SEC, 0, 0, 0, 0);
	own = HOUR;
	CHECK_INT(RUN(8 * SEC, HOUR, SILENT, SILENT, SILENT), 1u << MSG_CLOCK_GOOD);
	CHECK_INT(error(), HOUR);
}

TEST(without_a_majority_the_earliest_clock_counts)
{
	begin(HOUR);
	RUN(3 * SEC, 0);
	CHECK_INT(c.state, MSG_CLOCK_NO_MAJORITY);
	CHECK_INT(error(), 0);
	RUN(SEC, 0, 2 * HOUR);
	CHECK_INT(c.state, MSG_CLOCK_NO_MAJORITY);
	CHECK_INT(error(), 0);
	RUN(SEC, 0, HOUR, 0);
	CHECK_INT(c.state, MSG_CLOCK_NO_MAJORITY);
	CHECK_INT(error(), 0);
}

TEST(a_node_that_is_cut_off_keeps_the_time_of_the_majority_for_a_while)
{
	begin(HOUR);
	RUN(3 * SEC, 0, 0);
	RUN(25 * SEC, SILENT, SILENT);
	CHECK_INT(error(), 0);
	RUN(10 * SEC, SILENT, SILENT);
	CHECK_INT(error(), HOUR);
	CHECK(c.state == MSG_CLOCK_GOOD && clocks_wants(&c, 1));
}

TEST(a_slow_answer_shows_only_what_it_proves)
{
	begin(0);
	exchange(1, 0, 20 * SEC, 0);
	exchange(2, 0, 0, 20 * SEC);
	CHECK_INT(clocks_spread_us(&c), 0);
	exchange(1, 50 * MS, MS, MS);
	CHECK_INT(clocks_spread_us(&c), 50 * MS);
	exchange(1, 50 * MS, 0, 12 * SEC);
	CHECK_INT(clocks_spread_us(&c), 50 * MS);
	exchange(1, HOUR, 0, 12 * SEC);
	CHECK_INT(clocks_spread_us(&c), HOUR - 12 * SEC);
}

TEST(overtaken_and_senseless_answers_are_ignored)
{
	begin(0);
	exchange(1, 0, MS, MS);
	clocks_told(&c, 1, 1, now - SEC, wall(HOUR), now, wall(0));
	clocks_told(&c, 1, 1, now + 1, wall(HOUR), now, wall(0));
	clocks_told(&c, 2, 2, now, UINT64_MAX, now, wall(0));
	CHECK_INT(c.n, 1);
	CHECK_INT(clocks_spread_us(&c), 0);
}

TEST(of_many_peers_those_with_the_lowest_incarnations_count)
{
	begin(0);
	for (uint32_t replica = 100; replica > 0; replica--)
		exchange(replica, replica <= CLOCKS_PEERS_MAX ? 0 : HOUR, MS, MS);
	exchange(50, HOUR, MS, MS);
	CHECK_INT(c.n, CLOCKS_PEERS_MAX);
	CHECK_INT(clocks_spread_us(&c), 0);
	CHECK(!clocks_wants(&c, 1) && !clocks_wants(&c, 50) && clocks_trusts(&c, 50));
}

TEST(the_nodes_of_a_host_have_one_vote)
{
	begin(0);
	for (uint32_t replica = 1; replica <= 20; replica++)
		clocks_told(&c, 7, replica, now, wall(HOUR), now, wall(0));
	clocks_told(&c, 8, 21, now, wall(0), now, wall(0));
	CHECK(error() == 0 && !clocks_trusts(&c, 7) && clocks_trusts(&c, 8));
}

CHECK_MAIN(X(the_nodes_of_a_host_have_one_vote) X(a_node_that_knows_no_other_clock_goes_by_its_own)
	X(a_clock_counts_until_it_is_five_seconds_from_the_majority)
	X(a_step_of_the_own_clock_does_not_reach_a_single_timestamp)
	X(a_far_peer_changes_nothing_but_the_spread)
	X(clocks_that_step_together_are_followed_at_once_and_nobody_is_far)
	X(what_dead_peers_said_before_a_step_accuses_nobody)
	X(without_a_majority_the_earliest_clock_counts)
	X(a_node_that_is_cut_off_keeps_the_time_of_the_majority_for_a_while)
	X(a_slow_answer_shows_only_what_it_proves)
	X(overtaken_and_senseless_answers_are_ignored)
	X(of_many_peers_those_with_the_lowest_incarnations_count))
