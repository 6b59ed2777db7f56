#include "balance/rebalance.h"

#include <string.h>

#include "balance/log_replicas.h"
#include "base/log.h"
#include "catalog/lease.h"
#include "catalog/state.h"
#include "control/groups.h"
#include "control/proposed.h"
#include "nodes/nodes.h"
#include "nodes/replicas.h"

#define MOVES_MAX 2 /* at the same time; each loads the disks of two nodes */
#define LEADS_MAX 4 /* leadership transfers in one pass */
#define PASS_MS 100
#define PASS_REST 10 /* the pause after a pass, in multiples of its CPU time */
#define IDLE_MS 1000
#define IDLE_REST 100 /* the same after a pass that found nothing to do */
#define ASK_MS 300    /* between two requests about one group */

struct group_view {
	struct aa_partition *p;
	const struct aa_table *t; /* NULL: the catalogue */
	const struct replica_report *s;
	struct aa_node *node[PX_MEMBERS_MAX]; /* NULL: the incarnation is retired */
	struct aa_node *leader;               /* NULL: none is known */
	uint32_t n;
	bool whole; /* every member is present and has rows */
};

struct pass {
	size_t moves, leads;
	size_t leaving;           /* replicas that wait for their leader's word before they leave */
	const struct aa_node *of; /* for rebalance_can_drain: the node */
	size_t stuck;             /* and how many of its replicas no other node can take */
};

static bool view_group(struct aa *a, struct aa_partition *p, const struct aa_table *t, struct group_view *g)
{
	*g = (struct group_view){ .p = p, .t = t, .s = replicas_newest(a, p->group) };
	if (g->s == NULL)
		return false;
	g->n = g->s->nmembers;
	g->whole = replicas_log_member(g->s) == g->n;
	for (uint32_t i = 0; i < g->n; i++) {
		g->node[i] = nodes_find(a, g->s->member[i]);
		g->whole = g->whole && g->node[i] != NULL;
	}
	g->leader = replicas_leader(a, p->group);
	return true;
}

static void visit_groups(struct aa *a, struct pass *pass,
                         void (*visit)(struct aa *a, struct pass *pass, struct group_view *g))
{
	struct group_view g;

	if (view_group(a, &a->state->catalogue, NULL, &g))
		visit(a, pass, &g);
	for (struct aa_table *t = a->state->tables; t != NULL; t = t->hh.next)
		for (size_t i = 0; i < t->nparts; i++)
			if (view_group(a, &t->part[i], t, &g))
				visit(a, pass, &g);
}

static bool is_member(const struct group_view *g, const struct aa_node *n)
{
	for (uint32_t i = 0; i < g->n; i++)
		if (g->node[i] == n)
			return true;
	return false;
}

/* The index of a member whose node is draining or lost; g->n: there is none. */
static uint32_t leaving_member(const struct group_view *g)
{
	uint32_t i = 0;

	while (i < g->n && (g->node[i] == NULL || g->node[i]->wanted == NODE_ACTIVE))
		i++;
	return i;
}

static uint32_t member_in_zone(const struct group_view *g, const char *zone)
{
	uint32_t i = 0;

	while (i < g->n && (g->node[i] == NULL || strcmp(g->node[i]->zone, zone) != 0))
		i++;
	return i;
}

/* May the replica of member `from` move to n?  A zone never has two replicas of a group. */
static bool may_move_to(const struct group_view *g, const struct aa_node *n, uint32_t from)
{
	uint32_t same = member_in_zone(g, n->zone);

	return node_can_take_replica(n) && !is_member(g, n) && (same == from || same == g->n) &&
	       n->load.replicas < NODE_GROUPS_MAX;
}

/* --- the load of nodes -------------------------------------------------------------------------------------------- */

static void count_load(struct aa *a, struct pass *pass, struct group_view *g)
{
	(void)a;
	(void)pass;
	for (uint32_t i = 0; i < g->n; i++)
		if (g->node[i] != NULL)
			g->node[i]->load.replicas++;
	if (g->leader != NULL)
		g->leader->load.leads++;
}

