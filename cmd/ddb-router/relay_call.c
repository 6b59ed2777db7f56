#include "relay_call.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"
#include "auth/gate_peer.h"
#include "proto/msg_compat.h"
#include "route/pause.h"

#define CONNECT_MS 1200 /* a relay that has just started is dialled within a second */
#define RETRY_MS 20
#define TIMEOUT_MS 14000 /* more than the relay waits for a node */
#define TYPE "application/octet-stream"

struct call {
	struct router *r;
	struct http_req *http;
	struct bytes body;
	uint64_t start_ms;
};

static void answer_peer(struct http_req *http, struct bytes answer)
{
	struct buf room = { 0 };

	http_answer(http, 200, TYPE, msg_compat_down(MSG_region_answer, answer, MSG_COMPAT_REGIONS, &room));
	buf_fini(&room);
}

static void refuse(struct call *c, enum result result, const char *why)
{
	char *text = mem_fmt("region %s %s", c->r->region, why);
	struct buf b = { 0 };

	msg_put_region_answer(&b, &(struct msg_region_answer){ .result = (uint16_t)result, .text = bytes_str(text) },
	                      MSG_VERSION);
	answer_peer(c->http, buf_view(&b));
	buf_fini(&b);
	free(text);
	free(c);
}

static void refuse_for_relay(struct call *c)
{
	refuse(c, RESULT_UNAVAILABLE,
	       "has a router whose ddb-relay does not answer; it starts after `ddb region add`, and log/relay.log in "
	       "that home says why it has stopped");
}

static void on_relay_answer(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct call *c = arg;

	if (outcome != NET_ANSWERED || type != MSG_region_answer) {
		refuse_for_relay(c);
		return;
	}
	answer_peer(c->http, body);
	free(c);
}

static void send_call(void *arg)
{
	struct call *c = arg;
	struct net_peer *relay = c->r->relay;
	struct buf *b = relay != NULL
	                        ? net_request(relay, MSG_region_call, c->start_ms + TIMEOUT_MS, on_relay_answer, c)
	                        : NULL;

	if (b != NULL) {
		buf_bytes(b, c->body);
		net_requested(relay);
	} else if (clock_ms() < c->start_ms + CONNECT_MS && !http_gone(c->http)) {
		pause_for(c->r->loop, RETRY_MS, send_call, c);
	} else {
		refuse_for_relay(c);
	}
}

void relay_call_begin(struct router *r, struct http_req *http, struct bytes body)
{
	struct buf answer = { 0 };
	struct call *c;

	if (gate_peer_serve(r, body, &answer)) {
		answer_peer(http, buf_view(&answer));
		buf_fini(&answer);
		return;
	}
	c = mem_new(sizeof *c);
	*c = (struct call){ .r = r, .http = http, .body = body, .start_ms = clock_ms() };
	if (r->peers->peers_n == 0)
		refuse(c, RESULT_NOT_PEER,
		       "has no peers; run `ddb region add REGION URL` there, for each other region, and before that "
		       "`ddb upgrade finish` if the cluster is below format level 5");
	else
		send_call(c);
}
