/* With several routers the supervisor accepts the connections.  See cmd/ddb-up/up/DESIGN, Several routers. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/queue.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "os/descriptors.h"
#include "os/unix_socket.h"
#include "up/up.h"
#include "up/up_spread.h"

#define BACKLOG 4096
#define ACCEPTS_MAX 64 /* in one turn of the loop */
#define RETRY_MS 10    /* while no router takes a connection */
#define START_MS 5000  /* connections wait so long for a router to become ready, if no other can take them */

struct listener {
	struct up_accept *a;
	int fd;
	unsigned port; /* as in PORT_SHARE_CONNECTION */
	uv_poll_t poll;
};

struct channel {
	struct up_accept *a;
	const struct up_child *router; /* NULL: it does not run */
	int ours, theirs;              /* we keep its end, too, to get back the connections that it never takes */
	uv_poll_t poll;
	uint64_t opened_ms;
	uint32_t sent;     /* connections */
	uint32_t turns;    /* of its loop, at the last balancing */
	uint32_t standbys; /* listeners that it was sent */
	bool leaves, hangs;
};

struct waiting {
	STAILQ_ENTRY(waiting) link;
	struct port_share_msg connection;
};

struct up_accept {
	uv_loop_t *loop;
	struct listener listener[PORT_SHARE_LISTENERS_MAX];
	size_t listeners;
	struct channel channel[PORT_SHARE_ROUTERS_MAX];
	size_t routers; /* the highest number that a router has had */
	size_t next;
	int board_fd;
	struct port_share_board *board;
	STAILQ_HEAD(, waiting) waiting; /* nothing is accepted while it is not empty, but routers pass theirs back */
	unsigned waiting_n, waiting_max;
	uv_timer_t retry, balance;
};

/* --- passing connections to routers */

static enum up_spread_state state_of(const struct channel *c)
{
	if (c->router == NULL || c->leaves)
		return UP_SPREAD_AWAY;
	if (c->router->ready)
		return c->hangs ? UP_SPREAD_HANGS : UP_SPREAD_SERVES;
	return uv_now(c->a->loop) - c->opened_ms < START_MS ? UP_SPREAD_STARTS : UP_SPREAD_STUCK;
}

static void read_loads(const struct up_accept *a, struct up_spread_router *v)
{
	for (size_t i = 0; i < a->routers; i++) {
		v[i].connections = a->channel[i].sent - atomic_load(&a->board->router[i].closed);
		v[i].state = state_of(&a->channel[i]);
	}
}

/* True: a router has the connection, and it is closed here. */
static bool pass(struct up_accept *a, struct port_share_msg connection)
{
	struct up_spread_router v[PORT_SHARE_ROUTERS_MAX];
	size_t i;

	read_loads(a, v);
	while ((i = up_spread_choose(v, a->routers, a->next)) < a->routers) {
		if (port_share_send(a->channel[i].ours, connection)) {
			close(connection.fd);
			a->channel[i].sent++;
			a->next = i + 1;
			return true;
		}
		a->channel[i].leaves = errno == EPIPE;
		v[i].state = UP_SPREAD_AWAY;
	}
	return false;
}

static void on_acceptable(uv_poll_t *p, int status, int events);

static void on_retry(uv_timer_t *t)
{
	struct up_accept *a = t->data;
	struct waiting *w;

	while ((w = STAILQ_FIRST(&a->waiting)) != NULL) {
		if (!pass(a, w->connection))
			return;
		STAILQ_REMOVE_HEAD(&a->waiting, link);
		a->waiting_n--;
		free(w);
	}
	uv_timer_stop(t);
	for (size_t i = 0; i < a->listeners; i++)
		uv_poll_start(&a->listener[i].poll, UV_READABLE, on_acceptable);
}

/* New connections stay in the kernel's queue meanwhile. */
static void pause_accepting(struct up_accept *a)
{
	for (size_t i = 0; i < a->listeners; i++)
		uv_poll_stop(&a->listener[i].poll);
	uv_timer_start(&a->retry, on_retry, RETRY_MS, RETRY_MS);
}

/*
 * The supervisor needs descriptors to start the routers again.  The first connection without a request gives way, or
 * else the last one.
 */
