#include "forward.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "budget/budget.h"
#include "auth/caller/vouch.h"
#include "client/client_peers.h"

struct forward {
	struct router *r;
	const char *home;
	struct client_peers clients;
	struct client_peers_key keys[CLUSTER_PEERS_MAX]; /* as the peers in r->peers */
	struct metrics_count answered, unreachable, lost, overloaded;
	struct metrics_hist us;
};

struct request {
	struct forward *f;
	struct http_req *http;
	uint64_t start_us;
	char region[CLUSTER_NAME_MAX + 1];
	char via[CLUSTER_NAME_MAX + sizeof AUTH_VIA_UNVERIFIED];
	struct buf source; /* the value of VOUCH_HEADER; empty: there is no key to sign it */
};

/* --- headers ------------------------------------------------------------------------------------------------------ */

/* These describe one connection (RFC 9110, section 7.6.1), so they go on only if the signature needs them. */
static bool is_for_this_hop(const struct httpmsg *m, struct bytes name)
{
	static const char *const names[] = {
		"connection",        "expect",  "keep-alive", "proxy-authorization", "proxy-connection",
		"transfer-encoding", "upgrade",
	};

	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (httpmsg_name_is(name, names[i])) {
			struct bytes signature = httpmsg_header(m, "authorization", NULL);

			return signature.n == 0 || memmem(signature.p, signature.n, names[i], strlen(names[i])) == NULL;
		}
	return false;
}

/*
 * With --any-key this router has accepted Origin and Host, perhaps because of --origin or --host-name.  The peer need
 * not have those options.  Browsers add Origin after signing, and a Host that every router accepts stays.
 */
static bool is_checked_here(const struct router *r, const struct httpmsg_header *h)
{
	static const struct origin_check no_options = { .any_key = true };

	return r->origin_check.any_key &&
	       (httpmsg_name_is(h->name, "origin") ||
	        (httpmsg_name_is(h->name, "host") && !origin_check_name_ok(&no_options, h->value)));
}

static size_t copy_headers(void *arg, struct bytes host, struct httpmsg_header out[CLIENT_ASYNC_HEADERS_MAX])
{
	const struct request *q = arg;
	const struct httpmsg *m = http_msg(q->http);
	size_t n = 0;

	(void)host; /* the client has signed the name by which it knows this router */
	for (size_t i = 0; i < m->headers_n; i++)
		if (!is_for_this_hop(m, m->headers[i].name) && !is_checked_here(q->f->r, &m->headers[i]) &&
		    !httpmsg_name_is(m->headers[i].name, VOUCH_HEADER) &&
		    !httpmsg_name_is(m->headers[i].name, AUTH_VIA))
			out[n++] = m->headers[i];
	out[n++] = (struct httpmsg_header){ BYTES_LIT(AUTH_VIA), bytes_str(q->via) };
	if (q->source.n > 0)
		out[n++] = (struct httpmsg_header){ BYTES_LIT(VOUCH_HEADER), buf_view(&q->source) };
	return n;
}

static void vouch_for(struct request *q, const struct cluster_peer *peer)
{
	struct forward *f = q->f;
	struct client_peers_key *k = &f->keys[peer - f->r->peers->peers];

	client_peers_key_refresh(k, f->home, peer, q->start_us / 1000);
	if (k->cred != NULL)
		vouch_put(&q->source, http_source(q->http), httpmsg_header(http_msg(q->http), "authorization", NULL),
		          cred_first(k->cred));
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

static void fail(struct forward *f, struct http_req *http, enum result result, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));

static void fail(struct forward *f, struct http_req *http, enum result result, const char *fmt, ...)
{
	va_list ap;
	char *message;

	va_start(ap, fmt);
	message = mem_vfmt(fmt, ap);
	va_end(ap);
	api_turn_away(f->r->api, http, result, message);
	free(message);
}

/* The client will try again, and should then get to another router of the peer. */
static bool is_unfit(const struct client_async_answer *a)
{
	return a->status >= 502 && a->status <= 504;
}

static void pass_answer(const struct request *q, const struct client_async_answer *a)
{
	if (budget_may_send(q->f->r, http_msg(q->http), a->body.n))
		http_answer_passed(q->http,
		                   &(struct http_passed){ a->status, a->type, a->coding, a->crc, a->id, a->body });
	else
		api_turn_away(q->f->r->api, q->http, RESULT_OVERLOADED, BUDGET_SHORT);
}

