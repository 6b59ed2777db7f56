#include "route/slow_nodes.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/mem.h"

#define PROBE_DEADLINE_MS 2000

struct probe {
	struct router *r;
	uint32_t replica;
	uint64_t sent_ms;
};

void slow_nodes_sent(struct router *r, uint32_t replica, uint64_t now_ms)
{
	struct route_node *node = route_node(r, replica);

	if (node != NULL && !r->ignores_latency)
		latency_sent(&node->latency, now_ms);
}

void slow_nodes_ended(struct router *r, uint32_t replica, uint64_t sent_ms)
{
	struct route_node *node = route_node(r, replica);

	if (node != NULL && !r->ignores_latency)
		latency_ended(&node->latency, sent_ms, clock_ms());
}

static void on_probe(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct probe *probe = arg;

	(void)outcome, (void)type, (void)body;
	slow_nodes_ended(probe->r, probe->replica, probe->sent_ms);
	free(probe);
}

/* It is a real get, of a key that no item has.  So it waits in the table's queue, and keeps a follower fresh. */
static void send_probe(struct router *r, const struct route_table *t, const struct route_part *p, uint32_t replica,
                       uint64_t now_ms)
{
	struct net_peer *peer = route_peer(r, replica);
	struct probe *probe = mem_new(sizeof *probe);
	struct buf *b = peer != NULL ? net_request(peer, MSG_get, now_ms + PROBE_DEADLINE_MS, on_probe, probe) : NULL;

	if (b == NULL) {
		free(probe);
		return;
	}
	*probe = (struct probe){ r, replica, now_ms };
	msg_put_get(b,
	            &(struct msg_get){
			    .group = p->group, .table = t->table.id, .schema = t->table.schema, .key = p->low },
	            MSG_VERSION);
	net_repeatable(peer);
	net_requested(peer);
	slow_nodes_sent(r, replica, now_ms);
}

/* Returns the lowest expected latency of the members that are up.  Under load every read comes here. */
static uint64_t survey(struct router *r, const struct route_table *t, const struct route_part *p, uint64_t now_ms)
{
	uint64_t best_us = UINT64_MAX / 8;

	for (uint32_t i = 0; i < p->nmembers; i++) {
		const struct route_node *node = route_node(r, p->member[i]);

		if (node == NULL || !net_is_up(node->peer))
			continue;
		best_us = MIN(best_us, latency_expected_us(&node->latency, now_ms));
		if (latency_is_stale(&node->latency, now_ms) && p->nmembers > 1)
			send_probe(r, t, p, p->member[i], now_ms);
	}
	return best_us;
}

void slow_nodes_probe(struct router *r, const struct route_table *t, const struct route_part *p, uint64_t now_ms)
{
	if (!r->ignores_latency)
		survey(r, t, p, now_ms);
}

bool slow_nodes_takes_turn(struct router *r, const struct route_table *t, const struct route_part *p, uint32_t replica,
                           uint64_t margin_us, uint64_t now_ms)
{
	struct route_node *node = route_node(r, replica);

	if (node == NULL || latency_expected_us(&node->latency, now_ms) <= margin_us ||
	    latency_takes_turn(&node->latency, survey(r, t, p, now_ms), margin_us, now_ms))
		return true;
	metrics_add(&r->metrics.avoided, 1);
	return false;
}

uint32_t slow_nodes_choose(struct router *r, const struct route_table *t, const struct route_part *p, uint32_t wanted,
                           uint64_t margin_us)
{
	uint64_t now_ms = clock_ms();
	uint32_t at = 0;

	if (slow_nodes_takes_turn(r, t, p, wanted, margin_us, now_ms))
		return wanted;
	while (at < p->nmembers && p->member[at] != wanted)
		at++;
	for (uint32_t i = 1; i <= p->nmembers; i++) {
		uint32_t m = p->member[(at + i) % p->nmembers];

		if (m != wanted && route_peer(r, m) != NULL && slow_nodes_takes_turn(r, t, p, m, margin_us, now_ms))
			return m;
	}
	return wanted;
}
