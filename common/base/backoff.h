/*
 * backoff: how long to pause before a retry, or before more costly work.  It is pure, so code that decides may include
 * it, unlike wait.h.
 */
#ifndef COMMON_BASE_BACKOFF_H
#define COMMON_BASE_BACKOFF_H

#include <stdint.h>
#include <sys/param.h>

/* Exponential backoff in any unit: first after 0 earlier retries, doubled with each retry, and at most max. */
static inline uint64_t wait_backoff(uint64_t first, uint64_t max, uint64_t retries)
{
	return retries < 64 && first <= max >> retries ? first << retries : max;
}

/*
 * A token bucket, kept as the time at which all that was spent is paid back.  A cost is a time, too: a budget of four
 * handshakes a second charges 250 ms for each.
 */
struct wait_budget { /* zeroed, it is full */
	uint64_t paid_us;
};

/* How long to wait before more may be spent; 0: not at all.  burst_us may be spent at once. */
static inline uint64_t wait_budget_delay_us(const struct wait_budget *b, uint64_t burst_us, uint64_t now_us)
{
	return b->paid_us > now_us + burst_us ? b->paid_us - now_us - burst_us : 0;
}

static inline uint64_t wait_budget_left_us(const struct wait_budget *b, uint64_t burst_us, uint64_t now_us)
{
	return burst_us - MIN(MAX(b->paid_us, now_us) - now_us, burst_us);
}

/* The debt never exceeds the burst by more than the last cost, so no wait is longer than that. */
static inline void wait_budget_spend(struct wait_budget *b, uint64_t cost_us, uint64_t burst_us, uint64_t now_us)
{
	b->paid_us = MIN(MAX(b->paid_us, now_us), now_us + burst_us) + cost_us;
}

#endif
