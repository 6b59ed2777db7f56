#include "events/leaderless.h"

#include "catalogue/state.h"
#include "nodes/replicas.h"

#define SETTLE_MS 1000 /* a transfer or a split has ended by then */

static bool is_heard(const struct replica_report *s)
{
	return node_is_up(s->node) && s->node->known;
}

/* Is a node of that group yet to report on what began at that time? */
static bool is_unreported(const struct autoadmin *a, uint64_t group, uint64_t began)
{
	for (const struct replica_report *s = replicas_of(a, group); began != 0 && s != NULL; s = s->next)
		if (is_heard(s) && s->asked_at < began + SETTLE_MS)
			return true;
	return false;
}

static bool lacks_leader(const struct autoadmin *a, const struct autoadmin_partition *p)
{
	for (const struct replica_report *s = replicas_of(a, p->group); s != NULL; s = s->next)
		if (s->leading == 2 && is_heard(s))
			return false;
	return !is_unreported(a, p->group, p->handed_at) && !is_unreported(a, p->parent, p->handed_at);
}

size_t leaderless_count(const struct autoadmin *a)
{
	size_t n = 0;

	for (const struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next)
		for (size_t i = 0; t->serving && i < t->nparts; i++)
			n += lacks_leader(a, &t->part[i]);
	return n;
}
