/*
 * net_loss: decides whether a link loses packets, from the counts of each second.
 * Every link loses a packet now and then, and a hiccup loses several at once.  So a link is lossy only if it loses
 * many, at different times, and a good share of all.  Old seconds count less and less.
 * Does not: do I/O, read a clock.
 */
#ifndef COMMON_NET_NET_LOSS_H
#define COMMON_NET_NET_LOSS_H

#include <stdint.h>

#define NET_LOSS_QUIET_S 10 /* after so long without a loss, all are forgotten */

struct net_loss {          /* zeroed, it has seen no loss */
	double sent, lost; /* packets since the first loss */
	unsigned losing_s; /* seconds with a loss */
	unsigned quiet_s;  /* since the last of them */
};

void net_loss_second(struct net_loss *l, uint32_t sent, uint32_t lost);
bool net_loss_is_suspected(const struct net_loss *l); /* it has lost something, so more packets would tell more */
double net_loss_ratio(const struct net_loss *l);      /* 0 unless the link is lossy */

#endif
