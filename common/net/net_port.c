#include "net/net_port.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/log.h"
#include "base/mem.h"
#include "net/net_core.h"
#include "net/port_share.h"
#include "os/descriptors.h"
#include "os/endpoint.h"
#include "os/unix_socket.h"

struct net_port {
	const struct net_addr *addr;
	int listener;     /* -1 until a sibling has sent it */
	int door, events; /* -1 without siblings.  events is an epoll descriptor with all the others */
	char *doors;      /* their paths up to the number */
	struct stat file; /* of a unix: address */
	/* Connections to the door whose one message has not come yet.  A sibling has one at a time. */
	int visitors[ENDPOINT_SIBLINGS_MAX];
	size_t visitors_n;
};

/* --- doors */

static char *door_path(const struct net_port *p, unsigned sibling)
{
	return mem_fmt("%s-%u.sock", p->doors, sibling);
}

/* A socket to which `how` was applied, or -1 with errno. */
static int door_socket(const struct net_port *p, unsigned sibling, int (*how)(int fd, const char *path))
{
	char *path = door_path(p, sibling);
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int error = fd < 0 || how(fd, path) != 0 ? errno : 0;

	if (fd >= 0 && error != 0)
		close(fd);
	free(path);
	errno = error;
	return error == 0 ? fd : -1;
}

/* 0, or an errno. */
static int tell_sibling(const struct net_port *p, unsigned sibling, enum port_share_type type, int fd)
{
	int door = door_socket(p, sibling, unix_socket_connect), error;

	if (door < 0)
		return errno;
	error = port_share_send(door, (struct port_share_msg){ type, p->addr->sibling, fd }) ? 0 : errno;
	close(door);
	return error;
}

static bool is_absence(int error)
{
	return error == ENOENT || error == ECONNREFUSED || error == EPIPE || error == ECONNRESET;
}

/* Returns whether any sibling runs or hangs. */
static bool ask_siblings(const struct net_port *p)
{
	bool any = false;

	for (unsigned k = 1; k <= ENDPOINT_SIBLINGS_MAX; k++) {
		int error = k != p->addr->sibling ? tell_sibling(p, k, PORT_SHARE_ASK, -1) : ENOENT;

		any |= error == 0 || error == EAGAIN;
	}
	return any;
}

static bool add_event(const struct net_port *p, int fd)
{
	return epoll_ctl(p->events, EPOLL_CTL_ADD, fd, &(struct epoll_event){ .events = EPOLLIN }) == 0;
}

static void close_door(struct net_port *p)
{
	if (p->door >= 0) {
		char *path = door_path(p, p->addr->sibling);

		unlink(path);
		free(path);
		close(p->door);
	}
	if (p->events >= 0)
		close(p->events);
	p->door = p->events = -1;
}

/* The queue is bounded, because the descriptors in all queues count against the limit of each sender. */
static bool open_door(struct net_port *p)
{
	return (p->events = epoll_create1(EPOLL_CLOEXEC)) >= 0 &&
	       (p->door = door_socket(p, p->addr->sibling, unix_socket_bind)) >= 0 &&
	       listen(p->door, (int)descriptors_available().greetings) == 0 && add_event(p, p->door);
}

/* --- the listening socket */

/* Takes ownership of fd, which may be -1. */
static void take_listener(struct net_port *p, int fd)
{
	if (fd >= 0 && p->listener < 0 && listen(fd, NET_ADDR_BACKLOG) == 0 && add_event(p, fd))
		p->listener = fd;
	else if (fd >= 0)
		close(fd);
}

bool net_port_seek(struct net_port *p)
{
	if (p->listener < 0)
		take_listener(p, net_addr_bind(p->addr, &p->file));
	if (p->listener < 0)
		ask_siblings(p);
	return p->listener >= 0;
}

static bool is_port_free(struct net_port *p)
{
	int fd = net_addr_bind(p->addr, &p->file);

	return fd >= 0 && close(fd) == 0;
}

/*
 * A process opens its door before it listens, and closes it afterwards.  So a busy port without a door is that of a
 * stranger, unless the last sibling has ended between the two looks.  False with errno.
 */
static bool join_siblings(struct net_port *p, const char *dir)
{
	char host[NI_MAXHOST] = "";

	getnameinfo((const struct sockaddr *)&p->addr->sock, p->addr->sock_n, host, sizeof host, NULL, 0,
	            NI_NUMERICHOST);
	p->doors = mem_fmt("%s/port-%s-%u", dir, host, p->addr->port);
	mkdir(dir, 0700);
	return (is_port_free(p) || (errno == EADDRINUSE && ask_siblings(p)) || is_port_free(p)) && open_door(p);
}

