#include "others.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

#define PORT_BIT 0x80000000u /* which no incarnation has */

static uint32_t hash_port(const char *addr)
{
	struct bytes port = { (const uint8_t *)addr, strcspn(addr, "/") };

	return bytes_starts(port, BYTES_LIT("tls:")) ? (uint32_t)bytes_fnv(BYTES_FNV, port) | PORT_BIT : 0;
}

void others_init(struct others *o, struct net *net, const struct node *node, char *self)
{
	o->node = node;
	o->net = net;
	o->self = self;
	o->port = hash_port(self);
	o->n = 0;
}

void others_fini(struct others *o)
{
	for (size_t i = 0; i < o->n; i++)
		free(o->v[i].addr);
	free(o->self);
}

static bool is_known(const struct others *o, const char *addr)
{
	for (size_t i = 0; i < o->n; i++)
		if (strcmp(o->v[i].addr, addr) == 0)
			return true;
	return strcmp(addr, o->self) == 0;
}

static void on_connection_changed(void *arg, bool up)
{
	struct others *o = arg;

	(void)up;
	for (size_t i = 0; i < o->n; i++) {
		struct net_peer *p = o->v[i].peer;
		bool is_new = net_is_up(p) && !o->v[i].greeted && net_peer_incarnation(p) != 0;
		struct buf *b = is_new && net_peer_version(p) >= MSG_VERSION_MARKS ? net_send(p, MSG_marks) : NULL;

		o->v[i].greeted = net_is_up(p);
		if (b == NULL)
			continue;
		marks_put_greeting(o->node, net_peer_incarnation(p), b);
		net_sent(p);
	}
}

void others_add(struct others *o, char *addr)
{
	struct net_peer *p = NULL;

	if (!is_known(o, addr) && o->n < CLUSTER_NODES_MAX)
		p = net_dial(o->net, addr, on_connection_changed, o);
	if (p == NULL) {
		free(addr);
		return;
	}
	net_expect(p, NET_NODE);
	o->v[o->n].addr = addr;
	o->v[o->n].port = hash_port(addr);
	o->v[o->n].greeted = false;
	o->v[o->n++].peer = p;
}

static bool is_listed(struct bytes nodes, const char *addr)
{
	struct bytes part;
	struct msg_node m;

	while (msg_list_next(&nodes, &part))
		if (msg_get_node(part, &m, MSG_VERSION) && bytes_is(m.addr, addr))
			return true;
	return false;
}

bool others_replace(struct others *o, struct bytes nodes)
{
	struct bytes part;
	struct msg_node m;

	if (!is_listed(nodes, o->self))
		return false;
	for (size_t i = o->n; i > 0; i--)
		if (!is_listed(nodes, o->v[i - 1].addr)) {
			net_hangup(o->v[i - 1].peer);
			free(o->v[i - 1].addr);
			o->v[i - 1] = o->v[--o->n];
		}
	while (msg_list_next(&nodes, &part))
		if (msg_get_node(part, &m, MSG_VERSION))
			others_add(o, mem_copy(m.addr.p, m.addr.n));
	return true;
}

/* A node of an earlier version would count these messages as bad. */
static bool understands(const struct net_peer *p, unsigned type)
{
	if (type == MSG_disk_hangs)
		return net_peer_version(p) >= 9;
	if (type == MSG_repair_ask)
		return net_peer_version(p) >= MSG_VERSION_REPAIR;
	if (type == MSG_entries_want || type == MSG_snap_holes)
		return net_peer_version(p) >= MSG_VERSION_SOURCES;
	if (type == MSG_marks)
		return net_peer_version(p) >= MSG_VERSION_MARKS;
	return (type != MSG_clock_ask && type != MSG_chosen_ask) || net_peer_version(p) >= 3;
}

bool others_understands(const struct others *o, uint32_t incarnation, unsigned type)
{
	for (size_t i = 0; i < o->n; i++)
		if (net_is_up(o->v[i].peer) && net_peer_incarnation(o->v[i].peer) == incarnation)
			return understands(o->v[i].peer, type);
	return true;
}

uint32_t others_clock_source(const struct others *o, uint32_t incarnation)
{
	for (size_t i = 0; i < o->n; i++)
		if (net_peer_incarnation(o->v[i].peer) == incarnation)
			return o->v[i].port != 0 ? o->v[i].port : incarnation;
	return 0;
}

void others_send(struct others *o, uint32_t incarnation, unsigned type, struct bytes body)
{
	for (size_t i = 0; i < o->n; i++) {
		struct net_peer *p = o->v[i].peer;
		struct buf *b;

		if (incarnation != 0 && net_peer_incarnation(p) != incarnation)
			continue;
		if (type == MSG_clock_ask && o->port != 0 && o->v[i].port == o->port)
			continue;
		b = understands(p, type) ? net_send(p, type) : NULL;
		if (b != NULL) {
			buf_bytes(b, body);
			net_sent(p);
		}
		if (incarnation != 0)
			return;
	}
}
