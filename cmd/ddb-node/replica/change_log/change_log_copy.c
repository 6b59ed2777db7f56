/*
 * Fills the gaps of a change log from the group's sources.  Source: cmd/ddb-node/replica/change_log/DESIGN, Copying.
 *
 * A pass goes through the gaps from the oldest to the newest.  For each gap a round asks one source after the other.
 * A source that has some of the changes sends a page, which is stored at once; that makes the gap smaller or divides
 * it, and a new round begins with the same source.  A round in which no source had anything decides the gap's fate.
 * Only the segments record the progress, so a restart or another source goes on where the last page ended.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "base/log.h"
#include "base/mem.h"
#include "replica/repair/sources.h"
#include "replica/replica_impl.h"

#define PATIENCE_US 3000000u /* then another source is asked */

struct round { /* about consecutive sources that have given nothing */
	uint32_t sources;
	uint64_t listed;        /* for sources_changed */
	bool unsure;            /* one may yet have the changes */
	bool silent_non_member; /* and it is one that the other members may not have asked either */
	bool whole, lost;       /* one has trimmed the changes; one has given them up */
	bool has_older;         /* one lacks them, but has changes from before the gap */
};

struct change_log_copy {
	uint64_t non_members, config_slot; /* the sources of this pass */
	uint64_t done;                     /* the pass has dealt with the gaps up to this position */
	bool unsure;                       /* it has left a gap undecided */
	uint64_t after, until;             /* the gap of this round */
	struct round round;
	uint32_t turn;        /* a counter over the sources */
	struct source source; /* whom we ask */
	uint64_t asked;       /* when we asked; 0: the next request is due */
	uint64_t sent;        /* when we last sent that request */
	/* An earlier version is asked for its segments, one after the other. */
	uint64_t chapter; /* as in history_want */
	bool whole;       /* we have seen the end of the segment before that one */
};

void change_log_copy_stop(struct group *g)
{
	free(g->change_log.copy);
	g->change_log.copy = NULL;
}

/* --- deciding ----------------------------------------------------------------------------------------------------- */

static bool is_last_hole(struct node *n, const struct group *g, const struct change_log_gap *gap)
{
	struct change_log_gap next;

	return !change_log_gap_after(n, g, gap->until, &next) || next.segment != gap->segment;
}

static void give_up_gap(struct node *n, struct group *g, const struct change_log_gap *gap)
{
	struct change_log_segment *c = &g->change_log.v[gap->segment];

	if (!gap->is_hole) {
		c->is_short = false;
		c->lost = true;
		change_log_commit(n, g, c);
	} else if (!g->change_log.copy->unsure && is_last_hole(n, g, gap)) {
		c->holes = HOLES_NOT_FOUND;
	}
}

/*
 * Then our changes before the gap are trimmed, too: a reader that began with them could never get past it.  But one
 * node that is short of space does not decide that.
 */
static bool is_trimmed_everywhere(struct node *n, struct group *g, const struct change_log_gap *gap)
{
	const struct round *r = &g->change_log.copy->round;

	return r->whole && (change_log_time(gap->until) < change_log_retention_begins(n) ||
	                    !(r->unsure || r->silent_non_member || r->has_older || sources_may_grow(n, g)));
}

/* No source has given anything. */
static void end_round(struct node *n, struct group *g, const struct change_log_gap *gap)
{
	struct change_log *h = &g->change_log;
	struct change_log_copy *c = h->copy;
	const struct round *r = &c->round;

	c->done = gap->until;
	if (gap->lost) {
		c->unsure |= r->silent_non_member;
	} else if (!gap->is_hole && gap->segment > 0 && is_trimmed_everywhere(n, g, gap)) {
		change_log_trim(n, g, gap->segment);
	} else if (r->whole && !gap->is_hole && gap->segment == 0) {
		h->v[0].is_short = h->v[0].lost = false;
		change_log_commit(n, g, &h->v[0]);
	} else if (r->silent_non_member || (r->unsure && !r->lost) || sources_may_grow(n, g)) {
		c->unsure = true;
	} else {
		give_up_gap(n, g, gap);
	}
}

