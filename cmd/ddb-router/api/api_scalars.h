/* api_scalars: refuses document paths that lead into key attributes. */
#ifndef ROUTER_API_API_SCALARS_H
#define ROUTER_API_API_SCALARS_H

#include "api/api_req.h"

/*
 * Keys of a table and of its indexes are scalars.  If the program looks into one, as a.b does: false,
 * and the API's text is appended to err.  Conditions of writes may do that, because the service does not refuse them.
 */
bool api_scalars(const struct route_table *t, struct bytes prog, enum expr_kind kind, struct buf *err);

#endif
