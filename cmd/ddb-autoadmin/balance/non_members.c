#include "balance/non_members.h"

#include "balance/completeness.h"
#include "balance/growth.h"
#include "control/groups.h"
#include "control/proposed.h"

#define LEAVE_MS 300 /* between two requests to leave one group */

/*
 * An empty storage replica has nothing to lose.  A log replica also stays while a member is away, because it may be
 * about to stand in for that one; safety takes such a member to lack its rows.
 */
static bool may_leave(const struct autoadmin *a, const struct group_view *g, const struct replica_report *s)
{
	if (g->leader == NULL)
		return false; /* the election may need this replica's vote (proposed.c) */
	return (s->role != PX_LOG && s->applied == 0) || completeness_without(a, g, SAFETY_GOES, s->node, NULL).safe;
}

/*
 * Is s too old to succeed the only member?  It would get another snapshot when it is the only member itself, and then
 * nobody has the change log or the unarchived log.
 */
static bool is_outdated(const struct group_view *g, const struct replica_report *s)
{
	const struct replica_report *only = g->n == 1 && g->whole ? replicas_on(g->node[0], g->p->group) : NULL;

	if (only == NULL || s->applied == 0 || growth_is_under_way(g) ||
	    !(only->first_stream > 0 || only->need.keeps == MSG_KEEPS_UNARCHIVED))
		return false;
	return s->committed + 1 < only->log_begins || !replicas_has_member(s, g->s->member[0]);
}

/*
 * An empty replica asks for a snapshot only if its own configuration does not name it, and it asks only the members of
 * that configuration.  So a replica with an outdated configuration may wait for ever.  Such a replica leaves, and its
 * node joins anew.
 */
bool non_members_can_join(const struct group_view *g, const struct replica_report *s)
{
	bool knows_a_member = false;

	if (is_outdated(g, s))
		return false;
	for (uint32_t i = 0; i < g->n; i++)
		knows_a_member |= replicas_has_member(s, g->s->member[i]);
	/* A joiner whose holes hide its resident rows reports PX_LOG.  Another snapshot would have the same holes. */
	return (s->role != PX_LOG || s->damage == MSG_DAMAGE_LOST) &&
	       (s->applied > 0 || (knows_a_member && !replicas_has_member(s, s->node->incarnation)));
}

size_t non_members_dismiss(struct autoadmin *a, struct group_view *g, const struct autoadmin_node *joiner)
{
	size_t waiting = 0;

	for (const struct replica_report *s = replicas_of(a, g->p->group); s != NULL; s = s->next) {
		struct autoadmin_node *n = s->node;

		if (group_view_has_member(g, n) ||
		    ((n == joiner || growth_has_joiner(g, n)) && non_members_can_join(g, s)))
			continue;
		if (node_is_up(n) && n->known && may_leave(a, g, s) && a->now >= g->p->leave_at + LEAVE_MS) {
			if (proposed_is_none(a, g->p, g->leader))
				groups_leave(a, n, g->p);
			else
				waiting++;
		}
	}
	return waiting;
}

/*
 * 2: the replica has rows or change records, and runs.  1: it has them and may come back, so nobody is to declare them
 * lost; or it runs, and has a log that may bring older rows up to date.  0: it is no source.
 */
static int worth_as_source(const struct replica_report *s)
{
	bool runs = node_is_up(s->node) && !s->node->sick;

	if (s->node->wanted == NODE_LOST || node_is_suspended(s->node))
		return 0;
	return s->applied > 0 || s->first_stream > 0 ? 1 + runs : runs && s->committed > 0;
}

/*
 * Is s outside the configuration, as the replica `told` knows it?  A replica that has missed a change of members learns
 * of it from its leader.  Without a leader, it must be told of the new members, because it may need their entries.
 */
static bool is_outside(const struct group_view *g, const struct replica_report *s, const struct replica_report *told)
{
	return !group_view_has_member(g, s->node) ||
	       (g->leader == NULL && s != told && !replicas_has_member(told, s->node->incarnation));
}

static struct replica_non_members list_sources(const struct autoadmin *a, const struct group_view *g,
                                               const struct replica_report *told)
{
	struct replica_non_members list = { { 0 } };
	size_t n = 0;

	for (int worth = 2; worth > 0; worth--)
		for (const struct replica_report *s = replicas_of(a, g->p->group); s != NULL; s = s->next)
			if (is_outside(g, s, told) && worth_as_source(s) == worth && n < MSG_NON_MEMBERS_MAX)
				list.incarnation[n++] = s->node->incarnation;
	return list;
}

bool non_members_are_needed(struct autoadmin *a, uint64_t group)
{
	const struct autoadmin_table *t;
	struct autoadmin_partition *p = state_partition_of(a, group, &t);
	struct group_view g;

	return p != NULL && group_view_of(a, p, t, &g) && list_sources(a, &g, g.s).incarnation[0] != 0 &&
	       (completeness_of_members(a, &g) & (SAFETY_LACKS_ROWS | SAFETY_LACKS_CHANGE_LOG)) != 0;
}

/* The only member keeps the log behind the snapshot of its successor, however long that takes to become complete. */
void non_members_set_need(struct autoadmin *a, const struct group_view *g, const struct autoadmin_node *joiner)
{
	const struct replica_report *s = joiner != NULL && g->n == 1 ? replicas_on(joiner, g->p->group) : NULL;
	const struct replica_report *led = g->leader != NULL ? replicas_on(g->leader, g->p->group) : NULL;
	struct replica_need need = {
		.archived = led != NULL ? led->archived : 0,
		.keeps = completeness_is_archived(a, g->t) ? MSG_KEEPS_UNARCHIVED : MSG_KEEPS_NOTHING,
		.joiner_from = s != NULL && s->applied > 0 ? s->committed + 1 : 0,
	};

	for (const struct replica_report *told = replicas_of(a, g->p->group); told != NULL; told = told->next) {
		need.non_members = list_sources(a, g, told);
		replicas_set_need(told, &need);
	}
}
