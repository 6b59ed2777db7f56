/*
 * pause: calls a function once, after a delay.  The router's retries and polls wait here.
 * The argument must stay valid until the call.
 */
#ifndef ROUTER_ROUTE_PAUSE_H
#define ROUTER_ROUTE_PAUSE_H

#include <uv.h>

#define PAUSE_CROWD 256 /* so many retries that wait at once are a crowd */
#define PAUSE_STRETCHED_MS_MAX 1000

struct pause;

/* then(arg) is called from the loop in ms milliseconds; 0: in its next turn.  The result is valid until then. */
struct pause *pause_for(uv_loop_t *loop, uint64_t ms, void (*then)(void *arg), void *arg);
void pause_cancel(struct pause *p);
/* A backoff grows with the number of retries that wait, so that their total rate hardly does. */
uint64_t pause_stretch(uint64_t backoff_ms, unsigned retrying);

#endif
