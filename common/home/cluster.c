#include "home/cluster.h"

#include <arpa/inet.h>
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "data/global.h"
#include "home/cluster_impl.h"
#include "os/endpoint.h"
#include "tls/cert.h"

static void free_peer(struct cluster_peer *peer)
{
	free(peer->region);
	MEM_FREE_ALL(peer->urls.v, peer->urls.n);
	free(peer->profile);
	free(peer->cacert);
}

void cluster_fini(struct cluster *c)
{
	struct cluster_addrs *lists[] = { &c->memds, &c->autoadmin, &c->router, &c->gac };

	for (size_t i = 0; i < c->nodes_n; i++) {
		free(c->nodes[i].name);
		free(c->nodes[i].zone);
		free(c->nodes[i].addr);
	}
	free(c->nodes);
	for (size_t k = 0; k < ARRAY_LEN(lists); k++)
		MEM_FREE_ALL(lists[k]->v, lists[k]->n);
	for (size_t i = 0; i < c->peers_n; i++)
		free_peer(&c->peers[i]);
	free(c->peers);
	while (c->hosts_n > 0)
		cluster_remove_host(c, c->hosts[c->hosts_n - 1].name);
	free(c->hosts);
	free(c->region);
	free(c->account);
	free(c->archive.url);
	free(c->archive.endpoint);
	free(c->archive.region);
	free(c->archive.profile);
	free(c->archive.cacert);
	free(c->archive.role);
	free(c->archive.sse);
	free(c->archive.sse_kms_key);
	*c = (struct cluster){ 0 };
}

/* --- valid names and addresses */

bool cluster_impl_is_name(struct bytes v)
{
	return text_is_word(v, "_-.", CLUSTER_NAME_MAX);
}

bool cluster_impl_is_addr(struct bytes v)
{
	for (size_t i = 0; i < v.n; i++)
		if (v.p[i] <= ' ' || v.p[i] == 0x7f)
			return false;
	return v.n <= CLUSTER_ADDR_MAX && v.n > 5 &&
	       (bytes_starts(v, BYTES_LIT("unix:")) || bytes_starts(v, BYTES_LIT("tcp:")) ||
	        bytes_starts(v, BYTES_LIT("tls:")));
}

bool cluster_is_name(const char *name)
{
	return cluster_impl_is_name(bytes_str(name));
}

bool cluster_is_addr(const char *addr)
{
	return cluster_impl_is_addr(bytes_str(addr));
}

/* --- building */

bool cluster_is_account(const char *id)
{
	return strlen(id) == strlen(CLUSTER_ACCOUNT) && strspn(id, "0123456789") == strlen(id);
}

void cluster_set_region(struct cluster *c, const char *region)
{
	assert(cluster_impl_is_name(bytes_str(region)));
	free(c->region);
	c->region = mem_str(region);
}

void cluster_add_node(struct cluster *c, uint32_t number, const char *name, const char *zone, const char *addr,
                      uint32_t incarnation)
{
	assert(number > 0 && incarnation > 0 && c->nodes_n < CLUSTER_NODES_MAX && cluster_node(c, name) == NULL);
	assert(cluster_impl_is_name(bytes_str(name)) && cluster_impl_is_name(bytes_str(zone)) &&
	       cluster_impl_is_addr(bytes_str(addr)));
	MEM_PUSH(c->nodes, c->nodes_n,
	         (struct cluster_node){ number, incarnation, mem_str(name), mem_str(zone), mem_str(addr) });
}

