/*
 * Failover: the inquiry (pre-vote), PREPARE, paged promises, and proposing the inherited slots again.
 * Source: "Paxos Made Simple", section 3: a new leader runs phase 1 for all slots at once.  For each slot px checks
 * whether a quorum of the configuration that governs it has reported.  So there may be more slots than the ring holds.
 */
#include "paxos/px_impl.h"

#include <assert.h>
#include <string.h>

#define STAGE_ACTIONS_MAX 48 /* no-ops are staged while a step has fewer actions than this */

static void enter_state(struct px *px, enum px_state state, uint64_t now)
{
	px->state = state;
	px->since = px->asked = now;
	px->wait = px_jitter(px);
}

/* --- inquiry ------------------------------------------------------------------------------------------------------ */

static bool granted(struct px *px, const struct px_config *c)
{
	uint32_t votes = 0;

	for (uint32_t i = 0; i < c->n; i++)
		votes += px_peer(px, c->m[i].replica)->ok;
	return votes >= px_quorum(c);
}

static void send_inquire(struct px *px, const struct px_progress *p, struct px_actions *out)
{
	struct px_msg *m = px_send(px, PX_INQUIRE, p->replica, 0, out);

	m->inquire.config_slot = px->config[px->nconfig - 1].slot;
	m->inquire.forgetful = px->forgetful;
}

bool px_seeks_leader(const struct px *px)
{
	return px->forgetful && px_is_member(&px->config[0], px->self);
}

/* An idle leader believes that we have what we once acknowledged, and sends nothing unless it is asked. */
void px_seek_leader(struct px *px, uint64_t now, struct px_actions *out)
{
	px->asked = now;
	px_peers(px);
	for (uint32_t i = 0; i < px->npeers; i++)
		if (px->peer[i].replica != px->self)
			send_inquire(px, &px->peer[i], out);
}

void px_inquire(struct px *px, uint64_t now, struct px_actions *out)
{
	if (px->held) {
		px->state = PX_FOLLOWER;
		px->wait = 0;
		return;
	}
	enter_state(px, PX_INQUIRING, now);
	px->ballot = PX_BALLOT(px_max(px->round_seen, PX_BALLOT_ROUND(px->promised)) + 1, px->self);
	px_peers(px);
	for (uint32_t i = 0; i < px->npeers; i++) {
		px->peer[i].ok = px->peer[i].replica == px->self;
		if (!px->peer[i].ok)
			send_inquire(px, &px->peer[i], out);
	}
}

void px_inquired(struct px *px, const struct px_msg *m, uint64_t now, struct px_actions *out)
{
	struct px_progress *p = px_peer(px, m->from);

	if (px->state != PX_INQUIRING || m->ballot != px->ballot || p == NULL)
		return;
	if (m->healthy || px_healthy(px, now)) {
		enter_state(px, PX_FOLLOWER, now);
		return;
	}
	p->ok = m->ok;
	if (!px_can_campaign(px, now))
		enter_state(px, PX_FOLLOWER, now);
	else if (granted(px, &px->config[0]) && (px->nconfig == 1 || granted(px, &px->config[1])))
		px_campaign(px, now, out);
}

void px_inquire_tick(struct px *px, uint64_t now, struct px_actions *out)
{
	if (px_healthy(px, now) || !px_can_campaign(px, now)) {
		enter_state(px, PX_FOLLOWER, now);
	} else if (px_is_overdue(px, px->since + px->wait, now)) {
		px->tries++;
		px_inquire(px, now, out); /* old answers do not count */
	} else if (px_ask_again(px, now)) {
		px->asked = now;
		for (uint32_t i = 0; i < px->npeers; i++)
			if (!px->peer[i].ok)
				send_inquire(px, &px->peer[i], out);
	}
}

/* --- prepare ------------------------------------------------------------------------------------------------------ */

static void request_promise(struct px *px, struct px_progress *p, struct px_actions *out)
{
	uint64_t first = px_max(p->upto, px->committed) + 1;
	struct px_msg *m;

	p->answered = p->held_back = false;
	if (p->replica == px->self) {
		px_page(px, px->self, first, out);
		return;
	}
	/*
	 * The candidate's own promise must be durable first.  After a crash it might otherwise use the same ballot
	 * again.
	 */
	m = px_send(px, PX_PREPARE, p->replica, px->promise_token, out);
	m->prepare.wanted = first;
	m->prepare.vouched = px->vouched;
	m->prepare.config_slot = px->config[px->nconfig - 1].slot;
}