static void on_answer(void *arg, const struct client_async_answer *a)
{
	struct request *q = arg;
	struct forward *f = q->f;

	if (a->end == CLIENT_HTTP_ANSWERED && a->status >= 200 && a->status < 600) {
		metrics_add(&f->answered, 1);
		metrics_observe(&f->us, clock_us() - q->start_us);
		pass_answer(q, a);
	} else if (a->end == CLIENT_HTTP_UNSENT) {
		metrics_add(&f->unreachable, 1);
		fail(f, q->http, RESULT_UNAVAILABLE, "Region %s is unreachable from region %s (%s)", q->region,
		     f->r->region, a->why);
	} else {
		metrics_add(&f->lost, 1);
		fail(f, q->http, RESULT_UNKNOWN,
		     "Region %s has not answered, and may have carried out the request (%s)", q->region,
		     a->why != NULL ? a->why : "its HTTP status is invalid");
	}
	buf_fini(&q->source);
	free(q);
}

static bool has_room(const struct forward *f, const struct client_async *client, size_t bytes)
{
	struct client_async_load one = client_async_load(client), all = client_peers_load(&f->clients);

	return one.requests < FORWARD_REQUESTS_MAX / 2 && one.bytes + bytes <= FORWARD_BYTES_MAX / 2 &&
	       all.requests < FORWARD_REQUESTS_MAX && all.bytes + bytes <= FORWARD_BYTES_MAX;
}

static void post(struct client_async *client, struct request *q)
{
	const struct httpmsg *m = http_msg(q->http);
	char *target = m->query.n > 0 ? mem_fmt("%.*s?%.*s", BYTES_ARG(m->path), BYTES_ARG(m->query))
	                              : mem_copy(m->path.p, m->path.n);
	const struct client_async_request r = {
		.target = target,
		.body = m->body,
		.timeout_ms = FORWARD_TIMEOUT_MS,
		.answer_bytes_max = HTTP_ANSWER_BYTES_MAX,
		.held_bytes = &q->f->r->held_bytes,
		.headers = copy_headers,
		.is_unfit = is_unfit,
		.done = on_answer,
		.arg = q,
	};

	client_async_post(client, &r);
	free(target);
}

void forward_request(struct forward *f, struct http_req *http, const struct auth *auth)
{
	const char *region = auth->peer->region;
	struct client_async *client = client_peers_find(&f->clients, region);
	struct request *q;

	if (client == NULL) {
		metrics_add(&f->unreachable, 1);
		fail(f, http, RESULT_UNAVAILABLE,
		     "Region %s is unreachable, because this router of region %s is shutting down or lacks libcurl",
		     region, f->r->region);
		return;
	}
	if (!has_room(f, client, http_msg(http)->body.n)) {
		metrics_add(&f->overloaded, 1);
		fail(f, http, RESULT_OVERLOADED,
		     "Too many requests are waiting for region %s. Try again, or send them to that region's own "
		     "endpoint",
		     region);
		return;
	}
	q = mem_new(sizeof *q);
	*q = (struct request){ .f = f, .http = http, .start_us = clock_us() };
	snprintf(q->region, sizeof q->region, "%s", region);
	snprintf(q->via, sizeof q->via, "%s%s", f->r->region, auth->unverified ? AUTH_VIA_UNVERIFIED : "");
	vouch_for(q, auth->peer);
	post(client, q);
}

/* --- lifetime ----------------------------------------------------------------------------------------------------- */

struct forward *forward_new(struct router *r, const char *home)
{
	struct forward *f = mem_new(sizeof *f);

	f->r = r;
	f->home = home;
	return f;
}

static void forget_keys(struct forward *f)
{
	for (size_t i = 0; i < ARRAY_LEN(f->keys); i++)
		client_peers_key_forget(&f->keys[i]);
}

void forward_follow(struct forward *f)
{
	forget_keys(f);
	client_peers_follow(&f->clients, f->r->loop, f->home, f->r->peers);
}

void forward_stop(struct forward *f)
{
	client_peers_fini(&f->clients);
}

void forward_free(struct forward *f)
{
	if (f != NULL)
		forget_keys(f);
	free(f);
}

static int64_t count_inflight(void *arg)
{
	return (int64_t)client_peers_load(arg).requests;
}

void forward_metrics(struct forward *f, struct buf *out)
{
	const struct metrics_row rows[] = {
		METRICS_COUNT("ddb_router_forwarded_total", "result=\"answered\"",
		              "requests for the regions of peers, by outcome", &f->answered),
		METRICS_COUNT("ddb_router_forwarded_total", "result=\"unreachable\"", NULL, &f->unreachable),
		METRICS_COUNT("ddb_router_forwarded_total", "result=\"lost\"", NULL, &f->lost),
		METRICS_COUNT("ddb_router_forwarded_total", "result=\"overloaded\"", NULL, &f->overloaded),
		METRICS_HIST("ddb_router_forwarded_seconds", NULL, "time until a peer has answered", &f->us,
		             METRICS_US),
		METRICS_CALL("ddb_router_forwarded_inflight", NULL, "requests that wait for a peer", count_inflight,
		             &f->clients),
	};

	if (f->r->peers->peers_n > 0)
		metrics_print(rows, ARRAY_LEN(rows), out);
}
