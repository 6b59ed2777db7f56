#include "replica/space/space.h"

#include <sys/param.h>

#include "base/log.h"
#include "data/catalogue.h"
#include "replica/replica_impl.h"
#include "replica/rows/apply.h"

#define AWAIT_LEASES 5                 /* so long deletes on full disks wait for an exhausted member */
#define UNAPPLIED_BYTES_MAX (2u << 20) /* on a full disk, before writes with a change log wait */
#define ASK_LEASES 2
#define FULL_PEER_LEASES 10 /* a peer that was silent for so long is away */
#define DISCARD_LEASES 10   /* so long a paused replica waits for purges and log trimming to make room */
#define SMALL_LAG_BYTES 4096u
#define ROW_BYTES 48 /* what key and head add to an item */

/* --- the node ----------------------------------------------------------------------------------------------------- */

static bool is_exhausted(const struct node *n)
{
	return n->env.disk_room(n->env.ctx) == MSG_ROOM_FOR_NOTHING;
}

static uint64_t spare_of(const struct node *n)
{
	return is_exhausted(n) ? 0 : n->space.spare_bytes;
}

void space_set_spare(struct node *n, uint64_t bytes)
{
	n->space.spare_bytes = bytes;
}

/* A delete is a small entry, but a change log gets the whole item.  Above the floor there is room for that. */
uint64_t space_unapplied_bytes(const struct node *n)
{
	uint64_t bytes = n->behind;

	for (const struct group *g = replica_disk_full(n) ? awake_next(n, NULL) : NULL; g != NULL; g = awake_next(n, g))
		if (g->change_log.n > 0 && g->meta.rows > 0)
			bytes += MIN(overlay_versions(g->overlay), g->meta.rows) * (g->meta.bytes / g->meta.rows);
	return bytes;
}

bool space_is_exhausted_for(const struct node *n, unsigned leases)
{
	return n->space.exhausted_since != 0 && n->now >= n->space.exhausted_since + leases * n->opt.lease_us;
}

static bool is_behind(const struct node *n, const struct group *g)
{
	return g->fresh.told > g->px.match || snap_is_due(n, g);
}

void space_report(const struct node *n, struct msg_process_state *out)
{
	for (const struct group *g = n->groups; g != NULL; g = g->hh.next) {
		uint64_t needs = misfit_needs(&g->space.misfit, n->now);

		out->paused += space_is_paused(n, g) && is_behind(n, g);
		out->lacking_bytes = MAX(out->lacking_bytes, needs - MIN(needs, spare_of(n)));
	}
	out->change_log_bytes = n->change_log_bytes;
	log_trim_report(n, out);
}

/* --- a leader ----------------------------------------------------------------------------------------------------- */

/* Pauses came with the same version as this message. */
static bool can_pause(const struct node *n, uint32_t replica)
{
	return n->env.understands == NULL || n->env.understands(n->env.ctx, replica, MSG_repair_ask);
}

static enum msg_room room_of_member(const struct node *n, const struct group *g, uint32_t replica)
{
	const struct heartbeat_peer *p = heartbeat_peer(n, replica);

	if (replica == n->self)
		return n->env.disk_room(n->env.ctx);
	if (backpressure_is_paused(n, g, replica))
		return MSG_ROOM_FOR_NOTHING;
	return p != NULL ? p->room : MSG_ROOM_FOR_ALL;
}

/* Every write asks, so this is the short way for the usual answer. */
static bool all_have_room(const struct node *n, const struct group *g)
{
	return g->id == CATALOGUE_GROUP || (n->now >= n->space.peer_full_until && !replica_disk_full(n));
}

void space_note_full_peer(struct node *n)
{
	n->space.peer_full_until = n->now + FULL_PEER_LEASES * n->opt.lease_us;
}

/* Its purges may soon make room.  And if it shares our disk, it needs the rest for what it has accepted. */
static bool is_awaited(const struct node *n, uint32_t replica)
{
	const struct heartbeat_peer *p = heartbeat_peer(n, replica);

	if (replica == n->self)
		return is_exhausted(n) && !space_is_exhausted_for(n, AWAIT_LEASES);
	return p != NULL && p->room == MSG_ROOM_FOR_NOTHING &&
	       (n->now < p->had_room_at + AWAIT_LEASES * n->opt.lease_us || !can_pause(n, replica));
}

enum msg_room space_of_group(const struct node *n, const struct group *g)
{
	uint32_t up = 0, for_all = 0, for_deletes = 0;
	bool awaits = false;

