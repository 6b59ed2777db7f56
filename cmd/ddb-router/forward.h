/*
 * forward: passes a request that is signed for a peer's region on to a router of that region, and the answer back.
 * The request goes to another URL of the peer only if it has certainly not left.
 * Does not: authenticate (auth/auth.h), read the request or the answer, heed `cut` and `delay`.
 */
#ifndef ROUTER_FORWARD_H
#define ROUTER_FORWARD_H

#include "api/api.h"

/*
 * The requests in progress, and the bytes of their bodies.  Those for one peer may take half of each.  The limits are a
 * quarter of the HTTP server's, so peers that hang leave most connections and memory to this region.
 */
#define FORWARD_REQUESTS_MAX (HTTP_CONNECTIONS_DEFAULT / 4)
#define FORWARD_BYTES_MAX (HTTP_BUDGET_REQUESTS_DEFAULT / 4)
#define FORWARD_TIMEOUT_MS (ROUTER_DEADLINE_MS + 4000) /* the peer's own deadline should come first */

struct forward;

struct forward *forward_new(struct router *r, const char *home); /* home is not copied */
void forward_follow(struct forward *f);                          /* r->peers has changed */
void forward_request(struct forward *f, struct http_req *http, const struct auth *auth);
void forward_stop(struct forward *f); /* answers the requests in progress with an error; call it before the loop ends */
void forward_free(struct forward *f);
void forward_metrics(struct forward *f, struct buf *out);

#endif
