#include "plan/planner.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"
#include "plan/planner_impl.h"

/* Below these pressures a node has room for anything that it has got, however idle the others are. */
#define HOT_MIN (25 * PERCENT)
#define WARM_MIN (20 * PERCENT)
#define HOT_OF_MEAN 120 /* per cent */
#define WARM_OF_MEAN 110
#define COLD_OF_MEAN 75
/* What a saturated node has to turn away does not show in its pressure.  So it counts as much hotter than that. */
#define SATURATED (95 * PERCENT)
#define SATURATED_OF_MEAN 33 /* per cent beyond hot */

/*
 * Among a thousand nodes, noise takes some across any limit all the time.  So the distance beyond a limit is summed
 * over time, and the distance on the other side is subtracted (Page's CUSUM, 1954).  The sum must reach the mean
 * pressure times this: a node at twice the mean is certainly hot after 6 s, one at 1.3 times after 50 s.
 */
#define CERTAIN_MS 5000
#define GAP_MAX_MS 10000 /* between two plans; a longer one counts as this */

#define ROUND_MS 60000
#define REST_MS 30000 /* a partition stays where its heat has taken it */

#define AHEAD 16 /* elements of an array that are prefetched */

#define TRANSFERS_OF_NODE 4 /* in one plan */
#define REPLICAS_PER_TRANSFER 128
#define NODES_PER_MOVE 4 /* each move loads the disks of two nodes, so half of the nodes are left alone */

uint32_t planner_limit(uint32_t mean, uint32_t percent, uint32_t least)
{
	uint32_t limit = (uint32_t)((uint64_t)mean * percent / 100);

	return limit > least ? limit : least;
}

/* No pressure exceeds 100 %, so in a very busy cluster a limit is only a part of the way from the mean to that. */
static uint32_t busy_limit(uint32_t limit, uint32_t mean, uint32_t parts)
{
	uint32_t most = mean < 100 * PERCENT ? mean + (100 * PERCENT - mean) / parts : limit;

	return limit < most ? limit : most;
}

static uint32_t hot_limit(uint32_t mean)
{
	return busy_limit(planner_limit(mean, HOT_OF_MEAN, HOT_MIN), mean, 2);
}

static uint32_t warm_limit(uint32_t mean)
{
	return busy_limit(planner_limit(mean, WARM_OF_MEAN, WARM_MIN), mean, 4);
}

