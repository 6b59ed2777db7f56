#include "mapping/queue.h"

#include <assert.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/backoff.h"

#define BATCHES_HELD 2 /* of a lane, so that the next one is read during a call */

void queue_init(struct queue *q, const struct queue_rules *rules)
{
	*q = (struct queue){ .rules = rules, .lane = mem_new(rules->lanes * sizeof *q->lane) };
}

static void drop_head(struct queue *q, struct queue_lane *l)
{
	struct event_record *r = l->head;

	l->head = r->next;
	l->n--;
	q->n--;
	q->bytes -= r->text.n;
	free(r);
}

void queue_fini(struct queue *q)
{
	for (unsigned i = 0; i < q->rules->lanes; i++)
		while (q->lane[i].head != NULL)
			drop_head(q, &q->lane[i]);
	free(q->lane);
}

bool queue_has_room(const struct queue *q)
{
	return q->n < BATCHES_HELD * q->rules->batch_size * q->rules->lanes && q->bytes < EVENT_BYTES_MAX;
}

void queue_add(struct queue *q, struct event_record *r, uint64_t now_ms)
{
	struct queue_lane *l = &q->lane[r->item % q->rules->lanes];

	r->next = NULL;
	r->ordinal = q->added++;
	r->added_ms = now_ms;
	*(l->head == NULL ? &l->head : &l->tail->next) = r;
	l->tail = r;
	l->n++;
	q->n++;
	q->bytes += r->text.n;
}

const struct event_record *queue_first(const struct queue *q)
{
	const struct event_record *first = NULL;

	for (unsigned i = 0; i < q->rules->lanes; i++)
		if (q->lane[i].head != NULL && (first == NULL || q->lane[i].head->ordinal < first->ordinal))
			first = q->lane[i].head;
	return first;
}

bool queue_is_idle(const struct queue *q)
{
	for (unsigned i = 0; i < q->rules->lanes; i++)
		if (q->lane[i].busy)
			return false;
	return q->n == 0;
}

/* --- batches */

uint64_t queue_due(const struct queue *q, unsigned lane, bool last)
{
	const struct queue_lane *l = &q->lane[lane];
	uint64_t formed_ms;

	if (l->busy || l->head == NULL)
		return QUEUE_NEVER;
	formed_ms = l->head->added_ms;
	if (!last && l->parts == 0 && l->n < q->rules->batch_size && queue_has_room(q))
		formed_ms += q->rules->window_ms;
	return formed_ms > l->due_ms ? formed_ms : l->due_ms;
}

static unsigned count_fitting(const struct queue *q, const struct queue_lane *l)
{
	size_t bytes = EVENT_FRAME_BYTES + l->head->text.n;
	unsigned n = 1;

	for (const struct event_record *r = l->head->next; r != NULL && n < q->rules->batch_size; r = r->next, n++) {
		bytes += 1 + r->text.n; /* and a comma */
		if (bytes > EVENT_BYTES_MAX)
			break;
	}
	return n;
}

static bool is_expired(const struct queue *q, const struct event_record *r, uint64_t wall_ms)
{
	return wall_ms > r->time_ms && wall_ms - r->time_ms > q->rules->age_ms;
}

struct queue_batch queue_take(struct queue *q, unsigned lane, uint64_t wall_ms)
{
	struct queue_lane *l = &q->lane[lane];
	const struct event_record *r = l->head;
	const struct queue_part *top;
	struct queue_batch b;

	assert(!l->busy && r != NULL);
	l->busy = true;
	if (l->parts == 0)
		l->part[l->parts++] = (struct queue_part){ .n = count_fitting(q, l) };
	top = &l->part[l->parts - 1];
	b = (struct queue_batch){ .attempts = top->attempts, .expired = is_expired(q, r, wall_ms) };
	b.records.v = mem_new(top->n * sizeof *b.records.v);
	for (; b.records.n < top->n && (!b.expired || is_expired(q, r, wall_ms)); r = r->next)
		b.records.v[b.records.n++] = r;
	return b;
}

void queue_pass(struct queue *q, unsigned lane, size_t n)
{
	struct queue_lane *l = &q->lane[lane];

	assert(l->busy && l->parts > 0 && n <= l->part[l->parts - 1].n);
	if (n > 0)
		l->pauses = l->deferrals = 0;
	l->part[l->parts - 1].n -= (unsigned)n;
	if (l->part[l->parts - 1].n == 0)
		l->parts--;
	while (n-- > 0)
		drop_head(q, l);
}

bool queue_fail(struct queue *q, unsigned lane, bool partial, uint64_t now_ms)
{
	struct queue_lane *l = &q->lane[lane];
	struct queue_part *top;

	assert(l->busy && l->parts > 0);
	top = &l->part[l->parts - 1];
	/* Bisecting uses up no attempts.  A partial failure has cut the batch already. */
	if (q->rules->bisect && partial)
		return false;
	if (q->rules->bisect && top->n > 1) {
		assert(l->parts < QUEUE_PARTS_MAX);
		l->part[l->parts++] = (struct queue_part){ .n = top->n / 2 };
		top->n -= top->n / 2;
		return false;
	}
	if (top->attempts++ >= q->rules->retries)
		return true;
	l->due_ms = now_ms + wait_backoff(QUEUE_PAUSE_MS, QUEUE_PAUSE_MS_MAX, l->pauses++);
	return false;
}

void queue_defer(struct queue *q, unsigned lane, uint64_t now_ms)
{
	struct queue_lane *l = &q->lane[lane];

	l->due_ms = now_ms + wait_backoff(QUEUE_PAUSE_MS, QUEUE_DEFER_MS_MAX, l->deferrals++);
}

/* The lane goes behind those that are waiting for a worker. */
void queue_release(struct queue *q, unsigned lane, uint64_t now_ms)
{
	struct queue_lane *l = &q->lane[lane];

	l->busy = false;
	if (l->due_ms < now_ms)
		l->due_ms = now_ms;
}
