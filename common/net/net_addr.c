#include "net/net_addr.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "os/endpoint.h"
#include "os/unix_socket.h"

static int fail(const struct net_addr *a, const char *why)
{
	log_err("%s: %s", a->text, why);
	return -1;
}

static bool is_loopback(const struct net_addr *a)
{
	const struct sockaddr_in *four = (const struct sockaddr_in *)&a->sock;
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)&a->sock;

	if (a->sock.ss_family == AF_INET)
		return ntohl(four->sin_addr.s_addr) >> 24 == 127;
	return a->sock.ss_family == AF_INET6 && IN6_IS_ADDR_LOOPBACK(&six->sin6_addr);
}

int net_addr_look_up(const char *host, struct sockaddr_storage *sock, socklen_t *sock_n)
{
	struct addrinfo hints = { .ai_socktype = SOCK_STREAM }, *list = NULL;
	/* Numeric addresses and localhost need no look-up, and cannot point to another machine. */
	int rc = getaddrinfo(strcmp(host, "localhost") == 0 ? "127.0.0.1" : host, NULL, &hints, &list);

	if (rc != 0)
		return rc;
	memcpy(sock, list->ai_addr, list->ai_addrlen);
	*sock_n = list->ai_addrlen;
	freeaddrinfo(list);
	return 0;
}

static void set_port(struct sockaddr_storage *sock, uint16_t port)
{
	if (sock->ss_family == AF_INET6)
		((struct sockaddr_in6 *)sock)->sin6_port = htons(port);
	else
		((struct sockaddr_in *)sock)->sin_port = htons(port);
}

void net_addr_place(struct net_addr *a, const struct sockaddr_storage *sock, socklen_t sock_n)
{
	a->sock = *sock;
	a->sock_n = sock_n;
	set_port(&a->sock, a->port);
}

static int resolve(struct net_addr *a, const char *host)
{
	int rc = net_addr_look_up(host, &a->sock, &a->sock_n);

	if (rc != 0)
		return fail(a, gai_strerror(rc));
	set_port(&a->sock, a->port);
	if (a->host == NULL && !is_loopback(a))
		return fail(a, "tcp: allows only loopback addresses; use tls:HOST:PORT for other hosts");
	return 0;
}

static int init_host(struct net_addr *a, bool tls, bool lazily)
{
	char host[256];
	const char *from = a->text + strlen("tcp:"), *colon = strrchr(from, ':');
	size_t n = colon != NULL ? (size_t)(colon - from) : 0;
	size_t digits = colon != NULL ? strcspn(colon + 1, tls ? "/" : "") : 0;
	uint64_t port;

	if (colon == NULL || n == 0 || n >= sizeof host || digits > 5 ||
	    !bytes_u64((struct bytes){ (const uint8_t *)colon + 1, digits }, UINT16_MAX, &port))
		return fail(a, tls ? "not of the form tls:HOST:PORT" : "not of the form tcp:HOST:PORT");
	if (colon[1 + digits] == '/' && (a->sibling = endpoint_parse_tls(a->text, &(struct endpoint){ 0 })) == 0) {
		log_err("%s: in tls:HOST:PORT/N, N must be a number from 2 to %d", a->text, ENDPOINT_SIBLINGS_MAX);
		return -1;
	}
	if (from[0] == '[' && from[n - 1] == ']') {
		from++;
		n -= 2;
	}
	snprintf(host, sizeof host, "%.*s", (int)n, from);
	a->host = tls ? mem_str(host) : NULL;
	a->port = (uint16_t)port;
	a->is_name = lazily && tls && n > 0 && !endpoint_is_address(host) && strcmp(host, "localhost") != 0;
	return a->is_name ? 0 : resolve(a, host);
}

static int init(struct net_addr *a, const char *text, bool lazily)
{
	int rc = -1;

	*a = (struct net_addr){ .text = mem_str(text), .sibling = 1 };
	if (strlen(text) > NET_ADDR_TEXT_MAX) {
		rc = fail(a, "address too long");
	} else if (strncmp(text, "unix:", 5) == 0 && text[5] != '\0' && text[strlen(text) - 1] != '/') {
		a->path = a->text + strlen("unix:");
		rc = 0;
	} else if (strncmp(text, "tcp:", 4) == 0 || strncmp(text, "tls:", 4) == 0) {
		rc = init_host(a, text[1] == 'l', lazily);
	} else {
		fail(a, "not an address (unix:PATH, tcp:HOST:PORT or tls:HOST:PORT)");
	}
	if (rc != 0)
		net_addr_fini(a);
	return rc;
}

int net_addr_init(struct net_addr *a, const char *text)
{
	return init(a, text, false);
}

int net_addr_init_lazily(struct net_addr *a, const char *text)
{
	return init(a, text, true);
}

