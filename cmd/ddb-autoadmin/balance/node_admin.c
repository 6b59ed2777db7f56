#include "balance/node_admin.h"

#include <stdlib.h>
#include <string.h>

#include "balance/drain_check.h"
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
#include "home/node_name.h"
#include "nodes/nodes.h"

#define MARK ADMIN_UNKNOWN /* in place of a verb: autoadmin marks the node by itself */

static_assert(CLUSTER_HOST_NODES_MAX + 2 <= CATALOGUE_OPS_MAX, "one write has a host's nodes, the lease and counters");

struct node_change {
	uint64_t conn, rid; /* 0: nobody waits */
	enum admin_verb verb;
	struct autoadmin_node like; /* strings owned.  node-add: the new node; otherwise only its name counts */
	struct autoadmin_node *node[CLUSTER_HOST_NODES_MAX]; /* that the name stands for, when the write is built */
	uint32_t incarnation[CLUSTER_HOST_NODES_MAX];        /* by which they are found after the write */
	size_t n;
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
		                     "each node of this cluster belongs to a host; add a host with `ddb join`, or run "
		                     "`ddb config set nodes N` on one");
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

static bool is_removal(const struct node_change *w)
{
	return w->verb == ADMIN_node_remove || w->verb == ADMIN_node_remove_lost;
}

static void set_wanted(const struct node_change *w, struct autoadmin_node *n)
{
	bool drains = w->verb == ADMIN_node_drain || w->verb == ADMIN_node_drain_force;

	if (n->surplus && w->verb == ADMIN_node_activate)
		return;
	n->forced = drains && (n->forced || w->verb == ADMIN_node_drain_force);
	if (w->verb != ADMIN_node_remove)
		n->wanted = drains ? NODE_DRAINING : w->verb == ADMIN_node_remove_lost ? NODE_LOST : w->like.wanted;
}

static bool put_node_rows(struct autoadmin *a, struct node_change *w, struct catalogue_write *write)
{
	bool changes = is_removal(w);

	for (size_t i = 0; i < w->n; i++) {
		struct autoadmin_node like = *w->node[i];

		set_wanted(w, &like);
		changes |= like.wanted != w->node[i]->wanted || like.forced != w->node[i]->forced;
		if (changes)
			node_rows_put(a, write, &like, is_removal(w));
	}
	if (!changes)
		return refuse_change(a, w, RESULT_OK, NULL);
	a->changes->next.version++;
	return true;
}

static size_t count_siblings(const struct autoadmin *a, const struct autoadmin_node *n)
{
	size_t count = 0;

	for (size_t i = 0; i < a->nodes->n; i++)
		count += node_shares_host(a->nodes->v[i], n);
	return count;
}

/* To be freed; NULL: the nodes can be removed. */
static char *removal_obstacle(struct autoadmin *a, const struct node_change *w)
{
	size_t replicas = 0;

	if (a->options.cluster->hosts_n > 0 && w->n < count_siblings(a, w->node[0]))
		return mem_fmt("it is one of several nodes of host %.*s; remove the whole host, or lower its setting "
		               "nodes; a node that has lost its files rejoins when it starts with an empty directory",
		               BYTES_ARG(node_host(w->node[0])));
	for (size_t i = 0; i < w->n; i++) {
		const struct autoadmin_node *n = w->node[i];
		const char *the = w->n > 1 ? "its node " : "the node", *name = w->n > 1 ? n->name : "";

		if (w->verb == ADMIN_node_remove_lost && node_is_up(n))
			return mem_fmt("%s%s is up, so --lost does not apply: drain it, then remove it", the, name);
		if (w->verb == ADMIN_node_remove_lost)
			continue;
		if (node_has_joined(n) && (!node_is_up(n) || !n->known))
			return mem_fmt("%s%s is down, and may still have replicas; if its disk is permanently lost, "
			               "use --lost",
			               the, name);
		replicas += mover_count_replicas(a, n);
	}
	return replicas > 0 ? mem_fmt("it has %zu replicas: drain it first", replicas) : NULL;
}

static bool build_remove(struct autoadmin *a, struct node_change *w, struct catalogue_write *write)
{
	char *text = removal_obstacle(a, w);

	if (text == NULL)
		return put_node_rows(a, w, write);
	refuse_change(a, w, RESULT_IN_USE, text);
	free(text);
	return false;
}

