/* Fills the holes in a change log, and gets the change records whose old images lie in a hole of the rows. */
#include "base/mem.h"
#include "replica/repair/repair_impl.h"
#include "store/change_log_id.h"

/* --- holes in segments -------------------------------------------------------------------------------------------- */

static const struct holes *holes_of_segment(const struct node *n, const struct group *g, uint32_t segment)
{
	return n->store.ops->holes(n->store.ctx, change_log_id(g->id, segment));
}

struct change_log_segment *repair_changes_holed(const struct node *n, const struct group *g)
{
	for (size_t i = g->change_log.n; i > 0; i--)
		if (holes_of_segment(n, g, g->change_log.v[i - 1].number) != NULL)
			return &g->change_log.v[i - 1];
	return NULL;
}

/* Closes the segment's holes up to the end of the patch, or all of the first. */
static void mend_segment(struct node *n, const struct group *g, uint32_t segment, struct row_patch *p, bool all)
{
	const struct holes *holes = holes_of_segment(n, g, segment);

	if (holes != NULL)
		n->store.ops->mend(n->store.ctx, row_patch_batch(p, change_log_id(g->id, segment), holes),
		                   (struct hole){ .until = all ? holes->v[0].until : buf_view(&p->until) });
	row_patch_close(p);
}

/* A hole may reach beyond the times of its segment.  No record is missing there. */
static bool compare_segment(struct node *n, struct group *g, struct repair_changes *r,
                            const struct change_log_segment *c)
{
	struct system_key first = change_log_key(c->begin + 1, 0), end = change_log_key(c->newest + 1, 0);
	struct hole range = { system_row_view(&first), system_row_view(&end) };
	struct row_patch none = { .rows = NULL };

	if (!holes_intersect(&range, holes_of_segment(n, g, c->number)->v[0])) {
		row_patch_open(&none, range);
		mend_segment(n, g, c->number, &none, true);
		return false;
	}
	if (!canvass_compare(n, g, &r->canvass, change_log_id(g->id, c->number), range))
		return false;
	r->to_the_end = bytes_eq(buf_view(&r->canvass.until), range.until);
	return true;
}

/* Reads a slice.  True: the tally is complete. */
static bool tally_slice(struct node *n, struct group *g, struct repair_tally *t, uint64_t store)
{
	struct system_key end = change_log_key(t->newest + 1, 0);
	struct store_cursor *rows;
	struct store_meta meta;
	struct bytes key, row;
	bool more = true;

	if (!attempt_begin(n, &t->reading, ATTEMPT_BACKGROUND))
		return false;
	attempt_reads(n, g);
	rows = n->store.ops->remains(n->store.ctx, store, (struct hole){ .from = buf_view(&t->at) }, &meta);
	for (size_t bytes = 0; meta.applied >= t->batch && bytes < STORE_BATCH_BYTES; bytes += key.n + row.n) {
		more = n->store.ops->next(rows, &key, &row) && bytes_cmp(key, system_row_view(&end)) < 0;
		if (!more)
			break;
		t->bytes -= key.n + row.n;
		buf_set(&t->at, key);
		buf_u8(&t->at, 0);
	}
	n->store.ops->close(rows);
	return attempt_end_slice(n, &t->reading, g) && !more;
}

static void close_segment(struct node *n, const struct group *g, const struct change_log_segment *c)
{
	struct store_batch none = { .group = change_log_id(g->id, c->number) };

	n->store.ops->mend(n->store.ctx, mem_copy(&none, sizeof none), (struct hole){ 0 });
}

/* A block between two partitions makes holes of the segments between them, which seldom had a record in it. */
static void replay_unless_whole(struct node *n, struct group *g, struct repair_changes *r,
                                const struct change_log_segment *c)
{
	struct repair_tally *t = &r->tally;

	if (t->batch == 0) {
		t->batch = c->batch;
		t->newest = c->newest;
		t->bytes = c->bytes;
		buf_clear(&t->at);
	}
	if (!tally_slice(n, g, t, change_log_id(g->id, c->number)))
		return;
	t->batch = 0;
	r->replay = (struct repair_replay){ .newest = t->newest };
	if (t->bytes == 0)
		close_segment(n, g, c);
	else
		row_patch_open(&r->replay.items, (struct hole){ 0 });
}

static void replay_or_give_up(struct node *n, struct group *g, struct repair_replay *r, struct change_log_segment *c)
{
	struct row_patch records = { .rows = NULL };
	bool ok;

	if (snap_store_is_behind(n))
		return;
	ok = repair_replay_step(n, g, r, c, &records);
	mend_segment(n, g, c->number, &records, false);
	if (ok && r->time < r->newest)
		return;
	row_patch_close(&r->items);
	if (ok)
		close_segment(n, g, c);
	else if (holes_of_segment(n, g, c->number) != NULL)
		change_log_give_up(n, g, c, g->submitted.clock);
}