/* Could an earlier version take segment i for the one before the next? */
static bool adjoins_next(const struct change_log *h, size_t i)
{
	return !change_log_gap_is_before(h, i + 1) && h->v[i].number < h->v[i + 1].number &&
	       change_log_ordinal(h->v[i + 1].start) == UINT16_MAX;
}

/*
 * Where no gap is left, store the segments in the form that earlier versions keep.  It goes from the newest to the
 * oldest, as change_log_sync does, so that a crash in between hides no gap.  A later segment keeps its flag SHORT.
 * That has no effect unless a power cut takes the copied segments before it, which must not look like trimming.
 */
static void join_segments(struct node *n, struct group *g)
{
	struct change_log *h = &g->change_log;
	bool ordered = true;

	for (size_t i = h->n; i-- > 0;) {
		struct change_log_segment *c = &h->v[i];
		bool closed = i > 0 && c->lost && !change_log_gap_is_before(h, i);

		ordered = ordered && (i + 1 == h->n || adjoins_next(h, i));
		if (closed) {
			c->is_short = true;
			c->lost = false;
		}
		if (!closed && (!ordered || c->reach == 0))
			continue;
		if (ordered)
			c->reach = 0;
		change_log_commit(n, g, c);
	}
}

/* How many segments an earlier version would drop after a rollback.  0 also if the format level excludes that. */
static size_t count_unfinished(const struct node *n, const struct change_log *h)
{
	size_t count = change_log_keeps_gaps(n) ? 0 : h->n - 1;

	while (count > 0 && h->v[count - 1].reach == 0)
		count--;
	return count;
}

static void end_pass(struct node *n, struct group *g)
{
	struct change_log *h = &g->change_log;
	bool unsure = h->copy->unsure;
	size_t first;

	if (!unsure)
		h->asked_non_members = h->copy->non_members;
	h->copy_due = unsure ? n->now + n->opt.retry_us : 0;
	h->retries = false;
	change_log_copy_stop(g);
	join_segments(n, g);
	first = count_unfinished(n, h);
	if (first > 0 && !unsure) { /* the copy is over, so this gap would last */
		h->v[first].lost = true;
		change_log_cut(n, g, first);
	}
}

/* --- asking ------------------------------------------------------------------------------------------------------- */

static void forget_request(struct change_log_copy *c)
{
	c->asked = c->chapter = 0;
	c->whole = false;
}

/* later: the source may yet have the changes. */
static void next_source(struct change_log_copy *c, bool later)
{
	/* A log replica stands in for a member that is away. */
	c->round.unsure |= c->source.kind == SOURCE_MEMBER && (later || c->source.role != PX_STORAGE);
	c->round.sources++;
	c->turn++;
	forget_request(c);
}

static void request_page(struct node *n, const struct group *g, struct change_log_copy *c)
{
	if (c->asked > 0 ? n->now < c->sent + n->opt.retry_us : replica_disk_full(n) || snap_store_is_behind(n))
		return;
	if (c->asked == 0) {
		c->source = sources_at(n, g, c->turn);
		c->asked = n->now;
	}
	c->sent = n->now;
	TURN_SEND(n, c->source.replica, 0, history_want,
	          &(struct msg_history_want){ .group = g->id,
	                                      .from = n->self,
	                                      .to = c->source.replica,
	                                      .before = change_log_time(c->until),
	                                      .chapter = c->chapter,
	                                      .after_time = change_log_time(c->after),
	                                      .after_n = change_log_ordinal(c->after),
	                                      .by_position = true });
}

/* Continue the round for this gap, or begin one.  False: it is over. */
static bool seek_gap(struct node *n, struct group *g, const struct change_log_gap *gap)
{
	struct change_log_copy *c = g->change_log.copy;
	const struct change_log_segment *to = &g->change_log.v[gap->segment];

	if (!gap->is_hole && gap->segment > 0 && to[-1].readable < to[-1].reach)
		return true; /* the store has not applied the last page yet */
	if (gap->after != c->after || gap->until != c->until) {
		c->after = gap->after;
		c->until = gap->until;
		c->round = (struct round){ 0 };
		forget_request(c);
	}
	if (c->asked > 0 && n->now >= c->asked + PATIENCE_US) {
		c->round.silent_non_member |= c->source.kind == SOURCE_NON_MEMBER;
		next_source(c, true);
	}
	if (c->asked == 0 && sources_changed(n, g, &c->round.listed))
		c->round.sources = 0;
	if (c->asked == 0 && c->round.sources >= sources_count(n, g))
		return false;
	request_page(n, g, c);
	return true;
}

