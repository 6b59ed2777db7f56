/*
 * The stages of a request, in their order.  Any stage may answer the request, and those marked with * may make it wait.
 *
 *	api_handle       1* a large body waits for its turn (api_queue.h)
 *	handle           2  requests without a signature: health checks, CORS; STS; the limit of requests in progress
 *	                 3  the operations for tests (op/testing/)
 *	                 4  authentication (auth/auth.h)
 *	                 5  a request for a peer's region is passed on (forward.h)
 *	                 6  the body is decompressed, parsed and validated (api_parse.h)
 *	                 7  a write needs memory for its answer (budget/budget.h)
 *	                 8* the namespace gets its seed (seed/seed.h)
 *	meet_faults      9* faults on demand (inject/inject.h)
 *	take_turn       10* tables take turns (api_queue.h)
 *	gate_enter      11* policies judge the request (auth/gate.h), and then its operation runs
 *
 * Source: Amazon DynamoDB Developer Guide, "DynamoDB low-level API"; DESIGN, D10.
 */
#include <stdio.h>
#include <string.h>

#include "api/api.h"
#include "api/api_impl.h"
#include "api/api_parse.h"
#include "api/api_queue.h"
#include "auth/auth.h"
#include "auth/gate.h"
#include "aws/service_host.h"
#include "base/clock.h"
#include "base/mem.h"
#include "budget/budget.h"
#include "http/cors.h"
#include "inject/inject.h"
#include "seed/seed.h"
#include "trace/trace.h"

#define TARGET "DynamoDB_20120810."
#define TARGET_STREAMS "DynamoDBStreams_20120810."
#define TARGET_REGIONS "ddb_Regions.Call"

/* The services beside DynamoDB of which the router has some operations. */
static const struct foreign_service {
	const char *target, *name;
	const char *advice; /* for its other operations */
} services[] = {
	{ SERVICE_HOST_SCALING_TARGET, "application-autoscaling",
	  "ddb has target tracking, but no scheduled actions and no forecasts. To change the bounds at certain times, "
	  "run `ddb limits` from cron; see ddb-scaling(7)" },
	{ "TrentService.", "kms",
	  "ddb is no key service: of KMS it answers only DescribeKey for alias/aws/dynamodb. A table's KMSMasterKeyId "
	  "may be any text, and encrypts nothing. `ddb encrypt on` encrypts all tables; see ddb-encryption(7)" },
};

static const struct foreign_service *service_of(struct bytes target)
{
	for (size_t i = 0; i < ARRAY_LEN(services); i++)
		if (bytes_starts(target, bytes_str(services[i].target)))
			return &services[i];
	return NULL;
}

/* NULL after refusing. */
static const struct api_op *op_of_service(struct api *a, struct http_req *http, const struct foreign_service *s,
                                          struct bytes target)
{
	size_t n = strlen(s->target);
	const struct api_op *op;
	struct buf name = { 0 };

	buf_fmt(&name, "%s:", s->name);
	buf_put(&name, target.p + n, target.n - n);
	op = api_op_find(&a->ops, buf_view(&name));
	buf_fini(&name);
	if (op == NULL) {
		metrics_add(&a->unknown, 1);
		api_answer_error(a, http, 400, API_SPACE_SERVICE, "UnknownOperationException", s->advice);
	}
	return op;
}

static const struct api_op *op_of_target(const struct api *a, struct bytes v)
{
	const char *start = bytes_starts(v, BYTES_LIT(TARGET)) ? TARGET : TARGET_STREAMS;
	size_t n = strlen(start);
	const struct api_op *op;

	if (!bytes_starts(v, bytes_str(start)))
		return NULL;
	op = api_op_find(&a->ops, (struct bytes){ v.p + n, v.n - n });
	return op != NULL && op->service == NULL && op->kind != API_OP_TESTING ? op : NULL;
}

static void refuse_unknown_op(struct api *a, struct http_req *http, const struct api_op *op, int status)
{
	char text[128];

	metrics_add(&a->unknown, 1);
	if (op != NULL)
		snprintf(text, sizeof text, "%s needs the HTTP method POST", op->name);
	api_answer_error(a, http, status, API_SPACE_SERVICE, "UnknownOperationException", op != NULL ? text : NULL);
}

void api_turn_away(struct api *a, struct http_req *http, enum result result, const char *message)
{
	const struct result_info *info = result_info(result);

	api_answer_error(a, http, info->http, result == RESULT_INVALID ? API_SPACE_VALIDATE : API_SPACE_DYNAMODB,
	                 info->api, message);
}

