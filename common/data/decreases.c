#include "data/decreases.h"

#include <inttypes.h>
#include <time.h>

#include "data/attr.h"

#define DAY_MS 86400000u
#define HOUR_MS 3600000u

uint64_t decreases_today(struct bytes units, uint64_t now_ms)
{
	bool is_today = attr_time(units, "LastDecreaseDateTime") / DAY_MS == now_ms / DAY_MS;

	return is_today ? attr_number(units, "NumberOfDecreasesToday") : 0;
}

static void print_time(struct buf *out, uint64_t ms)
{
	time_t seconds = (time_t)(ms / 1000);
	char text[96];
	struct tm tm;

	strftime(text, sizeof text, "%A, %B %-d, %Y at %-I:%M:%S %p Coordinated Universal Time",
	         gmtime_r(&seconds, &tm));
	buf_str(out, text);
}

bool decreases_allow(uint64_t today, uint64_t last_ms, uint64_t now_ms, struct buf *why)
{
	uint64_t hour = last_ms + HOUR_MS, midnight = (now_ms / DAY_MS + 1) * DAY_MS;

	if (today < DECREASES_DAILY || now_ms >= hour)
		return true;
	buf_fmt(why,
	        "Subscriber limit exceeded: Provisioned throughput decreases are limited within a given UTC day. After "
	        "the first %d decreases, each subsequent decrease in the same UTC day can be performed at most once "
	        "every 3600 seconds. Number of decreases today: %" PRIu64 ". Last decrease at ",
	        DECREASES_DAILY, today);
	print_time(why, last_ms);
	buf_str(why, ". Next decrease can be made at ");
	print_time(why, hour < midnight ? hour : midnight);
	return false;
}
