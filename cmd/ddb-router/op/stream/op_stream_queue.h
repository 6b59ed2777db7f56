/*
 * op_stream_queue: admission control for readers of streams.  It bounds their memory and their concurrent requests to
 * nodes.
 *
 * A request that fetches changes needs a permit.  There are only a few, and none is granted while the budget of answers
 * has no room for batches.  Other requests wait in order of arrival, and hold no records meanwhile.  A request
 * that finds the queue full, or has waited too long, gets LimitExceededException, which the SDKs retry.
 */
#ifndef ROUTER_OP_STREAM_OP_STREAM_QUEUE_H
#define ROUTER_OP_STREAM_OP_STREAM_QUEUE_H

#include <sys/queue.h>

#include "api/api_req.h"

#define OP_STREAM_QUEUE_PERMITS_MAX 32
#define OP_STREAM_QUEUE_WAITING_MAX 1024
#define OP_STREAM_QUEUE_WAIT_MS_MAX (ROUTER_DEADLINE_MS / 2) /* from the request's arrival on */

struct op_stream_queue;

struct op_stream_queue_permit { /* part of the request's own state; all zeros at first */
	STAILQ_ENTRY(op_stream_queue_permit) next;
	struct api_req *q;
	void (*run)(struct api_req *q);
	bool granted;
};

/* budget must be valid while the router has requests. */
struct op_stream_queue *op_stream_queue_new(uv_loop_t *loop, const struct http_budget *budget);
void op_stream_queue_free(struct op_stream_queue *s); /* NULL is harmless */

/* Calls run(q), now or later, or refuses q.  A router without a queue lets everybody in. */
void op_stream_queue_enter(struct op_stream_queue_permit *t, struct api_req *q, void (*run)(struct api_req *q));
/* Call this when the request ends, whether it got the permit or not. */
void op_stream_queue_leave(struct op_stream_queue_permit *t);

#endif
