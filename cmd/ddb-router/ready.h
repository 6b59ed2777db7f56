/*
 * ready: GET /ready, for load balancers.  The router is ready if memds answers from a complete map, and nodes in two
 * zones answer (in one, if that has all data).  A partition has one replica in each zone, so with fewer zones the
 * router can reach no quorum.  The router sends real requests, because a broken connection looks open for minutes.  GET
 * /ready needs no signature.  So all such requests share one check, whose result is cached for READY_KEPT_MS; many cost
 * the cluster no more than a few.
 */
#ifndef ROUTER_READY_H
#define ROUTER_READY_H

#include "route/router.h"

#define READY_WAIT_MS 1000 /* for memds and the nodes */
#define READY_KEPT_MS 500

struct ready *ready_new(struct router *r);
void ready_free(struct ready *y);    /* after net_free; NULL is harmless */
void ready_started(struct ready *y); /* from now on it is ready even without the users and keys */

/* Answers 200 or 503 with a line that says why: at once, or within READY_WAIT_MS.  leaving: the router drains. */
void ready_answer(struct ready *y, struct http_req *http, bool leaving);

#endif
