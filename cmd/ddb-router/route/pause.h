/*
 * pause: calls a function once, after some time.  What waits in ddb-router for another attempt waits here.
 * Does not: cancel.  Whoever pauses is there until the call.
 */
#ifndef ROUTER_ROUTE_PAUSE_H
#define ROUTER_ROUTE_PAUSE_H

#include <uv.h>

/* then(arg) is called from the loop in ms milliseconds; 0: in its next turn. */
void pause_for(uv_loop_t *loop, uint64_t ms, void (*then)(void *arg), void *arg);

#endif
