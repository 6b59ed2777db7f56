/*
 * net_timer: a cheap timer on net's timing wheel, for timeouts that are set for every request and hardly ever fire.  It
 * costs less than a libuv timer, and fires up to NET_WHEEL_STEP_MS late.
 */
#ifndef COMMON_NET_NET_TIMER_H
#define COMMON_NET_NET_TIMER_H

#include "net/net_wheel.h"

struct net;

void net_set_timer(struct net *n, struct net_timer *t, uint64_t at_ms, void (*fire)(struct net_timer *t));
void net_unset_timer(struct net *n, struct net_timer *t); /* harmless if it is not set */

#endif
