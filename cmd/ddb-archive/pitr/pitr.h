/*
 * pitr: point-in-time recovery: reads the items of a table as of a given time from its archive.
 * Times are microseconds since 1970.  Functions that return int return 0, or an exit code after logging why.
 * Does not: contact the cluster.
 */
#ifndef ARCHIVE_PITR_PITR_H
#define ARCHIVE_PITR_PITR_H

#include "data/table.h"
#include "format/archive.h"
#include "manifest/coverage.h"
#include "pitr/last_version.h"

struct pitr {
	struct table table;       /* from the archived definition */
	uint64_t *group;          /* its partitions */
	struct bytes *low, *high; /* their key ranges */
	size_t groups;
	struct coverage coverage;
	uint64_t restorable_time; /* the latest; the caller may change it */
	bool alone;               /* set by the caller: give items as the partition had them, even in mid-transaction */
	struct pitr_shared *shared; /* private */
};

bool pitr_init(struct pitr *p, struct bytes head); /* from the row of a definition; false: it is malformed */
/*
 * Find a table by name; if the name was reused, the newest table.  Returns DDB_EXIT_NEGATIVE, without logging, if the
 * archive has none.
 */
int pitr_find(struct archive *a, const char *name, struct pitr *out);
int pitr_table(struct archive *a, uint64_t table, struct pitr *out); /* the same by id */
/*
 * Switch p to an earlier version of the definition.  A job that resumes partition by partition needs that, because
 * partitions may have split since it began.
 */
int pitr_version(struct archive *a, uint64_t version, struct pitr *p); /* version 0: no change */
void pitr_fini(struct pitr *p);

/*
 * Call each once for every item of partition p->group[group] as of `time`, in no order.  A transaction is included
 * completely or not at all.  each returns 0, or an exit code that ends the loop.  Returns DDB_EXIT_WINDOW if the
 * archive lacks rows for that time.  It is the caller who knows that the archive is complete up to then (history.h).
 * each runs on any thread, but on one at a time, and must not use a->repo.  Threads may read partitions of p at once.
 */
int pitr_items(struct archive *a, const struct pitr *p, size_t group, uint64_t time,
               int (*each)(void *arg, struct bytes item), void *arg);
/* One pass over the table: workers_run for the partitions of p, with as many at once as memory allows. */
int pitr_each_partition(struct archive *a, const struct pitr *p,
                        int (*each)(struct archive *own, size_t group, void *arg), void *arg);
/*
 * For each key of a partition that was written after `from` and up to `until`, set the time of its last write in out.
 * Other keys may be set too.  Returns DDB_EXIT_WINDOW if the archive has a gap in that range.
 */
int pitr_changed(struct archive *a, const struct pitr *p, size_t group, uint64_t from, uint64_t until,
                 struct last_version *out);

#endif
