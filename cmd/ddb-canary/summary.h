/*
 * past: what the canaries of a home have seen, summed for the status page: 90 days, and the last day by five minutes.
 */
#ifndef CANARY_SUMMARY_H
#define CANARY_SUMMARY_H

#include "cluster/availability.h"

#define SUMMARY_DAYS 90
#define SUMMARY_SLOTS (AVAILABILITY_DAY_SECONDS / AVAILABILITY_SECONDS)

struct summary_sum {
	uint64_t sent, failed, wrong; /* sent: without those that were refused */
};

enum summary_op { SUMMARY_PUT, SUMMARY_GET, SUMMARY_OPS };

struct summary_slot {
	struct summary_sum sum;
	uint64_t p50_us[SUMMARY_OPS], p99_us[SUMMARY_OPS]; /* of the slowest zone; 0: there was no answer */
};

struct summary {
	/* seconds since 1970 at which the last day and the last slot begin; 0: nothing was read */
	uint64_t today, newest;
	struct summary_sum day[SUMMARY_DAYS];
	struct summary_slot slot[SUMMARY_SLOTS];
};

/* the files of today and yesterday, and after midnight all */
void summary_read(struct summary *p, const char *home, uint64_t now);
void summary_add(void *summary, const struct availability *a); /* a line that is in no file yet */

uint64_t summary_day_begin(const struct summary *p, size_t i);
uint64_t summary_slot_begin(const struct summary *p, size_t i);
double summary_percent(const struct summary_sum *s); /* of requests that got the right answer; 0 if none was sent */

#endif
