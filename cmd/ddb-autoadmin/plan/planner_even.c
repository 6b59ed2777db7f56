/*
 * planner_even: evens out the numbers of replicas within a zone, and of leaderships among all nodes.  That spreads the
 * data, and the traffic that is yet to come.  It gives way to heat: idle partitions move first, and the others only to
 * nodes that stay well below the mean.
 */
#include <stdlib.h>

#include "base/mem.h"
#include "plan/planner_impl.h"

/* A node below the first limit begins a round, in which nodes are filled up to the second. */
#define COLD_MIN (15 * PERCENT)
#define COOL_MIN (20 * PERCENT)
#define COLD_OF_MEAN 75 /* per cent */
#define COOL_OF_MEAN 90

/* The pressure up to which a node gets idle partitions, or those with heat. */
static uint32_t fill_limit(const struct plan *p, bool idle)
{
	if (idle)
		return p->hot;
	return planner_in_round(p) ? planner_limit(p->c->mean, COOL_OF_MEAN, COOL_MIN)
	                           : planner_limit(p->c->mean, COLD_OF_MEAN, COLD_MIN);
}

static bool is_candidate(const struct planner_partition *x, bool idle)
{
	return x->settled && !x->degraded && (x->leader_heat == 0) == idle;
}

static void take_step(struct plan *p, struct planner_step step, bool idle)
{
	if (!idle && p->c->node[step.to].pressure < planner_limit(p->c->mean, COLD_OF_MEAN, COLD_MIN))
		planner_prolong_round(p);
	planner_take(p, step);
}

/* --- replicas ----------------------------------------------------------------------------------------------------- */

/* Set emptiest[zone] to the node that is to get the next replica there.  False: no zone has a move to make. */
static bool find_emptiest(const struct plan *p, uint32_t limit, uint16_t *emptiest)
{
	const struct planner_node *node = p->c->node;

	for (size_t i = 0; i < p->c->nzones; i++)
		emptiest[i] = NOBODY;
	for (uint16_t i = 0; i < p->c->nnodes; i++) {
		uint16_t *best = &emptiest[node[i].zone];

		if (node[i].usable && node[i].pressure < limit && planner_may_move(p, i) &&
		    (*best == NOBODY || planner_space_is_short(&node[*best]) > planner_space_is_short(&node[i]) ||
		     (planner_space_is_short(&node[*best]) == planner_space_is_short(&node[i]) &&
		      node[i].replicas < node[*best].replicas)))
			*best = i;
	}
	for (uint16_t i = 0; i < p->c->nnodes; i++)
		if (node[i].usable && emptiest[node[i].zone] != NOBODY &&
		    node[i].replicas >= node[emptiest[node[i].zone]].replicas + 2)
			return true;
	return false;
}

static bool may_even(const struct plan *p, const struct planner_step *step, uint32_t limit)
{
	const struct planner_partition *x = &p->c->partition[step->partition];
	const struct planner_node *from = &p->c->node[step->from], *to = &p->c->node[step->to];

	return from->usable && to->pressure + planner_heat_on(x, step->from) <= limit &&
	       (!step->leads || to->may_lead) && planner_may_move(p, step->from) &&
	       planner_space_fits(from, to, x->bytes) && !planner_rests(p, x, step->to);
}

static bool move_a_replica(struct plan *p, uint32_t partition, const uint16_t *emptiest, uint32_t limit)
{
	const struct planner_partition *x = &p->c->partition[partition];
	const struct planner_node *node = p->c->node;

	for (unsigned i = 0; i < x->nmembers; i++) {
		uint16_t from = x->member[i], to = emptiest[node[from].zone];
		struct planner_step step;

		if (to == NOBODY || node[from].replicas < node[to].replicas + 2)
			continue;
		step = planner_move_of(p, partition, from, to, PLANNER_COUNT);
		if (may_even(p, &step, limit)) {
			take_step(p, step, x->leader_heat == 0);
			return true;
		}
	}
	return false;
}

static void even_replicas(struct plan *p, bool idle)
{
	uint16_t *emptiest = mem_new(p->c->nzones * sizeof *emptiest);
	uint32_t limit = fill_limit(p, idle);
	bool uneven = find_emptiest(p, limit, emptiest);

	for (uint32_t i = 0; uneven && i < p->c->npartitions && p->n < p->max; i++)
		if (is_candidate(&p->c->partition[i], idle) && move_a_replica(p, i, emptiest, limit))
			uneven = find_emptiest(p, limit, emptiest);
	free(emptiest);
}

void planner_even_replicas(struct plan *p)
{
	if (p->any_idle)
		even_replicas(p, true);
	even_replicas(p, false);
}

/* --- leaderships -------------------------------------------------------------------------------------------------- */

/* Moves change the numbers of leaderships, so those of a node are evened out when its moves have ended. */
static bool is_still(const struct plan *p, const struct planner_node *n)
{
	return n->usable && (n->moves == 0 || p->c->at_once);
}

/* Give `to` leaderships from members that have at least two more. */
static void fill_with_leaders(struct plan *p, uint16_t to, bool idle)
{
	const struct planner_node *node = p->c->node;
	uint32_t limit = fill_limit(p, idle);
	size_t n;
	const uint32_t *on = planner_partitions_on(p, to, &n);

	for (size_t i = 0; i < n && p->n < p->max; i++) {
		const struct planner_partition *x = &p->c->partition[on[i]];
		uint16_t from = is_candidate(x, idle) ? x->member[x->leader] : to;

		if (node[from].leads >= node[to].leads + 2 && is_still(p, &node[from]) &&
		    node[to].pressure + x->leader_heat - x->follower_heat <= limit && planner_may_transfer(p, from) &&
		    !planner_rests(p, x, to))
			take_step(p,
			          (struct planner_step){ .action = PLANNER_LEAD,
			                                 .reason = PLANNER_COUNT,
			                                 .partition = on[i],
			                                 .from = from,
			                                 .to = to,
			                                 .leads = true,
			                                 .relieved = from },
			          idle);
	}
}

static void even_leaders(struct plan *p, bool idle)
{
	const struct planner_node *node = p->c->node;
	uint32_t most = 0, limit = fill_limit(p, idle);

	for (uint16_t i = 0; i < p->c->nnodes; i++)
		if (node[i].leads > most)
			most = node[i].leads;
	for (uint16_t i = 0; i < p->c->nnodes; i++)
		if (node[i].leads + 2 <= most && is_still(p, &node[i]) && node[i].may_lead && node[i].pressure < limit)
			fill_with_leaders(p, i, idle);
}

void planner_even_leaders(struct plan *p)
{
	if (p->any_idle)
		even_leaders(p, true);
	even_leaders(p, false);
}
