#include "admin/levels.h"

#include <stdlib.h>

#include "admin/cluster_state.h"
#include "base/mem.h"

static void add_process(struct levels *v, char *name, unsigned level)
{
	MEM_PUSH(v->process, v->n, (struct levels_process){ name, level });
}

void levels_fini(struct levels *v)
{
	for (size_t i = 0; i < v->n; i++)
		free(v->process[i].name);
	free(v->process);
	*v = (struct levels){ 0 };
}

bool levels_all_support(const struct levels *v, unsigned level)
{
	for (size_t i = 0; i < v->n; i++)
		if (v->process[i].level < level)
			return false;
	return true;
}

int levels_ask(struct rpc *l, const struct cluster *c, struct levels *out)
{
	/* ddb-gac is left out: it stores nothing, and not every cluster runs it. */
	const struct {
		const char *kind;
		const struct cluster_addrs *a;
	} others[] = {
		{ "autoadmin", &c->autoadmin },
		{ "memds", &c->memds },
		{ "router", &c->router },
	};
	struct cluster_state s = { 0 };
	int code = cluster_state_fetch(&s, l, c);

	*out = (struct levels){ .cluster = s.level > 0 ? (unsigned)s.level : FORMAT_LEVEL_FIRST };
	if (code != 0)
		return code;
	/* An autoadmin of level 1 does not report the levels of nodes, so each node whose address we know is asked. */
	for (size_t i = 0; i < s.nodes_n; i++) {
		const struct cluster_node *known = cluster_node(c, s.nodes[i].name);

		add_process(out, mem_fmt("node %s", s.nodes[i].name),
		            known != NULL ? rpc_level(l, known->addr) : (unsigned)s.nodes[i].level);
	}
	cluster_state_fini(&s);
	for (size_t k = 0; k < ARRAY_LEN(others); k++)
		for (size_t i = 0; i < others[k].a->n; i++)
			add_process(out, mem_fmt("%s %s", others[k].kind, others[k].a->v[i]),
			            rpc_level(l, others[k].a->v[i]));
	return 0;
}
