#include "links/cursors.h"

#include <stdlib.h>

#include "base/mem.h"
#include "base/timestamp.h"

/* A partition that had changes is asked so many times as often as an idle one, and for so many times as much. */
#define BUSY_PACE 5
#define BUSY_SIZE 8
#define EARLIER_MS 10000
#define CURSORS_MAX 2048 /* four times the partitions that a table can have; a peer cannot make us keep more */

struct cursor {
	TAILQ_ENTRY(cursor) link;
	struct cursors *of;
	struct bytes low; /* owned */
	struct pipeline pipeline;
	uint64_t asked_at;
	bool follows; /* the last request was a global_follow */
	bool busy;    /* the last page had rows */
};

static void on_page(void *arg, const struct msg_global_told *told);

static bool has_started(const struct cursor *c)
{
	return c->pipeline.next.time != 0;
}

/* before = NULL: it is the last. */
static struct cursor *add_cursor(struct cursors *of, struct cursor *before, struct bytes low,
                                 const struct pipeline_mark *at)
{
	struct cursor *c = mem_new(sizeof *c);
	struct pipeline_mark start = *at;

	start.witness = (struct global_witness){ 0 }; /* that of a parent is not in the child's log */
	c->of = of;
	of->n++;
	c->low = bytes_copy(low);
	pipeline_init(&c->pipeline, of->source, false, (struct ask){ .done = on_page, .arg = c });
	pipeline_seek(&c->pipeline, &start);
	if (before != NULL)
		TAILQ_INSERT_BEFORE(before, c, link);
	else
		TAILQ_INSERT_TAIL(&of->all, c, link);
	return c;
}

void cursors_fini(struct cursors *c)
{
	for (struct cursor *one; (one = TAILQ_FIRST(&c->all)) != NULL;) {
		TAILQ_REMOVE(&c->all, one, link);
		c->n--;
		pipeline_fini(&one->pipeline);
		free((void *)one->low.p);
		free(one);
	}
}

void cursors_restart(struct cursors *c)
{
	cursors_fini(c);
	c->gap = CURSORS_NO_GAP;
	add_cursor(c, NULL, BYTES_NONE, &(struct pipeline_mark){ .fresh_at = sink_now(c->source->sink) });
}

void cursors_init(struct cursors *c, struct source *source, struct bytes saved)
{
	const struct cursor *last = NULL;
	struct msg_relay_cursor m;
	struct bytes raw;

	*c = (struct cursors){ .source = source };
	TAILQ_INIT(&c->all);
	while (msg_list_next(&saved, &raw)) {
		if (!msg_get_relay_cursor(raw, &m, MSG_VERSION) ||
		    (last == NULL ? m.low.n > 0 : bytes_cmp(m.low, last->low) <= 0)) {
			last = NULL;
			break;
		}
		last = add_cursor(c, NULL, m.low,
		                  &(struct pipeline_mark){ .time = m.time,
		                                           .n = m.n,
		                                           .fresh_at = sink_now(source->sink),
		                                           .inherited = m.time != 0 });
	}
	if (last == NULL || saved.n > 0)
		cursors_restart(c);
}

void cursors_save(const struct cursors *c, struct buf *list)
{
	for (const struct cursor *one = TAILQ_FIRST(&c->all); one != NULL; one = TAILQ_NEXT(one, link)) {
		struct msg_relay_cursor m = { one->low, one->pipeline.done.time, one->pipeline.done.n };

		MSG_LIST_PUT(list, relay_cursor, &m, MSG_VERSION);
	}
}

bool cursors_save_witnesses(const struct cursors *c, struct buf *out)
{
	bool any = false;

	for (const struct cursor *one = TAILQ_FIRST(&c->all); one != NULL; one = TAILQ_NEXT(one, link)) {
		buf_u64(out, one->pipeline.done.witness.time);
		buf_u64(out, one->pipeline.done.witness.hash);
		any |= one->pipeline.done.witness.time != 0;
	}
	return any;
}

