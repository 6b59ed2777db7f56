/* common/cli/meter.c: bytes, total and time left. */
#include "cli/meter.h"

#include "check.h"

static void shows(struct meter *m, uint64_t done_mb, uint64_t total_mb, uint64_t now_s, const char *wanted)
{
	struct buf text = { 0 };

	meter_put(m, done_mb << 20, total_mb << 20, now_s * 1000, &text);
	buf_u8(&text, 0);
	CHECK_STR((const char *)text.p, wanted);
	buf_fini(&text);
}

TEST(the_time_left_follows_the_rate_since_the_job_last_began)
{
	struct meter m = { 0 };

	shows(&m, 10, 50, 100, "10M of 50M (20%)");
	shows(&m, 20, 50, 110, "20M of 50M (40%), 30s left");
	shows(&m, 30, 50, 225, "30M of 50M (60%), 2m 05s left");
	shows(&m, 10, 50, 1000, "10M of 50M (20%)");
	shows(&m, 30, 50, 4660, "30M of 50M (60%), 1h 01m left");
	shows(&m, 50, 50, 4661, "50M of 50M (100%)");
}

TEST(a_total_that_is_unknown_or_too_low_is_left_out)
{
	struct meter m = { 0 };

	shows(&m, 10, 0, 1, "10M");
	shows(&m, 20, 15, 2, "20M");
}

CHECK_MAIN(X(the_time_left_follows_the_rate_since_the_job_last_began) X(a_total_that_is_unknown_or_too_low_is_left_out))