bool cluster_add_nodes(struct cluster *c, struct bytes list)
{
	size_t before = c->nodes_n;
	struct bytes part;
	struct msg_node m;

	while (msg_list_next(&list, &part) && msg_get_node(part, &m, MSG_VERSION)) {
		char *name = mem_copy(m.name.p, m.name.n), *zone = mem_copy(m.zone.p, m.zone.n),
		     *addr = mem_copy(m.addr.p, m.addr.n);

		if (cluster_node(c, name) == NULL && c->nodes_n < CLUSTER_NODES_MAX && cluster_is_name(name) &&
		    cluster_is_name(zone) && cluster_is_addr(addr) && m.number > 0 && m.incarnation > 0)
			cluster_add_node(c, m.number, name, zone, addr, m.incarnation);
		free(name);
		free(zone);
		free(addr);
	}
	return c->nodes_n > before;
}

void cluster_remove_node(struct cluster *c, const char *name)
{
	size_t i = 0;

	while (strcmp(c->nodes[i].name, name) != 0)
		i++;
	free(c->nodes[i].name);
	free(c->nodes[i].zone);
	free(c->nodes[i].addr);
	memmove(&c->nodes[i], &c->nodes[i + 1], (--c->nodes_n - i) * sizeof *c->nodes);
}

void cluster_add_addr(struct cluster_addrs *a, const char *addr)
{
	assert(a->n < CLUSTER_ADDRS_MAX && cluster_impl_is_addr(bytes_str(addr)));
	MEM_PUSH(a->v, a->n, mem_str(addr));
}

void cluster_clear_addrs(struct cluster_addrs *a)
{
	MEM_FREE_ALL(a->v, a->n);
	*a = (struct cluster_addrs){ 0 };
}

bool cluster_lists(const struct cluster_addrs *a, const char *program)
{
	if (a->n == 0)
		log_err("ddb-%s cannot be contacted, because the cluster file has no line \"%s ADDRESS\"; see "
		        "ddb-cluster(5)",
		        program, program);
	return a->n > 0;
}

const struct cluster_node *cluster_node(const struct cluster *c, const char *name)
{
	for (size_t i = 0; i < c->nodes_n; i++)
		if (strcmp(c->nodes[i].name, name) == 0)
			return &c->nodes[i];
	return NULL;
}

/* --- hosts */

static_assert(CLUSTER_KEY_BYTES == CERT_HASH_BYTES, "a host's line must include the hash of its key");

const char *cluster_add_host(struct cluster *c, const char *name, const char *addr,
                             const uint8_t key[CLUSTER_KEY_BYTES])
{
	struct cluster_host host;

	if (c->level < FORMAT_LEVEL_HOSTS)
		return "the line host needs format 7";
	if (!cluster_is_name(name))
		return "a name has 1 to 64 letters, digits and . - _";
	if (!cert_name_ok(addr))
		return "the address of a host is an IP address or a DNS name, without brackets and port";
	if (cluster_host(c, name) != NULL || cluster_host_with(c, key) != NULL)
		return "another host has this name or key";
	if (c->hosts_n == CLUSTER_HOSTS_MAX)
		return "too many hosts";
	host = (struct cluster_host){ .name = mem_str(name), .addr = mem_str(addr), .routers = 1, .memds = 1 };
	memcpy(host.key, key, sizeof host.key);
	MEM_PUSH(c->hosts, c->hosts_n, host);
	return NULL;
}

void cluster_remove_host(struct cluster *c, const char *name)
{
	size_t i = (size_t)(cluster_host(c, name) - c->hosts);

	free(c->hosts[i].name);
	free(c->hosts[i].addr);
	memmove(&c->hosts[i], &c->hosts[i + 1], (--c->hosts_n - i) * sizeof *c->hosts);
}

const struct cluster_host *cluster_host(const struct cluster *c, const char *name)
{
	for (size_t i = 0; i < c->hosts_n; i++)
		if (strcmp(c->hosts[i].name, name) == 0)
			return &c->hosts[i];
	return NULL;
}

const struct cluster_host *cluster_host_with(const struct cluster *c, const uint8_t key[CLUSTER_KEY_BYTES])
{
	for (size_t i = 0; i < c->hosts_n; i++)
		if (memcmp(c->hosts[i].key, key, CLUSTER_KEY_BYTES) == 0)
			return &c->hosts[i];
	return NULL;
}