static bool is_changed(const struct node_change *w, const struct autoadmin_node *n)
{
	for (size_t i = 0; i < w->n; i++)
		if (w->node[i] == n)
			return true;
	return false;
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

		if (is_changed(w, o) || o->wanted != NODE_ACTIVE || (node_is_up(o) ? o->known : !node_is_up(n)))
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
		return refuse_change(a, w, RESULT_UNAVAILABLE, DRAIN_CHECK_OUTDATED);
	if (w->n > 1)
		return refuse_change(a, w, RESULT_UNAVAILABLE,
		                     "no other host of its zone can take its replicas, and another zone would have two "
		                     "replicas of a partition: add a host with `ddb join` first");
	return refuse_change(
		a, w, RESULT_UNAVAILABLE,
		"no other node of its zone can take its replicas, and another zone would have two replicas of a "
		"partition: if `ddb status` shows a disk that hangs, repair it; otherwise add a node first");
}

/* The nodes count as draining meanwhile, so that none is the target of another. */
static const struct autoadmin_node *find_stuck(struct autoadmin *a, const struct node_change *w, bool *outdated)
{
	enum node_wanted was[CLUSTER_HOST_NODES_MAX];
	const struct autoadmin_node *stuck = NULL;

	for (size_t i = 0; i < w->n; i++) {
		was[i] = w->node[i]->wanted;
		w->node[i]->wanted = NODE_DRAINING;
	}
	for (size_t i = 0; stuck == NULL && i < w->n; i++)
		if (was[i] != NODE_DRAINING && !drain_check_is_possible(a, w->node[i], outdated))
			stuck = w->node[i];
	for (size_t i = 0; i < w->n; i++)
		w->node[i]->wanted = was[i];
	return stuck;
}

static void find_changed(struct autoadmin *a, struct node_change *w)
{
	const struct bytes name = bytes_str(w->like.name);
	const struct autoadmin_node *named = nodes_by_name(a, name);

	for (size_t i = 0; i < a->nodes->n && w->n < ARRAY_LEN(w->node); i++) {
		struct autoadmin_node *n = a->nodes->v[i];

		if (w->verb == MARK ? n == named : node_name_covers(name, named != NULL, n->name, n->addr)) {
			w->incarnation[w->n] = n->incarnation;
			w->node[w->n++] = n;
		}
	}
}

static bool build_node_change(struct autoadmin *a, void *arg, struct catalogue_write *write)
{
	struct node_change *w = arg;
	const struct autoadmin_node *stuck;
	bool outdated;

	if (w->verb == ADMIN_node_add)
		return build_add(a, w, write);
	find_changed(a, w);
	if (w->n == 0)
		return refuse_change(a, w, RESULT_NO_GROUP, "there is no node of this name");
	if (is_removal(w))
		return build_remove(a, w, write);
	if (w->verb == ADMIN_node_activate && w->n == 1 && w->node[0]->surplus)
		return refuse_change(a, w, RESULT_IN_USE,
		                     "it is draining because the setting `nodes` was lowered; raise that on its host");
	if (w->verb == MARK && w->node[0]->wanted == NODE_DRAINING)
		return refuse_change(a, w, RESULT_OK, NULL); /* the operator has asked for that meanwhile */
	if ((w->verb == ADMIN_node_drain || w->verb == ADMIN_node_drain_force) &&
	    (stuck = find_stuck(a, w, &outdated)) != NULL)
		return refuse_drain(a, w, stuck, outdated);
	return put_node_rows(a, w, write);
}

static void apply_to_node(struct autoadmin *a, const struct node_change *w, struct autoadmin_node *n)
{
	const char *news;

	n->marking = false;
	set_wanted(w, n);
	news = w->verb == ADMIN_node_add           ? "added"
	       : is_removal(w)                     ? "removed"
	       : w->verb == ADMIN_node_drain_force ? "draining, without waiting for the archive"
	                                           : nodes_wanted_name(n->wanted);
	log_info("node %s: %s", n->name, news);
	events_say(a, "node", n->name, "node %s: %s", n->name, news);
	if (w->verb == ADMIN_node_remove_lost)
		nodes_note_lost(a, n->addr);
	if (is_removal(w))
		nodes_remove(a, n);
}

static void on_node_changed(struct autoadmin *a, void *arg, enum result r)
{
	struct node_change *w = arg;

	if (r == RESULT_OK && w->verb == ADMIN_node_add) {
		nodes_add(a, &w->like);
		w->incarnation[w->n++] = w->like.incarnation;
	}
	for (size_t i = 0; r == RESULT_OK && i < w->n; i++)
		if ((w->node[i] = nodes_find(a, w->incarnation[i])) == NULL)
			r = RESULT_UNKNOWN;
	if (r != RESULT_OK) {
		refuse_change(a, w, r, "the change could not be written to the catalogue; try again");
		return;
	}
	for (size_t i = 0; i < w->n; i++)
		apply_to_node(a, w, w->node[i]);
	push_nodes(a);
	a->rebalance->next_at = 0;
	answer_node(a, w, w->node[0]);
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
