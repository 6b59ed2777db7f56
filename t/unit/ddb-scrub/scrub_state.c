/* cmd/ddb-scrub/state.c and pace.c: what was verified, and how much is due. */
#include <stdlib.h>
#include <string.h>

#include "check.h"
#include "cmd/ddb-scrub/pace.h"
#include "cmd/ddb-scrub/state.h"

#define DAY 86400u

static struct state_part range(uint64_t table, const char *low, const char *high, uint64_t time)
{
	return (struct state_part){ .table = table, .low = bytes_str(low), .high = bytes_str(high), .time = time, .bytes = 100 };
}

static uint64_t time_of(const struct state *s, uint64_t table, const char *low, const char *high)
{
	struct state_part p = range(table, low, high, 0);

	return state_time(s, &p, NULL);
}

static void note(struct state *s, struct state_part p)
{
	state_note(s, &p);
}

TEST(a_split_partition_stays_verified)
{
	struct state s = { .began = 0 };

	note(&s, range(5, "", "", 10));
	CHECK_INT(time_of(&s, 5, "", ""), 10);
	CHECK_INT(time_of(&s, 5, "", "k"), 10);
	CHECK_INT(time_of(&s, 5, "k", ""), 10);
	CHECK_INT(time_of(&s, 6, "", ""), 0);
	note(&s, range(5, "k", "", 20));
	CHECK_INT(time_of(&s, 5, "k", ""), 20);
	CHECK_INT(time_of(&s, 5, "", "k"), 10);
	CHECK_INT(time_of(&s, 5, "", ""), 10);           /* the oldest of what it consists of */
	CHECK_INT(time_of(&s, 5, "a", "z"), 10);
	note(&s, range(5, "c", "e", 30));
	CHECK_INT(s.parts, 4);
	CHECK_INT(time_of(&s, 5, "c", "e"), 30);
	CHECK_INT(time_of(&s, 5, "c", "f"), 10);
	note(&s, range(5, "", "", 40));
	CHECK_INT(s.parts, 1);
	state_fini(&s);
}

TEST(a_range_with_a_gap_is_not_verified)
{
	struct state s = { .began = 0 };

	note(&s, range(5, "a", "c", 10));
	note(&s, range(5, "d", "", 10));
	CHECK_INT(time_of(&s, 5, "a", ""), 0);
	CHECK_INT(time_of(&s, 5, "", "b"), 0);
	CHECK_INT(time_of(&s, 5, "b", "c"), 10);
	note(&s, range(5, "c", "d", 5));
	CHECK_INT(time_of(&s, 5, "a", ""), 5);
	state_fini(&s);
}

TEST(state_survives_as_text)
{
	struct state s = { .began = 3, .ended = 2 }, again;
	struct buf a = { 0 }, b = { 0 };
	struct state_part all[] = { { .node = (char *)"b" }, range(7, "", "", 0) };

	note(&s, range(7, "m", "", 11));
	note(&s, range(5, "", "x", 12));
	note(&s, (struct state_part){ .node = (char *)"b", .time = 13, .bytes = 1 });
	note(&s, (struct state_part){ .node = (char *)"a", .time = 14, .bytes = 1 });
	state_print(&s, &a);
	CHECK(state_parse(&again, buf_view(&a)));
	state_print(&again, &b);
	CHECK(a.n > 60 && bytes_eq(buf_view(&a), buf_view(&b)));
	CHECK_INT(time_of(&again, 7, "m", ""), 11);
	state_sort(all, 2);
	state_keep(&again, all, 2);                      /* table 5 and node a are gone */
	CHECK_INT(again.parts, 2);
	state_fini(&again);
	CHECK(!state_parse(&again, BYTES_LIT("began 1\nrange 5 zz - 1 1\n")) && again.parts == 0);
	CHECK(!state_parse(&again, BYTES_LIT("what is this\n")));
	CHECK(state_parse(&again, BYTES_NONE));
	state_fini(&s);
	buf_fini(&a);
	buf_fini(&b);
}

TEST(without_an_interval_all_is_due)
{
	struct pace p = { .total = 100 };

	CHECK(pace_begin(&p, 1000) && p.began == 1000);
	CHECK(pace_due(&p, 1000));
	p.done = 99;
	CHECK(pace_due(&p, 1000));
	CHECK(!pace_begin(&p, 2000));                    /* an interrupted pass goes on */
	p.done = 100;
	CHECK(!pace_due(&p, 1000));
	CHECK(pace_begin(&p, 3000) && p.began == 3000 && p.done == 0);
	p.ended = true;
	CHECK(pace_begin(&p, 4000));                     /* whatever has come since */
}

TEST(an_interval_spreads_the_work)
{
	struct pace p = { .interval = 7 * DAY, .total = 168 };
	uint64_t began = 1000000, runs = 0;

	CHECK(pace_begin(&p, began));
	for (uint64_t now = began; now < began + 7 * DAY; now += 3600)        /* as cron does */
		for (; pace_due(&p, now); p.done++)
			runs++;
	CHECK(runs >= 167);
	CHECK(!pace_begin(&p, began + 7 * DAY - 1));
	p.done = 168;
	CHECK(pace_begin(&p, began + 7 * DAY + 100) && p.began == began + 7 * DAY);
}

TEST(after_a_pause_the_rest_is_due_at_once)
{
	struct pace p = { .interval = 10, .began = 100, .total = 10, .done = 2 };

	CHECK(!pace_due(&p, 102));
	CHECK(pace_due(&p, 103));
	p.done = 9;
	CHECK(pace_due(&p, 500));
	p.done = 10;
	CHECK(pace_begin(&p, 500) && p.began == 500);
}

TEST(the_end_is_foreseen)
{
	struct pace p = { .interval = 100, .began = 1000, .total = 100, .done = 50 };

	CHECK_INT(pace_finish(&p, 1050), 1100);
	CHECK_INT(pace_finish(&p, 1100), 1200);          /* half of it took all the time */
	p.done = 0;
	CHECK_INT(pace_finish(&p, 1100), 0);
	p.interval = 0;
	p.done = 10;
	CHECK_INT(pace_finish(&p, 1010), 1100);
}

CHECK_MAIN(X(a_split_partition_stays_verified) X(a_range_with_a_gap_is_not_verified) X(state_survives_as_text)
	X(without_an_interval_all_is_due) X(an_interval_spreads_the_work) X(after_a_pause_the_rest_is_due_at_once) X(the_end_is_foreseen))
