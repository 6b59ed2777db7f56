/*
 * barrier: keeps a group's rows as they were at a barrier in its log, so that ddb-scrub can compare the replicas while
 * writes go on.
 *
 * A barrier is an entry that changes nothing.  It ends a batch for the store, so a snapshot taken after that batch is
 * the state at the barrier's slot.  A replica that skips a barrier, by installing a snapshot for instance, keeps
 * nothing.
 * Bounds: the newest barrier of each group; BARRIER_MAX groups; until replica_options.barrier_us after the last use.
 */
#ifndef NODE_REPLICA_BARRIER_H
#define NODE_REPLICA_BARRIER_H

#include "store/store.h"

#define BARRIER_MAX 64

struct node;
struct group;

/*
 * Find the state kept for the barrier at slot, and extend its life.  NULL: there is none; *applied then says whether
 * the store has already passed that slot.
 */
const struct store_meta *barrier_find(struct node *n, struct group *g, uint64_t slot, bool *applied);
/* Open a cursor on the kept rows, at the first key >= from. */
struct store_cursor *barrier_look(struct node *n, struct group *g, struct bytes from);
/* As store_ops.step: row->n = 0 only says how far c has got.  It may miss (attempt_missed). */
bool barrier_next(struct node *n, struct store_cursor *c, struct bytes *key, struct bytes *row);
bool barrier_end(struct node *n, struct store_cursor *c); /* closes c.  False: it stopped at damaged rows */
void barrier_release(struct node *n, struct group *g);

#endif
