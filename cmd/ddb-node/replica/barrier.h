/*
 * barrier: the rows of a group as they were at a barrier in its log, kept for a while, so that somebody can compare
 * them with those of other replicas while writes go on.
 *
 * A barrier is an entry that changes nothing.  The store gets a batch that ends with it, so what is then applied is the
 * state at that slot.  A replica that has got past a barrier in another way, by a snapshot for instance, keeps nothing.
 * Bounds: one barrier a group, the newest; BARRIER_MAX groups; replica_options.barrier_us after it was last used.
 */
#ifndef NODE_REPLICA_BARRIER_H
#define NODE_REPLICA_BARRIER_H

#include "store/store.h"

#define BARRIER_MAX 64

struct node;
struct group;

/*
 * The meta of the state that is kept since the barrier at slot, and keep it longer.  NULL: *applied says whether that
 * slot is yet to come.
 */
const struct store_meta *barrier_find(struct node *n, struct group *g, uint64_t slot, bool *applied);
/* Its rows, from the first key >= from. */
struct store_cursor *barrier_look(struct node *n, struct group *g, struct bytes from);
bool barrier_next(struct node *n, struct store_cursor *c, struct bytes *key, struct bytes *row);
bool barrier_end(struct node *n, struct store_cursor *c); /* false: next has ended at damaged rows */
void barrier_release(struct node *n, struct group *g);

#endif
