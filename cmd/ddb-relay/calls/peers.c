#include "calls/peers.h"

#include <stdlib.h>

#include "base/mem.h"

#define CALL_MS 5000
#define BACKGROUND_MS 15000
#define COMING_BYTES_MAX (2 * PEERS_ANSWER_BYTES_MAX) /* from one peer */
#define CALL_BYTES_MAX (1u << 20)                     /* of requests; the one that reaches it is the last */

struct request {
	TAILQ_ENTRY(request) link;
	struct ask *ask;
	struct buf raw;
	size_t bytes;
	bool background;
};

TAILQ_HEAD(requests, request);

struct peer {
	LIST_ENTRY(peer) link;
	struct peers *peers;
	struct bytes region; /* owned */
	struct requests waiting;
	size_t coming; /* the sum of `bytes` of the requests under way */
};

struct batch {
	struct peer *peer;
	struct requests requests;
	size_t n, bytes;
};

static void finish_request(struct requests *list, struct request *q, const struct msg_global_told *m)
{
	TAILQ_REMOVE(list, q, link);
	ask_end(&q->ask, m);
	buf_fini(&q->raw);
	free(q);
}

void peers_fini(struct peers *p)
{
	for (struct peer *peer; (peer = LIST_FIRST(&p->all)) != NULL;) {
		LIST_REMOVE(peer, link);
		while (!TAILQ_EMPTY(&peer->waiting))
			finish_request(&peer->waiting, TAILQ_FIRST(&peer->waiting), NULL);
		free((void *)peer->region.p);
		free(peer);
	}
}

static struct peer *peer_of(struct peers *p, struct bytes region)
{
	struct peer *peer;

	LIST_FOREACH(peer, &p->all, link) {
		if (bytes_eq(peer->region, region))
			return peer;
	}
	peer = mem_new(sizeof *peer);
	peer->peers = p;
	peer->region = bytes_copy(region);
	TAILQ_INIT(&peer->waiting);
	LIST_INSERT_HEAD(&p->all, peer, link);
	return peer;
}

void peers_ask(struct peers *p, struct ask *a, struct bytes region, const struct msg_region_request *m, size_t bytes)
{
	struct peer *peer = peer_of(p, region);
	struct request *q = mem_new(sizeof *q);

	ask_hold(&q->ask, a);
	msg_put_region_request(&q->raw, m, MSG_VERSION);
	q->bytes = bytes;
	q->background = m->background;
	TAILQ_INSERT_TAIL(&peer->waiting, q, link);
}

/* --- calls -------------------------------------------------------------------------------------------------------- */

void peers_call(struct peers *p, struct bytes region, struct bytes requests, bool background,
                void (*done)(void *arg, const struct call_end *e), void *arg)
{
	struct env_call c = { .target = ENV_PEER, .where = region, .type = MSG_region_call };
	struct buf out = { 0 };

	msg_put_region_call(&out, &(struct msg_region_call){ p->region, region, requests }, MSG_VERSION);
	c.body = buf_view(&out);
	c.timeout_ms = background ? BACKGROUND_MS : CALL_MS;
	metrics_add(&p->calls_made, 1);
	call_start(p->calls, &c, done, arg);
	buf_fini(&out);
}

struct msg_region_answer peers_answer(const struct call_end *e)
{
	struct msg_region_answer m;

	if (e->type == 0)
		return (struct msg_region_answer){ .result = (uint16_t)e->result, .text = e->why };
	if (e->type == MSG_region_answer && msg_get_region_answer(e->body, &m, MSG_VERSION))
		return m;
	return (struct msg_region_answer){ .result = RESULT_INTERNAL, .text = BYTES_LIT("its answer is malformed") };
}

static void on_batch(void *arg, const struct call_end *e)
{
	struct batch *b = arg;
	struct msg_region_answer all = peers_answer(e);
	struct peers *p = b->peer->peers;

	b->peer->coming -= b->bytes;
	metrics_add(&p->calls_failed, all.result != RESULT_OK);
	metrics_add(&p->bytes_received, e->body.n);
	while (!TAILQ_EMPTY(&b->requests)) {
		struct msg_global_told m;
		struct bytes raw;

		if (all.result != RESULT_OK)
			m = (struct msg_global_told){ .result = all.result == RESULT_UNAVAILABLE ? RESULT_UNREACHABLE
				                                                                 : RESULT_ACCESS_DENIED,
				                      .text = all.text };
		else if (!msg_list_next(&all.answers, &raw) || !msg_get_global_told(raw, &m, MSG_VERSION))
			m = (struct msg_global_told){ .result = RESULT_INTERNAL,
				                      .text = BYTES_LIT("its answer is malformed") };
		finish_request(&b->requests, TAILQ_FIRST(&b->requests), &m);
	}
	free(b);
}

static bool may_leave(const struct peer *peer, const struct request *q)
{
	return q->bytes == 0 || (peer->coming < COMING_BYTES_MAX && peer->peers->held < PEERS_HELD_BYTES_MAX);
}

/* Background requests may take long, so each goes alone.  False: no request may leave. */
static bool send_batch(struct peer *peer)
{
	struct batch *b = mem_new(sizeof *b);
	struct buf list = { 0 };
	bool background = false;

	b->peer = peer;
	TAILQ_INIT(&b->requests);
	for (struct request *q = TAILQ_FIRST(&peer->waiting), *next; q != NULL && !background; q = next) {
		next = TAILQ_NEXT(q, link);
		if (q->ask == NULL) {
			finish_request(&peer->waiting, q, NULL);
			continue;
		}
		if (!may_leave(peer, q))
			continue;
		if (b->n > 0 && (q->background || b->n == MSG_REGION_REQUESTS_MAX || list.n >= CALL_BYTES_MAX ||
		                 b->bytes + q->bytes > PEERS_ANSWER_BYTES_MAX))
			break;
		TAILQ_REMOVE(&peer->waiting, q, link);
		TAILQ_INSERT_TAIL(&b->requests, q, link);
		buf_lenbytes(&list, buf_view(&q->raw));
		background = q->background;
		b->n++;
		b->bytes += q->bytes;
		peer->coming += q->bytes;
	}
	if (b->n == 0) {
		free(b);
		return false;
	}
	peers_call(peer->peers, peer->region, buf_view(&list), background, on_batch, b);
	buf_fini(&list);
	return true;
}

void peers_flush(struct peers *p)
{
	struct peer *peer;

	LIST_FOREACH(peer, &p->all, link) {
		while (!TAILQ_EMPTY(&peer->waiting) && send_batch(peer))
			continue;
	}
}
