/*
 * The dialling side pings when it has sent something, or waits for an answer, and nothing has come for a tick.  Any
 * byte is a sign of life, so a busy connection has no pings.  A ping may wait behind megabytes of one-way messages;
 * that is why the accepting side sends pongs unasked while it receives and has nothing to say.
 * Time is counted in ticks of this process's loop, which reads its sockets between two of them.  A tick that
 * comes late does not count: this process was not scheduled, and its peers may have lacked the same CPU.
 */
#include <errno.h>

#include "base/clock.h"
#include "net/net_core.h"

#define PING_TICKS 3 /* for the answer to a ping */
#define IDLE_TICKS 5 /* an idle link between hosts is pinged, too, so that a break is known before a request comes */
#define SPARE_TICKS 15
#define TLS_SPARE_TICKS 170 /* half a minute of pings costs less than a handshake */
#define LATE_TICKS_MAX 3    /* in a row; a process that is always late must still notice a hang */

static void send_empty(struct net_conn *c, unsigned type)
{
	if (net_link_begin(c, 0, type) != NULL)
		net_link_end(c);
}

void net_silence_pong(struct net_conn *c)
{
	send_empty(c, MSG_pong);
}

/*
 * If this process has stalled, the other side has given up on its ping, and knocks.  It must hear something before the
 * knocks are answered, or it would blame the link.
 */
static bool ends_long_gap(struct net_conn *c)
{
	uint64_t before_ms = c->received_ms;

	c->received_ms = uv_now(c->net->loop);
	return before_ms != 0 && c->received_ms - before_ms >= PING_TICKS * NET_TICK_MS && !c->dirty;
}

void net_silence_received(struct net_conn *c)
{
	bool has_sent = c->stream.ended != c->ended_seen;

	c->ended_seen = c->stream.ended;
	if (c->peer != NULL) {
		c->has_only_pings |= c->spare_ticks > IDLE_TICKS;
		c->quiet_ticks = c->ping_ticks = 0;
		if (c->silent)
			net_way_offer(c);
	} else if (!(c->stream.tls != NULL && ends_long_gap(c)) && has_sent) {
		c->mute_ms = uv_now(c->net->loop);
	} else if (uv_now(c->net->loop) - c->mute_ms >= NET_TICK_MS && c->version >= MSG_VERSION_PING) {
		net_silence_pong(c);
	}
}

bool net_silence_is_lively(const struct net_conn *c)
{
	return c->quiet_ticks < PING_TICKS;
}

static bool is_pinged_idle(const struct net_conn *c)
{
	return c->instance->addr.path == NULL || c->peer->reported_as != NULL;
}

/* An earlier version answers only MSG_metrics by itself, which costs more. */
static bool is_ping_due(const struct net_conn *c)
{
	if (c->quiet_ticks < 2)
		return false;
	if (c->calls > 0 || c->version < MSG_VERSION_PING)
		return c->calls > 0;
	return is_pinged_idle(c) && (c->stream.ended != c->ended_seen || c->quiet_ticks > IDLE_TICKS);
}

/* A silent connection is closed so that its messages cannot arrive much later.  One that has only pings may stay. */
static bool is_superfluous(struct net_conn *c)
{
	const struct net_peer *p = c->peer;
	bool beside_detour = p->conn != NULL && p->conn->detour != NULL && p->conn->instance == c->instance;

	c->spare_ticks = c == p->conn || c->calls > 0 ? 0 : c->spare_ticks + 1;
	if (c->silent && p->conn == NULL)
		return false;
	if (c->silent && !c->has_only_pings)
		return c->ping_ticks * NET_TICK_MS >= NET_GIVE_UP_MS;
	if (beside_detour && c->detour == NULL)
		return false;
	return c->spare_ticks > (c->stream.tls != NULL ? TLS_SPARE_TICKS : SPARE_TICKS);
}

static bool is_overdue(const struct net_conn *c)
{
	return c->ping_ticks > PING_TICKS + net_path_patience_ms(&c->instance->host->path) / NET_TICK_MS &&
	       !net_stream_has_unread(&c->stream);
}

/* An idle link has too few packets to measure its loss, or to show soon that it is fast again. */
static bool needs_samples(const struct net_conn *c)
{
	const struct net_path *path = &c->instance->host->path;

	return c->detour == NULL && c->version >= MSG_VERSION_PING &&
	       (net_loss_is_suspected(&path->loss) || net_path_fault(path, clock_ms()) == NET_PATH_SLOW);
}

/* Returns whether c needs more ticks. */
static bool tick(struct net_conn *c)
{
	c->quiet_ticks++;
	if (is_superfluous(c)) {
		net_link_break(c, ETIMEDOUT, NULL);
		return false;
	}
	if (c->ping_ticks > 0) {
		c->ping_ticks++;
		if (!c->silent && is_overdue(c))
			net_way_silent(c);
		return true;
	}
	if (is_ping_due(c)) {
		send_empty(c, c->version >= MSG_VERSION_PING ? MSG_ping : MSG_metrics);
		c->ping_ticks = 1;
		c->waits_ms = clock_ms();
	} else if (needs_samples(c)) {
		send_empty(c, MSG_ping);
	}
	return c->calls > 0 || is_pinged_idle(c) || c != c->peer->conn;
}

/* The table of connections is walked, because a callback may hang up any peer. */
static void on_silence_tick(uv_timer_t *t)
{
	struct net *n = t->data;

	uv_timer_stop(t);
	if (clock_ms() >= n->watch_ms + NET_LATE_MS && n->late_ticks++ < LATE_TICKS_MAX) {
		net_silence_start(n);
		return;
	}
	n->late_ticks = 0;
	for (size_t i = 0; i < n->conns.cap; i++) {
		struct net_conn *c = n->conns.at[i];

		if (c != NULL && c->peer != NULL && c->peer->watched && c->state == NET_OPEN && tick(c))
			net_silence_start(n);
	}
}

void net_silence_start(struct net *n)
{
	if (uv_is_active((uv_handle_t *)&n->watch))
		return;
	n->watch_ms = clock_ms() + NET_TICK_MS;
	uv_timer_start(&n->watch, on_silence_tick, NET_TICK_MS, 0);
}
