/*
 * fresh: decides whether a replica may answer an eventually consistent read.
 * Source: cmd/ddb-node/replica/DESIGN, Eventually consistent reads.
 *
 * A replica is fresh while it can prove that it has every entry that was chosen a second ago.  A leader proves that by
 * its lease.  A follower asks the leader for the highest chosen slot.  Once it has that slot, it is fresh for a second
 * from the moment at which it asked.  It uses only its own clock, so a delayed answer cannot mislead it.
 * Does not: send questions for groups that nobody reads.
 */
#ifndef NODE_REPLICA_FRESH_H
#define NODE_REPLICA_FRESH_H

#define FRESH_US 1000000u

struct node;
struct group;

bool fresh_is(const struct node *n, const struct group *g);
void fresh_renew(struct node *n, struct group *g); /* call on each read: asks the leader if that is due */
/*
 * May the replica answer although no replica is fresh?  Not in the first second after a start, when it may yet hear
 * from a leader; not while a leader is bringing it up to date; and not if it has never had the group's rows.
 */
bool fresh_is_last_resort(const struct node *n, const struct group *g);

#endif
