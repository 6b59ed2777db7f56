#include "control/proposed.h"

#include <stdlib.h>

#include "base/log.h"
#include "catalogue/lease.h"
#include "catalogue/state.h"
#include "control/groups.h"
#include "nodes/nodes.h"
#include "nodes/replicas.h"

#define ANSWER_MS 5000
#define ASK_MS 300 /* between two questions to a leader */

static void create_missing(struct autoadmin *a, const struct autoadmin_partition *p, const struct autoadmin_table *t,
                           struct bytes members)
{
	struct msg_member m;
	struct bytes part;

	while (msg_list_next(&members, &part) && msg_get_member(part, &m, MSG_VERSION)) {
		struct autoadmin_node *n = nodes_find(a, m.replica);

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
	const struct autoadmin_partition *p;
	const struct autoadmin_table *t;
	struct msg_group_proposed m;
	struct autoadmin *a = arg;

	if (outcome != CORE_ANSWERED || type != MSG_group_proposed || !msg_get_group_proposed(body, &m, MSG_VERSION) ||
	    !lease_active(a))
		return;
	newest = replicas_newest(a, m.group);
	p = newest != NULL && m.slot > newest->config_slot ? state_partition_of(a, m.group, &t) : NULL;
	if (p != NULL)
		create_missing(a, p, t, m.members);
}

void proposed_ask(struct autoadmin *a, uint64_t group)
{
	for (const struct replica_report *s = replicas_of(a, group); s != NULL; s = s->next)
		if (node_is_up(s->node))
			PEER_CALL(s->node->peer, group_proposal, &(struct msg_group_proposal){ group }, ANSWER_MS,
			          on_proposed, a);
}

/* --- before a replica leaves -------------------------------------------------------------------------------------- */

struct question {
	struct autoadmin_node *leader;
	uint64_t group;
	struct no_proposal word; /* if the answer is that nothing is proposed */
};

/* Nodes of earlier versions do not know the question, and answer with MSG_done. */
static bool says_none(unsigned type, struct bytes body)
{
	struct msg_group_proposed m;

	return type == MSG_done ||
	       (type == MSG_group_proposed && msg_get_group_proposed(body, &m, MSG_VERSION) && m.members.n == 0);
}

static void on_leader_answer(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct question *q = arg;
	const struct autoadmin_table *t;
	struct autoadmin_partition *p = state_partition_of(q->leader->a, q->group, &t);

	if (p != NULL && outcome == CORE_ANSWERED && says_none(type, body)) {
		p->no_proposal = q->word;
		p->no_proposal.status = q->leader->statuses;
		q->leader->poll.done_at = 0;
	}
	free(q);
}

/*
 * Three answers of one leader in one ballot prove it.  A status of this epoch has fenced earlier autoadmins.  Then no
 * change was proposed.  A later status shows any change that was chosen before.
 */
bool proposed_is_none(struct autoadmin *a, struct autoadmin_partition *p, struct autoadmin_node *leader)
{
	const struct replica_report *s = replicas_on(leader, p->group);
	const struct no_proposal *word = &p->no_proposal;
	struct question *q;

	if (s->leading != 2 || s->epoch != a->lease->epoch)
		return false;
	if (word->epoch == s->epoch && word->ballot == s->ballot && word->reconfigurations == p->reconfigurations)
		return s->status > word->status && s->config_slot == replicas_newest(a, p->group)->config_slot;
	if (a->now < word->ask_at)
		return false;
	p->no_proposal.ask_at = a->now + ASK_MS;
	q = mem_new(sizeof *q);
	*q = (struct question){ leader, p->group, { s->epoch, s->ballot, p->reconfigurations, 0, 0 } };
	if (!PEER_CALL(leader->peer, group_proposal, &(struct msg_group_proposal){ p->group }, ANSWER_MS,
	               on_leader_answer, q))
		free(q);
	return false;
}
