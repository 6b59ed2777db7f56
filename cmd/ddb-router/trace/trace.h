/*
 * trace: records the requests of a router while somebody runs `ddb trace`.
 *
 * Operations know nothing of it.  The counts of items are read from the request and from its answer, as JSON.
 * Callers test r->trace or q->traced first, so that other requests pay for no call.
 */
#ifndef ROUTER_TRACE_TRACE_H
#define ROUTER_TRACE_TRACE_H

#include "api/api_op.h"
#include "api/api_req.h"

#define TRACE_TEXT_BYTES_MAX 1024 /* of a statement, a message or a name; the rest is cut off */

/* Answer the message of a tracer, and record from now on. */
void trace_answer(struct router *r, const struct api_op_table *ops, const struct msg_trace_ask *ask, struct buf *out);
void trace_tick(struct router *r);            /* stops recording if the tracers are gone */
bool trace_wants_all(const struct router *r); /* some tracer runs without --slow */

void trace_begin(struct api_req *q, struct bytes body); /* sets q->traced; body must last as long as q */
/* Each of these four takes an inner request, too. */
void trace_table(struct api_req *q, struct bytes name); /* the request uses this table */
void trace_fault(struct api_req *q, const char *fault); /* `ddb fault` has hit it.  Also harmless if it is not traced */
void trace_inner(struct api_req *inner, const struct api_outcome *o);
void trace_units(const struct api_req *q, uint64_t half_units); /* adds to what it has consumed */
/* Record the request if it is slow enough, and free q->traced.  error: its type, unless the status is 200. */
void trace_end(struct api_req *q, int status, const char *error, struct bytes answer);
/* Record a request that is refused before it has a struct api_req.  message may be NULL. */
void trace_refusal(struct router *r, struct http_req *http, int status, const char *error, const char *message);

#endif
