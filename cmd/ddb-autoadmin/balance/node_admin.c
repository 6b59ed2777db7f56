#include "balance/node_admin.h"

#include <stdlib.h>
#include <string.h>

#include "balance/mover.h"
#include "balance/rebalance.h"
#include "base/log.h"
#include "catalogue/catalogue.h"
#include "catalogue/changes.h"
#include "catalogue/lease.h"
#include "catalogue/node_rows.h"
#include "control/push.h"
#include "env/reply.h"
#include "events/events.h"
#include "nodes/nodes.h"

#define MARK ADMIN_UNKNOWN /* in place of a verb: autoadmin marks the node by itself */

struct node_change {
	uint64_t conn, rid; /* 0: nobody waits */
	enum admin_verb verb;
	struct autoadmin_node like; /* strings owned.  node-add: the new node; otherwise only its name counts */
};

static void free_node_change(struct node_change *w)
{
	nodes_free_names(&w->like);
	free(w);
}

/* Returns false, for build functions. */
static bool refuse_change(struct autoadmin *a, struct node_change *w, enum result r, const char *text)
{
	struct autoadmin_node *n = w->verb == MARK ? nodes_by_name(a, bytes_str(w->like.name)) : NULL;

	if (n != NULL)
		n->marking = false;
	reply_result(a, w->conn, w->rid, r, text);
	free_node_change(w);
	return false;
}

/* The answer to `node-add` is the node as the cluster file is to have it. */
static void answer_node(struct autoadmin *a, struct node_change *w, const struct autoadmin_node *n)
{
	struct buf b = { 0 };

	msg_put_node(&b,
	             &(struct msg_node){ n->incarnation, n->number, bytes_str(n->name), bytes_str(n->zone),
	                                 bytes_str(n->addr), 0 },
	             MSG_VERSION);
	reply_ok(a, w->conn, w->rid, buf_view(&b));
	buf_fini(&b);
}

/* --- building the change ------------------------------------------------------------------------------------------ */

static bool build_add(struct autoadmin *a, struct node_change *w, struct catalogue_write *write)
{
	struct autoadmin_node *old = nodes_by_name(a, bytes_str(w->like.name));
	const char *limit = nodes_limit(a, NULL, a->changes->next.incarnation);

	if (a->options.cluster->hosts_n > 0)
		return refuse_change(a, w, RESULT_INVALID,
		                     "each host of this cluster has one node; `ddb join` on a new host adds both");
	/* The client of an earlier request may have died before it had put the node into the cluster file. */
	if (old != NULL && old->attempt == NODE_NEVER_JOINED && strcmp(old->zone, w->like.zone) == 0 &&
	    strcmp(old->addr, w->like.addr) == 0) {
		answer_node(a, w, old);
		free_node_change(w);
		return false;
	}
	if (old != NULL)
		return refuse_change(a, w, RESULT_IN_USE, "a node of this name already exists");
	for (size_t i = 0; i < a->nodes->n; i++)
		if (strcmp(a->nodes->v[i]->addr, w->like.addr) == 0)
			return refuse_change(a, w, RESULT_IN_USE, "another node has this address");
	if (limit != NULL)
		return refuse_change(a, w, RESULT_LIMIT, limit);
	w->like.attempt = NODE_NEVER_JOINED;
	w->like.number = a->nodes->highest_number + 1;
	w->like.incarnation = (uint32_t)++a->changes->next.incarnation;
	a->changes->next.version++;
	node_rows_put(a, write, &w->like, false);
	return true;
}

static bool put_node_row(struct autoadmin *a, struct catalogue_write *write, const struct autoadmin_node *n,
                         enum node_wanted wanted, bool forced, bool retired)
{
	struct autoadmin_node like = *n;

	like.wanted = wanted;
	like.forced = forced;
	a->changes->next.version++;
	node_rows_put(a, write, &like, retired);
	return true;
}

