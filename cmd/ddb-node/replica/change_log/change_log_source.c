/* Responds to a replica that seeks the changes of a gap (change_log_copy.c). */
#include <sys/param.h>

#include "replica/replica_impl.h"

static void send_part(struct node *n, const struct msg_history_want *m, struct msg_history_part *part)
{
	part->group = m->group;
	part->from = n->self;
	part->to = m->from;
	part->before = m->before;
	part->chapter = m->chapter;
	part->after_time = m->after_time;
	part->after_n = m->after_n;
	part->by_position = m->by_position;
	TURN_SEND(n, m->from, 0, history_part, part);
}

/* g may be NULL. */
static void send_nothing(struct node *n, const struct group *g, const struct msg_history_want *m,
                         enum msg_history history, uint64_t upto)
{
	struct msg_history_part part = { .nothing = (uint8_t)(1 + history), .upto = upto };

	if (g != NULL && g->change_log.n > 0) {
		part.begin = g->change_log.v[0].begin;
		part.whole = g->change_log.v[0].trimmed_n;
	}
	send_part(n, m, &part);
}

/* Send the first page of c's changes between two positions. */
static void send_changes(struct node *n, const struct group *g, const struct msg_history_want *m,
                         const struct change_log_segment *c, uint64_t since, uint64_t end)
{
	struct change_log_query query = { .bytes_max = n->opt.snapshot_bytes, .reader = CHANGE_LOG_FOR_COPY };
	struct change_log_page page = { .next_time = change_log_time(since), .next_n = change_log_ordinal(since) };
	uint32_t count = 0;
	bool whole = change_log_read_segment(n, g, c, &query, end, &count, &page);

	if (!attempt_missed(n))
		send_part(n, m,
		          &(struct msg_history_part){ .begin = c->begin,
		                                      .stream = c->stream,
		                                      .ended = c->ended,
		                                      .changes = buf_view(&page.changes),
		                                      .whole = whole,
		                                      .since = since,
		                                      .upto = whole ? end
		                                                    : change_log_at(page.next_time, page.next_n) });
	buf_fini(&page.changes);
}

/* --- by position -------------------------------------------------------------------------------------------------- */

static enum msg_history history_of_gap(const struct change_log_gap *gap)
{
	if (gap->missed == MSG_MISSED_TRIMMED)
		return MSG_HISTORY_WHOLE;
	return gap->missed == MSG_MISSED_LOST ? MSG_HISTORY_LOST : MSG_HISTORY_COPYING;
}

/* A replica without rows gives what its segments have.  Only one that records changes may have more later. */
static void respond_by_position(struct node *n, struct group *g, const struct msg_history_want *m)
{
	const struct change_log *h = &g->change_log;
	bool records = change_log_is_ready(n, g);
	uint64_t since = change_log_at(m->after_time, m->after_n), end = change_log_after(m->before);
	uint64_t top = records ? change_log_after(g->meta.clock) : 0;
	enum msg_history history = MSG_HISTORY_WHOLE;
	struct change_log_gap gap;
	size_t i = h->n;

	if (h->n > 0) {
		top = MAX(top, h->v[h->n - 1].readable);
		if (!change_log_gap_is_before(h, 0))
			since = MAX(since, h->v[0].start);
	}
	while (since < end && change_log_gap_after(n, g, since, &gap)) {
		if (gap.after > since) {
			end = MIN(end, gap.after);
			break;
		}
		if (records && gap.is_hole && h->v[gap.segment].holes == HOLES_UNEXAMINED)
			return; /* we may have more than it seems; the request is repeated */
		history = MAX(history, history_of_gap(&gap));
		since = change_log_keeps_gaps(n) ? gap.until : gap.until | CHANGE_LOG_ENTRY_END;
	}
	while (i > 0 && h->v[i - 1].start > since)
		i--;
	if (i > 0 && since < MIN(end, top))
		send_changes(n, g, m, &h->v[i - 1], since, MIN(end, i < h->n ? h->v[i].start : top));
	else
		send_nothing(n, g, m, top < end ? MSG_HISTORY_COPYING : history, records ? top : UINT64_MAX);
}

/* --- by segment, for earlier versions ----------------------------------------------------------------------------- */

/*
 * The other replica has all of one segment and asks for the next, which is `next`.  We may have dropped segments
 * meanwhile.  Then it would skip changes.  Some earlier versions do not say up to which time they have them.
 */
static bool would_leave_gap(const struct change_log *h, size_t first, size_t next, const struct msg_history_want *m)
{
	if (m->chapter == 0 || (next < h->n && h->v[next].begin == m->chapter))
		return false;
	return next == first || h->v[next - 1].begin + 1 != m->chapter ||
	       (m->after_time > 0 && h->v[next - 1].newest > m->after_time);
}

/* Such a version cannot have a gap, so it gets only the segments after our last one.  It repeats its request. */
static void respond_by_segment(struct node *n, struct group *g, const struct msg_history_want *m)
{
	const struct change_log *h = &g->change_log;
	uint64_t end = change_log_after(m->before);
	size_t first = 0, next;

	if (!change_log_is_ready(n, g) || g->meta.clock < m->before)
		return;
	for (struct change_log_gap gap = { 0 }; change_log_gap_after(n, g, gap.until, &gap) && gap.after < end;) {
		first = gap.segment + gap.is_hole;
		if (first > 0 && gap.missed == MSG_MISSED_COPYING)
			return;
	}
	for (next = first; next < h->n && h->v[next].begin < m->chapter;)
		next++;
	if (would_leave_gap(h, first, next, m))
		return; /* it will begin again, with another member */
	if (next == h->n || h->v[next].begin >= m->before)
		send_nothing(n, g, m, change_log_history(n, g), 0);
	else
		send_changes(n, g, m, &h->v[next], change_log_at(m->after_time, m->after_n), end);
}

void change_log_source_on_want(struct node *n, struct bytes body)
{
	struct msg_history_want m;
	struct group *g;

	if (!msg_get_history_want(body, &m, MSG_VERSION) || m.to != n->self)
		return;
	g = replica_find(n, m.group);
	if (g == NULL && m.by_position)
		send_nothing(n, NULL, &m, MSG_HISTORY_COPYING, 0);
	if (g == NULL || g->state.phase != PHASE_RUNNING)
		return;
	change_log_tidy(n, g);
	if (m.by_position)
		respond_by_position(n, g, &m);
	else
		respond_by_segment(n, g, &m);
}
