#include "core/resync.h"

#include <sys/param.h>

#include "core/replication.h"
#include "data/attr.h"

/* --- telling autoadmin -------------------------------------------------------------------------------------------- */

/* The link goes on only when the catalogue has the resync.  If this relay dies before, the next one finds the gap. */
static void bridge_reported_gap(struct resync *s)
{
	for (struct replication_peer *p = LIST_FIRST(&s->replication->peers); p != NULL; p = LIST_NEXT(p, next))
		if (p->link.cursors.gap == s->reported_gap &&
		    global_region_id(p->link.source.region) == s->reported_peer)
			link_bridge_gap(&p->link);
}

/* An autoadmin of an earlier version knows no resyncs.  A trimmed change log then gets only a fill. */
static void on_told(void *arg, const struct msg_global_told *told)
{
	struct resync *s = arg;
	struct replication *r = s->replication;
	bool autoadmin_is_old = told->result == RESULT_NOT_SUPPORTED;

	if (replication_take_state(r, told) || (autoadmin_is_old && s->reported_gap == CURSORS_TRIMMED)) {
		retry_clear(&s->retry);
		if (s->reported_gap != CURSORS_NO_GAP)
			bridge_reported_gap(s);
	} else if (autoadmin_is_old) {
		retry_fail(&s->retry, sink_now(&r->sink),
		           "a region was put back from an older copy; upgrade ddb-autoadmin in this region");
	} else {
		retry_refused(&s->retry, sink_now(&r->sink), "cannot record a resync in", r->global.region, told);
	}
}

/* m: the region that was put back, or has finished; or NULL.  False: a later step tries again. */
static bool tell_autoadmin(struct resync *s, enum msg_global_action action, const struct global_member *m)
{
	struct replication *r = s->replication;
	struct item_build b;

	if (ask_is_open(&s->ask) || !sink_reached(&r->sink, s->retry.at))
		return false;
	s->reported_gap = CURSORS_NO_GAP;
	item_build_init(&b);
	item_build_item(&b);
	attr_put_u64(&b, "Epoch", r->sink.shared->epoch);
	attr_put_u64(&b, "Resync", r->global.resync);
	item_build_close(&b);
	replication_edit(r, &s->ask,
	                 &(struct msg_global_edit){ action, m != NULL ? m->region : BYTES_NONE,
	                                            m != NULL ? m->joined : 0, item_build_view(&b) });
	item_build_fini(&b);
	return true;
}

/* Have autoadmin begin a resync.  The kind of the gap tells which region was put back, if any. */
static void report_gap(struct resync *s, enum cursors_gap gap, const struct global_member *peer)
{
	const struct global_member *self = global_self(&s->replication->global);
	const struct global_member *put_back = gap == CURSORS_FORKED ? peer : gap == CURSORS_OUTDATED ? self : NULL;

	if (tell_autoadmin(s, MSG_GLOBAL_RESYNC, put_back)) {
		s->reported_gap = gap;
		s->reported_peer = global_region_id(peer->region);
	}
}

/*
 * A peer of an earlier version cannot take part in a resync.  So its trimmed change log gets only a fill, and we set
 * its Synced for it.  That waits until every region that was put back has finished.
 */
static void watch_link(struct resync *s, struct link *l)
{
	const struct global *g = &s->replication->global;
	const struct global_member *peer = global_member(g, l->source.region);
	bool peer_is_old = l->source.earlier_until != 0;

	if (l->cursors.gap == CURSORS_TRIMMED && peer_is_old) {
		link_bridge_gap(l);
		sink_wake(l->source.sink);
	} else if (l->cursors.gap != CURSORS_NO_GAP) {
		report_gap(s, l->cursors.gap, peer);
	} else if (peer_is_old && peer->synced < g->resync && global_put_back(g) == NULL) {
		tell_autoadmin(s, MSG_GLOBAL_SYNCED, peer);
	}
}

/* --- this region's part ------------------------------------------------------------------------------------------- */

/* It changes whenever a member is found to be put back. */
static uint64_t sum_of_put_back(const struct global *g)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < g->n; i++)
		sum += g->member[i].put_back;
	return sum;
}

