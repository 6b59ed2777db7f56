/*
 * Source: Das et al., "SWIM", DSN 2002, section 3.1, for the indirect probe.
 *
 * Finds the node that can carry a detour.  The nodes of third hosts take turns, and each one's host is asked whether it
 * reaches the target.  Any process there can tell, so the question travels on a connection that is open anyway.
 * Only if there is none is the node dialled, as a witness, and that connection is kept for later questions.
 */
#include <string.h>

#include "base/clock.h"
#include "base/fault.h"
#include "net/net_core.h"

#define WITNESS_MS 60000      /* a witness is kept so long after its last question */
#define WITNESS_TURN_MS 30000 /* and so long in any case before it gives way to another, if it is up */
#define WITNESS_DOWN_MS 2000  /* the same if it is not */

static const char *node_in_turn(const struct net *n, size_t turn)
{
	return n->detours.addrs[(n->detours.first + turn) % n->detours.nodes_n];
}

/* --- witnesses */

static void on_witness(void *arg, bool up)
{
	struct net *n = arg;

	for (struct net_peer *p = LIST_FIRST(&n->peers); up && p != NULL; p = LIST_NEXT(p, link))
		for (size_t i = 0; i < p->instances_n; i++)
			if (p->instances[i]->lacks_witness)
				net_carrier_seek(p->instances[i]);
}

/* False if all places are taken. */
static bool dial_witness(struct net *n, const char *node)
{
	uint64_t now = clock_ms();

	for (struct net_witness *w = n->witnesses; w < n->witnesses + NET_WITNESSES_MAX; w++) {
		if (w->peer != NULL && now - w->dialled_ms < (net_is_up(w->peer) ? WITNESS_TURN_MS : WITNESS_DOWN_MS))
			continue;
		if (w->peer != NULL && n->witnesses[NET_WITNESSES_MAX - 1].peer == NULL)
			continue;
		net_hangup(w->peer);
		*w = (struct net_witness){ net_way_auxiliary(n, node, on_witness, n), now };
		return true;
	}
	return false;
}

void net_carrier_expire(struct net *n, uint64_t now_ms)
{
	for (size_t i = 0; i < NET_WITNESSES_MAX && now_ms >= n->sought_ms + WITNESS_MS; i++) {
		net_hangup(n->witnesses[i].peer);
		n->witnesses[i].peer = NULL;
	}
}

/*
 * The direct connection on which to ask about a node of host h, or NULL.  If this process dials the node, then
 * *is_dialled is set, and only the node's own counts: one that is out of reach is no carrier.
 */
static struct net_conn *conn_to_ask(const struct net_host *h, const char *node, bool *is_dialled)
{
	struct net_conn *any = NULL;
	const struct net_instance *to;

	LIST_FOREACH(to, &h->instances, host_link) {
		struct net_conn *c = net_way_working(to, NET_DIRECT);
		bool is_node = strcmp(to->addr.text, node) == 0;

		if (to->peer->carries != NULL || to->peer->dead)
			continue;
		if (is_node && c != NULL)
			return c;
		*is_dialled |= is_node;
		any = c != NULL ? c : any;
	}
	return *is_dialled ? NULL : any;
}

/* --- questions and answers */

/* An earlier version cannot be asked, so only the detour itself can tell. */
static void ask_host(struct net_conn *c, struct net_instance *to, size_t turn)
{
	const struct msg_reach m = { bytes_str(to->addr.text), (uint32_t)turn, clock_ms() };
	struct buf *b;

	if (c->version < MSG_VERSION_REACH) {
		net_way_detour(to, node_in_turn(c->net, turn), m.asked_ms);
	} else if ((b = net_link_begin(c, 0, MSG_reach)) != NULL) {
		msg_put_reach(b, &m, MSG_VERSION);
		net_link_end(c);
	}
}

/* Each target takes its own turns.  With one count for all, two targets could each get the same node for ever. */
bool net_carrier_seek(struct net_instance *to)
{
	struct net *n = to->peer->net;
	bool has_dialled = false;

	to->lacks_witness = false;
	if (to->peer->auxiliary || net_detour_listed(n, bytes_str(to->addr.text)) == NULL ||
	    fault_hit("net.detour") != 0)
		return false;
	n->sought_ms = clock_ms();
	for (size_t i = 0; i < n->detours.nodes_n; i++) {
		size_t turn = (to->host->path.carrier + to->turns++) % n->detours.nodes_n;
		const char *node = node_in_turn(n, turn);
		const struct net_host *h = net_host_find(n, node);
		bool is_dialled = h == to->host;
		struct net_conn *c = h != NULL && h != to->host ? conn_to_ask(h, node, &is_dialled) : NULL;

		if (c != NULL && c->version >= MSG_VERSION_PING) {
			ask_host(c, to, turn);
			return true;
		}
		if (c == NULL && !is_dialled && !has_dialled)
			has_dialled = dial_witness(n, node);
	}
	to->lacks_witness = true;
	return has_dialled;
}

static void take_offer(struct net_instance *to, const struct net_path *first_leg, const struct msg_reached *m)
{
	const char *node = node_in_turn(to->peer->net, m->turn);
	uint64_t now = clock_ms();

	net_way_blame(to, m->asked_ms);
	if (m->reliable && net_path_is_reliable(first_leg, now) &&
	    net_path_compare(&to->host->path, (uint64_t)first_leg->rtt_us + m->rtt_us, now)) {
		to->turns = 0;
		to->host->path.carrier = m->turn;
		net_way_bypass(to, node, m->asked_ms);
	} else if (net_way_detour(to, node, m->asked_ms)) {
		to->turns = 1; /* if this node fails, the next is asked */
		to->host->path.carrier = m->turn;
	}
}

/* The list of addresses may have changed since the question. */
void net_carrier_answered(struct net_conn *c, struct bytes body)
{
	struct net *n = c->net;
	const struct net_host *h;
	struct net_instance *to;
	struct msg_reached m;
	const char *addr;

	if (!msg_get_reached(body, &m, MSG_VERSION)) {
		net_link_break(c, 0, "malformed reached");
		return;
	}
	addr = net_detour_listed(n, m.addr);
	h = addr != NULL ? net_host_find(n, addr) : NULL;
	if (h == NULL || h == c->instance->host || m.turn >= n->detours.nodes_n ||
	    net_host_find(n, node_in_turn(n, m.turn)) != c->instance->host)
		return;
	LIST_FOREACH(to, &h->instances, host_link)
		if (to->asks > 0 && !to->peer->dead && strcmp(to->addr.text, addr) == 0)
			take_offer(to, &c->instance->host->path, &m);
}
