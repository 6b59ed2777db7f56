#include "op/vector/op_search_fanout.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "budget/budget.h"
#include "route/call.h"
#include "route/slow_nodes.h"

struct op_search_leg {
	struct op_search_leg *next; /* among those that wait */
	struct op_search_fanout *f;
	struct buf from, to; /* to is empty at the end of all keys */
	struct buf asked_to; /* where the last attempt ended: at `to`, or at the end of its partition */
};

/* --- the best hits ------------------------------------------------------------------------------------------------ */

static bool is_better(const struct op_search_fanout *f, const struct op_search_hit *a, const struct op_search_hit *b)
{
	if (a->score == b->score)
		return bytes_cmp(a->key, b->key) < 0;
	return f->search.distance == VECTOR_DOT_PRODUCT ? a->score > b->score : a->score < b->score;
}

static void drop_worst(struct op_search_fanout *f)
{
	struct op_search_hit *h = &f->hit[--f->n];

	f->held_bytes -= h->item.n;
	f->r->held_bytes -= h->item.n;
	free((void *)h->key.p);
	free((void *)h->item.p);
}

/* Copy h, if it is among the best. */
static void add_hit(struct op_search_fanout *f, const struct op_search_hit *h)
{
	size_t at = f->n;

	while (at > 0 && is_better(f, h, &f->hit[at - 1]))
		at--;
	if (at == f->search.top_k)
		return;
	if (f->n == f->search.top_k)
		drop_worst(f);
	memmove(&f->hit[at + 1], &f->hit[at], (f->n++ - at) * sizeof *h);
	f->hit[at] = (struct op_search_hit){ h->score, bytes_copy(h->key), bytes_copy(h->item) };
	f->held_bytes += h->item.n;
	f->r->held_bytes += h->item.n;
}

static enum result add_hits(struct op_search_fanout *f, struct bytes list)
{
	for (struct bytes one; msg_list_next(&list, &one);) {
		struct msg_search_hit m;
		struct op_search_hit h;

		if (!msg_get_search_hit(one, &m, MSG_VERSION))
			return RESULT_INTERNAL;
		h = (struct op_search_hit){ .key = m.key, .item = m.item };
		memcpy(&h.score, &m.score, sizeof h.score);
		if (!isfinite(h.score))
			return RESULT_INTERNAL;
		add_hit(f, &h);
	}
	return RESULT_OK;
}

/* --- legs --------------------------------------------------------------------------------------------------------- */

/* Is a before b?  Both are ends of ranges, so an empty one is behind all keys. */
static bool ends_before(struct bytes a, struct bytes b)
{
	return a.n > 0 && (b.n == 0 || bytes_cmp(a, b) < 0);
}

static void add_leg(struct op_search_fanout *f, struct bytes from, struct bytes to)
{
	struct op_search_leg *leg = mem_new(sizeof *leg);

	*leg = (struct op_search_leg){ .next = f->waiting, .f = f };
	buf_bytes(&leg->from, from);
	buf_bytes(&leg->to, to);
	f->waiting = leg;
}

static void free_leg(struct op_search_leg *leg)
{
	buf_fini(&leg->from);
	buf_fini(&leg->to);
	buf_fini(&leg->asked_to);
	free(leg);
}

/* A partition that has been split refuses a range that reaches into its child, and reports the child. */
static void encode_search(void *arg, const struct route_table *t, const struct route_part *part, struct buf *out)
{
	struct op_search_leg *leg = arg;
	struct msg_search m = leg->f->search;

	m.group = part->group;
	m.table = t->table.id;
	m.schema = t->table.schema;
	m.from = buf_view(&leg->from);
	m.to = ends_before(part->high, buf_view(&leg->to)) ? part->high : buf_view(&leg->to);
	buf_set(&leg->asked_to, m.to);
	msg_put_search(out, &m, MSG_VERSION);
}

