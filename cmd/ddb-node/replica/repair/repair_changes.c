/*
 * Repairs the holes in a change log as far as the replica can by itself, and gets the change records whose old images
 * lie in a hole of the rows.  change_log_copy.c asks the other replicas for what is missing in a hole.
 */
#include "base/log.h"
#include "base/mem.h"
#include "item/item.h"
#include "replica/repair/repair_impl.h"
#include "store/change_log_id.h"

/* --- holes in segments -------------------------------------------------------------------------------------------- */

static const struct holes *holes_of_segment(const struct node *n, const struct group *g,
                                            const struct change_log_segment *c)
{
	return n->store.ops->holes(n->store.ctx, change_log_id(g->id, c->number));
}

bool repair_changes_holed(const struct node *n, const struct group *g)
{
	for (size_t i = 0; i < g->change_log.n; i++)
		if (g->change_log.v[i].holes != HOLES_LOST && holes_of_segment(n, g, &g->change_log.v[i]) != NULL)
			return true;
	return false;
}

void repair_changes_received(struct node *n, struct group *g, struct change_log_segment *c, size_t bytes)
{
	if (c->holes == HOLES_LOST) { /* a new source has some of the records after all */
		c->holes = HOLES_SOUGHT;
		repair_begin(n, g);
	}
	if (g->repair != NULL)
		g->repair->bytes += bytes;
	metrics_add(&n->metrics.repair_bytes, bytes);
}

static void close_holes(struct node *n, const struct group *g, const struct change_log_segment *c, struct hole range)
{
	struct store_batch none = { .group = change_log_id(g->id, c->number) };

	if (holes_of_segment(n, g, c) != NULL)
		n->store.ops->mend(n->store.ctx, mem_copy(&none, sizeof none), range);
}

static void note_intact(struct repair_survey *s, uint64_t after, uint64_t until)
{
	struct system_key keys[2];

	if (after < until)
		holes_add(&s->intact, change_log_range(after, until, keys));
}

/* A record names the position of the one before it, unless an earlier version has written it. */
static void survey_record(struct repair_survey *s, struct bytes key, struct bytes row)
{
	struct cur in = cur_of(row);
	struct item_head head;
	uint64_t previous = item_head_get(&in, &head) && head.slot != 0 ? head.slot : change_log_position(key);

	if (previous > s->upto) {
		note_intact(s, s->after, s->upto);
		s->after = previous;
	}
	s->upto = change_log_position(key);
	s->bytes -= key.n + row.n;
}

/* Reads a slice.  True: the survey has seen all records. */
static bool survey_slice(struct node *n, struct group *g, struct repair_survey *s, uint64_t store)
{
	struct system_key from = change_log_key_at(s->upto + 1);
	struct store_cursor *rows;
	struct store_meta meta;
	struct bytes key, row;
	bool more = true;

	if (!attempt_begin(n, &s->reading, ATTEMPT_BACKGROUND))
		return false;
	attempt_reads(n, g);
	rows = n->store.ops->remains(n->store.ctx, store, (struct hole){ .from = system_row_view(&from) }, &meta);
	for (size_t bytes = 0; meta.applied >= s->batch && bytes < STORE_BATCH_BYTES; bytes += key.n + row.n) {
		more = n->store.ops->next(rows, &key, &row) && change_log_position(key) <= s->last;
		if (!more)
			break;
		survey_record(s, key, row);
	}
	n->store.ops->close(rows);
	return attempt_end_slice(n, &s->reading, g) && !more;
}

/*
 * A hole can be far wider than the loss.  A damaged block at the edge of a run makes a hole that reaches over the
 * segment's records in all other runs, and one between two partitions makes holes of whole segments that had no record
 * in it.  So close the holes wherever the links or the sizes of the remaining records prove that none is missing.
 */
