/*
 * Heartbeats renew leases per pair of nodes, however many groups the two share.  Source: DESIGN, D4.
 *
 * For each peer a node keeps a list of the groups that it leads and of which that peer is a member, chosen or proposed.
 * It numbers the changes of these lists.  A heartbeat carries the changes since the previous heartbeat.  The answer
 * grants a lease that covers the peer's whole list up to a given change, except for the groups that it names: those in
 * which the peer's promise is another ballot.  So trouble in one group never costs another group its lease.  A peer
 * whose list is empty gets no heartbeats.
 *
 * A node before protocol version 9 lists all its leaderships for each peer.  The answers to it name those of which we
 * have no replica, because it would otherwise count them as covered.
 */
#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/log.h"
#include "base/mem.h"
#include "replica/replica_impl.h"

#define WITHDRAWN_MAX 1024 /* unconfirmed withdrawals; beyond that the peer gets its whole list instead */
#define AWAY_LEASES 2      /* a peer is away when it has answered no heartbeat for so long */
#define ROUND_TRIP_LEASES_MAX 4

/*
 * A heartbeat's stamp is the time of its sending, times this, plus a count that makes it unique.  Its nonce is the
 * stamp plus a random number of this process.  So an answer says when its lease began, however many are under way.
 */
#define STAMPS_PER_US 1024

static struct heartbeat_peer *find_peer(struct node *n, uint32_t replica)
{
	for (uint32_t i = 0; i < n->leases.n; i++)
		if (n->lease[i].replica == replica)
			return &n->peer[i];
	return NULL;
}

static struct px_lease *lease_of(struct node *n, const struct heartbeat_peer *p)
{
	return &n->lease[p - n->peer];
}

/* In the present configuration, or in a proposed one. */
static bool has_member(const struct px *px, uint32_t replica)
{
	for (uint32_t i = 0; i < px->nconfig; i++)
		if (px_is_member(&px->config[i], replica))
			return true;
	return false;
}

bool heartbeat_is_member(const struct node *n, uint32_t replica)
{
	for (const struct group *g = n->groups; g != NULL; g = g->hh.next)
		if (px_is_member(&g->config, replica) || has_member(&g->px, replica))
			return true;
	return false;
}

static void unlist(struct heartbeat_peer *p, struct listing *l)
{
	p->nlisted -= l->ballot != 0;
	HASH_DEL(p->listings, l);
	free(l);
}

static void unclaim(struct heartbeat_peer *p, struct claim *c)
{
	HASH_DEL(p->claims, c);
	free(c);
}

static void free_peer(struct heartbeat_peer *p)
{
	struct claim *c, *next;

	HASH_ITER(hh, p->claims, c, next)
		unclaim(p, c);
	while (p->listings != NULL)
		unlist(p, p->listings);
	free(p->uncovered);
	buf_fini(&p->unfit);
}

/*
 * The index for a new peer; -1: there is none.  A wiped node returns as a new replica, so old indexes must be reused.
 */
static int free_heartbeat_index(struct node *n)
{
	if (n->leases.n < REPLICA_PEERS_MAX)
		return (int)n->leases.n++;
	for (int i = 0; i < REPLICA_PEERS_MAX; i++)
		if (n->lease[i].granted_until <= n->now && !heartbeat_is_member(n, n->lease[i].replica))
			return i;
	return -1;
}

void heartbeat_members(struct node *n, const struct px_config *c)
{
	for (uint32_t i = 0; i < c->n; i++) {
		uint32_t replica = c->m[i].replica;
		int at;

		if (replica == n->self || find_peer(n, replica) != NULL)
			continue;
		at = free_heartbeat_index(n);
		if (at < 0) {
			log_err("this node has reached its limit of %d other nodes, so replica %u gets no heartbeats",
			        REPLICA_PEERS_MAX, replica);
			continue;
		}
		free_peer(&n->peer[at]);
		n->peer[at] = (struct heartbeat_peer){ .replica = replica };
		n->lease[at] = (struct px_lease){ .replica = replica };
	}
}

/* False at the end, or when the list is malformed: then *ok is false, too. */
static bool next_cover(struct bytes *rest, struct msg_cover *c, bool *ok)
{
	struct bytes part;

	*ok = rest->n == 0;
	if (!msg_list_next(rest, &part))
		return false;
	*ok = msg_get_cover(part, c, MSG_VERSION);
	return *ok;
}

