/* when: the ways in which people write times, and what is none. */
#include <stdlib.h>
#include <time.h>

#include "check.h"
#include "base/timestamp.h"

#define NOW 1798041600000000u                    /* 2026-12-23T16:00:00Z */
#define MINUTE 60000000u

static void zone(const char *name)
{
	setenv("TZ", name, 1);
	tzset();
}

static void is(const char *text, uint64_t wanted)
{
	uint64_t us = 0;

	if (!timestamp_parse(text, NOW, &us) || us != wanted) {
		printf("# \"%s\" is %llu, wanted %llu\n", text, (unsigned long long)us, (unsigned long long)wanted);
		check_failures++;
	}
}

TEST(dates)
{
	zone("UTC");
	is("2026-12-23T16:00:00Z", NOW);
	is("2026-12-23t16:00:00z", NOW);
	is("2026-12-23 16:00:00 UTC", NOW);
	is("2026-12-23T16:00Z", NOW);
	is("2026-12-23 16:00", NOW);
	is("2026-12-23", NOW - 960ull * MINUTE);
	is("2026-12-23Z", NOW - 960ull * MINUTE);
	is("2026-12-23T16:00:00.5Z", NOW + 500000);
	is("2026-12-23T16:00:00.000001Z", NOW + 1);
	is("2026-12-23T16:00:00.000000999Z", NOW);
	is("2026-12-23T16:00:00,250+00:00", NOW + 250000);
	is("2024-02-29T00:00:00Z", 1709164800000000u);
	is("1970-01-01T00:00:00Z", 0);
}

TEST(offsets_and_time_zones)
{
	zone("UTC");
	is("2026-12-23T17:00:00+01:00", NOW);
	is("2026-12-23 17:00:00+0100", NOW);
	is("2026-12-23 17:00:00 +0100", NOW);
	is("2026-12-23T17:00+01", NOW);
	is("2026-12-23T21:30:00+05:30", NOW);
	is("2026-12-23T08:00:00-08:00", NOW);
	zone("CET-1CEST,M3.5.0,M10.5.0/3");
	is("2026-12-23 17:00", NOW);
	is("2026-12-23T16:00:00Z", NOW);
	is("2026-07-01 02:00", 1782864000000000u);
	zone("UTC");
}

TEST(numbers)
{
	is("1798041600", NOW);
	is("1798041600.25", NOW + 250000);
	is("1798041600250", NOW + 250000);
	is("1798041600250001", NOW + 250001);
	is("@1798041600", NOW);
	is("now", NOW);
}

TEST(how_long_ago)
{
	is("10 minutes ago", NOW - 10ull * MINUTE);
	is("10 Minutes ago", NOW - 10ull * MINUTE);
	is("1 minute ago", NOW - MINUTE);
	is("10m ago", NOW - 10ull * MINUTE);
	is("10min ago", NOW - 10ull * MINUTE);
	is("90s ago", NOW - 90000000);
	is("5 secs ago", NOW - 5000000);
	is("2h ago", NOW - 120ull * MINUTE);
	is("35 days ago", NOW - 35 * 1440ull * MINUTE);
	is("1 week ago", NOW - 7 * 1440ull * MINUTE);
	is("10M ago", NOW - 10ull * MINUTE);
	is("1h 30min ago", NOW - 90ull * MINUTE);
	is("1.5 hours  ago", NOW - 90ull * MINUTE);
	is("-1h30m", NOW - 90ull * MINUTE);
	is("0s ago", NOW);
	is("999999999 weeks ago", 0);
}

TEST(nonsense)
{
	static const char *const none[] = {
		"", " ", "yesterday", "noon", "10", "10 minutes", "ago", "m ago", "10 parsecs ago", "10 minutes agony", "-10 minutes ago", "10 ago",
		"1234567890123456789012 s ago", "12345678901234567890", "1798041600.", "1798041600x", "179804160025.5", "1798041600250.5",
		"2026", "2026-12", "2026-13-01", "2026-00-01", "2026-02-30", "2026-02-29", "2026-12-32", "26-12-23", "2026-1-2", "2026-12-23T", "2026-12-23T16",
		"2026-12-23T24:00", "2026-12-23T16:60", "2026-12-23T16:00:61", "2026-12-23T16:00:00.Z", "2026-12-23T16:00:00 CET", "2026-12-23T16:00+1",
		"2026-12-23T16:00+15:00", "2026-12-23T16:00+01:60", "2026-12-23T16:00+01:00x", "2026-12-23T16:00Zx", "2026-12-23 ", "1969-12-31T23:59Z",
		" 2026-12-23", "+026-12-23", "2026-12-23T16:00+ 1:00", "1970-01-01T00:00+01:00",
	};
	uint64_t us;

	for (size_t i = 0; i < sizeof none / sizeof *none; i++)
		if (timestamp_parse(none[i], NOW, &us)) {
			printf("# \"%s\" is taken as %llu\n", none[i], (unsigned long long)us);
			check_failures++;
		}
}

TEST(what_is_printed_is_read)
{
	static const uint64_t times[] = { 0, 1, NOW, NOW + 123456, TIMESTAMP_MAX };
	struct buf b = { 0 };

	for (size_t i = 0; i < sizeof times / sizeof *times; i++) {
		buf_clear(&b);
		timestamp_print(&b, times[i]);
		buf_u8(&b, 0);
		is((char *)b.p, times[i]);
	}
	buf_clear(&b);
	timestamp_print(&b, NOW + 5);
	buf_u8(&b, 0);
	CHECK_STR((char *)b.p, "2026-12-23T16:00:00.000005Z");
	buf_clear(&b);
	timestamp_print_seconds(&b, NOW + 999999);
	buf_u8(&b, 0);
	CHECK_STR((char *)b.p, "2026-12-23T16:00:00Z");
	buf_fini(&b);
}

CHECK_MAIN(X(dates) X(offsets_and_time_zones) X(numbers) X(how_long_ago) X(nonsense) X(what_is_printed_is_read))
