/*
 * A replica that got its rows from a snapshot has no older changes.  It copies them from other members, a page at a
 * time.  The copied segments become readable when the copy is complete.  Then it asks all members again.
 * The change log is complete after a round in which none had more, and a checkpoint.
 */
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "replica/replica_impl.h"
#include "store/change_log_id.h"

#define SEGMENTS_MAX 256u    /* in one copy; a change log has about 30 */
#define PATIENCE_US 3000000u /* then another member is asked */

/* Consecutive members that have given nothing. */
struct round {
	uint64_t config_slot; /* of the configuration that names them */
	uint32_t members;
	bool silent;      /* one has not answered */
	bool whole, lost; /* one has said that of its own change log */
};

struct change_log_copy {
	struct change_log_segment *v; /* the segments received so far, the oldest first */
	size_t n;
	struct round round;
	uint32_t member, from; /* whom we ask: a counter over the members, and that replica */
	uint64_t before;       /* where our own change log begins */
	uint64_t segment;      /* the next change is in a segment that begins then or later, */
	uint64_t time;         /* and after this position */
	uint16_t ordinal;
	bool whole;       /* the last segment of v is complete */
	bool ended;       /* the member has nothing more */
	unsigned writing; /* batches that the store has not applied yet */
	uint64_t asked;   /* when we asked; 0: the next request is due */
	uint64_t sent;    /* when we last sent that request */
};

static void discard_copy(struct node *n, const struct group *g, struct change_log_copy *c)
{
	for (size_t i = 0; i < c->n; i++) {
		n->change_log_bytes -= c->v[i].bytes;
		n->store.ops->drop(n->store.ctx, change_log_id(g->id, c->v[i].number));
	}
	c->n = 0;
	c->writing = 0;
}

static void restart(const struct group *g, struct change_log_copy *c)
{
	c->before = g->change_log.v[0].begin;
	c->segment = c->time = c->asked = 0;
	c->ordinal = 0;
	c->whole = c->ended = false;
}

void change_log_copy_stop(struct node *n, struct group *g)
{
	if (g->change_log.copy != NULL)
		discard_copy(n, g, g->change_log.copy);
	change_log_copy_fini(n, g);
}

uint64_t change_log_copy_bytes(const struct group *g)
{
	const struct change_log_copy *c = g->change_log.copy;
	uint64_t bytes = 0;

	for (size_t i = 0; c != NULL && i < c->n; i++)
		bytes += c->v[i].bytes;
	return bytes;
}

void change_log_copy_fini(struct node *n, struct group *g)
{
	struct change_log_copy *c = g->change_log.copy;

	n->change_log_bytes -= change_log_copy_bytes(g);
	if (c != NULL)
		free(c->v);
	free(c);
	g->change_log.copy = NULL;
}

void change_log_copy_applied(struct group *g, uint32_t segment)
{
	struct change_log_copy *c = g->change_log.copy;

	for (size_t i = 0; c != NULL && i < c->n; i++)
		c->writing -= c->v[i].number == segment;
}

/* --- asking ------------------------------------------------------------------------------------------------------- */

static void begin_round(const struct group *g, struct change_log_copy *c)
{
	c->round = (struct round){ .config_slot = g->config.slot };
}

/* Turn to the next member.  One that had changes to give does not count for the round. */
static void next_member(const struct group *g, struct change_log_copy *c, bool had_changes)
{
	c->member++;
	c->round.members++;
	if (had_changes || c->round.config_slot != g->config.slot)
		begin_round(g, c);
	restart(g, c);
}

static void give_up_member(struct node *n, const struct group *g, struct change_log_copy *c)
{
	c->round.silent = true;
	next_member(g, c, c->n > 0);
	discard_copy(n, g, c);
}

/* A copy stays with one replica, even if that is no member any more: segment boundaries differ. */
static void request_page(struct node *n, struct group *g, struct change_log_copy *c)
{
	const struct px_config *members = &g->config;
	struct buf b = { 0 };

	if (members->n == 0 || (c->asked > 0 && n->now < c->sent + n->opt.retry_us))
		return;
	if (c->asked == 0 && c->n == 0) {
		c->member += members->m[c->member % members->n].replica == n->self;
		c->from = members->m[c->member % members->n].replica;
	}
	if (c->asked == 0)
		c->asked = n->now;
	c->sent = n->now;
	msg_put_history_want(
		&b, &(struct msg_history_want){ g->id, n->self, c->from, c->before, c->segment, c->time, c->ordinal },
		MSG_VERSION);
	turn_send(n, c->from, MSG_history_want, buf_view(&b), 0);
	buf_fini(&b);
}

