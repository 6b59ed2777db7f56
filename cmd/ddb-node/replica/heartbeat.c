/*
 * Heartbeats renew leases per pair of nodes, however many groups the two share.  Source: DESIGN, D4.
 *
 * Each node keeps a list of the groups that it leads, with their ballots, and numbers the changes of that list.  A
 * heartbeat carries the changes that the peer has not confirmed.  The answer grants a lease that covers the whole list
 * up to a given change, except for the groups that it names: those in which the peer's promise is another ballot.  So
 * trouble in one group never costs another group its lease.
 */
#include <assert.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/mem.h"
#include "replica/replica_impl.h"

static struct heartbeat_peer *find_peer(struct node *n, uint32_t replica)
{
	for (uint32_t i = 0; i < n->leases.n; i++)
		if (n->peer[i].replica == replica)
			return &n->peer[i];
	return NULL;
}

static struct px_lease *lease_of(struct node *n, const struct heartbeat_peer *p)
{
	return &n->lease[p - n->peer];
}

bool heartbeat_is_member(const struct node *n, uint32_t replica)
{
	for (const struct group *g = n->groups; g != NULL; g = g->hh.next) {
		if (px_is_member(&g->config, replica))
			return true;
		for (uint32_t i = 0; i < g->px.nconfig; i++)
			if (px_is_member(&g->px.config[i], replica))
				return true;
	}
	return false;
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
	free(p->uncovered);
}

/*
 * The index for a new peer; -1: there is none.  A wiped node returns as a new replica, so old indexes must be reused.
 */