static void close_one_waiting(struct up_accept *a)
{
	struct waiting *w = STAILQ_FIRST(&a->waiting);
	int unread;

	while (STAILQ_NEXT(w, link) != NULL && ioctl(w->connection.fd, FIONREAD, &unread) == 0 && unread > 0)
		w = STAILQ_NEXT(w, link);
	STAILQ_REMOVE(&a->waiting, w, waiting, link);
	a->waiting_n--;
	close(w->connection.fd);
	free(w);
}

static void pass_or_keep(struct up_accept *a, struct port_share_msg connection)
{
	struct waiting *w;

	if (pass(a, connection))
		return;
	w = mem_new(sizeof *w);
	w->connection = connection;
	STAILQ_INSERT_TAIL(&a->waiting, w, link);
	if (++a->waiting_n > a->waiting_max)
		close_one_waiting(a);
	pause_accepting(a);
}

static void on_acceptable(uv_poll_t *p, int status, int events)
{
	struct listener *l = p->data;

	(void)status, (void)events;
	for (int i = 0; i < ACCEPTS_MAX && STAILQ_EMPTY(&l->a->waiting); i++) {
		int fd = accept4(l->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

		if (fd < 0) {
			if (errno != EAGAIN) /* out of descriptors or memory */
				pause_accepting(l->a);
			return;
		}
		pass_or_keep(l->a, (struct port_share_msg){ PORT_SHARE_CONNECTION, l->port, fd });
	}
}

/* --- taking them back */

static void watch_listener(struct up_accept *a, int fd, unsigned port);

static bool next_connection(struct up_accept *a, int fd, struct port_share_msg *m)
{
	while (port_share_receive(fd, m)) {
		if (m->type == PORT_SHARE_CONNECTION && m->fd >= 0)
			return true;
		if (m->type == PORT_SHARE_LISTENER && m->fd >= 0 && a->listeners < PORT_SHARE_LISTENERS_MAX)
			watch_listener(a, m->fd, m->value);
		else if (m->fd >= 0)
			close(m->fd);
	}
	return false;
}

static void on_returned(uv_poll_t *p, int status, int events)
{
	struct channel *c = p->data;
	struct port_share_msg m;

	(void)status, (void)events;
	while (next_connection(c->a, c->ours, &m))
		pass_or_keep(c->a, m);
}

/* The channel may be chosen again, so only as many are read as it can have had. */
static void take_back_unread(struct channel *c, uint32_t most)
{
	struct port_share_msg m;

	c->standbys = 0; /* they may be among the unread messages */
	for (; most > 0 && next_connection(c->a, c->theirs, &m); most--) {
		c->sent--;
		pass_or_keep(c->a, m);
	}
}

static void send_standbys(struct channel *c)
{
	for (; c->standbys < c->a->listeners; c->standbys++) {
		const struct listener *l = &c->a->listener[c->standbys];

		if (!port_share_send(c->ours,
		                     (struct port_share_msg){ PORT_SHARE_STANDBY, 2 * c->standbys + l->port, l->fd }))
			return;
	}
}

/* Every router gets a message each time, so one whose loop has not turned since the last time hangs. */
static void on_balance(uv_timer_t *t)
{
	struct up_accept *a = t->data;
	struct up_spread_router v[PORT_SHARE_ROUTERS_MAX];

	for (size_t i = 0; i < a->routers; i++) {
		struct channel *c = &a->channel[i];
		uint32_t turns = atomic_load(&a->board->router[i].turns);

		c->hangs = c->router != NULL && c->router->ready && turns == c->turns;
		c->turns = turns;
	}
	read_loads(a, v);
	for (size_t i = 0; i < a->routers; i++) {
		const struct port_share_msg shed = { PORT_SHARE_SHED, up_spread_excess(v, a->routers, i), -1 };

		if (v[i].state == UP_SPREAD_HANGS)
			take_back_unread(&a->channel[i], v[i].connections);
		if (v[i].state == UP_SPREAD_SERVES)
			send_standbys(&a->channel[i]);
		if (v[i].state != UP_SPREAD_AWAY)
			port_share_send(a->channel[i].ours, shed);
	}
}

/* --- routers that start and end */

static void open_channel(struct up_accept *a, const struct up_child *router, int ours, int theirs)
{
	struct channel *c = &a->channel[router->number - 1];

	*c = (struct channel){ .a = a, .router = router, .ours = ours, .theirs = theirs, .opened_ms = uv_now(a->loop) };
	uv_poll_init(a->loop, &c->poll, c->ours);
	c->poll.data = c;
	uv_poll_start(&c->poll, UV_READABLE, on_returned);
	if (router->number > a->routers)
		a->routers = router->number;
	if (!uv_is_active((uv_handle_t *)&a->balance))
		uv_timer_start(&a->balance, on_balance, PORT_SHARE_BALANCE_MS, PORT_SHARE_BALANCE_MS);
}

int up_accept_attach(struct up_accept *a, const struct up_child *router)
{
	struct port_share_router *counts = &a->board->router[router->number - 1];
	int fds[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) != 0)
		return -1;
	if (!port_share_send(fds[0], (struct port_share_msg){ PORT_SHARE_BOARD, 0, a->board_fd })) {
		close(fds[0]);
		close(fds[1]);
		return -1;
	}
	atomic_store(&counts->turns, 0);
	atomic_store(&counts->closed, 0);
	open_channel(a, router, fds[0], fds[1]);
	send_standbys(&a->channel[router->number - 1]);
	return fds[1];
}

