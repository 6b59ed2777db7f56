#include "remote.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "aws/sigv4.h"
#include "base/clock.h"
#include "base/fault.h"
#include "base/mem.h"
#include "client/client_peers.h"
#include "diagnose.h"
#include "net/net.h"
#include "proto/msg_compat.h"

struct remote {
	uv_loop_t *loop;
	const char *home, *region;
	const struct cluster *file;
	struct outcome_sink sink;
	struct client_peers clients;
	struct client_peers_key keys[CLUSTER_PEERS_MAX]; /* in the order of the file's peers */
	struct sigv4 *sigv4;
};

struct peer_call {
	struct remote *rem;
	uint64_t id, not_before_ms;
	char region[CLUSTER_NAME_MAX + 1];
	struct bytes body; /* owned */
	struct cred *cred; /* a copy: the files may change while the call goes from URL to URL */
	char date[SIGV4_DATE_BYTES];
	struct buf authorization;
};

const struct cluster_peer *remote_line(const struct remote *rem, struct bytes region)
{
	for (size_t i = 0; i < rem->file->peers_n; i++)
		if (bytes_is(region, rem->file->peers[i].region))
			return &rem->file->peers[i];
	return NULL;
}

/* --- keys --------------------------------------------------------------------------------------------------------- */

static void forget_keys(struct remote *rem)
{
	for (size_t i = 0; i < ARRAY_LEN(rem->keys); i++)
		client_peers_key_forget(&rem->keys[i]);
}

static size_t sign(void *arg, struct bytes host, struct httpmsg_header out[CLIENT_ASYNC_HEADERS_MAX])
{
	struct peer_call *q = arg;
	const struct cred_key *key = cred_first(q->cred);
	struct sigv4_req r = { .method = BYTES_LIT("POST"), .path = BYTES_LIT("/"), .headers = out };
	int64_t now_s = (int64_t)(clock_wall_us() / 1000000);
	char hash[SIGV4_HASH_BYTES];
	size_t n = 0;

	sigv4_date(now_s, q->date);
	sigv4_hash(q->body, hash);
	out[n++] = (struct httpmsg_header){ BYTES_LIT("Host"), host };
	out[n++] = (struct httpmsg_header){ BYTES_LIT("Content-Type"), BYTES_LIT("application/octet-stream") };
	out[n++] = (struct httpmsg_header){ BYTES_LIT("X-Amz-Date"), bytes_str(q->date) };
	out[n++] = (struct httpmsg_header){ BYTES_LIT("X-Amz-Target"), BYTES_LIT("ddb_Regions.Call") };
	if (key->token.n > 0)
		out[n++] = (struct httpmsg_header){ BYTES_LIT("X-Amz-Security-Token"), key->token };
	r.headers_n = n;
	r.body_hash = bytes_str(hash);
	buf_clear(&q->authorization);
	sigv4_sign(q->rem->sigv4, &r, key, (struct sigv4_scope){ bytes_str(q->region), BYTES_LIT("dynamodb") }, now_s,
	           &q->authorization);
	out[n++] = (struct httpmsg_header){ BYTES_LIT("Authorization"), buf_view(&q->authorization) };
	return n;
}

/* --- calls -------------------------------------------------------------------------------------------------------- */

static enum result strike(const char *site, const char *region, struct buf *why)
{
	int error = fault_hit(site);

	if (error == 0)
		return RESULT_OK;
	buf_fmt(why, "region %s is unreachable (DDB_FAULT %s: %s)", region, site, strerror(error));
	return RESULT_UNAVAILABLE;
}

static void fail(struct remote *rem, uint64_t id, enum result result, const struct buf *why)
{
	rem->sink.take(rem->sink.arg, &(struct outcome){ .id = id, .result = result, .body = buf_view(why) });
}

