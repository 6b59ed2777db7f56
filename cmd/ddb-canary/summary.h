/*
 * past: what the canaries of a home have seen, summed for the status page: 90 days, and the last day by five minutes.
 */
#ifndef CANARY_PAST_H
#define CANARY_PAST_H

#include "cluster/availability.h"

#define PAST_DAYS 90
#define PAST_SLOTS (AVAILABILITY_DAY_SECONDS / AVAILABILITY_SECONDS)

struct past_sum {
	uint64_t sent, failed, wrong; /* sent: without those that were refused */
};

enum past_op { PAST_PUT, PAST_GET, PAST_OPS };

struct past_slot {
	struct past_sum sum;
	uint64_t p50_us[PAST_OPS], p99_us[PAST_OPS]; /* of the slowest zone; 0: there was no answer */
};

struct past {
	/* seconds since 1970 at which the last day and the last slot begin; 0: nothing was read */
	uint64_t today, newest;
	struct past_sum day[PAST_DAYS];
	struct past_slot slot[PAST_SLOTS];
};

/* the files of today and yesterday, and after midnight all */
void past_read(struct past *p, const char *home, uint64_t now);
void past_add(void *past, const struct availability *a); /* a line that is in no file yet */

uint64_t past_day_begin(const struct past *p, size_t i);
uint64_t past_slot_begin(const struct past *p, size_t i);
double past_percent(const struct past_sum *s); /* of requests that got the right answer; 0 if none was sent */

#endif
