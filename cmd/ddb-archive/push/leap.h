/*
 * leap: notices that the leaders' clocks were set back by mistake, and then corrected.  The writes in between have
 * timestamps that are too early, so a restore would have writes from after its time.
 * A leap counts as a correction if it undoes the one before.  Times are microseconds.
 * Does not: read a clock, do I/O.
 */
#ifndef ARCHIVE_PUSH_LEAP_H
#define ARCHIVE_PUSH_LEAP_H

#include "manifest/coverage.h"

struct leap {                         /* zeroed at first */
	uint64_t offset, at;          /* the last reading less the monotonic time, and that time */
	uint64_t undone;              /* the offset before the last leap; 0: that was a correction */
	uint64_t taken;               /* the offset at which leap_take_forward has last returned a leap */
	uint64_t from;                /* no timestamp since that leap is so early */
	uint64_t newest;              /* of the table's entries, as the caller has last set it */
	struct coverage_period wrong; /* to be refused if the table was written then; the caller clears it */
};

/* A leader's clock has shown `wall` between these two monotonic times. */
void leap_note(struct leap *l, uint64_t wall, uint64_t asked, uint64_t answered);
/* The size of a leap forward that undoes no known one, once; otherwise 0.  The clocks may have been behind. */
uint64_t leap_take_forward(struct leap *l);

#endif
