/* The part of cluster.h that is about the lines `host`. */
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/endpoint.h"
#include "base/mem.h"
#include "cluster/cluster.h"
#include "tls/cert.h"

_Static_assert(CLUSTER_KEY_BYTES == CERT_HASH_BYTES, "a host's line has the hash of its key");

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
	host = (struct cluster_host){ .name = mem_str(name), .addr = mem_str(addr) };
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

	return strncmp(addr, "tls:", 4) == 0 && endpoint_parse(addr + 4, &e) && is_same_host(e.host, host);
}
