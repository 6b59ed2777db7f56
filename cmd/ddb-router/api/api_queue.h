/*
 * api_queue: keeps the router's turns short while tables compete, and lets the tables take turns.
 * Source: cmd/ddb-router/api/DESIGN, Fair queueing.
 * Queued requests count as in progress, so --inflight bounds the queue.  Large bodies that wait to be parsed count in
 * the HTTP server's budget.
 * Does not: refuse a request, read a clock.
 */
#ifndef ROUTER_API_API_QUEUE_H
#define ROUTER_API_API_QUEUE_H

#include "api/api_req.h"

#define API_QUEUE_TURN_REQUESTS 32                /* that a turn begins while tables compete */
#define API_QUEUE_REQUEST_BYTES ((size_t)2 << 10) /* of a body, which count as one request more */
#define API_QUEUE_LARGE_BYTES ((size_t)16 << 10)  /* a body beyond this is large */
#define API_QUEUE_TURN_BYTES ((size_t)64 << 10)   /* of large bodies, after which a turn parses no other */

struct api_queue;

struct api_queue *api_queue_open(uv_loop_t *loop);
void api_queue_close(struct api_queue *w); /* drops what waits; the loop must run once more to free the memory */
/* Call handle, which checks and parses the request, now or in a later turn.  w = NULL: now. */
void api_queue_parse(struct api_queue *w, struct http_req *http, void (*handle)(struct http_req *http, void *arg),
                     void *arg);
/* Call next_stage for a parsed request, now or in a later turn.  w = NULL: now. */
void api_queue_run(struct api_queue *w, struct api_req *q, void (*next_stage)(struct api_req *q));
void api_queue_end_turn(struct api_queue *w); /* when a turn has read its input: runs what it has room for */

#endif
