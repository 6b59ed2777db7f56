#include "batching.h"

#include <sched.h>

void batching_request(struct batching *b)
{
	b->requests++;
	b->turns += !b->in_turn;
	b->in_turn = true;
}

/* False if somebody else has chosen the policy, or the system refuses. */
static bool change_policy(int from, int to)
{
	return sched_getscheduler(0) == from && sched_setscheduler(0, to, &(struct sched_param){ 0 }) == 0;
}

void batching_turn_ends(struct batching *b, uint64_t now_us)
{
	uint64_t passed_us = now_us - b->since_us;
	bool heavy;

	b->in_turn = false;
	if (passed_us < BATCHING_PERIOD_US)
		return;
	heavy = b->requests * BATCHING_PERIOD_US / passed_us >= BATCHING_REQUESTS_MIN &&
	        b->requests >= BATCHING_A_TURN_MIN * b->turns;
	if (b->on && !heavy)
		change_policy(SCHED_BATCH, SCHED_OTHER);
	*b = (struct batching){ .since_us = now_us, .on = heavy && (b->on || change_policy(SCHED_OTHER, SCHED_BATCH)) };
}
