/*
 * history: the times to which a table can be restored, also across the recoveries of its cluster (predecessor.h).
 * Times are microseconds since 1970.  Functions that return int return 0, or an exit code after logging why.
 * Does not: contact the cluster, read the rows of snapshots or segments.
 */
#ifndef ARCHIVE_PITR_HISTORY_H
#define ARCHIVE_PITR_HISTORY_H

#include "format/archive.h"
#include "manifest/coverage.h"

/* The last period that is not lost: from the earliest restorable time to the latest.  Both are 0 if there is none. */
struct coverage_period history_window(const struct coverage *c);
/* The latest restorable time.  A gap or damage that no snapshot has followed yet ends it. */
uint64_t history_latest(const struct coverage *c);
/* The latest time up to this one at which the transactions within the table are whole, even if no leader vouches. */
uint64_t history_whole(const struct coverage *c, uint64_t time);

#define HISTORY_INEXACT_OPT(flag) \
	OPT_FLAG(0, "inexact", "accept a TIME when timestamps ran ahead of the clock; writes may be missing", flag)

/*
 * Reject a time that a range of one of these kinds excludes: log the times that are possible, and return
 * DDB_EXIT_WINDOW.  name: of the table.  Time 0 always passes.
 */
int history_check(const struct archive *a, const struct coverage *c, struct bytes name, unsigned kinds, uint64_t time);
/* Append that message, for the times between `from` and `to` that r and its neighbours exclude. */
void history_explain(struct buf *why, struct bytes name, const struct coverage_range *r, uint64_t from, uint64_t to);

/* The time of the table's last backup up to `until`; 0: there is none. */
int history_last_backup(struct archive *a, uint64_t table, uint64_t until, uint64_t *time);

/* The periods of a table and of those that it continues, oldest first.  The caller frees *out. */
int history_periods(struct archive *a, uint64_t table, struct coverage_period **out, size_t *n);

/*
 * If `time` lies before all that the archive has of the table, and the table continues one of a predecessor, replace *a
 * and *table by the view and the table that have the time.  *a must be a copy that is not closed.
 */
int history_find(struct archive *a, uint64_t *table, uint64_t time);

#endif