/* libuv needs the handle until the next turn of the loop; this router is not started again before that. */
static void end_channel(struct channel *c)
{
	c->router = NULL;
	uv_close((uv_handle_t *)&c->poll, NULL);
	close(c->ours);
	close(c->theirs);
}

void up_accept_detach(struct up_accept *a, const struct up_child *router)
{
	struct channel *c = &a->channel[router->number - 1];

	if (c->router == NULL)
		return;
	c->router = NULL;
	on_returned(&c->poll, 0, 0);
	take_back_unread(c, UINT32_MAX);
	end_channel(c);
}

/* --- a router that listens by itself */

/* -1 if it has none, as in earlier versions. */
static int reach_door(const struct up_child *router)
{
	char *path = mem_fmt("%s/" PORT_SHARE_DOOR, router->up->home);
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd >= 0 && unix_socket_connect(fd, path) != 0) {
		close(fd);
		fd = -1;
	}
	free(path);
	return fd;
}

bool up_accept_invite(struct up_accept *a, const struct up_child *router)
{
	int door = reach_door(router), theirs = door >= 0 ? up_accept_attach(a, router) : -1;
	bool sent = theirs >= 0 && port_share_send(door, (struct port_share_msg){ PORT_SHARE_CHANNEL, 0, theirs });

	if (door >= 0)
		close(door);
	return sent;
}

/* After the shutdown the router keeps the connections that it wants to pass back. */
bool up_accept_release(struct up_accept *a, const struct up_child *router)
{
	struct channel *c = &a->channel[router->number - 1];
	int door = reach_door(router);
	bool sent = door >= 0 && close(door) == 0;

	shutdown(c->ours, SHUT_RD);
	on_returned(&c->poll, 0, 0);
	for (const struct listener *l = a->listener; sent && l < a->listener + a->listeners; l++)
		sent = port_share_send(c->ours, (struct port_share_msg){ PORT_SHARE_LISTENER, l->port, l->fd });
	sent = sent && port_share_send(c->ours, (struct port_share_msg){ PORT_SHARE_ALONE, 0, -1 });
	end_channel(c);
	return sent;
}

bool up_accept_listens(const struct up_accept *a)
{
	return a->listeners > 0;
}

bool up_accept_holds_connections(const struct up_accept *a)
{
	return !STAILQ_EMPTY(&a->waiting);
}

/* --- the ports */

static void watch_listener(struct up_accept *a, int fd, unsigned port)
{
	struct listener *l = &a->listener[a->listeners++];

	*l = (struct listener){ .a = a, .fd = fd, .port = port };
	uv_poll_init(a->loop, &l->poll, fd); /* which makes it non-blocking */
	l->poll.data = l;
	uv_poll_start(&l->poll, UV_READABLE, on_acceptable);
}

/* False with errno. */
static bool add_listener(struct up_accept *a, struct endpoint at, unsigned port)
{
	int fd = startup_bind(&at), error;

	if (fd < 0)
		return false;
	if (listen(fd, BACKLOG) != 0) {
		error = errno;
		close(fd);
		errno = error;
		return false;
	}
	watch_listener(a, fd, port);
	return true;
}

/* localhost is [::1] as well, as for a router that listens by itself (http/http.h). */
static int open_port(struct up_accept *a, const struct endpoint *at, unsigned port)
{
	for (size_t i = 0; i < a->listeners; i++)
		if (a->listener[i].port == port)
			return 0;
	if (!add_listener(a, *at, port))
		return startup_refuse(at);
	if (strcmp(at->host, "localhost") == 0 && !add_listener(a, (struct endpoint){ "::1", at->port }, port) &&
	    errno == EADDRINUSE)
		log_warn("another program serves at [::1]:%d, so clients of localhost may reach it instead", at->port);
	return 0;
}