static bool build_remove(struct autoadmin *a, struct node_change *w, struct catalogue_write *write,
                         const struct autoadmin_node *n)
{
	bool never = n->attempt == NODE_NEVER_JOINED;
	char *text;

	if (w->verb == ADMIN_node_remove_lost && node_is_up(n))
		return refuse_change(a, w, RESULT_IN_USE,
		                     "the node is up, so --lost does not apply: drain it, then remove it");
	if (w->verb == ADMIN_node_remove && !never && (!node_is_up(n) || !n->known))
		return refuse_change(
			a, w, RESULT_IN_USE,
			"the node is down, and may still have replicas; if its disk is permanently lost, use --lost");
	if (w->verb == ADMIN_node_remove && mover_count_replicas(a, n) > 0) {
		text = mem_fmt("it has %zu replicas: drain it first", mover_count_replicas(a, n));
		refuse_change(a, w, RESULT_IN_USE, text);
		free(text);
		return false;
	}
	return put_node_row(a, write, n, w->verb == ADMIN_node_remove_lost ? NODE_LOST : n->wanted, false, true);
}

/*
 * No node can take the replicas of n.  A node that is not up yet may do so in a moment; then the client should retry.
 * If n is down, only a node that has yet to send its first report is waited for.
 */
static bool refuse_drain(struct autoadmin *a, struct node_change *w, const struct autoadmin_node *n, bool outdated)
{
	for (size_t i = 0; i < a->nodes->n; i++) {
		const struct autoadmin_node *o = a->nodes->v[i];
		char *text;

		if (o == n || o->wanted != NODE_ACTIVE || (node_is_up(o) ? o->known : !node_is_up(n)))
			continue;
		text = mem_fmt("no other node of its zone can take its replicas, and node %s is not up", o->name);
		refuse_change(a, w, RESULT_NOT_READY, text);
		free(text);
		return false;
	}
	if (!node_is_up(n))
		return refuse_change(
			a, w, RESULT_UNAVAILABLE,
			"it is down, and no other node can take its replicas; if it will not come back, add "
			"a node and run `ddb node remove --lost` for this one");
	if (outdated)
		return refuse_change(a, w, RESULT_UNAVAILABLE, MOVER_OUTDATED);
	return refuse_change(
		a, w, RESULT_UNAVAILABLE,
		"no other node of its zone can take its replicas, and another zone would have two replicas of a "
		"partition: if `ddb status` shows a disk that hangs, repair it; otherwise add a node first");
}

static bool build_node_change(struct autoadmin *a, void *arg, struct catalogue_write *write)
{
	struct node_change *w = arg;
	struct autoadmin_node *n = nodes_by_name(a, bytes_str(w->like.name));
	bool outdated;

	if (w->verb == ADMIN_node_add)
		return build_add(a, w, write);
	if (n == NULL)
		return refuse_change(a, w, RESULT_NO_GROUP, "there is no node of this name");
	w->like.number = n->number;
	w->like.incarnation = n->incarnation;
	switch (w->verb) {
	case ADMIN_node_remove:
	case ADMIN_node_remove_lost:
		return build_remove(a, w, write, n);
	case ADMIN_node_drain:
	case ADMIN_node_drain_force:
		if (n->wanted != NODE_DRAINING && !mover_can_drain(a, n, &outdated))
			return refuse_drain(a, w, n, outdated);
		w->like.wanted = NODE_DRAINING;
		w->like.forced = n->forced || w->verb == ADMIN_node_drain_force;
		break;
	case MARK:
		if (n->wanted == NODE_DRAINING)
			return refuse_change(a, w, RESULT_OK, NULL); /* the operator has asked for that meanwhile */
		break;
	default:
		break;
	}
	if (n->wanted == w->like.wanted && n->forced == w->like.forced)
		return refuse_change(a, w, RESULT_OK, NULL); /* nothing changes */
	return put_node_row(a, write, n, w->like.wanted, w->like.forced, false);
}

