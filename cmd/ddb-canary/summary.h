/*
 * summary: the results of all canaries of a home, summed for the status page: 90 days, and the last day in five-minute
 * slots.
 */
#ifndef CANARY_SUMMARY_H
#define CANARY_SUMMARY_H

#include "home/availability.h"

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

/* Reads the files of today and yesterday; at the first call of a day, those of all days. */
void summary_read(struct summary *p, const char *home, uint64_t now);
void summary_add(void *summary, const struct availability *a); /* a line that is in no file yet */

uint64_t summary_day_begin(const struct summary *p, size_t i);
uint64_t summary_slot_begin(const struct summary *p, size_t i);
double summary_percent(const struct summary_sum *s); /* of requests that got the right answer; 0 if none was sent */

#endif
