/*
 * non_members: replicas that are not in their group's configuration.  Such a replica is either joining, or is told to
 * leave as soon as the members can do without it.  Until then the other replicas may copy from it.
 * Source: cmd/ddb-autoadmin/balance/DESIGN, Moves.  In all functions the joiner of a move may be NULL.
 */
#ifndef AUTOADMIN_NON_MEMBERS_H
#define AUTOADMIN_NON_MEMBERS_H

#include "balance/group_view.h"

bool non_members_can_join(const struct group_view *g, const struct replica_report *s);
/*
 * Tell all to leave but the joiner, and those with which the group grows.  Returns how many wait for the leader to
 * confirm that they are no proposed members.
 */
size_t non_members_dismiss(struct autoadmin *a, struct group_view *g, const struct autoadmin_node *joiner);
/* Is a member copying data that a non-member may have to supply?  The child of a split could not get it from there. */
bool non_members_are_needed(struct autoadmin *a, uint64_t group);
/* Decide for whom the group's replicas keep their logs, and which non-members they are told of. */
void non_members_set_need(struct autoadmin *a, const struct group_view *g, const struct autoadmin_node *joiner);

#endif