static int free_index(struct node *n)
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
		at = free_index(n);
		if (at < 0) {
			log_err("more than %d peers: replica %u gets no heartbeats", REPLICA_PEERS_MAX, replica);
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

/* --- our list ----------------------------------------------------------------------------------------------------- */

static void update_list(struct node *n, struct group *g)
{
	uint64_t ballot = g->px.state == PX_LEADER ? g->px.ballot : 0;
	/* A new configuration is a change, too: a new member must confirm that it covers the group. */
	uint64_t config = ballot != 0 ? g->px.config[g->px.nconfig - 1].slot : 0;

	if (ballot == g->listed && config == g->listed_config)
		return;
	n->list_n += ballot != 0;
	n->list_n -= g->listed != 0;
	g->listed = ballot;
	g->listed_config = config;
	if (g->listed_at != 0)
		TAILQ_REMOVE(&n->listed, g, listed_next);
	g->listed_at = ++n->list_upto;
	TAILQ_INSERT_TAIL(&n->listed, g, listed_next);
}

void heartbeat_list_again(struct node *n, struct group *g)
{
	if (g->listed == 0)
		return;
	TAILQ_REMOVE(&n->listed, g, listed_next);
	g->listed_at = ++n->list_upto;
	TAILQ_INSERT_TAIL(&n->listed, g, listed_next);
}

static void send_heartbeat(struct node *n, struct heartbeat_peer *p)
{
	struct buf b = { 0 }, changes = { 0 };

	for (struct group *g = TAILQ_LAST(&n->listed, listed); g != NULL && g->listed_at > p->taken;
	     g = TAILQ_PREV(g, listed, listed_next))
		if (g->listed != 0 || p->taken != 0)
			MSG_LIST_PUT(&changes, cover, (&(struct msg_cover){ g->id, g->listed }), MSG_VERSION);
	p->nonce = n->env.random(n->env.ctx) | 1;
	p->nonce_at = n->now;
	p->sent = n->list_upto;
	msg_put_heartbeat(&b,
	                  &(struct msg_heartbeat){ .from = n->self,
	                                           .to = p->replica,
	                                           .nonce = p->nonce,
	                                           .lease_us = n->opt.lease_us,
	                                           .life = n->list_life,
	                                           .after = p->taken,
	                                           .upto = n->list_upto,
	                                           .list = buf_view(&changes) },
	                  MSG_VERSION);
	turn_send(n, p->replica, MSG_heartbeat, buf_view(&b), 0);
	buf_fini(&b);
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
	for (uint32_t i = 0; i < n->leases.n; i++)
		send_heartbeat(n, &n->peer[i]);
}

/*
 * Changes are batched: a peer gets new ones only after it has answered the last heartbeat, or with the next regular
 * one.
 */
void heartbeat_flush(struct node *n)
{
	for (uint32_t i = 0; i < n->leases.n; i++) {
		struct heartbeat_peer *p = &n->peer[i];

		if (p->nonce == 0 && p->sent < n->list_upto && may_beat(n))
			send_heartbeat(n, p);
	}
}

static void set_covers(struct node *n, const struct heartbeat_peer *p, uint64_t group, uint64_t upto, bool covers)
{
	struct group *g = replica_find(n, group);

	if (g == NULL || g->listed_at > upto)
		return;
	px_member_covers(&g->px, p->replica, covers);
	awake_add(n, g);
}

/* The peer covers our list up to change upto, except for the groups in `uncovered`. */
static bool apply_ack(struct node *n, struct heartbeat_peer *p, uint64_t upto, struct bytes uncovered)
{
	struct msg_cover c;
	bool ok;

	for (struct group *g = TAILQ_LAST(&n->listed, listed); g != NULL && g->listed_at > p->taken;
	     g = TAILQ_PREV(g, listed, listed_next))
		set_covers(n, p, g->id, upto, true);
	for (size_t i = 0; i < p->nuncovered; i++)
		set_covers(n, p, p->uncovered[i], upto, true);
	p->nuncovered = 0;
	while (next_cover(&uncovered, &c, &ok)) {
		set_covers(n, p, c.group, UINT64_MAX, false);
		if ((p->nuncovered & (p->nuncovered + 1)) == 0) /* the array doubles at sizes 2^n - 1 */
			p->uncovered = mem_resize(p->uncovered, 2 * (p->nuncovered + 1) * sizeof *p->uncovered);
		p->uncovered[p->nuncovered++] = c.group;
	}
	p->taken = upto;
	return ok;
}

void heartbeat_on_ack(struct node *n, struct bytes body)
{
	struct msg_heartbeat_ack m;
	struct heartbeat_peer *p;
	uint64_t held;

	if (!msg_get_heartbeat_ack(body, &m, MSG_VERSION) || m.to != n->self || (p = find_peer(n, m.from)) == NULL ||
	    m.nonce != p->nonce || m.nonce == 0)
		return; /* late or repeated: it confirms nothing */
	p->nonce = 0;
	p->full = m.full != 0;
	if (m.upto < p->taken || m.upto == 0 || m.upto > n->list_upto) {
		if (p->taken != 0)
			p->sent = 0; /* the peer has lost our list: send all of it at once */
		p->taken = 0;
		return;
	}
	if (!apply_ack(n, p, m.upto, m.uncovered)) {
		replica_bad_message(n);
		for (struct group *g = n->groups; g != NULL; g = g->hh.next)
			set_covers(n, p, g->id, UINT64_MAX, false);
		p->taken = 0;
		return;
	}
	held = p->nonce_at + n->opt.lease_us - n->opt.lease_us * n->opt.drift_permille / 1000;
	if (held > lease_of(n, p)->held_until)
		lease_of(n, p)->held_until = held;
	for (struct group *g = n->nwaiters > 0 ? awake_next(n, NULL) : NULL; g != NULL; g = awake_next(n, g))
		reply_release(n, g);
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

	if (g == NULL || !g->ready || !px_consents(&g->px, ballot))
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
	p->life = p->upto = 0;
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

	if (m->life == p->life && m->upto <= p->upto)
		return true;
	if (m->after == 0)
		forget_list(n, p);
	else if (m->life != p->life || m->after > p->upto)
		return false;
	while (next_cover(&rest, &c, &ok))
		apply_change(n, p, &c);
	if (!ok) {
		replica_bad_message(n);
		forget_list(n, p);
		return false;
	}
	p->life = m->life;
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
	struct buf b = { 0 }, uncovered = { 0 };
	struct msg_heartbeat m;
	struct heartbeat_peer *p;
	uint64_t upto = 0;

	if (!msg_get_heartbeat(body, &m, MSG_VERSION) || m.to != n->self || (p = find_peer(n, m.from)) == NULL)
		return;
	/* Grant no lease longer than our own: after a crash we wait out only that length. */
	if (apply_list(n, p, &m) && m.lease_us <= n->opt.lease_us) {
		uint64_t until = n->now + m.lease_us + m.lease_us * n->opt.drift_permille / 1000;

		upto = p->upto;
		put_uncovered(n, p, &uncovered);
		if (until > lease_of(n, p)->granted_until)
			lease_of(n, p)->granted_until = until;
	}
	msg_put_heartbeat_ack(&b,
	                      &(struct msg_heartbeat_ack){ .from = n->self,
	                                                   .to = m.from,
	                                                   .nonce = m.nonce,
	                                                   .upto = upto,
	                                                   .full = n->env.disk_full(n->env.ctx),
	                                                   .uncovered = buf_view(&uncovered) },
	                      MSG_VERSION);
	turn_send(n, m.from, MSG_heartbeat_ack, buf_view(&b), n->alive_end);
	buf_fini(&b);
	buf_fini(&uncovered);
}

bool heartbeat_lapsed(struct node *n)
{
	bool lapsed = false;

	for (uint32_t i = 0; i < n->leases.n; i++) {
		struct heartbeat_peer *p = &n->peer[i];
		bool holds = n->lease[i].held_until > n->now, grants = n->lease[i].granted_until > n->now;

		lapsed |= (p->holds && !holds) || (p->grants && !grants);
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

	update_list(n, g);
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
	if (g->listed_at == 0)
		return;
	for (uint32_t i = 0; i < n->leases.n; i++) {
		struct heartbeat_peer *p = &n->peer[i];

		if (p->taken != 0 && (g->listed != 0 || p->taken < g->listed_at))
			/* the group is freed, so its removal cannot be sent as a change: send the whole list */
			p->taken = p->sent = p->nonce = 0;
	}
	n->list_n -= g->listed != 0;
	n->list_upto += g->listed != 0;
	TAILQ_REMOVE(&n->listed, g, listed_next);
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