/* Returns NULL, or why this machine cannot listen at the name. */
static const char *find_own(struct net_addr *a)
{
	int rc = net_addr_look_up(a->host, &a->sock, &a->sock_n);

	if (rc != 0)
		return gai_strerror(rc);
	set_port(&a->sock, a->port);
	return net_addr_is_here(a) ? NULL : "the name does not resolve to an address of this machine";
}

/* A container's name may be unknown at first, or still lead to its predecessor. */
int net_addr_init_own(struct net_addr *a, const char *text)
{
	struct wait w = wait_begin(NET_ADDR_OWN_MS_MAX, WAIT_PACE(100, 1000));
	int rc = init(a, text, true);
	const char *why = rc == 0 && a->is_name ? find_own(a) : NULL;

	if (why != NULL)
		log_warn("%s: %s; trying again for %d s", text, why, NET_ADDR_OWN_MS_MAX / 1000);
	while (why != NULL && wait_more(&w))
		why = find_own(a);
	a->is_name = false;
	if (why == NULL)
		return rc;
	log_err("%s: cannot listen: %s; check DNS or /etc/hosts", text, why);
	net_addr_fini(a);
	return -1;
}

void net_addr_fini(struct net_addr *a)
{
	free(a->text);
	free(a->host);
	*a = (struct net_addr){ 0 };
}

static int tcp_options(int fd)
{
	int on = 1, quiet_ms = 10000, idle_s = 5, every_s = 2, count = 3;

	/*
	 * If a host vanishes, its connections end after this time, and not after the kernel's default of several
	 * minutes.
	 */
	setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &quiet_ms, sizeof quiet_ms);
	setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof idle_s);
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &every_s, sizeof every_s);
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof count);
	return setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

static int make(const struct net_addr *a)
{
	return socket(a->path != NULL ? AF_UNIX : a->sock.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
}

int net_addr_connect(const struct net_addr *a)
{
	int fd = make(a), rc, error;

	if (fd < 0)
		return -1;
	if (a->path != NULL)
		rc = unix_socket_connect(fd, a->path);
	else
		rc = tcp_options(fd) != 0 ? -1 : connect(fd, (const struct sockaddr *)&a->sock, a->sock_n);
	if (rc == 0 || (errno == EINPROGRESS && a->path == NULL))
		return fd;
	error = errno;
	close(fd);
	errno = error;
	return -1;
}

bool net_addr_select(int fd, unsigned sibling)
{
	uint8_t byte = (uint8_t)(NET_ADDR_SIBLING_BYTE + sibling);

	return sibling == 1 || send(fd, &byte, 1, MSG_NOSIGNAL) == 1;
}

static int bind_unix(const struct net_addr *a, int fd, struct stat *file)
{
	return unix_socket_bind(fd, a->path) == 0 ? lstat(a->path, file) : -1;
}

static int bind_tcp(const struct net_addr *a, int fd)
{
	int on = 1;

	if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 || tcp_options(fd) != 0)
		return -1;
	return bind(fd, (const struct sockaddr *)&a->sock, a->sock_n);
}

int net_addr_bind(const struct net_addr *a, struct stat *file)
{
	int fd = make(a), error;

	*file = (struct stat){ 0 };
	if (fd < 0 || (a->path != NULL ? bind_unix(a, fd, file) : bind_tcp(a, fd)) == 0)
		return fd;
	error = errno;
	close(fd);
	errno = error;
	return -1;
}

int net_addr_listen(const struct net_addr *a, struct stat *file)
{
	int fd = net_addr_bind(a, file);

	if (fd >= 0 && listen(fd, NET_ADDR_BACKLOG) == 0)
		return fd;
	if (errno == ENAMETOOLONG)
		log_err("%s: cannot listen: the socket's name is longer than %d bytes", a->text, UNIX_SOCKET_NAME_MAX);
	else
		log_err("%s: cannot listen: %m", a->text);
	if (fd >= 0)
		close(fd);
	return -1;
}

void net_addr_unlink(const struct net_addr *a, const struct stat *file)
{
	struct stat st;

	if (a->path != NULL && lstat(a->path, &st) == 0 && st.st_dev == file->st_dev && st.st_ino == file->st_ino)
		unlink(a->path);
}

bool net_addr_trusts(const struct net_addr *a, int fd)
{
	struct ucred cred;
	socklen_t n = sizeof cred;

	if (a->path == NULL)
		return true;
	return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &cred, &n) == 0 && n == sizeof cred && cred.uid == geteuid();
}

/* Binds to port 0, so that it does not matter whether the real port is in use. */
bool net_addr_is_here(const struct net_addr *a)
{
	struct sockaddr_storage sock = a->sock;
	int fd;
	bool here;

	if (a->path != NULL)
		return true;
	set_port(&sock, 0);
	fd = make(a);
	here = fd >= 0 && bind(fd, (const struct sockaddr *)&sock, a->sock_n) == 0;
	if (fd >= 0)
		close(fd);
	return here;
}
