/*
 * http_conn: what the parts of the HTTP server share.  Private to http*.c.
 * http.c listens, accepts, times out and drains; http_conn.c reads, parses, queues and writes; http_answer.c answers;
 * http_budget.c chooses the connections that give way.
 *
 * The requests of a connection wait for their answers in reqs, in the order of arrival; at most one more is being read.
 * Answers are collected in out.  In each turn of the loop http.c calls http_conn_turn for every dirty connection, which
 * writes all its answers at once.  If they grow larger than a slice, they become a part, so that their memory is freed
 * as soon as they are sent.  What the kernel does not take at once moves to sending, and is written slice by slice in
 * later turns.  So the order of the bytes is: sending, parts, out.
 * Every connection is on exactly one list of the server, which says what it waits for.  Each list is sorted by
 * since_ms.
 */
#ifndef COMMON_HTTP_HTTP_CONN_H
#define COMMON_HTTP_HTTP_CONN_H

#include <sys/queue.h>
#include <zlib.h>

#include "http/http.h"
#include "tls/tls.h"

#define HTTP_CONN_READ_BYTES ((size_t)64 << 10)
#define HTTP_CONN_KEEP_BYTES ((size_t)16 << 10)  /* larger output buffers are not kept: no budget counts idle ones */
#define HTTP_CONN_KERNEL_BYTES (256 << 10)       /* of a large answer, that may wait unsent in the kernel */
#define HTTP_CONN_SLICE_BYTES ((size_t)64 << 10) /* written at a time, because a write blocks the loop */
#define HTTP_CONN_SPARE_MAX 256                  /* idle requests kept for reuse */
#define HTTP_CONN_LINGER_MS 2000
#define HTTP_CONN_TICK_MS_MAX 500
#define HTTP_CONN_ID_BYTES 53
#define HTTP_CONN_LINGER_BYTES_MAX ((size_t)64 << 20) /* of a refused request, read and discarded */
#define HTTP_CONN_REFUSAL_BYTES 256
#define HTTP_CONN_REFUSAL_TYPE "application/x-amz-json-1.0"

enum http_conn_wait {
	HTTP_CONN_HANDLER, /* for our own answer: no limit here */
	HTTP_CONN_HEAD,
	HTTP_CONN_BODY,
	HTTP_CONN_IDLE,
	HTTP_CONN_WRITE,  /* for the client to read */
	HTTP_CONN_LINGER, /* for the client to read a refusal, before the connection is closed */
	HTTP_CONN_WAITS,
};

struct http_req {
	struct httpmsg msg;
	struct http_server *server;
	struct http_conn *conn; /* NULL: the client left */
	struct http_source source;
	TAILQ_ENTRY(http_req) link;
	struct buf reply;              /* an answer that must wait for earlier ones */
	bool handed, answered, closes; /* closes: the last of its connection */
	bool head_done, continue_due;
	size_t counted; /* its part of the budget's requests */
	char id[HTTP_CONN_ID_BYTES];
};

TAILQ_HEAD(http_conn_reqs, http_req);

struct http_conn_part {
	STAILQ_ENTRY(http_conn_part) link;
	struct buf bytes;
};

struct http_conn {
	union {
		uv_handle_t handle;
		uv_stream_t stream;
		uv_tcp_t tcp;
		uv_pipe_t pipe;
	} h;
	struct http_server *server;
	struct tls *tls;
	struct http_source source;
	struct http_conn_reqs reqs;
	unsigned reqs_n;
	struct http_req *reading; /* the request that is being read */
	struct buf rest;          /* decrypted input that is not parsed yet */
	struct buf out, sending;
	STAILQ_HEAD(, http_conn_part) parts;
	size_t parts_bytes;
	size_t encrypted; /* bytes of the first part */
	size_t sent;      /* bytes of sending that were passed to libuv */
	size_t sliced;    /* bytes that were ever passed so */
	size_t unsent;    /* its part of the budget's unsent */
	uv_write_t write;
	bool writing, paused, dirty, closing;
	bool stop;  /* no request is read any more */
	bool ended; /* the last answer is in out */
	bool eof;   /* the client sends no more, but may still read */
	bool lingering;
	bool unused;      /* no head of a request has come yet; it is on the server's list of these */
	bool holds_write; /* its unsent bytes may have the answer to a request that is not repeatable */
	bool again;       /* a request was completed: its time limits start anew */
	enum http_conn_wait wait;
	uint64_t accepted_ms, since_ms;
	uint64_t moved_ms; /* by http_budget_now: when the wait began, or the client last moved a slice */
	size_t dropped;    /* bytes read while lingering */
	size_t mark;       /* the progress when the wait began or was last checked */
	TAILQ_ENTRY(http_conn) link, unused_link;
	STAILQ_ENTRY(http_conn) dirty_link;
};

