/* Accessors: what code outside replica/ may know of a group. */
#include "replica/replica_impl.h"

uint64_t group_id(const struct group *g)
{
	return g->id;
}

uint64_t group_serial(const struct group *g)
{
	return g->serial;
}

uint64_t group_table(const struct group *g)
{
	return g->table;
}

uint32_t group_schema(const struct group *g)
{
	return g->schema;
}

struct bytes group_low(const struct group *g)
{
	return g->low;
}

struct bytes group_high(const struct group *g)
{
	return g->high;
}

bool group_in_range(const struct group *g, struct bytes key)
{
	return bytes_within(key, g->low, g->high);
}

void *group_owner(const struct group *g)
{
	return g->owner;
}

void group_own(struct group *g, void *owner)
{
	g->owner = owner;
}

bool group_is_member(const struct group *g, uint32_t replica)
{
	return px_is_member(&g->config, replica);
}

bool group_has_log_replica(const struct group *g)
{
	const struct px_config *c = &g->px.config[g->px.nconfig - 1];

	for (uint32_t i = 0; i < c->n; i++)
		if (c->m[i].role == PX_LOG)
			return true;
	return false;
}

bool group_is_ready(const struct group *g)
{
	return (g->state.traits & STATE_READY) != 0;
}

bool group_has_rows(const struct group *g)
{
	return (g->state.traits & STATE_HAS_ROWS) != 0;
}

bool group_answers(const struct group *g)
{
	return (g->state.traits & STATE_ANSWERS) != 0;
}

/* A member keeps up if it has accepted everything, or if what it lacks was sent only a moment ago. */
bool group_is_thin(const struct node *n, const struct group *g)
{
	const struct px *px = &g->px;

	for (uint32_t i = 0; px->state == PX_LEADER && i < px->npeers; i++) {
		const struct px_progress *p = &px->peer[i];

		if (p->replica == px->self)
			continue;
		if (p->heard == 0 || p->probing || p->snapshot || p->match + PX_WINDOW < px->committed ||
		    (p->match < px->committed && n->now > p->awaited_since_us + n->opt.retry_us))
			return true;
	}
	return false;
}

bool group_is_leader(const struct group *g)
{
	return g->px.state == PX_LEADER;
}

bool group_leads(const struct group *g)
{
	return g->px.state == PX_LEADER && g->px.ready;
}

bool group_may_serve(const struct node *n, const struct group *g)
{
	return px_may_serve(&g->px, n->now);
}

uint64_t group_ballot(const struct group *g)
{
	return g->px.ballot;
}

uint64_t group_chosen(const struct group *g)
{
	return g->chosen;
}

uint64_t group_clock(const struct group *g)
{
	return g->clock;
}

uint64_t group_logged_bytes(const struct group *g)
{
	return g->logged_bytes;
}

uint64_t group_end(const struct group *g)
{
	return g->last_end;
}

void group_hurry(struct node *n, struct group *g)
{
	if (g->chosen <= g->meta.applied)
		return;
	g->hurried = g->chosen;
	turn_changed(n, g);
}

const struct store_meta *group_stored(const struct group *g)
{
	return &g->meta;
}

struct lock_table *group_locks(struct group *g)
{
	return &g->locks;
}

static void put_members(const struct px_config *c, struct buf *list)
{
	for (uint32_t i = 0; i < c->n; i++)
		MSG_LIST_PUT(list, member, (&(struct msg_member){ c->m[i].replica, c->m[i].role }), MSG_VERSION);
}

uint64_t group_proposed(const struct group *g, struct buf *members)
{
	if (!group_is_started(g) || g->px.nconfig == 1)
		return 0;
	put_members(&g->px.config[1], members);
	return g->px.config[1].slot;
}

void group_partition(const struct group *g, struct buf *out)
{
	struct buf members = { 0 };

	put_members(&g->config, &members);
	msg_put_partition(out,
	                  &(struct msg_partition){
				  .group = g->id,
				  .low = g->low,
				  .high = g->high,
				  .ballot = g->px.promised,
				  .leader = g->px.leader,
				  .config_slot = g->config.slot,
				  .members = buf_view(&members),
			  },
	                  MSG_VERSION);
	buf_fini(&members);
}

void group_recount(struct node *n, struct group *g)
{
	struct store_meta m;

	if (n->store.ops->meta(n->store.ctx, g->id, &m))
		store_counted(&g->meta, &m);
}

/* An empty page is progress, too. */
void group_copied(struct group *g, uint32_t source, size_t bytes)
{
	g->copied += bytes + 1;
	g->source = source;
}

void group_state(struct node *n, struct group *g, struct msg_group_state *out, struct buf *members)
{
	put_members(&g->config, members);
	*out = (struct msg_group_state){
		.group = g->id,
		.table = g->table,
		.role = g->px.role,
		.leading = g->px.state != PX_LEADER       ? 0
		           : px_may_serve(&g->px, n->now) ? 2
		                                          : 1,
		.ballot = g->px.promised,
		.leader = g->px.leader,
		.committed = g->chosen,
		.applied = g->meta.applied,
		.rows = g->meta.rows,
		.bytes = g->meta.bytes,
		.config_slot = g->config.slot,
		.members = buf_view(members),
		.hash = { g->meta.hash.b, sizeof g->meta.hash.b },
		.log_begins = g->log.base,
		.archived = g->archived,
		.keeps = (uint8_t)g->keeps,
		.non_members = g->non_members,
		.room = (uint8_t)(space_is_paused(n, g) ? MSG_ROOM_FOR_NOTHING : n->env.disk_room(n->env.ctx)),
		.copied = g->copied,
		.source = g->source,
		.retains = g->repair != NULL && store_retained(&n->store, g->id) > 0,
		.damage = (uint8_t)(n->repairs.unexamined ? MSG_DAMAGE_REPAIRING : repair_state(g)),
	};
	change_log_report(n, g, out);
}
