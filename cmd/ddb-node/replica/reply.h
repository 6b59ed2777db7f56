/*
 * reply: answers to requests: those that wait for a slot to be chosen or for the lease, and refusals.
 * Source: DESIGN, D4 and D5.
 *
 * If an answer waits too long, or the leader steps down, a write gets UNKNOWN, and a read NOT_READY or NOT_LEADER.
 */
#ifndef NODE_REPLICA_REPLY_H
#define NODE_REPLICA_REPLY_H

#include "base/bytes.h"
#include "proto/result.h"

#define NODE_WAITERS_MAX 65536 /* of all groups; more are refused */

struct node;
struct group;

/* Answer with body once slot, which this leader has proposed, is chosen. */
void reply_when_chosen(struct node *n, struct group *g, uint64_t slot, uint64_t conn, uint64_t rid, unsigned type,
                       struct bytes body);
/*
 * Answer with body once slot is chosen and the lease holds, which may be at once.  body was computed from the state up
 * to slot (0: from chosen entries alone).  So the order is: read, check the lease, answer.
 */
void reply_when_leased(struct node *n, struct group *g, uint64_t slot, uint64_t conn, uint64_t rid, unsigned type,
                       struct bytes body);
/* Refuse a request for a key outside g's range.  The answer names the partition that has the key, if g knows it. */
void reply_refuse_key(struct node *n, struct group *g, struct bytes key, uint64_t conn, uint64_t rid, unsigned type);
/* Refuse a request with an answer of this type.  If g is not NULL, the answer may describe its partition and leader. */
void reply_refuse(struct node *n, const struct group *g, uint64_t conn, uint64_t rid, unsigned type, enum result r,
                  const char *text);
/*
 * Refuse an eventually consistent read because g is not fresh.  The answer names the leader and our highest chosen
 * slot.
 */
void reply_pass_on(struct node *n, const struct group *g, uint64_t conn, uint64_t rid, unsigned type);

#endif
