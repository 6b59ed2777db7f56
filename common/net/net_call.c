#include <assert.h>
#include <stdlib.h>

#include "base/mem.h"
#include "net/net_core.h"

static_assert(NET_REQUESTS_MAX <= NET_IDS_MAX, "a request id has room for every index");

static struct net_call *enlist(struct net_peer *p)
{
	struct net_call *call = mem_new(sizeof *call);

	call->conn = p->conn;
	call->rid = net_ids_add(&p->calls, call);
	p->conn->calls++;
	p->net->calls++;
	return call;
}

static void delist(struct net_call *call)
{
	struct net_peer *p = call->conn->peer;

	net_wheel_unset(&p->net->wheel, &call->timer);
	net_ids_remove(&p->calls, call->rid);
	p->net->calls--;
	call->conn->calls--;
	call->conn = NULL;
}

/* The function that made the request may be on the stack, so done is called at the end of the turn. */
static void end_call(struct net_call *call, enum net_outcome outcome)
{
	struct net *n = call->conn->net;

	delist(call);
	call->outcome = outcome;
	*(outcome == NET_LOST ? &n->lost : &n->unsent) += 1;
	TAILQ_INSERT_TAIL(&n->ended, call, link);
}

/* The first request of c from index *i on, or NULL. */
static struct net_call *next_call(const struct net_conn *c, size_t *i)
{
	const struct net_peer *p = c->peer;

	while (*i < p->calls.cap && c->calls > 0) {
		struct net_call *call = p->calls.at[(*i)++];

		if (call != NULL && call->conn == c)
			return call;
	}
	return NULL;
}

void net_call_broken(struct net_conn *c)
{
	struct net_call *call;

	for (size_t i = 0; (call = next_call(c, &i)) != NULL;)
		end_call(call, call->end > c->stream.sent ? NET_UNSENT : NET_LOST);
}

void net_call_silent(struct net_conn *c)
{
	struct net_call *call;

	for (size_t i = 0; (call = next_call(c, &i)) != NULL;)
		if (call->repeatable || c->peer->choice == NET_PREFER_FIRST)
			end_call(call, NET_LOST);
}

void net_call_deliver(struct net *n)
{
	struct net_call *call;

	while ((call = TAILQ_FIRST(&n->ended)) != NULL) {
		struct net_call c = *call;

		TAILQ_REMOVE(&n->ended, call, link);
		free(call);
		c.done(c.arg, c.outcome, 0, BYTES_NONE);
	}
}

/* The frame may still be in the queue and be sent later, so the request may yet be carried out. */
static void on_deadline(struct net_timer *t)
{
	end_call(NET_OF(t, struct net_call, timer), NET_LOST);
}

struct buf *net_call_begin(struct net_peer *p, unsigned type, uint64_t deadline_ms,
                           void (*done)(void *arg, enum net_outcome outcome, unsigned type, struct bytes body),
                           void *arg)
{
	struct net_call *call;
	struct buf *b;

	assert(p->building == NULL);
	if (p->conn == NULL || p->calls.n == NET_REQUESTS_MAX)
		return NULL;
	b = net_link_begin(p->conn, (p->calls.serial + 1) << NET_IDS_INDEX_BITS, type);
	if (b == NULL)
		return NULL;
	call = enlist(p);
	p->conn->frame_rid = call->rid;
	call->done = done;
	call->arg = arg;
	p->deadline_ms = deadline_ms;
	p->building = call;
	return b;
}

void net_call_end(struct net_peer *p)
{
	struct net_call *call = p->building;

	assert(call != NULL);
	p->building = NULL;
	if (!net_link_end(p->conn)) {
		end_call(call, NET_UNSENT);
		return;
	}
	call->end = p->conn->stream.ended;
	net_set_timer(p->net, &call->timer, p->deadline_ms, on_deadline);
	if (p->watched)
		net_silence_start(p->net);
}

void net_call_left(struct net_conn *c, uint64_t read)
{
	struct net_call *call;

	for (size_t i = 0; (call = next_call(c, &i)) != NULL;)
		if (call->rid > read)
			end_call(call, NET_UNSENT);
	net_link_break(c, 0, NULL);
}

void net_call_answered(struct net_conn *c, const struct net_frame *f)
{
	struct net_peer *p = c->peer;
	struct net_call *call = net_ids_find(&p->calls, f->rid);
	struct net_call ended;

	if (f->rid == 0 || f->rid >> NET_IDS_INDEX_BITS > p->calls.serial) {
		net_link_break(c, 0, "an answer to no request");
		return;
	}
	if (call == NULL || call->rid != f->rid || call->conn != c) {
		p->net->late++;
		return;
	}
	delist(call);
	ended = *call;
	free(call);
	p->spare_answers = c != p->conn;
	ended.done(ended.arg, NET_ANSWERED, f->type, f->body);
	p->spare_answers = false;
}
