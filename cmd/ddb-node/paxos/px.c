#include "paxos/px_impl.h"

#include <assert.h>
#include <string.h>

#define TRIES_MAX 7u       /* after which the election timeout grows no longer */
#define ASK_RETRIES_MAX 5u /* the longest interval between two questions, in retry_us */
#define RESIGN_US 10000u   /* the first pause between the releases of a restarted leader */

/* --- small things that all files share ---------------------------------------------------------------------------- */

struct px_action *px_emit(struct px_actions *out, enum px_action_type type)
{
	struct px_action *a = &out->v[out->n];

	assert(out->n < PX_ACTIONS_MAX);
	out->n++;
	*a = (struct px_action){ .type = type };
	return a;
}

struct px_msg *px_send(struct px *px, enum px_msg_type type, uint32_t to, uint64_t token, struct px_actions *out)
{
	struct px_action *a = px_emit(out, PX_DO_SEND);

	a->token = token;
	a->msg.type = type;
	a->msg.from = px->self;
	a->msg.to = to;
	a->msg.ballot = px->ballot;
	a->msg.committed = px->committed;
	return &a->msg;
}

/* The timeout grows with each failed attempt: when thousands of groups elect at once, answers come late. */
uint64_t px_jitter(struct px *px)
{
	uint64_t election = px->options->election_us * (1 + px_min(px->tries, TRIES_MAX));

	px->random = px->random * 6364136223846793005u + 1442695040888963407u;
	return election + (px->random >> 33) % (election + 1);
}

static uint64_t excused_us(const struct px *px, uint64_t now)
{
	return now < px->leases->excused_until ? px->leases->paused_us : 0;
}

uint64_t px_slack_us(const struct px *px, uint64_t now)
{
	uint64_t slack = excused_us(px, now);

	for (uint32_t i = 0; i < px->config[0].n; i++) {
		const struct px_lease *l = px_lease_of(px, px->config[0].m[i].replica);

		if (l != NULL)
			slack = px_max(slack, l->round_trip_us);
	}
	return slack;
}

bool px_is_overdue(const struct px *px, uint64_t deadline, uint64_t now)
{
	return now >= deadline && now - deadline >= px_slack_us(px, now);
}

/* The interval grows, so that retries do not add to the load of a slow peer. */
bool px_ask_again(const struct px *px, uint64_t now)
{
	uint64_t every = px_max(px->options->retry_us, px->asked - px_min(px->since, px->asked));

	return px_is_overdue(px, px->asked + px_min(every, ASK_RETRIES_MAX * px->options->retry_us), now);
}

uint32_t px_quorum(const struct px_config *c)
{
	return c->n / 2 + 1;
}

bool px_is_member(const struct px_config *c, uint32_t replica)
{
	for (uint32_t i = 0; i < c->n; i++)
		if (c->m[i].replica == replica)
			return true;
	return false;
}

const struct px_lease *px_lease_of(const struct px *px, uint32_t replica)
{
	for (uint32_t i = 0; i < px->leases->n; i++)
		if (px->leases->v[i].replica == replica)
			return &px->leases->v[i];
	return NULL;
}

uint64_t px_governing(const struct px *px, uint64_t slot, const struct px_config **config)
{
	*config = &px->config[px->nconfig == 2 && slot > px->config[1].slot];
	return (*config)->slot;
}

/* --- lifecycle ---------------------------------------------------------------------------------------------------- */

static void emit_follow(struct px *px, struct px_actions *out)
{
	struct px_action *a = px_emit(out, PX_DO_FOLLOW);

	a->replica = px->told = px->leader;
	a->ballot = px->told_ballot = px->promised;
	a->last = px->committed;
}

static void emit_follow_if_changed(struct px *px, struct px_actions *out)
{
	if (px->state <= PX_INQUIRING && (px->told != px->leader || px->told_ballot != px->promised))
		emit_follow(px, out);
}

static void set_unknown(struct px *px, uint64_t first, uint64_t last)
{
	px->unknown_first = first <= last ? first : 1;
	px->unknown_last = first <= last ? last : 0;
}

