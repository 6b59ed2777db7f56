#include "core/resync.h"

#include "core/replication.h"
#include "data/attr.h"

/* --- telling autoadmin -------------------------------------------------------------------------------------------- */

/* A link keeps its gap until the catalogue has the resync, so the next relay would find the gap again. */
static void on_told(void *arg, const struct msg_global_told *told)
{
	struct resync *s = arg;
	struct replication *r = s->replication;
	bool is_earlier = told->result == RESULT_NOT_SUPPORTED;

	if (replication_take_state(r, told) || (is_earlier && s->gap == CURSORS_TRIMMED)) {
		retry_clear(&s->retry);
		for (struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next))
			if (s->gap != CURSORS_NO_GAP && p->link.cursors.gap == s->gap &&
			    global_region_id(p->link.source.region) == s->gap_region)
				link_bridge_gap(&p->link);
	} else if (is_earlier) {
		retry_fail(&s->retry, sink_now(&r->sink),
		           "a region was put back from an older copy; upgrade ddb-autoadmin in this region");
	} else {
		retry_refused(&s->retry, sink_now(&r->sink), "cannot record a resync in", r->global.region, told);
	}
}

/* m may be NULL.  False: the request has to wait. */
static bool tell(struct resync *s, enum msg_global_action action, const struct global_member *m)
{
	struct replication *r = s->replication;
	struct item_build b;

	if (ask_is_open(&s->ask) || !sink_reached(&r->sink, s->retry.at))
		return false;
	s->gap = CURSORS_NO_GAP;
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

/* A peer of an earlier version cannot take part.  That holds up only a resync for which a copy is certain. */
static void watch_link(struct resync *s, struct link *l)
{
	const struct global *g = &s->replication->global;
	const struct global_member *peer = global_member(g, l->source.region), *put_back = NULL;
	bool is_earlier = l->source.earlier_until != 0;
	enum cursors_gap gap = l->cursors.gap;

	if (gap > CURSORS_TRIMMED)
		put_back = gap == CURSORS_FORKED ? peer : global_self(g);
	if (gap == CURSORS_TRIMMED && is_earlier) {
		link_bridge_gap(l);
		sink_wake(l->source.sink);
	} else if (gap != CURSORS_NO_GAP && tell(s, MSG_GLOBAL_RESYNC, put_back)) {
		s->gap = gap;
		s->gap_region = global_region_id(peer->region);
	} else if (is_earlier && peer->synced < g->resync && global_put_back(g) == NULL) {
		tell(s, MSG_GLOBAL_SYNCED, peer);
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

static void begin(struct resync *s)
{
	struct replication *r = s->replication;

	s->number = r->global.resync;
	s->members = r->members;
	s->put_back = sum_of_put_back(&r->global);
	s->stage = RESYNC_HORIZONS;
	for (struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next)) {
		p->link.cursors.has_horizon = false;
		p->link.cursors.horizon = 0;
		orphans_begin(&p->orphans);
	}
}

/* The round finds our own horizon.  It also moves our groups beyond the peers', which then ignore no later write. */
static void begin_horizon_round(struct resync *s)
{
	const struct replication *r = s->replication;
	uint64_t time = 1;

	for (const struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next)) {
		if (!p->link.cursors.has_horizon)
			return;
		time = p->link.cursors.horizon > time ? p->link.cursors.horizon : time;
	}
	round_begin(&s->round, time);
	s->stage = RESYNC_ROUND;
}

static void begin_fills(struct resync *s)
{
	struct replication *r = s->replication;

	for (struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next)) {
		uint64_t since = p->link.cursors.horizon < s->round.horizon ? p->link.cursors.horizon
		                                                            : s->round.horizon;

		fill_begin(&p->link.fill, (struct fill_need){ .origin = 0, .since = since }, BYTES_NONE);
	}
	s->stage = RESYNC_FETCH;
	sink_wake(&r->sink);
}

/* True: this region lacks nothing, and has nothing that was deleted. */
static bool fetch(struct resync *s)
{
	struct replication *r = s->replication;
	bool compares = false, done = true;

	for (size_t i = 0; i < r->global.n; i++)
		compares |= r->global.member[i].put_back > global_self(&r->global)->synced;
	for (struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next))
		done &= !p->link.fill.due && (!compares || orphans_step(&p->orphans));
	return done;
}

/* --- the whole ---------------------------------------------------------------------------------------------------- */

void resync_init(struct resync *s, struct replication *r)
{
	*s = (struct resync){ .replication = r, .ask = { .done = on_told, .arg = s } };
	round_init(&s->round, &r->sink);
}

void resync_fini(struct resync *s)
{
	round_fini(&s->round);
	ask_cancel(&s->ask);
	retry_clear(&s->retry);
}

/* A copy goes first, so that no other region takes a deleted item from it. */
void resync_step(struct resync *s)
{
	struct replication *r = s->replication;
	const struct global_member *self = global_self(&r->global);

	for (struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next))
		watch_link(s, &p->link);
	if (self->synced >= r->global.resync || (global_put_back(&r->global) != NULL && !global_is_put_back(self)))
		return;
	if (s->number != r->global.resync || s->members != r->members || s->put_back != sum_of_put_back(&r->global))
		begin(s);
	if (s->stage == RESYNC_HORIZONS)
		begin_horizon_round(s);
	if (s->stage == RESYNC_ROUND && s->round.running)
		round_step(&s->round, 0);
	else if (s->stage == RESYNC_ROUND)
		begin_fills(s);
	else if (s->stage == RESYNC_FETCH && fetch(s))
		tell(s, MSG_GLOBAL_SYNCED, self);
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
		why = retry_trouble(&s->round.retry, now);
	for (const struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL && why == NULL; p = LIST_NEXT(p, next))
		why = retry_trouble(&p->orphans.pipeline.retry, now);
	return resync_is_due(s) ? why : NULL;
}
