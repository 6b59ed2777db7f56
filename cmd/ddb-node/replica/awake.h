/*
 * awake: the groups that need ticks.  A group that waits only for events sleeps, so thousands of idle tables cost no
 * CPU.  An event that changes a group wakes it (turn_changed); an expired lease wakes those that it covered.
 *
 * One tick visits at most AWAKE_TICK_MAX groups, and the next tick continues there.  Otherwise heartbeats would wait
 * behind thousands of groups.  A round is one pass over all groups that are awake.
 */
#ifndef NODE_REPLICA_AWAKE_H
#define NODE_REPLICA_AWAKE_H

#define AWAKE_TICK_MAX 512

struct node;
struct group;

void awake_add(struct node *n, struct group *g);
void awake_add_all(struct node *n);
void awake_remove(struct node *n, struct group *g);
struct group *awake_next(const struct node *n, const struct group *g); /* iterates; g = NULL gives the first */
struct group *awake_take(struct node *n); /* the next group to visit in this tick; NULL: none is left */
bool awake_end(struct node *n);           /* ends the tick.  True: it completed a round */

#endif