struct net_port *net_port_open(const struct net_addr *a, const char *doors)
{
	struct net_port *p = mem_new(sizeof *p);

	*p = (struct net_port){ .addr = a, .listener = -1, .door = -1, .events = -1 };
	errno = EOPNOTSUPP;
	if (a->host != NULL && doors != NULL && join_siblings(p, doors))
		return p;
	if (a->sibling > 1) {
		log_err("%s: cannot listen: %m", a->text);
	} else { /* a disk without room for a door does not stop the first process */
		close_door(p);
		p->listener = net_addr_listen(a, &p->file);
	}
	if (p->listener >= 0)
		return p;
	net_port_close(p);
	return NULL;
}

void net_port_close(struct net_port *p)
{
	if (p->listener >= 0) {
		net_addr_unlink(p->addr, &p->file);
		close(p->listener);
	}
	close_door(p);
	while (p->visitors_n > 0)
		close(p->visitors[--p->visitors_n]);
	free(p->doors);
	free(p);
}

int net_port_fd(const struct net_port *p)
{
	return p->events >= 0 ? p->events : p->listener;
}

/* --- connections */

/* False if no visitor has spoken or left.  *m stays as it is if one has left. */
static bool hear_visitor(struct net_port *p, struct port_share_msg *m)
{
	for (size_t i = 0; i < p->visitors_n; i++) {
		if (!port_share_receive(p->visitors[i], m) && errno == EAGAIN)
			continue;
		epoll_ctl(p->events, EPOLL_CTL_DEL, p->visitors[i], NULL);
		close(p->visitors[i]);
		p->visitors[i] = p->visitors[--p->visitors_n];
		return true;
	}
	return false;
}

/* False with errno. */
static bool admit_visitor(struct net_port *p)
{
	int fd = accept4(p->door, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

	if (fd >= 0 && p->visitors_n < ARRAY_LEN(p->visitors) && add_event(p, fd))
		p->visitors[p->visitors_n++] = fd;
	else if (fd >= 0)
		close(fd);
	return fd >= 0;
}

static int accept_at_door(struct net_port *p)
{
	struct port_share_msg m = { .fd = -1 };

	if (!hear_visitor(p, &m) && !admit_visitor(p))
		return -1;
	if (m.type == PORT_SHARE_CONNECTION && m.fd >= 0)
		return m.fd;
	if (m.type == PORT_SHARE_ASK && p->listener >= 0)
		tell_sibling(p, m.value, PORT_SHARE_LISTENER, p->listener);
	if (m.type == PORT_SHARE_LISTENER)
		take_listener(p, m.fd);
	else if (m.fd >= 0)
		close(m.fd);
	errno = ECONNABORTED;
	return -1;
}

int net_port_accept(struct net_port *p)
{
	if (p->door >= 0) {
		int fd = accept_at_door(p);

		if (fd >= 0 || errno != EAGAIN || p->listener < 0)
			return fd;
	}
	return accept4(p->listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
}

static enum net_port_verdict pass_on(const struct net_port *p, unsigned sibling, int fd)
{
	int error = p->door >= 0 ? tell_sibling(p, sibling, PORT_SHARE_CONNECTION, fd) : ENOENT;

	if (error == 0)
		return NET_PORT_DONE;
	if (!is_absence(error) && poll(&(struct pollfd){ .fd = fd }, 1, 0) == 0)
		return NET_PORT_FULL;
	net_reset_at_close(fd); /* an orderly end would answer a knock */
	return NET_PORT_DONE;
}

enum net_port_verdict net_port_sort(struct net_port *p, int fd)
{
	uint8_t first = 0;
	unsigned sibling;

	if (p->addr->host == NULL)
		return NET_PORT_OURS;
	if (recv(fd, &first, 1, MSG_PEEK) < 0)
		return errno == EAGAIN || errno == EINTR ? NET_PORT_EARLY : NET_PORT_DONE;
	sibling = first > NET_ADDR_SIBLING_BYTE + 1 ? first - NET_ADDR_SIBLING_BYTE : 1;
	if (sibling != p->addr->sibling)
		return pass_on(p, sibling, fd);
	return sibling == 1 || recv(fd, &first, 1, 0) == 1 ? NET_PORT_OURS : NET_PORT_DONE;
}
