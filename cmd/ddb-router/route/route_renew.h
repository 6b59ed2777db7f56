/*
 * route_renew: brings cached tables up to date without a request, so that the first request after a change of a table's
 * policy or tags is judged by the new ones.  While memds is away the tables stay cached, and the lookups are repeated.
 */
#ifndef ROUTER_ROUTE_ROUTE_RENEW_H
#define ROUTER_ROUTE_ROUTE_RENEW_H

#include "route/router.h"

#define ROUTE_RENEW_AT_ONCE 32 /* lookups */

struct route_renew *route_renew_new(struct router *r);
void route_renew_stop(struct route_renew *w); /* before net_free; it begins no further lookup */
void route_renew_free(struct route_renew *w); /* after the loop has ended.  For both NULL is harmless */

/* If the table is cached, ask memds until it has this version or a later one, or the table is gone. */
void route_renew_table(struct route_renew *w, struct bytes name, uint64_t version);
void route_renew_all(struct route_renew *w); /* ask once for each cached table */

#endif
