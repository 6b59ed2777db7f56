/* push: brings the archive of one table up to date.  Times are microseconds since 1970. */
#ifndef ARCHIVE_PUSH_PUSH_H
#define ARCHIVE_PUSH_PUSH_H

#include <semaphore.h>

#include "calls/locate.h"
#include "format/chain.h"
#include "push/checkpoint.h"
#include "push/leap.h"
#include "push/push_progress.h"
#include "push/push_ahead.h"

#define PUSH_AT_ONCE 32              /* tables, or partitions with little to archive */
#define PUSH_LARGE_AT_ONCE 4         /* partitions that may each hold a full object in memory */
#define PUSH_LARGE_BYTES (12u << 20) /* that one of those usually holds */

struct push { /* may be run repeatedly */
	struct location location;
	struct chain *chain;      /* one per partition */
	uint64_t version;         /* of the archived definition */
	uint64_t restorable_time; /* all partitions are archived up to this time */
	uint64_t confirmed;       /* the same, as confirmed in the last push_run; 0: not by all leaders */
	uint64_t wanted;          /* advance partitions that are behind this time; the caller may raise it */
	bool final;               /* also advance those whose log has no entry that late */
	uint64_t published;       /* the restorable time that the archive has */
	uint64_t floor;           /* the archive has no gap since this time */
	bool snapshot;            /* set by the caller: snapshot each partition that has changed */
	bool log_only;            /* set by the caller, who takes snapshots and publishes restorable times itself */
	bool due;                 /* with log_only: a snapshot is due */
	uint64_t announced;       /* the highest restorable time that any process is known to have published */
	bool retracted;           /* the restorable time has gone back; the caller clears it */
	struct push_ahead ahead;  /* push_begin keeps it */
	struct leap leap;         /* and this */
	struct push_progress *progress; /* set by a caller that reports to the agent; else NULL */
	/* Set by a round (round.h), which also reads and writes the shared restorable times; else NULL. */
	sem_t *large;       /* counts down from PUSH_LARGE_AT_ONCE */
	bool leaves_no_ops; /* set by the caller: an assumed chain gets no segment for the entries of elections alone */
};

static inline bool push_is_in_round(const struct push *p)
{
	return p->large != NULL;
}

/* Each function returns 0, or an exit code after logging why. */
int push_begin(struct archive *a, const char *table, struct push *p);
/* The same without a request to the repository, except for partitions that the checkpoint lacks. */
int push_resume(struct archive *a, const char *table, const struct checkpoint *k, struct push *p);
int push_run(struct archive *a, struct push *p); /* archive all earlier writes, and take due snapshots */
/* If the table's recovery is off, but on by the archive: archive its log, and then that setting. */
int push_last_writes(struct archive *a, struct push *p);
/* Store the restorable time, or the floor, if it has advanced.  The first also resolves intents within the table. */
int push_publish_restorable_time(struct archive *a, struct push *p);
int push_publish_floor(struct archive *a, struct push *p, uint64_t time);
void push_end(struct push *p);
/* Store a restorable time in the own object of a table that is no longer followed, unless the table is pruned. */
int push_retire(struct archive *a, uint64_t table, uint64_t time);

uint64_t push_newest(const struct push *p); /* no archived entry or snapshot is later */
uint64_t push_slots(const struct push *p);  /* as in struct restorable_time */
/* Does a partition have a gap, and no snapshot after it? */
bool push_awaits_snapshots(const struct push *p);

/*
 * Serialize the processes of one home that take snapshots of a table.  Otherwise a second initial snapshot could move a
 * floor that clients have seen, and two repairs could delete each other's objects.  Waits for the lock, and returns its
 * descriptor, or -1 if the file cannot be created.
 */
int push_lock(struct archive *a, const char *table);
void push_unlock(int lock);

/* Archive all acknowledged writes, and set *time to a time after them.  No log is moved up to the clocks. */
int push_present(struct archive *a, struct push *p, uint64_t *time);
/* Push until all leaders have confirmed this time, which is not final.  Locks and splits delay that. */
int push_reach(struct archive *a, struct push *p, uint64_t time);
/*
 * Make the archive final up to *time: it has all writes and transactions up to then, and no later write can get such a
 * timestamp, whatever the clocks do.  If *time is 0, choose a time after all acknowledged writes.
 */
int push_finalize(struct archive *a, struct push *p, uint64_t *time);

/*
 * push_finalize for a table that may no longer exist.  id: the table's, or 0 for any.  Returns the time that is now
 * final, or 0.  A dropped table or a stopped cluster is not an error here: the archive just ends earlier.
 */
uint64_t push_until(struct archive *a, struct bytes table, uint64_t id, uint64_t time);
uint64_t push_now(struct archive *a, const char *table); /* the same with id and time 0 */

#endif
