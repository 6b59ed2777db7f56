/*
 * standing: what a node does when its files are an older copy (marks.h), or when its history has diverged from that of
 * its leaders.  Source: cmd/ddb-node/replica/copies/DESIGN, Copies of a node.
 * Does not: touch files.  The host puts them aside once the node is retired.
 */
#ifndef NODE_REPLICA_COPIES_STANDING_H
#define NODE_REPLICA_COPIES_STANDING_H

#include "proto/msg.h"

struct node;

enum msg_standing standing_of(const struct node *n);
uint32_t standing_witness(const struct node *n); /* as in msg_node_state */
/* It neither votes nor serves: none of its groups is ready, and it takes no message but `marks`. */
bool standing_is_suspended(const struct node *n);
/* A member of one of its groups that is suspended, or waits for all members after it was put back; 0: none is known. */
uint32_t standing_troubled_peer(const struct node *n);

/*
 * May a snapshot or a drop destroy the rows of a replica now?  Not while they could be the only copy of another
 * history.  If that is likely, the node is suspended.
 */
bool standing_may_discard(struct node *n);

/* autoadmin says that the groups can do without this node.  False: the node need not leave. */
bool standing_retire(struct node *n);
bool standing_is_retired(const struct node *n); /* the host is to stop the node, and to put its files aside */
/* The operator accepts the loss: a node that was put back votes again, and waits for nobody. */
void standing_overrule(struct node *n);

/* For the node's status: the files of this former incarnation wait for the operator; 0: none do. */
void standing_set_diverged(struct node *n, uint32_t incarnation);
uint32_t standing_diverged(const struct node *n);

#endif
