/*
 * Learns from memds which nodes there are on other hosts.  An autoadmin that waits to become the active one needs that:
 * the catalogue may have moved to nodes that came later than its cluster file, and can be reached only through them.
 * The file gets these nodes, too, for the next start.
 */
#include <string.h>
#include <unistd.h>

#include "autoadmin.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"

#define EVERY_MS 1000
#define ASK_MS 2000

/* An element of a list of nodes that is on another host, or could be.  False at the end. */
static bool next_node(struct bytes *rest, struct msg_node *n)
{
	struct bytes part;

	while (msg_list_next(rest, &part))
		if (msg_get_node(part, n, MSG_VERSION) && bytes_starts(n->addr, BYTES_LIT("tls:")))
			return true;
	return false;
}

static bool is_listed(struct bytes list, const struct cluster_node *n)
{
	struct msg_node m;

	while (next_node(&list, &m))
		if (m.number == n->number && bytes_is(m.name, n->name))
			return true;
	return false;
}

/* Nodes of this host alone (unix:) come and go with `ddb node`. */
static bool remove_old(struct cluster *c, struct bytes list)
{
	for (size_t i = 0; i < c->nodes_n; i++)
		if (strncmp(c->nodes[i].addr, "tls:", 4) == 0 && !is_listed(list, &c->nodes[i])) {
			char *name = mem_str(c->nodes[i].name);

			log_info("node %s was removed", name);
			cluster_remove_node(c, name);
			free(name);
			return true;
		}
	return false;
}

static bool add_new(struct cluster *c, struct bytes list)
{
	bool added = false;
	struct msg_node m;

	while (next_node(&list, &m)) {
		char *name = mem_copy(m.name.p, m.name.n), *zone = mem_copy(m.zone.p, m.zone.n),
		     *addr = mem_copy(m.addr.p, m.addr.n);

		if (cluster_node(c, name) == NULL && c->nodes_n < CLUSTER_NODES_MAX && cluster_is_name(name) &&
		    cluster_is_name(zone) && cluster_is_addr(addr)) {
			cluster_add_node(c, m.number, name, zone, addr, m.incarnation);
			log_info("node %s is new, at %s", name, addr);
			added = true;
		}
		free(name);
		free(zone);
		free(addr);
	}
	return added;
}

static void note(struct aa *a, struct bytes list)
{
	struct cluster c = { 0 };
	int lock = cluster_lock(a->d->home, &c);
	bool changed = false;

	if (lock < 0)
		return;
	while (remove_old(&c, list))
		changed = true;
	changed |= add_new(&c, list);
	if (changed)
		cluster_save(a->d->home, &c);
	close(lock);
	cluster_fini(&c);
}

/* The active autoadmin has its nodes from the catalogue. */
static void dial(struct aa *a, struct bytes list)
{
	struct msg_node m;

	while (!a->active && next_node(&list, &m)) {
		struct aa_node like = { .number = m.number,
			                .incarnation = m.incarnation,
			                .name = mem_copy(m.name.p, m.name.n),
			                .zone = mem_copy(m.zone.p, m.zone.n),
			                .addr = mem_copy(m.addr.p, m.addr.n) };

		state_add_node(a, &like);
		free(like.name);
		free(like.zone);
		free(like.addr);
	}
}

static void on_route(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct aa *a = arg;
	struct bytes list;
	struct msg_route r;
	struct msg_node m;

	a->learning = false;
	a->learn_at = clock_ms() + EVERY_MS;
	if (a->stopping || outcome != NET_ANSWERED || type != MSG_route || !msg_get_route(body, &r, MSG_VERSION) ||
	    r.nodes_version <= a->learned)
		return;
	list = r.nodes;
	if (!next_node(&list, &m))
		return;
	a->learned = r.nodes_version;
	dial(a, r.nodes);
	note(a, r.nodes);
}

static bool has_hosts(const struct cluster *c)
{
	for (size_t i = 0; i < c->nodes_n; i++)
		if (strncmp(c->nodes[i].addr, "tls:", 4) == 0)
			return true;
	return false;
}

void learn_tick(struct aa *a)
{
	struct net_peer *memds = a->learning || clock_ms() < a->learn_at || !has_hosts(&a->d->cluster) ? NULL
	                                                                                               : push_memds(a);
	struct buf *b = memds != NULL ? net_request(memds, MSG_lookup, clock_ms() + ASK_MS, on_route, a) : NULL;

	if (b == NULL)
		return;
	/* Of no table, so the answer has the nodes alone. */
	msg_put_lookup(b, &(struct msg_lookup){ .nodes_version = a->learned, .limit = 1 }, MSG_VERSION);
	net_requested(memds);
	a->learning = true;
}
