#include "calls/rpc_admin.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"
#include "json/json_member.h"

#define ASYNC_RETRY_MS 25

static bool report_says_active(struct bytes report)
{
	return bytes_is(json_member_find(report, BYTES_LIT("active")), "true");
}

bool rpc_admin_decode(enum admin_verb verb, struct bytes body, struct msg_admin_done *out)
{
	if (!msg_get_admin_done(body, out, MSG_VERSION))
		return false;
	if (out->result >= RESULT_COUNT)
		out->result = RESULT_INTERNAL;
	else if (out->result == RESULT_OK && verb == ADMIN_status && !report_says_active(out->body))
		out->result = RESULT_NOT_READY;
	return true;
}

/* --- from an event loop ------------------------------------------------------------------------------------------- */

struct pending {
	struct rpc_admin_async q; /* of its request only the verb stays valid */
	struct buf encoded;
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
	buf_fini(&p->encoded);
	if (p->timer.data != NULL)
		uv_close((uv_handle_t *)&p->timer, on_timer_closed);
	else
		free(p);
}

static void on_timer(uv_timer_t *timer)
{
	send_request(timer->data);
}

static void retry_or_finish(struct pending *p, enum result result)
{
	if (clock_ms() + ASYNC_RETRY_MS >= p->q.retry_until_ms) {
		finish(p, result, NULL);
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

	if (outcome == NET_LOST && !admin_info(p->q.request.verb)->reads) {
		finish(p, RESULT_UNKNOWN, NULL);
	} else if (outcome != NET_ANSWERED) {
		retry_or_finish(p, RESULT_UNAVAILABLE);
	} else if (type != MSG_admin_done || !rpc_admin_decode(p->q.request.verb, body, &m)) {
		finish(p, RESULT_INTERNAL, NULL);
	} else if (m.result == RESULT_NOT_READY) {
		net_elsewhere(p->q.peer);
		retry_or_finish(p, RESULT_NOT_READY);
	} else {
		finish(p, (enum result)m.result, &m);
	}
}

static void send_request(struct pending *p)
{
	const struct rpc_admin_async *q = &p->q;
	struct buf *b = net_request(q->peer, MSG_admin, q->deadline_ms, on_answer, p);

	if (b == NULL) {
		retry_or_finish(p, RESULT_UNAVAILABLE);
		return;
	}
	buf_bytes(b, buf_view(&p->encoded));
	if (admin_info(q->request.verb)->reads)
		net_repeatable(q->peer);
	net_requested(q->peer);
}

void rpc_admin_send(const struct rpc_admin_async *q,
                    void (*done)(void *arg, enum result result, const struct msg_admin_done *m), void *arg)
{
	struct pending *p = mem_new(sizeof *p);

	p->q = *q;
	admin_put(&p->encoded, &q->request);
	p->done = done;
	p->arg = arg;
	send_request(p);
}
