/* api_route: finds the table of a request. */
#ifndef ROUTER_API_API_ROUTE_H
#define ROUTER_API_API_ROUTE_H

#include "api/api_req.h"

/*
 * Compile the request's expressions, find its table (q->m[API_TABLE_NAME]), and call next.  q->table is then an active
 * table.  Refuses the request if one of these steps fails.
 */
void api_table(struct api_req *q, void (*next)(struct api_req *q));
/*
 * Send this request's lookup to memds, if the table came from the cache.  api_table's `next` calls this once, when it
 * knows the key.
 */
void api_refresh_route(struct api_req *q, struct bytes key);
/*
 * Fetch the table again, and call api_table's `next` again.  For use after RESULT_STALE_SCHEMA, which means that the
 * cache was outdated and nothing was executed.
 */
void api_reroute(struct api_req *q);

#endif
