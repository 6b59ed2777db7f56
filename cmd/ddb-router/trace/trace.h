/*
 * trace: records the requests of a router while somebody runs `ddb trace`.
 *
 * Operations know nothing of it.  The figures of a record are read from the request and from its answer, as JSON.
 * A traced request computes its consumed capacity in any case (api_wants_capacity), and trace_end takes that out of
 * the answer again if the client has not asked for it.
 * Callers test r->trace or q->traced first, so that other requests pay for no call.
 */
#ifndef ROUTER_TRACE_TRACE_H
#define ROUTER_TRACE_TRACE_H

#include "api/api_req.h"

#define TRACE_TEXT_BYTES_MAX 1024 /* of a statement, a message or a name; the rest is cut off */

/* Answer the message of a tracer, and record from now on. */
void trace_answer(struct router *r, const struct msg_trace_ask *ask, struct buf *out);
void trace_tick(struct router *r); /* stops recording if the tracers are gone */

void trace_begin(struct api_req *q, struct bytes body); /* sets q->traced; body must last as long as q */
/* Each of these three takes an inner request, too. */
void trace_table(struct api_req *q, struct bytes name); /* the request uses this table */
void trace_fault(struct api_req *q, const char *fault); /* `ddb fault` has hit it.  Also harmless if it is not traced */
void trace_inner(struct api_req *inner, const struct api_outcome *o);
/*
 * Record the request, and free q->traced.  Returns the body to send, which may lie in api_scratch.
 *   error  its type, unless the status is 200
 */
struct bytes trace_end(struct api_req *q, int status, const char *error, struct bytes answer);
/* Record a request that is refused before it has a struct api_req.  message may be NULL. */
void trace_refusal(struct router *r, struct http_req *http, int status, const char *error, const char *message);

#endif