static void narrow_holes(struct node *n, struct group *g, struct repair_survey *s, struct change_log_segment *c)
{
	if (s->batch == 0)
		*s = (struct repair_survey){ .batch = c->batch, .last = c->last, .bytes = c->bytes, .upto = c->start };
	if (!survey_slice(n, g, s, change_log_id(g->id, c->number)))
		return;
	note_intact(s, s->after, s->upto);
	note_intact(s, s->bytes == 0 ? 0 : s->last, UINT64_MAX);
	for (size_t i = 0; i < s->intact->n; i++)
		close_holes(n, g, c, s->intact->v[i]);
	c->holes = HOLES_SOUGHT;
	change_log_commit(n, g, c);
	repair_changes_forget(&g->repair->changes);
}

/* The holes stay open if the log does not have the records either.  They are gaps then, and no longer a repair. */
static void replay_or_give_up(struct node *n, struct group *g, struct repair_replay *r, struct change_log_segment *c)
{
	struct row_patch records = { .rows = NULL };
	bool ok;

	if (snap_store_is_behind(n))
		return;
	if (r->items.rows == NULL) {
		*r = (struct repair_replay){ .newest = c->newest, .previous = c->start };
		row_patch_open(&r->items, (struct hole){ 0 });
	}
	ok = repair_replay_step(n, g, r, c, &records);
	n->store.ops->mend(n->store.ctx,
	                   row_patch_batch(&records, change_log_id(g->id, c->number), holes_of_segment(n, g, c)),
	                   row_patch_range(&records));
	row_patch_close(&records);
	if (ok && r->time < r->newest)
		return;
	row_patch_close(&r->items);
	c->holes = HOLES_LOST;
	change_log_commit(n, g, c);
	if (holes_of_segment(n, g, c) == NULL)
		return;
	log_warn("group %llu: some records of its stream are damaged, and no other replica has them; readers will be "
	         "told of the gap",
	         (unsigned long long)g->id);
	if (!change_log_keeps_gaps(n))
		change_log_cut(n, g, (size_t)(c - g->change_log.v) + 1);
}

void repair_changes_forget(struct repair_changes *r)
{
	attempt_fini(&r->survey.reading);
	holes_drop(r->survey.intact);
	r->survey = (struct repair_survey){ 0 };
	row_patch_close(&r->replay.items);
}

static void repair_segments(struct node *n, struct group *g, struct repair_changes *r)
{
	struct change_log_segment *c = NULL;

	for (size_t i = change_log_is_ready(n, g) ? g->change_log.n : 0; i > 0 && c == NULL; i--) {
		struct change_log_segment *at = &g->change_log.v[i - 1];

		if ((at->holes == HOLES_UNEXAMINED || at->holes == HOLES_NOT_FOUND) &&
		    holes_of_segment(n, g, at) != NULL)
			c = at;
	}
	if (c == NULL || c->number != r->segment)
		repair_changes_forget(r);
	if (c == NULL)
		return;
	r->segment = c->number;
	if (c->holes == HOLES_UNEXAMINED)
		narrow_holes(n, g, &r->survey, c);
	else
		replay_or_give_up(n, g, &r->replay, c);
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

uint64_t repair_changes_stalled_time(struct node *n, struct group *g)
{
	struct entry e = { .timestamp = 0 };
	struct buf scratch = { 0 };
	struct bytes raw;

	if (g->repair != NULL && g->repair->changes.stalled == g->submitted.slot + 1 &&
	    wire_entry(n, g, g->submitted.slot + 1, &scratch, &raw))
		entry_get(raw, &e);
	buf_fini(&scratch);
	return e.timestamp;
}

/* The group must go on, so its change log gets a gap for the entry. */
static void skip_stalled(struct node *n, struct group *g)
{
	uint64_t time = repair_changes_stalled_time(n, g);

	if (g->change_log.n > 0 && time != 0)
		change_log_skip(n, g, time);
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
	repair_segments(n, g, &g->repair->changes);
	return borrow_records(n, g, &g->repair->changes) || repair_changes_holed(n, g);
}

void repair_changes_take(struct node *n, struct group *g, const struct msg_repair_told *m)
{
	struct repair_changes *r = &g->repair->changes;

	if (m->id == r->borrowing.id && canvass_take(n, &r->borrowing, m, &r->borrowed))
		attempt_fini(&g->old_images);
}
