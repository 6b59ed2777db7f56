#include "replica/backpressure/backpressure.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"
#include "data/catalogue.h"
#include "replica/replica_impl.h"

#define REPORT_US (2 * WRITE_LIMIT_DELAY_US_MAX) /* so the writes of a delayed table still renew the reports */
#define TELL_QUIET_US 100000u                    /* enough for the request's own entry to leave */
#define SPARE_SLOTS 32                           /* for what is never held, such as the finish of a transaction */

void backpressure_init(struct node *n)
{
	fair_window_init(&n->backpressure.window, 0, 0);
}

void backpressure_fini(struct node *n)
{
	fair_window_fini(&n->backpressure.window);
	free(n->backpressure.backlog);
}

/* The followers are a quorum without us, so the window alone would let writers outrun our own disk. */
struct fair_window *backpressure_window(struct node *n)
{
	uint64_t unsynced = wal_end(n->wal) - wal_durable(n->wal);
	struct backpressure *b = &n->backpressure;

	if (wal_late(n->wal))
		b->window.bytes = wal_full(n->wal) ? 0 : WRITE_LIMIT_SHARED_BYTES_MIN;
	else
		b->window.bytes = write_limit_window(&b->limit, unsynced - MIN(unsynced, b->window.in_flight_bytes),
		                                     n->now);
	b->window.stuck_us = write_limit_stuck_us(&b->limit, n->now);
	b->window.bursts = b->window.bytes == WRITE_LIMIT_ALONE_BYTES;
	return &b->window;
}

size_t backpressure_cost(const struct node *n, size_t bytes)
{
	return bytes + n->opt.write_cost_bytes;
}

void backpressure_note_request(struct node *n, uint64_t group)
{
	struct group *g = replica_find(n, group);

	if (g == NULL || !fair_window_is_quiet(&n->backpressure.window, g->table))
		return;
	write_limit_note_quiet(&n->backpressure.limit, g->table, n->now);
	g->backpressure.quiet_until = n->now + TELL_QUIET_US;
}

bool backpressure_has_slots(const struct group *g)
{
	return g->px.next_slot + SPARE_SLOTS <= g->px.committed + PX_WINDOW;
}

/* Only what was appended to an idle WAL is timed: anything else may be in a sync that began earlier. */
void backpressure_flushed(struct node *n)
{
	struct backpressure *b = &n->backpressure;

	if (b->syncing.end != 0 || wal_idle(n->wal))
		return;
	b->syncing.end = wal_end(n->wal);
	b->syncing.at = n->now;
}

void backpressure_written(struct node *n)
{
	struct backpressure *b = &n->backpressure;

	if (b->syncing.end == 0 || wal_durable(n->wal) < b->syncing.end)
		return;
	if (b->syncing.at > 0)
		write_limit_synced(&b->limit, n->now - b->syncing.at);
	b->syncing.end = wal_idle(n->wal) ? 0 : wal_end(n->wal);
	b->syncing.at = 0;
}

/* --- the backlog of the store ------------------------------------------------------------------------------------- */

void backpressure_tick(struct node *n)
{
	struct backpressure *b = &n->backpressure;

	b->nbacklog = 0;
	if (n->behind * WRITE_LIMIT_LEVEL_FULL <= n->opt.overlay_bytes_max * WRITE_LIMIT_LEVEL_LIGHT)
		return;
	b->backlog = mem_resize(b->backlog, n->awake_n * sizeof *b->backlog);
	for (const struct group *g = NULL; (g = awake_next(n, g)) != NULL;)
		if (g->id != CATALOGUE_GROUP && overlay_bytes(g->overlay) > 0)
			b->backlog[b->nbacklog++] = (struct write_limit_backlog){ g->table, overlay_bytes(g->overlay),
				                                                  0 };
	b->nbacklog = write_limit_rank(b->backlog, b->nbacklog, n->opt.overlay_bytes_max);
}

static unsigned own_level(const struct node *n, const struct group *g)
{
	return write_limit_level(n->backpressure.backlog, n->backpressure.nbacklog, g->table);
}

bool backpressure_has_room(const struct node *n, const struct group *g)
{
	return write_limit_has_room(own_level(n, g), n->behind, n->opt.overlay_bytes_max);
}

unsigned backpressure_highest_level(const struct node *n)
{
	unsigned level = 0;

	for (size_t i = 0; i < n->backpressure.nbacklog; i++)
		level = MAX(level, n->backpressure.backlog[i].level);
	return level;
}

/* --- the other replicas ------------------------------------------------------------------------------------------- */

struct backpressure_note backpressure_tell(const struct node *n, const struct group *g, enum px_msg_type type)
{
	if (type == PX_ACCEPTED)
		return (struct backpressure_note){ write_limit_has_neighbour(&n->backpressure.limit, g->table, n->now),
			                           own_level(n, g), space_is_paused(n, g) };
	return (struct backpressure_note){ .quiet = type == PX_ACCEPT && n->now < g->backpressure.quiet_until };
}

