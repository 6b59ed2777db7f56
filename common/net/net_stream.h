/*
 * net_stream: sends and receives frames on one connected socket, on a libuv loop.
 * Frames are parsed in the receive buffer and built in the send buffer, so no frame is copied.  The frames that were
 * built leave at the next net_stream_flush, in one system call.  With a struct tls, they are encrypted.
 * Does not: know what frames mean or who sends them, reconnect, close by itself.
 *
 * Invariant: sent <= ended <= sent + coded + out.n.  sent and ended count bytes since the stream was opened.
 */
#ifndef COMMON_NET_NET_STREAM_H
#define COMMON_NET_NET_STREAM_H

#include <uv.h>

#include "net/net_frame.h"

#define NET_STREAM_QUEUE_BYTES_MAX ((size_t)64 << 20) /* collected and not yet sent */
/* with so many unsent bytes, a stream that may pause stops delivering frames */
#define NET_STREAM_PAUSE_BYTES ((size_t)8 << 20)

struct net_stream;
struct tls;

struct net_stream_ops {
	void (*connected)(struct net_stream *s);
	/* May the other side's TLS handshake be read now?  If not, nothing is read until net_stream_resume. */
	bool (*may_shake)(struct net_stream *s);
	/* A step of the TLS handshake has taken so long.  first: this side has sent its first bytes in it. */
	void (*shaken)(struct net_stream *s, uint64_t us, bool first);
	/* One frame; its body is valid during the call.  May close the stream. */
	void (*frame)(struct net_stream *s, const struct net_frame *f);
	void (*received)(struct net_stream *s); /* bytes have come, and their frames were handed out.  May close it. */
	/*
	 * The peer closed (0, NULL), a call failed (error > 0), or the protocol was violated (why).  The callback must
	 * close the stream.
	 */
	void (*broken)(struct net_stream *s, int error, const char *why);
	void (*closed)(struct net_stream *s); /* the stream's memory may be freed */
};

struct net_stream_totals { /* one for each process, shared by its streams */
	uint64_t frames_in, frames_out, bytes_in, bytes_out, reads, writes;
};

struct net_stream {
	uv_poll_t poll;
	const struct net_stream_ops *ops;
	struct net_stream_totals *totals;
	int fd;
	int events; /* polled for */
	bool connecting, closed;
	bool full; /* the kernel took no more */
	bool may_pause;
	bool heeds_reset; /* frames that are unread when a reset comes are dropped; may be set at any time */
	bool held;        /* frames received and not handed out yet */
	size_t frame_max; /* the largest frame that is accepted; may be changed at any time */
	uint8_t *in;
	size_t in_n, in_cap;
	struct buf out; /* bytes since `sent`, from out_at on */
	size_t out_at;
	size_t out_bytes;   /* the size of the last large buffer that was freed; the next one reserves as much */
	uint64_t sent;      /* bytes passed to the kernel; an encrypted chunk counts once its first byte is passed */
	struct tls *tls;    /* NULL: frames travel as they are */
	bool shaking;       /* its handshake is not done */
	bool put_off;       /* by ops->may_shake */
	bool has_spoken;    /* in the handshake */
	size_t shake_bytes; /* received during the handshake */
	size_t coded;       /* encrypted, and none of them sent */
	uint64_t ended;     /* the stream offset after the last finished frame */
	size_t frame_at;    /* in out: the frame under construction */
	bool building;
};

/*
 * Takes ownership of fd and tls.
 *   tls        NULL, or this end of an encrypted connection; frames wait until its handshake is done
 *   may_pause  stop reading and handing out while NET_STREAM_PAUSE_BYTES wait to be sent
 */
void net_stream_open(struct net_stream *s, uv_loop_t *loop, int fd, struct tls *tls, bool connecting, bool may_pause,
                     const struct net_stream_ops *ops, struct net_stream_totals *totals);
void net_stream_close(struct net_stream *s); /* ops->closed follows from the loop */

size_t net_stream_waiting(const struct net_stream *s); /* bytes collected and not sent */
/* Begin a frame: the buffer to append the body to, until net_stream_end.  NULL if the queue is full or s is closed. */
struct buf *net_stream_begin(struct net_stream *s);
/* false: the frame was too large, and is discarded */
bool net_stream_end(struct net_stream *s, uint64_t rid, unsigned type);
void net_stream_flush(struct net_stream *s);  /* may call ops->broken */
void net_stream_resume(struct net_stream *s); /* read now what has come; may call any of ops */
bool net_stream_has_unread(const struct net_stream *s);

#endif
