#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "net/net_core.h"

#define INDEX_BITS 16  /* of a request id; the rest is a serial number */
#define STEADY_MS 1000 /* a connection that lasted so long resets the backoff */

_Static_assert(NET_REQUESTS_MAX <= 1 << INDEX_BITS, "a request id has room for every index");

static void dial(struct net_peer *p);

/* --- requests */

static struct net_call *enlist(struct net_peer *p)
{
	struct net_call *call = mem_new(sizeof *call);

	if (p->calls_n == p->calls_cap) {
		size_t cap = p->calls_cap > 0 ? 2 * p->calls_cap : 16;

		p->calls = mem_resize(p->calls, cap * sizeof *p->calls);
		p->vacant = mem_resize(p->vacant, cap * sizeof *p->vacant);
		for (size_t i = p->calls_cap; i < cap; i++) {
			p->calls[i] = NULL;
			p->vacant[i] = (uint32_t)i;
		}
		p->calls_cap = cap;
	}
	call->peer = p;
	call->rid = ++p->serial << INDEX_BITS | p->vacant[p->calls_n++];
	p->calls[call->rid & ((1u << INDEX_BITS) - 1)] = call;
	p->net->calls++;
	return call;
}

static void delist(struct net_call *call)
{
	struct net_peer *p = call->peer;
	uint32_t i = call->rid & ((1u << INDEX_BITS) - 1);

	net_wheel_unset(&p->net->wheel, &call->timer);
	p->calls[i] = NULL;
	p->vacant[--p->calls_n] = i;
	p->net->calls--;
	call->peer = NULL;
}

/* The function that made the request may be on the stack, so done is called at the end of the turn. */
static void end_call(struct net_call *call, enum net_outcome outcome)
{
	struct net *n = call->peer->net;

	delist(call);
	call->outcome = outcome;
	*(outcome == NET_LOST ? &n->lost : &n->unsent) += 1;
	TAILQ_INSERT_TAIL(&n->ended, call, link);
}

static void end_calls(struct net_peer *p, uint64_t sent)
{
	for (size_t i = 0; i < p->calls_cap && p->calls_n > 0; i++)
		if (p->calls[i] != NULL)
			end_call(p->calls[i], p->calls[i]->end > sent ? NET_UNSENT : NET_LOST);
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
	if (!p->is_up || p->calls_n == NET_REQUESTS_MAX)
		return NULL;
	b = net_link_begin(p->conn, (p->serial + 1) << INDEX_BITS, type);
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
}

void net_call_left(struct net_peer *p, uint64_t read)
{
	for (size_t i = 0; i < p->calls_cap && p->calls_n > 0; i++)
		if (p->calls[i] != NULL && p->calls[i]->rid > read)
			end_call(p->calls[i], NET_UNSENT);
	net_link_break(p->conn, 0, NULL);
}

void net_call_answered(struct net_peer *p, const struct net_frame *f)
{
	size_t i = f->rid & ((1u << INDEX_BITS) - 1);
	struct net_call *call = i < p->calls_cap ? p->calls[i] : NULL;
	struct net_call c;

	if (f->rid == 0 || f->rid >> INDEX_BITS > p->serial) {
		net_link_break(p->conn, 0, "an answer to no request");
		return;
	}
	p->heard++;
	if (call == NULL || call->rid != f->rid) {
		p->net->late++;
		return;
	}
	delist(call);
	c = *call;
	free(call);
	c.done(c.arg, NET_ANSWERED, f->type, f->body);
}

/* --- connecting */

static void on_retry(struct net_timer *t)
{
	struct net_peer *p = NET_OF(t, struct net_peer, retry);

	p->current = (p->current + 1) % p->addrs_n;
	p->addr = p->addrs[p->current];
	dial(p);
}

static void retry_later(struct net_peer *p, const char *why)
{
	unsigned wait = p->retry_ms / 2 + (unsigned)(net_random(p->net) % (p->retry_ms / 2 + 1));

	/*
	 * Processes are briefly unreachable while they start, which is not logged.  A tool logs it only as information,
	 * because it reports its own failures.
	 */
	if (p->retry_ms == NET_RETRY_MS_MAX && !p->said) {
		p->said = true;
		(p->net->id.role == NET_TOOL ? log_info : log_warn)("%s: cannot connect: %s; retrying", p->addr.text,
		                                                    why);
	}
	p->retry_ms = (unsigned)wait_backoff(p->retry_ms, NET_RETRY_MS_MAX, 1);
	net_set_timer(p->net, &p->retry, clock_ms() + wait, on_retry);
}

static void on_look_up(struct net_timer *t)
{
	dial(NET_OF(t, struct net_peer, retry));
}

/* If not, the next attempt has been scheduled. */
static bool is_resolved(struct net_peer *p)
{
	const char *why = NULL;

	switch (net_name_find(&p->net->names, &p->addr, clock_ms(), &why)) {
	case NET_NAME_KNOWN:
		return true;
	case NET_NAME_PENDING:
		net_set_timer(p->net, &p->retry, clock_ms(), on_look_up);
		break;
	case NET_NAME_UNKNOWN:
		retry_later(p, why);
	}
	return false;
}