static enum result take_answer(struct op_search_leg *leg, const struct msg_search_found *m)
{
	struct op_search_fanout *f = leg->f;
	struct bytes reached = m->paused.n > 0 ? m->paused : buf_view(&leg->asked_to);

	f->read_bytes += m->read_bytes;
	if (ends_before(reached, buf_view(&leg->to)))
		add_leg(f, reached, buf_view(&leg->to));
	return add_hits(f, m->hits);
}

static void go_on(struct op_search_fanout *f);

static void on_found(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct op_search_leg *leg = arg;
	struct op_search_fanout *f = leg->f;
	struct msg_search_found m = { .result = RESULT_OK };
	bool readable = msg_get_search_found(body, &m, MSG_VERSION);

	route_hold(t); /* it may have more partitions */
	route_release(f->rows);
	f->rows = t;
	if (f->result == RESULT_OK && result != RESULT_OK) {
		f->result = result;
		buf_bytes(&f->text, readable ? m.text : BYTES_NONE);
	} else if (f->result == RESULT_OK) {
		f->result = readable ? take_answer(leg, &m) : RESULT_INTERNAL;
	}
	free_leg(leg);
	f->calls--;
	if (f->result == RESULT_OK && (f->calls > 0 || f->waiting != NULL) &&
	    (http_gone(f->http) || !budget_may_hold(f->r, f->held_bytes, 0)))
		f->result = RESULT_OVERLOADED;
	go_on(f);
}

/*
 * If the partition is not in the cache, the call looks it up, and the rest of the leg waits for its answer.
 * The partitions already spread a search of the whole index.  It prefers their leaders, so that each vector is in the
 * memory of one node, not of three.  A slow leader is replaced by always the same member.
 */
static void start_leg(struct op_search_fanout *f)
{
	struct op_search_leg *leg = f->waiting;
	const struct route_part *part = route_part(f->rows, buf_view(&leg->from));
	uint32_t replica = 0;

	if (part != NULL && f->search.to.n == 0 && !f->search.consistent)
		replica = slow_nodes_choose(f->r, f->rows, part, part->leader, LATENCY_PREFER_US);
	f->waiting = leg->next;
	if (part != NULL && ends_before(part->high, buf_view(&leg->to))) {
		add_leg(f, part->high, buf_view(&leg->to));
		buf_set(&leg->to, part->high);
	}
	f->calls++;
	call_start(f->r, f->rows,
	           &(struct call_request){ .kind = f->search.consistent ? CALL_READ_LEADER : CALL_READ_ANY,
	                                   .type = MSG_search,
	                                   .key = buf_view(&leg->from),
	                                   .replica = replica,
	                                   .deadline_ms = f->deadline_ms,
	                                   .encode = encode_search,
	                                   .done = on_found,
	                                   .arg = leg });
}

/* A call that cannot be sent before the deadline ends at once.  So this function counts as a call while it runs. */
static void go_on(struct op_search_fanout *f)
{
	f->calls++;
	while (f->result == RESULT_OK && f->waiting != NULL && f->calls <= OP_SEARCH_CALLS_MAX)
		start_leg(f);
	if (--f->calls > 0)
		return;
	for (size_t i = 0; f->result == RESULT_OK && i < f->search.top_k; i++)
		budget_measure(f->rows, f->held_bytes / f->search.top_k);
	f->done(f->arg);
}

void op_search_fanout_start(struct op_search_fanout *f)
{
	add_leg(f, f->search.from, f->search.to);
	go_on(f);
}

void op_search_fanout_fini(struct op_search_fanout *f)
{
	while (f->n > 0)
		drop_worst(f);
	while (f->waiting != NULL) {
		struct op_search_leg *leg = f->waiting;

		f->waiting = leg->next;
		free_leg(leg);
	}
	route_release(f->rows);
	buf_fini(&f->text);
	*f = (struct op_search_fanout){ .r = NULL };
}
