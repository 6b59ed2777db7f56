/*
 * split: a group gives its keys from some key on to a new group on the same nodes.
 * Source: DESIGN, Splits.
 */
#ifndef NODE_REPLICA_SPLIT_H
#define NODE_REPLICA_SPLIT_H

#include "base/bytes.h"
#include "proto/result.h"

struct node;
struct group;

/*
 * Propose to split a group that we lead.  key lies inside its range, and is the beginning of an item collection.
 * Nothing else can be proposed until it is chosen.  NOT_READY: not now.
 */
enum result split_propose(struct node *n, struct group *g, uint64_t child, struct bytes key, uint64_t *slot);
bool split_is_proposed(const struct group *g); /* and not chosen yet */

/* Has g got rid of this key by a split?  key.n = 0: of the end of all keys. */
bool split_has_left(struct node *n, struct group *g, struct bytes key);
/*
 * Append the partition that has the key, as far as g knows: its own, or one that came of it.  As a `partition` message.
 */
void split_partition(struct node *n, struct group *g, struct bytes key, struct buf *out);
/* Did `child` come of g?  Then append its partition, and say where in the log of g. */
bool split_find(struct node *n, struct group *g, uint64_t child, uint64_t *time, uint64_t *slot, struct buf *partition);

/* the group of which it came; 0: it was made with its table, or joined later */
uint64_t split_parent(const struct group *g);

/*
 * The group that has a key that was in group `id` once, if this node leads it; NULL also if that is not known yet: then
 * ask again.
 */
struct group *split_successor(struct node *n, uint64_t id, struct bytes key);

/*
 * Only the log of g can make the rows of a new group again: g must stay until the store has a checkpoint, which comes
 * soon.
 */
bool split_needs_checkpoint(struct node *n, struct group *g);

/*
 * Will the group take a request in a moment, because a split is under way?  First ask whether there was one at all
 * lately.
 */
bool split_is_waited_for(const struct node *n, const struct group *g, bool write);
/* nothing is on its way to the store: the new group would have to wait for it */
bool split_store_is_idle(const struct group *g);
bool split_is_recent(const struct node *n);
void split_mark_recent(struct node *n); /* there will be one in a moment */

#endif