int up_accept_listen(struct up *u)
{
	int code = open_port(u->accept, &u->at, 0);
	struct endpoint tls;

	if (code == 0 && u->tls.listen != NULL && endpoint_parse(u->tls.listen, &tls))
		code = open_port(u->accept, &tls, 1);
	return code;
}

/* --- a hand-over */

void up_accept_describe(const struct up_accept *a, struct handover *h)
{
	const struct waiting *w;

	h->fd[HANDOVER_BOARD] = a->board_fd;
	for (const struct listener *l = a->listener; l < a->listener + a->listeners; l++)
		MEM_PUSH(h->sockets, h->sockets_n, (struct handover_socket){ l->fd, (int)l->port, true });
	for (w = STAILQ_FIRST(&a->waiting); w != NULL; w = STAILQ_NEXT(w, link))
		MEM_PUSH(h->sockets, h->sockets_n,
		         (struct handover_socket){ w->connection.fd, (int)w->connection.value, false });
}

void up_accept_describe_channel(const struct up_accept *a, const struct up_child *router, struct handover_child *out)
{
	const struct channel *c = &a->channel[router->number - 1];

	out->ours = c->ours;
	out->theirs = c->theirs;
	out->sent_low = (int)(c->sent & UINT16_MAX);
	out->sent_high = (int)(c->sent >> 16);
}

void up_accept_adopt_channel(struct up_accept *a, const struct up_child *router, const struct handover_child *its)
{
	open_channel(a, router, its->ours, its->theirs);
	a->channel[router->number - 1].sent = (uint32_t)its->sent_high << 16 | (uint32_t)its->sent_low;
}

/* No channel is adopted yet, so the connections wait for the first retry. */
static void adopt_sockets(struct up_accept *a, const struct handover *h)
{
	for (size_t i = 0; i < h->sockets_n; i++) {
		const struct handover_socket *s = &h->sockets[i];

		if (!s->listens)
			pass_or_keep(a, (struct port_share_msg){ PORT_SHARE_CONNECTION, (uint32_t)s->port, s->fd });
		else if (a->listeners < PORT_SHARE_LISTENERS_MAX)
			watch_listener(a, s->fd, (unsigned)s->port);
	}
}

/* --- the start and the end */

int up_accept_open(struct up *u)
{
	int fd = u->taken != NULL ? u->taken->fd[HANDOVER_BOARD] : port_share_board_new();
	struct port_share_board *board = fd >= 0 ? port_share_board_open(fd) : NULL;
	struct up_accept *a;

	if (board == NULL) {
		log_err("cannot create shared memory for the routers: %m");
		if (fd >= 0)
			close(fd);
		return DDB_EXIT_IO;
	}
	a = u->accept = mem_new(sizeof *a);
	a->loop = &u->loop;
	a->routers = 1;
	a->board_fd = fd;
	a->board = board;
	STAILQ_INIT(&a->waiting);
	uv_timer_init(a->loop, &a->retry);
	uv_timer_init(a->loop, &a->balance);
	a->retry.data = a->balance.data = a;
	descriptors_raise_limit(); /* while all routers restart, their connections wait here */
	a->waiting_max = descriptors_available().clients;
	if (u->taken != NULL)
		adopt_sockets(a, u->taken);
	return 0;
}

void up_accept_stopping(struct up_accept *a)
{
	if (a != NULL)
		atomic_store(&a->board->stopping, true);
}

void up_accept_end(struct up_accept *a)
{
	struct waiting *w;

	if (a == NULL)
		return;
	uv_timer_stop(&a->retry);
	uv_timer_stop(&a->balance);
	for (; a->listeners > 0; a->listeners--) {
		uv_close((uv_handle_t *)&a->listener[a->listeners - 1].poll, NULL);
		close(a->listener[a->listeners - 1].fd);
	}
	while ((w = STAILQ_FIRST(&a->waiting)) != NULL) {
		STAILQ_REMOVE_HEAD(&a->waiting, link);
		close(w->connection.fd);
		free(w);
	}
}

void up_accept_free(struct up_accept *a)
{
	if (a == NULL)
		return;
	up_accept_end(a);
	port_share_board_close(a->board);
	close(a->board_fd);
	free(a);
}
