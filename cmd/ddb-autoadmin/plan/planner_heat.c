/* planner_heat: the steps that take heat off a node: leadership transfers, moves of replicas, and splits. */
#include <stdlib.h>

#include "base/mem.h"
#include "plan/planner_impl.h"

#define PATIENCE_MS 10000
/*
 * The target of a step ends at least this many per cent below what the source had.  So each step makes the cluster more
 * even by more than the noise of the reports, and no series of steps leads back.
 */
#define GAIN 10
#define TRANSFER_MIN (PERCENT / 100) /* less heat is not worth a leadership transfer */
#define MOVE_MIN (PERCENT / 20)      /* or a move */
/*
 * A split cannot be undone, so it takes a partition with much heat, and a node that is really busy.  A node that is
 * only much busier than the others waits SPLIT_LATE times as long.
 */
#define SPLIT_HEAT_MIN (10 * PERCENT)
#define SPLIT_PRESSURE_MIN (50 * PERCENT)
#define SPLIT_LATE_PRESSURE_MIN (35 * PERCENT)
#define SPLIT_LATE 8
#define OPTIONS_MAX (2 * PX_MEMBERS_MAX)

/* One way to take heat off a node. */
struct option {
	struct planner_step step;
	uint32_t relief, burden; /* what that node loses, and what step.to gains */
};

/* The search for the best step of one node. */
struct search {
	struct plan *p;
	uint16_t node;
	uint16_t *coolest; /* by zone: two nodes, since one of them may have the partition already */
};

static bool is_open(const struct planner_node *n)
{
	return n->usable && n->measured;
}

static uint32_t pressure_of(const struct plan *p, uint16_t node)
{
	return p->c->node[node].pressure;
}

/* --- options ------------------------------------------------------------------------------------------------------ */

/* now: leave out the nodes that cannot begin a move at present. */
static void find_coolest(struct search *s, bool now)
{
	const struct plan *p = s->p;

	for (size_t i = 0; i < 2 * p->c->nzones; i++)
		s->coolest[i] = NOBODY;
	for (uint16_t i = 0; i < p->c->nnodes; i++) {
		const struct planner_node *n = &p->c->node[i];
		uint16_t *two = &s->coolest[2 * n->zone];

		if (!is_open(n) || n->replicas >= NODE_GROUPS_MAX || (now && !planner_may_move(p, i)) ||
		    !planner_space_fits(&p->c->node[s->node], n, 0))
			continue;
		if (two[0] == NOBODY || n->pressure < pressure_of(p, two[0])) {
			two[1] = two[0];
			two[0] = i;
		} else if (two[1] == NOBODY || n->pressure < pressure_of(p, two[1])) {
			two[1] = i;
		}
	}
}

/* Where the replica on `member` could go; NOBODY: nowhere. */
static uint16_t target_for(const struct search *s, const struct planner_partition *x, uint16_t member)
{
	const struct planner_node *node = s->p->c->node;
	const uint16_t *two = &s->coolest[2 * node[member].zone];
	uint16_t to = two[two[0] == member];

	return !x->degraded && to != NOBODY && planner_space_fits(&node[member], &node[to], x->bytes) ? to : NOBODY;
}

/*
 * A follower can only move its replica.  A leader can also give its leadership to another member, or to the node to
 * which that member's replica moves first.
 */
static size_t list_options(const struct search *s, uint32_t partition, struct option out[OPTIONS_MAX])
{
	const struct planner_partition *x = &s->p->c->partition[partition];
	const struct planner_node *node = s->p->c->node;
	bool leads = planner_position(x, s->node) == x->leader;
	uint32_t own = planner_heat_on(x, s->node), extra = x->leader_heat - x->follower_heat;
	struct planner_step step = { .partition = partition, .leads = leads, .relieved = s->node };
	size_t n = 0;

	for (unsigned i = 0; i < x->nmembers; i++) {
		uint16_t member = x->member[i];

		if (!leads && member != s->node)
			continue;
		step.action = PLANNER_MOVE;
		step.from = member;
		step.to = target_for(s, x, member);
		if (step.to != NOBODY && (!leads || node[step.to].may_lead))
			out[n++] = (struct option){ step, member == s->node ? own : extra, own };
		step.action = PLANNER_LEAD;
		step.from = s->node;
		step.to = member;
		if (member != s->node && is_open(&node[member]) && node[member].may_lead)
			out[n++] = (struct option){ step, extra, extra };
	}
	return n;
}

static uint32_t excess_of(const struct search *s)
{
	return pressure_of(s->p, s->node) > s->p->warm ? pressure_of(s->p, s->node) - s->p->warm : 0;
}

