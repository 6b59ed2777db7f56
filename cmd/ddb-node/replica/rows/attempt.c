#include "replica/rows/attempt.h"

#include <assert.h>

#include "replica/replica_impl.h"

static void set_idle(struct attempt *a)
{
	if (a->keep_until != 0)
		LIST_REMOVE(a, ready);
	a->keep_until = 0;
	a->state = ATTEMPT_IDLE;
}

static void enter(struct node *n, struct attempt *a)
{
	n->attempt = a;
	n->store.ops->attempt(n->store.ctx, a != NULL ? &a->store : NULL);
}

bool attempt_begin(struct node *n, struct attempt *a, enum attempt_for purpose)
{
	if (attempt_waits(a))
		return false;
	set_idle(a);
	a->store.background = purpose == ATTEMPT_BACKGROUND;
	a->store.missed = a->acted = false;
	a->store.damaged = 0;
	a->ops = n->store.ops;
	a->n = n;
	a->outer = n->attempt;
	enter(n, a);
	return true;
}

bool attempt_missed(const struct node *n)
{
	return n->attempt != NULL && n->attempt->store.missed;
}

bool attempt_end(struct node *n, struct attempt *a)
{
	assert(n->attempt == a);
	enter(n, a->outer);
	if (!a->store.missed)
		attempt_fini(a);
	return !a->store.missed;
}

static void on_ready(void *arg)
{
	struct attempt *a = arg;

	a->state = ATTEMPT_READY;
	a->wake(a->n, a->arg);
}

void attempt_await(struct attempt *a, void (*wake)(struct node *n, void *arg), void *arg)
{
	assert(a->state == ATTEMPT_IDLE && a->store.wait != NULL);
	a->state = ATTEMPT_WAITS;
	a->wake = wake;
	a->arg = arg;
	a->ops->await(a->store.wait, on_ready, a);
}

/* The slice may never come back: its group may have lost the leadership meanwhile. */
static void on_slice_ready(void *arg)
{
	struct attempt *a = arg;

	a->state = ATTEMPT_READY;
	a->keep_until = a->n->now + ATTEMPT_KEEP_US;
	LIST_INSERT_HEAD(&a->n->ready_slices, a, ready);
	turn_changed(a->n, a->arg);
}

bool attempt_end_slice(struct node *n, struct attempt *a, struct group *g)
{
	if (attempt_end(n, a))
		return true;
	a->state = ATTEMPT_WAITS;
	a->arg = g;
	a->ops->await(a->store.wait, on_slice_ready, a);
	return false;
}

void attempt_fini(struct attempt *a)
{
	set_idle(a);
	if (a->store.wait != NULL)
		a->ops->release(a->store.wait);
	a->store.wait = NULL;
}

void attempt_reads(struct node *n, const struct group *g)
{
	if (n->attempt != NULL)
		n->attempt->store.table = g->table;
}

void attempt_acts(struct node *n)
{
	assert(!attempt_missed(n));
	if (n->attempt != NULL)
		n->attempt->acted = true;
}

void attempt_tick(struct node *n)
{
	for (struct attempt *a = LIST_FIRST(&n->ready_slices), *next; a != NULL; a = next) {
		next = LIST_NEXT(a, ready);
		if (n->now >= a->keep_until)
			attempt_fini(a);
	}
}
