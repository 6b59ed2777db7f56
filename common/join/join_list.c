#include "join/join_list.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "tls/cert.h"

#define ADDR_BYTES_MAX (CERT_NAME_MAX + sizeof "[]:65535")
#define PORT_MAX 65535
#define INCARNATION_MAX 0xffffffu

/* --- addresses */

static bool is_host(const struct endpoint *e)
{
	bool wildcard = endpoint_is_address(e->host) && strcmp(endpoint_local(e->host), e->host) != 0;
	bool misspelt = !endpoint_is_address(e->host) && strspn(e->host, "0123456789.") == strlen(e->host);

	return cert_name_ok(e->host) && !wildcard && !misspelt && e->port > 0 &&
	       e->port + JOIN_LIST_PORTS - 1 <= PORT_MAX;
}

bool join_list_parse_addr(struct bytes text, struct endpoint *host)
{
	char given[ADDR_BYTES_MAX], *whole;
	bool good;

	if (!text_to_string(text, given, sizeof given))
		return false;
	if (endpoint_is_address(given))
		whole = endpoint_text(given, JOIN_LIST_PORT);
	else if (strchr(given, ':') == NULL || given[text.n - 1] == ']')
		whole = mem_fmt("%s:%d", given, JOIN_LIST_PORT);
	else
		whole = mem_str(given);
	good = endpoint_parse(whole, host) && is_host(host);
	free(whole);
	return good;
}

bool join_list_host_of(struct bytes node_addr, struct endpoint *host)
{
	char text[sizeof "tls:" + ADDR_BYTES_MAX], *again;
	bool good;

	if (!text_to_string(node_addr, text, sizeof text) || strncmp(text, "tls:", 4) != 0 ||
	    !endpoint_parse(text + 4, host))
		return false;
	host->port -= JOIN_LIST_NODE;
	again = join_list_addr(host, JOIN_LIST_NODE);
	good = is_host(host) && strcmp(again, text) == 0;
	free(again);
	return good;
}

char *join_list_addr(const struct endpoint *host, enum join_list_port port)
{
	char *at = endpoint_text(host->host, host->port + (int)port), *addr = mem_fmt("tls:%s", at);

	free(at);
	return addr;
}

/* --- lists */

static bool is_name(struct bytes v)
{
	char name[CLUSTER_NAME_MAX + 1];

	return text_to_string(v, name, sizeof name) && cluster_is_name(name);
}

bool join_list_is_host(const struct msg_host *h)
{
	struct endpoint host;

	return (h->name.n == 0 || is_name(h->name)) && is_name(h->zone) && join_list_host_of(h->addr, &host) &&
	       h->key.n == CLUSTER_KEY_BYTES;
}

void join_list_append(struct buf *hosts, struct msg_host h, const struct msg_host_siblings *s)
{
	struct buf siblings = { 0 };

	if (s->routers > 1 || s->memds > 1 || s->nodes.n > 0)
		msg_put_host_siblings(&siblings, s, MSG_VERSION);
	h.siblings = buf_view(&siblings);
	MSG_LIST_PUT(hosts, host, &h, MSG_VERSION);
	buf_fini(&siblings);
}

void join_list_put(struct buf *hosts, const struct cluster *c, const struct cluster_host *h)
{
	const struct cluster_node *first = cluster_node(c, h->name);
	struct buf nodes = { 0 };
	struct endpoint at;

	if (first == NULL)
		return;
	for (const struct cluster_node *n = c->nodes; n < c->nodes + c->nodes_n; n++) {
		const struct msg_host_node m = { (uint8_t)endpoint_parse_tls(n->addr, &at), n->number, n->incarnation };

		if (n != first && bytes_is(cluster_host_name(n->name, n->addr), h->name))
			MSG_LIST_PUT(&nodes, host_node, &m, MSG_VERSION);
	}
	join_list_append(hosts,
	                 (struct msg_host){ .number = first->number,
	                                    .incarnation = first->incarnation,
	                                    .name = bytes_str(first->name),
	                                    .zone = bytes_str(first->zone),
	                                    .addr = bytes_str(first->addr),
	                                    .key = { h->key, sizeof h->key } },
	                 &(struct msg_host_siblings){ (uint8_t)h->routers, (uint8_t)h->memds, buf_view(&nodes) });
	buf_fini(&nodes);
}

bool join_list_has(struct bytes hosts, const uint8_t key[CLUSTER_KEY_BYTES])
{
	struct bytes part;
	struct msg_host h;

	while (msg_list_next(&hosts, &part))
		if (msg_get_host(part, &h, MSG_VERSION) && bytes_eq(h.key, (struct bytes){ key, CLUSTER_KEY_BYTES }))
			return true;
	return false;
}

