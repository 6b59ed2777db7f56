#include "join/join_link.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/text.h"
#include "home/host_cert.h"
#include "tls/cert.h"
#include "proto/msg.h"

#define HEAD_BYTES 6
#define CHUNK_BYTES 16384

static bool fail(struct join_link *l, const char *why)
{
	snprintf(l->why, sizeof l->why, "%s", why);
	return false;
}

/* --- the socket */

static bool await(struct join_link *l, short events, uint64_t end_ms)
{
	struct pollfd p = { .fd = l->fd, .events = events };

	for (uint64_t now; (now = clock_ms()) < end_ms;)
		if (poll(&p, 1, (int)(end_ms - now)) > 0)
			return true;
	return fail(l, "it does not respond");
}

static bool flush(struct join_link *l, uint64_t end_ms)
{
	for (struct buf *out = tls_out(l->tls); out->n > 0;) {
		ssize_t n;

		if (!await(l, POLLOUT, end_ms))
			return false;
		n = send(l->fd, out->p, out->n, MSG_NOSIGNAL);
		if (n < 0 && errno != EAGAIN && errno != EINTR)
			return fail(l, strerror(errno));
		buf_drop(out, n > 0 ? (size_t)n : 0);
	}
	return true;
}

static bool feed(struct join_link *l, uint64_t end_ms)
{
	uint8_t chunk[CHUNK_BYTES];
	ssize_t n;

	if (!await(l, POLLIN, end_ms))
		return false;
	n = recv(l->fd, chunk, sizeof chunk, 0);
	if (n > 0)
		tls_feed(l->tls, (struct bytes){ chunk, (size_t)n });
	else if (n == 0 || (errno != EAGAIN && errno != EINTR))
		return fail(l, n == 0 ? "it has closed the connection" : strerror(errno));
	return true;
}

/* Until the handshake is done and l->in has so many bytes.  It gets at most a chunk more. */
static bool fill(struct join_link *l, size_t bytes, uint64_t end_ms)
{
	while (!tls_is_open(l->tls) || l->in.n < bytes) {
		int n = tls_read(l->tls, buf_room(&l->in, CHUNK_BYTES), CHUNK_BYTES);

		if (n < 0)
			return fail(l, n == TLS_BROKEN ? tls_why(l->tls) : "it has closed the connection");
		l->in.n += (size_t)n;
		if (!flush(l, end_ms))
			return false;
		if (n == 0 && (!tls_is_open(l->tls) || bytes > 0) && !feed(l, end_ms))
			return false;
	}
	return true;
}

static bool shake_hands(struct join_link *l, uint64_t end_ms)
{
	if (!fill(l, 0, end_ms))
		return false;
	return (tls_peer(l->tls) != NULL && cert_hash_of(tls_peer(l->tls), l->peer)) || fail(l, "it presented no key");
}

/* --- connections */

struct tls_ctx *join_link_ctx(const char *home)
{
	char *own = mem_fmt("%s/" HOST_CERT_OWN, home);
	struct tls_ctx *ctx = tls_ctx_by_key(own);

	free(own);
	return ctx;
}

socklen_t join_link_resolve(const struct endpoint *e, struct sockaddr_storage *out, const char **why)
{
	struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV }, *list;
	socklen_t n = endpoint_addr(e, out);
	char port[12];
	int rc;

	if (n > 0)
		return n;
	snprintf(port, sizeof port, "%d", e->port);
	rc = getaddrinfo(e->host, port, &hints, &list);
	if (rc != 0) {
		*why = gai_strerror(rc);
		return 0;
	}
	n = list->ai_addrlen;
	memcpy(out, list->ai_addr, n);
	freeaddrinfo(list);
	return n;
}

bool join_link_dial(struct join_link *l, struct tls_ctx *ctx, const struct endpoint *to)
{
	return join_link_dial_within(l, ctx, to, JOIN_LINK_OPEN_MS);
}

bool join_link_dial_within(struct join_link *l, struct tls_ctx *ctx, const struct endpoint *to, uint64_t limit_ms)
{
	struct sockaddr_storage addr;
	const char *why = NULL;
	socklen_t n = join_link_resolve(to, &addr, &why);
	uint64_t end_ms = clock_ms() + limit_ms;

	*l = (struct join_link){ .fd = -1 };
	if (n == 0)
		return fail(l, why);
	l->fd = socket(addr.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (l->fd < 0 || (connect(l->fd, (struct sockaddr *)&addr, n) != 0 && errno != EINPROGRESS))
		return fail(l, strerror(errno));
	l->tls = tls_dial(ctx, to->host);
	return shake_hands(l, end_ms); /* its first write reports a connection that has failed */
}

bool join_link_accept(struct join_link *l, struct tls_ctx *ctx, int fd)
{
	*l = (struct join_link){ .fd = fd, .tls = tls_new(ctx) };
	return shake_hands(l, clock_ms() + JOIN_LINK_OPEN_MS);
}

void join_link_close(struct join_link *l)
{
	if (l->fd >= 0)
		close(l->fd);
	tls_free(l->tls);
	text_forget(&l->in);
	l->fd = -1;
	l->tls = NULL;
}

bool join_link_own_address(struct join_link *l, char host[ENDPOINT_HOST_BYTES])
{
	struct sockaddr_storage addr;
	socklen_t n = sizeof addr;
	int rc;

	if (getsockname(l->fd, (struct sockaddr *)&addr, &n) != 0)
		return fail(l, strerror(errno));
	rc = getnameinfo((struct sockaddr *)&addr, n, host, ENDPOINT_HOST_BYTES, NULL, 0, NI_NUMERICHOST);
	return rc == 0 || fail(l, gai_strerror(rc));
}

/* --- messages */

bool join_link_send(struct join_link *l, unsigned type, struct bytes body, uint64_t limit_ms)
{
	uint8_t head[HEAD_BYTES];

	store_u32(head, (uint32_t)body.n);
	store_u16(head + 4, (uint16_t)type);
	if (tls_write(l->tls, (struct bytes){ head, sizeof head }) != 0 || tls_write(l->tls, body) != 0)
		return fail(l, tls_why(l->tls));
	return flush(l, clock_ms() + limit_ms);
}

bool join_link_receive(struct join_link *l, size_t bytes_max, uint64_t limit_ms, unsigned *type, struct bytes *body)
{
	uint64_t end_ms = clock_ms() + limit_ms;
	size_t n;

	if (!fill(l, HEAD_BYTES, end_ms))
		return false;
	n = load_u32(l->in.p);
	if (n > bytes_max)
		return fail(l, "its message is too long, or it speaks another protocol");
	if (!fill(l, HEAD_BYTES + n, end_ms))
		return false;
	*type = load_u16(l->in.p + 4);
	*body = (struct bytes){ l->in.p + HEAD_BYTES, n };
	return true;
}

bool join_link_get_admit(unsigned type, struct bytes body, struct msg_admit *out)
{
	struct msg_admit_encrypting wrapped;

	if (type == MSG_admit_encrypting && msg_get_admit_encrypting(body, &wrapped, MSG_VERSION))
		return msg_get_admit(wrapped.admit, out, MSG_VERSION);
	return type == MSG_admit && msg_get_admit(body, out, MSG_VERSION);
}
