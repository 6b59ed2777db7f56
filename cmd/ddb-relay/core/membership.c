#include "core/membership.h"

#include "core/progress.h"
#include "core/replication.h"

/* The earliest saved watermark in all regions; 0 while one of them has other members. */
static uint64_t horizon_of(const struct replication *r)
{
	uint64_t horizon = progress_watermark(buf_view(&r->saved), r->members);

	for (const struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next)) {
		uint64_t watermark = progress_watermark(buf_view(&p->exchange.progress), r->members);

		if (watermark < horizon)
			horizon = watermark;
	}
	return horizon;
}

static void begin_round(struct membership *m, uint64_t time)
{
	const struct sink *sink = &m->replication->sink;

	m->rounds++;
	m->round_at = sink_now(sink) + sink->shared->horizon_ms;
	round_begin(&m->round, time);
}

static void on_moved(void *arg, const struct msg_global_told *told)
{
	struct membership *m = arg;
	struct replication *r = m->replication;

	/* After a success the state changes, or the table goes, and nothing is repeated. */
	retry_refused(&m->retry, sink_now(&r->sink), "cannot change the state of the replica in", r->global.region,
	              told);
	if (replication_take_state(r, told))
		retry_clear(&m->retry);
}

static void move_on(struct membership *m, enum msg_global_action action)
{
	struct replication *r = m->replication;

	if (!ask_is_open(&m->ask) && sink_reached(&r->sink, m->retry.at))
		replication_edit(r, &m->ask,
		                 &(struct msg_global_edit){ action, r->global.region, r->sink.joined, BYTES_NONE });
}

/* --- joining ------------------------------------------------------------------------------------------------------ */

/*
 * A new replica could get an item from one peer, while another drops the item's tombstone.  That cannot happen once all
 * groups of all peers know of it.
 */
bool membership_may_fill(const struct membership *m)
{
	if (global_self(&m->replication->global)->state != GLOBAL_CREATING)
		return true;
	for (const struct replication_peer *p = LIST_FIRST(&m->replication->peers); p != NULL; p = LIST_NEXT(p, next)) {
		if (!cursors_state(&p->link.cursors).started)
			return false;
	}
	return true;
}

/*
 * Are the fills done, and saved?  The peers' relays must have saved a link for us, too.  Otherwise this replica could
 * take writes and be lost before they notice it, and they would not ask each other for these writes.
 */
static bool is_filled(const struct replication *r)
{
	for (const struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next)) {
		if (p->link.fill.due || !progress_is_for(buf_view(&p->exchange.progress), r->members))
			return false;
	}
	return progress_watermark(buf_view(&r->saved), r->members) > 0;
}

/* No horizon of a peer is later than its cursors.  So our writes will be above all horizons, and none is ignored. */
static void join(struct membership *m)
{
	uint64_t latest = 0;

	if (!is_filled(m->replication)) {
		m->rounds = 0;
		return;
	}
	if (m->rounds == 0) {
		for (const struct replication_peer *p = LIST_FIRST(&m->replication->peers); p != NULL;
		     p = LIST_NEXT(p, next)) {
			struct cursors_state s = cursors_state(&p->link.cursors);

			latest = s.latest > latest ? s.latest : latest;
		}
		begin_round(m, latest);
	} else if (!m->round.running) {
		move_on(m, MSG_GLOBAL_READY);
	}
}

/* --- leaving ------------------------------------------------------------------------------------------------------ */

static bool may_part_from(const struct membership *m, const struct replication_peer *p)
{
	const struct global *g = &m->replication->global;

	if (global_member(g, p->link.source.region)->state != GLOBAL_DELETING &&
	    progress_watermark_of(buf_view(&p->exchange.progress), global_self(g)) < m->round.time)
		return false;
	return m->state == GLOBAL_DELETING ||
	       (!p->link.fill.due && cursors_state(&p->link.cursors).fresh_at > m->since);
}

/*
 * The first round finds the time of the last write.  The second moves all groups beyond it, so that watermarks follow.
 */
static void leave(struct membership *m)
{
	if (m->rounds == 0 || (m->rounds == 1 && !m->round.running))
		begin_round(m, m->rounds == 0 ? 0 : m->round.latest);
	if (m->round.running)
		return;
	for (const struct replication_peer *p = LIST_FIRST(&m->replication->peers); p != NULL; p = LIST_NEXT(p, next)) {
		if (!may_part_from(m, p))
			return;
	}
	move_on(m, MSG_GLOBAL_LEFT);
}

/* --- the whole ---------------------------------------------------------------------------------------------------- */

void membership_init(struct membership *m, struct replication *r)
{
	*m = (struct membership){ .replication = r, .state = GLOBAL_GONE, .ask = { .done = on_moved, .arg = m } };
	round_init(&m->round, &r->sink);
}

void membership_fini(struct membership *m)
{
	round_fini(&m->round);
	ask_cancel(&m->ask);
	retry_clear(&m->retry);
}

static void enter_state(struct membership *m, enum global_state state)
{
	const struct sink *sink = &m->replication->sink;
	uint64_t every = sink->shared->horizon_ms;

	m->state = state;
	m->since = sink_now(sink);
	m->rounds = 0;
	retry_clear(&m->retry);
	/* Tables spread over the interval, and a relay that is restarted often still has rounds. */
	m->round_at = m->since + bytes_fnv(BYTES_FNV + m->since, sink->table.name) % every;
}

void membership_step(struct membership *m)
{
	struct replication *r = m->replication;

	if (global_self(&r->global)->state != m->state)
		enter_state(m, global_self(&r->global)->state);
	if (m->state == GLOBAL_CREATING)
		join(m);
	else if (m->state != GLOBAL_ACTIVE)
		leave(m);
	else if (!m->round.running && sink_reached(&r->sink, m->round_at))
		begin_round(m, 0);
	if (m->round.running)
		round_step(&m->round, horizon_of(r));
}

const char *membership_trouble(const struct membership *m)
{
	uint64_t now = sink_now(&m->replication->sink);
	const char *why = retry_trouble(&m->round.retry, now);

	return why != NULL ? why : retry_trouble(&m->retry, now);
}
