/* unmeasured: tells autoadmin that this router reports no usage to ddb-gac, so that no busy table is scaled down. */
#ifndef ROUTER_THROTTLE_UNMEASURED_H
#define ROUTER_THROTTLE_UNMEASURED_H

#include <uv.h>

#include "net/net.h"

struct unmeasured { /* zeroed: it is not started */
	struct net_peer *autoadmin;
	uv_timer_t timer;
};

void unmeasured_start(struct unmeasured *u, uv_loop_t *loop, struct net_peer *autoadmin);
void unmeasured_stop(struct unmeasured *u); /* before the loop ends; harmless if it is not started */

#endif
