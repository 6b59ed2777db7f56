#include "replica/space/space.h"

#include <sys/param.h>

#include "base/log.h"
#include "data/catalogue.h"
#include "replica/repair/sources.h"
#include "replica/replica_impl.h"

#define AWAIT_LEASES 5                 /* so long deletes on full disks wait for an exhausted member */
#define UNAPPLIED_BYTES_MAX (2u << 20) /* on a full disk, before writes with a change log wait */
#define ASK_LEASES 2
#define FULL_PEER_LEASES 10 /* a peer that was silent for so long is away */
#define SMALL_LAG_BYTES 4096u
#define CATCH_UP_SHARE 4 /* unapplied old images may take this part of the spare room, at most */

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

void space_set_disk_nodes(struct node *n, unsigned nodes)
{
	n->space.disk_nodes = nodes;
}

void space_set_only_full(struct node *n, bool store, bool wal)
{
	n->space.only_store = store;
	n->space.only_wal = wal;
}

/* A delete is a small entry, but a change log gets the whole item. */
static uint64_t old_image_bytes(const struct group *g, uint64_t writes)
{
	return g->change_log.n > 0 && g->meta.rows > 0 ? MIN(writes, g->meta.rows) * (g->meta.bytes / g->meta.rows) : 0;
}

static uint64_t unapplied_image_bytes(const struct node *n)
{
	uint64_t bytes = 0;

	for (const struct group *g = NULL; (g = awake_next(n, g)) != NULL;)
		bytes += old_image_bytes(g, overlay_versions(g->overlay));
	return bytes;
}

/* Above the floor there is room for the old images. */
uint64_t space_unapplied_bytes(const struct node *n)
{
	return n->behind + (replica_disk_full(n) ? unapplied_image_bytes(n) : 0);
}

static bool is_exhausted_for(const struct node *n, unsigned leases)
{
	return n->space.exhausted_since != 0 && n->now >= n->space.exhausted_since + leases * n->opt.lease_us;
}

bool space_log_is_exhausted_for(const struct node *n, unsigned leases)
{
	return !n->space.only_store && is_exhausted_for(n, leases);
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
	if (replica_disk_full(n))
		log_trim_held(n, &out->lagging_log_bytes, &out->unarchived_bytes);
}

/* --- a leader ----------------------------------------------------------------------------------------------------- */

