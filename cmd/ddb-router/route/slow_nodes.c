#include "route/slow_nodes.h"

#include <stdlib.h>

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
	struct buf *b = net_request(peer, MSG_get, now_ms + PROBE_DEADLINE_MS, on_probe, probe);

	if (b == NULL) {
		free(probe);
		return;
	}
	*probe = (struct probe){ r, replica, now_ms };
	msg_put_get(b,
	            &(struct msg_get){
			    .group = p->group, .table = t->table.id, .schema = t->table.schema, .key = p->low },
	            net_peer_version(peer));
	net_repeatable(peer);
	net_requested(peer);
	slow_nodes_sent(r, replica, now_ms);
}

void slow_nodes_probe(struct router *r, const struct route_table *t, const struct route_part *p, uint64_t now_ms)
{
	for (uint32_t i = 0; i < p->nmembers && p->nmembers > 1 && !r->ignores_latency; i++)
		if (route_peer(r, p->member[i]) != NULL &&
		    latency_is_stale(&route_node(r, p->member[i])->latency, now_ms))
			send_probe(r, t, p, p->member[i], now_ms);
}

static bool takes_turn_beside_others(struct router *r, const struct route_table *t, const struct route_part *p,
                                     struct route_node *node, uint64_t margin_us, uint64_t now_ms)
{
	uint64_t best_us = latency_expected_us(&node->latency, now_ms);

	for (uint32_t i = 0; i < p->nmembers; i++) {
		const struct route_node *other = route_peer(r, p->member[i]) != NULL ? route_node(r, p->member[i])
		                                                                     : NULL;

		if (other != NULL && latency_expected_us(&other->latency, now_ms) < best_us)
			best_us = latency_expected_us(&other->latency, now_ms);
	}
	slow_nodes_probe(r, t, p, now_ms);
	if (latency_takes_turn(&node->latency, best_us, margin_us, now_ms))
		return true;
	metrics_add(&r->metrics.avoided, 1);
	return false;
}

bool slow_nodes_takes_turn(struct router *r, const struct route_table *t, const struct route_part *p, uint32_t replica,
                           uint64_t margin_us, uint64_t now_ms)
{
	struct route_node *node = route_node(r, replica);

	return node == NULL || latency_expected_us(&node->latency, now_ms) <= margin_us ||
	       takes_turn_beside_others(r, t, p, node, margin_us, now_ms);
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
