#include "conns.h"

#include <stdlib.h>
#include <sys/queue.h>

#include "base/clock.h"
#include "base/fault.h"
#include "base/mem.h"
#include "proto/route_list.h"

#define POLL_MS 2 /* of calls that wait for their connection */
#define SWEEP_MS 10000

struct conn {
	LIST_ENTRY(conn) link;
	struct net_peer *peer; /* NULL: the address is wrong, or its name is unknown */
	struct bytes addr;     /* of a node; owned */
	uint32_t incarnation;  /* of a node; otherwise 0 */
	uint64_t down_ms;      /* when a call first found it down; 0: the last call found it up */
	uint64_t used_ms;
	size_t calls;
};

struct call {
	TAILQ_ENTRY(call) link; /* while it waits */
	struct conns *c;
	struct conn *conn;
	uint64_t id, deadline_ms;
	unsigned type;
	struct bytes body; /* an owned copy, if it has had to wait */
};

struct conns {
	const struct daemon *d;
	struct outcome_sink sink;
	struct conn autoadmin, memds, archive;
	LIST_HEAD(, conn) nodes;
	size_t nodes_n;
	TAILQ_HEAD(, call) waiting;
	uint64_t sweep_ms;
};

/* --- connections -------------------------------------------------------------------------------------------------- */

static struct conn *node_of(struct conns *c, struct bytes addr, uint32_t incarnation, uint64_t now_ms)
{
	struct conn *n;
	char *absolute;

	LIST_FOREACH(n, &c->nodes, link)
		if (n->incarnation == incarnation && bytes_eq(n->addr, addr))
			return n;
	n = mem_new(sizeof *n);
	*n = (struct conn){ .addr = bytes_copy(addr), .incarnation = incarnation, .used_ms = now_ms };
	absolute = daemon_addr(c->d, (const char *)n->addr.p);
	n->peer = net_dial(c->d->net, absolute, NULL, NULL);
	net_watch(n->peer);
	net_expect(n->peer, NET_NODE);
	free(absolute);
	LIST_INSERT_HEAD(&c->nodes, n, link);
	c->nodes_n++;
	return n;
}

/* Only the removal of a replica needs it. */
static struct conn *archive_of(struct conns *c)
{
	if (c->archive.peer == NULL) {
		char *absolute = daemon_addr(c->d, CLUSTER_ARCHIVE);

		c->archive.peer = net_dial(c->d->net, absolute, NULL, NULL);
		free(absolute);
	}
	return &c->archive;
}

static void free_node(struct conns *c, struct conn *n)
{
	LIST_REMOVE(n, link);
	c->nodes_n--;
	free((void *)n->addr.p);
	free(n);
}

/* An address that could not be dialled is dropped, too, so that the next call resolves its name again. */
static void sweep(struct conns *c, uint64_t now_ms)
{
	for (struct conn *n = LIST_FIRST(&c->nodes), *next; n != NULL; n = next) {
		next = LIST_NEXT(n, link);
		if (n->calls == 0 && (n->peer == NULL || now_ms >= n->used_ms + CONNS_UNUSED_MS)) {
			net_hangup(n->peer);
			free_node(c, n);
		}
	}
	c->sweep_ms = now_ms + SWEEP_MS;
}

/* --- calls -------------------------------------------------------------------------------------------------------- */

static void free_call(struct call *q)
{
	q->conn->calls--;
	free((void *)q->body.p);
	free(q);
}

static void end_call(struct call *q, enum result result, unsigned type, struct bytes body)
{
	struct outcome o = { .id = q->id, .result = result, .type = type, .body = body };
	struct outcome_sink sink = q->c->sink;

	free_call(q);
	sink.take(sink.arg, &o);
}

static void judge_instance(struct net_peer *peer, unsigned type, struct bytes body)
{
	struct msg_admin_done done;
	struct msg_route route;

	if (type == MSG_admin_done && msg_get_admin_done(body, &done, MSG_VERSION) && done.result == RESULT_NOT_READY)
		net_elsewhere(peer);
	if (type != MSG_route || !msg_get_route(body, &route, MSG_VERSION))
		return;
	if (route.result == RESULT_NOT_READY)
		net_elsewhere(peer);
	else if (route_list_is_doubtful(&route))
		net_doubt(peer);
}

