#include "t/lib/agenda.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

#define FANOUT 4u /* a heap is shallow when four children share a node */

static bool before(const struct agenda_due *a, const struct agenda_due *b)
{
	return a->at != b->at ? a->at < b->at : a->seq < b->seq;
}

static size_t first_child(const struct agenda *a, size_t i)
{
	size_t child = FANOUT * i + 1, best = child;

	for (size_t k = child + 1; k < child + FANOUT && k < a->n; k++)
		if (before(&a->heap[k], &a->heap[best]))
			best = k;
	return best;
}

static void grow(struct agenda *a)
{
	size_t cap = a->cap > 0 ? 2 * a->cap : 256;

	a->heap = mem_resize(a->heap, cap * sizeof *a->heap);
	a->event = mem_resize(a->event, cap * a->event_bytes);
	a->vacant = mem_resize(a->vacant, cap * sizeof *a->vacant);
	for (size_t i = 0; i < cap - a->cap; i++)
		a->vacant[i] = (uint32_t)(a->cap + i);
	a->cap = cap;
}

void agenda_fini(struct agenda *a)
{
	free(a->heap);
	free(a->event);
	free(a->vacant);
}

void agenda_put(struct agenda *a, uint64_t at, const void *event)
{
	struct agenda_due due = { at, a->seq++, 0 };
	size_t i;

	if (a->n == a->cap)
		grow(a);
	due.event = a->vacant[a->cap - a->n - 1];
	memcpy(a->event + due.event * a->event_bytes, event, a->event_bytes);
	for (i = a->n++; i > 0 && before(&due, &a->heap[(i - 1) / FANOUT]); i = (i - 1) / FANOUT)
		a->heap[i] = a->heap[(i - 1) / FANOUT];
	a->heap[i] = due;
}

bool agenda_take(struct agenda *a, void *event)
{
	struct agenda_due first, last;
	size_t i = 0, child;

	if (a->n == 0)
		return false;
	first = a->heap[0];
	last = a->heap[--a->n];
	while ((child = first_child(a, i)) < a->n && before(&a->heap[child], &last)) {
		a->heap[i] = a->heap[child];
		i = child;
	}
	a->heap[i] = last;
	a->vacant[a->cap - a->n - 1] = first.event;
	memcpy(event, a->event + first.event * a->event_bytes, a->event_bytes);
	return true;
}