unsigned planner_shuns(const struct planner_node *n, uint32_t mean)
{
	return (planner_space_is_short(n) ? PLANNER_SHUNS_FULL : 0) |
	       (n->pressure > hot_limit(mean) ? PLANNER_SHUNS_HOT : 0);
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

/* A pass takes time in proportion to the partitions, so the number of passes must not grow with them. */
uint32_t planner_transfers_max(uint64_t replicas)
{
	return (uint32_t)MAX(TRANSFERS_OF_NODE, replicas / REPLICAS_PER_TRANSFER);
}

bool planner_may_transfer(const struct plan *p, uint16_t from)
{
	return p->c->at_once || p->transfers[from] < planner_transfers_max(p->c->node[from].replicas);
}

static bool remembers(const struct plan *p, const struct planner_partition_memory *m)
{
	return m->moved_at != 0 && p->now < m->moved_at + PLANNER_MEMORY_MS;
}

/* A step leaves up to two nodes.  A partition that could not remember them stays where it is. */
bool planner_rests(const struct plan *p, const struct planner_partition *x, uint16_t to)
{
	const struct planner_partition_memory *m = &x->memory;

	if (!remembers(p, m))
		return false;
	for (unsigned i = 0; i < m->nleft; i++)
		if (m->left[i] == p->c->node[to].id)
			return true;
	return m->nleft + 2 > PLANNER_LEFT_MAX || (m->rests && !p->c->at_once && p->now < m->moved_at + REST_MS);
}

/* Even numbers alone lead nowhere in circles, so their steps are remembered only where heat could undo them. */
static void remember(const struct plan *p, struct planner_partition *x, const struct planner_step *s)
{
	struct planner_partition_memory *m = &x->memory;

	if (s->reason == PLANNER_COUNT && p->c->mean < QUIET)
		return;
	if (!remembers(p, m))
		m->nleft = 0;
	m->moved_at = p->now;
	m->rests = s->reason != PLANNER_COUNT;
	m->left[m->nleft++] = p->c->node[s->from].id;
	if (s->relieved != s->from)
		m->left[m->nleft++] = p->c->node[s->relieved].id;
}

static uint64_t certainty(const struct plan *p)
{
	return (uint64_t)p->c->mean * CERTAIN_MS;
}

bool planner_is_certain(const struct plan *p, uint64_t sum)
{
	return sum > 0 && (p->c->at_once || sum >= certainty(p));
}

/* A sum grows no further than is needed, so that it is soon gone when its cause is.  The first plan counts as 1 ms. */
static void add_up(const struct plan *p, uint64_t *sum, int64_t beyond)
{
	uint64_t before = p->c->memory.planned_at, gap_ms = before != 0 && before < p->now ? p->now - before : 1;
	int64_t total = (int64_t)*sum + beyond * (int64_t)(gap_ms < GAP_MAX_MS ? gap_ms : GAP_MAX_MS);

	*sum = total < 0 ? 0 : (uint64_t)total < certainty(p) ? (uint64_t)total : certainty(p);
}

static void watch_nodes(const struct plan *p)
{
	for (struct planner_node *n = p->c->node; n < p->c->node + p->c->nnodes; n++) {
		int64_t beyond = (int64_t)n->pressure - p->hot;

		if (beyond > 0 && n->pressure >= SATURATED)
			beyond += p->c->mean / 100 * SATURATED_OF_MEAN;
		add_up(p, &n->memory.excess, beyond);
		add_up(p, &n->memory.lack, (int64_t)p->cold - n->pressure);
	}
	p->c->memory.planned_at = p->now;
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

/* sign: 1 adds x to the figures of its nodes, -1 takes it away. */
static inline void weigh_partition(struct planner_node *node, const struct planner_partition *x, int sign)
{
	uint32_t one = (uint32_t)sign, following = one * x->follower_heat, leading = one * x->leader_heat;
	unsigned nmembers = x->nmembers, leader = x->leader;

	for (unsigned i = 0; i < nmembers; i++) {
		struct planner_node *n = &node[x->member[i]];

		n->pressure += following;
		n->replicas += one;
	}
	if (leader < nmembers) {
		struct planner_node *n = &node[x->member[leader]];

		n->pressure += leading - following;
		n->leads += one;
	}
}

/* The partitions of a large cluster fit no cache.  Asking for them early halves the time of a pass. */
static void fetch_ahead(const struct planner_partition *x, const struct planner_partition *end)
{
	__builtin_prefetch(end - x > AHEAD ? x + AHEAD : x);
}

static void weigh_partitions(struct plan *p)
{
	const struct planner_partition *end = p->c->partition + p->c->npartitions;
	struct planner_node *node = p->c->node;
	bool any_idle = false, any_to_part = false;

	for (const struct planner_partition *x = p->c->partition; x < end; x++) {
		fetch_ahead(x, end);
		weigh_partition(node, x, 1);
		any_idle |= x->leader_heat == 0;
		any_to_part |= x->to_part;
	}
	p->any_idle = any_idle;
	p->any_to_part = any_to_part;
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
	weigh_partitions(p);
	for (size_t i = 0; i < c->nnodes; i++) {
		struct planner_node *n = &c->node[i];

		n->pressure_before = n->pressure;
		if (n->usable && n->measured) {
			sum += n->pressure;
			measured++;
		}
	}
	c->mean = measured > 0 ? (uint32_t)(sum / measured) : 0;
	p->hot = hot_limit(c->mean);
	p->warm = warm_limit(c->mean);
	p->cold = planner_limit(c->mean, COLD_OF_MEAN, QUIET);
}

static void list_partitions_by_node(struct plan *p)
{
	const struct planner_cluster *c = p->c;
	const struct planner_partition *x = c->partition, *end = x + c->npartitions;
	uint32_t *first = mem_new((c->nnodes + 1) * sizeof *first), *on, all = 0;

	/* first[i + 1] is the next free place of node i, and so ends as the first one of node i + 1. */
	for (size_t i = 0; i < c->nnodes; i++) {
		first[i + 1] = all;
		all += c->node[i].replicas;
	}
	on = mem_resize(NULL, (all + AHEAD) * sizeof *on);
	for (uint32_t i = 0; x < end; i++, x++) {
		fetch_ahead(x, end);
		for (unsigned j = 0, nmembers = x->nmembers; j < nmembers; j++) {
			uint32_t *place = &on[first[x->member[j] + 1]++];

			*place = i;
			__builtin_prefetch(place + AHEAD, 1);
		}
	}
	p->first = first;
	p->on = on;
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
	weigh_partition(c->node, x, -1);
	if (s.action == PLANNER_MOVE) {
		x->member[planner_position(x, s.from)] = s.to;
		c->node[s.from].moves++;
		c->node[s.to].moves++;
		c->moves++;
		planner_space_reserve(c, s.to, x->bytes);
	} else {
		p->transfers[s.from]++;
	}
	if (s.leads)
		x->leader = (uint8_t)planner_position(x, s.to);
	weigh_partition(c->node, x, 1);
	remember(p, x, &s);
}

size_t planner_plan(struct planner_cluster *c, uint64_t now, struct planner_step *steps, size_t max)
{
	struct plan p = { .c = c,
		          .now = now,
		          .steps = steps,
		          .max = max,
		          .transfers = mem_new((c->nnodes + 1) * sizeof *p.transfers) };

	weigh_nodes(&p);
	watch_nodes(&p);
	if (p.any_to_part)
		planner_heat_part(&p);
	if (c->only_parts)
		p.max = p.n;
	planner_space_free(&p);
	planner_heat_shed(&p);
	if (c->nnodes > c->nzones) /* else replicas have no choice */
		planner_even_replicas(&p);
	planner_even_leaders(&p);
	free(p.transfers);
	free(p.first);
	free(p.on);
	return p.n;
}
