#include <stdlib.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "daemon/late_address.h"
#include "home/here.h"
#include "home/home.h"
#include "home/host_cert.h"
#include "calls/rpc_admin.h"
#include "join/join_file.h"
#include "join/join_watch.h"
#include "net/net_addr.h"
#include "up/up.h"

#define ASK_MS 3000
#define OTHERS_MS 500 /* how long a start waits for hosts that hang, or are cut off */

static size_t count_here(const struct up *u, const struct cluster_addrs *a)
{
	size_t here = 0;

	for (size_t i = 0; i < a->n; i++)
		here += here_has_addr(u->home, a->v[i]);
	return here;
}

bool up_hosts_here(const struct up *u, const struct cluster_addrs *a)
{
	return a->n == 0 || count_here(u, a) > 0;
}

/* A name is left to the daemons, which wait for it. */
bool up_hosts_check_address(const char *home, const struct cluster *c)
{
	const struct cluster_host *self = host_cert_self(home, c);
	const struct cluster_node *node = self != NULL ? cluster_node(c, self->name) : NULL;
	struct net_addr addr;
	char *option;
	bool here;

	if (node == NULL || !endpoint_is_address(self->addr) || home_has(home, JOIN_FILE_REMOVED) ||
	    net_addr_init(&addr, node->addr) != 0)
		return true;
	here = net_addr_is_here(&addr);
	net_addr_fini(&addr);
	option = home_option(home);
	if (!here)
		log_err("host %s has the address %s, but this machine has no such address; if it has a new one, `ddb "
		        "address%s NEW` moves the host there with its data",
		        self->name, self->addr, option);
	free(option);
	return here;
}

int up_hosts_find(struct up *u)
{
	const struct cluster_addrs *kinds[] = { &u->cluster.memds, &u->cluster.autoadmin, &u->cluster.router,
		                                &u->cluster.gac };
	size_t here = 0;

	if (!home_has(u->home, JOIN_FILE_REMOVED) && late_address_of_host(u->home, &u->cluster) != 0)
		return DDB_EXIT_UNAVAILABLE;
	if (!up_hosts_check_address(u->home, &u->cluster))
		return DDB_EXIT_USAGE;
	for (size_t i = 0; i < u->cluster.nodes_n; i++)
		here += here_has_addr(u->home, u->cluster.nodes[i].addr);
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		here += count_here(u, kinds[i]);
	u->hosts = here_lacks_some(u->home, &u->cluster);
	u->router = up_hosts_here(u, &u->cluster.router);
	if (here > 0)
		return 0;
	log_err("%s/cluster: none of its addresses belongs to this host; see ddb-cluster(7)", u->home);
	return DDB_EXIT_USAGE;
}

bool up_hosts_say_removed(const struct up *u)
{
	return (u->cluster.hosts_n > 0 || join_file_is_shut_out(u->home)) && join_file_say_removed(u->home);
}

int up_hosts_check_listed(const struct up *u)
{
	/* Before any process starts, because two hosts that a rescue has shut out are a quorum of the old cluster. */
	if (home_has(u->home, "started") && !home_has(u->home, JOIN_FILE_REMOVED))
		join_watch_once(u->home, &u->cluster, host_cert_self(u->home, &u->cluster), OTHERS_MS);
	if (join_file_say_removed(u->home))
		return DDB_EXIT_FENCED;
	if (!u->new_cluster)
		return 0;
	log_err("--new-cluster does not apply to a host of `ddb init` or `ddb join`; start %s without it", u->home);
	return DDB_EXIT_USAGE;
}

/* Does the cluster serve, with the nodes of other hosts?  Those hosts may not have started yet. */
static bool is_active(const struct up *u)
{
	const struct rpc_admin q = { .request = admin_report(), .answer_ms = ASK_MS };
	struct rpc *l = rpc_open(u->home, &u->cluster);
	bool active;

	log_mute(true);
	active = rpc_admin_tell(l, &u->cluster, &q) == RESULT_OK;
	log_mute(false);
	rpc_close(l);
	return active;
}

int up_hosts_first_life(struct up *u, bool new_cluster)
{
	bool served = home_has(u->home, "started");

	/* A host that joins has the list of hosts before its cluster file; the first gets it only later. */
	if (u->cluster.hosts_n > 0) {
		u->first_life = !served && u->cluster.hosts_n == 1 && !home_has(u->home, JOIN_FILE_HOSTS);
		return 0;
	}
	if (new_cluster && served) {
		log_err("--new-cluster: the cluster of %s has served already; start it without this option", u->home);
		return DDB_EXIT_USAGE;
	}
	u->first_life = !served && (new_cluster || !u->hosts);
	if (u->first_life && u->hosts && is_active(u)) {
		log_info("the cluster is already serving; the processes of this host join it");
		u->first_life = false;
	}
	return 0;
}
