#include "ready_node.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/mem.h"
#include "home/host_cert.h"
#include "calls/rpc_admin.h"
#include "route/route.h"

#define ANSWER_MS 2000

static const struct cluster_node *own_node(const struct ready_node *n)
{
	return n->name != NULL ? cluster_node(n->r->peers, n->name) : NULL;
}

static bool is_reached(const struct ready_node *n, const struct cluster_node *node)
{
	for (size_t i = 0; i < n->r->nnodes; i++)
		if (strcmp(n->r->node[i].addr, node->addr) == 0 && route_peer(n->r, n->r->node[i].incarnation) != NULL)
			return true;
	return false;
}

/* The name of a node of this host that the router does not reach, or NULL. */
static const char *find_unreached(const struct ready_node *n)
{
	const struct cluster *c = n->r->peers;

	for (const struct cluster_node *x = c->nodes; x < c->nodes + c->nodes_n; x++)
		if (bytes_is(cluster_host_name(x->name, x->addr), n->name) && !is_reached(n, x))
			return x->name;
	return NULL;
}

static void set_fit(struct ready_node *n)
{
	if (!n->fit)
		n->fit_ms = clock_ms();
	n->fit = true;
}

static void set_unfit(struct ready_node *n, const char *node, struct bytes why)
{
	if (n->fit)
		n->excused_ms = clock_ms() + MIN(clock_ms() - n->fit_ms, READY_NODE_EXCUSED_MS);
	n->fit = false;
	free(n->why);
	n->why = mem_fmt("node %s of this host %.*s", node, BYTES_ARG(why));
}

static void judge_alone(struct ready_node *n, bool at_once)
{
	const char *unreached = find_unreached(n);

	if (unreached != NULL)
		set_unfit(n, unreached, BYTES_LIT("does not answer"));
	else if (at_once || n->fit || clock_ms() >= n->unheard_ms + READY_NODE_PATIENCE_MS)
		set_fit(n);
	else
		set_unfit(n, n->name, BYTES_LIT("may not have caught up, and no autoadmin answers"));
}

static void on_verdict(void *arg, enum result result, const struct msg_admin_done *m)
{
	struct ready_node *n = arg;

	n->asking = false;
	if (m != NULL)
		n->unheard_ms = 0;
	else if (n->unheard_ms == 0)
		n->unheard_ms = clock_ms();
	if (m != NULL && result == RESULT_OK)
		set_fit(n);
	else if (m != NULL && result == RESULT_CONFLICT)
		set_unfit(n, n->name, m->text);
	else
		judge_alone(n, m != NULL);
	if (m != NULL)
		n->changed(n->arg);
}

void ready_node_ask(struct ready_node *n)
{
	const struct msg_node_ready ask = { .was_ready = n->fit };

	if (n->name == NULL && n->r->peers->hosts_n > 0) {
		const struct cluster_host *self = host_cert_self(n->home, n->r->peers);

		n->name = self != NULL ? mem_str(self->name) : NULL;
	}
	if (n->asking || own_node(n) == NULL)
		return;
	n->asking = true;
	rpc_admin_send(&(struct rpc_admin_async){ .peer = n->r->autoadmin,
	                                          .request = admin_node_ready(bytes_str(n->name), &ask),
	                                          .deadline_ms = clock_ms() + ANSWER_MS },
	               on_verdict, n);
}

const char *ready_node_why_not(const struct ready_node *n)
{
	if (n->fit || clock_ms() < n->excused_ms || own_node(n) == NULL)
		return NULL;
	return n->why != NULL ? n->why : "the node of this host may not have caught up";
}

void ready_node_fini(struct ready_node *n)
{
	free(n->name);
	free(n->why);
}