/* For each node: how many replicas it has above the average of its zone, and which node of that zone has the fewest. */
static void count_surplus(struct aa *a)
{
	for (size_t i = 0; i < a->nodes->n; i++) {
		struct aa_node *n = a->nodes->v[i];
		uint64_t sum = 0, nodes = 0;

		n->load.emptiest = NULL;
		for (size_t j = 0; j < a->nodes->n; j++)
			if (strcmp(a->nodes->v[j]->zone, n->zone) == 0 && node_can_take_replica(a->nodes->v[j])) {
				sum += a->nodes->v[j]->load.replicas;
				nodes++;
				if (n->load.emptiest == NULL ||
				    a->nodes->v[j]->load.replicas < n->load.emptiest->load.replicas)
					n->load.emptiest = a->nodes->v[j];
			}
		sum = nodes > 0 ? (sum + nodes - 1) / nodes : 0;
		if (n->wanted != NODE_ACTIVE)
			n->load.surplus = n->load.replicas;
		else
			n->load.surplus = node_can_take_replica(n) && n->load.replicas > sum ? n->load.replicas - sum
			                                                                     : 0;
	}
}

/* --- one group ---------------------------------------------------------------------------------------------------- */

static bool may_ask(const struct aa *a, struct group_view *g)
{
	if (a->now < g->p->move_at + ASK_MS)
		return false;
	g->p->move_at = a->now;
	return true;
}

/* Such a node would give up any leadership at once. */
static bool shuns_leading(const struct aa_node *n)
{
	return n->slow || n->clock.verdict == MSG_CLOCK_FAR;
}

/* 0: n should not lead; 1: only if no other node can; 2: it can. */
static int leader_fitness(const struct aa_node *n)
{
	return node_can_take_replica(n) ? 1 + !shuns_leading(n) : 0;
}

/*
 * The member with rows that leads the fewest groups, other than member `but`.
 *   any  as a last resort it may be on a draining node, for all members may be
 */
static struct aa_node *next_leader(const struct group_view *g, uint32_t but, bool any)
{
	struct aa_node *best = NULL;

	for (uint32_t i = 0; i < g->n; i++) {
		struct aa_node *n = g->node[i];
		const struct replica_report *s = n != NULL && i != but ? replicas_on(n, g->p->group) : NULL;

		if (s != NULL && (node_can_take_replica(n) || (any && node_is_up(n))) && s->applied > 0 &&
		    s->config_slot == g->s->config_slot &&
		    (best == NULL || leader_fitness(n) > leader_fitness(best) ||
		     (leader_fitness(n) == leader_fitness(best) && n->load.leads < best->load.leads)))
			best = n;
	}
	return best;
}

static void hand_over(struct aa *a, struct pass *pass, struct group_view *g, struct aa_node *to)
{
	if (to == NULL || pass->leads >= LEADS_MAX || !may_ask(a, g))
		return;
	pass->leads++;
	g->leader->load.leads--;
	to->load.leads++;
	groups_hand_over(a, g->leader, g->p->group, to);
}

/* Steps 2 and 3 of a move.  `to` has a replica already. */
static void advance_move(struct aa *a, struct pass *pass, struct group_view *g, uint32_t from, struct aa_node *to)
{
	const struct replica_report *s = replicas_on(to, g->p->group);

	pass->moves++;
	g->node[from]->load.replicas--;
	to->load.replicas++;
	if (g->leader == g->node[from] && g->n > 1)
		hand_over(a, pass, g, next_leader(g, from, true));
	else if (g->leader != NULL && s->applied > 0)
		groups_replace(a, g->p, g->s, from, to, PX_STORAGE);
}

static void begin_move(struct aa *a, struct pass *pass, struct group_view *g, uint32_t from, struct aa_node *to)
{
	pass->moves++;
	g->node[from]->load.replicas--;
	to->load.replicas++;
	if (!may_ask(a, g) || !groups_join(a, to, g->p, g->t))
		return;
	metrics_add(&a->rebalance->begun, 1);
	log_info("group %llu: its replica moves from node %s to %s", (unsigned long long)g->p->group,
	         g->node[from]->name, to->name);
}

/* Does every member have its rows?  Until then a former member keeps its replica. */
static bool is_complete(const struct group_view *g)
{
	for (uint32_t i = 0; i < g->n; i++) {
		const struct replica_report *s = g->node[i] != NULL ? replicas_on(g->node[i], g->p->group) : NULL;

		if (s == NULL || s->applied < g->s->config_slot)
			return false;
	}
	return true;
}

