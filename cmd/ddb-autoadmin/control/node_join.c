#include "control/node_join.h"

#include <stdlib.h>

#include "base/log.h"
#include "catalogue/catalogue.h"
#include "catalogue/changes.h"
#include "catalogue/lease.h"
#include "catalogue/node_rows.h"
#include "control/push.h"
#include "env/reply.h"
#include "events/events.h"
#include "nodes/nodes.h"

struct joining {
	uint64_t conn, rid;
	struct autoadmin_node like; /* strings owned */
	bool first;                 /* the node has had no disk before */
};

static void free_joining(struct joining *j)
{
	nodes_free_names(&j->like);
	free(j);
}

static bool build_join(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct joining *j = arg;
	struct autoadmin_node *old = nodes_by_number(a, j->like.number);
	const char *limit = nodes_limit(a, old, a->changes->next.incarnation);

	if (old != NULL && old->attempt == j->like.attempt) { /* it asked twice */
		reply_join(a, j->conn, j->rid, RESULT_OK, "", old->incarnation);
		free_joining(j);
		return false;
	}
	if (old == NULL && j->like.number <= a->nodes->highest_number) {
		reply_join(a, j->conn, j->rid, RESULT_INVALID, "this node was removed from the cluster", 0);
		free_joining(j);
		return false;
	}
	if (limit != NULL) {
		reply_join(a, j->conn, j->rid, RESULT_LIMIT, limit, 0);
		free_joining(j);
		return false;
	}
	j->first = old == NULL || old->attempt == NODE_NEVER_JOINED;
	j->like.wanted = old != NULL && old->wanted == NODE_DRAINING ? NODE_DRAINING : NODE_ACTIVE;
	j->like.surplus = old != NULL && old->surplus;
	j->like.incarnation = (uint32_t)++a->changes->next.incarnation;
	a->changes->next.version++;
	if (old != NULL)
		node_rows_put(a, w, old, true);
	node_rows_put(a, w, &j->like, false);
	return true;
}

static void on_joined(struct autoadmin *a, void *arg, enum result r)
{
	struct joining *j = arg;

	if (r == RESULT_OK) {
		nodes_add(a, &j->like);
		push_nodes(a);
		log_info("node %s has joined with an empty disk, as incarnation %u", j->like.name, j->like.incarnation);
		if (j->first)
			events_say(a, "node", j->like.name, "node %s has joined, as incarnation %u", j->like.name,
			           j->like.incarnation);
		else
			events_say(a, "node", j->like.name,
			           "node %s has restarted with an empty disk, or has set its files aside; it rejoins, "
			           "with new replicas, as incarnation %u",
			           j->like.name, j->like.incarnation);
	}
	reply_join(a, j->conn, j->rid, r, "the change could not be written to the catalogue; try again",
	           r == RESULT_OK ? j->like.incarnation : 0);
	free_joining(j);
}

void node_join_request(struct autoadmin *a, uint64_t conn, uint32_t number, uint64_t rid, struct bytes body)
{
	struct msg_join m;
	struct joining *j;
	struct autoadmin_node *old;

	if (!msg_get_join(body, &m, MSG_VERSION) || m.number == 0 || m.attempt == 0 || m.name.n == 0 ||
	    m.name.n > CLUSTER_NAME_MAX || m.zone.n == 0 || m.zone.n > CLUSTER_NAME_MAX || m.addr.n == 0 ||
	    m.addr.n > CLUSTER_ADDR_MAX) {
		reply_join(a, conn, rid, RESULT_INVALID, "malformed", 0);
		return;
	}
	if (number != 0 && number != m.number) {
		reply_join(a, conn, rid, RESULT_INVALID, "the certificate belongs to another node", 0);
		return;
	}
	if (!lease_active(a)) {
		reply_join(a, conn, rid, RESULT_NOT_READY, "no autoadmin is active yet", 0);
		return;
	}
	old = nodes_by_number(a, m.number);
	if (old != NULL && node_is_connected(old) && old->attempt != m.attempt) {
		reply_join(a, conn, rid, RESULT_IN_USE, "that node is up", 0);
		return;
	}
	j = mem_new(sizeof *j);
	*j = (struct joining){ .conn = conn,
		               .rid = rid,
		               .like = { .number = m.number,
		                         .attempt = m.attempt,
		                         .name = mem_copy(m.name.p, m.name.n),
		                         .zone = mem_copy(m.zone.p, m.zone.n),
		                         .addr = mem_copy(m.addr.p, m.addr.n) } };
	if (!changes_queue(a, &(struct change){ .build = build_join, .done = on_joined, .arg = j })) {
		reply_join(a, conn, rid, RESULT_OVERLOADED, "too many changes are queued; try again", 0);
		free_joining(j);
	}
}
