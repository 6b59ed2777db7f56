/*
 * growth: gives a group with fewer than three members the others, once three zones have a node for it.
 *  1. A node in each zone that the group lacks is told to join.  It gets a snapshot, slowly, and has no vote.
 *  2. When all of them have their rows, the leader proposes the configuration with all three members.
 *  3. A third of the groups keep their leader, and the others get a new member as theirs.
 * A group of one never has two members, for then the death of either would stop it.
 * The joiners are chosen only in memory.  The next autoadmin prefers the nodes that have joined already.  If one of
 * them goes down and its zone has no other, the mover has all joiners leave, and the group begins again later.
 */
#ifndef AUTOADMIN_GROWTH_H
#define AUTOADMIN_GROWTH_H

#include "balance/group_view.h"

/* What one pass over all groups has found. */
struct growth_pass {
	size_t groups; /* that are growing */
};

/* Go on with a group that is growing, or stop if it cannot any more. */
void growth_continue(struct autoadmin *a, struct growth_pass *pass, struct group_view *g);
/* After that was done for all groups: begin, if g can grow and the budgets of its nodes allow. */
void growth_begin(struct autoadmin *a, struct growth_pass *pass, struct group_view *g);

bool growth_is_under_way(const struct group_view *g);
bool growth_has_joiner(const struct group_view *g, const struct autoadmin_node *n);

#endif
