#include "balance/standings.h"

#include <stdlib.h>

#include "balance/completeness.h"
#include "catalogue/lease.h"
#include "env/reply.h"
#include "events/events.h"
#include "events/troubles.h"
#include "nodes/nodes.h"

#define SETTLE_MS 2000 /* by then the node's leases have ended, and its peers have compared their logs */
#define ASK_EVERY_MS 500
#define ASK_MS 2000
#define MANUAL "see COPIES OF A NODE in ddb-node(8)"

/* --- may it leave? ------------------------------------------------------------------------------------------------ */

static bool is_settled(const struct autoadmin_node *n, const struct replica_report *s)
{
	return s != NULL && s->asked_at >= n->standing.since + SETTLE_MS;
}

/*
 * n still votes, so a leader proves nothing.  All other members must be able to go on without it.  They must also be a
 * quorum of the chosen configuration, which they never are in a group of one or two, even while that is growing.
 */
static bool others_are_whole(const struct autoadmin *a, const struct autoadmin_node *n, const struct group_view *g,
                             uint64_t ballot)
{
	for (uint32_t i = 0; i < g->n; i++) {
		const struct autoadmin_node *m = g->node[i];
		const struct replica_report *s = m != NULL ? replicas_on(m, g->p->group) : NULL;

		if (m != n && (!is_settled(n, s) || !node_is_up(m) || s->ballot != ballot))
			return false;
		/* Of two such nodes the older incarnation goes first. */
		if (m != n && m->standing.is == MSG_STANDING_LATE && m->incarnation < n->incarnation)
			return false;
	}
	return completeness_without(a, g, SAFETY_GOES_FORCED, n, NULL).safe;
}

/* A group of which nothing is known may have its last copy on n. */
static bool needs(struct autoadmin *a, const struct autoadmin_node *n, const struct autoadmin_table *t,
                  struct autoadmin_partition *p)
{
	const struct replica_report *s;
	struct group_view g;

	if (!group_view_of(a, p, t, &g))
		return true;
	if (!group_view_has_member(&g, n))
		return false;
	s = g.leader != NULL ? replicas_on(g.leader, p->group) : NULL;
	if (!is_settled(n, s) || s->leading != 2)
		return true;
	return !node_is_suspended(n) && !others_are_whole(a, n, &g, s->ballot);
}

static bool is_needed(struct autoadmin *a, const struct autoadmin_node *n)
{
	for (const struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next)
		for (size_t i = 0; i < t->nparts; i++)
			if (needs(a, n, t, &t->part[i]))
				return true;
	return needs(a, n, NULL, &a->state->catalogue);
}

static void on_retired(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	(void)arg, (void)outcome, (void)type, (void)body; /* it is asked again for as long as it is there */
}

static void retire_if_possible(struct autoadmin *a, struct autoadmin_node *n)
{
	if (a->now < n->standing.ask_at || a->now < n->standing.since + SETTLE_MS)
		return;
	n->standing.ask_at = a->now + ASK_EVERY_MS;
	if (is_needed(a, n))
		return;
	msg_put_node_retire(peer_scratch(n->peer), &(struct msg_node_retire){ n->incarnation }, MSG_VERSION);
	peer_call_scratch(n->peer, MSG_node_retire, ASK_MS, on_retired, NULL);
}

/* --- may an old store go? ----------------------------------------------------------------------------------------- */

/*
 * Does the group serve, and are most of its members complete?  The rule for a replica that goes asks that of all
 * members.  It cannot apply here, because the node that asks may need the space to become complete itself.
 */
static bool has_complete_quorum(struct autoadmin *a, const struct autoadmin_table *t, struct autoadmin_partition *p)
{
	uint32_t complete = 0;
	struct completeness c;
	struct group_view g;

	if (!group_view_of(a, p, t, &g) || g.leader == NULL || replicas_on(g.leader, p->group)->leading != 2)
		return false;
	completeness_describe(a, &g, &c);
	for (uint32_t i = 0; i < g.n; i++)
		complete += c.p.replica[i].accepts != SAFETY_NOTHING && c.p.replica[i].lacks < SAFETY_LACKS_SYNC &&
		            c.node[i]->known && c.node[i]->standing.is == MSG_STANDING_SOUND;
	return 2 * complete > g.n;
}

void standings_complete_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	bool complete = has_complete_quorum(a, NULL, &a->state->catalogue);

	(void)m;
	for (const struct autoadmin_table *t = a->state->tables; complete && t != NULL; t = t->hh.next)
		for (size_t i = 0; complete && i < t->nparts; i++)
			complete = has_complete_quorum(a, t, &t->part[i]);
	reply_result(a, conn, rid, complete ? RESULT_OK : RESULT_CONFLICT, NULL);
}

/* --- what the operator hears -------------------------------------------------------------------------------------- */

static void put_trouble(const struct autoadmin *a, const struct autoadmin_node *n, struct buf *text)
{
	uint32_t diverged = n->standing.is == MSG_STANDING_DIVERGED ? n->incarnation : n->standing.diverged;
	const struct autoadmin_node *witness = nodes_find(a, n->standing.witness);

	if (diverged != 0)
		buf_fmt(text,
		        "the history of node %s has diverged from the cluster's, which may lack acknowledged writes; "
		        "the node keeps them in node-%s/lost-%u-*: compare and copy them (" MANUAL
		        "), then remove node-%s/diverged-%u",
		        n->name, n->name, diverged, n->name, diverged);
	else if (n->standing.is == MSG_STANDING_PUT_BACK || n->standing.is == MSG_STANDING_LATE)
		buf_fmt(text,
		        "node %s was put back from an older copy, as %s%s has shown, and %s; it rejoins as a new "
		        "incarnation when all its partitions can do without it; " MANUAL,
		        n->name, witness != NULL ? "node " : "another node", witness != NULL ? witness->name : "",
		        node_is_suspended(n) ? "does not vote" : "has voted since");
}

static void note_resumed(struct autoadmin *a, struct autoadmin_node *n)
{
	char *text = mem_fmt("node %s goes on from an older copy, because the cluster had no quorum without it; writes "
	                     "that no other node has are lost",
	                     n->name);

	events_add(a, &(struct event){ .kind = "history", .node = n->name, .before = text, .lost = "items" });
	n->standing.noted = true;
	free(text);
}

void standings_tick(struct autoadmin *a)
{
	for (size_t i = 0; i < a->nodes->n && lease_active(a); i++) {
		struct autoadmin_node *n = a->nodes->v[i];
		struct buf text = { 0 };

		if (!node_is_up(n) || !n->known)
			continue;
		put_trouble(a, n, &text);
		troubles_set(a, TROUBLES_HISTORY, bytes_str(n->name), buf_view(&text));
		buf_fini(&text);
		if (n->standing.is == MSG_STANDING_RESUMED && !n->standing.noted)
			note_resumed(a, n);
		if (node_is_suspended(n) || n->standing.is == MSG_STANDING_LATE)
			retire_if_possible(a, n);
	}
}
