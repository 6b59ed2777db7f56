/*
 * push: brings the archive of one table up to date.  Source: push/DESIGN.  Times are microseconds since 1970.
 * A push stages new segments and snapshots in the chains of the table, and then commits them (push_commit.h).
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_PUSH_PUSH_H
#define ARCHIVE_PUSH_PUSH_H

#include <semaphore.h>

#include "calls/locate.h"
#include "format/chain.h"
#include "push/leap.h"
#include "push/push_ahead.h"

#define PUSH_AT_ONCE 32              /* tables, or partitions with little to archive */
#define PUSH_LARGE_AT_ONCE 4         /* partitions that may each hold a full object in memory */
#define PUSH_LARGE_BYTES (12u << 20) /* that one of those usually holds */
#define PUSH_ATTEMPTS_MAX 8          /* each is wasted only if another process has changed the table's archive */

struct push { /* may be run repeatedly */
	struct location location;
	struct chain *chain; /* one per partition */
	uint64_t confirmed;  /* the last run has all partitions up to this time; 0: not by all leaders */
	bool due;            /* with log_only: a snapshot is due */
	int outcome;         /* of its last commit: 0, CHAIN_OUTDATED or an exit code */

	/* The table's row, as it was last read or committed. */
	uint64_t floor, restorable_time;
	uint64_t losses;  /* a hash of the floor and of the lost times */
	uint64_t version; /* of the archived definition; 0: unknown */

	/* Set by the caller. */
	uint64_t wanted;               /* advance partitions that are behind this time */
	bool final;                    /* also advance those whose log has no entry that late */
	bool snapshot;                 /* snapshot each partition that has changed */
	bool log_only;                 /* take no snapshot */
	_Atomic uint64_t *progress_ms; /* for push_note_progress */
	sem_t *large;                  /* a round's (round.h); it counts down from PUSH_LARGE_AT_ONCE */
	/* NULL, or an edit that shares the commit of push_finalize.  It may run several times, like any other. */
	int (*edit)(struct archive *a, void *arg);
	void *arg;

	/* private */
	uint64_t loaded_time;    /* the restorable time before the last run asked the leaders */
	bool is_located;         /* since the last run */
	bool is_last;            /* see push_last_writes */
	struct push_ahead ahead; /* push_begin keeps it */
	struct leap leap;        /* and this */
};

static inline bool push_is_in_round(const struct push *p)
{
	return p->large != NULL;
}

/* Locate the table, and load its chains from the current manifest.  Call push_end in either case. */
int push_begin(struct archive *a, const char *table, struct push *p);
int push_reload(struct archive *a, struct push *p); /* from the newest manifest; what is staged is committed first */
void push_end(struct push *p);
int push_run(struct archive *a, struct push *p);   /* archive all earlier writes, and take due snapshots */
int push_stage(struct archive *a, struct push *p); /* the same without the commit */
/* If the table's recovery is off, but on by the archive: archive its log, together with that setting. */
int push_last_writes(struct archive *a, struct push *p);

uint64_t push_newest(const struct push *p); /* no archived entry or snapshot is later */
uint64_t push_slots(const struct push *p);  /* as in struct coverage */
/* From this time on the newest snapshots make the table restorable.  UINT64_MAX: a partition awaits one. */
uint64_t push_earliest(const struct push *p);
bool push_has_staged(const struct push *p);
uint64_t push_recovery_since(const struct table *t); /* when it was turned on; UINT64_MAX: it is off */
/* Tell the agent that the work goes on, unless noted_ms is NULL or recent.  Any thread may call this. */
void push_note_progress(_Atomic uint64_t *noted_ms);

/*
 * Serialize the processes of one home that take snapshots of a table, so that they do not repeat each other's work.
 * Waits for the lock, and returns its descriptor, or -1 if the file cannot be created.  After a wait the manifest is
 * refreshed.
 */
int push_lock(struct archive *a, const char *table);
void push_unlock(int lock);

/* Archive all acknowledged writes, and set *time to a time after them.  No log is moved up to the clocks. */
int push_present(struct archive *a, struct push *p, uint64_t *time);
/* Stage until all leaders have confirmed this time, which is not final.  Locks and splits delay that. */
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