void px_campaign(struct px *px, uint64_t now, struct px_actions *out)
{
	uint64_t ballot = PX_BALLOT(px_max(px->round_seen, PX_BALLOT_ROUND(px->promised)) + 1, px->self);
	struct px_action *a;

	px_raise(px, ballot);
	px->ballot = ballot;
	enter_state(px, PX_PREPARING, now);
	memset(px->ring, 0, sizeof px->ring);
	px->npeers = 0;
	px_peers(px);
	a = px_emit(out, PX_DO_PERSIST_PROMISE);
	a->ballot = ballot;
	a->token = px->promise_token = ++px->token;
	for (uint32_t i = 0; i < px->npeers; i++)
		request_promise(px, &px->peer[i], out);
}

/* Has the voter reported all its entries? */
static bool reported(const struct px *px, const struct px_progress *p)
{
	return p->ok && px_max(p->upto, px->committed) >= p->top;
}

static void request_new_promises(struct px *px, struct px_actions *out)
{
	for (uint32_t i = 0; i < px->npeers; i++)
		if (px->peer[i].heard == 0 && px->peer[i].sent == 0 && !px->peer[i].ok)
			request_promise(px, &px->peer[i], out);
}

/* Ask voters for their next pages, also those that were beyond the window before it moved. */
static void request_next_pages(struct px *px, struct px_actions *out)
{
	for (uint32_t i = 0; i < px->npeers; i++)
		if (px->peer[i].held_back && px->peer[i].upto < px->committed + PX_WINDOW)
			request_promise(px, &px->peer[i], out);
}

void px_prepare_tick(struct px *px, uint64_t now, struct px_actions *out)
{
	if (px_is_overdue(px, px->since + px->wait, now)) {
		px->tries++;
		px_step_down(px, 0, now, out);
		return;
	}
	if (px_ask_again(px, now)) {
		px->asked = now;
		for (uint32_t i = 0; i < px->npeers; i++)
			if (!reported(px, &px->peer[i]) && !px->peer[i].held_back)
				request_promise(px, &px->peer[i], out);
	}
	px_retry(px, now, out);
	px_progress(px, now, out);
}

/* --- promises ----------------------------------------------------------------------------------------------------- */

static void drop_config(struct px *px, uint64_t first, uint64_t last)
{
	if (px->nconfig == 2 && px->config[1].slot >= first && px->config[1].slot <= last)
		px->nconfig = 1;
}

static void find_config(struct px *px, const struct px_config *config, struct px_actions *out)
{
	px->config[1] = *config;
	px->nconfig = 2;
	px_peers(px);
	request_new_promises(px, out);
}

/* Take over what the voter knows to be chosen, if it continues what we have. */
static void learn(struct px *px, const struct px_msg *m, struct px_actions *out)
{
	bool config = m->config != NULL && m->config->slot == m->last;
	/* A configuration was accepted only after everything before it was chosen. */
	uint64_t known = config ? px_max(m->committed, m->last - 1) : m->committed;
	struct px_action *a;
	uint64_t end;

	px_commit(px, px_min(known, px->match), out);
	known = px_min(known, m->last);
	if (m->first > px->match + 1 || known <= px->match || px->committed < px->match)
		return;
	for (end = px->match + 1; end <= known && m->ballots[end - m->first] != 0;)
		end++;
	if (--end <= px->match)
		return;
	a = px_emit(out, PX_DO_LEARN);
	a->first = px->match + 1;
	a->last = end;
	a->token = ++px->token;
	drop_config(px, a->first, end);
	if (config && end == m->last)
		find_config(px, m->config, out);
	px->match = end;
	px->top = px_max(px->top, end);
	px_rewritten(px, end);
	px_commit(px, end, out);
}

/*
 * Stage the entries of this page that were accepted in the highest ballot so far.  Returns the last slot that was read.
 */
static uint64_t stage(struct px *px, const struct px_msg *m, struct px_actions *out)
{
	uint64_t last = px_min(m->last, px->committed + PX_WINDOW), s = px_max(m->first, px->match + 1);
	uint32_t n = 0;

	for (; s <= last; s++) {
		uint64_t ballot = m->ballots[s - m->first], *best = &px->ring[s % PX_WINDOW];
		bool config = m->config != NULL && m->config->slot == s;

		if (ballot <= *best)
			continue;
		if (n == PX_PAGE_SLOTS || (config && px->nconfig == 2 && px->config[1].slot != s))
			break;
		px_emit(out, PX_DO_STAGE)->first = s;
		*best = ballot;
		n++;
		drop_config(px, s, s);
		if (config)
			find_config(px, m->config, out);
	}
	return px_max(s - 1, px_min(m->last, px->match));
}

