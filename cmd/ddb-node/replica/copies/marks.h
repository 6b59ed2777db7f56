/*
 * marks: nodes tell each other how far their logs have come, and remember it.  A node whose log lacks a mark that it
 * once told runs from an older copy of its files; standing.h says what follows from that.
 * Source: cmd/ddb-node/replica/copies/DESIGN, Copies of a node; ddb-wal(5).
 */
#ifndef NODE_REPLICA_COPIES_MARKS_H
#define NODE_REPLICA_COPIES_MARKS_H

#include "base/bytes.h"

struct node;

/*
 * Appends the body of a `marks` message.  The host sends it to that node ahead of all other messages on each new
 * connection.  So a node knows what a peer has seen of it before it votes with that peer.
 */
void marks_put_greeting(const struct node *n, uint32_t replica, struct buf *out);

#endif