static void on_node_changed(struct autoadmin *a, void *arg, enum result r)
{
	struct node_change *w = arg;
	struct autoadmin_node *n = nodes_by_name(a, bytes_str(w->like.name));
	bool removes = w->verb == ADMIN_node_remove || w->verb == ADMIN_node_remove_lost;
	const char *news = w->verb == ADMIN_node_add ? "added"
	                   : removes                 ? "removed"
	                                             : nodes_wanted_name(w->like.wanted);

	if (r == RESULT_OK && w->verb == ADMIN_node_add)
		n = nodes_add(a, &w->like);
	if (r != RESULT_OK || n == NULL || n->incarnation != w->like.incarnation) {
		refuse_change(a, w, r != RESULT_OK ? r : RESULT_UNKNOWN,
		              "the change could not be written to the catalogue; try again");
		return;
	}
	n->marking = false;
	n->wanted = w->like.wanted;
	n->forced = w->like.forced;
	if (w->verb == ADMIN_node_drain_force)
		news = "draining, without waiting for the archive";
	if (w->verb == ADMIN_node_remove_lost)
		nodes_note_lost(a, n->addr);
	if (removes)
		nodes_remove(a, n);
	log_info("node %s: %s", w->like.name, news);
	events_say(a, "node", w->like.name, "node %s: %s", w->like.name, news);
	push_nodes(a);
	a->rebalance->next_at = 0;
	answer_node(a, w, n);
	free_node_change(w);
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

static void queue_node_change(struct autoadmin *a, struct node_change *w)
{
	if (!changes_queue(a, &(struct change){ .build = build_node_change, .done = on_node_changed, .arg = w }))
		refuse_change(a, w, RESULT_OVERLOADED, "too many changes are queued; try again");
}

static void mark_node(struct autoadmin *a, struct autoadmin_node *n, enum node_wanted wanted)
{
	struct node_change *w;

	if (n->marking)
		return;
	n->marking = true;
	w = mem_new(sizeof *w);
	*w = (struct node_change){ .verb = MARK, .like = { .name = mem_str(n->name), .wanted = wanted } };
	queue_node_change(a, w);
}

static bool get_text(struct bytes item, const char *name, size_t most, char **out)
{
	struct value v;

	if (!item_get(item, bytes_str(name), &v) || v.tag != ITEM_S || v.body.n == 0 || v.body.n > most)
		return false;
	*out = mem_copy(v.body.p, v.body.n);
	return true;
}

void node_admin_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct node_change *w = mem_new(sizeof *w);

	*w = (struct node_change){
		.conn = conn,
		.rid = rid,
		.verb = admin_find(m->verb),
		.like = { .name = mem_copy(m->name.p, m->name.n) },
	};
	if (m->name.n == 0 || m->name.n > CLUSTER_NAME_MAX ||
	    (w->verb == ADMIN_node_add && (!get_text(m->body, "zone", CLUSTER_NAME_MAX, &w->like.zone) ||
	                                   !get_text(m->body, "addr", CLUSTER_ADDR_MAX, &w->like.addr))))
		refuse_change(a, w, RESULT_INVALID, "malformed");
	else
		queue_node_change(a, w);
}

/* --- nodes that are down for long --------------------------------------------------------------------------------- */

static bool zone_has_substitute(struct autoadmin *a, const struct autoadmin_node *n)
{
	for (size_t i = 0; i < a->nodes->n; i++)
		if (a->nodes->v[i] != n && node_can_take_replica(a->nodes->v[i]) &&
		    strcmp(a->nodes->v[i]->zone, n->zone) == 0)
			return true;
	return false;
}

void node_admin_tick(struct autoadmin *a)
{
	if (!lease_active(a) || !nodes_all_known(a))
		return;
	for (size_t i = 0; i < a->nodes->n; i++) {
		struct autoadmin_node *n = a->nodes->v[i];

		if (node_is_up(n))
			n->up_at = a->now;
		if (n->wanted == NODE_LOST && node_is_up(n))
			mark_node(a, n, NODE_ACTIVE);
		else if (a->options.replace_ms > 0 && n->wanted == NODE_ACTIVE &&
		         a->now > n->up_at + a->options.replace_ms && zone_has_substitute(a, n))
			mark_node(a, n, NODE_LOST);
	}
}
