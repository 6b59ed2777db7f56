/*
 * availability: the files in which canaries record their results (ddb-canary(8), FILES).
 * HOME/availability/2026-12-23 has a line for each five minutes, zone and operation:
 *
 * 	2026-12-23T16:05:00Z zone-a get 300 0 0 0 0.612 1.840
 *
 * The columns are the start of the five minutes; zone; operation; requests sent, failed, answered wrongly, and refused;
 * p50 and p99 in milliseconds.  A request that the canary could not send is in no column.  So with fewer than one
 * request a second, the availability of some of that time is unknown.
 */
#ifndef COMMON_HOME_AVAILABILITY_H
#define COMMON_HOME_AVAILABILITY_H

#include <stdint.h>

#include "base/bytes.h"

#define AVAILABILITY_SECONDS 300
#define AVAILABILITY_DAY_SECONDS 86400
#define AVAILABILITY_DATE_BYTES sizeof "2026-12-23"
#define AVAILABILITY_NAME_BYTES 64

struct availability {
	uint64_t begin; /* seconds since 1970 */
	char zone[AVAILABILITY_NAME_BYTES], op[AVAILABILITY_NAME_BYTES];
	uint64_t sent, failed, wrong, refused;
	uint64_t p50_us, p99_us;
};

void availability_put(struct buf *out, const struct availability *a);
bool availability_get(struct bytes line, struct availability *out); /* line: without its end */

void availability_date(uint64_t seconds, char out[AVAILABILITY_DATE_BYTES]); /* the day's name, in UTC */

/* Append lines of one day to its file, as one write.  0, or -1 after logging why. */
int availability_note(const char *home, uint64_t day, struct bytes lines);
/*
 * Call each for every line of a day.  Lines that cannot be read are skipped.  0, also if there is no file, or -1 after
 * logging why.
 */
int availability_read(const char *home, uint64_t day, void (*each)(void *arg, const struct availability *a), void *arg);
/* Remove the files of days that are more than `days` before `now`. */
void availability_forget(const char *home, uint64_t now, unsigned days);

#endif
