/*
 * tally: counts a canary's results: per five minutes for the availability file, and per second of the last hour for
 * alarms.  The state is UNAVAILABLE if the burn rate exceeds 14.4 over the last five minutes and over the last hour.
 * At that rate a month's error budget lasts two days.  A wrong answer makes the state ERRONEOUS at once, and until five
 * minutes have passed without another.
 * Does not: read clocks, write files, lock.
 */
#ifndef CANARY_TALLY_H
#define CANARY_TALLY_H

#include <stdint.h>

#include "base/bytes.h"
#include "home/availability.h"

enum tally_op { TALLY_PUT, TALLY_GET, TALLY_CONDITION, TALLY_EVENTUAL, TALLY_QUERY, TALLY_TRANSACT, TALLY_OPS };
enum tally_verdict { TALLY_OK, TALLY_FAILED, TALLY_WRONG, TALLY_REFUSED, TALLY_VERDICTS };
enum tally_state { TALLY_FINE, TALLY_UNAVAILABLE, TALLY_ERRONEOUS };

#define TALLY_HOUR_SECONDS 3600

struct tally_cell {
	uint64_t n[TALLY_VERDICTS];
	uint32_t us[AVAILABILITY_SECONDS]; /* latencies of the right answers */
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
 * If the five minutes are over, appends their lines to out, begins the next five, and returns true.  Call it often, and
 * at the end with UINT64_MAX.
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
