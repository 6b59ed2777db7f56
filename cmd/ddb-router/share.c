#include "share.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/log.h"
#include "base/mem.h"
#include "os/unix_socket.h"
#include "route/router.h"

#define PASS_MS 1000 /* the channel has room for some hundred connections; beyond them the supervisor must read */
#define SILENCE_MS (2 * PORT_SHARE_BALANCE_MS)
#define STANDBY_MS 10 /* after that, between two looks for connections */
#define STANDBY_ACCEPTS_MAX 16

bool share_open(struct share *s, int channel, unsigned number)
{
	struct port_share_msg m;

	if (port_share_receive(channel, &m) && m.type == PORT_SHARE_BOARD && m.fd >= 0) {
		s->board = port_share_board_open(m.fd);
		close(m.fd);
	}
	if (s->board == NULL) {
		log_err("--share-fd %d: not a channel from `ddb up --routers`; this option is for internal use only",
		        channel);
		return false;
	}
	s->own = &s->board->router[number - 1];
	s->channel = channel;
	s->received = 0;
	return true;
}

/* Only plain connections are passed, and only the first port can be plain. */
bool share_pass(void *share, int fd)
{
	struct share *s = share;
	struct pollfd room = { .fd = s->channel, .events = POLLOUT };

	while (!port_share_send(s->channel, (struct port_share_msg){ PORT_SHARE_CONNECTION, 0, fd })) {
		s->jammed = s->jammed || errno != EAGAIN || poll(&room, 1, PASS_MS) == 0;
		if (s->jammed)
			return false;
	}
	s->jammed = false;
	return true;
}

/* The supervisor hangs.  A connection that is passed back would wait for it. */
static void on_silence(uv_timer_t *t)
{
	struct share *s = t->data;
	int fd;

	listen_shed(s->servers, 0);
	for (size_t i = 0; i < ARRAY_LEN(s->standby); i++)
		for (int k = 0; k < STANDBY_ACCEPTS_MAX && s->standby[i].fd >= 0; k++) {
			if ((fd = accept4(s->standby[i].fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC)) < 0)
				break;
			http_adopt(s->servers->server[s->standby[i].port], fd);
		}
}

static void set_standby(struct share *s, size_t i, int fd, unsigned port)
{
	if (s->standby[i].fd >= 0)
		close(s->standby[i].fd);
	s->standby[i].fd = fd;
	s->standby[i].port = port;
}

static void end_standby(struct share *s)
{
	uv_timer_stop(&s->silence);
	for (size_t i = 0; i < ARRAY_LEN(s->standby); i++)
		set_standby(s, i, -1, 0);
}

/* Returns whether the router is alone from now on. */
static bool receive_all(struct share *s)
{
	struct port_share_msg m;

	while (port_share_receive(s->channel, &m)) {
		uv_timer_start(&s->silence, on_silence, SILENCE_MS, STANDBY_MS);
		s->received += m.type == PORT_SHARE_CONNECTION;
		if (m.type == PORT_SHARE_CONNECTION && m.fd >= 0 && m.value < s->servers->n)
			http_adopt(s->servers->server[m.value], m.fd);
		else if (m.type == PORT_SHARE_LISTENER && m.fd >= 0 && m.value < s->servers->n)
			http_take_listener(s->servers->server[m.value], m.fd);
		else if (m.type == PORT_SHARE_STANDBY && m.value / 2 < ARRAY_LEN(s->standby) &&
		         m.value % 2 < s->servers->n)
			set_standby(s, m.value / 2, m.fd, m.value % 2);
		else if (m.type == PORT_SHARE_ALONE)
			return true;
		else if (m.type == PORT_SHARE_SHED)
			listen_shed(s->servers, m.value);
		else if (m.fd >= 0)
			close(m.fd);
	}
	if (errno == EPIPE)
		uv_poll_stop(&s->poll);
	return false;
}

static void on_door(uv_poll_t *p, int status, int events);

static void on_channel_closed(uv_handle_t *h)
{
	struct share *s = h->data;

	if (s->door_path != NULL)
		uv_poll_start(&s->door_poll, UV_READABLE, on_door);
}

static void cease_sharing(struct share *s)
{
	listen_shed(s->servers, 0);
	end_standby(s);
	uv_prepare_stop(&s->turn);
	uv_close((uv_handle_t *)&s->poll, on_channel_closed);
	close(s->channel);
	share_close(s);
	s->router->board = NULL;
}

