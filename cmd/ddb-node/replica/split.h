/*
 * split: a group, the parent, gives its keys from some key on to a new group on the same nodes, the child.
 * Source: cmd/ddb-node/replica/DESIGN, Splits.
 */
#ifndef NODE_REPLICA_SPLIT_H
#define NODE_REPLICA_SPLIT_H

#include "base/bytes.h"
#include "proto/result.h"

struct node;
struct group;

/*
 * Propose to split a group that we lead.  key lies inside its range, and is the beginning of an item collection.
 * Nothing else can be proposed until the split is chosen.  NOT_READY: try again later.
 */
enum result split_propose(struct node *n, struct group *g, uint64_t child, struct bytes key, uint64_t *slot);
bool split_is_proposed(const struct group *g); /* and not chosen yet */

/* Has a split moved this key out of g?  key.n = 0 stands for the end of all keys. */
bool split_has_left(struct group *g, struct bytes key);
/* Append a `partition` message for the group that has the key, as far as g knows: g itself or a descendant. */
void split_partition(struct node *n, struct group *g, struct bytes key, struct buf *out);
/* Is `child` a child of g?  Then append its partition, and return the time and slot of the split. */
bool split_find(struct node *n, struct group *g, uint64_t child, uint64_t *time, uint64_t *slot, struct buf *partition);

/* Is this node repairing a replica of a group that was split from g, directly or through further splits? */
bool split_has_child_in_repair(const struct node *n, struct group *g);

/* The group from which g was split; 0: none, or the split was complete before the node started. */
uint64_t split_parent(const struct group *g);

/* The group that now has a key that was once in group `id`, if this node leads it; else NULL. */
struct group *split_successor(struct node *n, uint64_t id, struct bytes key);

/*
 * Is g's last split not in a checkpoint yet?  Then g must not be dropped, because only its log can restore the child's
 * rows.  Asks the store for that checkpoint.  False for a replica without rows, which could never make one.
 */
bool split_needs_checkpoint(struct node *n, struct group *g);

/*
 * Should a request wait, because a split is under way and the group will serve in a moment?  split_is_recent is a
 * cheaper test to make first.
 */
bool split_is_waited_for(const struct node *n, const struct group *g, bool write);
/* True if no batch is in flight to the store.  A child would have to wait for such a batch. */
bool split_store_is_idle(const struct group *g);
bool split_is_recent(const struct node *n);
void split_mark_recent(struct node *n); /* a split is under way, or about to be */

#endif
