/* api_scalars: refuses document paths that lead into key attributes. */
#ifndef ROUTER_API_API_SCALARS_H
#define ROUTER_API_API_SCALARS_H

#include "api/api_req.h"

/*
 * Keys of a table and of its indexes are scalars.  If the program has a path into one, such as key.b, append DynamoDB's
 * message to err and return false.  Do not call this for the condition of a write: DynamoDB accepts such paths there.
 */
bool api_scalars(const struct route_table *t, struct bytes prog, enum expr_kind kind, struct buf *err);

#endif