static void on_readable(uv_poll_t *p, int status, int events)
{
	(void)status, (void)events;
	if (receive_all(p->data))
		cease_sharing(p->data);
}

static void on_turn(uv_prepare_t *p)
{
	struct share *s = p->data;
	unsigned open = listen_connections(s->servers);

	atomic_store_explicit(&s->own->closed, s->received - open, memory_order_relaxed);
	atomic_fetch_add_explicit(&s->own->turns, 1, memory_order_relaxed);
	if (open == 0 && s->empty != NULL)
		s->empty();
}

static void begin_sharing(struct share *s)
{
	s->router->board = s->board;
	uv_poll_init(s->router->loop, &s->poll, s->channel);
	s->poll.data = s;
	uv_poll_start(&s->poll, UV_READABLE, on_readable);
	uv_prepare_start(&s->turn, on_turn);
}

static void give_listeners(struct share *s, uint32_t port)
{
	int fds[HTTP_LISTENERS_MAX];
	size_t n = http_give_listeners(s->servers->server[port], share_pass, s, fds);

	for (size_t i = 0; i < n; i++) {
		if (!port_share_send(s->channel, (struct port_share_msg){ PORT_SHARE_LISTENER, port, fds[i] }))
			log_err("cannot pass the port to the supervisor: %m; restart this router");
		close(fds[i]);
	}
}

static void on_door(uv_poll_t *p, int status, int events)
{
	struct share *s = p->data;
	struct port_share_msg m;

	(void)status, (void)events;
	if (!port_share_receive(s->door, &m) || m.fd < 0)
		return;
	if (m.type != PORT_SHARE_CHANNEL || !share_open(s, m.fd, 1)) {
		close(m.fd);
		return;
	}
	uv_poll_stop(p);
	begin_sharing(s);
	for (uint32_t port = 0; port < s->servers->n; port++)
		give_listeners(s, port);
}

/* Without a door the supervisor restarts this router when their number changes. */
static void open_door(struct share *s, const char *home)
{
	char *path = mem_fmt("%s/" PORT_SHARE_DOOR, home);

	s->door = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (s->door >= 0 && unix_socket_bind(s->door, path) == 0) {
		s->door_path = path;
		uv_poll_init(s->router->loop, &s->door_poll, s->door);
		s->door_poll.data = s;
		return;
	}
	if (s->door >= 0)
		close(s->door);
	free(path);
}

static void close_door(struct share *s)
{
	uv_close((uv_handle_t *)&s->door_poll, NULL);
	unlink(s->door_path);
	close(s->door);
	free(s->door_path);
	s->door_path = NULL;
}

void share_start(struct share *s, struct router *r, struct listen *servers, const char *home)
{
	s->router = r;
	s->servers = servers;
	uv_prepare_init(r->loop, &s->turn);
	uv_timer_init(r->loop, &s->silence);
	s->turn.data = s->silence.data = s;
	for (size_t i = 0; i < ARRAY_LEN(s->standby); i++)
		s->standby[i].fd = -1;
	if (home != NULL)
		open_door(s, home);
	if (s->board != NULL)
		begin_sharing(s);
	else if (s->door_path != NULL)
		uv_poll_start(&s->door_poll, UV_READABLE, on_door);
}

/* After the shutdown the supervisor's sends fail, so no connection can be left behind in the channel. */
static void take_no_more(struct share *s)
{
	shutdown(s->channel, SHUT_RD);
	receive_all(s);
	end_standby(s);
}

void share_leave(struct share *s, void (*empty)(void))
{
	take_no_more(s);
	listen_shed(s->servers, HTTP_SHED_ALL);
	s->empty = empty;
}

void share_stop(struct share *s)
{
	if (s->servers == NULL)
		return;
	if (s->board != NULL) {
		take_no_more(s);
		uv_close((uv_handle_t *)&s->poll, NULL);
	}
	if (s->door_path != NULL)
		close_door(s);
	uv_close((uv_handle_t *)&s->silence, NULL);
	uv_close((uv_handle_t *)&s->turn, NULL);
	s->servers = NULL;
}

void share_close(struct share *s)
{
	port_share_board_close(s->board);
	s->board = NULL;
}
