#include "net/net_knock.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "net/net_core.h"
#include "net/net_tcp.h"

bool net_knock_send_large(int fd)
{
	const uint8_t record[NET_KNOCK_LARGE_BYTES] = { 22, 3, 1, 0x40, 0 }; /* of a handshake, and 16 KB long */

	return send(fd, record, sizeof record, MSG_NOSIGNAL) == sizeof record;
}

static enum net_knock_state send_knock(struct net_knock *k)
{
	k->rtt_us = net_tcp_read(k->fd).rtt_us;
	if (!net_addr_select(k->fd, k->sibling) || (k->large && !net_knock_send_large(k->fd)) ||
	    shutdown(k->fd, SHUT_WR) != 0)
		return NET_KNOCK_FAILED;
	return NET_KNOCK_WAITING;
}

/* An earlier version may close a large knock unread, which causes a reset.  For a further sibling that is a refusal. */
static enum net_knock_state read_answer(const struct net_knock *k)
{
	uint8_t ignored[NET_KNOCK_LARGE_BYTES];
	ssize_t n = recv(k->fd, ignored, sizeof ignored, 0);

	if (n == 0 || (n < 0 && k->large && k->sibling == 1 && errno == ECONNRESET))
		return NET_KNOCK_ANSWERED;
	return n > 0 || errno == EAGAIN || errno == EINTR ? NET_KNOCK_WAITING : NET_KNOCK_FAILED;
}

static void on_knock_poll(uv_poll_t *handle, int status, int events)
{
	struct net_knock *k = (struct net_knock *)handle;

	(void)events;
	if (k->state == NET_KNOCK_CONNECTING)
		k->state = status < 0 ? NET_KNOCK_FAILED : send_knock(k);
	else
		k->state = read_answer(k);
	if (k->state == NET_KNOCK_WAITING)
		uv_poll_start(handle, UV_READABLE, on_knock_poll);
	else
		uv_poll_stop(handle);
	if (k->state == NET_KNOCK_ANSWERED && k->answered != NULL)
		k->answered(k->arg);
}

struct net_knock *net_knock_new(struct net *n, const struct net_addr *to, bool large, void (*answered)(void *arg),
                                void *arg)
{
	int fd = net_addr_connect(to);
	struct net_knock *k;

	if (fd < 0)
		return NULL;
	k = mem_new(sizeof *k);
	*k = (struct net_knock){
		.net = n, .fd = fd, .large = large, .began_ms = clock_ms(), .answered = answered, .arg = arg
	};
	k->sibling = to->sibling;
	uv_poll_init(n->loop, &k->poll, fd);
	uv_poll_start(&k->poll, UV_WRITABLE, on_knock_poll);
	n->handles++;
	n->knocks++;
	return k;
}

enum net_knock_state net_knock_state(const struct net_knock *k)
{
	return k != NULL ? k->state : NET_KNOCK_FAILED;
}

static void on_knock_closed(uv_handle_t *handle)
{
	struct net *n = ((struct net_knock *)handle)->net;

	free(handle);
	net_handle_closed(n);
}

void net_knock_free(struct net_knock *k)
{
	if (k == NULL)
		return;
	uv_close((uv_handle_t *)&k->poll, on_knock_closed);
	if (k->state == NET_KNOCK_WAITING)
		net_reset_at_close(k->fd);
	close(k->fd);
}
