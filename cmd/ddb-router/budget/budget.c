#include "budget/budget.h"

#include <stdlib.h>

#include "api/api_answer.h"
#include "api/api_impl.h"
#include "base/clock.h"
#include "base/mem.h"
#include "route/pause.h"

#define POLL_MS 10    /* the queue must poll: it is not notified when answers have been sent */
#define MEAN_ITEMS 16 /* about so many of the last items make a table's mean */

struct waiter {
	STAILQ_ENTRY(waiter) next;
	struct api_req *q;
	size_t bytes;
	void (*run)(struct api_req *q);
};

struct budget {
	uv_loop_t *loop;
	const struct http_budget *http;
	size_t reserved_bytes;
	STAILQ_HEAD(, waiter) waiting;
	unsigned nwaiting;
	bool polling; /* a call of poll_queue is scheduled */
};

struct budget *budget_new(uv_loop_t *loop, const struct http_budget *http)
{
	struct budget *m = mem_new(sizeof *m);

	m->loop = loop;
	m->http = http;
	STAILQ_INIT(&m->waiting);
	return m;
}

void budget_free(struct budget *m)
{
	free(m);
}

/* --- what to expect ----------------------------------------------------------------------------------------------- */

/* The first request for a table goes ahead and measures.  Those that come meanwhile must expect the worst. */
size_t budget_item_bytes(struct route_table *t)
{
	if (t->sizing == ROUTE_BEING_READ)
		return ITEM_BYTES_MAX;
	if (t->sizing == ROUTE_UNREAD)
		t->sizing = ROUTE_BEING_READ;
	return t->item_bytes;
}

void budget_measure(struct route_table *t, size_t item_bytes)
{
	t->item_bytes = t->sizing == ROUTE_MEASURED ? (t->item_bytes * (MEAN_ITEMS - 1) + item_bytes) / MEAN_ITEMS
	                                            : item_bytes;
	t->sizing = ROUTE_MEASURED;
}

/* --- reads that wait ---------------------------------------------------------------------------------------------- */

static void refuse(struct api_req *q)
{
	metrics_add(&q->r->metrics.memory_refused, 1);
	api_fail(q, RESULT_OVERLOADED, BYTES_LIT(BUDGET_SHORT));
}

/* Most of what is held belongs to requests with a reservation, so the two are not added. */
static bool has_room(const struct budget *m)
{
	return http_budget_below(m->http, HTTP_BUDGET_BATCHES) &&
	       m->http->unsent + m->reserved_bytes < http_budget_at(m->http, HTTP_BUDGET_BATCHES);
}

static void admit(struct budget *m, struct waiter w)
{
	w.q->reserved_bytes = w.bytes;
	m->reserved_bytes += w.bytes;
	w.run(w.q);
}

static void poll_queue(void *budget)
{
	struct budget *m = budget;
	struct waiter *w;

	while ((w = STAILQ_FIRST(&m->waiting)) != NULL) {
		bool wanted = clock_ms() < w->q->start_us / 1000 + BUDGET_WAIT_MS_MAX && !http_gone(w->q->http);

		if (wanted && !has_room(m))
			break;
		STAILQ_REMOVE_HEAD(&m->waiting, next);
		m->nwaiting--;
		if (wanted)
			admit(m, *w);
		else
			refuse(w->q);
		free(w);
	}
	m->polling = m->nwaiting > 0;
	if (m->polling)
		pause_for(m->loop, POLL_MS, poll_queue, m);
}

static void enqueue(struct budget *m, const struct waiter *w)
{
	struct waiter *copy = mem_copy(w, sizeof *w);

	metrics_add(&w->q->r->metrics.memory_delayed, 1);
	STAILQ_INSERT_TAIL(&m->waiting, copy, next);
	m->nwaiting++;
	if (!m->polling)
		pause_for(m->loop, POLL_MS, poll_queue, m);
	m->polling = true;
}

void budget_enter(struct api_req *q, size_t expected_bytes, void (*run)(struct api_req *q))
{
	struct budget *m = q->r->budget;
	struct waiter w = { .q = q, .bytes = expected_bytes, .run = run };

	if (w.bytes > HTTP_ANSWER_BYTES_MAX)
		w.bytes = HTTP_ANSWER_BYTES_MAX;
	budget_release(q); /* it may start again, because its table has changed */
	if (m == NULL || w.bytes <= BUDGET_PROMPT_BYTES)
		run(q);
	else if (m->nwaiting == 0 && has_room(m))
		admit(m, w);
	else if (m->nwaiting < BUDGET_WAITING_MAX && m->nwaiting < q->api->inflight_max / 4)
		enqueue(m, &w);
	else
		refuse(q);
}

void budget_release(struct api_req *q)
{
	if (q->reserved_bytes > 0)
		q->r->budget->reserved_bytes -= q->reserved_bytes;
	q->reserved_bytes = 0;
}

/* --- requests that do not wait ------------------------------------------------------------------------------------ */

bool budget_admits_write(struct api_req *q)
{
	if (q->r->budget == NULL || http_budget_below(q->r->budget->http, HTTP_BUDGET_WRITES))
		return true;
	refuse(q);
	return false;
}

bool budget_may_hold(struct router *r, size_t own, size_t n)
{
	const struct http_budget alone = { .answers_max = HTTP_BUDGET_ANSWERS_DEFAULT, .assembling = &r->held_bytes };
	const struct http_budget *b = r->budget != NULL ? r->budget->http : &alone;

	if (http_budget_answers(b) + n <=
	    http_budget_at(b, own + n <= HTTP_BUDGET_SMALL_BYTES ? HTTP_BUDGET_ALL : HTTP_BUDGET_READS))
		return true;
	metrics_add(&r->metrics.memory_shortened, 1);
	return false;
}

/* The items of the answer may still be held, and are freed next.  They must not count against it. */
bool budget_may_send(struct router *r, const struct httpmsg *request, size_t n)
{
	const struct http_budget *b = r->budget != NULL ? r->budget->http : NULL;
	size_t others = r->held_bytes > n ? r->held_bytes - n : 0;

	if (b == NULL || n <= HTTP_BUDGET_SMALL_BYTES || !request->repeatable ||
	    b->unsent + others < http_budget_at(b, HTTP_BUDGET_READS))
		return true;
	metrics_add(&r->metrics.memory_refused, 1);
	return false;
}
