#include "route/recent.h"

#define STEP_MIN 4

static struct recent_period *period_of(struct recent *r, uint64_t now_ms)
{
	uint64_t number = now_ms / RECENT_PERIOD_MS;
	struct recent_period *p = &r->period[number % RECENT_PERIODS];

	if (p->number != number)
		*p = (struct recent_period){ .number = number };
	return p;
}

void recent_ended(struct recent *r, enum traffic_end end, uint64_t now_ms)
{
	period_of(r, now_ms)->ended[end]++;
}

void recent_took(struct recent *r, uint64_t us, uint64_t now_ms)
{
	int step = us >> STEP_MIN == 0 ? STEP_MIN : 64 - __builtin_clzll(us);

	period_of(r, now_ms)->step[step < RECENT_STEPS ? step : RECENT_STEPS - 1]++;
}

void recent_state(const struct recent *r, uint64_t now_ms, struct process_state *state)
{
	uint64_t window_ms = (RECENT_PERIODS - 1) * RECENT_PERIOD_MS + now_ms % RECENT_PERIOD_MS;
	uint64_t age_ms = now_ms - r->started_ms + 1, count[RECENT_STEPS] = { 0 };

	state->m.recent_ms = (uint32_t)(age_ms < window_ms ? age_ms : window_ms);
	for (const struct recent_period *p = r->period; p < r->period + RECENT_PERIODS; p++) {
		if (p->number + RECENT_PERIODS <= now_ms / RECENT_PERIOD_MS)
			continue;
		for (size_t end = 0; end < TRAFFIC_ENDS; end++)
			state->m.recent_requests += p->ended[end];
		state->m.recent_refused += p->ended[TRAFFIC_4XX];
		state->m.recent_throttled += p->ended[TRAFFIC_THROTTLED];
		state->m.recent_failed += p->ended[TRAFFIC_5XX];
		for (size_t step = 0; step < RECENT_STEPS; step++)
			count[step] += p->step[step];
	}
	for (struct msg_process_times m = { .step = STEP_MIN }; m.step < RECENT_STEPS; m.step++) {
		m.count = count[m.step];
		if (m.count > 0)
			MSG_LIST_PUT(&state->recent_times, process_times, &m, MSG_VERSION);
	}
}