/* --- our lists ---------------------------------------------------------------------------------------------------- */

static struct listing *find_listing(const struct heartbeat_peer *p, uint64_t group)
{
	struct listing *l;

	HASH_FIND(hh, p->listings, &group, sizeof group, l);
	return l;
}

/* The change that was made last; hh.prev leads to the earlier ones. */
static struct listing *last_listing(const struct heartbeat_peer *p)
{
	return p->listings != NULL ? ELMT_FROM_HH(p->listings->hh.tbl, p->listings->hh.tbl->tail) : NULL;
}

/* ballot 0 withdraws the group. */
static void change_listing(struct node *n, struct heartbeat_peer *p, uint64_t group, uint64_t ballot)
{
	struct listing *l = find_listing(p, group);

	if (l != NULL)
		unlist(p, l);
	l = mem_new(sizeof *l);
	*l = (struct listing){ .group = group, .ballot = ballot, .at = ++n->list_upto };
	HASH_ADD(hh, p->listings, group, sizeof l->group, l);
	p->nlisted += ballot != 0;
	p->changed = l->at;
}

/*
 * The next heartbeat has the whole list, which withdraws all that it lacks.  The answer to an earlier heartbeat must
 * not count any more: it would confirm a list with groups that nothing withdraws.
 */
static void list_anew(struct heartbeat_peer *p)
{
	struct listing *l, *next;

	HASH_ITER(hh, p->listings, l, next)
		if (l->ballot == 0)
			unlist(p, l);
	p->taken = p->sent = 0;
	p->closed = p->beat;
}

/* From now on the peer's leases do not count for g, because it stops honouring them there when it hears of this. */
static void withdraw(struct node *n, struct heartbeat_peer *p, struct group *g)
{
	const struct listing *l = find_listing(p, g->id);

	if (l == NULL || l->ballot == 0)
		return;
	px_member_covers(&g->px, p->replica, false);
	change_listing(n, p, g->id, 0);
	if (p->nlisted == 0 || HASH_COUNT(p->listings) - p->nlisted > WITHDRAWN_MAX)
		list_anew(p);
}

/* Put g into the lists of its members, and take it out of all others.  ballot 0: we do not lead it. */
static void list_group(struct node *n, struct group *g, uint64_t ballot)
{
	n->list_n += ballot != 0;
	n->list_n -= g->listed != 0;
	g->listed = ballot;
	for (uint32_t i = 0; ballot != 0 && i < g->px.nconfig; i++)
		heartbeat_members(n, &g->px.config[i]);
	for (struct heartbeat_peer *p = n->peer; p < n->peer + n->leases.n; p++)
		if (ballot != 0 && has_member(&g->px, p->replica))
			change_listing(n, p, g->id, ballot);
		else
			withdraw(n, p, g);
}

/* Members come when a configuration is proposed, and go when it is chosen. */
static void update_lists(struct node *n, struct group *g)
{
	uint64_t ballot = g->px.state == PX_LEADER ? g->px.ballot : 0;
	uint64_t oldest = ballot != 0 ? g->px.config[0].slot : 0;
	uint64_t newest = ballot != 0 ? g->px.config[g->px.nconfig - 1].slot : 0;

	if (ballot == g->listed && oldest == g->listed_oldest && newest == g->listed_newest)
		return;
	g->listed_oldest = oldest;
	g->listed_newest = newest;
	list_group(n, g, ballot);
}

void heartbeat_list_again(struct node *n, struct group *g)
{
	list_group(n, g, g->listed);
}

static void send_heartbeat(struct node *n, struct heartbeat_peer *p)
{
	struct buf changes = { 0 };
	uint64_t after = p->sent;

	for (const struct listing *l = last_listing(p); l != NULL && l->at > after; l = l->hh.prev)
		if (l->ballot != 0 || after != 0)
			MSG_LIST_PUT(&changes, cover, (&(struct msg_cover){ l->group, l->ballot }), MSG_VERSION);
	p->beat = MAX(p->beat + 1, n->now * STAMPS_PER_US);
	p->sent = p->changed;
	p->sent_whole = after == 0;
	TURN_SEND(n, p->replica, 0, heartbeat,
	          &(struct msg_heartbeat){ .from = n->self,
	                                   .to = p->replica,
	                                   .nonce = p->beat + n->restart_id,
	                                   .lease_us = n->opt.lease_us,
	                                   .restart_id = n->restart_id,
	                                   .after = after,
	                                   .upto = n->list_upto,
	                                   .list = buf_view(&changes) });
	buf_fini(&changes);
}

