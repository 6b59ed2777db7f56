/*
 * Source: Alfatafta et al., "Toward a Generic Fault Tolerance Technique for Partial Network Partitioning", OSDI 2020.
 *
 *	dialling process                       carrier, a node            target
 *	connection -- socket pair -- detour == frames == detour -- socket -- connection
 *
 * Both detours do the same: they pass the bytes of a socket on in frames, and those of frames on to the socket.  So the
 * connection at either end is an ordinary one.  Each side has at most WINDOW_BYTES on the way that the other has not
 * passed on yet, which bounds the carrier's memory.
 *
 * A carrier whose own link to the target is broken dials a second detour in place of the socket to the target.  It does
 * not do so for another node.  The second carrier is always asked by a node, so there is no third one, and no circle.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "net/net_core.h"

#define WINDOW_BYTES ((size_t)1 << 20)
#define PIECE_BYTES ((size_t)64 << 10)

struct net_detour {
	uv_poll_t poll; /* must be the first field; initialized when fd is set */
	struct net *net;
	char *to;                 /* the target's address */
	struct net_peer *carrier; /* on the dialling side; else NULL */
	struct net_conn *conn;    /* that has the frames; NULL: not yet, or no longer */
	int fd, events;
	struct net_addr addr;      /* on the carrier: the target */
	struct net_detour *onward; /* on the carrier: owned, if fd leads to a second carrier; else NULL */
	struct net_timer look_up;
	struct buf out;     /* for the socket */
	size_t unconfirmed; /* bytes sent in frames, and not reported as taken */
	size_t taken;       /* bytes given to the socket, and not reported yet */
	bool other_ended, ended;
	uint64_t carried_ms;
};

/* --- the addresses */

void net_detour_set(struct net *n, char *const *addrs, size_t addrs_n, size_t nodes_n)
{
	struct net_detours *all = &n->detours;

	while (all->addrs_n > 0)
		free(all->addrs[--all->addrs_n]);
	free(all->addrs);
	*all = (struct net_detours){ .nodes_n = nodes_n, .first = (uint32_t)net_random(n) };
	for (size_t i = 0; i < addrs_n; i++)
		MEM_PUSH(all->addrs, all->addrs_n, mem_str(addrs[i]));
}

const char *net_detour_listed(const struct net *n, struct bytes addr)
{
	for (size_t i = 0; i < n->detours.addrs_n; i++)
		if (bytes_is(addr, n->detours.addrs[i]))
			return n->detours.addrs[i];
	return NULL;
}

/* --- carrying */

static void on_detour_poll(uv_poll_t *handle, int status, int events);

static void poll_detour_for(struct net_detour *d, int events)
{
	if (d->fd < 0 || events == d->events)
		return;
	d->events = events;
	if (events != 0)
		uv_poll_start(&d->poll, events, on_detour_poll);
	else
		uv_poll_stop(&d->poll);
}

static void send_frame(struct net_detour *d, struct bytes bytes, bool last)
{
	struct buf *b = d->conn != NULL ? net_link_begin(d->conn, 0, MSG_detour_bytes) : NULL;

	if (b == NULL)
		return;
	msg_put_detour_bytes(b, &(struct msg_detour_bytes){ (uint32_t)d->taken, last, bytes }, d->conn->version);
	net_link_end(d->conn);
	d->unconfirmed += bytes.n;
	d->taken = 0;
}

/* The dialled connection then reads to the end, breaks, and frees its detour, which closes the carrier's. */
static void end(struct net_detour *d)
{
	if (d->ended)
		return;
	d->ended = true;
	send_frame(d, BYTES_NONE, true);
	poll_detour_for(d, 0);
	if (d->fd >= 0)
		shutdown(d->fd, SHUT_WR);
}

/* After an error the socket may still have bytes to read, such as the target's last frame. */
static void write_socket(struct net_detour *d)
{
	ssize_t n = d->out.n > 0 ? send(d->fd, d->out.p, d->out.n, MSG_NOSIGNAL) : 0;

	if (n < 0)
		n = errno == EAGAIN || errno == EINTR ? 0 : (ssize_t)d->out.n;
	buf_drop(&d->out, (size_t)n);
	d->taken += (size_t)n;
	if (d->taken >= WINDOW_BYTES / 4)
		send_frame(d, BYTES_NONE, false);
}

static bool may_read(const struct net_detour *d)
{
	return d->conn != NULL && !d->ended && d->unconfirmed + PIECE_BYTES <= WINDOW_BYTES;
}

static void read_socket(struct net_detour *d)
{
	uint8_t piece[PIECE_BYTES];
	ssize_t n = sizeof piece;

	while (n == sizeof piece && may_read(d)) {
		n = recv(d->fd, piece, sizeof piece, 0);
		if (n > 0)
			send_frame(d, (struct bytes){ piece, (size_t)n }, false);
		else if (n == 0 || (errno != EAGAIN && errno != EINTR))
			end(d);
	}
}

static void go_on(struct net_detour *d)
{
	if (d->ended || d->fd < 0)
		return;
	write_socket(d);
	if (d->other_ended && d->out.n == 0)
		end(d);
	else
		poll_detour_for(d, (may_read(d) ? UV_READABLE : 0) | (d->out.n > 0 ? UV_WRITABLE : 0));
}

static void on_detour_poll(uv_poll_t *handle, int status, int events)
{
	struct net_detour *d = (struct net_detour *)handle;

	if (status < 0)
		d->events = 0; /* libuv has stopped polling */
	if (status < 0 || (events & UV_READABLE))
		read_socket(d);
	go_on(d);
}

static struct net_detour *detour_new(struct net *n, struct bytes to)
{
	struct net_detour *d = mem_new(sizeof *d);

