#include "replica/rows/rows.h"

#include <assert.h>

#include "replica/replica_impl.h"

/* An entry at slot locks a key, or frees it. */
static void update_lock_table(struct node *n, struct group *g, uint64_t slot, const struct entry_row *row)
{
	struct tx_lock lock;

	if (row->lock.n > 0 && tx_lock_get(row->lock, &lock))
		lock_table_add(&g->locks, row->key, lock.txid, n->now);
	else if (lock_table_count(&g->locks) > 0)
		lock_table_release(&g->locks, row->key, slot);
}

void rows_load_entry(struct node *n, struct group *g, uint64_t slot, const struct entry *e, struct refbuf *raw)
{
	struct bytes rest = e->rows;
	struct entry_row row;

	while (e->type == ENTRY_WRITE && entry_row_next(&rest, &row)) {
		struct overlay_version v = {
			slot,     e->timestamp, row.flags & ENTRY_ROW_DELETE, row.image,
			row.lock, raw,          entry_row_version(e, &row),
		};
		struct tx_lock lock;

		if (row.lock.n > 0 && tx_lock_get(row.lock, &lock) && !lock.exists) {
			v.deleted = true;
			v.image = BYTES_NONE;
		}
		if (n->past != NULL)
			past_rows_note(n, g, slot, row.key);
		overlay_put(g->overlay, row.key, &v);
		update_lock_table(n, g, slot, &row);
		n->events.row(n, g, slot, &row);
	}
}

static struct refbuf *hold_entry(struct node *n, struct group *g, uint64_t slot)
{
	struct buf scratch = { 0 };
	struct refbuf *entry;
	struct bytes raw;
	bool ok = wire_entry(n, g, slot, &scratch, &raw);

	assert(ok);
	entry = refbuf_hold(glog_at(&g->log, slot)->entry);
	if (entry == NULL)
		entry = refbuf_new(raw);
	buf_fini(&scratch);
	return entry;
}

void rows_load(struct node *n, struct group *g, uint64_t from, uint64_t to)
{
	for (uint64_t slot = from; slot <= to; slot++) {
		struct refbuf *raw = hold_entry(n, g, slot);
		struct entry e;
		bool ok = entry_get(refbuf_view(raw), &e);

		assert(ok);
		rows_load_entry(n, g, slot, &e, raw);
		refbuf_drop(raw);
	}
}

struct stored {
	struct node *n;
	struct group *g;
};

void rows_note_lock(struct node *n, struct group *g, struct bytes key, struct bytes row)
{
	struct overlay_version newer;
	struct image im = { 0 };

	if (image_of_row(row, &im) && im.locked && !overlay_get(g->overlay, key, g->chosen, &newer))
		lock_table_add(&g->locks, key, im.lock.txid, n->now);
}

static void stored_lock(void *arg, struct bytes key, struct bytes row)
{
	struct stored *s = arg;

	rows_note_lock(s->n, s->g, key, row);
}

bool rows_load_stored(struct node *n, struct group *g)
{
	return resident_load(&g->resident, &n->store, g->id) &&
	       n->store.ops->locks(n->store.ctx, g->id, stored_lock, &(struct stored){ n, g });
}

void rows_retract(struct node *n, struct group *g)
{
	if (g->overlay_top <= g->chosen)
		return;
	overlay_retract(g->overlay, g->chosen + 1);
	lock_table_retract(&g->locks, n->now);
	if (n->past != NULL)
		past_rows_forget(n, g, g->chosen);
	g->overlay_top = g->chosen;
	n->events.retracted(n, g);
}
