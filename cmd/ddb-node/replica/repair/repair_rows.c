/* Fills the holes in a group's rows: with those of another replica, which the log brings forward to our own slot. */
#include <sys/param.h>

#include "base/log.h"
#include "replica/repair/repair_impl.h"
#include "replica/rows/rows.h"

/* in units of retry_us */
#define LOST_RETRIES 25    /* between passes over rows that nobody has: a new source may have appeared */
#define STUCK_RETRIES 10   /* without progress; a source that was only slow has had more turns by then */
#define PATIENCE_RETRIES 5 /* for a snapshot to begin, and for the entries that a source has applied before us */

/* --- a snapshot in place of a patch ------------------------------------------------------------------------------- */

bool repair_awaits_snapshot(const struct node *n, const struct group *g)
{
	uint64_t until = g != NULL && g->repair != NULL ? g->repair->rows.snapshot_until : 0;

	return until > 0 && (n->now < until || g->install.transfer != 0);
}

/* One replica at a time, because the disk holds its rows twice for a while. */
static void want_snapshot(struct node *n, struct group *g, struct repair_rows *r, uint32_t from)
{
	if (replica_disk_full(n) || repair_awaits_snapshot(n, replica_find(n, n->repairs.by_snapshot)))
		return;
	if (group_is_leader(g) && !leadership_yield(n, g, MSG_UNFIT_DAMAGED))
		return;
	n->repairs.by_snapshot = g->id;
	r->snapshot_from = from;
	r->snapshot_until = n->now + PATIENCE_RETRIES * n->opt.retry_us;
}

static void ask_for_snapshot(struct node *n, struct group *g, const struct repair_rows *r)
{
	if (g->install.transfer != 0 || n->now < g->asked + n->opt.retry_us)
		return;
	g->asked = n->now;
	snap_ask(n, g, r->snapshot_from);
}

/* --- from a patch to the store ------------------------------------------------------------------------------------ */

/* False: the log lacks an entry. */
static bool bring_forward(struct node *n, struct group *g, struct repair_rows *r)
{
	uint64_t last = MIN(g->meta.applied, r->slot + REPAIR_STEP_SLOTS);
	struct buf scratch = { 0 }, rows = { 0 };
	struct bytes raw = BYTES_NONE;
	struct entry e;
	bool ok = true;

	for (size_t bytes = 0; ok && r->slot < last && bytes < REPAIR_STEP_BYTES; bytes += raw.n) {
		ok = wire_entry(n, g, ++r->slot, &scratch, &raw) && entry_get(raw, &e);
		if (ok && e.type == ENTRY_SPLIT)
			e = split_as_write(g, r->slot, &e, &rows);
		if (ok)
			row_patch_add_entry(&r->patch, r->slot, &e);
	}
	buf_fini(&scratch);
	buf_fini(&rows);
	return ok;
}

/*
 * A crash before the next checkpoint brings the hole back, so the log must stay until then.  If this pass has skipped
 * earlier ranges, it must not report them as lost, because the sources may have repaired them in the meantime.
 */
static void mend_rows(struct node *n, struct group *g, struct repair_rows *r)
{
	struct store_batch *b = row_patch_batch(&r->patch, g->id, n->store.ops->holes(n->store.ctx, g->id));

	for (size_t i = 0; i < b->n; i++)
		rows_note_lock(n, g, b->rows[i].key, b->rows[i].row);
	group_copied(g, r->canvass.to.replica, b->memory.n);
	n->store.ops->mend(n->store.ctx, b, row_patch_range(&r->patch));
	row_patch_close(&r->patch);
	g->checkpointed = MIN(g->checkpointed, g->log.base - 1);
	r->unsure |= r->at.n > 0;
	r->lost = false;
	r->failed_at = 0;
}

/*
 * A future member gets no entries before it joins, so it cannot use a patch of a later slot.  It takes a new snapshot.
 * A former member must not do that, because its log may be needed; that of a future member is empty.
 */
static bool gets_no_entries(const struct node *n, const struct group *g)
{
	return !px_is_member(&g->config, n->self) && g->log.n == 0;
}

static void advance_patch(struct node *n, struct group *g, struct repair_rows *r)
{
	if (r->slot < g->meta.applied)
		r->failed_at = 0;
	if (!bring_forward(n, g, r)) {
		wire_trim_unreadable(n, g, r->slot);
		row_patch_close(&r->patch);
	} else if (r->slot == g->meta.applied && !g->applying) {
		mend_rows(n, g, r);
	} else if (r->slot > g->chosen && n->now > r->patch_at + PATIENCE_RETRIES * n->opt.retry_us) {
		if (gets_no_entries(n, g))
			want_snapshot(n, g, r, r->patch_from);
		r->canvass.source++; /* without a leader we may never learn of these entries */
		row_patch_close(&r->patch);
	} else {
		g->hurried = MAX(g->hurried, MIN(r->slot, g->chosen));
	}
}

/* Without a leader, only the source can tell us that the entries up to its slot are chosen. */
void repair_rows_take(struct node *n, struct group *g, const struct msg_repair_told *m)
{
	struct repair_rows *r = &g->repair->rows;

	if (!canvass_take(n, &r->canvass, m, &r->patch))
		return;
	r->slot = m->slot;
	r->patch_from = m->from;
	r->patch_at = n->now;
	log_fetch_learn(n, g, m->slot, m->origin);
}

/* --- a pass over the holes ---------------------------------------------------------------------------------------- */

static void begin_pass(struct repair_rows *r)
{
	r->unsure = r->fetching = false;
	r->behind = 0;
	buf_clear(&r->at);
}

