/* cmd/ddb-router/trace/trace_ring.c: tracers that want only slow requests. */
#include "cmd/ddb-router/trace/trace_ring.h"

#include "check.h"

/* Returns the number of records. */
static size_t ask(struct trace_ring *t, uint64_t slow_us, uint64_t now_ms)
{
	struct buf list = { 0 };
	struct msg_trace_told told = trace_ring_read(t, &(struct msg_trace_ask){ 1, 0, slow_us }, now_ms, &list);
	size_t n = 0;

	for (struct bytes part; msg_list_next(&told.requests, &part);)
		n++;
	buf_fini(&list);
	return n;
}

TEST(the_lowest_wish_counts_until_its_tracer_is_gone)
{
	struct trace_ring *t = trace_ring_new(1);

	ask(t, 0, 0);
	for (uint64_t ms = 0; ms < 4 * TRACE_RING_IDLE_MS; ms += 50) {
		ask(t, 9000, ms);
		CHECK(trace_ring_wants(t, 500));
		CHECK(trace_ring_wants(t, 499) == (ms < 2 * TRACE_RING_IDLE_MS));
		ask(t, 500, ms);
	}
	trace_ring_free(t);
}

TEST(each_tracer_gets_what_is_slow_for_it)
{
	struct trace_ring *t = trace_ring_new(1);

	for (uint64_t us = 0; us < 10; us++)
		trace_ring_add(t, &(struct msg_traced){ .took = us });
	CHECK_INT(ask(t, 0, 0), 10);
	CHECK_INT(ask(t, 7, 0), 3);
	trace_ring_free(t);
}

CHECK_MAIN(X(the_lowest_wish_counts_until_its_tracer_is_gone) X(each_tracer_gets_what_is_slow_for_it))