/* A leader whose disk hangs stops its heartbeats, so that its leases run out. */
static bool may_beat(const struct node *n)
{
	return n->list_n > 0 && n->env.disk_healthy(n->env.ctx);
}

void heartbeat_tick(struct node *n)
{
	if (n->now < n->heartbeat_at || !may_beat(n))
		return;
	n->heartbeat_at = n->now + n->opt.heartbeat_us;
	for (uint32_t i = 0; i < n->leases.n; i++) {
		if (n->peer[i].nlisted == 0)
			continue;
		send_heartbeat(n, &n->peer[i]);
		n->lease[i].away = n->peer[i].unanswered++ * n->opt.heartbeat_us >= AWAY_LEASES * n->opt.lease_us;
		n->peer[i].was_away |= n->lease[i].away;
	}
}

void heartbeat_heard(struct node *n, uint32_t replica)
{
	struct heartbeat_peer *p = find_peer(n, replica);

	if (p == NULL)
		return;
	p->unanswered = 0;
	lease_of(n, p)->away = false;
}

/*
 * Changes are batched: a peer gets new ones only after it has answered the last heartbeat, or with the next regular
 * one.
 */
void heartbeat_flush(struct node *n)
{
	for (uint32_t i = 0; i < n->leases.n; i++) {
		struct heartbeat_peer *p = &n->peer[i];

		if (p->sent < p->changed && p->closed == p->beat && !p->refuses && p->nlisted > 0 && may_beat(n))
			send_heartbeat(n, p);
	}
}

static void set_covers(struct node *n, const struct heartbeat_peer *p, uint64_t group, bool covers)
{
	struct group *g = replica_find(n, group);

	if (g == NULL)
		return;
	px_member_covers(&g->px, p->replica, covers);
	awake_add(n, g);
}

/* The peer has its list up to change upto.  Its answer says nothing of a group that was not in the list then. */
static void confirm(struct node *n, struct heartbeat_peer *p, struct listing *l, uint64_t upto)
{
	if (l == NULL || l->at > upto)
		return;
	if (l->ballot != 0)
		set_covers(n, p, l->group, true);
	else
		unlist(p, l);
}

/* The peer covers its list up to change upto, except for the groups in `uncovered`. */
static bool apply_ack(struct node *n, struct heartbeat_peer *p, uint64_t upto, struct bytes uncovered)
{
	struct msg_cover c;
	bool ok;

	for (struct listing *l = last_listing(p), *before; l != NULL && l->at > p->taken; l = before) {
		before = l->hh.prev;
		confirm(n, p, l, upto);
	}
	for (size_t i = 0; i < p->nuncovered; i++)
		confirm(n, p, find_listing(p, p->uncovered[i]), upto);
	p->nuncovered = 0;
	while (next_cover(&uncovered, &c, &ok)) {
		set_covers(n, p, c.group, false);
		if ((p->nuncovered & (p->nuncovered + 1)) == 0) /* the array doubles at sizes 2^n - 1 */
			p->uncovered = mem_resize(p->uncovered, 2 * (p->nuncovered + 1) * sizeof *p->uncovered);
		p->uncovered[p->nuncovered++] = c.group;
	}
	p->taken = upto;
	return ok;
}

const struct heartbeat_peer *heartbeat_peer(const struct node *n, uint32_t replica)
{
	for (uint32_t i = 0; i < n->leases.n; i++)
		if (n->peer[i].replica == replica)
			return &n->peer[i];
	return NULL;
}

