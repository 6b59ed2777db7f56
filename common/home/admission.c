#include "home/admission.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "home/host_cert.h"
#include "home/siblings.h"
#include "os/endpoint.h"

#define NOT_LISTED                                                                                                 \
	"the host's key is not in the cluster file; this is temporary if the host has just joined, but a removed " \
	"host needs an empty home and `ddb join`"
#define NOT_THERE "the host that answers has another address in the cluster file; check the addresses and DNS names"
#define NOT_ITS_NODE                                                                                                  \
	"the cluster file does not have this node on this host; this is temporary if the node was just added, but a " \
	"removed node must be stopped"

/* Hosts may share an address for a while: one that has lost its disk, and its successor. */
static bool owns(const struct cluster *c, const struct cluster_host *host, const struct cluster_node *node)
{
	const struct cluster_host *namesake = cluster_host_of(c, node);

	return cluster_is_at(node->addr, host->addr) && (namesake == NULL || namesake == host);
}

const char *admission_judge(const struct cluster *c, const struct net_claim *claim, uint32_t *number)
{
	const struct cluster_host *host = cluster_host_with(c, claim->key);
	const struct cluster_node *node;

	if (host == NULL)
		return NOT_LISTED;
	if (claim->dialled != NULL && !cluster_is_at(claim->dialled, host->addr))
		return NOT_THERE;
	if (claim->node == NULL)
		return NULL;
	node = cluster_node(c, claim->node);
	if (node == NULL || !owns(c, host, node))
		return NOT_ITS_NODE;
	/* The node's own line may lag behind its incarnation. */
	for (size_t i = 0; i < c->nodes_n; i++)
		if (&c->nodes[i] != node && c->nodes[i].incarnation == claim->incarnation)
			return NOT_ITS_NODE;
	*number = node->number;
	return NULL;
}

static const char *judge(void *arg, const struct net_claim *claim, uint32_t *number)
{
	struct admission *a = arg;

	cluster_watch_look(&a->file);
	return admission_judge(&a->file.now, claim, number);
}

static void add_remote(struct cluster_addrs *to, char *addr, const char *own)
{
	if (strncmp(addr, "tls:", 4) == 0 && (own == NULL || !cluster_is_at(addr, own)))
		MEM_PUSH(to->v, to->n, addr);
}

/* Carriers are asked in turn.  If one does not reach the target, the next shall be on another host. */
static int order_carriers(const void *a, const void *b)
{
	const char *x = *(char *const *)a, *y = *(char *const *)b;
	struct endpoint e;
	int order = (int)endpoint_parse_tls(x, &e) - (int)endpoint_parse_tls(y, &e);

	return order != 0 ? order : strcmp(x, y);
}

/* Only a host that has joined knows its own name.  Others may try a detour through their own node, in vain. */
static void allow_detours(struct net *net, const char *home, const struct cluster *c)
{
	struct cluster_addrs memds = siblings_list(home, c, SIBLINGS_MEMDS);
	struct cluster_addrs routers = siblings_list(home, c, SIBLINGS_ROUTERS);
	const struct cluster_addrs *kinds[] = { &memds, &c->autoadmin, &c->gac, &routers };
	char *own = c->hosts_n > 0 ? host_cert_addr(home) : NULL;
	struct cluster_addrs remote = { 0 };
	size_t nodes;

	for (size_t i = 0; i < c->nodes_n; i++)
		add_remote(&remote, c->nodes[i].addr, own);
	nodes = remote.n;
	if (nodes > 0 && c->hosts_n > 0)
		qsort(remote.v, nodes, sizeof *remote.v, order_carriers);
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		for (size_t k = 0; k < kinds[i]->n; k++)
			add_remote(&remote, kinds[i]->v[k], own);
	net_set_detours(net, remote.v, remote.n, nodes);
	free(remote.v);
	cluster_clear_addrs(&routers);
	cluster_clear_addrs(&memds);
	free(own);
}

static void on_soon(uv_timer_t *t)
{
	struct admission *a = t->data;

	net_judge_again(a->net);
	allow_detours(a->net, a->home, &a->file.now);
	if (a->changed != NULL)
		a->changed(a->arg);
}

/* This may be inside a callback of the net, where no connection may be closed. */
static void on_file_changed(void *arg)
{
	struct admission *a = arg;

	uv_timer_start(&a->soon, on_soon, 0, 0);
}

void admission_open(struct admission *a, uv_loop_t *loop, struct net *net, const char *home, const struct cluster *c,
                    void (*changed)(void *arg), void *arg)
{
	allow_detours(net, home, c);
	if (c->hosts_n == 0)
		return;
	*a = (struct admission){ .home = mem_str(home), .net = net, .changed = changed, .arg = arg };
	cluster_watch_poll(&a->file, loop, a->home, c, on_file_changed, a);
	uv_timer_init(loop, &a->soon);
	a->soon.data = a;
	net_set_judge(net, judge, a);
}

bool admission_is_open(const struct admission *a)
{
	return a->home != NULL;
}

void admission_close(struct admission *a)
{
	if (!admission_is_open(a))
		return;
	cluster_watch_close(&a->file);
	uv_close((uv_handle_t *)&a->soon, NULL);
	free(a->home);
	a->home = NULL;
}
