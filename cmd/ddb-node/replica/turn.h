/*
 * turn: one iteration of the event loop, as handlers see it: its time, the groups that it has changed, and the messages
 * and answers that it sends once the log is durable.
 * Source: DESIGN, D1: a message names the WAL position that must be durable before it leaves.
 */
#ifndef NODE_REPLICA_TURN_H
#define NODE_REPLICA_TURN_H

#include "proto/msg.h"

struct node;
struct group;

uint64_t turn_now(const struct node *n); /* monotonic; the time of the current event */
/* The wall clock, or the majority's time if our clock is far from it (clocks.h).  It may jump. */
uint64_t turn_wall_us(const struct node *n);
void turn_changed(struct node *n, struct group *g); /* wake the group, and flush it when the turn ends */

/* Send to another node, or to this one, once the log is durable up to end.  body is copied. */
void turn_send(struct node *n, uint32_t replica, unsigned type, struct bytes body, uint64_t end);
void turn_send_all(struct node *n, unsigned type, struct bytes body); /* to all nodes, this one included */
/* Answer a request once the log is durable up to end. */
void turn_answer(struct node *n, uint64_t conn, uint64_t rid, unsigned type, struct bytes body, uint64_t end);

/* The same for a message that is not encoded yet.  The last argument points to a struct msg_NAME. */
#define TURN_SEND(n, replica, end, name, ...)                                 \
	do {                                                                  \
		struct buf turn_body = { 0 };                                 \
		msg_put_##name(&turn_body, __VA_ARGS__, MSG_VERSION);         \
		turn_send(n, replica, MSG_##name, buf_view(&turn_body), end); \
		buf_fini(&turn_body);                                         \
	} while (0)
#define TURN_ANSWER(n, conn, rid, end, name, ...)                                 \
	do {                                                                      \
		struct buf turn_body = { 0 };                                     \
		msg_put_##name(&turn_body, __VA_ARGS__, MSG_VERSION);             \
		turn_answer(n, conn, rid, MSG_##name, buf_view(&turn_body), end); \
		buf_fini(&turn_body);                                             \
	} while (0)

/* For node.c, which runs the turn. */
void turn_begin(struct node *n, uint64_t now);
/* Pass the messages that this node has sent to itself to take, in order. */
void turn_deliver(struct node *n, void (*take)(struct node *n, unsigned type, struct bytes body));
bool turn_has_messages(const struct node *n);
struct group *turn_next_changed(struct node *n); /* NULL: none is left */

#endif
