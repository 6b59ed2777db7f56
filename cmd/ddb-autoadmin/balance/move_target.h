/* move_target: which node can take the replica of a member.  `from` is the index of that member. */
#ifndef AUTOADMIN_MOVE_TARGET_H
#define AUTOADMIN_MOVE_TARGET_H

#include "balance/group_view.h"

bool move_target_has_place(const struct group_view *g, const struct autoadmin_node *n, uint32_t from);
/* It has a place, and no node of an earlier version would lose a stream or reject a snapshot with holes. */
bool move_target_suits(const struct group_view *g, const struct autoadmin_node *n, uint32_t from);
/* The best node that suits; NULL: none does. */
struct autoadmin_node *move_target_choose(struct autoadmin *a, const struct group_view *g, uint32_t from);

#endif
