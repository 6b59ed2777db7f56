/*
 * What is wanted of nodes: `ddb node` adds, drains and removes them.  The catalogue has it in the row of the node's
 * incarnation, and rebalance.c brings the replicas where they should be.
 */
#include <stdlib.h>
#include <string.h>

#include "autoadmin.h"
#include "base/log.h"
#include "base/mem.h"

static const struct {
	const char *verb;
	enum verb { ADD, DRAIN, ACTIVATE, REMOVE, REMOVE_LOST, MARK } number;
} verbs[] = { { "node-add", ADD },
	      { "node-drain", DRAIN },
	      { "node-activate", ACTIVATE },
	      { "node-remove", REMOVE },
	      { "node-remove-lost", REMOVE_LOST } };

struct wanting {
	uint64_t conn, rid; /* 0: nobody waits */
	enum verb verb;
	struct aa_node like; /* strings owned; ADD: the new node.  Otherwise number and name say which */
};

const char *nodes_wanted_name(enum node_wanted wanted)
{
	static const char *const names[] = { "active", "draining", "lost" };

	return names[wanted];
}

static struct aa_node *by_name(struct aa *a, const char *name)
{
	for (size_t i = 0; i < a->nnodes; i++)
		if (strcmp(a->node[i]->name, name) == 0)
			return a->node[i];
	return NULL;
}

static void free_node_change(struct wanting *w)
{
	free(w->like.name);
	free(w->like.zone);
	free(w->like.addr);
	free(w);
}

/* Returns false, for build functions. */
static bool refuse_node_change(struct aa *a, struct wanting *w, enum result r, const char *text)
{
	struct aa_node *n = w->verb == MARK ? by_name(a, w->like.name) : NULL;

	if (n != NULL)
		n->changing = false;
	if (w->conn != 0)
		reply_admin(a, w->conn, w->rid, r, text, BYTES_NONE, false);
	free_node_change(w);
	return false;
}

/* The answer to `node-add` is the node as the cluster file is to have it. */
static void answer_node(struct aa *a, struct wanting *w, const struct aa_node *n)
{
	struct buf b = { 0 };

	msg_put_node(&b,
	             &(struct msg_node){ n->incarnation, n->number, bytes_str(n->name), bytes_str(n->zone),
	                                 bytes_str(n->addr), 0 },
	             MSG_VERSION);
	if (w->conn != 0)
		reply_admin(a, w->conn, w->rid, RESULT_OK, NULL, buf_view(&b), false);
	buf_fini(&b);
}

/* --- building the change ------------------------------------------------------------------------------------------ */

static bool build_add(struct aa *a, struct wanting *w, struct catalogue_write *write)
{
	struct aa_node *old = by_name(a, w->like.name);

	/* Whoever asked may have died before the node was in the cluster file. */
	if (old != NULL && old->attempt == AA_ATTEMPT_NONE && strcmp(old->zone, w->like.zone) == 0 &&
	    strcmp(old->addr, w->like.addr) == 0) {
		answer_node(a, w, old);
		free_node_change(w);
		return false;
	}
	if (old != NULL)
		return refuse_node_change(a, w, RESULT_IN_USE, "there is a node of this name");
	for (size_t i = 0; i < a->nnodes; i++)
		if (strcmp(a->node[i]->addr, w->like.addr) == 0)
			return refuse_node_change(a, w, RESULT_IN_USE, "another node has this address");
	if (a->nnodes == AA_NODES_MAX || a->next.incarnation >= AA_INCARNATION_MAX)
		return refuse_node_change(a, w, RESULT_LIMIT, "the cluster takes no more nodes");
	w->like.attempt = AA_ATTEMPT_NONE;
	w->like.number = a->numbers + 1;
	w->like.incarnation = (uint32_t)++a->next.incarnation;
	a->next.version++;
	node_rows_put(a, write, &w->like, false);
	return true;
}

static bool put_node_row(struct aa *a, struct catalogue_write *write, const struct aa_node *n, enum node_wanted wanted,
                         bool retired)
{
	struct aa_node like = *n;

	like.wanted = wanted;
	a->next.version++;
	node_rows_put(a, write, &like, retired);
	return true;
}

static bool build_remove(struct aa *a, struct wanting *w, struct catalogue_write *write, const struct aa_node *n)
{
	bool never = n->attempt == AA_ATTEMPT_NONE;
	char *text;

	if (w->verb == REMOVE_LOST && node_is_up(n))
		return refuse_node_change(a, w, RESULT_IN_USE, "it is up: drain it");
	if (w->verb == REMOVE && !never && (!node_is_up(n) || !n->known))
		return refuse_node_change(
			a, w, RESULT_IN_USE,
			"it is down, and nobody knows whether it is empty; if its disk is gone for good, say --lost");
	if (w->verb == REMOVE && rebalance_count_replicas(a, n) > 0) {
		text = mem_fmt("it has %zu replicas: drain it first", rebalance_count_replicas(a, n));
		refuse_node_change(a, w, RESULT_IN_USE, text);
		free(text);
		return false;
	}
	return put_node_row(a, write, n, n->wanted, true);
}

