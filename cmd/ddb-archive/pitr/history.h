/*
 * history: the restorable times of a table across gaps, and across the recoveries of its cluster (predecessor.h).
 * Times are microseconds since 1970.  Functions that return int return 0, or an exit code after logging why.
 * Does not: contact the cluster.
 */
#ifndef ARCHIVE_PITR_HISTORY_H
#define ARCHIVE_PITR_HISTORY_H

#include "format/archive.h"

struct history_period { /* both times, and those between, are restorable */
	uint64_t from, to;
};

/* The periods before the table's floor, oldest first.  The caller frees *out. */
int history_before(struct archive *a, uint64_t table, uint64_t floor, struct history_period **out, size_t *n);

/*
 * If `time` lies before all that the archive has of the table, and the table continues one of a predecessor, replace *a
 * and *table by the view and the table that have the time.  *a must be a copy that is not closed.
 */
int history_find(struct archive *a, uint64_t *table, uint64_t time);

#endif