static void on_answer(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct call *q = arg;
	struct net_peer *peer = q->conn->peer;

	if (outcome == NET_ANSWERED && fault_hit("relay.local.answer") == 0) {
		judge_instance(peer, type, body);
		end_call(q, RESULT_OK, type, body);
		return;
	}
	end_call(q, RESULT_UNAVAILABLE, 0, BYTES_NONE);
}

static bool must_wait(const struct call *q, uint64_t now_ms)
{
	struct conn *n = q->conn;

	if (n->peer == NULL || net_is_up(n->peer)) {
		n->down_ms = 0;
		return false;
	}
	if (n->down_ms == 0)
		n->down_ms = now_ms;
	return now_ms < n->down_ms + CONNS_WAIT_MS && now_ms < q->deadline_ms;
}

static void send_call(struct call *q, struct bytes body)
{
	const struct conn *n = q->conn;
	struct buf *b = NULL;

	/* Another incarnation at the node's address has lost the replicas that the catalogue means. */
	if (n->peer != NULL && (n->incarnation == 0 || net_peer_incarnation(n->peer) == n->incarnation) &&
	    fault_hit("relay.local.send") == 0)
		b = net_request(n->peer, q->type, q->deadline_ms, on_answer, q);
	if (b == NULL) {
		end_call(q, RESULT_UNAVAILABLE, 0, BYTES_NONE);
		return;
	}
	buf_bytes(b, body);
	net_repeatable(n->peer);
	net_requested(n->peer);
}

void conns_call(struct conns *c, const struct env_call *call, uint64_t now_ms)
{
	struct call *q = mem_new(sizeof *q);

	*q = (struct call){ .c = c, .id = call->id, .deadline_ms = now_ms + call->timeout_ms, .type = call->type };
	if (call->target == ENV_NODE)
		q->conn = node_of(c, call->where, call->incarnation, now_ms);
	else if (call->target == ENV_ARCHIVE)
		q->conn = archive_of(c);
	else
		q->conn = call->target == ENV_MEMDS ? &c->memds : &c->autoadmin;
	q->conn->calls++;
	q->conn->used_ms = now_ms;
	if (must_wait(q, now_ms)) {
		q->body = bytes_copy(call->body);
		TAILQ_INSERT_TAIL(&c->waiting, q, link);
	} else {
		send_call(q, call->body);
	}
}

void conns_tick(struct conns *c, uint64_t now_ms)
{
	for (struct call *q = TAILQ_FIRST(&c->waiting), *next; q != NULL; q = next) {
		next = TAILQ_NEXT(q, link);
		if (!must_wait(q, now_ms)) {
			TAILQ_REMOVE(&c->waiting, q, link);
			send_call(q, q->body);
		}
	}
	if (now_ms >= c->sweep_ms)
		sweep(c, now_ms);
}

uint64_t conns_due(const struct conns *c, uint64_t now_ms)
{
	return TAILQ_EMPTY(&c->waiting) ? c->sweep_ms : now_ms + POLL_MS;
}

size_t conns_nodes(const struct conns *c)
{
	return c->nodes_n;
}

/* --- lifetime ----------------------------------------------------------------------------------------------------- */

struct conns *conns_new(const struct daemon *d, struct outcome_sink sink)
{
	struct conns *c;

	if (!cluster_lists(&d->cluster.autoadmin, "autoadmin") || !cluster_lists(&d->cluster.memds, "memds"))
		return NULL;
	c = mem_new(sizeof *c);
	c->d = d;
	c->sink = sink;
	TAILQ_INIT(&c->waiting);
	c->autoadmin.peer = daemon_dial(d, &d->cluster.autoadmin, NET_AUTOADMIN);
	c->memds.peer = daemon_dial(d, &d->cluster.memds, NET_MEMDS);
	if (c->autoadmin.peer != NULL && c->memds.peer != NULL)
		return c;
	free(c);
	return NULL;
}

void conns_free(struct conns *c)
{
	if (c == NULL)
		return;
	for (struct call *q = TAILQ_FIRST(&c->waiting), *next; q != NULL; q = next) {
		next = TAILQ_NEXT(q, link);
		free_call(q);
	}
	while (!LIST_EMPTY(&c->nodes))
		free_node(c, LIST_FIRST(&c->nodes));
	free(c);
}
