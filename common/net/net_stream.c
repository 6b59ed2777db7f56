#include "net/net_stream.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fault.h"
#include "base/mem.h"
#include "tls/tls.h"

#define IN_BYTES ((size_t)64 << 10) /* of the receive buffer, unless a frame needs more */
/* a receive buffer that has grown is kept up to this size, because more large frames may come */
#define IN_BYTES_KEPT ((size_t)256 << 10)
#define OUT_BYTES_KEPT ((size_t)1 << 20) /* an empty send buffer larger than this is given back */
#define CODED_BYTES ((size_t)256 << 10)  /* bytes encrypted at a time */
#define READS_A_TURN 8                   /* then other sockets are served */

static void on_poll(uv_poll_t *handle, int status, int events);

/*
 * Each change of events makes libuv register the socket with the kernel again.  So the events are only changed if they
 * differ.
 */
static void poll_for(struct net_stream *s, int events)
{
	if (events == s->events || s->closed)
		return;
	s->events = events;
	if (events != 0)
		uv_poll_start(&s->poll, events, on_poll);
	else
		uv_poll_stop(&s->poll);
}

static bool must_pause(const struct net_stream *s)
{
	return s->may_pause && net_stream_waiting(s) > NET_STREAM_PAUSE_BYTES;
}

static void poll_again(struct net_stream *s)
{
	bool paused = s->held || must_pause(s);

	poll_for(s, (paused ? 0 : UV_READABLE) | (s->connecting || s->full || s->held ? UV_WRITABLE : 0));
}

void net_stream_open(struct net_stream *s, uv_loop_t *loop, int fd, struct tls *tls, bool connecting, bool may_pause,
                     const struct net_stream_ops *ops, struct net_stream_totals *totals)
{
	*s = (struct net_stream){
		.ops = ops,
		.totals = totals,
		.fd = fd,
		.tls = tls,
		.shaking = tls != NULL,
		.connecting = connecting,
		.may_pause = may_pause,
		.frame_max = NET_FRAME_BYTES_MAX,
		.in = mem_resize(NULL, IN_BYTES),
		.in_cap = IN_BYTES,
	};
	/*
	 * A frame may be begun below the queue's limit, and then grow to its own limit.  The buffer may hold as much
	 * again that was sent but not yet discarded.
	 */
	buf_init(&s->out, 2 * (NET_STREAM_QUEUE_BYTES_MAX + NET_FRAME_BYTES_MAX) + 1);
	uv_poll_init(loop, &s->poll, fd);
	poll_again(s);
}

static void on_closed(uv_handle_t *handle)
{
	struct net_stream *s = (struct net_stream *)handle;

	buf_fini(&s->out);
	tls_free(s->tls);
	free(s->in);
	s->in = NULL;
	s->ops->closed(s);
}

void net_stream_close(struct net_stream *s)
{
	assert(!s->closed);
	s->closed = true;
	uv_close((uv_handle_t *)&s->poll, on_closed);
	close(s->fd);
	s->fd = -1;
}

static size_t plain_waiting(const struct net_stream *s)
{
	return s->out.n - s->out_at;
}

size_t net_stream_waiting(const struct net_stream *s)
{
	return plain_waiting(s) + (s->tls != NULL ? tls_out(s->tls)->n : 0);
}

struct buf *net_stream_begin(struct net_stream *s)
{
	assert(!s->building);
	if (s->closed || net_stream_waiting(s) > NET_STREAM_QUEUE_BYTES_MAX)
		return NULL;
	if (s->out.cap == 0)
		buf_room(&s->out, s->out_bytes);
	s->building = true;
	s->frame_at = net_frame_begin(&s->out);
	return &s->out;
}

bool net_stream_end(struct net_stream *s, uint64_t rid, unsigned type)
{
	assert(s->building);
	s->building = false;
	if (!net_frame_end(&s->out, s->frame_at, rid, type))
		return false;
	s->ended = s->sent + s->coded + plain_waiting(s);
	s->totals->frames_out++;
	return true;
}

static void forget_sent(struct net_stream *s)
{
	if (s->out_at == s->out.n) {
		if (s->out.cap > OUT_BYTES_KEPT) {
			s->out_bytes = s->out.n;
			buf_fini(&s->out);
		}
		s->out_at = 0;
		buf_clear(&s->out);
	} else if (s->out_at > s->out.n / 2) {
		buf_drop(&s->out, s->out_at);
		s->out_at = 0;
	}
}

