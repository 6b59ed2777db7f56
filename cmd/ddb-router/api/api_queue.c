#include "api/api_queue.h"

#include <stdlib.h>

#include "api/api_impl.h"
#include "api/api_namespace.h"
#include "base/mem.h"
#include "gate/gate.h"

#define REQUEST_US (FAIR_QUEUE_QUANTUM_US / 2) /* all count alike: most of the cost comes later, with the answer */

struct api_queue {
	uv_idle_t awake; /* must be first; active while requests wait, so that the loop polls without waiting */
	struct fair_queue waiting;
	unsigned begun; /* in this turn */
};

struct api_queue *api_queue_open(uv_loop_t *loop)
{
	struct api_queue *w = mem_new(sizeof *w);

	uv_idle_init(loop, &w->awake);
	fair_queue_init(&w->waiting);
	return w;
}

static void on_closed(uv_handle_t *awake)
{
	free(awake);
}

void api_queue_close(struct api_queue *w)
{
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

static bool turn_has_room(const struct api_queue *w)
{
	return !w->waiting.contended || w->begun < API_QUEUE_TURN_REQUESTS;
}

static void on_awake(uv_idle_t *awake)
{
	(void)awake;
}

void api_queue_run(struct api_queue *w, struct api_req *q)
{
	uint64_t flow;

	if (w == NULL) {
		gate_enter(q);
		return;
	}
	flow = flow_of(q);
	fair_queue_note(&w->waiting, flow, q->start_us);
	if (w->waiting.n > 0 || !turn_has_room(w)) {
		metrics_add(&q->r->metrics.queued, 1);
		fair_queue_push(&w->waiting, flow, &q->queued);
		uv_idle_start(&w->awake, on_awake);
		return;
	}
	w->begun++;
	gate_enter(q);
}

void api_queue_end_turn(struct api_queue *w)
{
	for (; w->waiting.n > 0 && turn_has_room(w); w->begun++) {
		struct api_req *q = (struct api_req *)fair_queue_pop(&w->waiting);

		fair_queue_charge(&w->waiting, REQUEST_US);
		gate_enter(q);
	}
	w->begun = 0;
	if (w->waiting.n == 0)
		uv_idle_stop(&w->awake);
}