void heartbeat_on_ack(struct node *n, struct bytes body)
{
	struct msg_heartbeat_ack m;
	struct heartbeat_peer *p;
	uint64_t stamp, asked, held;

	if (!msg_get_heartbeat_ack(body, &m, MSG_VERSION) || m.to != n->self || (p = find_peer(n, m.from)) == NULL)
		return;
	stamp = m.nonce - n->restart_id;
	if (stamp <= p->closed || stamp > p->beat)
		return; /* overtaken or repeated: it confirms nothing */
	asked = MIN(stamp / STAMPS_PER_US, n->now);
	p->closed = stamp;
	p->room = m.full <= MSG_ROOM_FOR_DELETES ? m.full : MSG_ROOM_FOR_NOTHING;
	buf_set(&p->unfit, m.unfit);
	p->answered_at = n->now;
	lease_of(n, p)->round_trip_us = MIN(n->now - asked, ROUND_TRIP_LEASES_MAX * n->opt.lease_us);
	heartbeat_heard(n, m.from);
	if (p->room != MSG_ROOM_FOR_ALL)
		space_note_full_peer(n);
	if (p->room != MSG_ROOM_FOR_NOTHING)
		p->had_room_at = n->now;
	p->refuses = p->sent_whole; /* until the answer proves good */
	if (m.upto < p->taken || m.upto == 0 || m.upto > n->list_upto) {
		list_anew(p);
		return;
	}
	if (!apply_ack(n, p, m.upto, m.uncovered)) {
		replica_bad_message(n);
		for (struct group *g = n->groups; g != NULL; g = g->hh.next)
			set_covers(n, p, g->id, false);
		list_anew(p);
		return;
	}
	p->refuses = false;
	held = asked + n->opt.lease_us - n->opt.lease_us * n->opt.drift_permille / 1000;
	if (held > lease_of(n, p)->held_until)
		lease_of(n, p)->held_until = held;
	reply_leased(n);
}

/* --- a peer's list ------------------------------------------------------------------------------------------------ */

static void claim(struct heartbeat_peer *p, uint64_t group, uint64_t ballot)
{
	struct claim *c;

	HASH_FIND(hh, p->claims, &group, sizeof group, c);
	if (c == NULL) {
		c = mem_new(sizeof *c);
		c->group = group;
		HASH_ADD(hh, p->claims, group, sizeof c->group, c);
	}
	c->ballot = ballot;
}

static bool cover(struct node *n, const struct heartbeat_peer *p, uint64_t group, uint64_t ballot)
{
	struct group *g = replica_find(n, group);

	if (g == NULL || !group_is_started(g) || !px_consents(&g->px, ballot))
		return false;
	px_covered(&g->px, ballot, n->now);
	g->covered_by = p->replica;
	return true;
}

static void uncover(struct node *n, struct group *g)
{
	px_covered(&g->px, 0, n->now);
	g->covered_by = 0;
	awake_add(n, g);
}

static void forget_list(struct node *n, struct heartbeat_peer *p)
{
	struct claim *c, *next;

	for (struct group *g = n->groups; g != NULL; g = g->hh.next)
		if (g->covered_by == p->replica)
			uncover(n, g);
	HASH_ITER(hh, p->claims, c, next)
		unclaim(p, c);
	p->restart_id = p->upto = 0;
}

static void apply_change(struct node *n, struct heartbeat_peer *p, const struct msg_cover *m)
{
	struct group *g = replica_find(n, m->group);
	struct claim *c;

	HASH_FIND(hh, p->claims, &m->group, sizeof m->group, c);
	if (c != NULL)
		unclaim(p, c);
	if (g != NULL && g->covered_by == p->replica && g->px.covered != m->ballot)
		uncover(n, g);
	if (m->ballot != 0 && !cover(n, p, m->group, m->ballot))
		claim(p, m->group, m->ballot);
}

/* False: we lack earlier changes of the list, or the message is malformed. */
static bool apply_list(struct node *n, struct heartbeat_peer *p, const struct msg_heartbeat *m)
{
	struct bytes rest = m->list;
	struct msg_cover c;
	bool ok;

	if (m->restart_id == p->restart_id && m->upto <= p->upto)
		return true;
	if (m->after == 0)
		forget_list(n, p);
	else if (m->restart_id != p->restart_id || m->after > p->upto)
		return false;
	while (next_cover(&rest, &c, &ok))
		apply_change(n, p, &c);
	if (!ok) {
		replica_bad_message(n);
		forget_list(n, p);
		return false;
	}
	p->restart_id = m->restart_id;
	p->upto = m->upto;
	return true;
}