/* The next bytes for the socket.  Frames wait during the handshake, and after a failure that tls_read will report. */
static struct bytes next(struct net_stream *s)
{
	size_t n = plain_waiting(s);
	struct bytes plain = { s->out.p + s->out_at, n };

	if (s->tls == NULL)
		return plain;
	plain.n = n < CODED_BYTES ? n : CODED_BYTES;
	if (n > 0 && s->coded == 0 && tls_is_open(s->tls) && tls_out(s->tls)->n < CODED_BYTES &&
	    tls_write(s->tls, plain) == 0) {
		s->out_at += plain.n;
		s->coded = plain.n;
	}
	return buf_view(tls_out(s->tls));
}

/*
 * Once any byte of an encrypted chunk has left, the whole chunk counts as sent, because the other side may be able to
 * read some of it.
 */
static void sent(struct net_stream *s, size_t n)
{
	if (s->tls == NULL) {
		s->out_at += n;
		s->sent += n;
	} else if (n > 0) {
		buf_drop(tls_out(s->tls), n);
		s->sent += s->coded;
		s->coded = 0;
	}
	s->totals->bytes_out += n;
}

static ssize_t send_some(struct net_stream *s, struct bytes v)
{
	int fault = fault_hit("net.send");
	ssize_t n;

	if (fault != 0) {
		errno = fault;
		return -1;
	}
	do {
		n = send(s->fd, v.p, v.n, MSG_NOSIGNAL);
	} while (n < 0 && errno == EINTR);
	s->totals->writes++;
	return n;
}

void net_stream_flush(struct net_stream *s)
{
	struct bytes v;

	assert(!s->building);
	if (s->closed || s->connecting)
		return;
	s->full = false;
	while (!s->full && (v = next(s)).n > 0) {
		ssize_t n = send_some(s, v);

		if (n < 0 && errno != EAGAIN) {
			s->ops->broken(s, errno, NULL);
			return;
		}
		s->full = n < 0;
		sent(s, n > 0 ? (size_t)n : 0);
	}
	forget_sent(s);
	poll_again(s);
}

/* Makes room for `bytes` from the start of the buffer, where the rest of the last frame is. */
static void in_resize(struct net_stream *s, size_t bytes)
{
	size_t cap = bytes > IN_BYTES ? bytes : IN_BYTES;

	if (cap > s->in_cap || (s->in_cap > IN_BYTES_KEPT && cap == IN_BYTES && s->in_n <= IN_BYTES)) {
		s->in = mem_resize(s->in, cap);
		s->in_cap = cap;
	}
}

/*
 * Returns false when the stream was closed, broke, or keeps frames back.  Small requests may have large answers.  So
 * received frames are kept back while too many answers wait to be sent, and handed out when the socket is writable
 * again.
 */
static bool hand_out(struct net_stream *s)
{
	enum net_frame_result r = NET_FRAME_SHORT;
	struct net_frame f;
	size_t at = 0, bytes = 0;

	while (!(s->held = must_pause(s)) && (r = net_frame_take((struct bytes){ s->in + at, s->in_n - at },
	                                                         s->frame_max, &f, &bytes)) == NET_FRAME_WHOLE) {
		at += bytes;
		s->totals->frames_in++;
		s->ops->frame(s, &f);
		if (s->closed)
			return false;
	}
	if (!s->held && r == NET_FRAME_BAD) {
		s->ops->broken(s, 0, "malformed frame");
		return false;
	}
	s->in_n -= at;
	if (at > 0 && s->in_n > 0)
		memmove(s->in, s->in + at, s->in_n);
	if (s->held)
		poll_again(s);
	else
		in_resize(s, bytes);
	return !s->held;
}

static ssize_t receive_some(struct net_stream *s, uint8_t *p, size_t room)
{
	int fault = fault_hit("net.recv");
	ssize_t n;

	if (fault != 0) {
		errno = fault;
		return -1;
	}
	do {
		n = recv(s->fd, p, room, 0);
	} while (n < 0 && errno == EINTR);
	s->totals->reads++;
	s->totals->bytes_in += n > 0 ? (uint64_t)n : 0;
	return n;
}

/* Send the TLS alert with the reason, if the socket takes it at once. */
static void refuse(struct net_stream *s)
{
	struct bytes v = buf_view(tls_out(s->tls));

	if (v.n > 0)
		send_some(s, v);
	s->ops->broken(s, 0, tls_why(s->tls));
}

