/*
 * wait: requests that wait for a slot to be chosen, or for the lease; and refusals.
 * Source: DESIGN, D4 and D5.  A request that waits for too long, or whose leader steps down, is answered with what is
 * then known.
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
 * Answer with body, which was made from the state up to slot (0: from what was chosen), once slot is chosen and the
 * lease holds: first read, then check the lease, then answer.  At once, if that is so now.
 */
void reply_when_leased(struct node *n, struct group *g, uint64_t slot, uint64_t conn, uint64_t rid, unsigned type,
                       struct bytes body);
/* Refuse a request for a key that g does not have, and tell the asker who has it. */
void reply_refuse_key(struct node *n, struct group *g, struct bytes key, uint64_t conn, uint64_t rid, unsigned type);
/* Refuse a request with an answer of this type.  g, if not NULL, tells the asker where the partition is. */
void reply_refuse(struct node *n, const struct group *g, uint64_t conn, uint64_t rid, unsigned type, enum result r,
                  const char *text);
/*
 * Refuse an eventually consistent read because g is not fresh.  The asker is told who leads, and how much this replica
 * has.
 */
void reply_pass_on(struct node *n, const struct group *g, uint64_t conn, uint64_t rid, unsigned type);

#endif
