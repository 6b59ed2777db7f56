/*
 * endpoint: where clients are served, HOST:PORT, as --listen takes it.
 * The host is numeric, in brackets if it has colons, or localhost.
 * Does not: resolve names, make sockets.
 */
#ifndef COMMON_OS_ENDPOINT_H
#define COMMON_OS_ENDPOINT_H

#include <sys/socket.h>

#define ENDPOINT_HOST_BYTES 256
#define ENDPOINT_SIBLINGS_MAX 128 /* processes at one port */

struct endpoint {
	char host[ENDPOINT_HOST_BYTES]; /* as written, without brackets */
	int port;                       /* 0: any free one */
};

/*
 * Parse HOST:PORT, with an optional "tcp:" in front.  False if text has another form.  The host is not checked here,
 * but by endpoint_addr.
 */
bool endpoint_parse(const char *text, struct endpoint *e);
char *endpoint_text(const char *host, int port); /* "[::1]:8000"; to be freed */

/* Parse a process's address, tls:HOST:PORT or tls:HOST:PORT/N with N from 2 on.  Returns 1 or N; 0 for other forms. */
unsigned endpoint_parse_tls(const char *addr, struct endpoint *e);
/* The address of the nth process beside the one at first: tls:HOST:PORT/2, unix:run/router-2.sock.  To be freed. */
char *endpoint_sibling(const char *first, unsigned n);

/* The address to bind to, and its length; 0 if the host is no address.  localhost is 127.0.0.1. */
socklen_t endpoint_addr(const struct endpoint *e, struct sockaddr_storage *out);

bool endpoint_is_address(const char *host); /* numeric */
/* 127.0.0.0/8, ::1, localhost and names that end in .localhost (RFC 6761) */
bool endpoint_is_loopback(const char *host);
/*
 * The host at which local programs reach a server that listens at host: host itself, or loopback for a wildcard
 * address.
 */
const char *endpoint_local(const char *host);

#endif
