#include "api/api_queue.h"

#include <stdlib.h>
#include <sys/param.h>

#include "api/api_impl.h"
#include "api/api_namespace.h"
#include "base/mem.h"

#define REQUEST_US (FAIR_QUEUE_QUANTUM_US / 2) /* an estimate: most of the cost comes later, with the answer */

struct unparsed {
	STAILQ_ENTRY(unparsed) next;
	struct http_req *http;
	void (*handle)(struct http_req *http, void *arg);
	void *arg;
};

struct api_queue {
	uv_idle_t awake; /* must be first; active while requests wait, so that the loop polls without waiting */
	struct fair_queue waiting;
	STAILQ_HEAD(, unparsed) large; /* their tables are not known yet */
	unsigned begun;                /* in this turn */
	size_t parsed_bytes;           /* of large bodies, in this turn */
};

struct api_queue *api_queue_open(uv_loop_t *loop)
{
	struct api_queue *w = mem_new(sizeof *w);

	uv_idle_init(loop, &w->awake);
	fair_queue_init(&w->waiting);
	STAILQ_INIT(&w->large);
	return w;
}

static void on_closed(uv_handle_t *awake)
{
	free(awake);
}

static struct unparsed take_large(struct api_queue *w)
{
	struct unparsed *first = STAILQ_FIRST(&w->large), u = *first;

	STAILQ_REMOVE_HEAD(&w->large, next);
	free(first);
	return u;
}

void api_queue_close(struct api_queue *w)
{
	while (!STAILQ_EMPTY(&w->large))
		take_large(w);
	while (w->waiting.n > 0)
		api_req_free((struct api_req *)fair_queue_pop(&w->waiting));
	fair_queue_fini(&w->waiting);
	uv_close((uv_handle_t *)&w->awake, on_closed);
}

/* The table's id.  A request that names no single known table counts by its operation, so flows are bounded. */
static uint64_t flow_of(const struct api_req *q)
{
	const struct api_value *name = &q->m[API_TABLE_NAME];
	const struct route_table *t = name->given ? api_namespace_cached(q, name->s) : NULL;

	return t != NULL ? t->table.id : UINT64_MAX - (uint64_t)(q->op - q->api->ops.op);
}

/* As how many requests it counts.  A large body has had its turn already, and leaves room for small requests. */
static unsigned weight_of(const struct api_req *q)
{
	size_t bytes = q->http != NULL ? httpmsg_body_got(http_msg(q->http)) : 0;

	return 1 + (unsigned)(MIN(bytes, API_QUEUE_LARGE_BYTES) / API_QUEUE_REQUEST_BYTES);
}

static bool turn_has_room(const struct api_queue *w)
{
	return !w->waiting.contended || w->begun < API_QUEUE_TURN_REQUESTS;
}

static void on_awake(uv_idle_t *awake)
{
	(void)awake;
}

static bool turn_may_parse(const struct api_queue *w)
{
	return !w->waiting.contended || w->parsed_bytes < API_QUEUE_TURN_BYTES;
}

static void parse_large(struct api_queue *w, struct unparsed u)
{
	w->parsed_bytes += httpmsg_body_got(http_msg(u.http));
	u.handle(u.http, u.arg);
}

/* The server counts the memory of a compressed body when the handler returns, and a GET may need http_last. */
static bool may_wait(const struct httpmsg *m)
{
	return httpmsg_body_got(m) > API_QUEUE_LARGE_BYTES && !httpmsg_is_packed(m) && bytes_is(m->method, "POST");
}

void api_queue_parse(struct api_queue *w, struct http_req *http, void (*handle)(struct http_req *http, void *arg),
                     void *arg)
{
	struct unparsed u = { .http = http, .handle = handle, .arg = arg }, *copy;

	if (w == NULL || !may_wait(http_msg(http))) {
		handle(http, arg);
	} else if (STAILQ_EMPTY(&w->large) && turn_may_parse(w)) {
		parse_large(w, u);
	} else {
		copy = mem_copy(&u, sizeof u);
		STAILQ_INSERT_TAIL(&w->large, copy, next);
		uv_idle_start(&w->awake, on_awake);
	}
}

void api_queue_run(struct api_queue *w, struct api_req *q, void (*next_stage)(struct api_req *q))
{
	uint64_t flow;

	if (w == NULL) {
		next_stage(q);
		return;
	}
	flow = flow_of(q);
	fair_queue_note(&w->waiting, flow, q->start_us);
	if (w->waiting.n > 0 || !turn_has_room(w)) {
		metrics_add(&q->r->metrics.queued, 1);
		q->next_stage = next_stage;
		fair_queue_push(&w->waiting, flow, &q->queued);
		uv_idle_start(&w->awake, on_awake);
		return;
	}
	w->begun += weight_of(q);
	next_stage(q);
}

void api_queue_end_turn(struct api_queue *w)
{
	while (!STAILQ_EMPTY(&w->large) && turn_may_parse(w))
		parse_large(w, take_large(w));
	while (w->waiting.n > 0 && turn_has_room(w)) {
		struct api_req *q = (struct api_req *)fair_queue_pop(&w->waiting);

		w->begun += weight_of(q);
		fair_queue_charge(&w->waiting, (uint64_t)REQUEST_US * weight_of(q));
		q->next_stage(q);
	}
	w->begun = 0;
	w->parsed_bytes = 0;
	if (w->waiting.n == 0 && STAILQ_EMPTY(&w->large))
		uv_idle_stop(&w->awake);
}
