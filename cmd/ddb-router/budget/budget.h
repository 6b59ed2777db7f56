/*
 * budget: keeps requests to the budget of answers (http/http_budget.h).
 * Source: cmd/ddb-router/DESIGN, Clients that hang.
 * Does not: drop clients; the HTTP server does that.
 */
#ifndef ROUTER_BUDGET_BUDGET_H
#define ROUTER_BUDGET_BUDGET_H

#include "api/api_req.h"

#define BUDGET_PROMPT_BYTES ((size_t)2 << 20)       /* a read that expects no more than this never waits */
#define BUDGET_WAITING_MAX 1024                     /* and a quarter of --inflight */
#define BUDGET_WAIT_MS_MAX (ROUTER_DEADLINE_MS / 2) /* from the request's arrival on */
#define BUDGET_SHORT "The router has no memory for this answer, because clients read too slowly; please retry"

struct budget;

struct budget *budget_new(uv_loop_t *loop, const struct http_budget *http); /* http is not copied */
void budget_free(struct budget *m);                                         /* NULL is harmless */

/* The size to expect of an item of t.  Ask once for each table of a request. */
size_t budget_item_bytes(struct route_table *t);
void budget_measure(struct route_table *t, size_t item_bytes); /* an item was read; 0: there was none */

/* Before a read of many items: calls run(q) when there is room for them, now or later, or refuses q. */
void budget_enter(struct api_req *q, size_t expected_bytes, void (*run)(struct api_req *q));
void budget_release(struct api_req *q); /* when q ends, if it has reserved_bytes */
/* Before a write that returns an item.  False after refusing q. */
bool budget_admits_write(struct api_req *q);
/* May a read that holds `own` bytes of r->held_bytes hold n more?  If not, it must end with what it has. */
bool budget_may_hold(struct router *r, size_t own, size_t n);
/* May this answer be sent?  If not, the request has changed nothing, and must be refused with BUDGET_SHORT. */
bool budget_may_send(struct router *r, const struct httpmsg *request, size_t n);

#endif
