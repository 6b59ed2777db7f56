#include "balance/readiness.h"

#include <stdlib.h>

#include "balance/completeness.h"
#include "base/mem.h"
#include "env/reply.h"
#include "nodes/nodes.h"

struct count {
	const struct autoadmin_node *n;
	size_t member, behind; /* groups */
};

static bool has_caught_up(const struct autoadmin *a, const struct group_view *g, uint32_t member)
{
	struct completeness c;

	completeness_describe(a, g, &c);
	return !(c.p.replica[member].lacks & SAFETY_LACKS_ANY_ROWS) && safety_keeps_up(&c.p, 0, member);
}

/* Is n about to become a member again: in place of a lost disk, or of the log replica that stands in for it? */
static bool is_returning(const struct group_view *g, const struct autoadmin_node *n)
{
	const struct replica_report *s = replicas_on(n, g->p->group);

	if (n->wanted != NODE_ACTIVE)
		return false;
	if (replicas_log_member(g->s) < g->n && s != NULL && s->role != PX_LOG)
		return replicas_has_member(s, n->incarnation);
	for (uint32_t i = 0; i < g->n; i++)
		if (g->node[i] == NULL)
			return group_view_in_zone(g, n->zone) == g->n;
	return false;
}

static void count_group(struct autoadmin *a, void *arg, struct group_view *g)
{
	struct count *c = arg;
	uint32_t at = group_view_member(g, c->n);

	c->member += at < g->n;
	if (g->leader == NULL)
		return;
	if (at == g->n)
		c->behind += is_returning(g, c->n);
	else if (g->s->roles[at] == PX_STORAGE)
		c->behind += !has_caught_up(a, g, at);
}

/* To be freed; NULL: it is ready. */
static char *why_not(struct autoadmin *a, const struct autoadmin_node *n, bool was_ready)
{
	struct count c = { .n = n };

	if (n == NULL)
		return mem_str("has not joined the cluster yet");
	if (!was_ready || n->wanted != NODE_ACTIVE)
		group_view_each(a, count_group, &c);
	if (n->wanted != NODE_ACTIVE && c.member == 0)
		return NULL;
	if (!node_is_up(n) || !n->known)
		return mem_str("does not answer");
	if (n->sick)
		return mem_str(node_is_suspended(n) ? "runs from an older copy, or has diverged"
		                                    : "has a disk that hangs");
	if (was_ready)
		return NULL;
	if (!nodes_all_known(a))
		return mem_str("may not have caught up");
	return c.behind > 0 ? mem_fmt("has not caught up in %zu partition%s", c.behind, c.behind == 1 ? "" : "s")
	                    : NULL;
}

void readiness_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                       const struct msg_node_ready *q)
{
	char *why = why_not(a, nodes_by_name(a, m->name), q->was_ready);

	for (size_t i = 0; why == NULL && i < a->nodes->n; i++) {
		const struct autoadmin_node *n = a->nodes->v[i];
		char *its;

		if (!bytes_eq(node_host(n), m->name) || bytes_is(m->name, n->name) || !node_has_joined(n))
			continue;
		its = why_not(a, n, q->was_ready);
		why = its != NULL ? mem_fmt("is ready, but node %s %s", n->name, its) : NULL;
		free(its);
	}
	reply_result(a, conn, rid, why != NULL ? RESULT_CONFLICT : RESULT_OK, why);
	free(why);
}
