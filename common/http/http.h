/*
 * http: an HTTP/1.1 server on one libuv loop.
 * Keep-alive and pipelining with answers in order; Expect: 100-continue; optional TLS; limits, timeouts and
 * backpressure for everything that a client can do.  common/http/httpmsg.h parses requests.
 * Does not: authenticate, route, unpack bodies by itself (httpmsg_unpack), start threads.
 */
#ifndef COMMON_HTTP_HTTP_H
#define COMMON_HTTP_HTTP_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/bytes.h"
#include "http/http_budget.h"
#include "http/httpmsg.h"
#include "http/origin_check.h"

#define HTTP_CONNECTIONS_DEFAULT 4096 /* of one server; its budget may allow fewer */
/*
 * A request that is sent just when the server closes its connection is lost.  So clients should close first: the pools
 * of AWS's SDKs for Java and .NET, and of Go, close what was unused for 60 to 90 seconds.
 */
#define HTTP_IDLE_MS_DEFAULT 120000
#define HTTP_PIPELINE_MAX 16                     /* requests of one connection that wait for their answer */
#define HTTP_PIPELINE_ALL_MAX 2048               /* while so many of a server wait, a connection gets one at a time */
#define HTTP_OUT_BYTES_MAX ((size_t)1 << 20)     /* unsent answers of a connection above which it is not read */
#define HTTP_ANSWER_BYTES_MAX ((size_t)20 << 20) /* enough for BatchGetItem: 16 MB, and a little more as JSON */
#define HTTP_PACK_BYTES_MIN 4096                 /* larger answers are compressed if the client accepts that */
#define HTTP_RATE_BYTES_MIN 16384                /* bytes a second; a slower upload or download is cut off */

struct http_server;
struct http_req;

struct http_options {
	const char *host;                 /* numeric, or localhost, which is [::1] as well; NULL is 127.0.0.1 */
	int port;                         /* 0 lets the system choose: http_port tells */
	const char *path;                 /* a Unix socket instead of host and port */
	const char *tls_cert, *tls_key;   /* PEM files; both or neither */
	const char *tls_password;         /* file whose first line decrypts the key; NULL: it is not encrypted */
	struct bytes tls_pem;             /* a certificate and its key, in place of these files */
	unsigned connections_max;         /* 0 is HTTP_CONNECTIONS_DEFAULT */
	struct http_budget *budget;       /* shared with other servers; NULL: it has one of its own */
	const struct origin_check *guard; /* not copied; says which origins may read answers; NULL: all */
	unsigned head_ms, body_ms;        /* 0 is 10 s, 30 s */
	unsigned idle_ms;                 /* 0 is HTTP_IDLE_MS_DEFAULT */
	/* Not copied.  If set, every answer has these headers in place of those of CORS.  CRLF stands between them. */
	const char *headers;
	/*
	 * If set, the server does not listen, and gets its TCP connections by http_adopt.  It calls this function to
	 * give one up (http_shed), and closes fd afterwards.  False: the server keeps the connection.
	 */
	bool (*pass)(void *arg, int fd);
	void *pass_arg;
};

struct http_source {        /* the client's end of a connection */
	struct in6_addr ip; /* IPv4 is mapped; all zero on a Unix socket */
	bool tls;
};

struct http_counts {
	uint64_t accepted, full, requests, refused, timeouts, bytes_in, bytes_out;
	unsigned connections;
};

/*
 * Listen.  Returns NULL after logging what is wrong.
 *   handler  called once a request, whole and well-formed, in the order of arrival on its connection.  It answers with
 *            http_answer, at once or later, exactly once
 */
struct http_server *http_listen(uv_loop_t *loop, const struct http_options *o,
                                void (*handler)(struct http_req *req, void *arg), void *arg);
int http_port(const struct http_server *s); /* the bound port; 0 for a Unix socket */
const struct http_counts *http_counts(const struct http_server *s);
bool http_crowded(const struct http_server *s); /* over nine tenths of the connections that it may have are open */

void http_adopt(struct http_server *s, int fd); /* serve a connection that was accepted elsewhere; takes ownership */
/*
 * Give up the next n connections that are used; n replaces that of earlier calls.  No request is lost.  A plain
 * connection goes to the option `pass` between two requests.  TLS has state in this process, so there the client is
 * told "Connection: close".  With HTTP_SHED_ALL idle plain connections go at once.
 */
void http_shed(struct http_server *s, unsigned n);
#define HTTP_SHED_ALL (~0u)
#define HTTP_LISTENERS_MAX 2 /* localhost has two addresses */
/* Go on as with the option `pass`.  The caller gets the listening TCP sockets; returns their number. */
size_t http_give_listeners(struct http_server *s, bool (*pass)(void *arg, int fd), void *arg,
                           int fds[HTTP_LISTENERS_MAX]);
/* Accept at this socket; takes ownership.  Not in the turn of the loop in which the listeners were given. */
void http_take_listener(struct http_server *s, int fd);

struct tls_ctx *http_tls(const struct http_server *s); /* to renew its certificate; NULL: it speaks plain HTTP */

/*
 * Stop accepting, answer the requests already received, and close.  Incomplete requests are dropped.
 * done(arg) is called when every connection is closed and every request answered; it may call http_free.
 */
void http_drain(struct http_server *s, void (*done)(void *arg), void *arg);
/* A server that has not finished draining is drained first, and freed by a later turn of its loop. */
void http_free(struct http_server *s);

/* The request, valid until it is answered.  Not const: httpmsg_unpack, and the member `repeatable`. */
struct httpmsg *http_msg(struct http_req *req);
const struct http_source *http_source(const struct http_req *req); /* known also after the client has left */
bool http_gone(const struct http_req *req);                        /* the client left; an answer would be dropped */
bool http_hung_up(const struct http_req *req); /* it is gone, or sends no more, which is how a close looks at first */
void http_last(struct http_req *req); /* only in the handler: the connection closes after this request's answer */

/*
 * Answer a request.  All arguments are copied; body.n <= HTTP_ANSWER_BYTES_MAX.  Adds Date, Content-Length, Connection,
 * x-amzn-RequestId, x-amz-crc32 (of the body as sent) and the CORS headers (cors.h).  Compresses a large body if the
 * client accepts that.
 *   type  Content-Type, or NULL for none
 */
void http_answer(struct http_req *req, int status, const char *type, struct bytes body);

void http_answer_redirect(struct http_req *req, struct bytes location); /* location must be printable */

/* Instead of answering, close the connection.  Its other answers that are not sent yet are lost, too. */
void http_answer_never(struct http_req *req);

struct http_passed { /* the answer of another server.  An empty header is left out */
	int status;
	struct bytes type, coding, crc, id; /* Content-Type, Content-Encoding, x-amz-crc32, x-amzn-RequestId */
	struct bytes body;
};

/* As http_answer, but the body and these headers stay as they are.  The headers must be printable. */
void http_answer_passed(struct http_req *req, const struct http_passed *a);

#endif
