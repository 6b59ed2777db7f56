#include "control/node_poll.h"

#include <sys/param.h>

#include "base/log.h"
#include "catalogue/lease.h"
#include "catalogue/state.h"
#include "control/level.h"
#include "control/node_clocks.h"
#include "control/node_pressure.h"
#include "control/push.h"
#include "nodes/nodes.h"
#include "nodes/replicas.h"
#include "proto/format_level.h"

#define POLL_MS 1000
#define POLL_FAST_MS 100 /* while an index is CREATING or DELETING, or a new table is late */
#define POLL_DEADLINE_MS 2000
/* The pause after a status, in multiples of the CPU time that it took: while something changes, and otherwise. */
#define POLL_REST_FAST 10
#define POLL_REST 1000
#define POLL_REST_TRIPS 10 /* the same in round trips, between those two: a node that answers late is short of CPU */
/* A replica of at least this size, with items of at least this average size, needs blob files (ddb-store(5)). */
#define LARGE_REPLICA_BYTES (8u << 20)
#define LARGE_ITEM_BYTES (16u << 10)
/* A node with so many bytes of items needs runs in format 2.  That is before its first memtable is full. */
#define LARGE_STORE_BYTES (16u << 20)

/* A process that is stopped, or whose disk hangs, keeps its connections.  Its last report may be outdated. */
static void note_responsive(struct autoadmin_node *n, bool answered)
{
	if (n->silent == !answered)
		return;
	n->silent = !answered;
	if (n->silent)
		n->known = false;
	log_info("node %s %s", n->name, answered ? "is responding again" : "is not responding");
}

static void note_own_pause(struct autoadmin *a)
{
	if (a->now >= a->nodes->ticked_at + POLL_DEADLINE_MS / 2)
		a->nodes->resumed_at = a->now;
	a->nodes->ticked_at = a->now;
}

/* The answer may have waited in our socket.  The next timeout counts, or a slow autoadmin would never notice a hang. */
static bool is_excused(struct autoadmin_node *n, enum core_outcome outcome)
{
	note_own_pause(n->a);
	n->poll.excused = outcome != CORE_ANSWERED && !n->poll.excused && n->a->nodes->resumed_at > n->poll.asked_at;
	return n->poll.excused;
}

/* A node that is down may have been rolled back, and could not start again. */
static bool may_add_redundancy(const struct autoadmin *a)
{
	for (size_t i = 0; i < a->nodes->n; i++)
		if (!node_is_up(a->nodes->v[i]))
			return false;
	return level_reach(a) >= FORMAT_LEVEL_REDUNDANCY;
}

/* The format level that the node's store would profit from. */
static unsigned level_for_store(const struct autoadmin_node *n)
{
	const struct replica_report *s;
	bool large_items = false;
	uint64_t bytes = 0;

	LIST_FOREACH(s, &n->reports, of_node) {
		bytes += s->bytes;
		large_items |= s->bytes >= LARGE_REPLICA_BYTES && s->bytes / LARGE_ITEM_BYTES >= s->rows;
	}
	if ((bytes >= LARGE_STORE_BYTES || n->a->level->current >= FORMAT_LEVEL_SST) && may_add_redundancy(n->a))
		return FORMAT_LEVEL_REDUNDANCY;
	if (bytes >= LARGE_STORE_BYTES && level_reach(n->a) >= FORMAT_LEVEL_SST)
		return FORMAT_LEVEL_SST;
	return large_items ? FORMAT_LEVEL_LARGE_ROWS : FORMAT_LEVEL_FIRST;
}

static void note_standing(struct autoadmin_node *n, const struct msg_node_state *m)
{
	if (m->standing > MSG_STANDING_DIVERGED)
		return;
	if (m->standing != n->standing.is || !n->known)
		n->standing.since = n->a->now;
	n->standing.noted &= m->standing == n->standing.is;
	n->standing.is = m->standing;
	n->standing.witness = m->witness;
	n->standing.diverged = m->diverged;
}

static void on_node_state(void *arg, enum core_outcome outcome, unsigned type, struct bytes body);

static void request_next_page(struct autoadmin_node *n, const struct msg_node_state *last)
{
	const struct msg_node_status m = { .epoch = n->poll.asked_epoch,
		                           .limit = n->a->options.page,
		                           .group = last->next_group,
		                           .serial = last->next_serial };

	n->poll.continued = true;
	n->poll.asking = PEER_CALL(n->peer, node_status, &m, POLL_DEADLINE_MS, on_node_state, n);
}

