/* What a simulator's judge may see of a store_mem: its real contents, whatever the node believes. */
#include "cmd/ddb-node/store/change_log_id.h"
#include "store_mem_impl.h"

static struct state *state_of(struct group *g, bool durable)
{
	return durable ? &g->states[0] : store_mem_last(g);
}

struct holes *store_mem_holes_of(const struct store_mem *m, uint64_t group, bool durable)
{
	struct group *g = store_mem_find(m, group);

	return g != NULL && g->n > 0 ? state_of(g, durable)->holes : NULL;
}

bool store_mem_each_change(const struct store_mem *m, uint64_t group, bool durable,
                           void (*visit)(void *arg, struct bytes key), void *arg)
{
	bool holed = false;

	for (struct group *g = m->groups; g != NULL; g = g->hh.next) {
		const struct state *s;
		struct rowtree_walk walk;
		struct bytes key, row;

		if (g->n == 0 || change_log_id_group(g->group) != group)
			continue;
		s = state_of(g, durable);
		holed |= s->holes != NULL;
		rowtree_seek(s->holes != NULL ? s->remains : s->root, BYTES_NONE, false, &walk);
		while (rowtree_next(&walk, &key, &row))
			visit(arg, key);
	}
	return holed;
}
