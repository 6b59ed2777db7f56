/* Checks who sent a request.  Every request passes these checks before any other code reads it. */
#include <stdio.h>
#include <string.h>

#include "api/api.h"
#include "api/api_impl.h"
#include "api/auth.h"
#include "base/clock.h"
#include "base/log.h"

#define SHOWN_BYTES_MAX 200 /* of a name that a client gave */

static struct sigv4_req signed_parts(const struct httpmsg *m)
{
	return (struct sigv4_req){ .method = m->method,
		                   .path = m->path,
		                   .query = m->query,
		                   .headers = m->headers,
		                   .headers_n = m->headers_n };
}

/* Browsers hide why a page's request has failed, so the first refusal is also logged. */
static bool refuse_stranger(struct api *a, struct http_req *http, const char *before, struct bytes given,
                            const char *after)
{
	char text[SHOWN_BYTES_MAX + 256];
	int n = given.n < SHOWN_BYTES_MAX ? (int)given.n : SHOWN_BYTES_MAX;

	snprintf(text, sizeof text, "%s %.*s%s", before, n, (const char *)given.p, after);
	if (!a->stranger_logged)
		log_warn("%s", text);
	a->stranger_logged = true;
	metrics_add(&a->refused, 1);
	api_answer_error(a, http, 403, API_SPACE_SERVICE, result_info(RESULT_ACCESS_DENIED)->api, text);
	return false;
}

/*
 * DynamoDB Local refuses a plain GET because it has no access key.  Programs that wait for it to start poll for that
 * refusal.
 */
static bool passes_like_local(struct api *a, struct http_req *http)
{
	const struct httpmsg *m = http_msg(http);

	if ((!bytes_is(m->method, "GET") && !bytes_is(m->method, "HEAD")) || bytes_is(m->path, "/ready"))
		return true;
	/* @shelf/jest-dynamodb never reads this answer, and jest cannot exit while the connection is open. */
	http_last(http);
	api_answer_error(a, http, 400, API_SPACE_DYNAMODB, "MissingAuthenticationToken",
	                 "Request must contain either a valid (registered) AWS access key ID or X.509 certificate.");
	return false;
}

bool auth_check_origin(struct api *a, struct http_req *http)
{
	const struct origin_check *g = &a->r->origin_check;
	struct bytes host, origin;

	if (!g->any_key)
		return true;
	host = httpmsg_header(http_msg(http), "host", NULL);
	origin = httpmsg_header(http_msg(http), "origin", NULL);
	/* Health checks of load balancers speak HTTP/1.0 and name no host; browsers always do. */
	if (host.n > 0 && !origin_check_name_ok(g, host))
		return refuse_stranger(
			a, http, "Refused a request for the host name", host,
			": with --any-key this server accepts only addresses, names without a dot, and names under "
			".localhost, .internal, .svc and .cluster.local; add others with --host-name");
	/*
	 * Withholding CORS headers from the answer is not enough: the browser may have cached a preflight of an earlier
	 * server on this port, which allowed every page.
	 */
	if (origin.n > 0 && !origin_check_origin_ok(g, origin))
		return refuse_stranger(a, http, "Refused a request from a web page at", origin,
		                       ": with --any-key this server accepts only pages from this machine; add others "
		                       "with --origin (in ddb local: -cors)");
	return !g->like_local || passes_like_local(a, http);
}

/* True if the request has an access key or a region that only --any-key accepts. */
static bool is_meant_for_emulator(const struct api *a, enum sigv4_result result, const struct sigv4_req *r)
{
	return result == SIGV4_MISSING || result == SIGV4_UNKNOWN_KEY ||
	       (result == SIGV4_BAD_SCOPE && !bytes_is(sigv4_region(r), a->r->region));
}

static enum sigv4_result verify(struct api *a, struct http_req *http, struct sigv4_scope scope, struct sigv4_verdict *v)
{
	struct sigv4_req r = signed_parts(http_msg(http));
	char hash[SIGV4_HASH_BYTES];

	sigv4_hash(http_msg(http)->body, hash);
	r.body_hash = bytes_str(hash);
	return sigv4_verify(a->sigv4, &r, a->keys, scope, (int64_t)(clock_wall_us() / 1000000), v);
}

static struct sigv4_scope scope_of(const char *region)
{
	return (struct sigv4_scope){ bytes_str(region), BYTES_LIT("dynamodb") };
}

static bool refuse_signature(struct api *a, struct http_req *http, enum sigv4_result result, const char *message,
                             const char *hint)
{
	char text[SIGV4_MESSAGE_MAX + 100];

	metrics_add(&a->refused, 1);
	snprintf(text, sizeof text, "%s%s", message, hint);
	api_answer_error(a, http, 400, API_SPACE_SERVICE, sigv4_exception(result), text);
	return false;
}

/* --- other regions ------------------------------------------------------------------------------------------------ */

static const struct cluster_peer *peer_named(const struct api *a, struct bytes region)
{
	char name[CLUSTER_NAME_MAX + 1];

	if (a->r->peers->peers_n == 0 || region.n == 0 || bytes_is(region, a->r->region))
		return NULL;
	snprintf(name, sizeof name, "%.*s", BYTES_ARG(region));
	return cluster_peer(a->r->peers, name);
}

