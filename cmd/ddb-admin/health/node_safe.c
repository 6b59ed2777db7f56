#include "health/node_safe.h"

#include <string.h>

#define LAG_MAX 10000u /* log entries; a replica that lacks more would keep writes waiting */

struct question {
	const struct cluster_state *s;
	const struct node_safe_seen *seen;
	struct node_safe_set nodes;
};

struct reasons { /* of all unsafe partitions */
	const char *awaited, *disk;
	bool several; /* are awaited */
	const struct node_safe_link *link;
	const struct cluster_state_replica *dependent;
};

static bool stops(const struct question *q, const char *node)
{
	for (size_t i = 0; i < q->nodes.n; i++)
		if (strcmp(q->nodes.v[i], node) == 0)
			return true;
	return false;
}

static bool keeps_up(const struct question *q, const struct cluster_state_partition *p,
                     const struct cluster_state_replica *x)
{
	for (size_t i = 0; i < p->replicas_n; i++)
		if (x->committed + LAG_MAX < p->replicas[i].committed)
			return false;
	for (size_t i = 0; i < q->seen->mute_n; i++)
		if (strcmp(q->seen->mute[i], x->node) == 0)
			return false;
	return x->up;
}

static bool has_hung_disk(const struct question *q, const char *node)
{
	for (size_t i = 0; i < q->s->troubles_n; i++)
		if (strcmp(q->s->troubles[i].kind, "disk") == 0 && strcmp(q->s->troubles[i].source, node) == 0)
			return true;
	return false;
}

/* Each of two nodes dials the other, and they need both connections.  NULL if these would work. */
static const struct node_safe_link *break_between(const struct question *q, const char *a, const char *b)
{
	for (size_t i = 0; i < q->seen->links_n; i++) {
		const struct node_safe_link *l = &q->seen->links[i];
		bool joins = (strcmp(l->from, a) == 0 && strcmp(l->to, b) == 0) ||
		             (strcmp(l->from, b) == 0 && strcmp(l->to, a) == 0);

		if (joins && (l->via == NULL || stops(q, l->via)))
			return l;
	}
	return NULL;
}

static bool counts(const struct question *q, const struct cluster_state_partition *p,
                   const struct cluster_state_replica *x)
{
	for (size_t i = 0; i < p->replicas_n; i++)
		if (p->replicas[i].leads && break_between(q, p->replicas[i].node, x->node) != NULL)
			return false;
	return x->voting && !stops(q, x->node) && keeps_up(q, p, x) && !has_hung_disk(q, x->node);
}

/* One member must reach enough of the others to lead them. */
static bool has_quorum(const struct question *q, const struct cluster_state_partition *p)
{
	const struct cluster_state_replica *end = p->replicas + p->replicas_n;

	for (const struct cluster_state_replica *x = p->replicas; x < end; x++) {
		size_t reached = 0;

		for (const struct cluster_state_replica *y = p->replicas; y < end; y++)
			reached += counts(q, p, y) && break_between(q, x->node, y->node) == NULL;
		if (counts(q, p, x) && reached > (p->members > 0 ? p->members : p->replicas_n) / 2)
			return true;
	}
	return false;
}

/* A node that is no member may still carry the traffic between members. */
static bool needs_node(const struct question *q, const struct cluster_state_partition *p)
{
	bool member = false;

	for (size_t i = 0; i < p->replicas_n; i++)
		member |= p->replicas[i].voting && stops(q, p->replicas[i].node);
	return !has_quorum(q, p) && (member || has_quorum(&(struct question){ .s = q->s, .seen = q->seen }, p));
}

/* If the node has the only complete member that is up: another member, which is not complete yet.  Else NULL. */
static const struct cluster_state_replica *dependent_of(const struct question *q,
                                                        const struct cluster_state_partition *p)
{
	const struct cluster_state_replica *dependent = NULL;
	bool complete = false;

	for (const struct cluster_state_replica *x = p->replicas; x < p->replicas + p->replicas_n; x++) {
		if (!x->voting || !x->up)
			continue;
		if (strcmp(x->lacks, "-") != 0)
			dependent = x;
		else if (stops(q, x->node))
			complete = true;
		else
			return NULL;
	}
	return complete ? dependent : NULL;
}

static void add_reasons(const struct question *q, const struct cluster_state_partition *p, struct reasons *r)
{
	for (const struct cluster_state_replica *x = p->replicas; x < p->replicas + p->replicas_n; x++) {
		if (stops(q, x->node))
			continue;
		if (!keeps_up(q, p, x)) {
			r->several |= r->awaited != NULL && strcmp(r->awaited, x->node) != 0;
			r->awaited = x->node;
		}
		if (has_hung_disk(q, x->node))
			r->disk = x->node;
		for (size_t i = 0; i < p->replicas_n && r->link == NULL; i++)
			r->link = break_between(q, x->node, p->replicas[i].node);
	}
}

static void put_reason(const struct reasons *r, struct buf *why)
{
	if (r->disk != NULL)
		buf_fmt(why, "the disk of %s hangs", r->disk);
	else if (r->link != NULL && r->link->via != NULL)
		buf_fmt(why, "%s reaches %s only through %s", r->link->from, r->link->to, r->link->via);
	else if (r->link != NULL)
		buf_fmt(why, "%s does not reach %s", r->link->from, r->link->to);
	else if (r->several)
		buf_str(why, "several nodes are down or behind");
	else if (r->awaited != NULL)
		buf_fmt(why, "%s is down or behind", r->awaited);
	else if (r->dependent != NULL)
		buf_fmt(why, "no other replica is complete yet; %s lacks the %s", r->dependent->node,
		        r->dependent->lacks);
	else
		buf_str(why, "there are too few other replicas");
}

unsigned node_safe(const struct cluster_state *s, const struct node_safe_seen *seen, struct node_safe_set nodes,
                   struct buf *why)
{
	const struct question q = { s, seen, nodes };
	struct reasons r = { 0 };
	unsigned unsafe = 0;

	for (const struct cluster_state_partition *p = s->partitions; p < s->partitions + s->partitions_n; p++) {
		if (dependent_of(&q, p) != NULL)
			r.dependent = dependent_of(&q, p);
		else if (!needs_node(&q, p))
			continue;
		unsafe++;
		add_reasons(&q, p, &r);
	}
	if (unsafe > 0)
		put_reason(&r, why);
	return unsafe;
}
