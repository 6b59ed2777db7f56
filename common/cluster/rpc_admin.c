#include "cluster/rpc_admin.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "cluster/rpc_impl.h"
#include "json/json.h"

#define REPORT_DEPTH_MAX 64
#define ASYNC_RETRY_MS 25

static bool report_says_active(struct bytes report)
{
	struct json_read r;
	bool active = false;

	json_read_init(&r, report, REPORT_DEPTH_MAX);
	if (json_read_next(&r) == JSON_OBJECT)
		while (!active && json_read_next(&r) == JSON_KEY) {
			bool is_flag = bytes_is(r.str, "active");

			json_read_next(&r);
			active = is_flag && r.token == JSON_TRUE;
			json_read_skip(&r);
		}
	json_read_fini(&r);
	return active;
}

bool rpc_admin_decode(const char *verb, struct bytes body, struct msg_admin_done *out)
{
	if (!msg_get_admin_done(body, out, MSG_VERSION))
		return false;
	if (out->result >= RESULT_COUNT)
		out->result = RESULT_INTERNAL;
	else if (out->result == RESULT_OK && strcmp(verb, "status") == 0 && !report_says_active(out->body))
		out->result = RESULT_NOT_READY;
	return true;
}

/* --- blocking ----------------------------------------------------------------------------------------------------- */

/* Try each autoadmin once, starting with the last active one.  Only an answer replaces *answer and *out. */
static bool try_each(struct rpc *l, const struct cluster_addrs *all, const struct rpc_admin *q, struct bytes request,
                     struct buf *answer, struct msg_admin_done *out)
{
	for (size_t tried = 0; tried < all->n; tried++, l->autoadmin++) {
		struct buf got = { 0 };
		struct msg_admin_done m;

		if (!rpc_ask(l, all->v[l->autoadmin % all->n], MSG_admin, request, &got) ||
		    !rpc_admin_decode(q->verb, buf_view(&got), &m)) {
			buf_fini(&got);
			continue;
		}
		buf_fini(answer);
		*answer = got;
		*out = m;
		if (m.result != RESULT_NOT_READY && !(m.result == RESULT_UNAVAILABLE && q->retry_unavailable))
			return true;
	}
	return false;
}

enum result rpc_admin_call(struct rpc *l, const struct cluster *c, const struct rpc_admin *q, struct buf *answer,
                           struct msg_admin_done *out)
{
	struct wait w = wait_begin(q->patience_ms, WAIT_CLUSTER);
	struct buf request = { 0 };

	/* The request is encoded first, because its name or body may point into *answer. */
	msg_put_admin(&request, &(struct msg_admin){ bytes_str(q->verb), q->name, q->body, 0 }, MSG_VERSION);
	buf_clear(answer);
	*out = (struct msg_admin_done){ .result = RESULT_UNAVAILABLE };
	l->answer_ms = q->answer_ms > 0 ? q->answer_ms : RPC_MS;
	if (cluster_lists(&c->autoadmin, "autoadmin"))
		while (!try_each(l, &c->autoadmin, q, buf_view(&request), answer, out) && rpc_retry(l, &w))
			;
	l->answer_ms = RPC_MS;
	buf_fini(&request);
	return (enum result)out->result;
}

enum result rpc_admin_ask(struct rpc *l, const struct cluster *c, const char *verb, struct bytes name,
                          struct bytes body, struct buf *answer, struct msg_admin_done *out)
{
	struct rpc_admin q = { .verb = verb,
		               .name = name,
		               .body = body,
		               .patience_ms = RPC_ADMIN_PATIENCE_MS,
		               .retry_unavailable = true };

	return rpc_admin_call(l, c, &q, answer, out);
}

bool rpc_admin_is_reached(struct rpc *l, const struct cluster *c)
{
	return rpc_reaches_any(l, &c->autoadmin, "autoadmin");
}

/* --- from an event loop ------------------------------------------------------------------------------------------- */

struct pending {
	struct rpc_admin_async q; /* owns name and body */
	void (*done)(void *arg, enum result result, const struct msg_admin_done *m);
	void *arg;
	uv_timer_t timer; /* initialized at the first retry; data is NULL until then */
};

static void send_request(struct pending *p);

static void on_timer_closed(uv_handle_t *timer)
{
	free(timer->data);
}

static void finish(struct pending *p, enum result result, const struct msg_admin_done *m)
{
	p->done(p->arg, result, m);
	free((void *)p->q.name.p);
	free((void *)p->q.body.p);
	if (p->timer.data != NULL)
		uv_close((uv_handle_t *)&p->timer, on_timer_closed);
	else
		free(p);
}

static void on_timer(uv_timer_t *timer)
{
	send_request(timer->data);
}

static void retry_later(struct pending *p)
{
	if (clock_ms() + ASYNC_RETRY_MS >= p->q.retry_until_ms) {
		finish(p, RESULT_UNAVAILABLE, NULL);
		return;
	}
	if (p->timer.data == NULL) {
		uv_timer_init(p->q.loop, &p->timer);
		p->timer.data = p;
	}
	uv_timer_start(&p->timer, on_timer, ASYNC_RETRY_MS, 0);
}

static void on_answer(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct pending *p = arg;
	struct msg_admin_done m;

	if (outcome == NET_LOST) {
		finish(p, RESULT_UNKNOWN, NULL);
	} else if (outcome == NET_UNSENT) {
		retry_later(p);
	} else if (type != MSG_admin_done || !rpc_admin_decode(p->q.verb, body, &m)) {
		finish(p, RESULT_INTERNAL, NULL);
	} else if (m.result == RESULT_NOT_READY) {
		net_elsewhere(p->q.peer);
		retry_later(p);
	} else {
		finish(p, (enum result)m.result, &m);
	}
}

static void send_request(struct pending *p)
{
	const struct rpc_admin_async *q = &p->q;
	struct buf *b = net_request(q->peer, MSG_admin, q->deadline_ms, on_answer, p);

	if (b == NULL) {
		retry_later(p);
		return;
	}
	msg_put_admin(b, &(struct msg_admin){ bytes_str(q->verb), q->name, q->body, q->limit }, MSG_VERSION);
	net_requested(q->peer);
}

void rpc_admin_send(const struct rpc_admin_async *q,
                    void (*done)(void *arg, enum result result, const struct msg_admin_done *m), void *arg)
{
	struct pending *p = mem_new(sizeof *p);

	p->q = *q;
	p->q.name = bytes_copy(q->name);
	p->q.body = bytes_copy(q->body);
	p->done = done;
	p->arg = arg;
	send_request(p);
}
