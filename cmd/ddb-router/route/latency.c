#include "route/latency.h"

static uint64_t move_average(uint64_t average, uint64_t sample, uint64_t weight)
{
	return (average * (LATENCY_MEMORY_MS - weight) + sample * weight) / LATENCY_MEMORY_MS;
}

void latency_ended(struct latency *l, uint64_t sent_ms, uint64_t now_ms)
{
	uint64_t weight = now_ms - l->heard_ms;

	l->outstanding -= l->outstanding > 0;
	l->owing_ms = l->heard_ms = now_ms;
	if (weight == 0)
		return;
	if (weight > LATENCY_MEMORY_MS / 2)
		weight = LATENCY_MEMORY_MS / 2;
	l->average_us = move_average(l->average_us, (now_ms - sent_ms) * 1000, weight);
	l->queue = move_average(l->queue, (uint64_t)l->outstanding * LATENCY_ONE, weight);
}

bool latency_takes_turn(struct latency *l, uint64_t best_us, uint64_t margin_us, uint64_t now_ms)
{
	uint64_t expected_us = latency_expected_us(l, now_ms), limit_us = 2 * best_us + margin_us;

	if (expected_us <= limit_us)
		return true;
	if (expected_us >= 2 * limit_us)
		return false;
	l->credit += (uint32_t)(LATENCY_ONE * (2 * limit_us - expected_us) / limit_us);
	if (l->credit < LATENCY_ONE)
		return false;
	l->credit -= LATENCY_ONE;
	return true;
}