static bool gains(const struct search *s, uint16_t to, uint32_t burden)
{
	return ((uint64_t)pressure_of(s->p, to) + burden) * 100 <= (uint64_t)pressure_of(s->p, s->node) * (100 - GAIN);
}

static bool is_worthwhile(const struct search *s, const struct option *o)
{
	if (!gains(s, o->step.to, o->burden))
		return false;
	return o->step.action == PLANNER_LEAD ? o->relief >= TRANSFER_MIN
	                                      : o->relief >= MOVE_MIN && o->relief >= excess_of(s) / 100;
}

static bool is_allowed(const struct plan *p, const struct planner_step *step)
{
	if (planner_rests(p, &p->c->partition[step->partition], step->to))
		return false;
	return step->action == PLANNER_LEAD ? planner_may_transfer(p, step->from) : planner_may_move(p, step->from);
}

/*
 * Lower is better.  First come steps that take a good part of the excess, and leave their target cool: leadership
 * transfers, then moves.  Within each rank, the higher of the two pressures afterwards decides.  Among the other steps,
 * too, a move has to be clearly better than a transfer, because it copies rows.
 */
static uint64_t score_of(const struct search *s, const struct option *o)
{
	uint32_t had = pressure_of(s->p, s->node), source = had - o->relief;
	uint32_t target = pressure_of(s->p, o->step.to) + o->burden;
	bool moves = o->step.action == PLANNER_MOVE;
	uint64_t rank = o->relief >= excess_of(s) / 10 && target <= s->p->warm ? moves : 2;

	return (rank << 40) + (source > target ? source : target) + (moves ? had / 100 * GAIN : 0);
}

/* False: these partitions offer no step. */
static bool find_step(struct search *s, const uint32_t *partitions, size_t n, struct planner_step *best)
{
	uint64_t least = UINT64_MAX;

	find_coolest(s, true);
	for (size_t i = 0; i < n; i++) {
		const struct planner_partition *x = &s->p->c->partition[partitions[i]];
		struct option options[OPTIONS_MAX];
		size_t noptions = x->settled && x->leader_heat > 0 ? list_options(s, partitions[i], options) : 0;

		for (const struct option *o = options; o < options + noptions; o++)
			if (is_worthwhile(s, o) && score_of(s, o) < least && is_allowed(s->p, &o->step)) {
				least = score_of(s, o);
				*best = o->step;
			}
	}
	return least != UINT64_MAX;
}

static struct search search_new(struct plan *p)
{
	return (struct search){ .p = p, .coolest = mem_new((2 * p->c->nzones + 1) * sizeof(uint16_t)) };
}

/* --- splits ------------------------------------------------------------------------------------------------------- */

/*
 * A split helps if the whole partition would make any other node hot, but some node has room for a part of it.  That
 * may take a second split, if the others are nearly as busy.  Budgets and
 * rests do not count here: they only delay a move.  Returns the node for the half, or NOBODY.
 */
static uint16_t taker_of_half(const struct search *s, uint32_t partition)
{
	struct option options[OPTIONS_MAX];
	size_t n = list_options(s, partition, options);
	uint16_t taker = NOBODY;

	for (const struct option *o = options; o < options + n; o++) {
		if (o->relief < SPLIT_HEAT_MIN)
			continue;
		if (gains(s, o->step.to, o->burden) && pressure_of(s->p, o->step.to) + o->burden <= s->p->hot)
			return NOBODY;
		if (gains(s, o->step.to, SPLIT_HEAT_MIN / 2) &&
		    (taker == NOBODY || pressure_of(s->p, o->step.to) < pressure_of(s->p, taker)))
			taker = o->step.to;
	}
	return taker;
}

static void split_hottest(struct search *s)
{
	struct planner_step step = {
		.action = PLANNER_SPLIT,
		.reason = PLANNER_HEAT,
		.from = s->node,
		.relieved = s->node,
	};
	uint32_t most = 0;
	size_t n;
	const uint32_t *on = planner_partitions_on(s->p, s->node, &n);

	find_coolest(s, false);
	for (size_t i = 0; i < n; i++) {
		const struct planner_partition *x = &s->p->c->partition[on[i]];
		uint16_t taker = NOBODY;

		if (x->settled && x->splittable && planner_heat_on(x, s->node) > most)
			taker = taker_of_half(s, on[i]);
		if (taker == NOBODY)
			continue;
		most = planner_heat_on(x, s->node);
		step.partition = on[i];
		step.to = taker;
	}
	if (most > 0)
		planner_take(s->p, step);
}