/* As tls_read, during the handshake. */
static int shake(struct net_stream *s, uint8_t *p, size_t room)
{
	uint64_t began_us = clock_us();
	int n = tls_read(s->tls, p, room);
	bool first = !s->has_spoken && tls_out(s->tls)->n > 0;

	s->has_spoken |= first;
	s->shaking = !tls_is_open(s->tls);
	s->ops->shaken(s, clock_us() - began_us, first);
	return n;
}

static int decrypt(struct net_stream *s, uint8_t *p, size_t room)
{
	return s->shaking ? shake(s, p, room) : tls_read(s->tls, p, room);
}

/* Hands out what has been fed to tls.  False as with hand_out. */
static bool decode(struct net_stream *s)
{
	int n;

	while ((n = decrypt(s, s->in + s->in_n, s->in_cap - s->in_n)) > 0) {
		s->in_n += (size_t)n;
		if (!hand_out(s))
			return false;
	}
	if (n == TLS_BROKEN)
		refuse(s);
	else if (n == TLS_CLOSED)
		s->ops->broken(s, 0, NULL);
	else if (tls_out(s->tls)->n > 0) /* of a handshake */
		net_stream_flush(s);
	return n == 0 && !s->closed;
}

/* Did recv bring data?  If not, broken was called, unless there is just nothing to receive yet. */
static bool has_come(struct net_stream *s, ssize_t n)
{
	if (n <= 0 && !(n < 0 && errno == EAGAIN))
		s->ops->broken(s, n < 0 ? errno : 0, NULL);
	return n > 0;
}

/* One call of recv, and what it brought.  False if there is no more to do in this turn. */
static bool receive_plain(struct net_stream *s)
{
	size_t room = s->in_cap - s->in_n;
	ssize_t n = receive_some(s, s->in + s->in_n, room);

	if (!has_come(s, n))
		return false;
	s->in_n += (size_t)n;
	return hand_out(s) && (size_t)n == room;
}

static bool receive_coded(struct net_stream *s)
{
	uint8_t cipher[IN_BYTES];
	ssize_t n = receive_some(s, cipher, sizeof cipher);

	if (!has_come(s, n))
		return false;
	if (s->shaking)
		s->shake_bytes += (size_t)n;
	tls_feed(s->tls, (struct bytes){ cipher, (size_t)n });
	return decode(s) && (size_t)n == sizeof cipher;
}

static void receive(struct net_stream *s)
{
	uint64_t before = s->totals->bytes_in;

	if (s->shaking && !s->has_spoken && !s->ops->may_shake(s)) {
		s->put_off = true;
		poll_for(s, 0);
		return;
	}
	for (int turn = 0; turn < READS_A_TURN && (s->tls != NULL ? receive_coded(s) : receive_plain(s)); turn++)
		;
	if (!s->closed && s->totals->bytes_in != before)
		s->ops->received(s);
}

void net_stream_resume(struct net_stream *s)
{
	s->put_off = false;
	poll_again(s);
	receive(s);
}

bool net_stream_has_unread(const struct net_stream *s)
{
	uint8_t byte;

	return !s->connecting && recv(s->fd, &byte, 1, MSG_PEEK) > 0;
}

static int pending_error(const struct net_stream *s)
{
	int error = 0;
	socklen_t n = sizeof error;

	return getsockopt(s->fd, SOL_SOCKET, SO_ERROR, &error, &n) != 0 ? errno : error;
}

static void on_poll(uv_poll_t *handle, int status, int events)
{
	struct net_stream *s = (struct net_stream *)handle;

	/* A peer that rejects a certificate sends an alert and closes.  Data and error may then arrive together. */
	if (status < 0 && !s->connecting && s->tls != NULL && !s->held && !s->heeds_reset)
		receive(s);
	if (s->closed)
		return;
	if (status < 0 || s->connecting) {
		int error = pending_error(s);

		/* libuv reports EBADF for every socket with an error; SO_ERROR has the real one. */
		if (status < 0 || error != 0) {
			s->ops->broken(s, error != 0 ? error : -status, NULL);
			return;
		}
		s->connecting = false;
		s->ops->connected(s);
		if (!s->closed && s->tls != NULL)
			decode(s); /* begins the handshake */
	}
	if (!s->closed && (events & UV_WRITABLE))
		net_stream_flush(s);
	if (!s->closed && s->held && hand_out(s) && s->tls != NULL)
		decode(s);
	if (!s->closed && !s->held && (events & UV_READABLE))
		receive(s);
}
