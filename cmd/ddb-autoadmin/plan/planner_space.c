/* planner_space: which disks have room for a replica, and the moves away from one that is nearly full. */
#include <sys/param.h>

#include "plan/planner_impl.h"

/* Thousandths of a disk. */
#define SHORT_FROM 900
#define FILL_UP_TO 800
#define ALIKE 10    /* disks that differ by less are taken to be one, which several nodes share */
#define WORTH_MIN 1 /* a smaller replica is not worth a move */

#define SHED_MS 60000 /* compaction has given the space of a replica back by then */

static uint64_t used_with(const struct planner_node *n, uint64_t bytes)
{
	uint64_t thousandth = n->disk_bytes / 1000 + 1;

	if (n->disk_bytes == 0)
		return 0;
	return bytes >= n->free_bytes ? 1000 : 1000 - (n->free_bytes - bytes) / thousandth;
}

bool planner_space_is_short(const struct planner_node *n)
{
	return used_with(n, 0) >= SHORT_FROM;
}

bool planner_space_fits(const struct planner_node *from, const struct planner_node *to, uint64_t bytes)
{
	return used_with(to, bytes) <= FILL_UP_TO ||
	       (used_with(to, 0) <= used_with(from, 0) + ALIKE && bytes < to->free_bytes / 4);
}

void planner_space_reserve(struct planner_cluster *c, uint16_t node, uint64_t bytes)
{
	uint16_t host = c->node[node].host;

	for (struct planner_node *n = c->node; host != 0 && n < c->node + c->nnodes; n++)
		if (n->host == host)
			n->free_bytes -= MIN(n->free_bytes, bytes);
}

/* The node of the same zone with the emptiest disk; NOBODY: none has room. */
static uint16_t roomiest_beside(const struct plan *p, const struct planner_node *from)
{
	const struct planner_node *node = p->c->node;
	uint16_t best = NOBODY;

	for (uint16_t i = 0; i < p->c->nnodes; i++)
		if (node[i].zone == from->zone && node[i].usable && node[i].disk_bytes > 0 && node[i].moves == 0 &&
		    node[i].replicas < NODE_GROUPS_MAX && used_with(&node[i], 0) < FILL_UP_TO &&
		    (best == NOBODY || used_with(&node[i], 0) < used_with(&node[best], 0)))
			best = i;
	return best;
}

static void shed_largest(struct plan *p, uint16_t from, uint16_t to)
{
	struct planner_node *source = &p->c->node[from];
	const struct planner_node *target = &p->c->node[to];
	uint64_t most = source->disk_bytes / 1000 * WORTH_MIN;
	struct planner_step best = { .to = NOBODY };
	size_t n;
	const uint32_t *on = planner_partitions_on(p, from, &n);

	for (size_t i = 0; i < n; i++) {
		const struct planner_partition *x = &p->c->partition[on[i]];
		struct planner_step step = planner_move_of(p, on[i], from, to, PLANNER_SPACE);

		if (x->settled && !x->degraded && x->bytes > most && used_with(target, x->bytes) <= FILL_UP_TO &&
		    target->pressure + planner_heat_on(x, from) <=
		            (source->pressure > p->hot ? source->pressure : p->hot) &&
		    (!step.leads || target->may_lead) && !planner_rests(p, x, to)) {
			most = x->bytes;
			best = step;
		}
	}
	if (best.to != NOBODY)
		planner_take(p, best);
}

/* One replica at a time, because the free space shows a move only some time after its end. */
void planner_space_free(struct plan *p)
{
	for (uint16_t i = 0; i < p->c->nnodes && p->n < p->max; i++) {
		struct planner_node *n = &p->c->node[i];
		uint16_t to;

		if (!n->usable || !planner_space_is_short(n))
			continue;
		if (n->moves == 0 && planner_may_move(p, i) &&
		    (n->memory.shed_at == 0 || p->now >= n->memory.shed_at + SHED_MS) &&
		    (to = roomiest_beside(p, n)) != NOBODY)
			shed_largest(p, i, to);
		if (n->moves > 0)
			n->memory.shed_at = p->now;
	}
}