static void on_node_state(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct autoadmin_node *n = arg;
	struct msg_node_state m;
	uint64_t began = autoadmin_cpu_ms(n->a);

	n->poll.asking = false;
	n->poll.done_at = n->poll.answered_at = n->a->now;
	if (!is_excused(n, outcome) && node_is_connected(n))
		note_responsive(n, outcome == CORE_ANSWERED);
	if (outcome != CORE_ANSWERED || type != MSG_node_state || !msg_get_node_state(body, &m, MSG_VERSION) ||
	    m.incarnation != n->incarnation)
		return;
	n->sick = m.result == RESULT_UNAVAILABLE;
	n->slow = m.result == RESULT_OVERLOADED;
	n->full = m.result == RESULT_DISK_FULL;
	n->log_bytes = m.log_bytes;
	n->stream_cut = m.stream_cut;
	n->damaged_files = m.damaged_files;
	n->repairing = m.repairing;
	n->repair_bytes = m.repair_bytes;
	note_standing(n, &m);
	if (m.next_group != 0) {
		replicas_reported_part(n, m.groups);
		n->poll.took_ms += autoadmin_cpu_ms(n->a) - began;
		request_next_page(n, &m);
		return;
	}
	replicas_reported(n, m.groups);
	if (n->a->level->current < FORMAT_LEVEL_REDUNDANCY && lease_active(n->a))
		level_may(n->a, level_for_store(n));
	n->known = true;
	n->poll.status_at = n->poll.asked_at;
	if (n->poll.asked_clean)
		n->poll.clean_at = n->poll.asked_at;
	n->poll.took_ms += autoadmin_cpu_ms(n->a) - began + n->a->nodes->reconcile_ms;
	n->a->nodes->reported = true;
}

static void request_status(struct autoadmin_node *n)
{
	struct buf needs = { 0 };

	if (lease_active(n->a))
		replicas_put_needs(n, &needs);
	msg_put_node_status(peer_scratch(n->peer),
	                    &(struct msg_node_status){ .epoch = n->a->lease->epoch,
	                                               .needs = buf_view(&needs),
	                                               .limit = n->a->options.page },
	                    MSG_VERSION);
	buf_fini(&needs);
	if (!peer_call_scratch(n->peer, MSG_node_status, POLL_DEADLINE_MS, on_node_state, n))
		return;
	n->poll.asking = true;
	n->poll.continued = false;
	n->poll.took_ms = 0;
	n->poll.asked_at = n->a->now;
	n->poll.asked_epoch = n->a->lease->epoch;
	n->poll.asked_clean = n->commands == 0;
}

static void on_list_taken(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct autoadmin_node *n = arg;
	struct msg_done m;

	/* The list is sent again at the next tick. */
	if (outcome != CORE_ANSWERED || type != MSG_done || !msg_get_done(body, &m, MSG_VERSION))
		n->poll.list_version = 0;
}

/* Nodes must know each other. */
static void send_node_list(struct autoadmin *a, struct autoadmin_node *n)
{
	if (push_send_nodes(a, n->peer, POLL_DEADLINE_MS, on_list_taken, n))
		n->poll.list_version = a->nodes->list_version;
}

static uint64_t status_rest_ms(const struct autoadmin_node *n, bool fast)
{
	uint64_t least = autoadmin_rest_ms(n->poll.took_ms, POLL_REST_FAST),
		 most = autoadmin_rest_ms(n->poll.took_ms, POLL_REST);

	if (!n->known || (!fast && n->poll.done_at == 0))
		return least;
	return fast ? MIN(most, MAX(least, POLL_REST_TRIPS * (n->poll.answered_at - n->poll.asked_at))) : most;
}

static bool is_status_due(const struct autoadmin_node *n, bool fast)
{
	if (n->poll.asking || n->a->now < n->poll.answered_at + status_rest_ms(n, fast))
		return false;
	return !n->known || n->a->now >= n->poll.done_at + (fast || n->sick ? POLL_FAST_MS : POLL_MS);
}

void node_poll_tick(struct autoadmin *a, bool busy)
{
	/* Answers to commands tell when a new table is up.  If none has come up for a while, an answer may be lost. */
	bool late = a->state->creating > 0 && a->now >= a->state->created_at + POLL_FAST_MS;

	note_own_pause(a);
	for (size_t i = 0; i < a->nodes->n; i++) {
		struct autoadmin_node *n = a->nodes->v[i];

		if (!node_is_connected(n))
			continue;
		if (n->known && lease_active(a)) {
			if (n->poll.list_version != a->nodes->list_version)
				send_node_list(a, n);
			level_tell(a, n);
			node_pressure_ask(n);
		}
		if (n->known)
			node_clocks_ask(n);
		if (is_status_due(n, late || busy))
			request_status(n);
	}
}

void node_poll_soon(struct autoadmin *a)
{
	for (size_t i = 0; i < a->nodes->n; i++)
		a->nodes->v[i]->poll.done_at = 0;
}