/* A log replica that is no member stays while a member is away, because it may be about to replace that one. */
static bool may_leave(const struct group_view *g, const struct replica_report *s)
{
	if (g->leader == NULL)
		return false; /* the election may need this replica's vote (proposed.c) */
	for (uint32_t i = 0; s->role == PX_LOG && i < g->n; i++)
		if (g->node[i] == NULL || !node_is_up(g->node[i]) || g->node[i]->sick)
			return false;
	return (s->applied == 0 && s->role != PX_LOG) || is_complete(g);
}

/*
 * An empty replica asks for a snapshot only if its own configuration does not name it, and it asks only the members of
 * that configuration.  So a replica with an outdated configuration may wait for ever.  Such a replica leaves, and its
 * node joins anew.
 */
static bool can_join(const struct group_view *g, const struct replica_report *s)
{
	bool knows_a_member = false;

	for (uint32_t i = 0; i < g->n; i++)
		knows_a_member |= replicas_has_member(s, g->s->member[i]);
	return s->role != PX_LOG &&
	       (s->applied > 0 || (knows_a_member && !replicas_has_member(s, s->node->incarnation)));
}

/*
 * Of the nodes that have the group without being members, the first to which a move is wanted joins.  The others are
 * told to leave.
 */
static struct aa_node *choose_joiner(struct aa *a, struct pass *pass, struct group_view *g, uint32_t *from)
{
	struct aa_node *to = NULL;

	for (const struct replica_report *s = replicas_of(a, g->p->group); s != NULL; s = s->next) {
		struct aa_node *n = s->node;
		uint32_t of = *from < g->n ? *from : member_in_zone(g, n->zone);

		if (is_member(g, n))
			continue;
		if (to == NULL && can_join(g, s) && of < g->n && may_move_to(g, n, of) &&
		    (*from < g->n || g->node[of]->load.replicas >= n->load.replicas + 2)) {
			to = n;
			*from = of;
		} else if (node_is_up(n) && n->known && may_leave(g, s) && a->now >= g->p->leave_at + ASK_MS) {
			if (proposed_is_none(a, g->p, g->leader))
				groups_leave(a, n, g->p);
			else
				pass->leaving++;
		}
	}
	return to;
}

/* The node with the fewest replicas, of the same zone if there is one. */
static struct aa_node *choose_target(struct aa *a, const struct group_view *g, uint32_t from)
{
	struct aa_node *best = NULL;
	bool best_same = false;

	for (size_t i = 0; i < a->nodes->n; i++) {
		struct aa_node *n = a->nodes->v[i];
		bool same = strcmp(n->zone, g->node[from]->zone) == 0;

		if (!may_move_to(g, n, from) || (best != NULL && (best_same && !same)))
			continue;
		if (best == NULL || same > best_same || n->load.replicas < best->load.replicas) {
			best = n;
			best_same = same;
		}
	}
	return best;
}

/* Moves that are under way are continued first, so that their number is known when new ones may begin. */
static void continue_move(struct aa *a, struct pass *pass, struct group_view *g)
{
	uint32_t from = leaving_member(g);
	struct aa_node *to;

	if (g->leader == NULL && a->nodes->n > g->n && may_ask(a, g))
		proposed_ask(a, g->p->group);
	if (!g->whole)
		return; /* it is healed first (groups.c, log_replicas.c) */
	to = choose_joiner(a, pass, g, &from);
	if (to != NULL)
		advance_move(a, pass, g, from, to);
	else if (from < g->n && g->leader == g->node[from])
		hand_over(a, pass, g, next_leader(g, from, false));
}

static void drain_group(struct aa *a, struct pass *pass, struct group_view *g)
{
	uint32_t from = leaving_member(g);
	struct aa_node *to;

	if (from == g->n || !g->whole || pass->moves >= MOVES_MAX)
		return;
	for (const struct replica_report *s = replicas_of(a, g->p->group); s != NULL; s = s->next)
		if (!is_member(g, s->node))
			return;
	to = choose_target(a, g, from);
	if (to != NULL)
		begin_move(a, pass, g, from, to);
}