void px_rewritten(struct px *px, uint64_t upto)
{
	if (px->unknown_first <= upto)
		set_unknown(px, upto + 1, px->unknown_last);
}

void px_init(struct px *px, const struct px_options *options, const struct px_leases *leases,
             const struct px_start *start, uint64_t now, struct px_actions *out)
{
	uint64_t lost = start->unknown_first <= start->unknown_last ? start->unknown_first : UINT64_MAX;

	out->n = 0;
	memset(px, 0, sizeof *px);
	assert(start->base >= 1 && start->base - 1 <= start->committed && start->committed <= start->top);
	assert(lost == UINT64_MAX || (start->base <= lost && start->unknown_last <= start->top));
	assert(start->nconfig == 1 || start->nconfig == 2);
	px->self = start->self;
	px->role = start->role;
	px->options = options;
	px->leases = leases;
	px->promised = start->promised;
	px->base = start->base;
	px->committed = px->match = px_min(start->committed, lost - 1);
	px->top = start->top;
	set_unknown(px, start->unknown_first, start->unknown_last);
	px->silent_until = start->silent_until;
	px->crashed = start->crashed;
	px->held = start->held;
	px->nconfig = start->nconfig;
	memcpy(px->config, start->config, sizeof px->config);
	px->random = now ^ (uint64_t)px->self << 32;
	px->since = now;
	/*
	 * The previous leader campaigns first.  That avoids contested elections, and keeps leaderships spread over the
	 * nodes.
	 */
	px->wait = PX_BALLOT_REPLICA(px->promised) == px->self ? px_jitter(px) / 4
	                                                       : options->election_us + px_jitter(px);
	if (px->nconfig == 2) {
		assert(px->config[0].slot < px->config[1].slot && px->config[1].slot <= px->top);
		px->match = px_max(px->match, px_min(px->config[1].slot + start->config_passed, lost) - 1);
		px_commit(px, px->match, out);
	}
	/* Nobody else can have been elected without our durable promise, so we have granted no lease. */
	if (px_alone(px) && PX_BALLOT_REPLICA(px->promised) == px->self)
		px->silent_until = 0;
	if (start->lead) {
		assert(px->top == px->committed && PX_BALLOT_REPLICA(px->promised) == px->self);
		px->ballot = px->promised;
		px_peers(px);
		px_lead(px, now, out);
	} else if (px->top == 0 && PX_BALLOT_REPLICA(px->promised) != px->self) {
		px->leader = PX_BALLOT_REPLICA(px->promised);
		px->told = px->leader;
	}
	px->told_ballot = px->promised;
	px->restart_id = now + 1;
	px->greeted = px->promised == 0 || px->top == 0 || PX_BALLOT_REPLICA(px->promised) == px->self;
}

/* A configuration proposed but never logged exists nowhere. */
static void drop_waiting_config(struct px *px)
{
	if (px->state == PX_LEADER && px->nconfig == 2 && px->config[1].slot > px->match)
		px->nconfig = 1;
}

void px_step_down(struct px *px, uint32_t leader, uint64_t now, struct px_actions *out)
{
	bool proposed = px->state == PX_LEADER || px->state == PX_PREPARING;

	drop_waiting_config(px);
	px->state = PX_FOLLOWER;
	px->ready = px->draining = px->more = false;
	px->handoff = 0;
	px->vouched = 0;
	px->since = now;
	px->wait = px_jitter(px);
	px->leader = leader;
	if (proposed)
		emit_follow(px, out);
}

void px_abstain(struct px *px, uint64_t now, struct px_actions *out)
{
	out->n = 0;
	px_step_down(px, 0, now, out);
}

void px_trimmed(struct px *px, uint64_t base)
{
	assert(base <= px->committed + 1);
	px->base = px_max(px->base, base);
}

void px_extended(struct px *px, uint64_t base)
{
	px->base = px_min(px->base, base);
}

void px_proved(struct px *px, uint64_t slot, struct px_actions *out)
{
	assert(slot <= px->top && px->state != PX_LEADER && px->state != PX_PREPARING);
	out->n = 0;
	px->match = px_max(px->match, slot);
	px_commit(px, slot, out);
	px_check_caught_up(px);
	if (px->leader != 0 && px->leader != px->self)
		px_acknowledge(px, px->leader, false, out);
}

