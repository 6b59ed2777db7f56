/*
 * pause: calls a function once, after a delay.  The router's retries and polls wait here.
 * The argument must stay valid until the call.
 */
#ifndef ROUTER_ROUTE_PAUSE_H
#define ROUTER_ROUTE_PAUSE_H

#include <uv.h>

struct pause;

/* then(arg) is called from the loop in ms milliseconds; 0: in its next turn.  The result is valid until then. */
struct pause *pause_for(uv_loop_t *loop, uint64_t ms, void (*then)(void *arg), void *arg);
void pause_cancel(struct pause *p);

#endif
