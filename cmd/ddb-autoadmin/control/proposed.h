/*
 * proposed: changes of members that are proposed and not yet chosen.  A status does not show them.
 *  - A proposed member may have voted already, so it must not be told to leave.
 *  - An election also needs a quorum of the proposed members.  If the new member has no replica yet and an old member
 *    is lost, the group cannot elect a leader until that replica is created.
 */
#ifndef AUTOADMIN_PROPOSED_H
#define AUTOADMIN_PROPOSED_H

#include "nodes/node.h"
#include "nodes/partition.h"

/* Ask the replicas of a group without a leader which members are proposed, and create the replicas that these lack. */
void proposed_ask(struct autoadmin *a, uint64_t group);
/*
 * Is the newest reported configuration of p certain to stay until this autoadmin asks for another one?  If that is not
 * known yet, the leader is asked, and a later call returns true.
 */
bool proposed_is_none(struct autoadmin *a, struct autoadmin_partition *p, struct autoadmin_node *leader);

#endif
