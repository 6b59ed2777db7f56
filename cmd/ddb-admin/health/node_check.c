#include "health/node_check.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "calls/rpc_fanout.h"
#include "health/link_faults.h"

#define ANSWER_MS 3000
#define DOWN_ANSWER_MS 100 /* for nodes that autoadmin does not hear either */
#define REDIAL_MS 2000     /* the others take up to a second to reach a node that has just started */

struct asking {
	const struct cluster_state *s;
	struct rpc_fanout *asks;
	size_t n;
};

static bool are_only_down_left(void *arg)
{
	const struct asking *a = arg;

	for (size_t i = 0; i < a->n; i++) {
		const struct cluster_state_node *known = cluster_state_node(a->s, a->asks[i].node->name);

		if (!a->asks[i].answered && known != NULL && known->up)
			return false;
	}
	return true;
}

/* The name of the node at this address; NULL if there is none, or it has not answered though it must have. */
static const char *node_at(const struct asking *a, const char *addr, bool must_answer)
{
	for (size_t i = 0; addr != NULL && i < a->n; i++)
		if (strcmp(a->asks[i].addr, addr) == 0)
			return a->asks[i].answered || !must_answer ? a->asks[i].node->name : NULL;
	return NULL;
}

static void add_links(const struct asking *a, const char *from, struct bytes links, struct node_safe_seen *seen)
{
	struct link_faults faults = { 0 };

	link_faults_read(&faults, from, links);
	for (const struct link_fault *f = faults.v; f < faults.v + faults.n; f++) {
		struct node_safe_link l = { from, node_at(a, f->to, true), node_at(a, f->via, false) };

		if (l.to != NULL && link_faults_stalls(f))
			MEM_PUSH(seen->links, seen->links_n, l);
	}
	link_faults_fini(&faults);
}

/* The names in *seen belong to c. */
static void ask_nodes(const char *home, const struct cluster *c, const struct cluster_state *s,
                      struct node_safe_seen *seen)
{
	struct rpc_fanout_pool *pool = rpc_fanout_open(home, c, 0);
	struct asking a = { .s = s };

	a.asks = rpc_fanout_nodes(home, c, MSG_metrics, &a.n);
	rpc_fanout_cut_short(pool, DOWN_ANSWER_MS, are_only_down_left, &a);
	rpc_fanout_again(pool, a.asks, a.n, ANSWER_MS);
	rpc_fanout_close(pool);
	for (const struct rpc_fanout *ask = a.asks; ask < a.asks + a.n; ask++) {
		struct msg_process_state m;

		if (!rpc_fanout_state(ask, &m)) {
			MEM_PUSH(seen->mute, seen->mute_n, ask->node->name);
			continue;
		}
		add_links(&a, ask->node->name, m.links, seen);
		if (m.disk_full)
			MEM_PUSH(seen->full, seen->full_n, ask->node->name);
	}
	rpc_fanout_free(a.asks, a.n);
}

unsigned node_check(struct rpc *l, const struct cluster *c, const struct cluster_state *s, struct node_safe_set nodes,
                    struct buf *why)
{
	struct wait w = wait_begin(REDIAL_MS, WAIT_PACE(100, 500));
	unsigned unsafe = 0;

	for (bool again = s->partitions_n > 0; again;) {
		struct node_safe_seen seen = { 0 };

		ask_nodes(rpc_home(l), c, s, &seen);
		buf_clear(why);
		unsafe = node_safe(s, &seen, nodes, why);
		again = unsafe > 0 && seen.links_n > 0 && rpc_retry(l, &w);
		free(seen.links);
		free(seen.mute);
		free(seen.full);
	}
	return unsafe;
}