/* That replica's, or else the oldest. */
static struct backpressure_report *report_of(struct group *g, uint32_t replica)
{
	struct backpressure_report *v = g->backpressure.report, *oldest = v;

	for (struct backpressure_report *r = v; r < v + PX_MEMBERS_MAX; r++) {
		if (r->replica == replica)
			return r;
		if (r->until < oldest->until)
			oldest = r;
	}
	return oldest;
}

void backpressure_heard(struct node *n, struct group *g, const struct px_msg *m, struct backpressure_note note)
{
	if (m->type == PX_ACCEPT && note.quiet)
		write_limit_note_quiet(&n->backpressure.limit, g->table, n->now);
	if (m->type == PX_ACCEPTED)
		*report_of(g, m->from) =
			(struct backpressure_report){ m->from, (uint16_t)MIN(note.level, WRITE_LIMIT_LEVEL_FULL),
			                              note.quiet, note.paused, n->now + REPORT_US };
	if (note.paused)
		space_note_full_peer(n);
}

bool backpressure_is_paused(const struct node *n, const struct group *g, uint32_t replica)
{
	const struct backpressure_report *v = g->backpressure.report;

	for (const struct backpressure_report *r = v; r < v + PX_MEMBERS_MAX; r++)
		if (r->replica == replica)
			return r->paused && n->now < r->until;
	return false;
}

/* A quorum needs only the best of the followers that answer, so one slow store slows down nobody. */
static struct backpressure_note sum_of_reports(const struct node *n, const struct group *g)
{
	struct backpressure_note sum = { 0 };
	bool any = false;

	for (size_t i = 0; i < PX_MEMBERS_MAX; i++) {
		const struct backpressure_report *r = &g->backpressure.report[i];

		if (n->now >= r->until || r->paused)
			continue;
		sum.level = any ? MIN(sum.level, r->level) : r->level;
		sum.quiet |= r->has_neighbour;
		any = true;
	}
	return sum;
}

/* --- entries in flight -------------------------------------------------------------------------------------------- */

static uint64_t spacing_us(const struct node *n, struct bytes raw)
{
	struct entry e;

	if (raw.n < WRITE_LIMIT_LARGE_ROW_BYTES || !entry_get(raw, &e))
		return 0;
	return write_limit_spacing_us(&n->backpressure.limit, raw.n, e.nrows, n->backpressure.window.busy_n, n->now);
}

void backpressure_proposed(struct node *n, struct group *g, uint64_t slot, struct bytes entry)
{
	struct backpressure *b = &n->backpressure;
	struct backpressure_note followers = sum_of_reports(n, g);
	unsigned level = MAX(own_level(n, g), (unsigned)followers.level);
	uint64_t delay_us = write_limit_delay_us(level, entry.n + FAIR_WINDOW_WRITE_BYTES);
	size_t cost = backpressure_cost(n, entry.n);

	if (g->id == CATALOGUE_GROUP)
		return;
	if (followers.quiet || write_limit_has_neighbour(&b->limit, g->table, n->now)) {
		write_limit_share(&b->limit, n->now);
		delay_us = MAX(delay_us, spacing_us(n, entry));
	}
	if (b->timed.g == NULL) {
		b->timed.g = g;
		b->timed.slot = slot;
		b->timed.at = n->now;
	}
	g->backpressure.in_flight_bytes += cost;
	g->backpressure.last_slot = slot;
	fair_window_begin(&b->window, g->table, cost, delay_us, n->now);
}

static void end_flight(struct node *n, struct group *g, size_t bytes)
{
	bytes = MIN(bytes, g->backpressure.in_flight_bytes);
	g->backpressure.in_flight_bytes -= bytes;
	fair_window_end(&n->backpressure.window, g->table, bytes, n->now);
}

/* Entries that were not counted, such as inherited ones, make room a little early. */
void backpressure_chosen(struct node *n, struct group *g, uint64_t last)
{
	struct backpressure *b = &n->backpressure;
	size_t bytes = 0;

	if (b->timed.g == g && last >= b->timed.slot) {
		write_limit_chosen(&b->limit, n->now - b->timed.at);
		b->timed.g = NULL;
	}
	if (last >= g->backpressure.last_slot) {
		end_flight(n, g, SIZE_MAX);
		return;
	}
	for (uint64_t slot = g->chosen + 1; slot <= last; slot++)
		bytes += backpressure_cost(n, glog_at(&g->log, slot)->bytes);
	end_flight(n, g, bytes);
}

void backpressure_forget(struct node *n, struct group *g)
{
	if (n->backpressure.timed.g == g)
		n->backpressure.timed.g = NULL;
	end_flight(n, g, SIZE_MAX);
	g->backpressure.last_slot = 0;
}
