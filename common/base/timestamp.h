/*
 * timestamp: parses and prints times as people write them.
 *   2026-12-23T16:00:00Z     also with a fraction, a space for the T, or an offset such as +01:00
 *   2026-12-23 16:00         less precise; also the date alone
 *   1798041600.5             seconds since 1970, also after an @; with 13 digits milliseconds, with 16 microseconds
 *   10 minutes ago, -2h      with any duration of quantity.h
 *   now
 * A time without an offset is in this machine's time zone.
 */
#ifndef COMMON_BASE_TIMESTAMP_H
#define COMMON_BASE_TIMESTAMP_H

#include <stdint.h>

#include "base/bytes.h"

#define TIMESTAMP_MAX 253402300799999999u /* the end of the year 9999 */
#define TIMESTAMP_SKEW_US 10000000u       /* the most that sound clocks differ */

/* microseconds since 1970, at most TIMESTAMP_MAX */
bool timestamp_parse(const char *text, uint64_t now_us, uint64_t *out);
void timestamp_print(struct buf *out, uint64_t us);         /* 2026-12-23T16:00:00.000000Z */
void timestamp_print_seconds(struct buf *out, uint64_t us); /* 2026-12-23T16:00:00Z */

/* Is the time further ahead of that wall clock than skew explains?  False if wall is 0, which stands for unknown. */
static inline bool timestamp_is_ahead(uint64_t time, uint64_t wall)
{
	return wall > 0 && time > wall && time - wall > TIMESTAMP_SKEW_US;
}

#endif
