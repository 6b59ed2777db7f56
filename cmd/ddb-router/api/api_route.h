/* api_route: finds the table of a request. */
#ifndef ROUTER_API_API_ROUTE_H
#define ROUTER_API_API_ROUTE_H

#include "api/api_req.h"

/*
 * Compile the request's expressions, find its table (q->m[API_TABLE_NAME], a name or an ARN), and go on with next;
 * q->table is then an active table.  Refuses what is wrong.
 */
void api_table(struct api_req *q, void (*next)(struct api_req *q));
/*
 * Ask memds about this request, if the table came from the cache.  api_table's next calls this once, when it knows the
 * key.
 */
void api_routed(struct api_req *q, struct bytes key);
/*
 * Find the table again, because the cache was outdated: a call ended with RESULT_STALE_SCHEMA, so nothing was carried
 * out.  Goes on with the function given to api_table.
 */
void api_again(struct api_req *q);

#endif