const struct cluster_host *cluster_host_at(const struct cluster *c, const char *addr)
{
	for (size_t i = 0; i < c->hosts_n; i++)
		if (cluster_is_at(addr, c->hosts[i].addr))
			return &c->hosts[i];
	return NULL;
}

const struct cluster_host *cluster_host_of(const struct cluster *c, const struct cluster_node *node)
{
	struct bytes name = cluster_host_name(node->name, node->addr);

	for (size_t i = 0; i < c->hosts_n; i++)
		if (bytes_is(name, c->hosts[i].name))
			return &c->hosts[i];
	return NULL;
}

size_t cluster_count_nodes(const struct cluster *c, const struct cluster_host *host)
{
	size_t n = 0;

	for (size_t i = 0; i < c->nodes_n; i++)
		n += bytes_is(cluster_host_name(c->nodes[i].name, c->nodes[i].addr), host->name);
	return n;
}

/* A host's own name may end in a dot and a number, so the address decides. */
struct bytes cluster_host_name(const char *node, const char *addr)
{
	const char *dot = strrchr(node, '.'), *slash = strrchr(addr, '/');

	if (dot == NULL || slash == NULL || strncmp(addr, "tls:", 4) != 0 || strcmp(dot + 1, slash + 1) != 0)
		return bytes_str(node);
	return (struct bytes){ (const uint8_t *)node, (size_t)(dot - node) };
}

char *cluster_node_name(const char *host, unsigned place)
{
	return place == 1 ? mem_str(host) : mem_fmt("%s.%u", host, place);
}

/* An IPv6 address has several spellings. */
static bool is_same_host(const char *a, const char *b)
{
	struct in6_addr x, y;

	if (inet_pton(AF_INET6, a, &x) == 1 && inet_pton(AF_INET6, b, &y) == 1)
		return memcmp(&x, &y, sizeof x) == 0;
	return strcasecmp(a, b) == 0;
}

bool cluster_is_at(const char *addr, const char *host)
{
	struct endpoint e;

	return endpoint_parse_tls(addr, &e) > 0 && is_same_host(e.host, host);
}

/* --- peers */

#define URL_FORM "the URL of a peer has the form https://HOST[:PORT], and commas separate several"