/* Answer what needs no signature, and what must be refused before the signature is checked. */
static bool admit_request(struct api *a, struct http_req *http)
{
	const struct httpmsg *m = http_msg(http);
	char text[128];

	if (!auth_check_origin(a, http))
		return false;
	if ((bytes_is(m->method, "GET") || bytes_is(m->method, "HEAD")) && bytes_is(m->path, "/") && m->query.n == 0) {
		snprintf(text, sizeof text, "%s: dynamodb.%s.amazonaws.com ", a->leaving ? "leaving" : "healthy",
		         a->r->region);
		api_answer_text(http, a->leaving ? 503 : 200, bytes_str(text));
		return false;
	}
	if ((bytes_is(m->method, "GET") || bytes_is(m->method, "HEAD")) && bytes_is(m->path, "/ready") &&
	    a->ready != NULL) {
		a->ready(http, a->leaving);
		return false;
	}
	if (cors_preflight(m)) {
		api_answer_text(http, 200, BYTES_NONE);
		return false;
	}
	if (a->sts != NULL && auth_is_for_sts(m)) {
		auth_pass_to_sts(a, http);
		return false;
	}
	if (a->inflight >= a->inflight_max) {
		metrics_add(&a->overloaded, 1);
		api_turn_away(a, http, RESULT_OVERLOADED, result_info(RESULT_OVERLOADED)->message);
		return false;
	}
	return true;
}

bool api_unpack(struct api *a, struct http_req *http, struct bytes *body)
{
	int bad = httpmsg_unpack(http_msg(http), body);

	if (bad == 413)
		api_answer_error(a, http, bad, API_SPACE_SERVICE, "RequestEntityTooLargeException",
		                 "the decompressed body is larger than 16 MB");
	else if (bad != 0)
		api_answer_error(a, http, bad, API_SPACE_SERVICE, "SerializationException",
		                 "the body is damaged, or not compressed as Content-Encoding says");
	return bad == 0;
}

/* A request that is authentic, but for no operation that this router can run.  op may be NULL. */
static void handle_other(struct api *a, struct http_req *http, const struct auth *auth, struct bytes target,
                         const struct api_op *op)
{
	bool is_post = bytes_is(http_msg(http)->method, "POST");
	struct bytes body;

	if (!is_post || !bytes_is(target, TARGET_REGIONS) || a->relay_call == NULL)
		refuse_unknown_op(a, http, op, is_post ? 400 : 404);
	else if (auth_check_root(a, http, auth, TARGET_REGIONS) && api_unpack(a, http, &body))
		a->relay_call(http, body);
}

struct api_req *api_accept(struct api *a, struct http_req *http, const struct api_op *op, const struct auth *auth,
                           uint64_t start_us)
{
	struct api_req *q = api_req_new(a);

	metrics_add(&a->r->metrics.requests, 1);
	a->inflight++;
	q->http = http;
	q->op = op;
	auth_begin(q, auth);
	if (a->r->seed != NULL)
		seed_redirect(q);
	q->start_us = start_us;
	q->deadline_ms = start_us / 1000 + ROUTER_DEADLINE_MS;
	return q;
}

static bool only_reads(enum api_op_kind kind)
{
	return kind == API_OP_GET || kind == API_OP_GETS || kind == API_OP_QUERY || kind == API_OP_SCAN ||
	       kind == API_OP_SEARCH || kind == API_OP_STREAMS || kind == API_OP_LIST;
}

static void take_turn(struct api_req *q)
{
	api_queue_run(q->r->queue, q, gate_enter);
}

static void meet_faults(struct api_req *q)
{
	if (q->r->inject != NULL && !seed_is_seeders(q))
		inject_enter(q, take_turn);
	else
		take_turn(q);
}

static void handle(struct http_req *http, void *arg)
{
	struct httpmsg *m = http_msg(http);
	const struct foreign_service *service;
	const struct api_op *op;
	uint64_t start_us = clock_us();
	struct api *a = arg;
	struct api_req *q;
	struct bytes target, body;
	struct auth auth;
	bool is_post;

	if (!admit_request(a, http))
		return;
	target = httpmsg_header(m, "x-amz-target", NULL);
	op = op_of_target(a, target);
	service = op == NULL ? service_of(target) : NULL;
	if (service != NULL && (op = op_of_service(a, http, service, target)) == NULL)
		return;
	if (op == NULL && a->testing != NULL && a->testing(a, http))
		return;
	is_post = bytes_is(m->method, "POST");
	if (!auth_check_signature(a, http, service != NULL ? bytes_str(service->name) : AUTH_DYNAMODB,
	                          op != NULL && is_post && a->forward != NULL, &auth))
		return;
	if (op != NULL)
		m->repeatable = only_reads(op->kind);
	if (auth.peer != NULL) {
		a->forward(http, &auth);
		return;
	}
	/* The path is ignored: an endpoint's URL may have one for a proxy, or because another emulator needs it. */
	if (op == NULL || !is_post) {
		handle_other(a, http, &auth, target, op);
		return;
	}
	if (!api_unpack(a, http, &body))
		return;
	q = api_accept(a, http, op, &auth, start_us);
	if (a->r->trace != NULL)
		trace_begin(q, body);
	if (!api_parse(q, body))
		return;
	if (q->m[API_RETURN_VALUES].given && !api_is(q, API_RETURN_VALUES, "NONE") && !budget_admits_write(q))
		return;
	seed_await(q, meet_faults);
}

void api_handle(struct http_req *http, void *arg)
{
	api_queue_parse(((struct api *)arg)->r->queue, http, handle, arg);
}
