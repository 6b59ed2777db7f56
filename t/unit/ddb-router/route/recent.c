/* cmd/ddb-router/route/recent.c: the last minute. */
#include "cmd/ddb-router/route/recent.h"

#include "check.h"

static struct msg_process_state at(const struct recent *r, uint64_t now_ms)
{
	struct process_state s = { 0 };

	recent_state(r, now_ms, &s);
	return s.m;
}

TEST(counts_cover_exactly_the_window)
{
	struct recent r = { .started_ms = 1000 };
	struct msg_process_state m;

	CHECK_INT(at(&r, 2999).recent_ms, 2000);
	for (unsigned s = 1; s < 206; s++)
		recent_ended(&r, s % TRAFFIC_ENDS, s * 1000);
	m = at(&r, 206000);
	CHECK(m.recent_ms == 56000 && m.recent_requests == 56);
	CHECK(m.recent_failed == 14 && m.recent_refused == 14 && m.recent_throttled == 14);
	CHECK_INT(at(&r, 260000).recent_requests, 0);
}

TEST(times_have_the_steps_of_the_histograms)
{
	static const uint64_t times[] = { 0, 15, 16, 1023, 1024, 9000000 };
	static struct metrics_hist hist;
	struct process_state s = { 0 };
	struct recent r = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(times); i++) {
		recent_took(&r, times[i], 5);
		metrics_observe(&hist, times[i]);
	}
	recent_state(&r, 5, &s);
	process_state_add_times(&s, "", &hist);
	CHECK(bytes_eq(buf_view(&s.times), buf_view(&s.recent_times)));
	buf_fini(&s.times);
	buf_fini(&s.recent_times);
}

CHECK_MAIN(X(counts_cover_exactly_the_window) X(times_have_the_steps_of_the_histograms))
