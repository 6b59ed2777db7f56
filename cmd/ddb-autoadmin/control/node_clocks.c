#include "control/node_clocks.h"

#include "catalogue/lease.h"
#include "events/events.h"

#define EVERY_MS 1000
#define ASK_MS 2000

static void record_verdict(const struct autoadmin_node *n, uint64_t spread_us)
{
	double ahead = (double)n->clock.ahead_us / 1e6;

	if (n->clock.verdict == MSG_CLOCK_FAR)
		events_say(n->a, "clock", n->name,
		           "the clock of node %s is %.1f s %s the majority's: other nodes take over as leaders of its "
		           "partitions",
		           n->name, ahead < 0 ? -ahead : ahead, ahead < 0 ? "behind" : "ahead of");
	else if (n->clock.verdict == MSG_CLOCK_NO_MAJORITY)
		events_say(n->a, "clock", n->name,
		           "node %s sees clocks that differ by %.1f s, with no majority; it uses the earliest", n->name,
		           (double)spread_us / 1e6);
	else
		events_say(n->a, "clock", n->name, "the clock of node %s agrees with the majority's again", n->name);
}

static void on_clock_state(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct autoadmin_node *n = arg;
	struct msg_clock_state m;

	n->clock.asking = false;
	if (outcome != CORE_ANSWERED || type != MSG_clock_state || !msg_get_clock_state(body, &m, MSG_VERSION))
		return;
	n->clock.known = true;
	n->clock.ahead_us = (int64_t)m.ahead_us;
	if (m.state >= MSG_CLOCK_UNSETTLED || m.state == n->clock.verdict || !lease_active(n->a))
		return;
	n->clock.verdict = m.state;
	record_verdict(n, m.spread_us);
}

void node_clocks_ask(struct autoadmin_node *n)
{
	if (peer_version(n->peer) < 3) {
		n->clock.known = false;
		n->clock.verdict = MSG_CLOCK_GOOD;
		return;
	}
	if (n->clock.asking || n->a->now < n->clock.ask_at ||
	    !peer_call(n->peer, MSG_clock_status, BYTES_NONE, ASK_MS, on_clock_state, n))
		return;
	n->clock.asking = true;
	n->clock.ask_at = n->a->now + EVERY_MS;
}