	if (all_have_room(n, g))
		return MSG_ROOM_FOR_ALL;
	for (const struct px_member *m = g->config.m; m < g->config.m + g->config.n; m++) {
		const struct heartbeat_peer *p = heartbeat_peer(n, m->replica);
		enum msg_room room = room_of_member(n, g, m->replica);

		if (p != NULL && p->was_away)
			continue;
		up++;
		for_all += room == MSG_ROOM_FOR_ALL;
		for_deletes += room != MSG_ROOM_FOR_NOTHING;
		awaits |= is_awaited(n, m->replica);
	}
	if (for_all == up || for_all > g->config.n / 2)
		return MSG_ROOM_FOR_ALL;
	return for_deletes > g->config.n / 2 && !awaits ? MSG_ROOM_FOR_DELETES : MSG_ROOM_FOR_NOTHING;
}

bool space_must_wait(const struct node *n, const struct group *g)
{
	uint32_t current = 0, paused = 0;

	if (all_have_room(n, g))
		return false;
	if (g->change_log.n > 0 && replica_disk_full(n) && space_unapplied_bytes(n) - n->behind > UNAPPLIED_BYTES_MAX &&
	    space_of_group(n, g) != MSG_ROOM_FOR_ALL)
		return true;
	for (const struct px_progress *p = g->px.peer; p < g->px.peer + g->px.npeers; p++)
		if (room_of_member(n, g, p->replica) == MSG_ROOM_FOR_NOTHING && can_pause(n, p->replica))
			paused++;
		else
			current += p->replica == n->self || p->match >= g->px.committed;
	return is_exhausted(n) || (paused > 0 && current <= g->config.n / 2);
}

bool space_takes_rows(const struct node *n, const struct group *g)
{
	return space_of_group(n, g) != MSG_ROOM_FOR_NOTHING && !space_must_wait(n, g);
}

/* A small lag may consist of no-ops, which the member takes.  A new leader may need the member's vote. */
bool space_withholds(const struct node *n, const struct group *g, const struct px_msg *m)
{
	return m->type == PX_ACCEPT && m->first <= m->committed && g->px.ready && backpressure_is_paused(n, g, m->to) &&
	       glog_bytes(&g->log, m->first, m->committed, SMALL_LAG_BYTES) >= SMALL_LAG_BYTES;
}

static void transfer_to_room(struct node *n, struct group *g)
{
	for (uint32_t i = 0; i < g->px.npeers; i++) {
		const struct px_progress *p = &g->px.peer[(i + replica_hash(g->id)) % g->px.npeers];

		if (group_could_lead(n, g, p) && room_of_member(n, g, p->replica) != MSG_ROOM_FOR_NOTHING) {
			group_hand_over(n, g, p->replica);
			return;
		}
	}
}

void space_tick(struct node *n)
{
	struct space_node *s = &n->space;

	if (!is_exhausted(n))
		s->exhausted_since = 0;
	else if (s->exhausted_since == 0)
		s->exhausted_since = n->now;
	if (s->exhausted_since == 0 || n->now < s->transfer_at)
		return;
	s->transfer_at = n->now + n->opt.heartbeat_us;
	for (struct group *g = n->groups; g != NULL; g = g->hh.next)
		if (g->id != CATALOGUE_GROUP && group_leads(g) && !g->px.draining &&
		    space_of_group(n, g) != MSG_ROOM_FOR_NOTHING)
			transfer_to_room(n, g);
}

/* --- a follower's outdated rows ----------------------------------------------------------------------------------- */

static bool lacks_room(const struct node *n, const struct group *g)
{
	const struct misfit *m = &g->space.misfit;

	return g->id != CATALOGUE_GROUP &&
	       (is_exhausted(n) || (m->until != 0 && misfit_needs(m, n->now) > spare_of(n)));
}

uint64_t space_size(const struct group *g)
{
	uint64_t size = g->meta.bytes + ROW_BYTES * (g->meta.rows + 1);

	for (size_t i = 0; i < STORE_LOCALS_MAX; i++)
		size += g->meta.local[i].bytes;
	return size;
}

static void ask_members(struct node *n, struct group *g)
{
	struct space_group *s = &g->space;
	uint64_t every_us = ASK_LEASES * n->opt.lease_us;

	if (n->now < s->ask_at || !is_behind(n, g) || log_replica_is(n, g))
		return;
	if (s->ask_at == 0 || n->now > s->ask_at + every_us)
		s->paused_since = n->now;
	s->ask_at = n->now + every_us;
	s->ahead = 0;
	log_trim_checkpoint(n, g);
	for (const struct px_member *m = g->config.m; m < g->config.m + g->config.n; m++)
		if (m->replica != n->self && can_pause(n, m->replica))
			log_replica_send_want(n, g, m->replica, g->chosen + 1);
}

