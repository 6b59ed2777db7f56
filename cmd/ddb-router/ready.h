/*
 * ready: GET /ready, for load balancers and for Kubernetes.  Source: cmd/ddb-router/DESIGN, Readiness.
 * The verdict rests on a check (ready_check.h), on the outcomes of clients' requests (route/outcomes.h), and on the
 * node of this host (ready_node.h).
 * GET /ready needs no signature, so all such requests share one check.  A check that finds nothing wrong ends at once,
 * and counts for READY_KEPT_MS.  Any other goes on trying for READY_WAIT_MS, and counts only for the requests that came
 * before its last round.  So a refusal is never older than its request, and many requests cost no more than a few.
 */
#ifndef ROUTER_READY_H
#define ROUTER_READY_H

#include "route/router.h"

#define READY_WAIT_MS 1000
#define READY_KEPT_MS 500
#define READY_LEADERLESS_MS 3000 /* longer than a failover */

struct ready *ready_new(struct router *r, const char *home); /* home is not copied */
void ready_free(struct ready *y);                            /* after net_free; NULL is harmless */
void ready_started(struct ready *y); /* from now on it is ready even without the users and keys */
void ready_tick(struct ready *y);    /* every few seconds */

/* Answers 200, or 503 with a line that says why, within 1.25 times READY_WAIT_MS.  leaving: the router drains. */
void ready_answer(struct ready *y, struct http_req *http, bool leaving);

#endif
