/*
 * awake: the groups that ticks concern.  A group that waits for nothing but events sleeps, so thousands of idle tables
 * cost no time.  An event that changes a group wakes it (turn_changed); a lease that runs out wakes all.  Then a tick
 * concerns AWAKE_TICK_MAX of them, and the next one goes on: or heartbeats would wait for thousands of groups.
 */
#ifndef NODE_REPLICA_AWAKE_H
#define NODE_REPLICA_AWAKE_H

#include <stdbool.h>

#define AWAKE_TICK_MAX 512

struct node;
struct group;

void awake_add(struct node *n, struct group *g);
void awake_add_all(struct node *n);
void awake_remove(struct node *n, struct group *g);
struct group *awake_next(const struct node *n, const struct group *g); /* all in turn: g = NULL for the first */
struct group *awake_take(struct node *n); /* the next one whose turn it is in this tick; NULL: none is left */
bool awake_end(struct node *n);           /* the tick ends.  True: since this was true last, all had their turn */

#endif
