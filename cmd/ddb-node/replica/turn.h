/*
 * turn: what every handler does in its turn of the loop: tell the time, find the group, mark it as changed, send or
 * answer once the log is durable.
 * Source: DESIGN, D1: a message names the record that must be on the disk before it leaves.
 */
#ifndef NODE_REPLICA_TURN_H
#define NODE_REPLICA_TURN_H

#include "base/bytes.h"

struct node;
struct group;

uint64_t turn_now(const struct node *n); /* monotonic; the same for all of a turn */
/* the wall clock, or the majority's if that is far from it (clocks.h); may jump */
uint64_t turn_wall_us(const struct node *n);
uint32_t turn_self(const struct node *n); /* the incarnation of this node, which is the name of its replicas */
struct group *turn_find(const struct node *n, uint64_t group); /* NULL: it is not here */
void turn_changed(struct node *n, struct group *g);            /* look at the group again before the turn ends */

/* To another node, or to this one, once the log is durable up to end.  body is copied. */
void turn_send(struct node *n, uint32_t replica, unsigned type, struct bytes body, uint64_t end);
void turn_send_all(struct node *n, unsigned type, struct bytes body); /* to all nodes, this one included */
/* To whoever asked, once the log is durable up to end. */
void turn_answer(struct node *n, uint64_t conn, uint64_t rid, unsigned type, struct bytes body, uint64_t end);

/* For node.c, which runs the turn. */
void turn_begin(struct node *n, uint64_t now);
/* Messages that this node has sent to itself: hand them to take, in order. */
void turn_deliver(struct node *n, void (*take)(struct node *n, unsigned type, struct bytes body));
bool turn_has_messages(const struct node *n);
struct group *turn_next_changed(struct node *n); /* NULL: none is left */

#endif
