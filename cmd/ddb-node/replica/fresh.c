#include "replica/fresh.h"

#include "replica/replica_impl.h"

#define RENEW_US 250000u     /* between two questions to the leader */
#define NOTE_SOON_US 200000u /* after this, CHOSEN records join any batch of the WAL */
#define NOTE_US 500000u      /* after this, they get a sync of their own, within FRESH_US */

/* --- what a replica can prove ------------------------------------------------------------------------------------- */

/* Until when a replica is fresh that has everything chosen by the time `at`. */
static uint64_t good_until(const struct node *n, uint64_t at)
{
	return at + FRESH_US - (uint64_t)FRESH_US * n->opt.drift_permille / 1000;
}

static uint64_t fresh_until(const struct group *g)
{
	return g->chosen >= g->fresh.wanted && g->fresh.then_until > g->fresh.until ? g->fresh.then_until
	                                                                            : g->fresh.until;
}

bool fresh_is(const struct node *n, const struct group *g)
{
	uint64_t span = good_until(n, 0);

	return n->now < fresh_until(g) || px_may_serve(&g->px, n->now > span ? n->now - span : 0);
}

bool fresh_is_last_resort(const struct node *n, const struct group *g)
{
	bool lags = g->chosen < g->fresh.told && n->now < g->fresh.told_at + FRESH_US;
	bool installs = g->state.phase == PHASE_INSTALLING ||
	                (g->install.transfer != 0 && n->now < g->install.heard + FRESH_US);

	return n->now >= n->started + FRESH_US && !lags && !installs && g->chosen > 0 && g->chosen >= g->config.slot;
}

void fresh_heard(struct node *n, struct group *g, uint64_t chosen)
{
	if (chosen < g->fresh.told)
		return;
	g->fresh.told = chosen;
	g->fresh.told_at = n->now;
}

/* --- asking the leader -------------------------------------------------------------------------------------------- */

void fresh_renew(struct node *n, struct group *g)
{
	if (g->px.leader == 0 || g->px.leader == n->self || n->now < g->fresh.ask_at)
		return;
	g->fresh.ask_at = n->now + RENEW_US;
	TURN_SEND(n, g->px.leader, 0, chosen_ask,
	          &(struct msg_chosen_ask){
			  .group = g->id, .from = n->self, .restart_id = n->restart_id, .asked = n->now });
}

/* A leader without a lease may have been replaced, so it does not answer. */
void fresh_on_ask(struct node *n, struct bytes body)
{
	struct msg_chosen_ask m;
	struct group *g;

	if (!msg_get_chosen_ask(body, &m, MSG_VERSION) || m.from == 0) {
		replica_bad_message(n);
		return;
	}
	g = replica_find(n, m.group);
	if (g == NULL || !group_is_started(g) || !px_may_serve(&g->px, n->now))
		return;
	TURN_SEND(n, m.from, 0, chosen_told,
	          &(struct msg_chosen_told){
			  .group = g->id, .restart_id = m.restart_id, .asked = m.asked, .chosen = g->chosen });
}

void fresh_on_answer(struct node *n, struct bytes body)
{
	struct msg_chosen_told m;
	struct group *g;

	if (!msg_get_chosen_told(body, &m, MSG_VERSION)) {
		replica_bad_message(n);
		return;
	}
	g = replica_find(n, m.group);
	if (g == NULL || m.restart_id != n->restart_id || m.asked > n->now ||
	    good_until(n, m.asked) <= g->fresh.then_until)
		return;
	g->fresh.until = fresh_until(g);
	g->fresh.wanted = m.chosen;
	g->fresh.then_until = good_until(n, m.asked);
	fresh_heard(n, g, m.chosen);
}

/* --- CHOSEN records ----------------------------------------------------------------------------------------------- */

void fresh_chosen(struct node *n, struct group *g)
{
	if (g->fresh.unnoted)
		return;
	if (LIST_EMPTY(&n->unnoted))
		n->unnoted_since = n->now;
	g->fresh.unnoted = true;
	LIST_INSERT_HEAD(&n->unnoted, g, fresh.next);
}

void fresh_forget(struct group *g)
{
	if (g->fresh.unnoted)
		LIST_REMOVE(g, fresh.next);
	g->fresh.unnoted = false;
}

void fresh_log_chosen(struct node *n)
{
	struct group *g;

	while ((g = LIST_FIRST(&n->unnoted)) != NULL) {
		fresh_forget(g);
		/* Not by group_append: no message has to wait for this record. */
		if (!group_is_rowless(g))
			wal_append(n->wal, WAL_SEGMENT_CHOSEN, g->id, 0, g->chosen, BYTES_NONE);
	}
}

uint64_t fresh_due(const struct node *n)
{
	return LIST_EMPTY(&n->unnoted) ? UINT64_MAX : n->unnoted_since + NOTE_US;
}

void fresh_flush(struct node *n)
{
	if (n->now < n->unnoted_since + NOTE_SOON_US || replica_is_over(n))
		return;
	if (n->now >= fresh_due(n) || !wal_idle(n->wal))
		fresh_log_chosen(n);
}
