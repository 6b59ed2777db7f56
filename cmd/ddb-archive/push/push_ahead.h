/*
 * push_ahead: notices that a table's timestamps are ahead of its leaders' clocks, and records the times that cannot be
 * restored.  Source: cmd/ddb-archive/pitr/DESIGN, Clocks.
 * Does not: read this host's wall clock.
 */
#ifndef ARCHIVE_PUSH_PUSH_AHEAD_H
#define ARCHIVE_PUSH_PUSH_AHEAD_H

#include "format/archive.h"
#include "manifest/coverage.h"

struct push;

struct push_ahead {                   /* zeroed at first */
	struct coverage_period range; /* that the clocks are in now; the times between its two are excluded */
	uint64_t wall, wall_at; /* the last clock that a leader has told, or 0; and when, by the monotonic clock */
	/* private */
	uint64_t steady; /* the last reading before the clocks last leapt ahead */
	uint64_t left;   /* a leap has left the range no later than at this time; 0: none has */
	uint64_t behind; /* the first clock of this pass that was behind its log; 0: none was */
	uint64_t *found; /* the groups of this pass that were ahead before push advanced them */
	size_t founds;
	struct coverage_period longer, shorter; /* ranges for the next commit; to = 0: none */
};

/* A leader's log is complete up to `time`, while its clock shows `wall`.  advanced: push has just moved that time. */
void push_ahead_told(struct push_ahead *k, uint64_t group, uint64_t time, uint64_t wall, bool advanced);

/* Call this after each pass over the partitions, also a failed one.  It stages the ranges that the pass has shown. */
void push_ahead_record(struct archive *a, struct push *p);
void push_ahead_enter(const struct push *p, struct coverage *row); /* for the edit */
/*
 * Call this after the commit.  The API offers no time before recovery was turned on, by a router's clock.  If that time
 * is still to come, this has the catalogue replace it by the table's floor.  After a failure the next push tries again.
 */
void push_ahead_settle(struct archive *a, struct push *p);

#endif
