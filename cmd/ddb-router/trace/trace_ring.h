/*
 * trace_ring: the newest records of a router's requests, for all who run `ddb trace`.  Each tracer keeps its own
 * position, and reading removes nothing.  When the ring is full, a new record displaces the oldest.
 * Does not: do I/O, read a clock.
 */
#ifndef ROUTER_TRACE_TRACE_RING_H
#define ROUTER_TRACE_TRACE_RING_H

#include "proto/msg.h"

#define TRACE_RING_RECORDS_MAX 16384
#define TRACE_RING_BYTES_MAX ((size_t)8 << 20)
#define TRACE_RING_PAGE_BYTES_MAX ((size_t)512 << 10) /* of an answer; the record that reaches it is the last */
#define TRACE_RING_IDLE_MS 5000                       /* after so long without a question, the tracers are gone */

struct trace_ring;

struct trace_ring *trace_ring_new(uint64_t session); /* not 0, and not that of an earlier ring */
void trace_ring_free(struct trace_ring *t);

/* Is a request slow enough for some tracer?  A wish lasts for once to twice TRACE_RING_IDLE_MS. */
bool trace_ring_wants(const struct trace_ring *t, uint64_t took_us);
void trace_ring_add(struct trace_ring *t, const struct msg_traced *m);
/* Answer a tracer.  The result's requests are appended to list, and point into it. */
struct msg_trace_told trace_ring_read(struct trace_ring *t, const struct msg_trace_ask *ask, uint64_t now_ms,
                                      struct buf *list);
bool trace_ring_is_idle(const struct trace_ring *t, uint64_t now_ms);

#endif
