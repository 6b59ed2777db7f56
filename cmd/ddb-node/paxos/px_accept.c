/* The acceptor: what was promised, accepted and granted to a leader. */
#include "paxos/px_impl.h"

#include <assert.h>

#define ABSTAIN_LEASES 5 /* after its removal; autoadmin has normally dropped a replica by then */

/* --- acceptor ----------------------------------------------------------------------------------------------------- */

void px_raise(struct px *px, uint64_t ballot)
{
	px->promised = ballot;
	px->greeted = true;
	px->round_seen = px_max(px->round_seen, PX_BALLOT_ROUND(ballot));
	px->match = px->committed;
	px->catch_up_to = 0;
	px->covered = px->honoured_until = 0;
	px->leader = 0;
}

static void adopt(struct px *px, struct px_actions *out)
{
	if (px->state == PX_LEADER || px->state == PX_PREPARING)
		px_farewell(px, &px->config[1], out);
	px->config[0] = px->config[1];
	px->nconfig = 1;
	px_emit(out, PX_DO_CONFIG)->config = &px->config[0];
	if (px->state != PX_FOLLOWER)
		px_peers(px);
}

void px_commit(struct px *px, uint64_t upto, struct px_actions *out)
{
	uint64_t from = px->committed;

	if (upto <= from)
		return;
	assert(upto <= px->match);
	px->committed = upto;
	px_emit(out, PX_DO_CHOSEN)->last = upto;
	if (px->state == PX_PREPARING) /* slots one window later use the same places in the ring */
		for (uint64_t s = from + 1; s <= upto && s <= from + PX_WINDOW; s++)
			px->ring[s % PX_WINDOW] = 0;
	if (px->nconfig == 2 && px->config[1].slot <= upto)
		adopt(px, out);
}

static bool silent(const struct px *px, uint64_t now)
{
	return now < px->silent_until;
}

bool px_lease_stands(const struct px *px, uint64_t now)
{
	const struct px_lease *l;

	if (now < px->honoured_until)
		return true;
	if (px->covered == 0 || px->covered != px->promised)
		return false;
	l = px_lease_of(px, PX_BALLOT_REPLICA(px->covered));
	return l != NULL && l->granted_until > now;
}

bool px_healthy(const struct px *px, uint64_t now)
{
	if (px->state == PX_LEADER)
		return px_keeps(px, now);
	if (px->state == PX_PREPARING)
		return now < px->since + px->options->election_us;
	return px_lease_stands(px, now) || (px->leader_seen != 0 && now < px->leader_seen + px->options->election_us);
}

bool px_can_campaign(const struct px *px, uint64_t now)
{
	bool member = px_is_member(&px->config[0], px->self) ||
	              (px->nconfig == 2 && px_is_member(&px->config[1], px->self));

	/*
	 * A replica that gets a configuration without the slots before it does not know which quorum has chosen these.
	 */
	return px->role == PX_STORAGE && member && !silent(px, now) && px->config[0].slot <= px->committed;
}

bool px_alone(const struct px *px)
{
	for (uint32_t i = 0; i < px->nconfig; i++)
		if (px->config[i].n != 1 || px->config[i].m[0].replica != px->self)
			return false;
	return true;
}

void px_page(struct px *px, uint32_t to, uint64_t first, struct px_actions *out)
{
	uint64_t token = px->token;
	struct px_msg *m;

	first = px_max(first, px->base);
	m = px_send(px, PX_PROMISE, to, token, out);
	m->ballot = m->promised = px->promised;
	m->ok = true;
	m->first = first;
	m->last = px_min(first + PX_CATCHUP_SLOTS - 1, px_max(px->committed, first - 1) + PX_PAGE_SLOTS);
	m->last = px_max(px_min(m->last, px->top), first - 1);
	m->promise.base = px->base;
	m->promise.top = px->top;
	m->promise.forgetful = px->forgetful;
	m->promise.unknown_first = px->unknown_first;
	m->promise.unknown_last = px->unknown_last;
}

static void refuse(struct px *px, const struct px_msg *m, enum px_msg_type type, bool healthy, struct px_actions *out)
{
	struct px_msg *answer = px_send(px, type, m->from, 0, out);

	answer->ballot = m->ballot;
	answer->promised = px->promised;
	answer->healthy = healthy;
}

/* Only the leader of the ballot that we have promised can have a lease from us. */
static bool holds_lease(const struct px *px, uint32_t replica)
{
	return PX_BALLOT_REPLICA(px->promised) == replica;
}

