#include "plan/planner.h"

#include <stdlib.h>

#include "base/mem.h"
#include "plan/planner_impl.h"

/* Below these pressures a node has room for anything that it has got, however idle the others are. */
#define HOT_MIN (25 * PERCENT)
#define WARM_MIN (20 * PERCENT)
#define HOT_OF_MEAN 120 /* per cent */
#define WARM_OF_MEAN 110

#define ROUND_MS 60000
#define REST_MS 30000 /* a partition stays where its heat has taken it */

#define TRANSFERS_OF_NODE 4 /* in one plan */
#define NODES_PER_MOVE 4    /* each move loads the disks of two nodes, so half of the nodes are left alone */

uint32_t planner_limit(uint32_t mean, uint32_t percent, uint32_t least)
{
	uint32_t limit = (uint32_t)((uint64_t)mean * percent / 100);

	return limit > least ? limit : least;
}

unsigned planner_shuns(const struct planner_node *n, uint32_t mean)
{
	return (planner_space_is_short(n) ? PLANNER_SHUNS_FULL : 0) |
	       (n->pressure > planner_limit(mean, HOT_OF_MEAN, HOT_MIN) ? PLANNER_SHUNS_HOT : 0);
}

/* --- budgets and hysteresis --------------------------------------------------------------------------------------- */

uint32_t planner_moves_max(size_t nodes)
{
	return nodes / NODES_PER_MOVE > PLANNER_MOVES_OF_NODE ? (uint32_t)(nodes / NODES_PER_MOVE)
	                                                      : PLANNER_MOVES_OF_NODE;
}

bool planner_may_move(const struct plan *p, uint16_t node)
{
	const struct planner_cluster *c = p->c;

	return c->at_once || (c->moves < planner_moves_max(c->nnodes) && c->node[node].moves < PLANNER_MOVES_OF_NODE);
}

bool planner_may_transfer(const struct plan *p, uint16_t from)
{
	return p->c->at_once || p->transfers[from] < TRANSFERS_OF_NODE;
}

bool planner_rests(const struct plan *p, const struct planner_partition *x, uint16_t to)
{
	if (x->memory.moved_at == 0)
		return false;
	if (x->memory.left == p->c->node[to].id)
		return p->now < x->memory.moved_at + PLANNER_MEMORY_MS;
	return !p->c->at_once && p->now < x->memory.moved_at + REST_MS;
}

bool planner_in_round(const struct plan *p)
{
	return p->now < p->c->memory.round_until;
}

void planner_prolong_round(struct plan *p)
{
	p->c->memory.round_until = p->now + ROUND_MS;
}

/* --- the cluster -------------------------------------------------------------------------------------------------- */

unsigned planner_position(const struct planner_partition *x, uint16_t node)
{
	unsigned i = 0;

	while (i < x->nmembers && x->member[i] != node)
		i++;
	return i;
}

uint32_t planner_heat_on(const struct planner_partition *x, uint16_t node)
{
	return planner_position(x, node) == x->leader ? x->leader_heat : x->follower_heat;
}

static void add_partition(struct planner_cluster *c, const struct planner_partition *x)
{
	for (unsigned i = 0; i < x->nmembers; i++) {
		struct planner_node *n = &c->node[x->member[i]];

		n->pressure += i == x->leader ? x->leader_heat : x->follower_heat;
		n->replicas++;
		n->leads += i == x->leader;
	}
}

static void remove_partition(struct planner_cluster *c, const struct planner_partition *x)
{
	for (unsigned i = 0; i < x->nmembers; i++) {
		struct planner_node *n = &c->node[x->member[i]];

		n->pressure -= i == x->leader ? x->leader_heat : x->follower_heat;
		n->replicas--;
		n->leads -= i == x->leader;
	}
}

/*
 * A node's pressure is taken to be the heat of its replicas, not what it reports of itself.  The report follows a move
 * only after seconds, in which more and more would be moved for the same cause.
 */
