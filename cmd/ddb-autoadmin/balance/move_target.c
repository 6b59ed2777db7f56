#include "balance/move_target.h"

#include <string.h>

#include "balance/completeness.h"
#include "balance/moves.h"
#include "nodes/nodes.h"

/* A zone never has two replicas of a group. */
bool move_target_has_place(const struct group_view *g, const struct autoadmin_node *n, uint32_t from)
{
	uint32_t same = group_view_in_zone(g, n->zone);

	return node_can_take_replica(n) && !group_view_has_member(g, n) && (same == from || same == g->n) &&
	       n->load.replicas < NODE_GROUPS_MAX;
}

bool move_target_suits(const struct group_view *g, const struct autoadmin_node *n, uint32_t from)
{
	return move_target_has_place(g, n, from) && completeness_can_be_copied(n->a, g) &&
	       (peer_version(n->peer) >= MSG_VERSION_HISTORY || !completeness_rests_on_joiner(n->a, g, g->node[from]));
}

/* Of the same zone if there is one; then not `avoid`; then neither full nor hot; then with the fewest replicas. */
static bool is_better_target(const struct autoadmin_node *n, const struct autoadmin_node *than, const char *zone,
                             uint32_t avoid)
{
	bool same = strcmp(n->zone, zone) == 0;

	if (same != (strcmp(than->zone, zone) == 0))
		return same;
	if (n->incarnation == avoid || than->incarnation == avoid)
		return than->incarnation == avoid;
	if (n->load.shunned != than->load.shunned)
		return n->load.shunned < than->load.shunned;
	return n->load.replicas < than->load.replicas;
}

struct autoadmin_node *move_target_choose(struct autoadmin *a, const struct group_view *g, uint32_t from)
{
	const struct moving *m = moves_of(a, g->p->group);
	uint32_t avoid = m != NULL ? m->stalled_to : 0;
	struct autoadmin_node *best = NULL;

	for (size_t i = 0; i < a->nodes->n; i++) {
		struct autoadmin_node *n = a->nodes->v[i];

		if (move_target_suits(g, n, from) &&
		    (best == NULL || is_better_target(n, best, g->node[from]->zone, avoid)))
			best = n;
	}
	return best;
}
