/*
 * apply: gives chosen entries to the store, in large batches ordered by key.  The applied slot and the state hash
 * change atomically with the rows.  A group has at most one batch in flight.
 * A stream needs the old image of each item.  If that misses, the batch stops growing until the disk has answered.
 * Source: DESIGN, D6.
 */
#ifndef NODE_REPLICA_ROWS_APPLY_H
#define NODE_REPLICA_ROWS_APPLY_H

#include "store/store.h"

struct node;
struct group;

/* Add chosen entries to the group's next batch, and submit the batch if it is large or old enough. */
void apply_run(struct node *n, struct group *g);

/* The store has applied the batch in flight. */
void apply_done(struct node *n, struct group *g, const struct store_meta *meta);

bool apply_rests(const struct group *g); /* all chosen entries are applied, and no snapshot is being installed */
void apply_forget(struct group *g);      /* discard the batch that was not submitted yet */

#endif