/* Other sources begin a new pass. */
static struct change_log_copy *current_pass(struct group *g)
{
	struct change_log *h = &g->change_log;
	struct change_log_copy now = { .non_members = change_log_gap_non_members(g), .config_slot = g->config.slot };

	if (h->copy == NULL)
		h->copy = mem_copy(&now, sizeof now);
	else if (h->copy->non_members != now.non_members || h->copy->config_slot != now.config_slot)
		*h->copy = now;
	return h->copy;
}

static void continue_pass(struct node *n, struct group *g)
{
	struct change_log_copy *c = current_pass(g);
	struct change_log_gap gap;

	while (change_log_gap_after(n, g, c->done, &gap)) {
		enum change_log_holes holes = g->change_log.v[gap.segment].holes;
		bool in_repair = gap.is_hole && (holes == HOLES_UNEXAMINED || holes == HOLES_NOT_FOUND);

		c->unsure |= in_repair;
		if (in_repair || gap.missed == MSG_MISSED_TRIMMED)
			c->done = gap.until;
		else if (seek_gap(n, g, &gap))
			return;
		else
			end_round(n, g, &gap);
	}
	end_pass(n, g);
}

/* The segments are synced between passes.  A checkpoint for each page would fill the store with small runs. */
void change_log_copy_tick(struct node *n)
{
	if (!n->change_log_short)
		return;
	n->change_log_short = false;
	for (struct group *g = n->groups; g != NULL; g = g->hh.next) {
		struct change_log *h = &g->change_log;

		if (h->n == 0 || !change_log_is_ready(n, g))
			continue;
		if (h->copy == NULL && !change_log_sync(n, g)) {
			n->change_log_short = true;
			continue;
		}
		change_log_drop_broken(n, g);
		if (h->copy == NULL && !h->retries && change_log_history(n, g) != MSG_HISTORY_COPYING &&
		    count_unfinished(n, h) == 0)
			continue;
		n->change_log_short = true;
		if (n->now >= h->copy_due)
			continue_pass(n, g);
	}
}

/* --- receiving ---------------------------------------------------------------------------------------------------- */

/* Collect the changes of the page that lie between its two positions. */
static void collect_changes(const struct msg_history_part *m, struct change_log_rows *rows)
{
	struct bytes rest = m->changes, part;
	struct change_log_change change;
	uint64_t previous = m->since;

	while (msg_list_next(&rest, &part) && change_log_change_get(part, &change)) {
		uint64_t position = change_log_at(change.m.time, change.m.n);

		if (position > previous && position <= m->upto) {
			change_log_rows_add(rows, &change);
			previous = position;
		}
	}
}

/*
 * The segment that takes a page for the gap before segment i.  A page continues the segment before the gap, unless the
 * source begins a new segment there, or lacks the first changes of the gap.
 */
static struct change_log_segment *segment_for(struct node *n, struct group *g, size_t i,
                                              const struct msg_history_part *m)
{
	struct change_log_segment *before = i > 0 ? &g->change_log.v[i - 1] : NULL;
	uint64_t start = m->by_position ? m->since : MAX(m->since, change_log_after(m->begin));

	g->change_log.v[i].is_short = true; /* if the gap was lost, what is left of it is sought again */
	if (before != NULL && before->reach == m->since) {
		bool is_boundary = change_log_after(m->begin) >= m->since && m->begin > before->begin;

		if (m->nothing || (m->stream == before->stream && !is_boundary))
			return before;
		before->reach = start;
		change_log_commit(n, g, before);
	} else if (!change_log_keeps_gaps(n)) { /* no numbers would be free for a gap within the copy */
		change_log_drop_first(n, g, i);
		i = 0;
	}
	log_info("group %llu: copying changes from replica %u", (unsigned long long)g->id, m->from);
	return change_log_insert(n, g, i,
	                         (struct change_log_segment){ .stream = m->stream, .start = start, .is_short = true });
}

