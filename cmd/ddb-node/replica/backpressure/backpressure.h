/*
 * backpressure: counts what each table has in flight and in the overlays, and exchanges that with the other replicas.
 * Source: cmd/ddb-node/replica/backpressure/DESIGN, Backpressure.  write_limit.h and data/fair_window.h decide.
 * Does not: hold a request (service/held_writes.h), delay a sync or a message.
 */
#ifndef NODE_REPLICA_BACKPRESSURE_BACKPRESSURE_H
#define NODE_REPLICA_BACKPRESSURE_BACKPRESSURE_H

#include "data/fair_window.h"

struct node;
struct group;

/* The node's window, with its present size.  Every entry that is proposed counts in it until it is chosen. */
struct fair_window *backpressure_window(struct node *n);
size_t backpressure_cost(const struct node *n, size_t bytes);            /* what a write of this size takes of it */
void backpressure_note_request(struct node *n, uint64_t group);          /* a client's, whether it reads or writes */
bool backpressure_has_room(const struct node *n, const struct group *g); /* in the overlays, for g's table */
bool backpressure_has_slots(const struct group *g);        /* among those that a leader may have in flight */
unsigned backpressure_highest_level(const struct node *n); /* of all tables, as in write_limit.h */

#endif
