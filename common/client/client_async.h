/*
 * client_async: POST requests from an event loop to one service that has several URLs, over HTTP or HTTPS.
 *
 * Connections are kept.  All requests go to one URL until it fails, and then to the next.  A request that could not be
 * sent tries each URL once.  A request that has left is sent again only if it is `repeatable`.
 * It uses the multi interface of libcurl, which client_async_new loads.  Before libcurl 7.80, each request that is not
 * `repeatable` takes a connection of its own.
 * Does not: use proxies, follow redirects, decompress, sign, limit the number of requests.
 */
#ifndef COMMON_CLIENT_CLIENT_ASYNC_H
#define COMMON_CLIENT_CLIENT_ASYNC_H

#include <uv.h>

#include "client/client_http.h"
#include "home/cluster.h"

#define CLIENT_ASYNC_HEADERS_MAX (HTTPMSG_HEADERS_MAX + 2)
#define CLIENT_ASYNC_CONNECT_MS 3000 /* for the name, TCP and TLS of one URL */
#define CLIENT_ASYNC_WHY_MAX 600
/* Of the answers that are arriving.  Beyond it, large ones fail; the small answers of writes never do. */
#define CLIENT_ASYNC_HELD_BYTES_MAX ((size_t)64 << 20)

struct client_async;

struct client_async_answer { /* valid during the callback that gets it */
	enum client_http_end end;
	const char *url; /* that was tried last */
	/* if ANSWERED */
	int status;
	struct bytes body; /* as sent */
	/* the values of Content-Type, Content-Encoding, x-amz-crc32 and x-amzn-RequestId; empty: not given */
	struct bytes type, coding, crc, id;
	/* otherwise */
	const char *why;  /* "URL: what went wrong", for each URL that was tried */
	bool certificate; /* a server's certificate was refused, or cacert is unusable */
};

struct client_async_request {
	const char *target;  /* path and query, as they are to be sent; copied */
	struct bytes body;   /* not copied: it must stay valid until `done` */
	uint64_t timeout_ms; /* it fails if no byte is sent or received for so long */
	size_t answer_bytes_max;
	size_t *held_bytes; /* NULL, or a sum that includes the answer while it is in memory */
	bool repeatable;    /* it does no harm if the request is carried out twice */
	/*
	 * Called before each attempt: store the headers in out, and return their number.  `host` is what the header
	 * Host would be for that attempt's URL.  Host and Content-Length are added if they are missing.
	 */
	size_t (*headers)(void *arg, struct bytes host, struct httpmsg_header out[CLIENT_ASYNC_HEADERS_MAX]);
	/* Does this answer show that its URL is out of order, although it answers? */
	bool (*is_unfit)(const struct client_async_answer *a);
	/* Called exactly once: from the loop or from client_async_free, never from client_async_post. */
	void (*done)(void *arg, const struct client_async_answer *a);
	void *arg;
};

struct client_async_load {      /* the requests in progress */
	size_t requests, bytes; /* bytes: of their bodies */
};

struct client_async *client_async_new(uv_loop_t *loop); /* NULL after logging why */
/* Ends the requests in progress.  Not from a callback of c.  The memory is freed from the loop. */
void client_async_free(struct client_async *c);

/*
 * Say where the service is, before the first request and whenever that changes.  The arguments are copied.
 *   urls    at least one, each http[s]://HOST[:PORT][/]
 *   cacert  a file with the only authorities to trust; NULL: the system's
 */
void client_async_aim(struct client_async *c, const struct cluster_addrs *urls, const char *cacert);
void client_async_post(struct client_async *c, const struct client_async_request *r);
struct client_async_load client_async_load(const struct client_async *c);

#endif
