/*
 * Finds the gaps of a change log, and says how complete it is.
 * Source: cmd/ddb-node/replica/change_log/DESIGN, Gaps.
 */
#include <sys/param.h>

#include "replica/replica_impl.h"
#include "store/change_log_id.h"

#define EARLY_US 60000000u /* a smaller step of the clocks does not make a trimming early */

uint64_t change_log_gap_non_members(const struct group *g)
{
	return g->non_members.n > 0 ? bytes_fnv(BYTES_FNV, g->non_members) : 0;
}

/* Changes that are being copied stay in the gap until the store has applied them. */
bool change_log_gap_is_before(const struct change_log *h, size_t segment)
{
	const struct change_log_segment *c = &h->v[segment];

	if (segment == 0)
		return c->is_short || c->lost;
	return c[-1].reach != 0 && c[-1].readable < c->start;
}

static bool find_between(const struct change_log *h, size_t i, uint64_t position, struct change_log_gap *out)
{
	*out = (struct change_log_gap){ .after = i > 0 ? h->v[i - 1].readable : 0,
		                        .until = h->v[i].start,
		                        .segment = i,
		                        .lost = h->v[i].lost && !h->v[i].is_short };
	return out->until > position && change_log_gap_is_before(h, i);
}

/* A hole may reach beyond the changes of its segment.  Nothing is missing there. */
static bool find_hole(const struct node *n, const struct group *g, size_t i, uint64_t position,
                      struct change_log_gap *out)
{
	const struct change_log_segment *c = &g->change_log.v[i];
	const struct holes *holes = n->store.ops->holes(n->store.ctx, change_log_id(g->id, c->number));
	struct system_key next = change_log_key_at(position + 1);

	for (const struct hole *hole = holes_next(holes, system_row_view(&next));
	     hole != NULL && hole < holes->v + holes->n; hole++) {
		*out = (struct change_log_gap){
			.after = MAX(change_log_before_key(hole->from), c->start),
			.until = hole->until.n > 0 ? MIN(change_log_before_key(hole->until), c->last) : c->last,
			.segment = i,
			.is_hole = true,
			.lost = c->holes == HOLES_LOST,
		};
		if (out->until > MAX(position, out->after))
			return true;
	}
	return false;
}

bool change_log_gap_after(struct node *n, const struct group *g, uint64_t position, struct change_log_gap *out)
{
	const struct change_log *h = &g->change_log;

	for (size_t i = 0; i < h->n; i++) {
		if (!find_between(h, i, position, out) &&
		    (h->v[i].last <= position || !find_hole(n, g, i, position, out)))
			continue;
		if (out->lost && change_log_time(out->until) < change_log_retention_begins(n))
			out->missed = MSG_MISSED_TRIMMED;
		else if (out->lost && (g->non_members.n == 0 || h->asked_non_members == change_log_gap_non_members(g)))
			out->missed = MSG_MISSED_LOST;
		else
			out->missed = MSG_MISSED_COPYING;
		return true;
	}
	return false;
}

/* Labels ascend.  A gap between the segments of two streams may hide the end of one, and all of those in between. */
bool change_log_gap_concerns(const struct change_log *h, const struct change_log_gap *gap, uint64_t stream)
{
	const struct change_log_segment *c = &h->v[gap->segment];

	if (gap->is_hole || stream > c->stream)
		return stream == c->stream;
	return gap->segment == 0 || stream > c[-1].stream || (stream == c[-1].stream && c[-1].ended == 0);
}

enum msg_history change_log_history(struct node *n, const struct group *g)
{
	enum msg_history history = MSG_HISTORY_WHOLE;

	for (struct change_log_gap gap = { 0 }; change_log_gap_after(n, g, gap.until, &gap);) {
		if (gap.missed == MSG_MISSED_COPYING)
			return MSG_HISTORY_COPYING;
		if (gap.missed == MSG_MISSED_LOST)
			history = MSG_HISTORY_LOST;
	}
	return history;
}

bool change_log_covers(struct node *n, struct group *g, uint64_t after)
{
	struct change_log_gap gap = { .until = change_log_after(after) };

	if (!change_log_is_ready(n, g) || change_log_history(n, g) == MSG_HISTORY_COPYING || !change_log_sync(n, g))
		return false;
	while (change_log_gap_after(n, g, gap.until, &gap))
		if (gap.missed != MSG_MISSED_TRIMMED)
			return false;
	return true;
}

void change_log_report(struct node *n, struct group *g, struct msg_group_state *out)
{
	const struct change_log *h = &g->change_log;

	if (h->n > 0) /* a replica that has lost its rows is still a source */
		out->first_stream = h->v[0].stream;
	if (g->meta.applied == 0)
		return;
	out->history = change_log_is_ready(n, g) ? (uint8_t)change_log_history(n, g) : MSG_HISTORY_COPYING;
	if (h->n == 0)
		return;
	out->trimmed_early = h->v[0].trimmed_n > 0 && h->v[0].begin > change_log_retention_begins(n) + EARLY_US;
	for (struct change_log_gap gap = { 0 }; h->on != 0 && change_log_gap_after(n, g, gap.until, &gap);)
		if (gap.lost && gap.missed != MSG_MISSED_TRIMMED && change_log_gap_concerns(h, &gap, h->on))
			out->stream_lost = true;
	for (size_t i = 0; i < h->n && out->history != MSG_HISTORY_COPYING; i++)
		if (h->v[i].unsynced > 0)
			out->history = MSG_HISTORY_SYNCING;
}
