/* tally: what a canary saw, in lines and as alarms. */
#include "cmd/ddb-canary/tally.h"

#include <string.h>

#include "check.h"
#include "base/file.h"

#define DAY 1798070400u                                  /* 2026-12-24T00:00:00Z */

static struct tally t;

static void begin(void)
{
	t = (struct tally){ .zone = "paris", .allowed = 0.0001, .begin = DAY };
}

static void add_many(uint64_t from, unsigned seconds, enum tally_verdict v)
{
	for (unsigned i = 0; i < seconds; i++)
		for (enum tally_op op = 0; op < TALLY_OPS; op++)
			tally_add(&t, from + i, op, v, 1000);
}

TEST(five_minutes_become_a_line_an_operation)
{
	struct buf out = { 0 };

	begin();
	for (unsigned i = 0; i < 299; i++)
		tally_add(&t, DAY + i, TALLY_GET, TALLY_OK, 1000 + i);
	tally_add(&t, DAY + 299, TALLY_GET, TALLY_FAILED, 900000);
	tally_add(&t, DAY + 299, TALLY_PUT, TALLY_WRONG, 900000);
	CHECK(!tally_roll(&t, DAY + 299, &out));
	CHECK_INT(out.n, 0);
	CHECK(tally_roll(&t, DAY + 300, &out));
	buf_u8(&out, 0);
	CHECK_STR((char *)out.p, "2026-12-24T00:00:00Z paris put 1 0 1 0 0.000 0.000\n"
	                         "2026-12-24T00:00:00Z paris get 300 1 0 0 1.149 1.295\n");
	buf_clear(&out);
	CHECK(tally_roll(&t, UINT64_MAX, &out));
	CHECK_INT(out.n, 0);
	buf_fini(&out);
}

/* A file of the first version that wrote one. */
TEST(old_files_are_read)
{
	struct buf text = { 0 }, again = { 0 };
	struct availability a;
	struct bytes rest;

	CHECK_INT(file_read("t/golden/availability-v1.txt", &text), 0);
	for (rest = buf_view(&text); rest.n > 0;) {
		size_t n = (size_t)((const uint8_t *)memchr(rest.p, '\n', rest.n) - rest.p);

		CHECK(availability_get((struct bytes){ rest.p, n }, &a));
		CHECK_INT(a.begin, DAY);
		availability_put(&again, &a);
		rest = (struct bytes){ rest.p + n + 1, rest.n - n - 1 };
	}
	CHECK(a.sent == 299 && a.failed == 4 && a.wrong == 1 && a.refused == 2 && a.p50_us == 810 && a.p99_us == 5121);
	CHECK(bytes_eq(buf_view(&again), buf_view(&text)));
	buf_fini(&text);
	buf_fini(&again);
}

TEST(a_line_is_read_as_it_was_written)
{
	const char *const bad[] = { "", "2026-12-24T00:05:00Z paris get 300 0 0 0 0.612", "2026-12-24T00:05:00Z paris get 300 0 0 0 0.612 1.840 more",
	                            "yesterday paris get 300 0 0 0 0.612 1.840" };
	struct availability a = { .begin = DAY + 300, .zone = "paris", .op = "get", .sent = 300, .failed = 1, .wrong = 2, .refused = 3, .p50_us = 612, .p99_us = 1840 };
	struct availability b;
	struct buf out = { 0 };

	availability_put(&out, &a);
	CHECK(out.n > 0 && out.p[out.n - 1] == '\n');
	CHECK(availability_get((struct bytes){ out.p, out.n - 1 }, &b));
	CHECK_INT(b.begin, a.begin);
	CHECK_STR(b.zone, "paris");
	CHECK_STR(b.op, "get");
	CHECK(b.sent == 300 && b.failed == 1 && b.wrong == 2 && b.refused == 3 && b.p50_us == 612 && b.p99_us == 1840);
	for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
		CHECK(!availability_get(bytes_str(bad[i]), &b));
	buf_fini(&out);
}

/* Four failures are 0.2 % of five minutes, and nothing in an hour. */
TEST(an_alarm_needs_failures_in_both_windows)
{
	begin();
	add_many(DAY, 3600, TALLY_OK);
	CHECK_INT(tally_state(&t, DAY + 3599), TALLY_FINE);
	add_many(DAY + 3600, 1, TALLY_FAILED);
	CHECK_INT(tally_state(&t, DAY + 3600), TALLY_FINE);
	add_many(DAY + 3601, 5, TALLY_FAILED);
	CHECK_INT(tally_state(&t, DAY + 3605), TALLY_UNAVAILABLE);
	add_many(DAY + 3606, 300, TALLY_OK);
	CHECK_INT(tally_state(&t, DAY + 3905), TALLY_FINE);
}

TEST(one_wrong_answer_is_an_alarm_for_five_minutes)
{
	begin();
	add_many(DAY, 3600, TALLY_OK);
	tally_add(&t, DAY + 3600, TALLY_GET, TALLY_WRONG, 1000);
	CHECK_INT(tally_state(&t, DAY + 3600), TALLY_ERRONEOUS);
	CHECK_INT(tally_state(&t, DAY + 3899), TALLY_ERRONEOUS);
	CHECK_INT(tally_state(&t, DAY + 3900), TALLY_FINE);
}

TEST(refused_requests_raise_no_alarm)
{
	begin();
	add_many(DAY, 60, TALLY_REFUSED);
	CHECK_INT(tally_state(&t, DAY + 59), TALLY_FINE);
}

CHECK_MAIN(X(five_minutes_become_a_line_an_operation) X(old_files_are_read) X(a_line_is_read_as_it_was_written)
           X(an_alarm_needs_failures_in_both_windows) X(one_wrong_answer_is_an_alarm_for_five_minutes) X(refused_requests_raise_no_alarm))
