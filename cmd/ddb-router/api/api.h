/*
 * api: the DynamoDB API over HTTP.  It authenticates a request, finds its operation, parses it and runs it.
 *
 * An operation is a row in the table that api_new is given (api_op.h).  Its function `run` is called when the request
 * is authentic and its members have their JSON types and meet their constraints.  The request ends, now or later, in
 * exactly one answer (api_answer.h).  Errors are reported in this order: JSON shape, names, expressions, table, item.
 */
#ifndef ROUTER_API_API_H
#define ROUTER_API_API_H

#include "api/api_impl.h"
#include "api/api_op.h"
#include "route/router.h"

#define API_INFLIGHT_DEFAULT 8192

struct api;

struct api_options {
	const struct api_op_table *ops;                     /* not copied */
	void (*ready)(struct http_req *http, bool leaving); /* answers GET /ready; NULL: there is no such route */
	const char *credentials;                            /* path */
	unsigned inflight_max;                              /* 0: API_INFLIGHT_DEFAULT */
};

struct api *api_new(struct router *r, const struct api_options *o); /* NULL after saying why */
void api_free(struct api *a);
void api_handle(struct http_req *req, void *arg); /* http's handler; arg is the api */
void api_reload(struct api *a);                   /* the credentials, if they changed */
/*
 * From now on GET / answers 503, so that load balancers send requests elsewhere.  Those that come are carried out all
 * the same.
 */
void api_leaves(struct api *a);
void api_metrics(struct api *a, struct buf *out);

#endif