	d->net = n;
	d->to = mem_fmt("%.*s", BYTES_ARG(to));
	d->fd = -1;
	buf_init(&d->out, WINDOW_BYTES + 1);
	return d;
}

static void set_socket(struct net_detour *d, int fd)
{
	d->fd = fd;
	uv_poll_init(d->net->loop, &d->poll, fd);
	d->net->handles++;
}

static void on_detour_closed(uv_handle_t *handle)
{
	struct net_detour *d = (struct net_detour *)handle;
	struct net *n = d->net;

	free(d);
	net_handle_closed(n);
}

void net_detour_free(struct net_detour *d)
{
	if (d == NULL)
		return;
	net_hangup(d->carrier);
	net_detour_free(d->onward);
	net_unset_timer(d->net, &d->look_up);
	net_addr_fini(&d->addr);
	buf_fini(&d->out);
	free(d->to);
	if (d->fd < 0) {
		free(d);
		return;
	}
	uv_close((uv_handle_t *)&d->poll, on_detour_closed);
	net_reset_at_close(d->fd);
	close(d->fd);
}

/* --- the dialling side */

static void on_carrier(void *arg, bool up)
{
	struct net_detour *d = arg;

	d->conn = NULL;
	d->carried_ms = clock_ms();
	if (!up || d->other_ended || net_peer_version(d->carrier) < MSG_VERSION_PING) {
		d->other_ended = true;
	} else {
		d->conn = d->carrier->conn;
		msg_put_detour(net_link_begin(d->conn, 0, MSG_detour), &(struct msg_detour){ bytes_str(d->to) },
		               d->conn->version);
		net_link_end(d->conn);
	}
	go_on(d);
}

struct net_detour *net_detour_dial(struct net *n, const char *to, const char *node, int *fd)
{
	struct net_detour *d;
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) != 0)
		return NULL;
	d = detour_new(n, bytes_str(to));
	set_socket(d, pair[0]);
	d->carrier = net_way_auxiliary(n, node, on_carrier, d);
	if (d->carrier == NULL) {
		close(pair[1]);
		net_detour_free(d);
		return NULL;
	}
	d->carrier->carries = d;
	d->carrier->watched = false; /* the carried connection is */
	*fd = pair[1];
	return d;
}

uint64_t net_detour_carried_ms(const struct net_detour *d)
{
	return d->carried_ms;
}

const char *net_detour_carrier(const struct net_detour *d)
{
	return d->carrier->instances[0]->addr.text;
}

/* --- the carrier */

static void connect_target(struct net_timer *t)
{
	struct net_detour *d = NET_OF(t, struct net_detour, look_up);
	enum net_name_result name = NET_NAME_KNOWN;
	const char *why;
	int fd;

	if (d->addr.is_name)
		name = net_name_find(&d->net->names, &d->addr, clock_ms(), &why);
	if (name == NET_NAME_PENDING) {
		net_set_timer(d->net, t, clock_ms(), connect_target);
	} else if (name == NET_NAME_KNOWN && (fd = net_addr_connect(&d->addr)) >= 0) {
		set_socket(d, fd);
		go_on(d);
	} else {
		end(d);
	}
}

const struct net_conn *net_detour_onward(const struct net_conn *asker, const char *addr)
{
	const struct net_host *h = net_host_find(asker->net, addr);
	const struct net_instance *to;

	if (h == NULL || asker->role == NET_NODE)
		return NULL;
	LIST_FOREACH(to, &h->instances, host_link)
		if (strcmp(to->addr.text, addr) == 0 && !to->peer->auxiliary)
			return net_way_working(to, NET_DIRECT) == NULL ? net_way_working(to, NET_DETOURED) : NULL;
	return NULL;
}

static void connect_onward(struct net_detour *d, const char *node)
{
	int fd;

	d->onward = net_detour_dial(d->net, d->to, node, &fd);
	if (d->onward == NULL) {
		end(d);
		return;
	}
	set_socket(d, fd);
	go_on(d);
}

/* An unknown address is no offence: the cluster files of two hosts may differ for a while. */
static void begin_carrying(struct net_conn *c, struct bytes to)
{
	struct net_detour *d = detour_new(c->net, to);
	const struct net_conn *own = net_detour_onward(c, d->to);

	c->detour = d;
	c->stream.heeds_reset = true; /* after a hang, pass nothing on that the other side has given up */
	d->conn = c;
	if (net_detour_listed(c->net, to) == NULL || net_addr_init_lazily(&d->addr, d->to) != 0)
		end(d);
	else if (own != NULL)
		connect_onward(d, net_detour_carrier(own->detour));
	else
		connect_target(&d->look_up);
}

/* --- both */

static bool take_bytes(struct net_detour *d, const struct msg_detour_bytes *m)
{
	if (m->taken > d->unconfirmed || m->bytes.n > WINDOW_BYTES - d->out.n)
		return false;
	d->unconfirmed -= m->taken;
	d->other_ended |= m->last != 0;
	buf_bytes(&d->out, m->bytes);
	go_on(d);
	return true;
}

void net_detour_frame(struct net_conn *c, const struct net_frame *f)
{
	struct net_detour *d = c->peer != NULL ? c->peer->carries : c->detour;
	struct msg_detour_bytes bytes;
	struct msg_detour ask;

	if (d == NULL && f->type == MSG_detour && msg_get_detour(f->body, &ask, c->version) &&
	    ask.addr.n <= NET_ADDR_TEXT_MAX)
		begin_carrying(c, ask.addr);
	else if (f->type != MSG_pong && (d == NULL || f->type != MSG_detour_bytes ||
	                                 !msg_get_detour_bytes(f->body, &bytes, c->version) || !take_bytes(d, &bytes)))
		net_link_break(c, 0, "a malformed message of a detour");
}