TAILQ_HEAD(http_conn_list, http_conn);

struct http_server {
	uv_loop_t *loop;
	union {
		uv_handle_t handle;
		uv_stream_t stream;
		uv_tcp_t tcp;
		uv_pipe_t pipe;
	} listener;
	uv_tcp_t twin; /* a second listener, because localhost is also [::1] */
	uv_timer_t timer;
	uv_prepare_t prepare;
	uv_check_t check;
	unsigned handles; /* how many of these five handles are open */
	void (*handler)(struct http_req *req, void *arg);
	void *arg;
	bool (*pass)(void *arg, int fd);
	void *pass_arg;
	unsigned shed; /* connections that are still to be given up */
	char *path;
	bool owns_path; /* we have made that socket file, and not removed it yet */
	int port;
	struct http_budget *budget, own_budget;
	LIST_ENTRY(http_server) link; /* among the servers of the budget */
	unsigned open;                /* connections that still have their descriptor */
	unsigned connections_max, limit_ms[HTTP_CONN_WAITS];
	bool draining, full_logged;
	void (*done)(void *arg);
	void *done_arg;
	struct tls_ctx *tls;
	const struct origin_check *guard;
	const char *headers;
	struct http_conn_list waits[HTTP_CONN_WAITS];
	struct http_conn_list unused; /* the oldest first */
	STAILQ_HEAD(, http_conn) dirty;
	struct http_conn_reqs spare;
	unsigned spare_n;
	unsigned held; /* requests handed over and not answered */
	struct http_counts counts;
	uint8_t *rx, *plain;                /* HTTP_CONN_READ_BYTES each, shared by all connections */
	z_stream pack[HTTPMSG_DEFLATE + 1]; /* by coding */
	struct buf packed;
	uint64_t seed[4];
	int64_t date_s;
	char date[32];
};

/* http_conn.c */
struct http_conn *http_conn_new(struct http_server *s);
void http_conn_start(struct http_conn *c); /* after accepting */
void http_conn_close(struct http_conn *c);
void http_conn_turn_away(struct http_conn *c);   /* say that there are too many connections, if possible, and close */
void http_conn_refuse_body(struct http_conn *c); /* there is no memory for the request that it is reading */
void http_conn_turn(struct http_conn *c);        /* write, read or close, as far as possible now */
void http_conn_expire(struct http_conn *c, uint64_t now_ms);
void http_conn_touch(struct http_conn *c);     /* mark it dirty, so that it is serviced before the loop polls again */
void http_conn_answered(struct http_req *req); /* its answer is in conn->out (it was first) or in reply */
void http_conn_req_free(struct http_req *req);

/* http_budget.c */
/* In milliseconds, without the times that the process stood still. */
uint64_t http_budget_now(const struct http_server *s);
void http_budget_tick(struct http_budget *b, uint64_t now_ms); /* drops stalled readers, if memory is short */
void http_budget_overdrawn(struct http_budget *b);             /* drops readers, stalled or not */
/* Both make others give way if need be.  The body and the new connection are counted already. */
bool http_budget_room_for_body(struct http_conn *c);
bool http_budget_room_for_connection(struct http_server *s);

/* http.c */
void http_closed(struct http_server *s); /* a connection or handle has gone */

/* http_answer.c */
void http_answer_init(struct http_server *s);
void http_answer_fini(struct http_server *s);
void http_answer_id(struct http_server *s, char out[HTTP_CONN_ID_BYTES]);
/*
 * The body of a refusal that no operation has seen, for HTTP_CONN_REFUSAL_TYPE.  It has the API's shape, so that SDKs
 * show a name and a text, and know that nothing was done.  Returns what is in text.
 *   why  needs no escapes in JSON
 */
struct bytes http_answer_refusal(char text[HTTP_CONN_REFUSAL_BYTES], int status, const char *why);

#endif