static bool is_new_node(const struct cluster *c, const char *name, const struct msg_host_node *m)
{
	for (size_t i = 0; i < c->nodes_n; i++)
		if (c->nodes[i].number == m->number || c->nodes[i].incarnation == m->incarnation)
			return false;
	return m->number > 0 && m->incarnation > 0 && m->incarnation <= INCARNATION_MAX && cluster_is_name(name) &&
	       cluster_node(c, name) == NULL && c->nodes_n < CLUSTER_NODES_MAX;
}

/* To the last host of c. */
static bool add_node(struct cluster *c, const struct endpoint *host, const char *zone, const struct msg_host_node *m)
{
	char *name = cluster_node_name(c->hosts[c->hosts_n - 1].name, m->place);
	char *first = join_list_addr(host, JOIN_LIST_NODE), *addr = endpoint_sibling(first, m->place);
	bool good = is_new_node(c, name, m);

	if (good)
		cluster_add_node(c, m->number, name, zone, addr, m->incarnation);
	free(name);
	free(first);
	free(addr);
	return good;
}

static bool add_siblings(struct cluster *c, const struct endpoint *host, const char *zone, struct bytes siblings)
{
	struct msg_host_siblings s;
	struct msg_host_node m;
	struct bytes part;

	if (!msg_get_host_siblings(siblings, &s, MSG_VERSION) || s.routers == 0 || s.routers > ENDPOINT_SIBLINGS_MAX ||
	    s.memds == 0 || s.memds > ENDPOINT_SIBLINGS_MAX)
		return false;
	c->hosts[c->hosts_n - 1].routers = s.routers;
	c->hosts[c->hosts_n - 1].memds = s.memds;
	if (c->level < FORMAT_LEVEL_SIBLINGS)
		c->level = FORMAT_LEVEL_SIBLINGS;
	for (unsigned last = 1; s.nodes.n > 0; last = m.place)
		if (!msg_list_next(&s.nodes, &part) || !msg_get_host_node(part, &m, MSG_VERSION) || m.place <= last ||
		    m.place > CLUSTER_HOST_NODES_MAX || !add_node(c, host, zone, &m))
			return false;
	return true;
}

static bool has_zone(const struct cluster *c, const char *zone)
{
	for (size_t i = 0; i < c->nodes_n; i++)
		if (strcmp(c->nodes[i].zone, zone) == 0)
			return true;
	return false;
}

static void add_role(struct cluster_addrs *role, const struct endpoint *host, enum join_list_port port)
{
	char *addr = join_list_addr(host, port);

	cluster_add_addr(role, addr);
	free(addr);
}

static bool add_host(struct cluster *c, const struct msg_host *h)
{
	char name[CLUSTER_NAME_MAX + 1], zone[CLUSTER_NAME_MAX + 1];
	struct endpoint host;

	if (!join_list_is_host(h) || !join_list_host_of(h->addr, &host) ||
	    !text_to_string(h->name, name, sizeof name) || !text_to_string(h->zone, zone, sizeof zone) ||
	    cluster_add_host(c, name, host.host, h->key.p) != NULL)
		return false;
	if (c->autoadmin.n < JOIN_LIST_CONTROL_HOSTS && !has_zone(c, zone)) {
		add_role(&c->memds, &host, JOIN_LIST_MEMDS);
		add_role(&c->autoadmin, &host, JOIN_LIST_AUTOADMIN);
		add_role(&c->gac, &host, JOIN_LIST_GAC);
	}
	if (c->router.n < CLUSTER_ADDRS_MAX)
		add_role(&c->router, &host, JOIN_LIST_ROUTER);
	return add_node(c, &host, zone, &(struct msg_host_node){ 1, h->number, h->incarnation }) &&
	       (h->siblings.n == 0 || add_siblings(c, &host, zone, h->siblings));
}

/* Give `to` the lines of `from` that follow from hosts, without copying them. */
static void take_lines(struct cluster *to, const struct cluster *from)
{
	to->hosts = from->hosts, to->hosts_n = from->hosts_n;
	to->nodes = from->nodes, to->nodes_n = from->nodes_n;
	to->memds = from->memds;
	to->autoadmin = from->autoadmin;
	to->router = from->router;
	to->gac = from->gac;
}

bool join_list_apply(struct bytes hosts, struct cluster *c)
{
	struct cluster made = { .level = c->level }, old = { 0 };
	bool good = hosts.n > 0;
	struct bytes part;
	struct msg_host h = { 0 };

	for (uint32_t last = 0; good && hosts.n > 0; last = h.number)
		good = msg_list_next(&hosts, &part) && msg_get_host(part, &h, MSG_VERSION) && h.number > last &&
		       add_host(&made, &h);
	if (good) {
		c->level = made.level;
		take_lines(&old, c);
		take_lines(c, &made);
	}
	cluster_fini(good ? &old : &made);
	return good;
}
