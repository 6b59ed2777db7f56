/*
 * TCP on links that fail.  Bytes arrive in order and in any pieces, and none is lost while the connection lasts.
 * What a link has dropped is sent again after 200 ms, and then at doubling intervals.  So a connection may stay stalled
 * for seconds after its link is back.  If only the way back is cut, bytes arrive until the sender misses their
 * acknowledgements: a request is carried out, and its answer is lost.  After TIMEOUT_US the sender gives up, and tells
 * nobody.
 */
#include <errno.h>

#include "routers.h"

#define RETRY_US (200 * MS)
#define CONNECT_RETRY_US SEC
#define TIMEOUT_US (10 * SEC) /* net_addr.c sets it */
#define LOSS_PERMILLE 100

static size_t buffer_bytes;

void tcp_init(void)
{
	buffer_bytes = world_chance(200) ? 2048 : 256 << 10;
}

static bool passes(const struct host *from, const struct host *to)
{
	const struct link *l = &from->to[to->index];

	return l->cuts == 0 && (l->losses == 0 || !world_chance(LOSS_PERMILLE));
}

static uint64_t delay_us(const struct host *from, const struct host *to)
{
	uint64_t slow = from->to[to->index].delay_us;

	return from == to ? 1 + world_below(20) : world_between(50, 400) + world_between(slow / 2, slow);
}

/* Does its host still know of it? */
static bool exists(const struct socket *s)
{
	return s->boot == s->host->boots && s->error == 0;
}

static void fail(struct socket *s, int error)
{
	s->error = error;
	buf_fini(&s->out);
	process_wake(s->owner);
}

/* Or give up, if the time is over. */
static void retry(struct socket *s, uint64_t first_us, void (*again)(void *arg))
{
	uint64_t end = s->unacknowledged_since + TIMEOUT_US;

	if (world.now >= end) {
		world.count.tcp_timeouts++;
		fail(s, ETIMEDOUT);
		return;
	}
	s->retry_us = s->retry_us == 0 ? first_us : 2 * s->retry_us;
	world_at(world.now + s->retry_us < end ? world.now + s->retry_us : end, again, s);
}

/* --- connecting.  The kernel of a process that hangs accepts connections. */

static void on_handshake(void *arg)
{
	struct socket *s = arg, *listener = sockets_listener(s->to, s->port), *last = listener;

	if (s->owner == NULL)
		return;
	if (!passes(s->host, s->to) || !passes(s->to, s->host)) {
		retry(s, CONNECT_RETRY_US, on_handshake);
		return;
	}
	if (listener == NULL) {
		fail(s, ECONNREFUSED);
		return;
	}
	while (last->next != NULL)
		last = last->next;
	last->next = s->peer = sockets_new(s->to);
	s->peer->peer = s;
	s->peer->to = s->host;
	s->peer->state = s->state = SOCKET_OPEN;
	s->unacknowledged_since = s->retry_us = 0;
	process_wake(listener->owner);
	process_wake(s->owner);
}

void tcp_connect(struct socket *s)
{
	s->state = SOCKET_CONNECTING;
	s->unacknowledged_since = world.now;
	world_at(world.now + delay_us(s->host, s->to) + delay_us(s->to, s->host), on_handshake, s);
}

/* --- sending */

size_t tcp_room(const struct socket *s)
{
	return s->state == SOCKET_OPEN ? buffer_bytes - s->out.n : 0;
}

static void deliver(struct socket *s)
{
	size_t n = s->flying > 1 && world_chance(20) ? 1 + world_below(s->flying) : s->flying;

	if (n > 0) {
		if (tcp_room(s) == 0)
			process_wake(s->owner);
		buf_put(&s->peer->in, s->out.p, n);
		buf_drop(&s->out, n);
	}
	if (s->shut && s->out.n == 0)
		s->shut_sent = s->peer->eof = true;
	s->flying = 0;
	process_wake(s->peer->owner);
}

static void on_arrival(void *arg)
{
	struct socket *s = arg;
	bool there = passes(s->host, s->to), acknowledged = there && passes(s->to, s->host);
	bool refused = !exists(s->peer) || (s->peer->closed && s->flying > 0);

	if (!exists(s))
		return;
	if (acknowledged && refused) {
		fail(s, ECONNRESET);
		return;
	}
	if (acknowledged)
		s->unacknowledged_since = s->retry_us = 0;
	else if (s->unacknowledged_since == 0)
		s->unacknowledged_since = world.now;
	if (!acknowledged && (!there || refused || world.now - s->unacknowledged_since >= RETRY_US)) {
		retry(s, RETRY_US, on_arrival);
		return;
	}
	deliver(s);
	s->sending = false;
	tcp_send(s);
}

void tcp_send(struct socket *s)
{
	if (s->sending || s->state != SOCKET_OPEN || (s->out.n == 0 && s->shut == s->shut_sent))
		return;
	s->sending = true;
	s->flying = s->out.n;
	world_at(world.now + delay_us(s->host, s->to), on_arrival, s);
}

/* --- closing */

static void on_reset(void *arg)
{
	struct socket *s = arg;

	if (passes(s->host, s->to) && exists(s->peer))
		fail(s->peer, ECONNRESET);
}

/* A socket that is closed with unread bytes resets its connection, and drops what it has not sent. */
void tcp_close(struct socket *s)
{
	bool unread = s->in.n > 0;

	s->owner = NULL;
	s->closed = s->shut = true;
	buf_fini(&s->in);
	if (s->state == SOCKET_LISTENING)
		for (struct socket *waiting = s->next; waiting != NULL; waiting = waiting->next)
			tcp_close(waiting);
	if (s->state != SOCKET_OPEN || !exists(s))
		return;
	if (unread) {
		fail(s, ECONNRESET);
		world_at(world.now + delay_us(s->host, s->to), on_reset, s);
	} else {
		tcp_send(s);
	}
}