static bool no_member_gives(struct node *n, struct group *g, struct repair_changes *r,
                            const struct change_log_segment *c)
{
	return (r->canvass.id != 0 || compare_segment(n, g, r, c)) && canvass_fails(n, g, &r->canvass) &&
	       (!r->canvass.unsure || r->canvass.earlier != 0);
}

void repair_changes_forget(struct node *n, struct repair_changes *r)
{
	canvass_close(n, &r->canvass);
	r->tally.batch = 0;
	row_patch_close(&r->replay.items);
}

static bool fill_segments(struct node *n, struct group *g, struct repair_changes *r)
{
	struct change_log_segment *c = change_log_is_ready(n, g) ? repair_changes_holed(n, g) : NULL;

	if (c == NULL || c->number != r->segment)
		repair_changes_forget(n, r);
	if (c == NULL)
		return false;
	r->segment = c->number;
	if (r->replay.items.rows != NULL)
		replay_or_give_up(n, g, &r->replay, c);
	else if (r->tally.batch != 0 || no_member_gives(n, g, r, c))
		replay_unless_whole(n, g, r, c);
	return true;
}

/* --- records that we cannot make ---------------------------------------------------------------------------------- */

void repair_changes_stalled(struct node *n, struct group *g)
{
	struct repair_changes *r = &repair_of(n, g)->changes;

	if (r->stalled == g->submitted.slot + 1)
		return;
	r->stalled = g->submitted.slot + 1;
	canvass_close(n, &r->borrowing);
	turn_changed(n, g);
}

bool repair_changes_borrowed(const struct group *g, struct bytes key, struct bytes *row)
{
	return g->repair != NULL && row_patch_get(&g->repair->changes.borrowed, key, row);
}

/* The group must go on, so its change log begins anew after the entry.  Readers are told what is missing. */
static void skip_stalled(struct node *n, struct group *g)
{
	struct buf scratch = { 0 };
	struct bytes raw;
	struct entry e;

	if (g->change_log.n > 0 && wire_entry(n, g, g->submitted.slot + 1, &scratch, &raw) && entry_get(raw, &e))
		change_log_give_up(n, g, &g->change_log.v[g->change_log.n - 1], e.timestamp);
	buf_fini(&scratch);
	attempt_fini(&g->old_images);
}

/*
 * The records of one entry may need several pages.  If those that we have begin at `next`, they were not enough for the
 * stalled entry, and the following page is added to them.
 */
static struct hole range_to_borrow(struct row_patch *borrowed, struct bytes next)
{
	if (!bytes_eq(buf_view(&borrowed->from), next))
		row_patch_close(borrowed);
	return (struct hole){ .from = borrowed->rows != NULL ? buf_view(&borrowed->until) : next };
}

static bool borrow_records(struct node *n, struct group *g, struct repair_changes *r)
{
	const struct repair_rows *rows = &g->repair->rows;
	struct system_key next = change_log_key(g->submitted.clock + 1, 0);

	if (r->stalled != g->submitted.slot + 1)
		return false;
	if (!attempt_waits(&g->old_images) || !g->old_images.store.damaged)
		return true;
	if (r->borrowing.id == 0 && n->now >= r->borrowing.due)
		canvass_open(n, &r->borrowing, range_to_borrow(&r->borrowed, system_row_view(&next)));
	if (r->borrowing.id == 0 || !canvass_fails(n, g, &r->borrowing))
		return true;
	r->borrowing.due = n->now + n->opt.retry_us / REPAIR_PAUSE_DIVISOR;
	if (rows->lost || (!r->borrowing.unsure && rows->patch.rows != NULL && rows->slot >= r->stalled))
		skip_stalled(n, g);
	return true;
}

/* --- both --------------------------------------------------------------------------------------------------------- */

bool repair_changes_run(struct node *n, struct group *g)
{
	bool holed = fill_segments(n, g, &g->repair->changes);

	return borrow_records(n, g, &g->repair->changes) || holed;
}

void repair_changes_take(struct node *n, struct group *g, const struct msg_repair_told *m)
{
	struct repair_changes *r = &g->repair->changes;
	struct row_patch p = { .rows = NULL };

	if (m->id == r->canvass.id && canvass_take(n, &r->canvass, m, &p))
		mend_segment(n, g, r->segment, &p,
		             r->to_the_end && bytes_eq(buf_view(&p.until), buf_view(&r->canvass.until)));
	if (m->id == r->borrowing.id && canvass_take(n, &r->borrowing, m, &r->borrowed))
		attempt_fini(&g->old_images);
}
