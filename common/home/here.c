#include "home/here.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "home/host_cert.h"
#include "net/net_addr.h"

static bool can_listen(const char *home, const char *addr)
{
	char *whole = cluster_addr(home, addr);
	struct net_addr a;
	bool here = net_addr_init(&a, whole) == 0 && net_addr_is_here(&a);

	net_addr_fini(&a);
	free(whole);
	return here;
}

bool here_has_addr(const char *home, const char *addr)
{
	char *own = strncmp(addr, "tls:", 4) == 0 ? host_cert_addr(home) : NULL;
	bool here = own != NULL ? cluster_is_at(addr, own) : can_listen(home, addr);

	free(own);
	return here;
}

bool here_has_relay(const char *home, const struct cluster *c)
{
	for (size_t i = 0; c->peers_n > 0 && i < c->router.n; i++)
		if (here_has_addr(home, c->router.v[i]))
			return true;
	return false;
}

bool here_lacks_some(const char *home, const struct cluster *c)
{
	const struct cluster_addrs *kinds[] = { &c->memds, &c->autoadmin, &c->router, &c->gac };

	if (c->hosts_n > 0)
		return true;
	for (size_t i = 0; i < c->nodes_n; i++)
		if (!here_has_addr(home, c->nodes[i].addr))
			return true;
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		for (size_t k = 0; k < kinds[i]->n; k++)
			if (!here_has_addr(home, kinds[i]->v[k]))
				return true;
	return false;
}
