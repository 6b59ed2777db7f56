/*
 * The guards of Host and Origin come before this door, as before all others.  A browser names the page's origin in
 * every POST, also in that of a form, which needs no preflight.  So no other method is served: a GET may lack it.
 */
#include "op/testing/op_testing.h"

#include <stdio.h>
#include <string.h>

#include "api/api_answer.h"
#include "base/clock.h"
#include "base/mem.h"
#include "base/text.h"
#include "trace/trace.h"

#define TARGET "ddb_Testing."
#define PATH "/_ddb/"

static const struct {
	const char *path, *target;
} paths[] = {
	{ PATH "reset", TARGET "Reset" },
	{ PATH "faults/add", TARGET "AddFault" },
	{ PATH "faults/list", TARGET "ListFaults" },
	{ PATH "faults/clear", TARGET "ClearFaults" },
};

static bool refuse(struct api *a, struct http_req *http, enum result result, const char *why)
{
	api_turn_away(a, http, result, why);
	return false;
}

/* The operation of the target, or else of the path.  NULL after refusing. */
static const struct api_op *find_op(struct api *a, struct http_req *http, struct bytes target)
{
	const struct httpmsg *m = http_msg(http);
	const struct api_op *op;

	for (size_t i = 0; target.n == 0 && i < ARRAY_LEN(paths); i++)
		if (bytes_is(m->path, paths[i].path))
			target = bytes_str(paths[i].target);
	op = api_op_find(&a->ops, target);
	if (op != NULL && bytes_is(m->method, "POST"))
		return op;
	api_answer_error(a, http, op != NULL ? 405 : 404, API_SPACE_SERVICE, "UnknownOperationException",
	                 op != NULL ? "Operations for tests need the HTTP method POST"
	                            : "There is no such operation for tests; ddb-testing(7) lists them");
	return NULL;
}

/* --- the query ---------------------------------------------------------------------------------------------------- */

/* Other parameters are refused: a reset that ignored ?table=orders would empty all tables. */
static bool read_query(struct api *a, struct http_req *http, struct auth *auth)
{
	char region[CLUSTER_NAME_MAX + 1];

	for (struct bytes query = http_msg(http)->query; query.n > 0;) {
		struct bytes value = text_take_until(&query, '&'), name = text_take_until(&value, '=');

		if (bytes_is(name, "key") && text_is_word(value, "-._~", CRED_ID_BYTES_MAX))
			auth->caller.key_id = value;
		else if (bytes_is(name, "region") && text_is_word(value, "-", CLUSTER_NAME_MAX))
			auth->region = value;
		else
			return refuse(a, http, RESULT_INVALID,
			              "The query may have only key=ACCESS_KEY_ID and region=REGION, made of letters, "
			              "digits and -._~; all else belongs into the body, as JSON");
	}
	snprintf(region, sizeof region, "%.*s", BYTES_ARG(auth->region));
	if (a->r->peers->peers_n > 0 && cluster_peer(a->r->peers, region) != NULL)
		return refuse(a, http, RESULT_INVALID,
		              "That region is a peer of this one. Send operations for tests to its own endpoint");
	return true;
}

/* --- the body ----------------------------------------------------------------------------------------------------- */

static void run(struct api_req *q, struct bytes body)
{
	struct json_read *r = &q->json;
	bool is_object;

	if (q->r->trace != NULL)
		trace_begin(q, body);
	json_read_reset(r, body);
	is_object = json_read_next(r) == JSON_OBJECT;
	if (!is_object || !json_read_finish(r)) {
		api_refuse(q, RESULT_INVALID, "The body must be empty or a JSON object: %s at byte %zu",
		           r->token == JSON_ERROR ? r->error : "another value begins", json_read_where(r));
		return;
	}
	json_read_reset(r, body);
	json_read_next(r);
	q->op->run(q);
}

/* A request that names no key would succeed in a namespace that no SDK uses. */
static bool names_namespace(struct api *a, struct http_req *http, const struct auth *auth)
{
	return a->r->sharing != ROUTER_ISOLATED || (auth->caller.key_id.n > 0 && auth->region.n > 0) ||
	       refuse(a, http, RESULT_INVALID,
	              "Each access key and region has tables of its own on this server. Name both, as in "
	              "?key=KEY&region=us-east-1, or sign the request");
}

static void admit(struct api *a, struct http_req *http, const struct api_op *op)
{
	struct bytes body;
	struct auth auth;

	if (!auth_check_signature(a, http, AUTH_DYNAMODB, false, &auth) || !auth_check_root(a, http, &auth, op->name) ||
	    !read_query(a, http, &auth) || !names_namespace(a, http, &auth) || !api_unpack(a, http, &body))
		return;
	if (body.n > OP_TESTING_BODY_BYTES_MAX)
		refuse(a, http, RESULT_INVALID, "The body of an operation for tests may have at most 1 MB");
	else
		run(api_accept(a, http, op, &auth, clock_us()), body.n > 0 ? body : BYTES_LIT("{}"));
}

bool op_testing_enter(struct api *a, struct http_req *http)
{
	struct bytes target = httpmsg_header(http_msg(http), "x-amz-target", NULL);
	const struct api_op *op;

	if (target.n > 0 ? !bytes_starts(target, BYTES_LIT(TARGET))
	                 : !bytes_starts(http_msg(http)->path, BYTES_LIT(PATH)))
		return false;
	if (!a->r->origin_check.any_key)
		api_answer_error(a, http, 400, API_SPACE_SERVICE, result_info(RESULT_ACCESS_DENIED)->api,
		                 "Resets and faults are for tests, and this cluster checks signatures, so its data may "
		                 "matter. Use `ddb local` or `ddb up --any-key`; see ddb-testing(7)");
	else if ((op = find_op(a, http, target)) != NULL)
		admit(a, http, op);
	return true;
}