static void weigh_nodes(struct plan *p)
{
	struct planner_cluster *c = p->c;
	uint64_t sum = 0, measured = 0;

	for (size_t i = 0; i < c->nnodes; i++)
		c->node[i].pressure = c->node[i].replicas = c->node[i].leads = 0;
	for (size_t i = 0; i < c->npartitions; i++) {
		add_partition(c, &c->partition[i]);
		p->any_idle |= c->partition[i].leader_heat == 0;
	}
	for (size_t i = 0; i < c->nnodes; i++) {
		struct planner_node *n = &c->node[i];

		n->pressure_before = n->pressure;
		if (n->usable && n->measured) {
			sum += n->pressure;
			measured++;
		}
	}
	c->mean = measured > 0 ? (uint32_t)(sum / measured) : 0;
	p->hot = planner_limit(c->mean, HOT_OF_MEAN, HOT_MIN);
	p->warm = planner_limit(c->mean, WARM_OF_MEAN, WARM_MIN);
}

static void list_partitions_by_node(struct plan *p)
{
	const struct planner_cluster *c = p->c;
	uint32_t all = 0;

	/* first[i + 1] is the next free place of node i, and so ends as the first one of node i + 1. */
	p->first = mem_new((c->nnodes + 1) * sizeof *p->first);
	for (size_t i = 0; i < c->nnodes; i++) {
		p->first[i + 1] = all;
		all += c->node[i].replicas;
	}
	p->on = mem_resize(NULL, (all + 1) * sizeof *p->on);
	for (uint32_t i = 0; i < c->npartitions; i++)
		for (unsigned j = 0; j < c->partition[i].nmembers; j++)
			p->on[p->first[c->partition[i].member[j] + 1]++] = i;
}

const uint32_t *planner_partitions_on(struct plan *p, uint16_t node, size_t *n)
{
	if (p->first == NULL)
		list_partitions_by_node(p);
	*n = p->first[node + 1] - p->first[node];
	return p->on + p->first[node];
}

/* --- steps -------------------------------------------------------------------------------------------------------- */

struct planner_step planner_move_of(const struct plan *p, uint32_t partition, uint16_t from, uint16_t to,
                                    enum planner_reason reason)
{
	const struct planner_partition *x = &p->c->partition[partition];

	return (struct planner_step){ .action = PLANNER_MOVE,
		                      .reason = reason,
		                      .partition = partition,
		                      .from = from,
		                      .to = to,
		                      .leads = planner_position(x, from) == x->leader,
		                      .relieved = from };
}

void planner_take(struct plan *p, struct planner_step s)
{
	struct planner_cluster *c = p->c;
	struct planner_partition *x = &c->partition[s.partition];

	s.pressure = c->node[s.relieved].pressure;
	p->steps[p->n++] = s;
	x->settled = false;
	if (s.action == PLANNER_SPLIT) {
		c->splits--;
		return;
	}
	remove_partition(c, x);
	if (s.action == PLANNER_MOVE) {
		x->member[planner_position(x, s.from)] = s.to;
		c->node[s.from].moves++;
		c->node[s.to].moves++;
		c->moves++;
	} else if (p->transfers[s.from] < TRANSFERS_OF_NODE) {
		p->transfers[s.from]++;
	}
	if (s.leads)
		x->leader = (uint8_t)planner_position(x, s.to);
	add_partition(c, x);
	if (s.reason != PLANNER_COUNT)
		x->memory = (struct planner_partition_memory){ p->now, c->node[s.relieved].id };
}

size_t planner_plan(struct planner_cluster *c, uint64_t now, struct planner_step *steps, size_t max)
{
	struct plan p = { .c = c, .now = now, .steps = steps, .max = max, .transfers = mem_new(c->nnodes + 1) };

	weigh_nodes(&p);
	planner_space_free(&p);
	planner_heat_part(&p);
	planner_heat_shed(&p);
	/* With one node a zone replicas have no choice, and leaders move only for their heat. */
	if (c->nnodes > c->nzones) {
		planner_even_replicas(&p);
		planner_even_leaders(&p);
	}
	free(p.transfers);
	free(p.first);
	free(p.on);
	return p.n;
}
