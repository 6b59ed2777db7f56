/*
 * catch_up: a member without a leader learns chosen entries from the logs of other nodes.
 * Source: cmd/ddb-node/replica/repair/DESIGN, Without a leader.
 */
#ifndef NODE_REPLICA_REPAIR_CATCH_UP_H
#define NODE_REPLICA_REPAIR_CATCH_UP_H

#include "proto/msg.h"

struct node;
struct group;

void catch_up_tick(struct node *n, struct group *g);
/* Any response to an entries_want for g.  It is ignored unless it has the entry that follows g's chosen slot. */
void catch_up_on_part(struct node *n, struct group *g, const struct msg_entries_part *m);

#endif
