/* Covers: common/base/quantity.c */
#include "base/quantity.h"

#include "check.h"

#define REFUSED 42 /* what the result was before */
#define MIB ((uint64_t)1 << 20)
#define GIB ((uint64_t)1 << 30)
#define MINUTE ((uint64_t)60000)
#define DAY (1440 * MINUTE)

#define ALL(parse, wanted, ...) all(parse, wanted, (const char *const[]){ __VA_ARGS__, NULL })

static void all(bool (*parse)(const char *, uint64_t *), uint64_t wanted, const char *const *texts)
{
	for (; *texts != NULL; texts++) {
		uint64_t v = REFUSED;

		if (parse(*texts, &v) != (wanted != REFUSED) || v != wanted) {
			printf("# \"%s\" gives %llu\n", *texts, (unsigned long long)v);
			check_failures++;
		}
	}
}

TEST(sizes_are_binary_in_every_spelling)
{
	ALL(quantity_size, 8 * GIB, "8G", "8g", "8GB", "8gb", "8Gi", "8GiB", "8 GB", "8192M", "8.0G", "8.589934592e+09");
	ALL(quantity_size, 512 * MIB, "512m", "512Mi", "0.5G", ".5G");
	ALL(quantity_size, 1536 * MIB, "1.5G", "1G 512M", "1G512M");
	ALL(quantity_size, 4096, "4096", "4096B", "4096b", "4k", "4kB", "4096 bytes", "004K");
	ALL(quantity_size, 129000000, "129e6", "129E6");
	ALL(quantity_size, 107374182, "0.1G");
	ALL(quantity_size, GIB * GIB, "1E", "1Ei", "1024P", "1048576T");
	ALL(quantity_size, UINT64_MAX, "18446744073709551615");
	ALL(quantity_size, 0, "0", "0G", "0.0");
}

TEST(durations_add_their_terms)
{
	ALL(quantity_duration, 1500, "1500ms", "1.5s", "1.5", "1s500ms", "1500 msec", "1500000us", "1500000\u00b5s", "1500.9ms");
	ALL(quantity_duration, 5 * MINUTE, "5m", "5min", "5 minutes", "5 MIN", "300", "5m0s");
	ALL(quantity_duration, 90 * MINUTE, "1h30m", "1h 30min", "1.5h", "1h30m0s", "1 hour 30 minutes");
	ALL(quantity_duration, 14 * DAY, "14d", "2w", "2 weeks", "336H");
	ALL(quantity_duration, 1461 * DAY, "4y", "48 months");
	ALL(quantity_duration, UINT64_MAX, "18446744073709551615ms");
	ALL(quantity_duration, 0, "0", "0s", "0h0m");
}

TEST(what_has_no_meaning_or_two_is_refused)
{
	ALL(quantity_size, REFUSED, "", "K", ".", "1.", "1.G", "-1G", "+1G", " 1G", "1G ", "1 ", "1,5G", "1.5", "1.5B", "1G5", "1 2G",
	    "50%", "1Gbit", "1iB", "0x10", "1e-3", "1s");
	ALL(quantity_duration, REFUSED, "", "ms", "5M", "1h30", "1:30", "1.2.3s", "-1s", "1G", "infinity");
}

TEST(nothing_overflows_or_is_rounded_to_zero)
{
	ALL(quantity_size, REFUSED, "18446744073709551616", "16777216T", "16E", "8E 8E", "1e99", "1e100", "1e100K", "0.0001K");
	ALL(quantity_duration, REFUSED, "213503982334602d", "1e99y", "0.5ms", "999us", "0.0000000000001s");
}

TEST(only_zero_needs_no_unit)
{
	CHECK(quantity_lacks_unit("5") && quantity_lacks_unit("0.5") && quantity_lacks_unit("1e3"));
	CHECK(!quantity_lacks_unit("0") && !quantity_lacks_unit("5s") && !quantity_lacks_unit(""));
}

CHECK_MAIN(X(sizes_are_binary_in_every_spelling) X(durations_add_their_terms) X(what_has_no_meaning_or_two_is_refused)
           X(nothing_overflows_or_is_rounded_to_zero) X(only_zero_needs_no_unit))
