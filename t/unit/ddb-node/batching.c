/* batching: which scheduling policy the node's loop has under which load. */
#include "cmd/ddb-node/batching.h"

#include <sched.h>

#include "check.h"

static void set_policy(int policy)
{
	CHECK_INT(sched_setscheduler(0, policy, &(struct sched_param){ 0 }), 0);
}

/* The policy after a period of such turns. */
static int after(struct batching *b, unsigned turns, unsigned requests_a_turn)
{
	for (unsigned i = 0; i < turns; i++) {
		for (unsigned k = 0; k < requests_a_turn; k++)
			batching_request(b);
		batching_turn_ends(b, b->since_us);
	}
	batching_turn_ends(b, b->since_us + BATCHING_PERIOD_US);
	return sched_getscheduler(0);
}

TEST(only_many_requests_of_several_clients_are_batched)
{
	struct batching b = { 0 };

	set_policy(SCHED_OTHER);
	CHECK_INT(after(&b, 10, 10), SCHED_OTHER);
	CHECK_INT(after(&b, 1000, 1), SCHED_OTHER);
	CHECK_INT(after(&b, 100, 10), SCHED_BATCH);
	CHECK_INT(after(&b, 100, 10), SCHED_BATCH);
	CHECK_INT(after(&b, 0, 0), SCHED_OTHER);
}

TEST(the_policy_of_an_operator_stays)
{
	struct batching b = { 0 };

	set_policy(SCHED_BATCH);
	CHECK_INT(after(&b, 100, 10), SCHED_BATCH);
	CHECK_INT(after(&b, 0, 0), SCHED_BATCH);
}

CHECK_MAIN(X(only_many_requests_of_several_clients_are_batched) X(the_policy_of_an_operator_stays))
