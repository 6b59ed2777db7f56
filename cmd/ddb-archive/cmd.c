#include "cmd.h"

#include "base/timestamp.h"

uint64_t cmd_time(const struct opt_usage *usage, const char *option, const char *text, uint64_t now)
{
	uint64_t time = 0;

	if (!timestamp_parse(text, now, &time))
		opt_fail(usage, "%s %s: write 2026-12-23T16:00:00Z, seconds since 1970, or \"10 minutes ago\"", option,
		         text);
	return time;
}
