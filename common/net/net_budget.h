/*
 * net_budget: a token bucket, kept as the time at which all that was spent is paid back.  A cost is a time, too: a
 * budget of four handshakes a second charges 250 ms for each.
 * Does not: do I/O, read a clock.
 */
#ifndef COMMON_NET_NET_BUDGET_H
#define COMMON_NET_NET_BUDGET_H

#include <stdint.h>
#include <sys/param.h>

struct net_budget { /* zeroed, it is full */
	uint64_t paid_us;
};

/* How long to wait before more may be spent; 0: not at all.  burst_us may be spent at once. */
static inline uint64_t net_budget_wait_us(const struct net_budget *b, uint64_t burst_us, uint64_t now_us)
{
	return b->paid_us > now_us + burst_us ? b->paid_us - now_us - burst_us : 0;
}

/* The debt never exceeds the burst by more than the last cost, so no wait is longer than that. */
static inline void net_budget_spend(struct net_budget *b, uint64_t cost_us, uint64_t burst_us, uint64_t now_us)
{
	b->paid_us = MIN(MAX(b->paid_us, now_us), now_us + burst_us) + cost_us;
}

#endif