/*
 * We joined after the last configuration was chosen, and have none of the slots before it.  If we were a member
 * earlier, we have forgotten what we accepted then.  A candidate that does not know this configuration might rely on
 * those votes.
 */
static bool has_forgotten(const struct px *px, uint64_t config_slot)
{
	return px->top < px->config[0].slot && config_slot < px->config[0].slot;
}

/*
 * We were removed, and the candidate has missed that.  No leader speaks to us any more, so silence proves nothing.
 * A member that knows the configuration can campaign instead, unless it is a log replica or has lost its rows.  We
 * cannot see the latter, so we abstain only for a while.
 */
static bool abstains(const struct px *px, uint64_t config_slot, uint64_t now)
{
	const struct px_config *c = &px->config[0];

	if (px_is_member(c, px->self) || config_slot >= c->slot || px->leader_seen == 0)
		return false;
	for (uint32_t i = 0; i < c->n; i++)
		if (c->m[i].role != PX_STORAGE)
			return false;
	return now < px->leader_seen + ABSTAIN_LEASES * px->options->lease_us;
}

void px_on_inquire(struct px *px, const struct px_msg *m, uint64_t now, struct px_actions *out)
{
	bool healthy = px_healthy(px, now) && !holds_lease(px, m->from);
	struct px_msg *answer = px_send(px, PX_INQUIRED, m->from, 0, out);

	answer->ballot = m->ballot;
	answer->promised = px->promised;
	answer->healthy = healthy;
	answer->ok = !healthy && !silent(px, now) && !has_forgotten(px, m->inquire.config_slot) &&
	             !abstains(px, m->inquire.config_slot, now);
	if (m->inquire.forgetful)
		px_probe(px, m->from, now, out);
}

/* A lease would be worthless if its grantors promised another candidate meanwhile (ATC'22, section 3). */
static bool lease_in_the_way(const struct px *px, const struct px_msg *m, uint64_t now)
{
	if (px->state == PX_LEADER && px_lease_until(px) > now)
		return true;
	if (holds_lease(px, m->from) || px->promised == m->prepare.vouched)
		return false;
	return px_lease_stands(px, now);
}

void px_on_prepare(struct px *px, const struct px_msg *m, uint64_t now, struct px_actions *out)
{
	bool standing;

	if (PX_BALLOT_REPLICA(m->ballot) != m->from || m->from == px->self || m->prepare.wanted == 0)
		return;
	standing = m->ballot > px->promised && lease_in_the_way(px, m, now);
	if (m->ballot < px->promised || silent(px, now) || standing || has_forgotten(px, m->prepare.config_slot)) {
		refuse(px, m, PX_PROMISE, standing, out);
		return;
	}
	if (m->ballot > px->promised) {
		struct px_action *a;

		px_raise(px, m->ballot);
		px_step_down(px, 0, now, out);
		px->leader_seen = now; /* it does not lead yet, but an election now would disturb it */
		a = px_emit(out, PX_DO_PERSIST_PROMISE);
		a->ballot = px->promised;
		a->token = ++px->token;
	}
	px_page(px, m->from, m->prepare.wanted, out);
}

/* Accept entries match + 1 .. m->last.  False if they violate the protocol. */
static bool accept_entries(struct px *px, const struct px_msg *m, struct px_actions *out)
{
	bool config = m->config != NULL && m->config->slot == m->last;
	struct px_action *a;

	if (px->nconfig == 2 && px->config[1].slot > px->match && px->config[1].slot <= m->last)
		px->nconfig = 1;
	if (config && px->nconfig == 2)
		return false; /* a leader proposes no second configuration before the first is chosen */
	if (config) {
		px->config[1] = *m->config;
		px->nconfig = 2;
	}
	a = px_emit(out, PX_DO_PERSIST_ENTRIES);
	a->ballot = m->ballot;
	a->first = px->match + 1;
	a->last = m->last;
	a->token = ++px->token;
	px->match = m->last;
	px->top = px_max(px->top, m->last);
	px_rewritten(px, m->last);
	return true;
}

void px_acknowledge(struct px *px, uint32_t leader, bool gap, struct px_actions *out)
{
	struct px_msg *m = px_send(px, PX_ACCEPTED, leader, px->token, out);

	m->ballot = m->promised = px->promised;
	m->ok = true;
	m->accepted = (struct px_accepted){ .restart_id = px->restart_id, .match = px->match, .gap = gap };
}

void px_set_forgetful(struct px *px, bool forgetful)
{
	px->forgetful = forgetful;
	px->catch_up_to = 0;
}

