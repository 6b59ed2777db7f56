#include "data/fair_queue.h"

#include <assert.h>
#include <stdlib.h>
#include <uthash.h>

#include "base/mem.h"

STAILQ_HEAD(fair_items, fair_item);

struct fair_flow {
	uint64_t key;
	int64_t credit_us; /* left in this round; negative: a debt */
	struct fair_items items;
	STAILQ_ENTRY(fair_flow) next;
	UT_hash_handle hh;
};

void fair_queue_init(struct fair_queue *q)
{
	*q = (struct fair_queue){ .n = 0 };
	STAILQ_INIT(&q->new_flows);
	STAILQ_INIT(&q->old_flows);
}

static void forget_flows(struct fair_queue *q)
{
	struct fair_flow *f;

	HASH_CLEAR(hh, q->by_key);
	STAILQ_CONCAT(&q->old_flows, &q->new_flows);
	while ((f = STAILQ_FIRST(&q->old_flows)) != NULL) {
		STAILQ_REMOVE_HEAD(&q->old_flows, next);
		free(f);
	}
	q->popped = NULL;
}

void fair_queue_fini(struct fair_queue *q)
{
	assert(q->n == 0);
	forget_flows(q);
}

void fair_queue_push(struct fair_queue *q, uint64_t key, struct fair_item *item)
{
	struct fair_flow *f;

	if (q->n == 0)
		forget_flows(q);
	HASH_FIND(hh, q->by_key, &key, sizeof key, f);
	if (f == NULL) {
		f = mem_new(sizeof *f);
		f->key = key;
		f->credit_us = FAIR_QUEUE_QUANTUM_US;
		STAILQ_INIT(&f->items);
		STAILQ_INSERT_TAIL(&q->new_flows, f, next);
		HASH_ADD(hh, q->by_key, key, sizeof f->key, f);
	}
	STAILQ_INSERT_TAIL(&f->items, item, next);
	q->n++;
}

/*
 * An empty flow is forgotten only when its debt is paid and the old flows have had a round.  Otherwise a flow with one
 * item at a time would be new each time, and starve the others.
 */
static struct fair_flow *flow_in_turn(struct fair_queue *q)
{
	for (;;) {
		struct fair_flows *list = STAILQ_EMPTY(&q->new_flows) ? &q->old_flows : &q->new_flows;
		struct fair_flow *f = STAILQ_FIRST(list);

		if (f->credit_us > 0 && !STAILQ_EMPTY(&f->items))
			return f;
		STAILQ_REMOVE_HEAD(list, next);
		if (f->credit_us > 0 && list == &q->old_flows) {
			HASH_DEL(q->by_key, f);
			free(f);
			continue;
		}
		if (f->credit_us <= 0)
			f->credit_us += FAIR_QUEUE_QUANTUM_US;
		STAILQ_INSERT_TAIL(&q->old_flows, f, next);
	}
}

struct fair_item *fair_queue_pop(struct fair_queue *q)
{
	struct fair_item *item;

	if (q->n == 0)
		return NULL;
	q->popped = flow_in_turn(q);
	item = STAILQ_FIRST(&q->popped->items);
	STAILQ_REMOVE_HEAD(&q->popped->items, next);
	q->popped->credit_us--; /* no item is free, even if nobody charges for it */
	q->n--;
	return item;
}

void fair_queue_charge(struct fair_queue *q, uint64_t cost_us)
{
	if (q->popped != NULL)
		q->popped->credit_us -= (int64_t)(cost_us < FAIR_QUEUE_COST_US_MAX ? cost_us : FAIR_QUEUE_COST_US_MAX);
}

void fair_queue_note(struct fair_queue *q, uint64_t key, uint64_t now_us)
{
	if (key != q->last_key && q->last_key != 0)
		q->contended_until_us = now_us + FAIR_QUEUE_CONTENDED_US;
	q->last_key = key;
	q->contended = now_us < q->contended_until_us;
}
