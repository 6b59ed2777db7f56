/* push: brings the archive of a table up to date. */
#ifndef ARCHIVE_PUSH_PUSH_H
#define ARCHIVE_PUSH_PUSH_H

#include "cluster/locate.h"
#include "format/chain.h"

struct push { /* of one table; it may be pushed again and again */
	struct location location;
	struct chain *chain; /* one a partition */
	uint64_t version;    /* of the definition that is archived */
	uint64_t watermark;  /* all partitions are archived up to this time, in microseconds since 1970 */
	uint64_t confirmed;  /* the same, as the leaders said in the last push_run; 0: not all did */
	uint64_t wanted;     /* a partition whose time is earlier is advanced to this one; the caller may raise it */
	bool final;          /* and so is one whose log has no entry that is as late */
	uint64_t published;  /* and the archive says so up to this one */
	uint64_t floor;      /* since then it has no gap */
	bool snapshot;       /* set by the caller: take one of each partition that has changed since the last */
	bool log_only;       /* set by the caller: leave snapshots to another process, and say whether one is */
	bool due;            /* due; the caller says in the archive up to which time it is complete */
};

/* Each 0, or an exit code after saying why. */
int push_begin(struct archive *a, const char *table, struct push *p);
int push_run(struct archive *a, struct push *p); /* all that was written before; snapshots where one is due */
int push_publish_watermark(struct archive *a, struct push *p); /* say in the archive up to which time it is complete */
/* and that it has no gap only since that time */
int push_publish_floor(struct archive *a, struct push *p, uint64_t time);
void push_end(struct push *p);

uint64_t push_newest(const struct push *p); /* no archived entry or snapshot is later */
/*
 * Processes of one home that take snapshots of a table take turns: a second first snapshot would move a floor that
 * clients were told, and two that mend would delete each other's objects.  Waits for the lock; -1: the home has no
 * place for one.
 */
int push_lock(struct archive *a, const char *table);
void push_unlock(int lock);

/*
 * Make the archive final up to *time: it has all writes and transactions up to then, and no others can get such a time,
 * whatever clocks do.  *time = 0: a time is chosen that is later than all writes that were acknowledged before.  0, or
 * an exit code after saying why.
 */
int push_finalize(struct archive *a, struct push *p, uint64_t *time);

/*
 * push_finalize for a table that may be gone.  Returns the time up to which that is done; 0: not at all.  id: the
 * table's; 0: any.  A table that is gone, or a cluster that is down, is no mistake here: then the archive ends earlier.
 */
uint64_t push_until(struct archive *a, struct bytes table, uint64_t id, uint64_t time);
uint64_t push_now(struct archive *a, const char *table); /* the same with id and time 0 */

#endif