/* Until the drop of the store is durable, a crash brings it back.  The log must continue it then. */
static bool may_discard(struct node *n, const struct group *g)
{
	return (uint32_t)__builtin_popcount(g->space.ahead) > g->config.n / 2 && px_is_member(&g->config, n->self) &&
	       g->px.state == PX_FOLLOWER && g->px.nconfig == 1 && group_has_rows(g) && g->repair == NULL &&
	       g->chosen > 0 && apply_rests(g) && g->checkpointed == g->chosen && standing_may_discard(n);
}

void space_on_told(struct node *n, struct group *g, const struct msg_log_told *m)
{
	struct space_group *s = &g->space;

	if (!lacks_room(n, g) || m->size == 0 || n->now >= s->ask_at)
		return;
	if (m->from == g->px.leader || g->px.leader == 0)
		misfit_set_size(&s->misfit, m->size);
	for (uint32_t i = 0; i < g->config.n; i++)
		if (g->config.m[i].replica == m->from && m->stored > g->chosen)
			s->ahead |= 1u << i;
	if (n->now < s->paused_since + DISCARD_LEASES * n->opt.lease_us || !lacks_room(n, g) ||
	    !misfit_fits_instead(&s->misfit, space_size(g), spare_of(n)) || !may_discard(n, g))
		return;
	log_info("group %llu: discarding its outdated rows, to make room for a snapshot", (unsigned long long)g->id);
	*s = (struct space_group){ .discarded = true };
	log_replica_discard_rows(n, g);
}

/* --- a follower's entries and snapshots --------------------------------------------------------------------------- */

/* Without rows, entries would pile up in the log, in the room that the snapshot needs. */
bool space_is_paused(const struct node *n, const struct group *g)
{
	return (g->space.discarded && !log_replica_is(n, g)) || lacks_room(n, g);
}

static bool has_new_rows(const struct group *g, const struct inbound *in)
{
	struct entry e;

	for (uint64_t slot = MAX(in->m.first, g->px.top + 1); slot <= in->m.last; slot++)
		if (entry_get(in->entry[slot - in->m.first], &e) && e.nrows > 0)
			return true;
	return false;
}

/* The leader repeats the entries, and has chosen nothing since we declined them. */
static bool is_vote_needed(const struct node *n, struct space_group *s, const struct px_msg *m)
{
	if (s->declined_at == 0 || s->declined_chosen != m->committed) {
		s->declined_at = n->now;
		s->declined_chosen = m->committed;
	}
	return m->last > m->committed && n->now >= s->declined_at + n->opt.retry_us;
}

bool space_admits(struct node *n, struct group *g, struct inbound *in)
{
	struct px_msg *m = &in->m;

	if (g->space.misfit.until != 0 && m->type == PX_ACCEPT && !is_behind(n, g))
		g->space.misfit.until = 0; /* it needs no snapshot any more */
	if (!space_is_paused(n, g))
		return true;
	if (m->type == PX_INQUIRED || m->type == PX_PROMISE)
		return m->committed <= g->px.top; /* a candidate would have to catch up */
	if (m->type != PX_ACCEPT)
		return true;
	ask_members(n, g);
	if (has_new_rows(g, in) && !is_vote_needed(n, &g->space, m)) {
		m->last = m->first - 1;
		m->config = NULL;
	}
	return true;
}

/* Snapshots that have failed side by side may fit one after the other. */
bool space_may_fetch(struct node *n, struct group *g)
{
	const struct group *other = g->space.misfit.failures > 0 ? replica_find(n, n->space.retrying) : NULL;

	if (lacks_room(n, g)) {
		ask_members(n, g);
		return false;
	}
	return (other == NULL || other->install.transfer == 0) && (g->log_only == NULL || !g->log_only->has_store);
}

bool space_takes_chunk(struct node *n, struct group *g, const struct msg_snap_rows *m)
{
	struct misfit *misfit = &g->space.misfit;

	if (m->seq == 0)
		misfit_begin(misfit, spare_of(n));
	if (misfit->failures > 0)
		n->space.retrying = g->id;
	misfit->got += m->rows.n;
	if (!lacks_room(n, g))
		return true;
	misfit_fail(misfit, n->now);
	log_warn("group %llu: its snapshot does not fit on the disk; add space, or delete items or tables",
	         (unsigned long long)g->id);
	return false;
}
