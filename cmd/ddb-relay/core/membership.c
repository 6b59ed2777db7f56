#include "core/membership.h"

#include "core/progress.h"
#include "core/replication.h"
#include "data/attr.h"

#define HELD_MS 200 /* between attempts to leave while a backup holds the table */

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

/*
 * A saved cursor may be in a history that its peer has lost.  Such a cursor never moves again without a resync.  So a
 * horizon holds only when all cursors of all regions have moved on.
 */
static void confirm_horizon(struct membership *m)
{
	const struct replication *r = m->replication;
	uint64_t earliest = resync_is_due(&r->resync) ? 0 : horizon_of(r);

	if (earliest < m->candidate)
		m->horizon = m->candidate = m->confirmed_by = 0;
	if (earliest <= m->confirmed_by)
		return;
	m->horizon = m->candidate;
	m->candidate = earliest;
	m->confirmed_by = progress_latest(buf_view(&r->saved));
	for (const struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next)) {
		uint64_t latest = progress_latest(buf_view(&p->exchange.progress));

		m->confirmed_by = latest > m->confirmed_by ? latest : m->confirmed_by;
	}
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

	if (told->result == RESULT_IN_USE &&
	    global_is_closed(&r->global)) { /* autoadmin reports a backup that is stuck */
		retry_clear(&m->retry);
		m->retry.at = sink_now(&r->sink) + HELD_MS;
	} else if (told->result == RESULT_NOT_SUPPORTED && m->state == GLOBAL_DELETING && !m->backs_up) {
		m->backs_up = true;
	} else { /* after a success the state changes, or the table goes, and nothing is repeated */
		retry_refused(&m->retry, sink_now(&r->sink), "cannot change the state of the replica in",
		              r->global.region, told);
	}
	if (replication_take_state(r, told))
		retry_clear(&m->retry);
}

static void move_on(struct membership *m, enum msg_global_action action)
{
	struct replication *r = m->replication;
	struct item_build b;

	if (ask_is_open(&m->ask) || !sink_reached(&r->sink, m->retry.at))
		return;
	item_build_init(&b);
	item_build_item(&b);
	attr_put_u64(&b, "IndexVersion", r->sink.indexes);
	item_build_close(&b);
	replication_edit(r, &m->ask,
	                 &(struct msg_global_edit){ action, r->global.region, r->sink.joined, item_build_view(&b) });
	item_build_fini(&b);
}

/* --- joining ------------------------------------------------------------------------------------------------------ */

/*
 * A new replica could get an item from one peer, while another drops the item's tombstone.  That cannot happen once all
 * groups of all peers know of it.  A peer that was put back must first drop the items that were deleted.
 */
bool membership_may_fill(const struct membership *m)
{
	const struct global *g = &m->replication->global;

	if (global_self(g)->state != GLOBAL_CREATING)
		return true;
	if (global_put_back(g) != NULL && !global_is_put_back(global_self(g)))
		return false;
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
	} else if (m->rounds == 1 && !m->round.running) {
		begin_round(m, m->round.latest); /* so that each group's time is within the change logs of all */
	} else if (!m->round.running) {
		move_on(m, MSG_GLOBAL_READY);
	}
}

/* --- leaving ------------------------------------------------------------------------------------------------------ */

static bool is_dropped(const struct replication *r, const struct replication_peer *p)
{
	return global_member(&r->global, p->link.source.region)->state == GLOBAL_DROPPED;
}

/* With our members and no fill due, the peer also has what we have got from regions that are gone. */
static bool has_our_writes(const struct membership *m, const struct replication_peer *p)
{
	const struct replication *r = m->replication;
	struct bytes progress = buf_view(&p->exchange.progress);

	return progress_is_for(progress, r->members) &&
	       progress_watermark_of(progress, global_self(&r->global)) >= m->round.time;
}

/* A peer that is DELETING may yet become the last copy, so it counts.  Fresh cursors show that it was not put back. */
static bool may_part_from(const struct membership *m, const struct replication_peer *p)
{
	bool is_fresh = cursors_state(&p->link.cursors).fresh_at > m->since;

	if (!is_dropped(m->replication, p) && !has_our_writes(m, p))
		return false;
	if (m->state == GLOBAL_DETACHING)
		return !p->link.fill.due && is_fresh;
	return is_fresh || is_dropped(m->replication, p);
}

/* The answer that has our writes is later than our closing.  So no two replicas rely on each other. */
static bool may_delete(const struct membership *m)
{
	const struct replication *r = m->replication;
	bool all_dropped = m->state == GLOBAL_DROPPED, has_successor = false;

	for (const struct replication_peer *p = LIST_FIRST(&r->peers); p != NULL; p = LIST_NEXT(p, next)) {
		all_dropped &= is_dropped(r, p);
		has_successor |= !is_dropped(r, p) && p->exchange.stays;
	}
	return !r->global.last && (has_successor || all_dropped);
}

/*
 * The first round finds the time of the last write: a group answers it only once it is closed, and without locks.  The
 * second moves all groups beyond that time, so that watermarks follow.  The final backup of a DROPPED replica
 * does not depend on the relay.
 */
static void leave(struct membership *m)
{
	if (m->rounds == 0 || (m->rounds == 1 && !m->round.running))
		begin_round(m, m->rounds == 0 ? 0 : m->round.latest);
	if (m->round.running || resync_is_due(&m->replication->resync))
		return;
	for (const struct replication_peer *p = LIST_FIRST(&m->replication->peers); p != NULL; p = LIST_NEXT(p, next)) {
		if (!may_part_from(m, p))
			return;
	}
	if (m->state != GLOBAL_DETACHING && !may_delete(m))
		return;
	if (m->state == GLOBAL_DELETING && m->replication->sink.table.recovery && !m->backs_up)
		move_on(m, MSG_GLOBAL_RETIRE);
	else if (m->state != GLOBAL_DELETING || final_backup_step(&m->backup))
		move_on(m, MSG_GLOBAL_LEFT);
}

/* --- the whole ---------------------------------------------------------------------------------------------------- */

void membership_init(struct membership *m, struct replication *r)
{
	*m = (struct membership){ .replication = r, .state = GLOBAL_GONE, .ask = { .done = on_moved, .arg = m } };
	round_init(&m->round, &r->sink);
	final_backup_init(&m->backup, &r->sink);
}

void membership_fini(struct membership *m)
{
	round_fini(&m->round);
	final_backup_fini(&m->backup);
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
	m->backs_up = false;
	retry_clear(&m->retry);
	/* Tables spread over the interval, and a relay that is restarted often still has rounds. */
	m->round_at = m->since + bytes_fnv(BYTES_FNV + m->since, sink->table.name) % every;
}

void membership_step(struct membership *m)
{
	struct replication *r = m->replication;

	if (global_self(&r->global)->state != m->state)
		enter_state(m, global_self(&r->global)->state);
	confirm_horizon(m);
	if (m->state == GLOBAL_CREATING)
		join(m);
	else if (m->state != GLOBAL_ACTIVE)
		leave(m);
	else if (!m->round.running && sink_reached(&r->sink, m->round_at))
		begin_round(m, round_periodic_time(&m->round));
	if (m->round.running)
		round_step(&m->round, m->horizon);
}

const char *membership_trouble(const struct membership *m)
{
	uint64_t now = sink_now(&m->replication->sink);
	const char *why = retry_trouble(&m->round.retry, now);

	if (why == NULL)
		why = retry_trouble(&m->backup.retry, now);
	return why != NULL ? why : retry_trouble(&m->retry, now);
}