void repair_rows_forget(struct node *n, struct group *g)
{
	struct repair_rows *r = &g->repair->rows;

	canvass_close(n, &r->canvass);
	row_patch_close(&r->patch);
	log_fetch_stop(g);
	begin_pass(r);
	r->lost = false;
	r->failed_at = 0;
}

/* A rescue, which leaves one member, has no autoadmin to wait for. */
static void judge_pass(struct node *n, struct group *g, struct repair_rows *r)
{
	r->unsure |= g->config.n > 1 && sources_may_grow(n, g);
	if (!r->unsure && !r->lost)
		log_err("group %llu of table %llu: some rows are damaged on %s, and the log cannot rebuild them; see "
		        "DAMAGE in ddb-node(8)",
		        (unsigned long long)g->id, (unsigned long long)g->table,
		        g->config.n > 1 ? "every replica that is up to date" : "this replica");
	r->lost |= !r->unsure;
	if (r->lost)
		r->canvass.due = n->now + LOST_RETRIES * n->opt.retry_us;
	begin_pass(r);
}

/*
 * The newest of the older copies needs the fewest entries.  If no source has such a copy, `behind` is 0, and the logs
 * of all replicas together may still reach back to the first slot.
 */
static void fetch_entries(struct node *n, struct group *g, struct repair_rows *r)
{
	enum log_fetch_result result = log_fetch_run(n, g, r->behind);

	if (g->log_fetch.step == LOG_FETCH_COPY)
		r->failed_at = 0;
	r->unsure |= result == LOG_FETCH_UNSURE;
	r->lost &= result != LOG_FETCH_DONE;
	if (result == LOG_FETCH_DONE)
		begin_pass(r);
	else if (result != LOG_FETCH_BUSY)
		judge_pass(n, g, r);
}

/*
 * Fetching the log back to its first slot is the most costly repair.  While a source may still respond, we try that
 * only once the repair is stuck.
 */
static void end_pass(struct node *n, struct group *g, struct repair_rows *r)
{
	r->fetching = r->behind > 0 || !r->unsure || repair_is_stuck(n, g);
	if (r->fetching)
		fetch_entries(n, g, r);
	else
		judge_pass(n, g, r);
}

/* No source has given the beginning of the range. */
static void do_without_sources(struct node *n, struct group *g, struct repair_rows *r, struct hole range)
{
	if (r->canvass.slot == 0) { /* the log has every key that was ever written */
		row_patch_open(&r->patch, (struct hole){ 0 });
		r->slot = 0;
		return;
	}
	if (r->canvass.earlier != 0)
		want_snapshot(n, g, r, r->canvass.earlier);
	if (r->failed_at == 0)
		r->failed_at = n->now;
	r->unsure |= r->canvass.unsure;
	r->behind = MAX(r->behind, r->canvass.behind);
	holes_intersect(&range, (struct hole){ .until = buf_view(&r->canvass.lacked) });
	buf_set(&r->at, range.until);
	if (r->at.n == 0)
		end_pass(n, g, r);
}

static void canvass_rows(struct node *n, struct group *g, struct repair_rows *r, const struct holes *holes)
{
	const struct hole *next = holes_next(holes, buf_view(&r->at));
	struct hole range = { .from = buf_view(&r->at) };

	if (next == NULL) {
		end_pass(n, g, r);
		return;
	}
	holes_intersect(&range, *next);
	r->canvass.slot = g->log.base - 1;
	if ((r->canvass.id != 0 || canvass_compare(n, g, &r->canvass, range)) && canvass_fails(n, g, &r->canvass))
		do_without_sources(n, g, r, range);
}

/*
 * The only replica first replays a complete log.  The child of a split could not, and no change is recorded while the
 * stream's definition is in a hole.
 */
bool repair_holds_entries(const struct node *n, const struct group *g)
{
	return repair_awaits_snapshot(n, g) ||
	       (g->config.n == 1 && g->log.base == 1 && !g->repair->rows.lost && !n->repairs.unexamined &&
	        (g->state.rows == ROWS_UNLOADED || n->store.ops->holes(n->store.ctx, g->id) != NULL));
}

/*
 * The child of a split can use neither the log of its parent nor the parent's older copies.  So a replica fills its
 * holes before it applies a split.  It does not wait if no source has the rows, or if the source has already applied
 * the split, because the replica must reach the source's slot to use its rows.
 */
bool repair_holds_split(const struct node *n, const struct group *g)
{
	const struct repair_rows *r = g->repair != NULL ? &g->repair->rows : NULL;

	return r != NULL && n->store.ops->holes(n->store.ctx, g->id) != NULL && !repair_is_stuck(n, g) &&
	       (r->patch.rows == NULL || r->slot < g->split.last);
}

bool repair_is_stuck(const struct node *n, const struct group *g)
{
	const struct repair_rows *r = g->repair != NULL ? &g->repair->rows : NULL;

	return r != NULL &&
	       (r->lost || (r->failed_at != 0 && n->now >= r->failed_at + STUCK_RETRIES * n->opt.retry_us));
}

bool repair_rows_run(struct node *n, struct group *g)
{
	struct repair_rows *r = &g->repair->rows;
	const struct holes *holes;

	if (r->patch.rows != NULL)
		advance_patch(n, g, r);
	holes = n->store.ops->holes(n->store.ctx, g->id);
	if (repair_awaits_snapshot(n, g))
		ask_for_snapshot(n, g, r);
	else if (r->fetching)
		fetch_entries(n, g, r);
	else if (holes != NULL && r->patch.rows == NULL)
		canvass_rows(n, g, r, holes);
	return holes != NULL;
}
