/* Connections to the nodes, their reports about groups, and new incarnations of nodes. */
#include <stdlib.h>
#include <string.h>

#include "autoadmin.h"
#include "base/log.h"
#include "base/mem.h"

#define ARRIVE_MS_MAX 5000 /* nodes that are up have connected by then */
#define POLL_MS 1000
#define POLL_FAST_MS 100 /* while an index is CREATING or DELETING, or a new table is late */
#define POLL_DEADLINE_MS 2000
/* A status of thousands of groups is asked for after so many times what it took: while something changes, and else. */
#define POLL_REST_FAST 10
#define POLL_REST 1000

struct aa_node *nodes_find(struct aa *a, uint32_t incarnation)
{
	struct aa_node *n;

	HASH_FIND(hh, a->by_incarnation, &incarnation, sizeof incarnation, n);
	return n;
}

static bool node_is_connected(const struct aa_node *n)
{
	return peer_is_up(n->peer) && peer_incarnation(n->peer) == n->incarnation;
}

bool node_is_up(const struct aa_node *n)
{
	return node_is_connected(n) && !n->silent;
}

static bool zone_has_node_up(const struct aa *a, const char *zone)
{
	for (size_t i = 0; i < a->nnodes; i++)
		if (node_is_up(a->node[i]) && strcmp(a->node[i]->zone, zone) == 0)
			return true;
	return false;
}

bool nodes_arriving(const struct aa *a)
{
	if (a->now >= a->loaded_at + ARRIVE_MS_MAX)
		return false;
	for (size_t i = 0; i < a->nnodes; i++)
		if (a->node[i]->attempt != AA_ATTEMPT_NONE && !zone_has_node_up(a, a->node[i]->zone))
			return true;
	return false;
}

static void on_connection_changed(void *arg, bool up)
{
	struct aa_node *n = arg;

	n->known = n->silent = n->sick = n->slow = n->full = n->version_asked = false;
	n->listed = 0;
	n->told_level = n->noted_level = 0;
	n->polled_at = n->clean_at = n->took_ms = 0;
	if (!up)
		log_info("node %s is down", n->name);
}

void nodes_dial(struct aa *a, struct aa_node *n)
{
	n->peer = peer_dial(a, CORE_NODE, &n->addr, 1, on_connection_changed, n);
}

/* --- status ------------------------------------------------------------------------------------------------------- */

/* A process that is stopped, or whose disk hangs, keeps its connections.  Its last report may be outdated. */
static void note_responsive(struct aa_node *n, bool answered)
{
	if (n->silent == !answered)
		return;
	n->silent = !answered;
	if (n->silent)
		n->known = false;
	log_info("node %s %s", n->name, answered ? "answers again" : "does not answer");
}

/*
 * At every report, or with thousands of tables, when that takes longer than to read one, once for all that have come
 * since the last time.
 */
static void settle(struct aa *a)
{
	uint64_t began;

	if (!a->unsettled || a->now < a->settle_at)
		return;
	began = aa_cpu_ms(a);
	a->unsettled = false;
	reconcile_all(a);
	a->settle_took = aa_cpu_ms(a) - began;
	a->settle_at = a->now + aa_rest_ms(a->settle_took, POLL_REST_FAST);
}

static void on_node_state(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct aa_node *n = arg;
	struct msg_node_state m;
	uint64_t began = aa_cpu_ms(n->a);

	n->polling = false;
	n->polled_at = n->answered_at = n->a->now;
	if (node_is_connected(n))
		note_responsive(n, outcome == CORE_ANSWERED);
	if (outcome != CORE_ANSWERED || type != MSG_node_state || !msg_get_node_state(body, &m, MSG_VERSION) ||
	    m.incarnation != n->incarnation)
		return;
	n->sick = m.result == RESULT_UNAVAILABLE;
	n->slow = m.result == RESULT_OVERLOADED;
	n->full = m.result == RESULT_DISK_FULL;
	n->log_bytes = m.log_bytes;
	replicas_reported(n, m.groups);
	n->known = true;
	if (n->asked_clean)
		n->clean_at = n->asked_at;
	n->took_ms = aa_cpu_ms(n->a) - began + n->a->settle_took;
	n->a->unsettled = true;
	settle(n->a);
}

static void request_status(struct aa_node *n)
{
	if (!PEER_CALL(n->peer, node_status, &(struct msg_node_status){ n->a->epoch }, POLL_DEADLINE_MS, on_node_state,
	               n))
		return;
	n->polling = true;
	n->asked_at = n->a->now;
	n->asked_clean = n->commands == 0;
}

static void on_list_taken(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct aa_node *n = arg;
	struct msg_done m;

	/* One that was not told is told again when it answers a status. */
	if (outcome != CORE_ANSWERED || type != MSG_done || !msg_get_done(body, &m, MSG_VERSION))
		n->listed = 0;
}

/* Nodes must know each other. */
static void send_node_list(struct aa *a, struct aa_node *n)
{
	if (push_send_nodes(a, n->peer, POLL_DEADLINE_MS, on_list_taken, n))
		n->listed = a->listed;
}

void node_poll_tick(struct aa *a)
{
	/*
	 * The nodes' answers tell when a new table's groups are up.  If no table has come up for a while, an answer may
	 * be lost.
	 */
	bool late = a->creating > 0 && a->now >= a->created_at + POLL_FAST_MS;
	bool fast = late || a->moving || a->moves > 0 || a->logs_changing > 0;
	uint64_t every = fast ? POLL_FAST_MS : POLL_MS;

	settle(a);
	for (size_t i = 0; i < a->nnodes; i++) {
		struct aa_node *n = a->node[i];

		if (n->listed != a->listed && lease_active(a) && n->known && node_is_connected(n))
			send_node_list(a, n);
		if (lease_active(a) && n->known && node_is_connected(n))
			level_tell(a, n);
		if (n->known && node_is_connected(n))
			node_clocks_ask(n);
		if (a->now <
		    n->answered_at + aa_rest_ms(n->took_ms, fast || n->polled_at == 0 ? POLL_REST_FAST : POLL_REST))
			continue;
		if (node_is_connected(n) && !n->polling &&
		    (!n->known || a->now >= n->polled_at + (n->sick ? POLL_FAST_MS : every)))
			request_status(n);
	}
}