/*
 * Its replicas have no place to go.  One that has just been added may have room in a moment, so whoever asks does well
 * to ask again.
 */
static bool refuse_drain(struct aa *a, struct wanting *w, const struct aa_node *n)
{
	for (size_t i = 0; i < a->nnodes; i++) {
		const struct aa_node *o = a->node[i];
		char *text;

		if (o == n || o->wanted != NODE_ACTIVE || (node_is_up(o) && o->known))
			continue;
		text = mem_fmt("no other node of its zone has room, and node %s is not up", o->name);
		refuse_node_change(a, w, RESULT_NOT_READY, text);
		free(text);
		return false;
	}
	return refuse_node_change(
		a, w, RESULT_UNAVAILABLE,
		"no other node of its zone has room, and another zone would have two replicas of a partition: "
		"add a node first");
}

static bool build_node_change(struct aa *a, void *arg, struct catalogue_write *write)
{
	struct wanting *w = arg;
	struct aa_node *n = by_name(a, w->like.name);

	if (w->verb == ADD)
		return build_add(a, w, write);
	if (n == NULL)
		return refuse_node_change(a, w, RESULT_NO_GROUP, "there is no node of this name");
	w->like.number = n->number;
	w->like.incarnation = n->incarnation;
	switch (w->verb) {
	case REMOVE:
	case REMOVE_LOST:
		return build_remove(a, w, write, n);
	case DRAIN:
		if (n->wanted != NODE_DRAINING && !rebalance_can_drain(a, n))
			return refuse_drain(a, w, n);
		w->like.wanted = NODE_DRAINING;
		break;
	default:
		break;
	}
	if (n->wanted == w->like.wanted)
		return refuse_node_change(a, w, RESULT_OK, NULL); /* it is so already */
	return put_node_row(a, write, n, w->like.wanted, false);
}

static void on_node_changed(struct aa *a, void *arg, enum result r)
{
	struct wanting *w = arg;
	struct aa_node *n = by_name(a, w->like.name);

	if (r == RESULT_OK && w->verb == ADD)
		n = nodes_add(a, &w->like);
	if (r != RESULT_OK || n == NULL || n->incarnation != w->like.incarnation) {
		refuse_node_change(a, w, r != RESULT_OK ? r : RESULT_UNKNOWN, "the catalogue did not take it");
		return;
	}
	n->changing = false;
	n->wanted = w->like.wanted;
	if (w->verb == REMOVE || w->verb == REMOVE_LOST)
		nodes_remove(a, n);
	log_info("node %s: %s", w->like.name,
	         w->verb == ADD                                ? "added"
	         : w->verb == REMOVE || w->verb == REMOVE_LOST ? "removed"
	                                                       : nodes_wanted_name(w->like.wanted));
	events_say(a, "node", w->like.name, "node %s: %s", w->like.name,
	           w->verb == ADD                                ? "added"
	           : w->verb == REMOVE || w->verb == REMOVE_LOST ? "removed"
	                                                         : nodes_wanted_name(w->like.wanted));
	push_nodes(a);
	a->moves_at = 0;
	answer_node(a, w, n);
	free_node_change(w);
}

/* --- asking ------------------------------------------------------------------------------------------------------- */

static void queue_node_change(struct aa *a, struct wanting *w)
{
	if (!changes_queue(a, &(struct change){ .build = build_node_change, .done = on_node_changed, .arg = w }))
		refuse_node_change(a, w, RESULT_OVERLOADED, "too many changes wait");
}

void wanted_set(struct aa *a, struct aa_node *n, enum node_wanted wanted)
{
	struct wanting *w;

	if (n->changing)
		return;
	n->changing = true;
	w = mem_new(sizeof *w);
	*w = (struct wanting){ .verb = MARK, .like = { .name = mem_str(n->name), .wanted = wanted } };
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

/* The body of `node-add` is an item: zone S, addr S. */
void node_admin_request(struct aa *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct wanting *w = mem_new(sizeof *w);
	size_t i = 0;

	*w = (struct wanting){ .conn = conn, .rid = rid, .like = { .name = mem_copy(m->name.p, m->name.n) } };
	while (i < ARRAY_LEN(verbs) && !bytes_is(m->verb, verbs[i].verb))
		i++;
	if (i == ARRAY_LEN(verbs)) {
		refuse_node_change(a, w, RESULT_NOT_SUPPORTED, "unknown verb");
		return;
	}
	w->verb = verbs[i].number;
	if (m->name.n == 0 || m->name.n > CLUSTER_NAME_MAX ||
	    (w->verb == ADD && (!item_check(m->body) || !get_text(m->body, "zone", CLUSTER_NAME_MAX, &w->like.zone) ||
	                        !get_text(m->body, "addr", CLUSTER_ADDR_MAX, &w->like.addr))))
		refuse_node_change(a, w, RESULT_INVALID, "malformed");
	else
		queue_node_change(a, w);
}
