/*
 * attempt: a piece of work that reads rows, and is tried again if the store has not got them in memory.
 * Source: cmd/ddb-node/service/DESIGN, Reads that miss; store/store.h.
 *
 * A node that serves reads rows only within an attempt.  Each request is one (service/disk_queue.h).  Background work
 * keeps a struct attempt with its group, and reads a slice like this:
 *
 *   if (!attempt_begin(n, &work->attempt, ATTEMPT_BACKGROUND))
 *           return;                            the disk has not answered yet
 *   ... image_get, row_iter ...
 *   if (attempt_end_slice(n, &work->attempt, g))
 *           ... propose, count, and note the progress ...
 *
 * After a miss the group is flushed (service_flush_group) as soon as attempt_is_ready; ticks may look, too.
 * Invariant: nothing is proposed, answered or sent after a miss.  The functions that do so assert it.
 * Does not: bound the number of waits.  Each struct attempt has at most one.
 */
#ifndef NODE_REPLICA_ROWS_ATTEMPT_H
#define NODE_REPLICA_ROWS_ATTEMPT_H

#include <sys/queue.h>

#include "store/store.h"

#define ATTEMPT_KEEP_US 5000000u /* what was fetched for a slice is released if the slice does not come back so soon */

struct node;
struct group;

enum attempt_for { ATTEMPT_CLIENT, ATTEMPT_BACKGROUND }; /* store_attempt.background */

struct attempt { /* zeroed at first.  It must not be moved or overwritten between attempt_await and attempt_fini */
	struct store_attempt store;
	const struct store_ops *ops;
	struct node *n;
	struct attempt *outer; /* the one that this one has interrupted */
	bool acted;            /* it has proposed or answered */
	enum { ATTEMPT_IDLE, ATTEMPT_WAITS, ATTEMPT_READY } state;
	void (*wake)(struct node *n, void *arg);
	void *arg;
	uint64_t keep_until;       /* not 0: it is a slice that is ready, */
	LIST_ENTRY(attempt) ready; /* and in the node's list of these */
};

/* False: a still waits for the disk, and no attempt has begun.  Attempts may nest. */
bool attempt_begin(struct node *n, struct attempt *a, enum attempt_for purpose);
/* Has a read of the present attempt missed?  Then it may read on, so that fetches overlap, but must not act. */
bool attempt_missed(const struct node *n);
/*
 * True: no read has missed.  Otherwise a keeps all that it has fetched for its next attempt, which therefore gets
 * further.  The caller goes on with attempt_await, or gives up with attempt_fini.
 */
bool attempt_end(struct node *n, struct attempt *a);
/* wake is called once, between events, when the next attempt may begin. */
void attempt_await(struct attempt *a, void (*wake)(struct node *n, void *arg), void *arg);
/* attempt_end for background work of g, which a miss lets wait.  a must end before g does. */
bool attempt_end_slice(struct node *n, struct attempt *a, struct group *g);
void attempt_fini(struct attempt *a); /* outside an attempt: releases the wait, if any.  a can be used again */

static inline bool attempt_waits(const struct attempt *a)
{
	return a->state == ATTEMPT_WAITS;
}

static inline bool attempt_is_ready(const struct attempt *a) /* it has waited, and is to be tried again */
{
	return a->state == ATTEMPT_READY;
}

/* For those that read the store, and those that act. */
void attempt_reads(struct node *n, const struct group *g); /* the next read is for g's table */
void attempt_acts(struct node *n);                         /* an entry, an answer or a charge is about to be made */
void attempt_tick(struct node *n);

#endif