void px_check_caught_up(struct px *px)
{
	if (px->catch_up_to != 0 && px->match >= px->catch_up_to)
		px_set_forgetful(px, false);
}

/* A leader's log has every entry that we may have voted for.  Its first word counts, or we might never catch up. */
static void catch_up(struct px *px, const struct px_msg *m)
{
	if (px->forgetful && px->catch_up_to == 0 && m->accept.log_end != PX_END_UNKNOWN)
		px->catch_up_to = px_max(m->accept.log_end, m->committed);
	px_check_caught_up(px);
}

static bool stale(const struct px *px, const struct px_msg *m)
{
	return m->ballot < px->promised;
}

/*
 * Does m only announce chosen slots, to a member that has the leader's whole log?  An answer would wake the leader for
 * nothing.  The next one tells it as much, and an idle leader repeats the notice, which is then no news.
 */
static bool is_notice(const struct px *px, const struct px_msg *m)
{
	return m->ballot == px->promised && m->accept.restart_id == px->restart_id && m->last < m->first &&
	       m->last == px->match && m->accept.log_end == px->match && m->committed > px->committed;
}

void px_on_accept(struct px *px, const struct px_msg *m, uint64_t now, struct px_actions *out)
{
	bool raised = m->ballot > px->promised, notice = is_notice(px, m), gap;

	if (PX_BALLOT_REPLICA(m->ballot) != m->from || m->from == px->self || m->first == 0 || m->last < m->first - 1)
		return;
	if (stale(px, m)) {
		refuse(px, m, PX_ACCEPTED, false, out);
		return;
	}
	if (raised)
		px_raise(px, m->ballot);
	if (px->state != PX_FOLLOWER)
		px_step_down(px, m->from, now, out);
	px->leader = m->from;
	px->leader_seen = now;
	px->tries = 0;
	if (m->accept.restart_id != 0)
		px->greeted = m->accept.restart_id == px->restart_id;
	/* Take the chosen entries first: a configuration among them must govern before the next one can be accepted. */
	px_commit(px, px_min(m->committed, px->match), out);
	gap = m->first > px->match + 1;
	if (gap || m->last <= px->match) {
		if (raised) {
			struct px_action *a = px_emit(out, PX_DO_PERSIST_PROMISE);

			a->ballot = px->promised;
			a->token = ++px->token;
		}
	} else if (!accept_entries(px, m, out)) {
		return;
	}
	px_commit(px, px_min(m->committed, px->match), out);
	if (!notice)
		px_acknowledge(px, m->from, gap, out);
	catch_up(px, m);
}

void px_on_release(struct px *px, const struct px_msg *m, uint64_t now, struct px_actions *out)
{
	if (PX_BALLOT_REPLICA(m->ballot) != m->from || m->from == px->self || m->ballot != px->promised)
		return;
	px_step_down(px, 0, now, out);
	px_commit(px, px_min(m->committed, px->match), out);
	px->released = m->ballot;
	px->heir = m->release.target;
	px->covered = px->honoured_until = 0;
	px->leader_seen = 0;
	if (m->release.target == px->self && px_can_campaign(px, now)) {
		px->vouched = m->ballot;
		if (!px->held)
			px_campaign(px, now, out);
	}
}

/* --- granting leases ---------------------------------------------------------------------------------------------- */

bool px_consents(const struct px *px, uint64_t ballot)
{
	return ballot != 0 && ballot == px->promised && ballot != px->released && PX_BALLOT_REPLICA(ballot) != px->self;
}

void px_covered(struct px *px, uint64_t ballot, uint64_t now)
{
	if (ballot == 0) {
		const struct px_lease *l = px->covered != 0 ? px_lease_of(px, PX_BALLOT_REPLICA(px->covered)) : NULL;

		if (l != NULL)
			px->honoured_until = px_max(px->honoured_until, l->granted_until);
		px->covered = 0;
		return;
	}
	if (!px_consents(px, ballot))
		return;
	px->tries = 0;
	/* Otherwise a follower with a long timeout would keep it, and lose every election. */
	if (px->covered != ballot && px->state == PX_FOLLOWER)
		px->wait = px_jitter(px);
	px->covered = ballot;
	px->leader = PX_BALLOT_REPLICA(ballot);
	px->leader_seen = now;
	if (px->state == PX_INQUIRING) {
		px->state = PX_FOLLOWER;
		px->since = now;
		px->wait = px_jitter(px);
	}
}
