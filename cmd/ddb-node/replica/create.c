/* Creates the replicas that autoadmin asks for.  Source: DESIGN, D12. */
#include <stdlib.h>

#include "base/log.h"
#include "base/mem.h"
#include "replica/replica_impl.h"

static const char *refusal_of(const struct node *n, const struct msg_group_create *m, struct px_config *c)
{
	if (m->incarnation != n->self)
		return "the request is for another incarnation of this node";
	if (m->group == 0 || m->low.n > ENTRY_KEY_BYTES_MAX || m->high.n > ENTRY_KEY_BYTES_MAX ||
	    !wire_config_of_entry(m->config, m->config_slot, c))
		return "malformed";
	if (m->ballot != 0 && !px_is_member(c, n->self))
		return "this replica is not in the configuration";
	if (m->ballot != 0 && drop_left(n, m->group) != 0)
		return "the group is not new: this node has left it before";
	if (m->ballot != 0 && (m->config_slot != 0 || !px_is_member(c, PX_BALLOT_REPLICA(m->ballot))))
		return "the first leader is not in the configuration";
	if (replica_count(n) >= NODE_GROUPS_MAX)
		return "too many groups";
	if (drop_is_pending(n, m->group))
		return "the group is being dropped";
	return NULL;
}

/*
 * Does another group on this node still own these keys?  Then it has not learned of its split yet.  When it does, it
 * creates the child with its rows.  A replica created now would be empty, and would prevent that.
 */
static bool is_to_be_split(const struct node *n, const struct msg_group_create *m)
{
	const struct group *g;

	LIST_FOREACH(g, &n->by_table[m->table % REPLICA_TABLE_BUCKETS], table_next)
		if (g->table == m->table && !group_is_log_only(g) && group_in_range(g, m->low))
			return true;
	return false;
}

/* An older copy may have led in that ballot before, so it must be elected. */
static bool is_first_leader(const struct node *n, const struct msg_group_create *m)
{
	return m->ballot != 0 && PX_BALLOT_REPLICA(m->ballot) == n->self && standing_of(n) == MSG_STANDING_SOUND;
}

/*
 * The group sends nothing until its creation record is durable.  An appointed leader that lost the record in a crash,
 * and was created again, could propose two values in one ballot.
 */
static struct group *create(struct node *n, const struct msg_group_create *m, const struct px_config *c, bool log_only)
{
	struct group *g = group_new(n, m->group, m->table, m->schema, m->low, m->high);
	struct px_start *start = mem_new(sizeof *start);
	uint64_t left = drop_left(n, m->group), promised = left > m->ballot ? left : m->ballot;

	*start = (struct px_start){ .self = n->self,
		                    .promised = promised,
		                    .base = 1,
		                    .unknown_first = 1,
		                    .nconfig = 1,
		                    .lead = is_first_leader(n, m) };
	start->config[0] = *c;
	g->start = start;
	g->config = *c;
	replica_state_refresh(n, g);
	if (log_only || g->px.role == PX_LOG)
		log_replica_new(n, g, ROWS_LOG_ONLY, false);
	g->submitted.config = *c;
	g->px.promised = promised;
	group_describe(n, g, WAL_SEGMENT_GROUP, 0);
	drop_returned(n, m->group);
	n->creating++;
	return g;
}

static struct group *create_or_find(struct node *n, const struct msg_group_create *m, bool log_only, const char **why)
{
	struct group *g = replica_find(n, m->group);
	struct px_config c;

	*why = NULL;
	if (g != NULL)
		return g;
	*why = refusal_of(n, m, &c);
	if (*why == NULL && !log_only && m->ballot == 0 && is_to_be_split(n, m))
		*why = "its parent on this node has not applied the split yet, and will create it then";
	if (*why != NULL)
		return NULL;
	log_info("group %llu: created for table %llu%s", (unsigned long long)m->group, (unsigned long long)m->table,
	         log_only ? ", as a log replica" : "");
	return create(n, m, &c, log_only);
}

struct group *create_group(struct node *n, const struct msg_group_create *m, const char **why)
{
	return create_or_find(n, m, false, why);
}

struct group *create_log_replica(struct node *n, const struct msg_group_create *m, const char **why)
{
	*why = "a new group cannot have a log replica";
	return m->ballot == 0 ? create_or_find(n, m, true, why) : NULL;
}

void create_durable(struct node *n)
{
	for (struct group *g = n->creating > 0 ? awake_next(n, NULL) : NULL; g != NULL; g = awake_next(n, g)) {
		if (group_is_started(g) || wal_durable(n->wal) < g->last_end)
			continue;
		if (g->state.rows == ROWS_UNBORN) { /* its parent may apply the split now */
			if (replica_find(n, g->split.parent) != NULL)
				turn_changed(n, replica_find(n, g->split.parent));
			continue;
		}
		n->creating--;
		heartbeat_members(n, &g->config);
		group_start(n, g, g->start);
		standing_group_started(n, g);
		group_act(n, g, NULL);
		free(g->start);
		g->start = NULL;
		split_chosen(n, g); /* after a restart its log may already have a split of its own */
		n->env.changed(n->env.ctx, g->id);
		/* the leader's first message may have come before we were ready */
		if (g->split.parent != 0 && g->px.state == PX_FOLLOWER) {
			px_tick(&g->px, n->now, n->env.random(n->env.ctx), &n->actions);
			group_act(n, g, NULL);
		}
	}
}
