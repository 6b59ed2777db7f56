#include "control/discovery.h"

#include <string.h>

#include "catalogue/lease.h"
#include "control/push.h"
#include "nodes/nodes.h"

#define EVERY_MS 1000
#define ASK_MS 2000

/* The next node of a list that has a tls: address, and so may be on another host.  False at the end. */
static bool next_node(struct bytes *rest, struct msg_node *n)
{
	struct bytes part;

	while (msg_list_next(rest, &part))
		if (msg_get_node(part, n, MSG_VERSION) && bytes_starts(n->addr, BYTES_LIT("tls:")))
			return true;
	return false;
}

/* The active autoadmin has its nodes from the catalogue. */
static void dial_new_nodes(struct autoadmin *a, struct bytes list)
{
	struct msg_node m;

	while (!a->lease->held && next_node(&list, &m)) {
		struct autoadmin_node like = { .number = m.number,
			                       .incarnation = m.incarnation,
			                       .name = mem_copy(m.name.p, m.name.n),
			                       .zone = mem_copy(m.zone.p, m.zone.n),
			                       .addr = mem_copy(m.addr.p, m.addr.n) };

		nodes_add(a, &like);
		nodes_free_names(&like);
	}
}

static void note_kept(struct autoadmin *a, struct bytes list)
{
	struct msg_node m;

	while (next_node(&list, &m)) {
		struct autoadmin_node *n = nodes_find(a, m.incarnation);

		if (n != NULL)
			n->kept = true;
	}
}

static void on_route(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct autoadmin *a = arg;
	struct buf remote = { 0 };
	struct msg_route r;
	struct msg_node m;

	a->discovery->asking = false;
	a->discovery->ask_at = a->now + EVERY_MS;
	if (a->stopping || outcome != CORE_ANSWERED || type != MSG_route || !msg_get_route(body, &r, MSG_VERSION) ||
	    r.nodes_version <= a->discovery->version)
		return;
	while (next_node(&r.nodes, &m))
		MSG_LIST_PUT(&remote, node, &m, MSG_VERSION);
	if (remote.n == 0)
		return;
	a->discovery->version = r.nodes_version;
	dial_new_nodes(a, buf_view(&remote));
	a->env.nodes_discovered(a->env.ctx, buf_view(&remote));
	note_kept(a, buf_view(&remote));
	buf_fini(&remote);
}

static bool spans_hosts(const struct cluster *c)
{
	for (size_t i = 0; i < c->nodes_n; i++)
		if (strncmp(c->nodes[i].addr, "tls:", 4) == 0)
			return true;
	return false;
}

/* `ddb node add` writes the other nodes into the cluster file before they start. */
bool discovery_has_kept(const struct autoadmin_node *n)
{
	const struct cluster *c = n->a->options.cluster;

	return n->kept || strncmp(n->addr, "tls:", 4) != 0 || !spans_hosts(c) || cluster_node(c, n->name) != NULL;
}

void discovery_tick(struct autoadmin *a)
{
	/* The lookup names no table, so the answer has only the nodes. */
	const struct msg_lookup m = { .nodes_version = a->discovery->version, .limit = 1 };
	struct peer *memds = push_memds(a);

	if (!a->discovery->asking && a->now >= a->discovery->ask_at && memds != NULL && spans_hosts(a->options.cluster))
		a->discovery->asking = PEER_CALL(memds, lookup, &m, ASK_MS, on_route, a);
}