static void mark_complete(struct node *n, struct group *g, bool lost)
{
	struct change_log *h = &g->change_log;

	for (size_t i = h->n; i > 0; i--) {
		struct change_log_segment *c = &h->v[i - 1];

		c->is_short = false;
		c->lost = lost && i == 1;
		change_log_commit(n, g, c);
	}
	change_log_copy_stop(n, g);
}

/*
 * Put the copied segments before our own.  They are marked complete from the newest to the oldest, so that a crash in
 * between leaves no gap.
 */
static void adopt_copy(struct node *n, struct group *g, struct change_log_copy *c)
{
	struct change_log *h = &g->change_log;

	if (c->n == 0) {
		next_member(g, c, false);
		return;
	}
	c->v[0].is_short = true; /* a third member may have even more */
	for (size_t i = c->n; i > 0; i--) {
		c->v[i - 1].coming = false;
		change_log_commit(n, g, &c->v[i - 1]);
	}
	h->v = mem_resize(h->v, (h->n + c->n) * sizeof *h->v);
	memmove(h->v + c->n, h->v, h->n * sizeof *h->v);
	memcpy(h->v, c->v, c->n * sizeof *h->v);
	h->n += c->n;
	log_info("group %llu: copied its change log from replica %u", (unsigned long long)g->id, c->from);
	c->n = 0;
	begin_round(g, c); /* with the same member, which may be the only one that can say that this is all */
	restart(g, c);
}

static void continue_copy(struct node *n, struct group *g)
{
	uint32_t others = g->config.n - px_is_member(&g->config, n->self); /* a future member copies, too */
	struct change_log *h = &g->change_log;
	struct change_log_copy *c = h->copy;

	if (c == NULL) {
		c = h->copy = mem_new(sizeof *c);
		begin_round(g, c);
		restart(g, c);
	}
	if (c->writing > 0)
		return;
	if (c->ended)
		adopt_copy(n, g, c);
	else if (c->asked > 0 && n->now >= c->asked + PATIENCE_US)
		give_up_member(n, g, c);
	if (c->round.members >= others && c->round.silent && !c->round.whole && !c->round.lost)
		begin_round(g, c); /* the silent member may have the only copy */
	if (c->round.members >= others || h->v[0].number <= SEGMENTS_MAX)
		mark_complete(n, g, !c->round.whole);
	else if (c->asked > 0 || !replica_disk_full(n))
		request_page(n, g, c);
}

void change_log_copy_tick(struct node *n)
{
	if (!n->change_log_short)
		return;
	n->change_log_short = false;
	for (struct group *g = n->groups; g != NULL; g = g->hh.next) {
		if (g->change_log.n == 0 || !change_log_is_ready(n, g))
			continue;
		if (change_log_sync(n, g))
			change_log_drop_detached(n, g);
		else
			n->change_log_short = true;
		/* A copy takes the numbers of detached segments. */
		if (g->change_log.detached_n == 0 && change_log_history(n, g) == MSG_HISTORY_COPYING) {
			n->change_log_short = true;
			continue_copy(n, g);
		}
	}
}

/* --- answering ---------------------------------------------------------------------------------------------------- */

static void send_page(struct node *n, const struct msg_history_want *m, struct msg_history_part *part)
{
	struct buf b = { 0 };

	part->group = m->group;
	part->from = n->self;
	part->to = m->from;
	part->before = m->before;
	part->chapter = m->chapter;
	part->after_time = m->after_time;
	part->after_n = m->after_n;
	msg_put_history_part(&b, part, MSG_VERSION);
	turn_send(n, m->from, MSG_history_part, buf_view(&b), 0);
	buf_fini(&b);
}

static void send_nothing(struct node *n, const struct group *g, const struct msg_history_want *m)
{
	struct msg_history_part part = { .nothing = (uint8_t)(1 + change_log_history(n, g)) };

	if (g->change_log.n > 0) {
		part.begin = g->change_log.v[0].begin;
		part.whole = g->change_log.v[0].trimmed_n;
	}
	send_page(n, m, &part);
}

/*
 * The other replica has all of one segment and asks for the next, which is `next`.  A snapshot may have replaced our
 * change log meanwhile.  Then it would skip changes.  Earlier versions do not say up to which time they have them.
 */
static bool would_leave_gap(const struct change_log *h, const struct change_log_segment *next,
                            const struct msg_history_want *m)
{
	if (m->chapter == 0 || (next < h->v + h->n && next->begin == m->chapter))
		return false;
	return next == h->v || next[-1].begin + 1 != m->chapter ||
	       (m->after_time > 0 && next[-1].newest > m->after_time);
}

