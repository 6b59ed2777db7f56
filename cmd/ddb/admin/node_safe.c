#include "admin/node_safe.h"

#include <string.h>

#define LAG_MAX 10000u /* log entries; a replica that lacks more would keep writes waiting */

static bool keeps_up(const struct cluster_state_partition *p, const struct cluster_state_replica *x)
{
	for (size_t i = 0; i < p->replicas_n; i++)
		if (x->committed + LAG_MAX < p->replicas[i].committed)
			return false;
	return x->up;
}

static bool needs_node(const struct cluster_state_partition *p, const char *node)
{
	bool member = false;
	size_t others = 0;

	for (size_t i = 0; i < p->replicas_n; i++)
		if (strcmp(p->replicas[i].node, node) == 0)
			member = p->replicas[i].voting;
		else
			others += p->replicas[i].voting && keeps_up(p, &p->replicas[i]);
	return member && others <= (p->members > 0 ? p->members : p->replicas_n) / 2;
}

/* If the node has the only complete member that is up: another member, which is not complete yet.  Else NULL. */
static const struct cluster_state_replica *dependent_of(const struct cluster_state_partition *p, const char *node)
{
	const struct cluster_state_replica *dependent = NULL;
	bool complete = false;

	for (const struct cluster_state_replica *x = p->replicas; x < p->replicas + p->replicas_n; x++) {
		if (!x->voting || !x->up)
			continue;
		if (strcmp(x->lacks, "-") != 0)
			dependent = x;
		else if (strcmp(x->node, node) == 0)
			complete = true;
		else
			return NULL;
	}
	return complete ? dependent : NULL;
}

unsigned node_safe(const struct cluster_state *s, const char *node, struct buf *why)
{
	const struct cluster_state_replica *dependent = NULL;
	const char *awaited = NULL;
	bool several = false;
	unsigned unsafe = 0;

	for (size_t k = 0; k < s->partitions_n; k++) {
		const struct cluster_state_partition *p = &s->partitions[k];

		if (dependent_of(p, node) != NULL)
			dependent = dependent_of(p, node);
		else if (!needs_node(p, node))
			continue;
		unsafe++;
		for (const struct cluster_state_replica *x = p->replicas; x < p->replicas + p->replicas_n; x++)
			if (strcmp(x->node, node) != 0 && !keeps_up(p, x)) {
				several |= awaited != NULL && strcmp(awaited, x->node) != 0;
				awaited = x->node;
			}
	}
	if (awaited != NULL && !several)
		buf_fmt(why, "%s is down or behind", awaited);
	else if (several)
		buf_str(why, "several nodes are down or behind");
	else if (dependent != NULL)
		buf_fmt(why, "no other replica is complete yet; %s lacks the %s", dependent->node, dependent->lacks);
	else if (unsafe > 0)
		buf_str(why, "there are too few other replicas");
	return unsafe;
}
