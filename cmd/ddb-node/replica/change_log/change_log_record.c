/* Makes change records from the entries that are about to be applied. */
#include "base/mem.h"
#include "item/item.h"
#include "replica/replica_impl.h"
#include "store/system_row.h"

#define KEY_KIND 'h'

struct system_key change_log_key(uint64_t time, uint16_t ordinal)
{
	struct system_key k = { { 0, KEY_KIND }, 12 };

	store_be64(k.p + 2, time);
	k.p[10] = (uint8_t)(ordinal >> 8);
	k.p[11] = (uint8_t)ordinal;
	return k;
}

void change_log_position(struct bytes key, uint64_t *time, uint16_t *ordinal)
{
	*time = load_be64(key.p + 2);
	*ordinal = (uint16_t)(key.p[10] << 8 | key.p[11]);
}

void change_log_rows_add(struct change_log_rows *r, const struct msg_change *m)
{
	struct system_key key = change_log_key(m->time, m->n);
	struct item_head head = { .time_us = m->time };
	struct change_log_record *at;

	if (r->n == r->cap) {
		r->cap = r->cap > 0 ? 2 * r->cap : 64;
		r->v = mem_resize(r->v, r->cap * sizeof *r->v);
	}
	at = &r->v[r->n++];
	*at = (struct change_log_record){ .at = r->memory.n, .key_n = key.n };
	if (r->memory.n == 0)
		buf_room(&r->memory, r->bytes); /* avoid repeated reallocation */
	buf_bytes(&r->memory, system_row_view(&key));
	item_head_put(&r->memory, &head);
	msg_put_change(&r->memory, m, 1);
	at->row_n = r->memory.n - at->at - key.n;
	r->newest = m->time;
}

void change_log_rows_clear(struct change_log_rows *r)
{
	buf_clear(&r->memory);
	r->n = 0;
}

/*
 * The old image is the newest one below the entry's slot, from the overlay or the store.  The row has no lock, so its
 * image is what clients see.
 */
static struct store_was record_change(struct node *n, struct group *g, const struct change_log_entry *at,
                                      const struct entry_row *row)
{
	struct change_log *h = &g->change_log;
	struct image im = { .row = h->row };
	struct msg_change m = { .time = at->e->timestamp,
		                .n = at->ordinal,
		                .expired = (row->flags & ENTRY_ROW_EXPIRED) != 0 };
	struct store_was was = { .known = image_before(n, g, row->key, at->slot, &im) };

	if (was.known && im.found) {
		m.old = im.item;
		was.item = true;
		was.bytes = (uint32_t)item_size(im.item);
	}
	if (!(row->flags & ENTRY_ROW_DELETE))
		m.new = row->image;
	m.kind = m.old.n == 0 ? MSG_CHANGE_INSERT : m.new.n == 0 ? MSG_CHANGE_REMOVE : MSG_CHANGE_MODIFY;
	if (!bytes_eq(m.old, m.new)) /* equal items have equal bytes */
		change_log_rows_add(&h->rows, &m);
	h->row = im.row;
	return was;
}

struct change_log_entry change_log_record_entry(struct node *n, struct group *g, uint64_t slot, const struct entry *e)
{
	change_log_load(n, g);
	return (struct change_log_entry){ .slot = slot, .e = e, .had = e->timestamp <= g->change_log.reached };
}

struct store_was change_log_record_row(struct node *n, struct group *g, struct change_log_entry *h,
                                       const struct entry_row *row)
{
	uint64_t of;

	if (h->had)
		return (struct store_was){ 0 };
	if (system_row_kind(row->key, &of) == SYSTEM_ROW_INDEXES)
		h->switches |= change_log_define(g, row->image, h->e->timestamp);
	else if (g->change_log.on != 0 && !key_is_system(row->key) && key_local(row->key) == 0 && ++h->ordinal > 0 &&
	         row->lock.n == 0)
		return record_change(n, g, h, row);
	return (struct store_was){ 0 };
}
