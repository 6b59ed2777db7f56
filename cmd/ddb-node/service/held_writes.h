/*
 * held_writes: keeps the writes for which backpressure has no room yet, so that the node can go on reading requests.
 * Source: cmd/ddb-node/replica/backpressure/DESIGN, Backpressure.
 *
 * A write is checked only when it is released.  The finish and the inquiry of a transaction are never held, because
 * other writes wait for their locks.  Nor are the catalogue's writes.  A write that comes back from the disk may be
 * held again, and then keeps what it has fetched.
 * Does not: decide whose turn it is (data/fair_window.h), read a clock.
 */
#ifndef NODE_SERVICE_HELD_WRITES_H
#define NODE_SERVICE_HELD_WRITES_H

#include "service/scheduler.h"

/* Beyond half of this only quiet tables get their writes held.  Others are refused as NOT_READY, and routers retry. */
#define HELD_WRITES_BYTES_MAX ((size_t)192 << 20)

struct node;
struct held_write;
TAILQ_HEAD(held_writes, held_write); /* the oldest first */

/* What carries out a request that is released. */
typedef void held_writes_serve(struct node *n, const struct scheduler_request *r);

void held_writes_fini(struct held_writes *all); /* drops them */
/* For any request or message.  True: it is a write that must wait, and has been kept or refused. */
bool held_writes_take(struct node *n, const struct scheduler_request *r);
void held_writes_release(struct node *n, held_writes_serve *serve); /* once a turn: those whose turn has come */
/* Releases those whose group has lost its leader, and all if the node stops.  Refuses those that are too old. */
void held_writes_tick(struct node *n, held_writes_serve *serve);

#endif