/* --- equal numbers of replicas within a zone, and of leaderships among all nodes ---------------------------------- */

static bool is_uneven(const struct group_view *g)
{
	for (uint32_t i = 0; i < g->n; i++)
		if (g->node[i]->load.emptiest != NULL &&
		    g->node[i]->load.replicas >= g->node[i]->load.emptiest->load.replicas + 2)
			return true;
	return false;
}

static void balance_replicas(struct aa *a, struct pass *pass, struct group_view *g)
{
	if (pass->moves >= MOVES_MAX || !g->whole || !is_uneven(g) || g->leader == NULL ||
	    (g->t != NULL && !g->t->serving) || leaving_member(g) < g->n)
		return;
	for (size_t i = 0; i < a->nodes->n; i++) {
		struct aa_node *n = a->nodes->v[i];
		uint32_t from = member_in_zone(g, n->zone);

		if (from < g->n && may_move_to(g, n, from) && replicas_on(n, g->p->group) == NULL &&
		    node_can_take_replica(g->node[from]) && g->node[from]->load.replicas >= n->load.replicas + 2) {
			begin_move(a, pass, g, from, n);
			return;
		}
	}
}

static void balance_leaders(struct aa *a, struct pass *pass, struct group_view *g)
{
	struct aa_node *to = next_leader(g, g->n, false);

	if (pass->leads == 0 && g->whole && g->leader != NULL && to != NULL && !shuns_leading(to) &&
	    g->leader->load.leads >= to->load.leads + 2)
		hand_over(a, pass, g, to);
}

/* --- passes ------------------------------------------------------------------------------------------------------- */

static void recount_load(struct aa *a)
{
	for (size_t i = 0; i < a->nodes->n; i++)
		a->nodes->v[i]->load.replicas = a->nodes->v[i]->load.leads = 0;
	visit_groups(a, NULL, count_load);
}

static size_t count_zones(struct aa *a)
{
	size_t n = 0;

	for (size_t i = 0; i < a->nodes->n; i++) {
		size_t j = 0;

		while (strcmp(a->nodes->v[j]->zone, a->nodes->v[i]->zone) != 0)
			j++;
		n += j == i;
	}
	return n;
}

void rebalance_tick(struct aa *a)
{
	struct pass pass = { 0 };
	uint64_t began = aa_cpu_ms(a), took;

	if (!lease_active(a) || a->now < a->rebalance->next_at || !nodes_all_known(a))
		return;
	recount_load(a);
	count_surplus(a);
	visit_groups(a, &pass, continue_move);
	visit_groups(a, &pass, drain_group);
	/*
	 * With one node a zone replicas have no choice, and leaders stay where they are.  A node that has just come
	 * back first gets its own replicas from the log replicas.
	 */
	if (a->nodes->n > count_zones(a) && (a->log_replicas->count == 0 || a->log_replicas->away)) {
		visit_groups(a, &pass, balance_replicas);
		if (pass.moves == 0 && pass.leads == 0)
			visit_groups(a, &pass, balance_leaders);
	}
	a->rebalance->under_way = pass.moves + pass.leads + pass.leaving;
	took = aa_cpu_ms(a) - began;
	if (a->rebalance->under_way > 0)
		a->rebalance->next_at = a->now + PASS_MS + aa_rest_ms(took, PASS_REST);
	else
		a->rebalance->next_at = a->now + IDLE_MS + aa_rest_ms(took, IDLE_REST);
}

/* --- for node_admin.c --------------------------------------------------------------------------------------------- */

static void count_stuck(struct aa *a, struct pass *pass, struct group_view *g)
{
	uint32_t from = 0;

	while (from < g->n && g->node[from] != pass->of)
		from++;
	pass->stuck += from < g->n && choose_target(a, g, from) == NULL;
}

bool rebalance_can_drain(struct aa *a, const struct aa_node *n)
{
	struct pass pass = { .of = n };

	recount_load(a);
	visit_groups(a, &pass, count_stuck);
	return pass.stuck == 0;
}

size_t rebalance_count_replicas(struct aa *a, const struct aa_node *n)
{
	recount_load(a);
	return n->load.replicas > n->nreports ? n->load.replicas : n->nreports;
}