/* The member that leads the fewest groups, among those that this leadership would not make busier than it must. */
static uint16_t other_leader(const struct plan *p, const struct planner_partition *x)
{
	const struct planner_node *node = p->c->node, *leader = &node[x->member[x->leader]];
	uint32_t limit = leader->pressure > p->warm ? leader->pressure : p->warm;
	uint16_t best = NOBODY;

	for (unsigned i = 0; i < x->nmembers; i++) {
		const struct planner_node *n = &node[x->member[i]];

		if (n != leader && n->usable && n->may_lead &&
		    n->pressure + x->leader_heat - x->follower_heat <= limit &&
		    (best == NOBODY || n->leads < node[best].leads))
			best = x->member[i];
	}
	return best;
}

/* The split has shown that the heat lasts, so this waits for no round. */
void planner_heat_part(struct plan *p)
{
	struct search s = search_new(p);

	for (uint32_t i = 0; i < p->c->npartitions && p->n < p->max; i++) {
		const struct planner_partition *x = &p->c->partition[i];
		struct planner_step step;

		if (!x->to_part || !x->settled)
			continue;
		s.node = x->member[x->leader];
		if (!find_step(&s, &i, 1, &step))
			step = (struct planner_step){ .action = PLANNER_LEAD,
				                      .partition = i,
				                      .from = s.node,
				                      .to = other_leader(p, x),
				                      .leads = true,
				                      .relieved = s.node };
		step.reason = PLANNER_PART;
		if (step.to != NOBODY && is_allowed(p, &step))
			planner_take(p, step);
	}
	free(s.coolest);
}

/* --- rounds ------------------------------------------------------------------------------------------------------- */

static void note_since(uint64_t *since, bool is, uint64_t now)
{
	if (!is)
		*since = 0;
	else if (*since == 0)
		*since = now;
}

static bool has_lasted(const struct plan *p, uint64_t since, uint64_t ms)
{
	return since != 0 && (p->c->at_once || p->now >= since + ms);
}

/* Returns whether there was any step. */
static bool shed_heat(struct search *s)
{
	struct plan *p = s->p;
	struct planner_step step;
	size_t before = p->n, n;
	const uint32_t *on = planner_partitions_on(p, s->node, &n);

	while (p->n < p->max && pressure_of(p, s->node) > p->warm && find_step(s, on, n, &step)) {
		step.reason = PLANNER_HEAT;
		planner_take(p, step);
	}
	return p->n > before;
}

static bool needs_split(const struct plan *p, const struct planner_node *n)
{
	uint64_t wait_ms = p->c->split_ms * (n->pressure >= SPLIT_PRESSURE_MIN ? 1 : SPLIT_LATE);

	return p->c->splits > 0 && n->pressure > p->hot && n->pressure >= SPLIT_LATE_PRESSURE_MIN &&
	       planner_is_certain(p, n->memory.excess) && has_lasted(p, n->memory.hot_since, wait_ms);
}

/* A node and its pressure as one number, so that a sort by that number is by pressure, the highest first. */
static uint64_t order_of(const struct plan *p, uint16_t node)
{
	return (uint64_t)(UINT32_MAX - pressure_of(p, node)) << 16 | node;
}

/*
 * One hot node begins a round, and in a round every warm node sheds heat.  If each node only looked after itself, some
 * would always be just short of hot, and noise alone would move their partitions.
 */
void planner_heat_shed(struct plan *p)
{
	struct search s = search_new(p);
	uint64_t *order = mem_new((p->c->nnodes + 1) * sizeof *order);
	uint64_t patience = p->c->split_ms > 0 && p->c->split_ms < PATIENCE_MS ? p->c->split_ms : PATIENCE_MS;
	size_t nwarm = 0;

	for (uint16_t i = 0; i < p->c->nnodes; i++) {
		struct planner_node *n = &p->c->node[i];

		note_since(&n->memory.warm_since, is_open(n) && n->pressure > p->warm, p->now);
		note_since(&n->memory.hot_since, is_open(n) && n->memory.excess > 0, p->now);
		if (n->memory.warm_since != 0)
			order[nwarm++] = order_of(p, i);
	}
	qsort(order, nwarm, sizeof *order, mem_order_u64);
	for (size_t i = 0; i < nwarm; i++) {
		const struct planner_node *n = &p->c->node[(uint16_t)order[i]];
		bool hot = planner_is_certain(p, n->memory.excess) && has_lasted(p, n->memory.hot_since, patience);

		s.node = (uint16_t)order[i];
		if (hot && shed_heat(&s))
			planner_prolong_round(p);
		else if (!hot && planner_in_round(p) && has_lasted(p, n->memory.warm_since, patience))
			shed_heat(&s);
		if (p->n < p->max && needs_split(p, n))
			split_hottest(&s);
	}
	free(order);
	free(s.coolest);
}