uint64_t px_learned(struct px *px, const struct px_config *config, struct px_actions *out)
{
	uint64_t slot = px->committed + 1;

	if (px->nconfig == 2 && px->config[1].slot == slot)
		px->nconfig = 1;
	if (config != NULL && slot > px->config[0].slot) {
		px->config[1] = *config;
		px->nconfig = 2;
	}
	px->top = px_max(px->top, slot);
	px_rewritten(px, slot);
	px->token++;
	px_proved(px, slot, out);
	return px->token;
}

void px_installed(struct px *px, uint64_t slot, const struct px_config *config, uint64_t now, struct px_actions *out)
{
	out->n = 0;
	if (slot <= px->committed)
		return;
	if (px->state != PX_FOLLOWER)
		px_step_down(px, 0, now, out);
	px->committed = slot;
	px->match = px_max(px->match, slot);
	px->top = px_max(px->top, slot);
	px->base = slot + 1;
	px_rewritten(px, slot);
	px_check_caught_up(px);
	if (px->nconfig == 2 && px->config[1].slot <= slot)
		px->nconfig = 1;
	if (config->slot > px->config[0].slot) {
		px->config[0] = *config;
		px_emit(out, PX_DO_CONFIG)->config = &px->config[0];
	}
	if (px->leader != 0 && px->leader != px->self)
		px_acknowledge(px, px->leader, false, out);
}

void px_check(const struct px *px)
{
	assert(px->base >= 1 && px->base - 1 <= px->committed);
	assert(px->committed <= px->match && px->match <= px->top);
	assert(px->durable <= px->token);
	assert(px->nconfig == 1 || px->nconfig == 2);
	assert(px->nconfig == 1 || px->config[1].slot > px->committed);
	assert(px->unknown_first > px->unknown_last || (px->unknown_first > px->match && px->unknown_last <= px->top));
	assert(px->covered == 0 || px->covered == px->promised);
	if (px->state == PX_LEADER || px->state == PX_PREPARING) {
		assert(px->ballot == px->promised && PX_BALLOT_REPLICA(px->ballot) == px->self);
		assert(px->match <= px->committed + PX_WINDOW);
		assert(px->nconfig == 1 || px->match <= px->config[1].slot || px->state == PX_PREPARING);
	}
	if (px->state == PX_LEADER) {
		assert(px->next_slot == px->match + 1 + (px->nconfig == 2 && px->config[1].slot == px->match + 1));
	}
}

/* --- events ------------------------------------------------------------------------------------------------------- */

void px_message(struct px *px, const struct px_msg *m, uint64_t now, uint64_t random, struct px_actions *out)
{
	out->n = 0;
	if (m->to != px->self || (m->config != NULL && (m->config->n == 0 || m->config->n > PX_MEMBERS_MAX)))
		return;
	px->random ^= random;
	px->round_seen = px_max(px->round_seen, px_max(PX_BALLOT_ROUND(m->ballot), PX_BALLOT_ROUND(m->promised)));
	switch (m->type) {
	case PX_INQUIRE:
		px_on_inquire(px, m, now, out);
		break;
	case PX_INQUIRED:
		px_inquired(px, m, now, out);
		break;
	case PX_PREPARE:
		px_on_prepare(px, m, now, out);
		break;
	case PX_PROMISE:
		px_promised(px, m, now, out);
		break;
	case PX_ACCEPT:
		px_on_accept(px, m, now, out);
		break;
	case PX_ACCEPTED:
		px_accepted(px, m, now, out);
		break;
	case PX_RELEASE:
		px_on_release(px, m, now, out);
		break;
	}
	emit_follow_if_changed(px, out);
}

/* Tell the leader of our restart: it still believes that we know what we knew before. */
static void announce_restart(struct px *px, uint64_t now, struct px_actions *out)
{
	px->asked = now;
	px_acknowledge(px, PX_BALLOT_REPLICA(px->promised), true, out);
}

/* The others honour the leases of our former process for about as long as we are silent. */
bool px_must_resign(const struct px *px, uint64_t now)
{
	return px->crashed && now < px->silent_until && PX_BALLOT_REPLICA(px->promised) == px->self;
}