/* A request is passed on only once, so wrong URLs cannot make a loop, or put an item into the wrong region. */
static bool refuse_misdirected(struct api *a, struct http_req *http, struct bytes region, struct bytes via)
{
	const uint8_t *end = memchr(via.p, ';', via.n);
	size_t n = end != NULL ? (size_t)(end - via.p) : via.n;
	char text[3 * CLUSTER_NAME_MAX + SHOWN_BYTES_MAX + 200];

	snprintf(text, sizeof text,
	         "Region %.*s has passed this request for region %.*s on to a router of region %s. Correct the URL of "
	         "that peer in the cluster file of the first region",
	         n < SHOWN_BYTES_MAX ? (int)n : SHOWN_BYTES_MAX, (const char *)via.p, BYTES_ARG(region), a->r->region);
	metrics_add(&a->refused, 1);
	api_turn_away(a, http, RESULT_INVALID, text);
	return false;
}

static bool check_for_peer(struct api *a, struct http_req *http, struct auth *out)
{
	struct sigv4_verdict v;
	enum sigv4_result result = verify(a, http, scope_of(out->peer->region), &v);

	out->unverified = result == SIGV4_UNKNOWN_KEY; /* the peer may have keys of its own */
	return result == SIGV4_OK || out->unverified || refuse_signature(a, http, result, v.message, "");
}

/* --- signatures --------------------------------------------------------------------------------------------------- */

static bool check_strictly(struct api *a, struct http_req *http, bool may_forward, struct auth *out)
{
	struct sigv4_req r = signed_parts(http_msg(http));
	struct sigv4_verdict v;
	enum sigv4_result result = verify(a, http, scope_of(a->r->region), &v);

	if (result == SIGV4_OK)
		return true;
	if (result == SIGV4_BAD_SCOPE && may_forward) {
		struct bytes region = sigv4_region(&r), via = httpmsg_header(http_msg(http), AUTH_VIA, NULL);

		if (via.n > 0 && !bytes_is(region, a->r->region))
			return refuse_misdirected(a, http, region, via);
		out->peer = peer_named(a, region);
		if (out->peer != NULL)
			return check_for_peer(a, http, out);
	}
	if (a->r->origin_check.any_key || !is_meant_for_emulator(a, result, &r))
		return refuse_signature(a, http, result, v.message, "");
	return refuse_signature(a, http, result, v.message,
	                        " (`ddb up --any-key` takes any key and region, for tests)");
}

bool auth_check_signature(struct api *a, struct http_req *http, bool may_forward, struct auth *out)
{
	struct sigv4_req r;
	struct bytes via;

	*out = (struct auth){ .caller.iam.type = IAM_CALLER_ROOT };
	if (!a->r->origin_check.any_key)
		return check_strictly(a, http, may_forward, out);
	r = signed_parts(http_msg(http));
	out->region = sigv4_region(&r);
	via = httpmsg_header(http_msg(http), AUTH_VIA, NULL);
	if (via.n == 0) {
		out->peer = may_forward ? peer_named(a, out->region) : NULL;
		return true;
	}
	if (!bytes_is(out->region, a->r->region))
		return refuse_misdirected(a, http, out->region, via);
	return memchr(via.p, ';', via.n) == NULL || check_strictly(a, http, false, out);
}

bool auth_is_for_sts(const struct httpmsg *m)
{
	static const char scope_end[] = "/sts/aws4_request";
	struct bytes signature;

	if (httpmsg_header(m, "x-amz-target", NULL).n > 0)
		return false;
	signature = httpmsg_header(m, "authorization", NULL);
	return signature.n > 0 && memmem(signature.p, signature.n, scope_end, sizeof scope_end - 1) != NULL;
}

void auth_pass_to_sts(struct api *a, struct http_req *http)
{
	struct sigv4_verdict v = { .key = NULL };
	enum sigv4_result result = SIGV4_OK;

	if (!a->r->origin_check.any_key)
		result = verify(a, http, (struct sigv4_scope){ BYTES_NONE, BYTES_LIT("sts") }, &v);
	metrics_add(&a->refused, result != SIGV4_OK);
	a->sts(http, result, v.message);
}

struct auth_source auth_source(const struct api_req *q)
{
	const struct http_source *from = http_source(q->http);
	struct auth_source s = { .tls = from->tls };

	if (IN6_IS_ADDR_V4MAPPED(&from->ip))
		inet_ntop(AF_INET, &from->ip.s6_addr[12], s.ip, sizeof s.ip);
	else if (!IN6_IS_ADDR_UNSPECIFIED(&from->ip))
		inet_ntop(AF_INET6, &from->ip, s.ip, sizeof s.ip);
	return s;
}

void auth_begin(struct api_req *q, const struct auth *auth)
{
	q->own_caller = auth->caller;
	q->caller = &q->own_caller;
	q->region = q->r->region;
	if (auth->region.n == 0)
		return;
	q->region = q->named_region;
	snprintf(q->named_region, sizeof q->named_region, "%.*s", BYTES_ARG(auth->region));
}
