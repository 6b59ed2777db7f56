/*
 * Clock skew: nodes compare their wall clocks.  clocks.h decides which are far from the majority's; this file exchanges
 * the messages.
 * Source: cmd/ddb-node/replica/leadership/DESIGN, Clocks.
 */
#include "base/log.h"
#include "replica/replica_impl.h"

static uint64_t own_wall_us(const struct node *n)
{
	return n->env.wall_us(n->env.ctx);
}

/* replica 0: all other nodes. */
static void send_clock_ask(struct node *n, uint32_t replica, bool in_return, uint64_t end)
{
	TURN_SEND(n, replica, end, clock_ask,
	          &(struct msg_clock_ask){
			  .from = n->self, .restart_id = n->restart_id, .asked = n->now, .in_return = in_return });
}

static uint32_t clock_source_of(const struct node *n, uint32_t replica)
{
	return n->env.clock_source != NULL ? n->env.clock_source(n->env.ctx, replica) : replica;
}

void skew_ask_first(struct node *n, uint32_t replica, uint64_t end)
{
	if (replica != n->self && clocks_wants(&n->clocks, clock_source_of(n, replica)))
		send_clock_ask(n, replica, false, end);
}

void skew_on_ask(struct node *n, struct bytes body)
{
	struct msg_clock_ask m;

	if (!msg_get_clock_ask(body, &m, MSG_VERSION) || m.from == 0 || m.from == n->self) {
		replica_bad_message(n);
		return;
	}
	heartbeat_heard(n, m.from); /* before protocol version 10, a node answers only heartbeats of known members */
	TURN_SEND(n, m.from, 0, clock_told,
	          &(struct msg_clock_told){
			  .from = n->self, .restart_id = m.restart_id, .asked = m.asked, .wall = own_wall_us(n) });
	if (!m.in_return && clocks_wants(&n->clocks, clock_source_of(n, m.from)))
		send_clock_ask(n, m.from, true, 0);
}

void skew_on_answer(struct node *n, struct bytes body)
{
	struct msg_clock_told m;

	if (!msg_get_clock_told(body, &m, MSG_VERSION) || m.from == 0 || m.from == n->self)
		replica_bad_message(n);
	else if (m.restart_id == n->restart_id)
		clocks_told(&n->clocks, clock_source_of(n, m.from), m.from, m.asked, m.wall, n->now, own_wall_us(n));
}

/* Without a majority no clock is far.  An unknown clock counts as no better and no worse than our own. */
bool skew_is_far(const struct node *n, uint32_t replica)
{
	const struct clocks *c = &n->clocks;

	if (replica == n->self || clocks_wants(c, clock_source_of(n, replica)))
		return c->state == MSG_CLOCK_FAR && c->latest == MSG_CLOCK_FAR;
	return c->latest != MSG_CLOCK_NO_MAJORITY && !clocks_trusts(c, clock_source_of(n, replica));
}

static void log_state(const struct clocks *c)
{
	double ahead = (double)clocks_ahead_us(c) / 1e6;

	if (c->state == MSG_CLOCK_FAR)
		log_warn("the clock is %.1f s %s the majority's: transferring leadership to other nodes, and pausing "
		         "TTL deletions; correct the clock of this host",
		         ahead < 0 ? -ahead : ahead, ahead < 0 ? "behind" : "ahead of");
	else if (c->state == MSG_CLOCK_NO_MAJORITY)
		log_warn("the nodes' clocks are %.1f s apart, and no majority agrees: using the earliest one; "
		         "synchronize the clocks of the hosts",
		         (double)clocks_spread_us(c) / 1e6);
	else
		log_info("the clock agrees with the majority's again");
}

static bool is_alone(const struct node *n)
{
	for (const struct group *g = n->groups; g != NULL; g = g->hh.next)
		if (g->config.n > 1)
			return false;
	return n->groups != NULL;
}

void skew_tick(struct node *n)
{
	struct clocks *c = &n->clocks;

	if (clocks_tick(c, n->now, own_wall_us(n))) {
		c->alone = c->n > 0 && is_alone(n);
		if (c->n < CLOCKS_PEERS_MAX)
			send_clock_ask(n, 0, false, 0);
		else
			for (unsigned i = 0; i < c->n; i++)
				send_clock_ask(n, c->peer[i].replica, false, 0);
	}
	if (c->state != n->logged_verdict)
		log_state(c);
	n->logged_verdict = c->state;
}
