/*
 * tally: what a canary saw: for the file of availability by five minutes, and for alarms by seconds of the last hour.
 * An alarm rises if, in the last five minutes and in the last hour, so many requests failed that the month's share of
 * failures would be used up in two days (a burn rate of 14.4).  A wrong answer is an alarm at once, and until five
 * minutes have passed without another.
 * Does not: read clocks, write files, lock.
 */
#ifndef CANARY_TALLY_H
#define CANARY_TALLY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "cluster/availability.h"

enum tally_op { TALLY_PUT, TALLY_GET, TALLY_CONDITION, TALLY_EVENTUAL, TALLY_QUERY, TALLY_TRANSACT, TALLY_OPS };
enum tally_verdict { TALLY_OK, TALLY_FAILED, TALLY_WRONG, TALLY_REFUSED, TALLY_VERDICTS };
enum tally_state { TALLY_FINE, TALLY_UNAVAILABLE, TALLY_ERRONEOUS };

#define TALLY_HOUR_SECONDS 3600

struct tally_cell {
	uint64_t n[TALLY_VERDICTS];
	uint32_t us[AVAILABILITY_SECONDS]; /* of the answers */
	unsigned answers;
};

struct tally_second {
	uint64_t at;
	unsigned sent, failed, wrong;
};

struct tally {
	const char *zone;
	double allowed; /* share of requests that may fail */
	uint64_t begin; /* of the five minutes in `cell`, seconds since 1970 */
	struct tally_cell cell[TALLY_OPS];
	struct tally_second second[TALLY_HOUR_SECONDS];
	uint64_t total[TALLY_OPS][TALLY_VERDICTS];
	uint64_t succeeded_at; /* seconds since 1970; 0: never */
};

extern const char *const tally_names[TALLY_OPS];

/*
 * Five minutes are over: append their lines to out, and begin the next.  Call it before each tally_add, and at the end
 * with UINT64_MAX.
 */
bool tally_roll(struct tally *t, uint64_t now, struct buf *out);
void tally_add(struct tally *t, uint64_t now, enum tally_op op, enum tally_verdict v, uint64_t us);
/* The lines of the five minutes that are under way, as they are so far. */
void tally_each(struct tally *t, void (*each)(void *arg, const struct availability *a), void *arg);

struct tally_sum {
	uint64_t sent, failed, wrong;
};

struct tally_sum tally_last(const struct tally *t, uint64_t now, unsigned seconds);
enum tally_state tally_state(const struct tally *t, uint64_t now);

#endif
