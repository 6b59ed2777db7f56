#include "held.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

void held_init(struct held *h)
{
	TAILQ_INIT(&h->list);
	h->bytes = 0;
}

void held_fini(struct held *h)
{
	while (!TAILQ_EMPTY(&h->list))
		free(held_take(h, UINT64_MAX));
}

void held_put(struct held *h, uint64_t conn, const struct outcome *o)
{
	struct held_message *m = mem_new(sizeof *m + o->body.n), *before = TAILQ_LAST(&h->list, held_list);

	m->conn = conn;
	m->outcome = *o;
	if (o->body.n > 0)
		m->outcome.body.p = memcpy(m + 1, o->body.p, o->body.n);
	h->bytes += sizeof *m + o->body.n;
	while (before != NULL && before->outcome.not_before_ms > o->not_before_ms)
		before = TAILQ_PREV(before, held_list, link);
	if (before != NULL)
		TAILQ_INSERT_AFTER(&h->list, before, m, link);
	else
		TAILQ_INSERT_HEAD(&h->list, m, link);
}

uint64_t held_due(const struct held *h)
{
	if (TAILQ_EMPTY(&h->list))
		return UINT64_MAX;
	return h->bytes > HELD_BYTES_MAX ? 0 : TAILQ_FIRST(&h->list)->outcome.not_before_ms;
}

struct held_message *held_take(struct held *h, uint64_t now_ms)
{
	struct held_message *m = TAILQ_FIRST(&h->list);

	if (m == NULL || held_due(h) > now_ms)
		return NULL;
	TAILQ_REMOVE(&h->list, m, link);
	h->bytes -= sizeof *m + m->outcome.body.n;
	return m;
}
