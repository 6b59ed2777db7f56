#include "balance/group_view.h"

#include <string.h>

#include "nodes/nodes.h"

bool group_view_of(struct autoadmin *a, struct autoadmin_partition *p, const struct autoadmin_table *t,
                   struct group_view *g)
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

void group_view_each(struct autoadmin *a, void (*visit)(struct autoadmin *a, void *arg, struct group_view *g),
                     void *arg)
{
	struct group_view g;

	if (group_view_of(a, &a->state->catalogue, NULL, &g))
		visit(a, arg, &g);
	for (struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next)
		for (size_t i = 0; i < t->nparts; i++)
			if (group_view_of(a, &t->part[i], t, &g))
				visit(a, arg, &g);
}

uint32_t group_view_member(const struct group_view *g, const struct autoadmin_node *n)
{
	uint32_t i = 0;

	while (i < g->n && (n == NULL || g->node[i] != n))
		i++;
	return i;
}

uint32_t group_view_leaving(const struct group_view *g)
{
	uint32_t i = 0;

	while (i < g->n && (g->node[i] == NULL || g->node[i]->wanted == NODE_ACTIVE))
		i++;
	return i;
}

uint32_t group_view_in_zone(const struct group_view *g, const char *zone)
{
	uint32_t i = 0;

	while (i < g->n && (g->node[i] == NULL || strcmp(g->node[i]->zone, zone) != 0))
		i++;
	return i;
}

bool group_view_is_current(const struct group_view *g, const struct autoadmin_node *n)
{
	const struct replica_report *s = replicas_on(n, g->p->group);

	return s != NULL && s->applied > 0 && s->config_slot == g->s->config_slot;
}

bool group_view_shuns_leading(const struct group_view *g, const struct autoadmin_node *n)
{
	const struct replica_report *s = replicas_on(n, g->p->group);

	return n->sick || node_shuns_leading(n) || (s != NULL && s->damage == MSG_DAMAGE_REPAIRING);
}
