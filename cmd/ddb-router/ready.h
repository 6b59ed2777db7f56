/*
 * ready: GET /ready, for load balancers.  The router is ready if memds answers from a complete map, and nodes of two
 * zones answer (of one, if there is only one).  Each partition has one replica in a zone, so with fewer zones no
 * partition has a quorum that this router can reach.
 * The router asks them, because a connection that is cut looks open for minutes.  Requests need no signature, so they
 * share one check, and its verdict holds for READY_KEPT_MS: many requests cost the cluster no more than a few.
 */
#ifndef ROUTER_READY_H
#define ROUTER_READY_H

#include "route/router.h"

#define READY_WAIT_MS 1000 /* for memds and the nodes */
#define READY_KEPT_MS 500

struct ready *ready_new(struct router *r);
void ready_free(struct ready *y); /* after net_free; NULL is harmless */

/* Answers 200 or 503 with a line that says why: at once, or within READY_WAIT_MS.  leaving: the router drains. */
void ready_answer(struct ready *y, struct http_req *http, bool leaving);

#endif