void change_log_copy_on_want(struct node *n, struct bytes body)
{
	struct change_log_query query = { .bytes_max = n->opt.snapshot_bytes, .reader = CHANGE_LOG_FOR_COPY };
	struct change_log_page page = { 0 };
	struct msg_history_want m;
	const struct change_log_segment *c;
	struct group *g;
	uint32_t count = 0;

	if (!msg_get_history_want(body, &m, MSG_VERSION) || m.to != n->self)
		return;
	g = replica_find(n, m.group);
	if (g == NULL || !change_log_is_ready(n, g) || g->meta.clock < m.before)
		return; /* the other replica will ask again */
	for (c = g->change_log.v; c < g->change_log.v + g->change_log.n && c->begin < m.chapter;)
		c++;
	if (would_leave_gap(&g->change_log, c, &m))
		return; /* it will begin anew, with another member */
	if (c == g->change_log.v + g->change_log.n || c->begin >= m.before) {
		send_nothing(n, g, &m);
		return;
	}
	page.next_time = m.after_time;
	page.next_n = m.after_n;
	page.more = !change_log_read_segment(n, g, c, &query, &count, &page);
	if (!attempt_missed(n))
		send_page(n, &m,
		          &(struct msg_history_part){ .begin = c->begin,
		                                      .stream = c->stream,
		                                      .ended = c->ended,
		                                      .changes = buf_view(&page.changes),
		                                      .whole = !page.more });
	buf_fini(&page.changes);
}

/* --- receiving ---------------------------------------------------------------------------------------------------- */

/*
 * The member has moved on to its next segment.  If the previous one is incomplete, the member has dropped it meanwhile,
 * and the copy so far would leave a gap.
 */
static void next_segment(struct node *n, const struct group *g, struct change_log_copy *c,
                         const struct msg_history_part *m)
{
	if (c->n > 0 && !c->whole)
		discard_copy(n, g, c);
	c->v = mem_resize(c->v, (c->n + 1) * sizeof *c->v);
	c->v[c->n] = (struct change_log_segment){ .number = g->change_log.v[0].number - SEGMENTS_MAX + (uint32_t)c->n,
		                                  .stream = m->stream,
		                                  .begin = m->begin,
		                                  .newest = m->begin,
		                                  .coming = true };
	c->n++;
	c->segment = m->begin;
	c->whole = false;
}

/* False: the page has reached the beginning of our own change log. */
static bool store_page(struct node *n, struct group *g, struct change_log_copy *c, const struct msg_history_part *m)
{
	struct change_log_segment *to = &c->v[c->n - 1];
	struct change_log_rows rows = { 0 };
	struct bytes rest = m->changes, part;
	struct change_log_change change;
	bool older = true;

	while (older && msg_list_next(&rest, &part) && change_log_change_get(part, &change)) {
		older = change.m.time <= c->before;
		if (!older)
			break;
		change_log_rows_add(&rows, &change);
		c->time = change.m.time;
		c->ordinal = change.m.n;
	}
	if (m->ended > 0 && m->ended <= c->before)
		to->ended = m->ended;
	if (rows.n > 0)
		change_log_write(n, g, to, &rows);
	else
		change_log_save(n, g, to);
	c->writing++;
	free(rows.v);
	return older;
}

void change_log_copy_on_part(struct node *n, struct bytes body)
{
	struct msg_history_part m;
	struct change_log_copy *c;
	struct group *g;

	if (!msg_get_history_part(body, &m, MSG_VERSION) || m.to != n->self)
		return;
	g = replica_find(n, m.group);
	c = g != NULL ? g->change_log.copy : NULL;
	if (c == NULL || c->asked == 0 || c->from != m.from || c->before != m.before || c->segment != m.chapter ||
	    c->time != m.after_time || c->ordinal != m.after_n || !change_log_is_ready(n, g))
		return; /* a duplicate, or a late answer */
	c->asked = 0;
	c->round.whole |= m.nothing == 1 + MSG_HISTORY_WHOLE;
	c->round.lost |= m.nothing == 1 + MSG_HISTORY_LOST;
	if (m.nothing && m.whole > 0 && m.begin == c->before)
		g->change_log.v[0].trimmed_n = m.whole;
	if (m.nothing && !c->whole)
		discard_copy(n, g, c); /* the member has dropped the segment that we were copying */
	if (!m.nothing && (c->n == 0 || c->whole || m.begin != c->segment))
		next_segment(n, g, c, &m);
	if (m.nothing || c->n == SEGMENTS_MAX || !store_page(n, g, c, &m)) {
		c->ended = true;
	} else if (m.whole) {
		c->whole = true;
		c->segment++;
		if (c->time < m.begin) { /* the segment was empty */
			c->time = m.begin;
			c->ordinal = 0;
		}
	}
}
