/*
 * proposed: helps a group that cannot elect a leader because a change of its members is unfinished.  Such an election
 * also needs a quorum of the proposed members.  The new member may lack its replica, because autoadmin told it to leave
 * while it was no member.  If an old member is then lost, the group waits for the new one.
 */
#ifndef AUTOADMIN_PROPOSED_H
#define AUTOADMIN_PROPOSED_H

#include "env/aa.h"

/* Ask the replicas of a group without a leader which members are proposed, and create the replicas that these lack. */
void proposed_ask(struct aa *a, uint64_t group);

#endif
