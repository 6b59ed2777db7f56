/*
 * net_addr: addresses as people write them, and sockets made from them.
 *   unix:PATH        any length up to PATH_MAX, only its last component is limited by the kernel (os/unix_socket.h)
 *   tcp:HOST:PORT    HOST numeric, [IPv6], localhost or a name; only loopback
 *   tls:HOST:PORT    the same for any host: what goes there is encrypted (net_stream.h)
 *   tls:HOST:PORT/N  the Nth process at that port (net_port.h)
 * All sockets are non-blocking and close on exec.  Errors are logged here, once, naming the address.
 * Does not: connect again, know frames.
 */
#ifndef COMMON_NET_NET_ADDR_H
#define COMMON_NET_NET_ADDR_H

#include <limits.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/stat.h>

#define NET_ADDR_TEXT_MAX (PATH_MAX + 8)
#define NET_ADDR_OWN_MS_MAX 10000 /* of net_addr_init_own; a daemon handles SIGTERM only afterwards */
#define NET_ADDR_BACKLOG 1024
#define NET_ADDR_SIBLING_BYTE 127u /* plus N: the first byte of a connection to /N */

struct net_addr {
	char *text;                   /* owned: as it was written */
	const char *path;             /* unix: in text; else NULL */
	char *host;                   /* tls: owned, as it was written, without brackets; else NULL */
	struct sockaddr_storage sock; /* tcp, tls */
	socklen_t sock_n;
	uint16_t port;
	unsigned sibling; /* N; else 1 */
	bool is_name;     /* from net_addr_init_lazily: sock is not set until net_addr_place */
};

/* 0, or -1 after logging why.  Resolves names, and blocks for that. */
int net_addr_init(struct net_addr *a, const char *text);
int net_addr_init_lazily(struct net_addr *a, const char *text); /* the same, but leaves the name of a tls: address */
/* As net_addr_init, for listening: waits until the name of a tls: address leads to this machine. */
int net_addr_init_own(struct net_addr *a, const char *text);
void net_addr_fini(struct net_addr *a);

/* The first address of a host, without a port.  Blocks; any thread may call it.  0, or an error of getaddrinfo. */
int net_addr_look_up(const char *host, struct sockaddr_storage *sock, socklen_t *sock_n);
void net_addr_place(struct net_addr *a, const struct sockaddr_storage *sock, socklen_t sock_n); /* a keeps its port */

/* A socket that is connecting to the address (poll it for writing), or -1 with errno; nothing is logged. */
int net_addr_connect(const struct net_addr *a);
/* Once the socket is connected, and before anything else: say which process is meant.  False with errno. */
bool net_addr_select(int fd, unsigned sibling);

/*
 * A listening socket, or -1 after logging why.  A unix socket gets mode 0600; one that nobody listens on is replaced,
 * and file tells which file was made.
 */
int net_addr_listen(const struct net_addr *a, struct stat *file);
int net_addr_bind(const struct net_addr *a, struct stat *file); /* its first half; -1 with errno, and logs nothing */
/* remove the socket file, unless another has replaced it */
void net_addr_unlink(const struct net_addr *a, const struct stat *file);

/*
 * Is the process at the other end of this connected socket trusted?  On a Unix socket its uid must be ours; other
 * sockets always pass.
 */
bool net_addr_trusts(const struct net_addr *a, int fd);

bool net_addr_is_here(const struct net_addr *a); /* can this machine listen there?  Another process may already do so */

#endif
