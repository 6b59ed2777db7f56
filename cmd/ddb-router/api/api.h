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
#include "auth/auth.h"
#include "proto/process_state.h"
#include "route/router.h"

#define API_INFLIGHT_DEFAULT 8192

struct api;

struct api_options {
	const struct api_op_table *ops;                     /* not copied */
	void (*ready)(struct http_req *http, bool leaving); /* answers GET /ready; NULL: that path is not served */
	/* answers requests that are signed for the service sts, as sts_answer does; NULL: they are refused */
	bool (*sts)(struct api *a, struct http_req *http, const struct auth *auth, const struct auth_refusal *refusal);
	/* answers a request that is signed for a peer's region; NULL: peers are ignored */
	void (*forward)(struct http_req *http, const struct auth *auth);
	/* answers ddb_Regions.Call, whose body is valid until then; NULL: the operation is unknown */
	void (*relay_call)(struct http_req *http, struct bytes body);
	/* gets requests for no operation of the API first, and returns true if it answers; may be NULL */
	bool (*testing)(struct api *a, struct http_req *http);
	const char *credentials; /* path */
	unsigned inflight_max;   /* 0: API_INFLIGHT_DEFAULT */
};

struct api *api_new(struct router *r, const struct api_options *o); /* logs the reason and returns NULL on failure */
void api_free(struct api *a);
void api_handle(struct http_req *req, void *arg); /* the HTTP server's handler; arg is the api */
void api_reload(struct api *a);                   /* reads the credentials again if the file has changed */
/*
 * From now on GET / answers 503, so that load balancers stop sending requests.  Requests that still arrive are served.
 */
void api_drain(struct api *a);
/* Answer a request that no operation has got with the error for this result. */
void api_turn_away(struct api *a, struct http_req *http, enum result result, const char *message);
/* The body without its Content-Encoding, once the request is authentic.  False after refusing it. */
bool api_unpack(struct api *a, struct http_req *http, struct bytes *body);
/* Begin a request that is authentic.  It must end in an answer. */
struct api_req *api_accept(struct api *a, struct http_req *http, const struct api_op *op, const struct auth *auth,
                           uint64_t start_us);
const struct api_op_table *api_operations(const struct api *a);
void api_metrics(struct api *a, struct buf *out, struct process_state *state);

#endif
