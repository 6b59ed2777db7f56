/*
 * An election normally brings a candidate up to date.  That fails if the candidate has missed a change of members, and
 * too few of the members that it knows are left.  The members that know of the change may be log replicas, which cannot
 * lead.  So a member that has had no leader for a while asks its sources for the entry after its chosen slot.  It takes
 * one entry at a time, because it only has to reach a configuration in which it can be elected.
 */
#include "replica/repair/catch_up.h"

#include <sys/param.h>

#include "replica/repair/sources.h"
#include "replica/replica_impl.h"

/* An empty replica that has joined later is a matter for log_replica_if_stranded. */
static bool may_catch_up(const struct node *n, const struct group *g)
{
	return !group_leads_or_campaigns(g) && group_votes(g) && !group_is_rowless(g) &&
	       n->now >= MAX(n->started, g->px.leader_seen) + STRANDED_LEASES * n->opt.lease_us &&
	       !px_lease_stands(&g->px, n->now) && px_is_member(&g->config, n->self) &&
	       (glog_top(&g->log) > 0 || g->config.slot == 0) && !wal_full(n->wal);
}

static void ask_for_next(struct node *n, struct group *g, uint32_t source)
{
	g->catch_up_at = n->now + n->opt.retry_us;
	if (source != 0 && sources_understands(n, source, MSG_entries_want))
		TURN_SEND(n, source, 0, entries_want,
		          &(struct msg_entries_want){ g->id, n->self, source, .before = g->chosen + 2,
		                                      .first = g->chosen + 1 });
}

void catch_up_tick(struct node *n, struct group *g)
{
	if (n->now >= g->catch_up_at && may_catch_up(n, g))
		ask_for_next(n, g, sources_at(n, g, g->asks++).replica);
}

/* If all members were restored from disk snapshots and the source was not, its log continues another history. */
static bool follows_chosen(struct node *n, struct group *g, const struct entry *e)
{
	struct buf scratch = { 0 };
	struct bytes raw;
	bool follows = g->chosen == g->submitted.slot
	                       ? e->before == g->submitted.origin
	                       : group_entry(n, g, g->chosen, &scratch, &raw) && e->before == wire_origin(raw);

	buf_fini(&scratch);
	return follows;
}

void catch_up_on_part(struct node *n, struct group *g, const struct msg_entries_part *m)
{
	struct bytes list = m->entries, part;
	struct msg_slot_entry s;
	struct entry e;

	if (!may_catch_up(n, g) || !msg_list_next(&list, &part) || !msg_get_slot_entry(part, &s, MSG_VERSION) ||
	    s.slot != g->chosen + 1 || s.ballot == 0 || !entry_get(s.entry, &e) || !follows_chosen(n, g, &e))
		return;
	group_learn(n, g, &s);
	ask_for_next(n, g, m->from);
}