static void on_peer_answer(void *arg, const struct client_async_answer *a)
{
	struct peer_call *q = arg;
	struct remote *rem = q->rem;
	struct bytes region = bytes_str(q->region);
	char key_id[CRED_ID_BYTES_MAX + 1];
	struct buf why = { 0 }, room = { 0 };
	struct bytes answer = msg_compat_up(MSG_region_answer, a->body, MSG_COMPAT_REGIONS, &room);
	/* The link may have been cut meanwhile. */
	enum result result = diagnose_callee(rem->region, region, remote_line(rem, region), &why);

	snprintf(key_id, sizeof key_id, "%.*s", BYTES_ARG(cred_first(q->cred)->id));
	if (result == RESULT_OK)
		result = diagnose_answer(rem->region, q->region, key_id, a, &why);
	if (result == RESULT_OK)
		result = strike("relay.peer.answer", q->region, &why);
	if (result == RESULT_OK)
		rem->sink.take(rem->sink.arg,
		               &(struct outcome){ q->id, RESULT_OK, MSG_region_answer, answer, q->not_before_ms });
	else
		fail(rem, q->id, result, &why);
	buf_fini(&why);
	buf_fini(&room);
	buf_fini(&q->authorization);
	cred_free(q->cred);
	free((void *)q->body.p);
	free(q);
}

static enum result post(struct remote *rem, const struct cluster_peer *line, const struct env_call *call,
                        uint64_t now_ms, struct buf *why)
{
	struct client_async *client = client_peers_find(&rem->clients, line->region);
	struct client_peers_key *key = &rem->keys[line - rem->file->peers];
	struct peer_call *q;

	client_peers_key_refresh(key, rem->home, line, now_ms);
	if (client == NULL) {
		buf_fmt(why, "region %s cannot call region %s without libcurl; install it, and restart ddb",
		        rem->region, line->region);
		return RESULT_UNAVAILABLE;
	}
	if (key->cred == NULL) {
		buf_fmt(why, "region %s has no access key for region %s (%s); see peer in ddb-cluster(5)", rem->region,
		        line->region, key->error);
		return RESULT_ACCESS_DENIED;
	}
	q = mem_new(sizeof *q);
	q->rem = rem;
	q->id = call->id;
	/* Counted from now, so that it does not add to the time for which the peer holds its answer back. */
	q->not_before_ms = now_ms + line->delay_ms;
	snprintf(q->region, sizeof q->region, "%s", line->region);
	q->body = bytes_copy(call->body);
	q->cred = cred_of(*cred_first(key->cred));
	client_async_post(client, &(struct client_async_request){
					  .target = "/",
					  .body = q->body,
					  .timeout_ms = call->timeout_ms + line->delay_ms,
					  .answer_bytes_max = NET_BODY_BYTES_MAX,
					  .repeatable = true,
					  .headers = sign,
					  .is_unfit = diagnose_is_unfit,
					  .done = on_peer_answer,
					  .arg = q,
				  });
	return RESULT_OK;
}

void remote_call(struct remote *rem, const struct env_call *call, uint64_t now_ms)
{
	const struct cluster_peer *line = remote_line(rem, call->where);
	struct buf why = { 0 };
	enum result result = diagnose_callee(rem->region, call->where, line, &why);

	if (result == RESULT_OK)
		result = strike("relay.peer.send", line->region, &why);
	if (result == RESULT_OK)
		result = post(rem, line, call, now_ms, &why);
	if (result != RESULT_OK)
		fail(rem, call->id, result, &why);
	buf_fini(&why);
}

/* --- lifetime ----------------------------------------------------------------------------------------------------- */

struct remote *remote_new(uv_loop_t *loop, const char *home, const char *region, const struct cluster *file,
                          struct outcome_sink sink)
{
	struct remote *rem = mem_new(sizeof *rem);

	rem->loop = loop;
	rem->home = home;
	rem->region = region;
	rem->file = file;
	rem->sink = sink;
	rem->sigv4 = sigv4_new();
	remote_follow(rem);
	return rem;
}

void remote_free(struct remote *rem)
{
	client_peers_fini(&rem->clients);
	forget_keys(rem);
	sigv4_free(rem->sigv4);
	free(rem);
}

void remote_follow(struct remote *rem)
{
	forget_keys(rem);
	client_peers_follow(&rem->clients, rem->loop, rem->home, rem->file);
}
