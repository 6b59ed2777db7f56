/* routes: answers each request of the page, or passes it on.  Source: cmd/ddb-web/DESIGN, Routes. */
#ifndef WEB_ROUTES_H
#define WEB_ROUTES_H

#include "embedded.h"
#include "feeds.h"
#include "proxy.h"
#include "token.h"

#define ROUTES_UPSTREAM_MS 1000 /* a request that finds the upstream older waits for a new one */

struct routes {
	/* Set before routes_init. */
	const struct embedded_file *page;
	char token[TOKEN_BYTES_MAX + 1];
	bool read_only;
	struct client_opts given; /* by the user, before or after the word "web" */
	struct client *client;    /* it sends nothing; the others are opened beside it */

	struct upstream upstream;
	struct feeds *feeds;

	/* private */
	uv_loop_t *loop;
	struct proxy *proxy;
	uint64_t upstream_ms;
	uv_work_t refresh; /* makes next_upstream, while requests are parked */
	struct upstream next_upstream;
	struct routes_parked {
		struct http_req *req;
		struct bytes path;
	} *parked;
	size_t parked_n;
};

void routes_init(struct routes *r, uv_loop_t *loop);    /* before threads start */
void routes_fini(struct routes *r);                     /* after feeds_stop, when the loop has ended */
void routes_handle(struct http_req *req, void *routes); /* for http_listen */

#endif