uint32_t px_other(const struct px *px, uint32_t but, uint32_t pick)
{
	const struct px_config *c = &px->config[0];
	uint32_t others[PX_MEMBERS_MAX], n = 0;

	for (uint32_t i = 0; i < c->n; i++)
		if (c->m[i].replica != but && c->m[i].role == PX_STORAGE)
			others[n++] = c->m[i].replica;
	return n > 0 ? others[pick % n] : 0;
}

/*
 * Release the ballot of our former process, in which nobody can lead again (t/model/lease_restart.pml).  The first
 * copies may find no connection yet, so the release is repeated, until a successor's ballot reaches us.  If that takes
 * long, the successor may be unable to lead, and we name the next one.
 */
static void resign(struct px *px, uint64_t now, struct px_actions *out)
{
	if (px->resign_us == 0)
		px->successor = (uint32_t)(px->random >> 48); /* spreads the groups over the other nodes */
	else if (now < px->asked + px->resign_us)
		return;
	px->successor += px->resign_us > px->options->retry_us / 2;
	px->resign_us = px_max(RESIGN_US, 2 * px->resign_us);
	px->asked = now;
	px->released = px->promised;
	px->heir = px_other(px, px->self, px->successor);
	px_peers(px);
	for (uint32_t i = 0; i < px->npeers; i++) {
		struct px_msg *m;

		if (px->peer[i].replica == px->self)
			continue;
		m = px_send(px, PX_RELEASE, px->peer[i].replica, 0, out);
		m->ballot = px->promised;
		m->release.target = px->heir;
		m->committed = 0; /* a snapshot may have brought us slots that were chosen in a later ballot */
	}
}

uint32_t px_heir(const struct px *px)
{
	return px->released == px->promised && px->heir != 0 ? px->heir : PX_BALLOT_REPLICA(px->promised);
}

static bool needs_no_inquiry(const struct px *px)
{
	return px_alone(px) || (px->vouched != 0 && px->vouched == px->promised);
}

bool px_is_due(const struct px *px, uint64_t now)
{
	const struct px_lease *l = px->covered != 0 ? px_lease_of(px, PX_BALLOT_REPLICA(px->covered)) : NULL;
	uint64_t healthy_until = px_max(px_max(px->honoured_until, px->silent_until),
	                                px_max(px->since, px->leader_seen));

	if (px->state != PX_FOLLOWER || !px_can_campaign(px, now))
		return false;
	if (l != NULL)
		healthy_until = px_max(healthy_until, l->granted_until);
	return needs_no_inquiry(px) || now >= healthy_until + px->wait + px->defer_us + excused_us(px, now);
}

static void follower_tick(struct px *px, uint64_t now, struct px_actions *out)
{
	bool asks = px_ask_again(px, now);

	if (asks && !px->greeted)
		announce_restart(px, now, out);
	if (asks && px_seeks_leader(px))
		px_seek_leader(px, now, out);
	if (px_must_resign(px, now))
		resign(px, now, out);
	if (px->held || !px_is_due(px, now))
		return;
	if (needs_no_inquiry(px))
		px_campaign(px, now, out);
	else
		px_inquire(px, now, out);
}

void px_tick(struct px *px, uint64_t now, uint64_t random, struct px_actions *out)
{
	out->n = 0;
	px->random ^= random;
	switch (px->state) {
	case PX_FOLLOWER:
		follower_tick(px, now, out);
		break;
	case PX_INQUIRING:
		px_inquire_tick(px, now, out);
		break;
	case PX_PREPARING:
		px_prepare_tick(px, now, out);
		break;
	case PX_LEADER:
		px_lead_tick(px, now, out);
		break;
	}
	emit_follow_if_changed(px, out);
}

void px_persisted(struct px *px, uint64_t token, uint64_t now, struct px_actions *out)
{
	out->n = 0;
	assert(token <= px->token);
	if (token <= px->durable)
		return;
	px->durable = token;
	if (px->state == PX_LEADER || px->state == PX_PREPARING)
		px_progress(px, now, out);
}
