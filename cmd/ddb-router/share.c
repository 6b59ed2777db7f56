#include "share.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/log.h"

#define PASS_MS 1000 /* the channel has room for some hundred connections; beyond them the supervisor must read */

bool share_open(struct share *s, int channel, unsigned number)
{
	struct port_share_msg m;

	if (port_share_receive(channel, &m) && m.type == PORT_SHARE_BOARD && m.fd >= 0) {
		s->board = port_share_board_open(m.fd);
		close(m.fd);
	}
	if (s->board == NULL) {
		log_err("--share-fd %d: not a channel from `ddb up --routers`, which alone gives this option", channel);
		return false;
	}
	s->own = &s->board->router[number - 1];
	s->channel = channel;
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

static void receive_all(struct share *s)
{
	struct port_share_msg m;

	while (port_share_receive(s->channel, &m)) {
		s->received += m.type == PORT_SHARE_CONNECTION;
		if (m.type == PORT_SHARE_CONNECTION && m.fd >= 0 && m.value < s->servers->n)
			http_adopt(s->servers->server[m.value], m.fd);
		else if (m.type == PORT_SHARE_SHED)
			listen_shed(s->servers, m.value);
		else if (m.fd >= 0)
			close(m.fd);
	}
	if (errno == EPIPE)
		uv_poll_stop(&s->poll);
}

static void on_readable(uv_poll_t *p, int status, int events)
{
	(void)status, (void)events;
	receive_all(p->data);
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

void share_start(struct share *s, uv_loop_t *loop, struct listen *servers)
{
	s->servers = servers;
	uv_poll_init(loop, &s->poll, s->channel);
	uv_prepare_init(loop, &s->turn);
	s->poll.data = s->turn.data = s;
	uv_poll_start(&s->poll, UV_READABLE, on_readable);
	uv_prepare_start(&s->turn, on_turn);
}

/* After the shutdown the supervisor's sends fail, so no connection can be left behind in the channel. */
static void take_no_more(struct share *s)
{
	shutdown(s->channel, SHUT_RD);
	receive_all(s);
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
	take_no_more(s);
	uv_close((uv_handle_t *)&s->poll, NULL);
	uv_close((uv_handle_t *)&s->turn, NULL);
	s->servers = NULL;
}

void share_close(struct share *s)
{
	port_share_board_close(s->board);
	s->board = NULL;
}