static void refused(struct px *px, const struct px_msg *m, uint64_t now, struct px_actions *out)
{
	if (m->healthy || m->promised > px->ballot)
		px_step_down(px, 0, now, out);
}

static void process_page(struct px *px, const struct px_msg *m, uint64_t now, struct px_actions *out)
{
	struct px_progress *p;
	uint64_t upto;

	learn(px, m, out);
	upto = stage(px, m, out);
	p = px_peer(px, m->from); /* a configuration may have moved or removed peers */
	if (p == NULL)
		return;
	/* A duplicate must not ask for the next page again: the requests would multiply with each page. */
	if (m->last <= p->upto)
		return;
	if (upto > p->upto) {
		p->upto = upto;
		px->since = now;
	}
	p->held_back = !reported(px, p); /* request_next_pages goes on when there is room */
}

void px_promised(struct px *px, const struct px_msg *m, uint64_t now, struct px_actions *out)
{
	struct px_progress *p = px_peer(px, m->from);

	if (px->state != PX_PREPARING || m->ballot != px->ballot || p == NULL || m->first == 0 ||
	    m->last < m->first - 1)
		return;
	if (!m->ok) {
		refused(px, m, now, out);
		return;
	}
	if (m->promise.base > px->committed + 1 && m->committed > px->committed) {
		px_step_down(px, 0, now, out);
		px_emit(out, PX_DO_SNAPSHOT)->replica = m->from;
		return;
	}
	if (!p->ok && p->heard == 0) {
		p->match = m->committed;
		p->next = m->committed + 1;
	}
	if (!p->ok)
		px->since = now;
	p->ok = p->answered = true;
	p->heard = now;
	p->committed = px_max(p->committed, m->committed);
	p->top = m->promise.top;
	p->forgetful = m->promise.forgetful;
	p->unknown_first = m->promise.unknown_first;
	p->unknown_last = m->promise.unknown_last;
	if (m->first <= px_max(p->upto, px->committed) + 1)
		process_page(px, m, now, out);
	px_progress(px, now, out);
}

/* --- the inherited slots ------------------------------------------------------------------------------------------ */

/*
 * Has a quorum reported on this slot?  Then no lower ballot can choose a value other than that of the highest one
 * reported.  A forgetful member is no part of a quorum.  But if all members report, none has a value that is left out.
 */
static bool settled(struct px *px, uint64_t slot)
{
	const struct px_config *c;
	uint32_t votes = 0, reports = 0;

	px_governing(px, slot, &c);
	for (uint32_t i = 0; i < c->n; i++) {
		const struct px_progress *p = px_peer(px, c->m[i].replica);
		bool has = p->ok && px_max(p->upto, px->committed) >= px_min(slot, p->top) &&
		           !(p->unknown_first <= slot && slot <= p->unknown_last);

		reports += has;
		votes += has && !p->forgetful;
	}
	return votes >= px_quorum(c) || reports == c->n;
}

static bool may_pass_config(const struct px *px, uint64_t slot)
{
	return px->nconfig == 1 || slot < px->config[1].slot ||
	       (slot == px->config[1].slot && px->committed + 1 == slot);
}

void px_advance(struct px *px, uint64_t now, struct px_actions *out)
{
	uint64_t top = px->match, slot = px->match + 1;
	bool done = false;

	px->more = false;
	request_next_pages(px, out);
	for (uint32_t i = 0; i < px->npeers; i++)
		if (px->peer[i].ok)
			top = px_max(top, px->peer[i].top);
	for (; slot <= px->committed + PX_WINDOW && may_pass_config(px, slot) && settled(px, slot); slot++) {
		done = slot > top;
		if (done)
			break;
		if (px->ring[slot % PX_WINDOW] != 0)
			continue;
		px->more = out->n >= STAGE_ACTIONS_MAX;
		if (px->more)
			break;
		drop_config(px, slot, slot);
		px_emit(out, PX_DO_STAGE_NOOP)->first = slot;
	}
	if (slot - 1 > px->match)
		px_persist(px, slot - 1, out);
	if (!done)
		return;
	px->nconfig = 1; /* a quorum has nothing at its slot, so our configuration there was never chosen */
	if (px_is_member(&px->config[0], px->self))
		px_lead(px, now, out);
	else
		px_release(px, 0, now, out); /* we are not a member any more, and only had to finish the recovery */
}
