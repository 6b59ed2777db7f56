/*
 * push_ahead: notices that a table's timestamps are ahead of its leaders' clocks, and records the times that cannot be
 * restored.  Source: cmd/ddb-archive/pitr/DESIGN, Clocks.
 * Does not: read this host's wall clock.
 */
#ifndef ARCHIVE_PUSH_PUSH_AHEAD_H
#define ARCHIVE_PUSH_PUSH_AHEAD_H

#include "data/table.h"
#include "format/ahead_range.h"

struct push_ahead {               /* zeroed at first */
	struct ahead_range range; /* that the clocks are in now */
	uint64_t wall, wall_at;   /* the last clock that a leader has told, or 0; and when, by the monotonic clock */
	/* private */
	uint64_t steady; /* the last reading before the clocks last leapt ahead */
	uint64_t left;   /* a leap has left the range no later than at this time; 0: none has */
	uint64_t behind; /* the first clock of this pass that was behind its log; 0: none was */
	uint64_t *found; /* the groups of this pass that were ahead before push advanced them */
	size_t founds;
};

/* A leader's log is complete up to `time`, while its clock shows `wall`.  advanced: push has just moved that time. */
void push_ahead_told(struct push_ahead *k, uint64_t group, uint64_t time, uint64_t wall, bool advanced);

struct push_ahead_pass {
	uint64_t table, floor;
	uint64_t announced; /* the table's restorable time before the pass */
	uint64_t newest;    /* the time of its latest entry */
	struct bytes definition;
};

/*
 * Call this after each pass over the partitions, also a failed one, and before a restorable time is published.  Returns
 * 0, or an exit code after logging why.
 */
int push_ahead_record(struct archive *a, struct push_ahead *k, const struct push_ahead_pass *pass);

/*
 * The API offers no time before recovery was turned on, by a router's clock.  If that time is still to come, have the
 * catalogue replace it by the table's floor.  After a failure the next push tries again.
 */
void push_ahead_correct_since(struct archive *a, const struct push_ahead *k, const struct table *t, uint64_t floor);

#endif
