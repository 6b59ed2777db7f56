/* What the HTTP server uses of libuv's streams: TCP over IPv4, and one write at a time. */
#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "routers.h"

struct stream {
	struct handle h;
	uv_connection_cb connected;
	uv_alloc_cb alloc;
	uv_read_cb read; /* NULL: it is not reading */
	uv_write_t *write;
	uv_write_cb written;
	uv_buf_t unwritten;
};

static_assert(sizeof(struct stream) <= sizeof(uv_tcp_t), "the handle has room");

static int result(ssize_t n)
{
	return n < 0 ? -errno : (int)n;
}

static int poll_again(struct stream *s)
{
	if (!s->h.closing)
		loop_poll_for(&s->h, (s->connected != NULL || s->read != NULL ? UV_READABLE : 0) |
		                             (s->write != NULL ? UV_WRITABLE : 0));
	return 0;
}

/* --- events */

static void end_write(struct stream *s, int status)
{
	uv_write_t *w = s->write;

	s->write = NULL;
	s->unwritten.len = 0;
	poll_again(s);
	s->written(w, status);
}

static void write_some(struct stream *s)
{
	int n = result(send(s->h.fd, s->unwritten.base, s->unwritten.len, 0));

	if (n > 0) {
		s->unwritten.base += n;
		s->unwritten.len -= (size_t)n;
	}
	if (s->unwritten.len == 0 || (n < 0 && n != UV_EAGAIN))
		end_write(s, n < 0 ? n : 0);
}

static void read_some(struct stream *s)
{
	uv_read_cb tell = s->read;
	uv_buf_t room;
	int n;

	s->alloc((uv_handle_t *)s, 65536, &room);
	n = result(recv(s->h.fd, room.base, room.len, 0));
	if (n <= 0 && n != UV_EAGAIN)
		uv_read_stop((uv_stream_t *)s);
	tell((uv_stream_t *)s, n == 0 ? UV_EOF : n == UV_EAGAIN ? 0 : n, &room);
}

void stream_ready(struct handle *h, int events)
{
	struct stream *s = (struct stream *)h;

	if (s->connected != NULL)
		s->connected((uv_stream_t *)s, 0);
	if (s->read != NULL && (events & (UV_READABLE | SOCKET_FAILED)))
		read_some(s);
	if (!h->closing && s->write != NULL && (events & (UV_WRITABLE | SOCKET_FAILED)))
		write_some(s);
}

void stream_close(struct handle *h)
{
	if (h->fd >= 0)
		close(h->fd);
	h->fd = -1;
}

void stream_closed(struct handle *h)
{
	struct stream *s = (struct stream *)h;

	if (s->write != NULL)
		end_write(s, UV_ECANCELED);
}

/* --- listening */

int uv_tcp_init(uv_loop_t *loop, uv_tcp_t *tcp)
{
	struct stream *s = (struct stream *)tcp;

	*s = (struct stream){ .h.data = tcp->data };
	loop_handle_init(loop, s, UV_TCP);
	return 0;
}

int uv_tcp_open(uv_tcp_t *tcp, uv_os_sock_t fd)
{
	((struct handle *)tcp)->fd = fd;
	return 0;
}

int uv_tcp_bind(uv_tcp_t *tcp, const struct sockaddr *addr, unsigned flags)
{
	(void)flags;
	uv_tcp_open(tcp, socket(addr->sa_family, SOCK_STREAM, 0));
	return result(bind(((struct handle *)tcp)->fd, addr, sizeof(struct sockaddr_in)));
}

int uv_listen(uv_stream_t *stream, int backlog, uv_connection_cb connected)
{
	struct stream *s = (struct stream *)stream;

	s->connected = connected;
	poll_again(s);
	return result(listen(s->h.fd, backlog));
}

int uv_accept(uv_stream_t *listener, uv_stream_t *stream)
{
	int fd = accept4(((struct handle *)listener)->fd, NULL, NULL, 0);

	return fd < 0 ? -errno : uv_tcp_open((uv_tcp_t *)stream, fd);
}

int uv_tcp_getsockname(const uv_tcp_t *tcp, struct sockaddr *addr, int *n)
{
	return result(getsockname(((const struct handle *)tcp)->fd, addr, (socklen_t *)n));
}

int uv_tcp_getpeername(const uv_tcp_t *tcp, struct sockaddr *addr, int *n)
{
	return result(getpeername(((const struct handle *)tcp)->fd, addr, (socklen_t *)n));
}

int uv_tcp_nodelay(uv_tcp_t *tcp, int on)
{
	(void)tcp, (void)on;
	return 0;
}

int uv_fileno(const uv_handle_t *handle, uv_os_fd_t *fd)
{
	*fd = ((const struct handle *)handle)->fd;
	return *fd < 0 ? UV_EBADF : 0;
}

/* --- reading and writing */

int uv_read_start(uv_stream_t *stream, uv_alloc_cb alloc, uv_read_cb tell)
{
	struct stream *s = (struct stream *)stream;

	s->alloc = alloc;
	s->read = tell;
	return poll_again(s);
}

int uv_read_stop(uv_stream_t *stream)
{
	return uv_read_start(stream, NULL, NULL);
}

int uv_try_write(uv_stream_t *stream, const uv_buf_t v[], unsigned n)
{
	struct stream *s = (struct stream *)stream;

	assert(n == 1);
	return s->write != NULL ? UV_EAGAIN : result(send(s->h.fd, v->base, v->len, 0));
}

int uv_write(uv_write_t *w, uv_stream_t *stream, const uv_buf_t v[], unsigned n, uv_write_cb written)
{
	struct stream *s = (struct stream *)stream;

	assert(n == 1 && s->write == NULL);
	s->write = w;
	s->written = written;
	s->unwritten = *v;
	return poll_again(s);
}

size_t uv_stream_get_write_queue_size(const uv_stream_t *stream)
{
	return ((const struct stream *)stream)->unwritten.len;
}

/* --- the rest */

uv_buf_t uv_buf_init(char *base, unsigned n)
{
	return (uv_buf_t){ .base = base, .len = n };
}

int uv_ip4_addr(const char *ip, int port, struct sockaddr_in *addr)
{
	*addr = (struct sockaddr_in){ .sin_family = AF_INET, .sin_port = htons((uint16_t)port) };
	return inet_pton(AF_INET, ip, &addr->sin_addr) == 1 ? 0 : UV_EINVAL;
}

const char *uv_strerror(int error)
{
	return strerror(-error);
}

int uv_translate_sys_error(int error)
{
	return -error;
}

int uv_ip6_addr(const char *ip, int port, struct sockaddr_in6 *addr)
{
	(void)port, (void)addr;
	world_fail("IPv6 is not simulated: %s", ip);
}

int uv_pipe_init(uv_loop_t *loop, uv_pipe_t *pipe, int ipc)
{
	(void)loop, (void)pipe, (void)ipc;
	world_fail("HTTP at a Unix socket is not simulated");
}

int uv_pipe_open(uv_pipe_t *pipe, uv_file fd)
{
	return uv_pipe_init(NULL, pipe, fd);
}