static void dial(struct net_peer *p)
{
	int fd;

	if (p->addr.is_name && !is_resolved(p))
		return;
	fd = net_addr_connect(&p->addr);
	if (fd < 0)
		retry_later(p, strerror(errno));
	else
		p->conn = net_link_new(p->net, fd, p, &p->addr);
}

/*
 * The processes of a host start together, and each waits some milliseconds for the sockets of the others.  The wheel is
 * too coarse for that.  These attempts come on top of the usual ones, and do not count for the backoff.
 */
static void on_eager(uv_timer_t *t)
{
	struct net *n = t->data;
	bool waiting = false;

	for (struct net_peer *p = LIST_FIRST(&n->peers); p != NULL; p = LIST_NEXT(p, link)) {
		int fd;

		if (p->conn != NULL || p->up_ms != 0 || p->addr.path == NULL || p->retry_ms > NET_EAGER_RETRY_MS_MAX)
			continue;
		fd = net_addr_connect(&p->addr);
		waiting |= fd < 0;
		if (fd >= 0) {
			net_unset_timer(n, &p->retry);
			p->conn = net_link_new(n, fd, p, &p->addr);
		}
	}
	if (!waiting)
		uv_timer_stop(t);
}

void net_optional(struct net_peer *p)
{
	p->said = true;
}

bool net_also(struct net_peer *p, const char *addr)
{
	struct net_addr a;

	assert(p->addrs_n < NET_ADDRS_MAX);
	if (net_addr_init_lazily(&a, addr) != 0)
		return false;
	if (!net_can_use(p->net, &a)) {
		net_addr_fini(&a);
		return false;
	}
	MEM_PUSH(p->addrs, p->addrs_n, a);
	return true;
}

struct net_peer *net_call_new(struct net *n, const char *addr, void (*up)(void *arg, bool up), void *arg)
{
	struct net_peer *p = mem_new(sizeof *p);

	p->net = n;
	if (!net_also(p, addr)) {
		free(p);
		return NULL;
	}
	p->addr = p->addrs[0];
	p->up = up;
	p->arg = arg;
	p->retry_ms = NET_RETRY_MS_MIN;
	LIST_INSERT_HEAD(&n->peers, p, link);
	dial(p);
	if (p->conn == NULL)
		uv_timer_start(&n->eager, on_eager, NET_EAGER_MS, NET_EAGER_MS);
	return p;
}

static void free_addrs(struct net_addr *v, size_t n)
{
	for (size_t i = 0; i < n; i++)
		net_addr_fini(&v[i]);
	free(v);
}

void net_call_readdress(struct net_peer *p, char *const *addrs, size_t n)
{
	struct net_addr *old = p->addrs;
	size_t old_n = p->addrs_n, at = 0;

	p->addrs = NULL;
	p->addrs_n = 0;
	for (size_t i = 0; i < n; i++)
		net_also(p, addrs[i]);
	if (p->addrs_n == 0) {
		p->addrs = old;
		p->addrs_n = old_n;
		return;
	}
	while (at < p->addrs_n && strcmp(p->addrs[at].text, p->addr.text) != 0)
		at++;
	if (at == p->addrs_n && p->conn != NULL)
		net_link_break(p->conn, 0, NULL);
	p->current = at < p->addrs_n ? at : p->addrs_n - 1; /* the next attempt is at the address after it */
	p->addr = p->addrs[p->current];
	free_addrs(old, old_n);
}

void net_call_welcomed(struct net_peer *p)
{
	p->is_up = true;
	p->up_ms = clock_ms();
	if (p->said)
		log_info("%s: connected", p->addr.text);
	p->said = false;
	if (p->up != NULL)
		p->up(p->arg, true);
}

void net_call_broken(struct net_peer *p, const char *why)
{
	bool was_up = p->is_up;

	assert(p->building == NULL);
	/* A refusal is worth a line even if the peer was logged as unreachable before. */
	if (p->conn->state == NET_REFUSED && net_is_news(p->net, bytes_str(p->addr.text), why))
		p->said = false;
	end_calls(p, p->conn->stream.sent);
	p->conn = NULL;
	p->is_up = false;
	if (was_up && clock_ms() - p->up_ms >= STEADY_MS)
		p->retry_ms = NET_RETRY_MS_MIN;
	retry_later(p, why);
	if (was_up)
		log_debug("%s: connection lost: %s", p->addr.text, why);
	if (was_up && p->up != NULL)
		p->up(p->arg, false);
}

void net_call_free(struct net_peer *p)
{
	p->up = NULL;
	p->said = true;
	if (p->conn != NULL)
		net_link_break(p->conn, 0, NULL);
	net_wheel_unset(&p->net->wheel, &p->retry);
	LIST_REMOVE(p, link);
	LIST_INSERT_HEAD(&p->net->dead, p, link);
}

void net_call_bury(struct net_peer *p)
{
	assert(p->conn == NULL && p->calls_n == 0);
	LIST_REMOVE(p, link);
	free_addrs(p->addrs, p->addrs_n);
	free(p->calls);
	free(p->vacant);
	free(p);
}
