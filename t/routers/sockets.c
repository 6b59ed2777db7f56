/*
 * The system calls for sockets.  Host a has the address 127.0.0.1, host b 127.0.0.2, and so on.  No real socket is ever
 * made, and the descriptors are so high that the real kernel knows none of them.
 */
#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/mem.h"
#include "routers.h"
#include "t/lib/heap.h"

#define FD_FIRST (1 << 30)
#define SOCKETS_MAX 65536 /* of a seed; no descriptor is used twice */
#define LISTENERS_MAX 8   /* of a host */

int __real_close(int fd);

static struct socket sockets[SOCKETS_MAX], *listeners[HOSTS][LISTENERS_MAX];
static size_t sockets_n;

static int fails(int error)
{
	errno = error;
	return -1;
}

struct socket *sockets_new(struct host *h)
{
	if (sockets_n == SOCKETS_MAX)
		world_fail("storm: the processes have made %d sockets", SOCKETS_MAX);
	sockets[sockets_n] = (struct socket){ .host = h, .boot = h->boots };
	return &sockets[sockets_n++];
}

static int own(struct socket *s)
{
	s->owner = world.running;
	s->owner->sockets++;
	return FD_FIRST + (int)(s - sockets);
}

static struct socket *socket_at(int fd)
{
	assert(fd >= FD_FIRST && sockets[fd - FD_FIRST].owner == world.running);
	return &sockets[fd - FD_FIRST];
}

struct socket *sockets_listener(const struct host *h, uint16_t port)
{
	for (size_t i = 0; i < LISTENERS_MAX; i++) {
		struct socket *s = listeners[h->index][i];

		if (s != NULL && !s->closed && s->port == port)
			return s;
	}
	return NULL;
}

int sockets_ready(int fd)
{
	const struct socket *s = socket_at(fd);

	if (s->error != 0)
		return SOCKET_FAILED;
	if (s->state == SOCKET_LISTENING)
		return s->next != NULL ? UV_READABLE : 0;
	return (s->in.n > 0 || s->eof ? UV_READABLE : 0) | (tcp_room(s) > 0 ? UV_WRITABLE : 0);
}

/* Buffers and events are the kernel's memory. */
static void close_socket(struct socket *s)
{
	int64_t *counted = heap_count(NULL);

	s->owner->sockets--;
	tcp_close(s);
	heap_count(counted);
}

void sockets_close_all(struct process *p)
{
	for (struct socket *s = sockets; p->sockets > 0; s++)
		if (s->owner == p)
			close_socket(s);
}

/* --- making and closing */

WRAP(int, socket, int family, int type, int protocol)
{
	(void)family, (void)type, (void)protocol;
	return own(sockets_new(world.running->host));
}

WRAP(int, socketpair, int family, int type, int protocol, int fd[2])
{
	for (int i = 0; i < 2; i++)
		fd[i] = __wrap_socket(family, type, protocol);
	for (int i = 0; i < 2; i++) {
		struct socket *s = socket_at(fd[i]);

		s->state = SOCKET_OPEN;
		s->to = s->host;
		s->peer = socket_at(fd[1 - i]);
	}
	return 0;
}

WRAP(int, close, int fd)
{
	if (fd < FD_FIRST)
		return __real_close(fd);
	close_socket(socket_at(fd));
	return 0;
}

WRAP(int, setsockopt, int fd, int level, int name, const void *value, socklen_t n)
{
	(void)fd, (void)level, (void)name, (void)value, (void)n;
	return 0;
}

WRAP(int, getsockopt, int fd, int level, int name, void *value, socklen_t *n)
{
	if (level != SOL_SOCKET || name != SO_ERROR || *n != sizeof(int))
		return fails(ENOPROTOOPT);
	*(int *)value = socket_at(fd)->error;
	return 0;
}

/* --- addresses */

static struct host *host_at(const struct sockaddr *addr)
{
	uint32_t index = ntohl(((const struct sockaddr_in *)addr)->sin_addr.s_addr) - INADDR_LOOPBACK;

	return addr->sa_family == AF_INET && index < HOSTS ? &world.host[index] : NULL;
}

static uint16_t port_at(const struct sockaddr *addr)
{
	return ntohs(((const struct sockaddr_in *)addr)->sin_port);
}

