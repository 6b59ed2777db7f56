/*
 * fresh: whether a replica knows enough to answer an eventually consistent read.  Source: DESIGN, Eventually consistent
 * reads.
 *
 * A replica is fresh while it can prove that it has every entry that was chosen a second ago.  A leader proves that by
 * its lease.  Another replica asks the leader what is chosen, and is fresh as of the moment at which it asked, once it
 * has that slot.  Only its own clock counts, so messages that come late prove nothing.
 * Does not: ask for groups that nobody reads.
 */
#ifndef NODE_REPLICA_FRESH_H
#define NODE_REPLICA_FRESH_H

#include <stdbool.h>

#define FRESH_US 1000000u

struct node;
struct group;

bool fresh_is(const struct node *n, const struct group *g);
void fresh_renew(struct node *n, struct group *g); /* somebody reads: ask the leader, if that is due */
/*
 * May it answer when no replica is fresh?  Not in the first second after a start, in which a leader may yet be heard.
 * Nor while a leader is bringing it up to date, nor if it has joined the group and never had its rows.
 */
bool fresh_is_last_resort(const struct node *n, const struct group *g);

#endif
