#include "api/api_answer.h"
#include "op/stream/op_stream_queue.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"
#include "route/pause.h"

#define POLL_MS 10 /* the queue must poll: it is not notified when answers have been sent */

struct op_stream_queue {
	uv_loop_t *loop;
	const struct http_budget *budget;
	STAILQ_HEAD(, op_stream_queue_permit) waiting;
	unsigned nwaiting, npermits;
	bool polling; /* a call of poll_queue is scheduled */
};

struct op_stream_queue *op_stream_queue_new(uv_loop_t *loop, const struct http_budget *budget)
{
	struct op_stream_queue *s = mem_new(sizeof *s);

	s->loop = loop;
	s->budget = budget;
	STAILQ_INIT(&s->waiting);
	return s;
}

void op_stream_queue_free(struct op_stream_queue *s)
{
	free(s);
}

static bool has_room(const struct op_stream_queue *s)
{
	return s->npermits < OP_STREAM_QUEUE_PERMITS_MAX && http_budget_below(s->budget, HTTP_BUDGET_BATCHES);
}

static bool may_wait(const struct api_req *q)
{
	return clock_ms() < q->start_us / 1000 + OP_STREAM_QUEUE_WAIT_MS_MAX && !http_gone(q->http);
}

static void grant(struct op_stream_queue *s, struct op_stream_queue_permit *t)
{
	s->npermits++;
	t->granted = true;
	t->run(t->q);
}

static void refuse(struct api_req *q)
{
	api_refuse(
		q, RESULT_LIMIT,
		"Rate exceeded: this router has too many readers of streams; try again later, or use another router");
}

static void admit_waiting(void *queue)
{
	struct op_stream_queue *s = queue;
	struct op_stream_queue_permit *t;

	while ((t = STAILQ_FIRST(&s->waiting)) != NULL) {
		bool wanted = may_wait(t->q);

		if (wanted && !has_room(s))
			return;
		STAILQ_REMOVE_HEAD(&s->waiting, next);
		s->nwaiting--;
		if (wanted)
			grant(s, t);
		else
			refuse(t->q);
	}
}

static void poll_queue(void *queue)
{
	struct op_stream_queue *s = queue;

	admit_waiting(s);
	s->polling = s->nwaiting > 0;
	if (s->polling)
		pause_for(s->loop, POLL_MS, poll_queue, s);
}

void op_stream_queue_enter(struct op_stream_queue_permit *t, struct api_req *q, void (*run)(struct api_req *q))
{
	struct op_stream_queue *s = q->r->readers;

	*t = (struct op_stream_queue_permit){ .q = q, .run = run };
	if (s == NULL) {
		run(q);
	} else if (s->nwaiting == 0 && has_room(s)) {
		grant(s, t);
	} else if (s->nwaiting == OP_STREAM_QUEUE_WAITING_MAX) {
		refuse(q);
	} else {
		STAILQ_INSERT_TAIL(&s->waiting, t, next);
		s->nwaiting++;
		if (!s->polling)
			pause_for(s->loop, POLL_MS, poll_queue, s);
		s->polling = true;
	}
}

/* The next request starts from the event loop, because this one is only half freed. */
void op_stream_queue_leave(struct op_stream_queue_permit *t)
{
	struct op_stream_queue *s = t->granted ? t->q->r->readers : NULL;

	if (s == NULL)
		return;
	s->npermits--;
	if (s->nwaiting > 0)
		pause_for(s->loop, 0, admit_waiting, s);
}