static int put_addr(const struct host *h, uint16_t port, struct sockaddr *addr, socklen_t *n)
{
	const struct sockaddr_in in = { AF_INET, htons(port), { htonl(INADDR_LOOPBACK + h->index) }, { 0 } };

	memcpy(addr, &in, *n = sizeof in);
	return 0;
}

WRAP(int, getsockname, int fd, struct sockaddr *addr, socklen_t *n)
{
	return put_addr(socket_at(fd)->host, socket_at(fd)->port, addr, n);
}

WRAP(int, getpeername, int fd, struct sockaddr *addr, socklen_t *n)
{
	return put_addr(socket_at(fd)->to, socket_at(fd)->port, addr, n);
}

WRAP(int, bind, int fd, const struct sockaddr *addr, socklen_t n)
{
	struct socket *s = socket_at(fd);

	(void)n;
	if (host_at(addr) != s->host)
		return fails(EADDRNOTAVAIL);
	s->port = port_at(addr);
	return sockets_listener(s->host, s->port) != NULL ? fails(EADDRINUSE) : 0;
}

WRAP(int, listen, int fd, int backlog)
{
	struct socket *s = socket_at(fd), **place = listeners[s->host->index];

	(void)backlog;
	while (*place != NULL && !(*place)->closed)
		place++;
	*place = s;
	s->state = SOCKET_LISTENING;
	return 0;
}

WRAP(int, accept4, int fd, struct sockaddr *addr, socklen_t *n, int flags)
{
	struct socket *listener = socket_at(fd), *s = listener->next;

	(void)flags;
	if (s == NULL)
		return fails(EAGAIN);
	listener->next = s->next;
	if (addr != NULL)
		put_addr(s->to, 0, addr, n);
	return own(s);
}

/* Nobody listens at a Unix socket: there is no archive agent. */
WRAP(int, connect, int fd, const struct sockaddr *addr, socklen_t n)
{
	struct socket *s = socket_at(fd);
	int64_t *counted;

	(void)n;
	s->to = host_at(addr);
	if (s->to == NULL)
		return fails(ENOENT);
	s->port = port_at(addr);
	counted = heap_count(NULL);
	tcp_connect(s);
	heap_count(counted);
	return fails(EINPROGRESS);
}

/* --- bytes */

static void send_more(struct socket *s, struct bytes more)
{
	int64_t *counted = heap_count(NULL);

	buf_bytes(&s->out, more);
	tcp_send(s);
	heap_count(counted);
}

WRAP(ssize_t, send, int fd, const void *p, size_t n, int flags)
{
	struct socket *s = socket_at(fd);

	(void)flags;
	chaos_sends();
	process_preempt();
	if (s->error != 0 || s->shut)
		return fails(s->error != 0 ? s->error : EPIPE);
	if (n > tcp_room(s)) {
		world.count.full_sockets += s->state == SOCKET_OPEN;
		n = tcp_room(s);
	}
	if (n == 0)
		return fails(EAGAIN);
	send_more(s, (struct bytes){ p, n });
	return (ssize_t)n;
}

WRAP(ssize_t, recv, int fd, void *p, size_t n, int flags)
{
	struct socket *s = socket_at(fd);

	if (s->in.n == 0)
		return s->error != 0 ? fails(s->error) : s->eof ? 0 : fails(EAGAIN);
	if (n > s->in.n)
		n = s->in.n;
	memcpy(p, s->in.p, n);
	if (!(flags & MSG_PEEK))
		buf_drop(&s->in, n);
	world.running->heard = s->peer;
	return (ssize_t)n;
}

WRAP(int, shutdown, int fd, int how)
{
	assert(how == SHUT_WR);
	socket_at(fd)->shut = true;
	send_more(socket_at(fd), BYTES_NONE);
	return 0;
}

/* --- the counters by which a node's disk and store wake its loop; eof stands for a count above 0 */

WRAP(int, eventfd, unsigned count, int flags)
{
	assert(count == 0);
	return __wrap_socket(AF_UNSPEC, flags, 0);
}

WRAP(int, eventfd_write, int fd, eventfd_t count)
{
	struct socket *s = &sockets[fd - FD_FIRST];

	s->eof |= count > 0;
	process_wake(s->owner);
	return 0;
}

WRAP(int, eventfd_read, int fd, eventfd_t *count)
{
	struct socket *s = socket_at(fd);

	*count = s->eof;
	s->eof = false;
	return *count > 0 ? 0 : fails(EAGAIN);
}
