#include "trace/trace_ring.h"

#include <stdlib.h>

#include "base/mem.h"

struct trace_ring {
	uint64_t session, asked_ms;
	uint64_t slow_us, slow_before_us; /* the lowest wish in the period of asked_ms, and in the one before */
	uint64_t first, next;             /* the numbers of the oldest record and of the next one */
	size_t bytes;
	struct bytes record[TRACE_RING_RECORDS_MAX]; /* owned; by number, modulo the size */
	struct buf scratch;
};

struct trace_ring *trace_ring_new(uint64_t session)
{
	struct trace_ring *t = mem_new(sizeof *t);

	t->session = session;
	t->slow_us = t->slow_before_us = UINT64_MAX;
	return t;
}

static void drop_oldest(struct trace_ring *t)
{
	struct bytes oldest = t->record[t->first++ % TRACE_RING_RECORDS_MAX];

	t->bytes -= oldest.n;
	free((void *)oldest.p);
}

void trace_ring_free(struct trace_ring *t)
{
	if (t == NULL)
		return;
	while (t->first < t->next)
		drop_oldest(t);
	buf_fini(&t->scratch);
	free(t);
}

bool trace_ring_wants(const struct trace_ring *t, uint64_t took_us)
{
	return took_us >= t->slow_us || took_us >= t->slow_before_us;
}

void trace_ring_add(struct trace_ring *t, const struct msg_traced *m)
{
	buf_clear(&t->scratch);
	msg_put_traced(&t->scratch, m, MSG_VERSION);
	while (t->first < t->next &&
	       (t->next - t->first == TRACE_RING_RECORDS_MAX || t->bytes + t->scratch.n > TRACE_RING_BYTES_MAX))
		drop_oldest(t);
	t->record[t->next++ % TRACE_RING_RECORDS_MAX] = bytes_copy(buf_view(&t->scratch));
	t->bytes += t->scratch.n;
}

/* A tracer that knows another session has been there since before this one began. */
static uint64_t first_wanted(const struct trace_ring *t, const struct msg_trace_ask *ask)
{
	if (ask->session != t->session)
		return ask->session == 0 ? t->next : 0;
	return ask->from < t->next ? ask->from : t->next;
}

static void note_wish(struct trace_ring *t, uint64_t slow_us, uint64_t now_ms)
{
	if (now_ms / TRACE_RING_IDLE_MS != t->asked_ms / TRACE_RING_IDLE_MS) {
		t->slow_before_us = t->slow_us;
		t->slow_us = UINT64_MAX;
	}
	if (slow_us < t->slow_us)
		t->slow_us = slow_us;
	t->asked_ms = now_ms;
}

struct msg_trace_told trace_ring_read(struct trace_ring *t, const struct msg_trace_ask *ask, uint64_t now_ms,
                                      struct buf *list)
{
	struct msg_trace_told told = { .session = t->session, .next = first_wanted(t, ask) };

	note_wish(t, ask->slow_us, now_ms);
	if (told.next < t->first) {
		told.missed = t->first - told.next;
		told.next = t->first;
	}
	while (told.next < t->next && list->n < TRACE_RING_PAGE_BYTES_MAX) {
		struct bytes encoded = t->record[told.next++ % TRACE_RING_RECORDS_MAX];
		struct msg_traced m;

		if (msg_get_traced(encoded, &m, MSG_VERSION) && m.took >= ask->slow_us)
			buf_lenbytes(list, encoded);
	}
	told.more = told.next < t->next;
	told.requests = buf_view(list);
	return told;
}

bool trace_ring_is_idle(const struct trace_ring *t, uint64_t now_ms)
{
	return now_ms - t->asked_ms >= TRACE_RING_IDLE_MS;
}
