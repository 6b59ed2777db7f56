/*
 * planner_even: evens out the numbers of replicas within a zone, and of leaderships among all nodes.  That spreads the
 * data, and the traffic that is yet to come.  It gives way to heat: idle partitions move first, and the others only to
 * nodes that stay well below the mean.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"
#include "plan/planner_impl.h"

/* In a round, a node with too few replicas or leaderships is filled up to this pressure. */
#define COOL_MIN (20 * PERCENT)
#define COOL_OF_MEAN 90 /* per cent */
/* Steps for heat make the numbers uneven all the time.  In a busy cluster only a node below this is worth filling. */
#define FEW_OF_MEAN 85 /* per cent */

/* A node that lacks so many further leaderships has been away.  Each has too little heat to be moved for that. */
#define MANY_LEADS 64

/* Replicas in a zone, or leaderships in the cluster. */
struct tally {
	uint64_t sum, nodes;
};

static bool is_few(uint32_t has, const struct tally *all)
{
	return 100 * has * all->nodes < FEW_OF_MEAN * all->sum;
}

/* The pressure up to which n gets idle partitions, or those with heat.  It has `has` of `all`. */
static uint32_t fill_limit(const struct plan *p, const struct planner_node *n, bool idle, uint32_t has,
                           const struct tally *all)
{
	bool few = is_few(has, all);

	if (idle)
		return few || p->c->mean < QUIET ? p->hot : QUIET;
	if (few && (planner_in_round(p) || planner_is_certain(p, n->memory.lack)))
		return planner_limit(p->c->mean, COOL_OF_MEAN, COOL_MIN);
	return QUIET;
}

static bool is_candidate(const struct planner_partition *x, bool idle)
{
	return x->settled && !x->degraded && (x->leader_heat == 0) == idle;
}

static void take_step(struct plan *p, struct planner_step step, bool idle)
{
	if (!idle && planner_is_certain(p, p->c->node[step.to].memory.lack))
		planner_prolong_round(p);
	planner_take(p, step);
}

/* --- replicas ----------------------------------------------------------------------------------------------------- */

struct zone {
	struct tally replicas;
	uint16_t emptiest; /* the node that is to get the next replica */
	uint32_t limit;    /* its fill_limit */
};

static bool is_emptier(const struct planner_node *a, const struct planner_node *b)
{
	if (planner_space_is_short(a) != planner_space_is_short(b))
		return planner_space_is_short(b);
	return a->replicas < b->replicas;
}

/* False: no zone has a move to make. */
static bool find_emptiest(const struct plan *p, bool idle, struct zone *zones)
{
	const struct planner_node *node = p->c->node;

	for (size_t i = 0; i < p->c->nzones; i++)
		zones[i].emptiest = NOBODY;
	for (uint16_t i = 0; i < p->c->nnodes; i++) {
		struct zone *z = &zones[node[i].zone];
		uint32_t limit = fill_limit(p, &node[i], idle, node[i].replicas, &z->replicas);

		if (node[i].usable && node[i].pressure < limit && planner_may_move(p, i) &&
		    (z->emptiest == NOBODY || is_emptier(&node[i], &node[z->emptiest]))) {
			z->emptiest = i;
			z->limit = limit;
		}
	}
	for (uint16_t i = 0; i < p->c->nnodes; i++) {
		uint16_t emptiest = zones[node[i].zone].emptiest;

		if (node[i].usable && emptiest != NOBODY && node[i].replicas >= node[emptiest].replicas + 2)
			return true;
	}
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

static bool move_a_replica(struct plan *p, uint32_t partition, const struct zone *zones)
{
	const struct planner_partition *x = &p->c->partition[partition];
	const struct planner_node *node = p->c->node;

	for (unsigned i = 0; i < x->nmembers; i++) {
		const struct zone *z = &zones[node[x->member[i]].zone];
		uint16_t from = x->member[i], to = z->emptiest;
		struct planner_step step;

		if (to == NOBODY || node[from].replicas < node[to].replicas + 2)
			continue;
		step = planner_move_of(p, partition, from, to, PLANNER_COUNT);
		if (may_even(p, &step, z->limit)) {
			take_step(p, step, x->leader_heat == 0);
			return true;
		}
	}
	return false;
}

static void even_replicas(struct plan *p, bool idle)
{
	struct zone *zones = mem_new(p->c->nzones * sizeof *zones);
	bool uneven;

	for (const struct planner_node *n = p->c->node; n < p->c->node + p->c->nnodes; n++)
		if (n->usable) {
			zones[n->zone].replicas.sum += n->replicas;
			zones[n->zone].replicas.nodes++;
		}
	uneven = find_emptiest(p, idle, zones);
	for (uint32_t i = 0; uneven && i < p->c->npartitions && p->n < p->max; i++)
		if (is_candidate(&p->c->partition[i], idle) && move_a_replica(p, i, zones))
			uneven = find_emptiest(p, idle, zones);
	free(zones);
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
static void fill_with_leaders(struct plan *p, uint16_t to, bool idle, uint32_t limit)
{
	const struct planner_node *node = p->c->node;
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

/* With one node a zone, a small difference is left to heat. */
static void even_leaders(struct plan *p, bool idle)
{
	const struct planner_node *node = p->c->node;
	struct tally all = { 0 };
	uint32_t most = 0;

	for (uint16_t i = 0; i < p->c->nnodes; i++) {
		all.sum += node[i].leads;
		all.nodes += node[i].usable;
		if (node[i].leads > most)
			most = node[i].leads;
	}
	for (uint16_t i = 0; i < p->c->nnodes; i++) {
		bool lacks_many = is_few(node[i].leads + MANY_LEADS, &all);
		uint32_t limit = fill_limit(p, &node[i], idle, node[i].leads, &all);

		if (lacks_many)
			limit = MAX(limit, p->c->mean);
		if ((lacks_many || p->c->nnodes > p->c->nzones) && node[i].leads + 2 <= most && is_still(p, &node[i]) &&
		    node[i].may_lead && node[i].pressure < limit)
			fill_with_leaders(p, i, idle, limit);
	}
}

void planner_even_leaders(struct plan *p)
{
	if (p->any_idle)
		even_leaders(p, true);
	even_leaders(p, false);
}