/* --- joining ------------------------------------------------------------------------------------------------------ */

struct joining {
	uint64_t conn, rid;
	struct aa_node like; /* strings owned */
};

static void answer_join(struct aa *a, uint64_t conn, uint64_t rid, enum result r, const char *text,
                        uint32_t incarnation)
{
	struct buf b = { 0 };

	msg_put_joined(&b, &(struct msg_joined){ (uint16_t)r, bytes_str(text), incarnation }, MSG_VERSION);
	if (!a->stopping)
		a->env.reply(a->env.ctx, conn, rid, MSG_joined, buf_view(&b));
	buf_fini(&b);
}

static void free_joining(struct joining *j)
{
	free(j->like.name);
	free(j->like.zone);
	free(j->like.addr);
	free(j);
}

static struct aa_node *by_number(struct aa *a, uint32_t number)
{
	for (size_t i = 0; i < a->nnodes; i++)
		if (a->node[i]->number == number)
			return a->node[i];
	return NULL;
}

static bool build_join(struct aa *a, void *arg, struct catalogue_write *w)
{
	struct joining *j = arg;
	struct aa_node *old = by_number(a, j->like.number);

	if (old != NULL && old->attempt == j->like.attempt) { /* it asked twice */
		answer_join(a, j->conn, j->rid, RESULT_OK, "", old->incarnation);
		free_joining(j);
		return false;
	}
	if (old == NULL && j->like.number <= a->numbers) {
		answer_join(a, j->conn, j->rid, RESULT_INVALID, "this node was removed from the cluster", 0);
		free_joining(j);
		return false;
	}
	if ((old == NULL && a->nnodes == AA_NODES_MAX) || a->next.incarnation >= AA_INCARNATION_MAX) {
		answer_join(a, j->conn, j->rid, RESULT_LIMIT, "the cluster takes no more nodes", 0);
		free_joining(j);
		return false;
	}
	j->like.wanted = old != NULL && old->wanted == NODE_DRAINING ? NODE_DRAINING : NODE_ACTIVE;
	j->like.incarnation = (uint32_t)++a->next.incarnation;
	a->next.version++;
	if (old != NULL)
		node_rows_put(a, w, old, true);
	node_rows_put(a, w, &j->like, false);
	return true;
}

static void on_joined(struct aa *a, void *arg, enum result r)
{
	struct joining *j = arg;

	if (r == RESULT_OK) {
		nodes_add(a, &j->like);
		push_nodes(a);
		log_info("node %s lives on as incarnation %u", j->like.name, j->like.incarnation);
		events_say(a, "node", j->like.name, "node %s came with an empty disk, and lives on as incarnation %u",
		           j->like.name, j->like.incarnation);
	}
	answer_join(a, j->conn, j->rid, r, "the catalogue did not take it", r == RESULT_OK ? j->like.incarnation : 0);
	free_joining(j);
}

void node_join_request(struct aa *a, uint64_t conn, uint32_t number, uint64_t rid, struct bytes body)
{
	struct msg_join m;
	struct joining *j;
	struct aa_node *old;

	if (!msg_get_join(body, &m, MSG_VERSION) || m.number == 0 || m.attempt == 0 || m.name.n == 0 ||
	    m.name.n > CLUSTER_NAME_MAX || m.zone.n == 0 || m.zone.n > CLUSTER_NAME_MAX || m.addr.n == 0 ||
	    m.addr.n > CLUSTER_ADDR_MAX) {
		answer_join(a, conn, rid, RESULT_INVALID, "malformed", 0);
		return;
	}
	if (number != 0 && number != m.number) {
		answer_join(a, conn, rid, RESULT_INVALID, "the certificate is another node's", 0);
		return;
	}
	if (!lease_active(a)) {
		answer_join(a, conn, rid, RESULT_NOT_READY, "no autoadmin is active yet", 0);
		return;
	}
	old = by_number(a, m.number);
	if (old != NULL && node_is_connected(old) && old->attempt != m.attempt) {
		answer_join(a, conn, rid, RESULT_IN_USE, "that node is up", 0);
		return;
	}
	j = mem_new(sizeof *j);
	*j = (struct joining){ conn,
		               rid,
		               { .number = m.number,
		                 .attempt = m.attempt,
		                 .name = mem_copy(m.name.p, m.name.n),
		                 .zone = mem_copy(m.zone.p, m.zone.n),
		                 .addr = mem_copy(m.addr.p, m.addr.n) } };
	if (!changes_queue(a, &(struct change){ .build = build_join, .done = on_joined, .arg = j })) {
		answer_join(a, conn, rid, RESULT_OVERLOADED, "too many changes wait", 0);
		free_joining(j);
	}
}

static void free_node(struct aa_node *n)
{
	replicas_forget(n);
	free(n->name);
	free(n->zone);
	free(n->addr);
	free(n);
}

void nodes_fini(struct aa *a)
{
	HASH_CLEAR(hh, a->by_incarnation);
	for (size_t i = 0; i < a->nnodes; i++)
		free_node(a->node[i]);
	for (size_t i = 0; i < a->ngone; i++)
		free_node(a->gone[i]);
	free(a->gone);
}