/* Check each claim again: the group may have been created since, or may have promised the ballot. */
static void put_uncovered(struct node *n, struct heartbeat_peer *p, struct buf *out)
{
	struct claim *c, *next;

	HASH_ITER(hh, p->claims, c, next) {
		if (cover(n, p, c->group, c->ballot))
			unclaim(p, c);
		else
			MSG_LIST_PUT(out, cover, (&(struct msg_cover){ c->group, c->ballot }), MSG_VERSION);
	}
}

void heartbeat_on_beat(struct node *n, struct bytes body)
{
	struct buf uncovered = { 0 };
	struct msg_heartbeat m;
	struct heartbeat_peer *p;
	uint64_t upto = 0;

	if (!msg_get_heartbeat(body, &m, MSG_VERSION) || m.to != n->self || m.from == 0)
		return;
	p = find_peer(n, m.from);
	/* Grant no lease longer than our own: after a crash we wait out only that length. */
	if (p != NULL && apply_list(n, p, &m) && m.lease_us <= n->opt.lease_us) {
		uint64_t until = n->now + m.lease_us + m.lease_us * n->opt.drift_permille / 1000;

		upto = p->upto;
		put_uncovered(n, p, &uncovered);
		if (until > lease_of(n, p)->granted_until)
			lease_of(n, p)->granted_until = until;
	}
	TURN_SEND(n, m.from, n->alive_end, heartbeat_ack,
	          &(struct msg_heartbeat_ack){ .from = n->self,
	                                       .to = m.from,
	                                       .nonce = m.nonce,
	                                       .upto = upto,
	                                       .full = (uint8_t)n->env.disk_room(n->env.ctx),
	                                       .uncovered = buf_view(&uncovered),
	                                       .unfit = buf_view(&n->leadership.report) });
	buf_fini(&uncovered);
}

bool heartbeat_lapsed(struct node *n)
{
	bool lapsed = false;

	for (uint32_t i = 0; i < n->leases.n; i++) {
		struct heartbeat_peer *p = &n->peer[i];
		bool holds = n->lease[i].held_until > n->now, grants = n->lease[i].granted_until > n->now;

		lapsed |= (p->holds && !holds) || (p->grants && !grants) || (p->was_away && !n->lease[i].away);
		if (n->now >= p->answered_at + AWAY_LEASES * n->opt.lease_us)
			n->lease[i].round_trip_us = 0;
		p->was_away = n->lease[i].away;
		p->holds = holds;
		p->grants = grants;
	}
	return lapsed;
}

uint64_t heartbeat_due(const struct node *n)
{
	uint64_t due = n->list_n > 0 ? n->heartbeat_at : UINT64_MAX;

	for (uint32_t i = 0; i < n->leases.n; i++) {
		const struct heartbeat_peer *p = &n->peer[i];

		if (p->holds && n->lease[i].held_until < due)
			due = n->lease[i].held_until;
		if (p->grants && n->lease[i].granted_until < due)
			due = n->lease[i].granted_until;
	}
	return due;
}

/* --- groups change ------------------------------------------------------------------------------------------------ */

void heartbeat_moved(struct node *n, struct group *g)
{
	struct heartbeat_peer *p;

	update_lists(n, g);
	if (g->covered_by == 0 || g->px.covered == g->px.promised)
		return;
	p = find_peer(n, g->covered_by);
	if (p != NULL)
		claim(p, g->id, 0);
	uncover(n, g);
}

void heartbeat_forget(struct node *n, struct group *g)
{
	if (g->covered_by != 0 && find_peer(n, g->covered_by) != NULL)
		claim(find_peer(n, g->covered_by), g->id, 0);
	if (g->listed != 0)
		list_group(n, g, 0);
}

void heartbeat_fini(struct node *n)
{
	for (uint32_t i = 0; i < n->leases.n; i++)
		free_peer(&n->peer[i]);
}

uint64_t heartbeat_granted_until(const struct node *n)
{
	uint64_t until = 0;

	for (const struct group *g = n->groups; g != NULL; g = g->hh.next) {
		if (g->px.honoured_until > until)
			until = g->px.honoured_until;
		for (uint32_t i = 0; g->covered_by != 0 && i < n->leases.n; i++)
			if (n->lease[i].replica == g->covered_by && n->lease[i].granted_until > until)
				until = n->lease[i].granted_until;
	}
	return until > n->silent_until ? until : n->silent_until;
}
