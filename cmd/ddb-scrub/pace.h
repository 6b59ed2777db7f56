/*
 * pace: how much is to be verified now, so that everything is verified once in an interval.
 * Does not: read a clock.  Times are milliseconds since 1970.
 */
#ifndef SCRUB_PACE_H
#define SCRUB_PACE_H

#include <stdbool.h>
#include <stdint.h>

/* A pass verifies everything once. */
struct pace {
	uint64_t interval;    /* 0: as fast as it goes */
	uint64_t began;       /* the pass; 0: there was none yet */
	uint64_t total, done; /* what there is to verify, in any unit, and how much of it this pass has */
	bool ended;           /* the pass had verified everything; what has come since then may be left */
};

/*
 * Call it first: if the pass is over, and the next one is due, that one begins.  True: it did, and nothing is done yet.
 */
bool pace_begin(struct pace *p, uint64_t now);
/* Is something due now?  Of a new pass a little is due at once. */
bool pace_due(const struct pace *p, uint64_t now);
/* When the pass will have ended, if it goes on as until now.  0: nobody can say. */
uint64_t pace_finish(const struct pace *p, uint64_t now);

#endif