/* Pauses came with the same version as this message. */
static bool can_pause(const struct node *n, uint32_t replica)
{
	return sources_understands(n, replica, MSG_repair_ask);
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
		return is_exhausted(n) && !is_exhausted_for(n, AWAIT_LEASES);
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
	if (g->change_log.n > 0 && replica_disk_full(n) && unapplied_image_bytes(n) > UNAPPLIED_BYTES_MAX &&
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

bool space_is_exhausted(const struct node *n, const struct group *g, uint32_t replica)
{
	return g->id != CATALOGUE_GROUP && room_of_member(n, g, replica) == MSG_ROOM_FOR_NOTHING;
}

/* While the group takes no writes at all, another leader could do no better. */
bool space_needs_other_leader(const struct node *n, const struct group *g)
{
	return space_is_exhausted(n, g, n->self) && space_of_group(n, g) != MSG_ROOM_FOR_NOTHING;
}

void space_tick(struct node *n)
{
	struct space_node *s = &n->space;

	if (!is_exhausted(n))
		s->exhausted_since = 0;
	else if (s->exhausted_since == 0)
		s->exhausted_since = n->now;
}

/* --- a follower's outdated rows ----------------------------------------------------------------------------------- */

static bool lacks_room(const struct node *n, const struct group *g)
{
	const struct misfit *m = &g->space.misfit;

	return g->id != CATALOGUE_GROUP &&
	       (is_exhausted(n) || (m->until != 0 && misfit_needs(m, n->now) > spare_of(n)));
}

static void ask_members(struct node *n, struct group *g)
{
	struct space_group *s = &g->space;
	uint64_t every_us = ASK_LEASES * n->opt.lease_us;
	struct msg_log_want want;

	if (n->now < s->ask_at || !is_behind(n, g) || log_replica_is(n, g))
		return;
	if (s->ask_at == 0 || n->now > s->ask_at + every_us)
		s->paused_since = n->now;
	s->ask_at = n->now + every_us;
	want = discard_ask(n, g);
	for (const struct px_member *m = g->config.m; m < g->config.m + g->config.n; m++)
		if (m->replica != n->self && can_pause(n, m->replica))
			log_replica_send_want(n, g, m->replica, want);
}

void space_on_told(struct node *n, struct group *g, const struct msg_log_told *m)
{
	struct space_group *s = &g->space;
	uint64_t own = discard_size(g) - MIN(discard_size(g), m->children_size);

	if (!lacks_room(n, g) || m->size == 0 || n->now >= s->ask_at)
		return;
	if (m->from == g->px.leader || g->px.leader == 0)
		misfit_set_size(&s->misfit, m->size);
	discard_count(g, m);
	if (n->now < s->paused_since + n->opt.discard_leases * n->opt.lease_us || !lacks_room(n, g) ||
	    n->space.only_wal || !misfit_fits_instead(&s->misfit, own, spare_of(n), n->opt.discard_margin) ||
	    !discard_is_safe(n, g))
		return;
	log_info("group %llu: discarding its outdated rows, to make room for a snapshot", (unsigned long long)g->id);
	*s = (struct space_group){ 0 };
	log_replica_discard_rows(n, g);
}

/* --- a follower's entries and snapshots --------------------------------------------------------------------------- */

/* Without rows, entries would pile up in the log, in the room that the snapshot needs. */
bool space_is_paused(const struct node *n, const struct group *g)
{
	bool discarded = g->state.rows == ROWS_DISCARDING || g->state.rows == ROWS_DISCARDED;

	return (discarded && !log_replica_is(n, g)) || lacks_room(n, g);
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

/* A configuration is always the last entry of its message. */
static void decline_from(struct px_msg *m, uint64_t slot)
{
	m->last = slot - 1;
	m->config = NULL;
}

/* One page of chosen deletes can put hundreds of MB into a change log.  The leader repeats what we decline. */
static void pace_catch_up(const struct node *n, const struct group *g, struct inbound *in)
{
	uint64_t slot = MAX(in->m.first, g->px.top + 1), last = MIN(in->m.last, in->m.committed), bytes;
	uint64_t most = spare_of(n) / MAX(CATCH_UP_SHARE, n->space.disk_nodes + 1);
	struct entry e;

	if (slot > last)
		return;
	for (bytes = unapplied_image_bytes(n); slot <= last && bytes <= most; slot++)
		if (entry_get(in->entry[slot - in->m.first], &e))
			bytes += old_image_bytes(g, e.nrows);
	if (slot <= last)
		decline_from(&in->m, slot);
}

bool space_admits(struct node *n, struct group *g, struct inbound *in)
{
	struct px_msg *m = &in->m;

	if (g->space.misfit.until != 0 && m->type == PX_ACCEPT && !is_behind(n, g))
		g->space.misfit.until = 0; /* it needs no snapshot any more */
	if (!space_is_paused(n, g)) {
		if (g->change_log.n > 0 && m->type == PX_ACCEPT)
			pace_catch_up(n, g, in);
		return true;
	}
	if (m->type == PX_INQUIRED || m->type == PX_PROMISE)
		return m->committed <= g->px.top; /* a candidate would have to catch up */
	if (m->type != PX_ACCEPT)
		return true;
	ask_members(n, g);
	if (has_new_rows(g, in) && !is_vote_needed(n, &g->space, m))
		decline_from(m, m->first);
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
	return (other == NULL || other->install.transfer == 0) && g->state.rows != ROWS_DISCARDING;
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