void cursors_load_witnesses(struct cursors *c, struct bytes saved)
{
	struct cur in = cur_of(saved);

	for (struct cursor *one = TAILQ_FIRST(&c->all); one != NULL; one = TAILQ_NEXT(one, link)) {
		struct global_witness w = { .time = cur_u64(&in) };

		w.hash = cur_u64(&in);
		one->pipeline.next.witness = one->pipeline.done.witness = !in.bad ? w : (struct global_witness){ 0 };
	}
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

/*
 * If the partition ends before the next cursor begins, it was split.  No earlier page has said so, so the cursor is
 * still before the split, and the child's log has all that follows.  If the cursor had not started, the new one has
 * not.  False: no table has such a partition.
 */
static bool follow_split(struct cursor *c, struct bytes high)
{
	struct cursor *next = TAILQ_NEXT(c, link);

	if (bytes_cmp(high, c->low) <= 0 || (next != NULL && bytes_cmp(high, next->low) >= 0))
		return true;
	if (high.n > KEY_BYTES_MAX || c->of->n >= CURSORS_MAX)
		return false;
	add_cursor(c->of, next, high, &c->pipeline.next);
	return true;
}

static void take_note(struct cursor *c, const struct msg_global_told *told, struct pipeline_mark *end)
{
	end->wall = told->wall_us;
	end->witness = (struct global_witness){ told->witness_time, told->witness_hash };
	if (c->follows)
		c->of->source->earlier_until = 0;
	c->of->has_horizon |= told->has_horizon || !c->follows;
	if (told->horizon > c->of->horizon)
		c->of->horizon = told->horizon;
}

static bool take_page(struct cursor *c, const struct msg_global_told *told)
{
	struct sink *sink = c->of->source->sink;
	uint64_t poll_ms = sink->shared->poll_ms;
	struct pipeline *p = &c->pipeline;
	struct msg_partition partition;
	struct pipeline_mark end;
	struct msg_global_page m;

	if (!msg_get_global_page(told->body, &m, MSG_VERSION) || m.next_time == 0 || m.next_time < p->next.time ||
	    m.next_time == UINT64_MAX || !msg_get_partition(told->partition, &partition, MSG_VERSION))
		return false;
	end = (struct pipeline_mark){ .time = m.next_time, .n = m.next_n, .more = m.more };
	take_note(c, told, &end);
	end.fresh_at = m.more ? p->next.fresh_at : c->asked_at;
	if (!follow_split(c, partition.high) || !pipeline_add(p, m.rows, &end))
		return false;
	c->busy = m.rows.n > 0;
	if (m.next_time > sink->latest)
		sink->latest = m.next_time;
	if (!m.more)
		p->retry.at = sink_next_beat(sink, c->busy ? (poll_ms + BUSY_PACE - 1) / BUSY_PACE : poll_ms);
	return true;
}

static enum cursors_gap gap_of(enum result result)
{
	switch (result) {
	case RESULT_TRIMMED:
		return CURSORS_TRIMMED;
	case RESULT_CONFLICT:
		return CURSORS_FORKED;
	case RESULT_EXPIRED_ITERATOR:
		return CURSORS_OUTDATED;
	default:
		return CURSORS_NO_GAP;
	}
}

static void on_page(void *arg, const struct msg_global_told *told)
{
	struct cursor *c = arg;
	const struct source *source = c->of->source;
	enum cursors_gap gap = has_started(c) ? gap_of(told->result) : CURSORS_NO_GAP;

	sink_wake(source->sink);
	if (gap != CURSORS_NO_GAP)
		c->of->gap = gap > c->of->gap ? gap : c->of->gap;
	else if (told->result == RESULT_NOT_SUPPORTED && c->follows)
		c->of->source->earlier_until = sink_now(source->sink) + EARLIER_MS;
	else if (told->result != RESULT_OK || !take_page(c, told))
		retry_refused(&c->pipeline.retry, sink_now(source->sink), "cannot read the changes of", source->region,
		              told);
}

static void ask_for_page(struct cursor *c)
{
	const struct source *source = c->of->source;
	uint32_t page_bytes = source->sink->shared->page_bytes;
	struct msg_global_changes m = {
		.after_time = has_started(c) ? c->pipeline.next.time : UINT64_MAX,
		.after_n = c->pipeline.next.n,
		.bytes_max = c->busy || c->pipeline.next.more ? page_bytes : (page_bytes + BUSY_SIZE - 1) / BUSY_SIZE,
	};
	struct global_witness witness = c->pipeline.next.witness;
	struct buf body = { 0 };

	c->asked_at = sink_now(source->sink);
	c->follows = c->asked_at >= c->of->source->earlier_until;
	if (c->follows)
		msg_put_global_follow(&body,
		                      &(struct msg_global_follow){ m.after_time, m.after_n, m.bytes_max, witness.time,
		                                                   witness.hash },
		                      MSG_VERSION);
	else
		msg_put_global_changes(&body, &m, MSG_VERSION);
	source_ask(source, &c->pipeline.ask, c->low, c->follows ? MSG_global_follow : MSG_global_changes,
	           buf_view(&body), m.bytes_max);
	buf_fini(&body);
}

/* A cursor starts only in a group that knows of us: from then on that group takes no horizon which leaves us out. */
void cursors_step(struct cursors *c)
{
	for (struct cursor *one = TAILQ_FIRST(&c->all); one != NULL; one = TAILQ_NEXT(one, link))
		if (pipeline_step(&one->pipeline) && c->gap == CURSORS_NO_GAP &&
		    (has_started(one) || c->source->agrees))
			ask_for_page(one);
}

/* --- state -------------------------------------------------------------------------------------------------------- */

/* While a backlog is being read, and after a restart, only the wall clocks can say how old the next change is. */
static uint64_t lag_of(const struct sink *sink, const struct pipeline_mark *done)
{
	const struct env *env = &sink->shared->calls->env;
	uint64_t lag_ms = sink_now(sink) - done->fresh_at, wall_us;

	if (!done->more && !done->inherited)
		return lag_ms;
	wall_us = env->wall_us(env->ctx);
	return wall_us > done->time ? (wall_us - done->time) / 1000 : lag_ms;
}

struct cursors_state cursors_state(const struct cursors *c)
{
	struct cursors_state s = { .started = true, .earliest = UINT64_MAX, .fresh_at = UINT64_MAX };
	const struct sink *sink = c->source->sink;

	for (const struct cursor *one = TAILQ_FIRST(&c->all); one != NULL; one = TAILQ_NEXT(one, link)) {
		const struct pipeline_mark *done = &one->pipeline.done;
		uint64_t whole = done->time == 0 || done->n == UINT16_MAX ? done->time : done->time - 1;
		uint64_t lag_ms = lag_of(sink, done);

		s.started &= done->time != 0;
		s.inherited |= done->inherited;
		s.ahead |= timestamp_is_ahead(done->time, done->wall);
		s.earliest = whole < s.earliest ? whole : s.earliest;
		s.latest = done->time > s.latest ? done->time : s.latest;
		s.fresh_at = done->fresh_at < s.fresh_at ? done->fresh_at : s.fresh_at;
		s.lag_ms = lag_ms > s.lag_ms ? lag_ms : s.lag_ms;
		if (s.trouble == NULL)
			s.trouble = retry_trouble(&one->pipeline.retry, sink_now(sink));
	}
	return s;
}
