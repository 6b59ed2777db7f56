/*
 * pace: how much is to be verified now, so that everything is verified once in an interval.
 * Does not: read a clock.  Times are milliseconds since 1970.
 */
#ifndef SCRUB_PACE_H
#define SCRUB_PACE_H

#include <stdint.h>

/* A pass verifies everything once. */
struct pace {
	uint64_t interval;    /* 0: as fast as it goes */
	uint64_t began;       /* when the pass began; 0: there was none yet */
	uint64_t total, done; /* in any unit: what there is to verify, and what this pass has verified */
	bool ended;           /* the pass was completed; newer data may wait for the next one */
};

/* Call it first.  Begins a new pass if the last one is complete and the next is due, and then returns true. */
bool pace_begin(struct pace *p, uint64_t now);
/* Is something due now?  The first part of a new pass is due at once. */
bool pace_due(const struct pace *p, uint64_t now);
/* When the pass will end at its speed so far.  0: unknown. */
uint64_t pace_finish(const struct pace *p, uint64_t now);

#endif