static void begin_our_part(struct resync *s)
{
	struct replication *r = s->replication;

	s->number = r->global.resync;
	s->members_digest = r->members;
	s->put_back_sum = sum_of_put_back(&r->global);
	s->stage = RESYNC_AWAIT_HORIZONS;
	for (struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next)) {
		p->link.cursors.has_horizon = false;
		p->link.cursors.horizon = 0;
		orphans_begin(&p->orphans);
	}
}

/* Does nothing until every peer's horizon is known.  The round also finds our own horizon, for begin_fills. */
static void begin_advance(struct resync *s)
{
	const struct replication *r = s->replication;
	uint64_t time = 1;

	for (const struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next)) {
		if (!p->link.cursors.has_horizon)
			return;
		time = MAX(time, p->link.cursors.horizon);
	}
	round_begin(&s->advance, time);
	s->stage = RESYNC_ADVANCE;
}

/* Both sides have all writes up to the earlier of their horizons.  Ask for the later ones, whoever has made them. */
static void begin_fills(struct resync *s)
{
	struct replication *r = s->replication;

	for (struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next)) {
		uint64_t since = MIN(p->link.cursors.horizon, s->advance.horizon);

		fill_begin(&p->link.fill, (struct fill_need){ .origin = 0, .since = since }, BYTES_NONE);
	}
	s->stage = RESYNC_FETCH;
	sink_wake(&r->sink);
}

/* True: the fills have ended, and no orphan is left.  Orphans are sought only after a PutBack since our last resync. */
static bool step_fetch(struct resync *s)
{
	struct replication *r = s->replication;
	bool seeks_orphans = false, done = true;

	for (size_t i = 0; i < r->global.n; i++)
		seeks_orphans |= r->global.member[i].put_back > global_self(&r->global)->synced;
	for (struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next))
		done &= !p->link.fill.due && (!seeks_orphans || orphans_step(&p->orphans));
	return done;
}

/* --- the whole ---------------------------------------------------------------------------------------------------- */

void resync_init(struct resync *s, struct replication *r)
{
	*s = (struct resync){ .replication = r, .ask = { .done = on_told, .arg = s } };
	round_init(&s->advance, &r->sink);
}

void resync_fini(struct resync *s)
{
	round_fini(&s->advance);
	ask_cancel(&s->ask);
	retry_clear(&s->retry);
}

/* A region that was put back goes first, so that no other one fetches a deleted item from it. */
static bool is_our_turn(const struct global *g)
{
	const struct global_member *self = global_self(g);

	return self->synced < g->resync && (global_put_back(g) == NULL || global_is_put_back(self));
}

void resync_step(struct resync *s)
{
	struct replication *r = s->replication;

	for (struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next))
		watch_link(s, &p->link);
	if (!is_our_turn(&r->global))
		return;
	if (s->number != r->global.resync || s->members_digest != r->members ||
	    s->put_back_sum != sum_of_put_back(&r->global))
		begin_our_part(s);
	if (s->stage == RESYNC_AWAIT_HORIZONS)
		begin_advance(s);
	if (s->stage == RESYNC_ADVANCE && s->advance.running)
		round_step(&s->advance, 0);
	else if (s->stage == RESYNC_ADVANCE)
		begin_fills(s);
	else if (s->stage == RESYNC_FETCH && step_fetch(s))
		tell_autoadmin(s, MSG_GLOBAL_SYNCED, global_self(&r->global));
}

bool resync_is_due(const struct resync *s)
{
	const struct replication *r = s->replication;

	for (const struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next))
		if (p->link.cursors.gap != CURSORS_NO_GAP || p->exchange.resync > r->global.resync)
			return true;
	return global_unsynced(&r->global) != NULL;
}

const char *resync_trouble(const struct resync *s)
{
	const struct replication *r = s->replication;
	uint64_t now = sink_now(&r->sink);
	const char *why = retry_trouble(&s->retry, now);

	if (why == NULL)
		why = retry_trouble(&s->advance.retry, now);
	for (const struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL && why == NULL; p = LIST_NEXT(p, next))
		why = retry_trouble(&p->orphans.pipeline.retry, now);
	return resync_is_due(s) ? why : NULL;
}