static void store_page(struct node *n, struct group *g, const struct change_log_gap *gap,
                       const struct msg_history_part *m)
{
	struct change_log_segment *c = &g->change_log.v[gap->segment];
	struct change_log_rows rows = { 0 };

	collect_changes(m, &rows);
	if (gap->is_hole) {
		change_log_mend(n, g, c, &rows, m->since, m->upto);
		repair_changes_received(n, g, c, m->changes.n);
	} else {
		c = segment_for(n, g, gap->segment, m);
		c->reach = m->upto;
		if (m->ended > 0 && change_log_after(m->ended) <= m->upto)
			c->ended = m->ended;
		if (rows.n > 0)
			change_log_write(n, g, c, &rows);
		change_log_commit(n, g, c);
	}
	group_copied(g, m->from, m->changes.n);
	free(rows.v);
}

/*
 * An earlier version does not say which positions its response covers, so derive them.  It has no gaps: if we have
 * seen the end of one of its segments, nothing is missing up to the next one, or up to `before` if there is none.
 */
static void derive_positions(struct change_log_copy *c, struct msg_history_part *m)
{
	struct bytes rest = m->changes, part;
	struct change_log_change change;

	if (m->nothing) {
		m->since = c->whole ? c->after : UINT64_MAX;
		m->upto = UINT64_MAX;
		return;
	}
	m->since = c->whole ? c->after : MAX(c->after, change_log_after(m->begin));
	m->upto = change_log_after(m->whole ? MAX(m->begin, m->ended) : m->begin);
	while (msg_list_next(&rest, &part) && change_log_change_get(part, &change))
		m->upto = MAX(m->upto, change_log_at(change.m.time, change.m.n));
	c->whole = m->whole;
	c->chapter = m->begin + m->whole;
}

static void take_nothing(struct group *g, const struct change_log_gap *gap, const struct msg_history_part *m)
{
	struct change_log_copy *c = g->change_log.copy;

	c->round.whole |= m->nothing == 1 + MSG_HISTORY_WHOLE;
	c->round.lost |= m->nothing == 1 + MSG_HISTORY_LOST;
	c->round.has_older |= m->begin > 0 && change_log_after(m->begin) < gap->after;
	if (m->nothing && !gap->is_hole && m->whole > 0 && m->begin == m->before)
		g->change_log.v[gap->segment].trimmed_n = m->whole;
	next_source(c, m->upto < gap->until);
}

void change_log_copy_on_part(struct node *n, struct bytes body)
{
	struct change_log_gap gap;
	struct msg_history_part m;
	struct change_log_copy *c;
	struct group *g;

	if (!msg_get_history_part(body, &m, MSG_VERSION) || m.to != n->self)
		return;
	g = replica_find(n, m.group);
	c = g != NULL ? g->change_log.copy : NULL;
	if (c == NULL || c->asked == 0 || c->source.replica != m.from || change_log_time(c->until) != m.before ||
	    c->chapter != m.chapter || c->after != change_log_at(m.after_time, m.after_n) || !change_log_is_ready(n, g))
		return; /* a duplicate, or a late response */
	c->asked = 0;
	if (!change_log_gap_after(n, g, c->after, &gap) || gap.after != c->after || gap.until != c->until)
		return; /* trimming or new damage has changed the gap */
	if (!m.by_position)
		derive_positions(c, &m);
	else if (m.nothing)
		m.since = UINT64_MAX;
	if (m.since < gap.after || m.since >= gap.until || (!m.by_position && !m.nothing && m.begin >= m.before)) {
		take_nothing(g, &gap, &m);
		return;
	}
	m.upto = MIN(m.upto, gap.until);
	if (m.upto <= gap.after || m.upto < m.since)
		return; /* an earlier version has not come to the gap yet */
	store_page(n, g, &gap, &m);
	c->round = (struct round){ 0 };
	if (m.since == gap.after)
		c->after = m.upto;
	else
		continue_pass(n, g); /* ask about the changes before the page at once, while this source is there */
}
