#include "balance/growth.h"

#include <string.h>

#include "balance/completeness.h"
#include "balance/moves.h"
#include "balance/rebalance.h"
#include "control/discovery.h"
#include "control/groups.h"
#include "env/peer.h"
#include "nodes/nodes.h"

#define JOINER_VERSION 7u /* an earlier node does not copy the change log of a group's only member */
#define ASK_MS 300        /* between two requests to join one group */

bool growth_is_under_way(const struct group_view *g)
{
	return g->p->growth.n > 0;
}

bool growth_has_joiner(const struct group_view *g, const struct autoadmin_node *n)
{
	for (uint32_t i = 0; i < g->p->growth.n; i++)
		if (g->p->growth.joiner[i] == n->incarnation)
			return true;
	return false;
}

/* --- choosing the joiners ----------------------------------------------------------------------------------------- */

/* Healing and moves come first. */
static bool may_grow(const struct autoadmin *a, const struct group_view *g)
{
	return g->n < PARTITION_REPLICAS && g->whole && group_view_leaving(g) == g->n &&
	       (g->t == NULL || g->t->serving) && !moves_is_active(moves_of(a, g->p->group));
}

/* After a restart the members of the catalogue can find each other only through the cluster file. */
static bool may_join(const struct group_view *g, const struct autoadmin_node *n, struct autoadmin_node *const *chosen,
                     uint32_t got)
{
	for (uint32_t i = 0; i < got; i++)
		if (strcmp(chosen[i]->zone, n->zone) == 0)
			return false;
	return node_can_take_replica(n) && peer_version(n->peer) >= JOINER_VERSION &&
	       completeness_can_be_copied(n->a, g) && group_view_in_zone(g, n->zone) == g->n &&
	       (growth_has_joiner(g, n) || n->load.replicas < NODE_GROUPS_MAX) &&
	       (g->t != NULL || discovery_has_kept(n));
}

/* 2: n is a joiner; 1: it has a replica, from an earlier attempt or from a split; 0: neither. */
static int head_start(const struct group_view *g, const struct autoadmin_node *n)
{
	return growth_has_joiner(g, n) ? 2 : replicas_on(n, g->p->group) != NULL;
}

static bool is_better_joiner(const struct group_view *g, const struct autoadmin_node *n,
                             const struct autoadmin_node *than)
{
	if (head_start(g, n) != head_start(g, than))
		return head_start(g, n) > head_start(g, than);
	if (n->load.shunned != than->load.shunned)
		return n->load.shunned < than->load.shunned;
	return n->load.replicas < than->load.replicas;
}

/* Returns how many members g lacks, or 0 if there are not nodes for all of them. */
static uint32_t choose_joiners(const struct autoadmin *a, const struct group_view *g, struct autoadmin_node **chosen)
{
	uint32_t got = 0;

	for (; g->n + got < PARTITION_REPLICAS; got++) {
		chosen[got] = NULL;
		for (size_t i = 0; i < a->nodes->n; i++) {
			struct autoadmin_node *n = a->nodes->v[i];

			if (may_join(g, n, chosen, got) && (chosen[got] == NULL || is_better_joiner(g, n, chosen[got])))
				chosen[got] = n;
		}
		if (chosen[got] == NULL)
			return 0;
	}
	return got;
}

/* --- the steps ---------------------------------------------------------------------------------------------------- */

static void ask_to_join(struct autoadmin *a, struct group_view *g, struct autoadmin_node *const *joiner, uint32_t n)
{
	if (a->now < g->p->move_at + ASK_MS)
		return;
	for (uint32_t i = 0; i < n; i++)
		if (replicas_on(joiner[i], g->p->group) == NULL && groups_join(a, joiner[i], g->p, g->t))
			g->p->move_at = a->now;
}

static bool are_within_budget(struct autoadmin_node *const *nodes, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++)
		if (nodes[i] != NULL && nodes[i]->load.growing >= REPLICAS_COPY_BUDGET)
			return false;
	return true;
}

/* n: the number of joiners; 0 stops the growth.  Any member may be the one that sends the snapshots. */
static void advance(struct autoadmin *a, struct growth_pass *pass, struct group_view *g,
                    struct autoadmin_node *const *joiner, uint32_t n)
{
	size_t weight = replicas_copy_weight(a, g->p->group);
	uint32_t ready = 0;

	g->p->growth.n = n;
	if (n == 0)
		return;
	g->p->growth.spreads = g->n == 1;
	pass->groups++;
	for (uint32_t i = 0; i < g->n; i++)
		g->node[i]->load.growing += weight;
	for (uint32_t i = 0; i < n; i++) {
		g->p->growth.joiner[i] = joiner[i]->incarnation;
		joiner[i]->load.replicas++;
		joiner[i]->load.growing += weight;
		ready += replicas_has_rows(replicas_on(joiner[i], g->p->group));
	}
	if (ready == n)
		groups_extend(a, g->p, g->s, joiner, n);
	else
		ask_to_join(a, g, joiner, n);
}

/* With one node a zone the planner moves leaderships only for heat, so the first node would keep them all. */
static void spread_leadership(struct autoadmin *a, struct group_view *g)
{
	struct autoadmin_node *to = g->node[g->p->group % g->n];

	if (to != NULL && node_can_take_replica(to) && !group_view_shuns_leading(g, to) && g->t != NULL &&
	    !a->rebalance->off) {
		if (g->leader == NULL || !group_view_is_current(g, to))
			return;
		if (g->leader != to)
			groups_hand_over(a, g->leader, g->p, to);
	}
	g->p->growth.spreads = false;
}

void growth_continue(struct autoadmin *a, struct growth_pass *pass, struct group_view *g)
{
	struct autoadmin_node *joiner[PARTITION_REPLICAS];

	if (growth_is_under_way(g))
		advance(a, pass, g, joiner, may_grow(a, g) ? choose_joiners(a, g, joiner) : 0);
	if (g->p->growth.spreads && g->n == PARTITION_REPLICAS)
		spread_leadership(a, g);
}

static bool has_other_replicas(const struct autoadmin *a, const struct group_view *g)
{
	for (const struct replica_report *s = replicas_of(a, g->p->group); s != NULL; s = s->next)
		if (group_view_member(g, s->node) == g->n)
			return true;
	return false;
}

/* Replicas that are no members do not wait for the budget: they would have to leave meanwhile. */
void growth_begin(struct autoadmin *a, struct growth_pass *pass, struct group_view *g)
{
	struct autoadmin_node *joiner[PARTITION_REPLICAS];
	bool resumes;
	uint32_t n;

	if (growth_is_under_way(g) || !may_grow(a, g))
		return;
	resumes = has_other_replicas(a, g);
	if (!resumes && !are_within_budget(g->node, g->n))
		return;
	n = choose_joiners(a, g, joiner);
	if (resumes || are_within_budget(joiner, n))
		advance(a, pass, g, joiner, n);
}