static bool is_host(const char *host)
{
	return endpoint_is_address(host) ||
	       host[strspn(host, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._")] == '\0';
}

/* What is wrong with the URL of a peer, or NULL. */
static const char *check_url(struct bytes url)
{
	bool plain = bytes_starts(url, BYTES_LIT("http://")), has_port;
	size_t scheme = strlen(plain ? "http://" : "https://");
	char text[ENDPOINT_HOST_BYTES];
	struct endpoint e;

	if ((!plain && !bytes_starts(url, BYTES_LIT("https://"))) || url.n >= sizeof text - sizeof ":1" ||
	    memchr(url.p, '\0', url.n) != NULL)
		return URL_FORM;
	url = (struct bytes){ url.p + scheme, url.n - scheme };
	if (url.n > 0 && url.p[url.n - 1] == '/')
		url.n--;
	has_port = memchr(url.p, ':', url.n) != NULL && url.p[url.n - 1] != ']';
	snprintf(text, sizeof text, "tcp:%.*s%s", BYTES_ARG(url), has_port ? "" : ":1");
	if (!endpoint_parse(text, &e) || e.port == 0 || !is_host(e.host) ||
	    (strchr(e.host, ':') != NULL) != (url.p[0] == '['))
		return URL_FORM;
	if (plain && !endpoint_is_loopback(e.host))
		return "http:// is only for a peer on this host, because items would travel unencrypted; use https://";
	return NULL;
}

static const char *read_urls(struct bytes list, struct cluster_addrs *urls)
{
	for (size_t from = 0, end; from <= list.n; from = end + 1) {
		struct bytes url;
		const char *wrong;

		for (end = from; end < list.n && list.p[end] != ',';)
			end++;
		url = (struct bytes){ list.p + from, end - from };
		wrong = check_url(url);
		if (wrong != NULL)
			return wrong;
		for (size_t i = 0; i < urls->n; i++)
			if (bytes_is(url, urls->v[i]))
				return "the peer has the same URL twice";
		if (urls->n == CLUSTER_ADDRS_MAX)
			return "a peer has at most 64 URLs";
		MEM_PUSH(urls->v, urls->n, mem_copy(url.p, url.n));
	}
	return NULL;
}

/* Versions of items name their region by a hash, and two regions must never make the same version. */
static const char *check_regions(struct bytes a, const char *b, const char *if_equal)
{
	if (global_region_id(a) != global_region_id(bytes_str(b)))
		return NULL;
	return bytes_is(a, b) ? if_equal
	                      : "the names of two regions have the same hash; give the new region another name";
}

const char *cluster_impl_check_not_own(struct bytes peer, const char *own)
{
	return check_regions(peer, own, "a peer has the name of this cluster's own region; each region needs its own");
}

const char *cluster_impl_add_peer(struct cluster *c, struct bytes region, struct bytes urls)
{
	struct cluster_peer peer = { 0 };
	const char *wrong = NULL;

	if (c->level < FORMAT_LEVEL_GLOBAL_TABLES)
		return "peers need format level 5; run `ddb upgrade finish` first";
	if (!cluster_impl_is_name(region) || memchr(region.p, '.', region.n) != NULL ||
	    memchr(region.p, '_', region.n) != NULL)
		return "the name of a peer has 1 to 64 letters, digits and hyphens, as AWS's SDKs require of a region";
	if (c->peers_n == CLUSTER_PEERS_MAX)
		return "a cluster has at most 31 peers";
	if (c->region != NULL)
		wrong = cluster_impl_check_not_own(region, c->region);
	for (size_t i = 0; i < c->peers_n && wrong == NULL; i++)
		wrong = check_regions(region, c->peers[i].region, "this region is a peer already");
	if (wrong == NULL)
		wrong = read_urls(urls, &peer.urls);
	if (wrong != NULL) {
		free_peer(&peer);
		return wrong;
	}
	peer.region = mem_copy(region.p, region.n);
	MEM_PUSH(c->peers, c->peers_n, peer);
	return NULL;
}

struct cluster_peer *cluster_add_peer(struct cluster *c, const char *region, const char *urls, const char **why)
{
	*why = c->region == NULL ? CLUSTER_IMPL_NO_REGION
	       : c->isolated     ? CLUSTER_IMPL_ISOLATED
	                         : cluster_impl_add_peer(c, bytes_str(region), bytes_str(urls));
	return *why == NULL ? &c->peers[c->peers_n - 1] : NULL;
}

void cluster_remove_peer(struct cluster *c, const char *region)
{
	struct cluster_peer *peer = cluster_peer(c, region);

	free_peer(peer);
	memmove(peer, peer + 1, (size_t)(&c->peers[--c->peers_n] - peer) * sizeof *peer);
}

struct cluster_peer *cluster_peer(const struct cluster *c, const char *region)
{
	for (size_t i = 0; i < c->peers_n; i++)
		if (strcmp(c->peers[i].region, region) == 0)
			return &c->peers[i];
	return NULL;
}

/* --- printing */

static void print_word(const char *word, struct buf *out)
{
	buf_fmt(out, word[0] == '\0' || word[0] == '#' || strpbrk(word, " \t") != NULL ? " \"%s\"" : " %s", word);
}

static void print_option(const char *name, const char *value, struct buf *out)
{
	if (value != NULL) {
		print_word(name, out);
		print_word(value, out);
	}
}

static void print_archive(const struct cluster_archive *a, struct buf *out)
{
	buf_str(out, "archive");
	print_word(a->url, out);
	print_option("endpoint", a->endpoint, out);
	print_option("region", a->region, out);
	print_option("profile", a->profile, out);
	print_option("cacert", a->cacert, out);
	print_option("role", a->role, out);
	print_option("sse", a->sse, out);
	print_option("sse-kms-key-id", a->sse_kms_key, out);
	buf_str(out, a->path_style ? " path-style\n" : "\n");
}

static void print_peer(const struct cluster_peer *peer, struct buf *out)
{
	buf_fmt(out, "peer %s", peer->region);
	for (size_t i = 0; i < peer->urls.n; i++)
		buf_fmt(out, "%c%s", i == 0 ? ' ' : ',', peer->urls.v[i]);
	print_option("profile", peer->profile, out);
	print_option("cacert", peer->cacert, out);
	if (peer->delay_ms > 0)
		buf_fmt(out, " delay %" PRIu64 "ms", peer->delay_ms);
	buf_str(out, peer->cut ? " cut\n" : "\n");
}

void cluster_print(const struct cluster *c, struct buf *out)
{
	const struct {
		const char *verb;
		const struct cluster_addrs *a;
	} lists[] = {
		{ "memds", &c->memds },
		{ "autoadmin", &c->autoadmin },
		{ "router", &c->router },
		{ "gac", &c->gac },
	};

	buf_fmt(out, "format %u\ncluster ", c->level > 0 ? c->level : FORMAT_LEVEL_FIRST);
	buf_hex(out, (struct bytes){ c->id, sizeof c->id });
	buf_str(out, "\n");
	if (c->region != NULL)
		buf_fmt(out, "region %s\n", c->region);
	if (c->account != NULL)
		buf_fmt(out, "account %s\n", c->account);
	if (c->isolated)
		buf_str(out, "isolate\n");
	for (size_t i = 0; i < c->hosts_n; i++) {
		buf_fmt(out, "host %s addr %s key ", c->hosts[i].name, c->hosts[i].addr);
		buf_hex(out, (struct bytes){ c->hosts[i].key, sizeof c->hosts[i].key });
		if (c->hosts[i].routers > 1)
			buf_fmt(out, " routers %u", c->hosts[i].routers);
		if (c->hosts[i].memds > 1)
			buf_fmt(out, " memds %u", c->hosts[i].memds);
		buf_str(out, "\n");
	}
	for (size_t i = 0; i < c->nodes_n; i++)
		buf_fmt(out, "node %u %s zone %s addr %s incarnation %u\n", c->nodes[i].number, c->nodes[i].name,
		        c->nodes[i].zone, c->nodes[i].addr, c->nodes[i].incarnation);
	for (size_t k = 0; k < ARRAY_LEN(lists); k++)
		for (size_t i = 0; i < lists[k].a->n; i++)
			buf_fmt(out, "%s %s\n", lists[k].verb, lists[k].a->v[i]);
	if (c->archive.url != NULL)
		print_archive(&c->archive, out);
	for (size_t i = 0; i < c->peers_n; i++)
		print_peer(&c->peers[i], out);
}

size_t cluster_replicas(const struct cluster *c)
{
	size_t zones = 0;

	for (size_t i = 0; i < c->nodes_n; i++) {
		size_t j = 0;

		while (strcmp(c->nodes[j].zone, c->nodes[i].zone) != 0)
			j++;
		zones += j == i;
	}
	return zones < 3 ? zones : 3;
}

char *cluster_addr(const char *home, const char *addr)
{
	if (strncmp(addr, "unix:", 5) == 0 && addr[5] != '/')
		return mem_fmt("unix:%s/%s", home, addr + 5);
	return mem_str(addr);
}

char *cluster_tls(const char *home)
{
	return mem_fmt("%s/tls", home);
}
