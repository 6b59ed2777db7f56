#include "control/proposed.h"

#include "base/log.h"
#include "catalog/lease.h"
#include "catalog/state.h"
#include "control/groups.h"
#include "nodes/nodes.h"
#include "nodes/replicas.h"

#define ANSWER_MS 5000

static void create_missing(struct aa *a, const struct aa_partition *p, const struct aa_table *t, struct bytes members)
{
	struct msg_member m;
	struct bytes part;

	while (msg_list_next(&members, &part) && msg_get_member(part, &m, MSG_VERSION)) {
		struct aa_node *n = nodes_find(a, m.replica);

		if (n == NULL || !node_is_up(n) || !n->known || replicas_on(n, p->group) != NULL ||
		    replicas_has_member(replicas_newest(a, p->group), m.replica))
			continue;
		if (m.role == PX_LOG ? groups_join_log(a, n, p, t) : groups_join(a, n, p, t))
			log_info("group %llu: node %s gets a replica, because an unfinished change of members needs "
			         "its vote",
			         (unsigned long long)p->group, n->name);
	}
}

static void on_proposed(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	const struct replica_report *newest;
	const struct aa_partition *p;
	const struct aa_table *t;
	struct msg_group_proposed m;
	struct aa *a = arg;

	if (outcome != CORE_ANSWERED || type != MSG_group_proposed || !msg_get_group_proposed(body, &m, MSG_VERSION) ||
	    !lease_active(a))
		return;
	newest = replicas_newest(a, m.group);
	p = newest != NULL && m.slot > newest->config_slot ? state_partition_of(a, m.group, &t) : NULL;
	if (p != NULL)
		create_missing(a, p, t, m.members);
}

void proposed_ask(struct aa *a, uint64_t group)
{
	for (const struct replica_report *s = replicas_of(a, group); s != NULL; s = s->next)
		if (node_is_up(s->node))
			PEER_CALL(s->node->peer, group_proposal, &(struct msg_group_proposal){ group }, ANSWER_MS,
			          on_proposed, a);
}
