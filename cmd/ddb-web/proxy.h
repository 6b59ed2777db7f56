/*
 * proxy: asks the server for the page, on the threads of libuv, and answers the page's request from the loop.
 * Does not: send a request again that the server may have carried out.
 */
#ifndef WEB_PROXY_H
#define WEB_PROXY_H

#include "http/http.h"
#include "upstream.h"

#define PROXY_THREADS 8
#define PROXY_QUEUE_MAX 64 /* requests that wait for a thread */

struct proxy;

struct proxy *proxy_new(uv_loop_t *loop, const struct client *first, uint64_t timeout_ms); /* first must outlive it */
void proxy_free(struct proxy *p);                                                          /* when all is answered */

/* These copy what they need. */
void proxy_call(struct proxy *p, struct http_req *req, const struct upstream *u, struct upstream_owner as,
                struct bytes op);
void proxy_list_owners(struct proxy *p, struct http_req *req, const struct upstream *u);

#endif
