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

void join_list_put(struct buf *hosts, const struct cluster_node *n, const struct cluster_host *h)
{
	MSG_LIST_PUT(hosts, host,
	             (&(struct msg_host){ n->number, n->incarnation, bytes_str(n->name), bytes_str(n->zone),
	                                  bytes_str(n->addr), (struct bytes){ h->key, sizeof h->key } }),
	             MSG_VERSION);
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

static bool may_follow(const struct cluster *c, const struct msg_host *h)
{
	for (size_t i = 0; i < c->nodes_n; i++)
		if (c->nodes[i].number >= h->number || c->nodes[i].incarnation == h->incarnation)
			return false;
	return h->number > 0 && h->incarnation > 0 && h->incarnation <= INCARNATION_MAX && h->name.n > 0 &&
	       c->nodes_n < CLUSTER_NODES_MAX;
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
	char name[CLUSTER_NAME_MAX + 1], zone[CLUSTER_NAME_MAX + 1], *node;
	struct endpoint host;

	if (!join_list_is_host(h) || !may_follow(c, h) || !join_list_host_of(h->addr, &host) ||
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
	node = join_list_addr(&host, JOIN_LIST_NODE);
	cluster_add_node(c, h->number, name, zone, node, h->incarnation);
	free(node);
	return true;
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
	struct msg_host h;

	while (good && hosts.n > 0)
		good = msg_list_next(&hosts, &part) && msg_get_host(part, &h, MSG_VERSION) && add_host(&made, &h);
	if (good) {
		take_lines(&old, c);
		take_lines(c, &made);
	}
	cluster_fini(good ? &old : &made);
	return good;
}
