/* Makes change records from the entries that are about to be applied, and decodes them. */
#include "base/mem.h"
#include "item/item.h"
#include "replica/replica_impl.h"
#include "store/system_row.h"

#define KEY_KIND 'h'
#define HEAD_SLOT_AT 10 /* the offset of the slot in the header of an item (ddb-item(5)) */

struct system_key change_log_key(uint64_t time, uint16_t ordinal)
{
	struct system_key k = { { 0, KEY_KIND }, 12 };

	store_be64(k.p + 2, time);
	k.p[10] = (uint8_t)(ordinal >> 8);
	k.p[11] = (uint8_t)ordinal;
	return k;
}

uint64_t change_log_position(struct bytes key)
{
	return change_log_at(load_be64(key.p + 2), (unsigned)key.p[10] << 8 | key.p[11]);
}

struct system_key change_log_key_at(uint64_t position)
{
	return change_log_key(change_log_time(position), (uint8_t)position);
}

/* The bounds of a hole may be any bytes, so the position is found bit by bit. */
uint64_t change_log_before_key(struct bytes key)
{
	uint64_t position = 0;

	for (uint64_t bit = (uint64_t)1 << 63; bit != 0; bit >>= 1) {
		struct system_key k = change_log_key_at(position | bit);

		if (bytes_cmp(system_row_view(&k), key) < 0)
			position |= bit;
	}
	return position;
}

/* A key with one more byte, which is 0, is the smallest that follows it. */
struct hole change_log_range(uint64_t after, uint64_t until, struct system_key keys[2])
{
	keys[0] = change_log_key_at(after);
	keys[0].n++;
	keys[1] = change_log_key_at(until + 1);
	return (struct hole){ after > 0 ? system_row_view(&keys[0]) : BYTES_NONE,
		              until < UINT64_MAX ? system_row_view(&keys[1]) : BYTES_NONE };
}

/* The version follows the message only in some records, so msg_get_change cannot read them all. */
bool change_log_change_get(struct bytes raw, struct change_log_change *out)
{
	struct cur c = cur_of(raw);

	*out = (struct change_log_change){ .m.time = cur_u64(&c) };
	out->m.n = cur_u16(&c);
	out->m.kind = cur_u8(&c);
	out->m.expired = cur_u8(&c);
	out->m.old = cur_lenbytes(&c);
	out->m.new = cur_lenbytes(&c);
	if (cur_done(&c))
		return out->m.kind != 0;
	out->key = cur_lenbytes(&c);
	out->version_us = cur_u64(&c);
	out->region = cur_u32(&c);
	return cur_done(&c) && out->key.n > 0;
}

bool change_log_change_list(struct bytes raw, enum change_log_reader reader, struct buf *list)
{
	struct change_log_change c;

	if (!change_log_change_get(raw, &c) || (reader == CHANGE_LOG_FOR_STREAM && c.m.kind == 0) ||
	    (reader == CHANGE_LOG_FOR_PEER && c.key.n == 0))
		return false;
	if (reader == CHANGE_LOG_FOR_PEER)
		MSG_LIST_PUT(list, global_row,
		             (&(struct msg_global_row){ c.key, c.m.new, c.version_us, c.region, c.m.time }),
		             MSG_VERSION);
	else if (reader == CHANGE_LOG_FOR_STREAM && c.key.n > 0)
		MSG_LIST_PUT(list, change, &c.m, 1);
	else
		buf_lenbytes(list, raw);
	return true;
}

void change_log_rows_add(struct change_log_rows *r, const struct change_log_change *c)
{
	const struct msg_change *m = &c->m;
	struct system_key key = change_log_key(m->time, m->n);
	struct item_head head = { .time_us = m->time };
	struct change_log_record *at;

	MEM_GROW(r->v, r->n, r->cap, 64);
	at = &r->v[r->n++];
	*at = (struct change_log_record){ .at = r->memory.n, .key_n = key.n };
	if (r->memory.n == 0)
		buf_room(&r->memory, r->bytes); /* avoid repeated reallocation */
	buf_bytes(&r->memory, system_row_view(&key));
	item_head_put(&r->memory, &head);
	msg_put_change(&r->memory, m, 1);
	if (c->key.n > 0) {
		buf_lenbytes(&r->memory, c->key);
		buf_u64(&r->memory, c->version_us);
		buf_u32(&r->memory, c->region);
	}
	at->row_n = r->memory.n - at->at - key.n;
	if (m->kind != 0 || m->time != r->newest)
		r->newest_n = m->kind != 0 ? (uint8_t)m->n : 0;
	r->newest = m->time;
}

uint64_t change_log_rows_link(const struct node *n, struct change_log_rows *r, uint64_t previous)
{
	for (const struct change_log_record *at = r->v; at < r->v + r->n; at++) {
		uint8_t *key = r->memory.p + at->at;

		if (change_log_keeps_gaps(n))
			store_u64(key + at->key_n + HEAD_SLOT_AT, previous);
		previous = change_log_position((struct bytes){ key, at->key_n });
	}
	return previous;
}

void change_log_rows_clear(struct change_log_rows *r)
{
	buf_clear(&r->memory);
	r->n = 0;
}

/* Did a client or the time to live of this region write the row?  Other rows bring their version, or keep it. */
static bool is_for_peers(const struct entry_row *row)
{
	return (row->flags & ENTRY_ROW_VERSIONED) && (row->version_us == 0 || (row->flags & ENTRY_ROW_EXPIRED));
}

bool change_log_record_next(struct change_log_entry *at, const struct entry_row *row)
{
	return entry_row_is_item(row) && ++at->ordinal > 0 && row->lock.n == 0;
}

void change_log_record_write(struct change_log_rows *out, const struct change_log_entry *at,
                             const struct entry_row *row, struct bytes old)
{
	struct change_log_change c = { .m = { .time = at->e->timestamp,
		                              .n = at->ordinal,
		                              .expired = (row->flags & ENTRY_ROW_EXPIRED) != 0,
		                              .old = old,
		                              .new = row->image } };
	struct msg_change *m = &c.m;

	if (bytes_eq(m->old, m->new)) /* equal items have equal bytes */
		m->old = BYTES_NONE;
	else
		m->kind = m->old.n == 0 ? MSG_CHANGE_INSERT : m->new.n == 0 ? MSG_CHANGE_REMOVE : MSG_CHANGE_MODIFY;
	if (is_for_peers(row)) {
		c.key = row->key;
		c.version_us = entry_row_version(at->e, row).time;
		c.region = row->region;
	}
	if (m->kind != 0 || c.key.n > 0)
		change_log_rows_add(out, &c);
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
	struct store_was was = { .known = image_before(n, g, row->key, at->slot, &im) };

	was.item = was.known && im.found;
	if (was.item)
		was.bytes = (uint32_t)item_size(im.item);
	change_log_record_write(&h->rows, at, row, was.item ? im.item : BYTES_NONE);
	h->row = im.row;
	return was;
}

/* False: no other replica has given us the record, so it must be made from the old image. */
static bool record_borrowed(struct group *g, const struct change_log_entry *at)
{
	struct system_key key = change_log_key(at->e->timestamp, at->ordinal);
	struct change_log_change c;
	struct image im = { 0 };
	struct bytes row;

	if (!repair_changes_borrowed(g, system_row_view(&key), &row))
		return false;
	if (image_of_row(row, &im) && change_log_change_get(im.item, &c))
		change_log_rows_add(&g->change_log.rows, &c);
	return true;
}

struct change_log_entry change_log_record_entry(const struct group *g, uint64_t slot, const struct entry *e)
{
	const struct change_log *c = &g->change_log;

	return (struct change_log_entry){
		.slot = slot,
		.e = e,
		.had = e->timestamp <= c->reached,
		.before = { c->rows.n, c->rows.memory.n, c->rows.newest, c->on, c->latest, c->switched,
		            c->rows.newest_n },
	};
}

void change_log_record_undo(struct group *g, const struct change_log_entry *h)
{
	struct change_log *c = &g->change_log;

	c->rows.n = h->before.rows;
	c->rows.memory.n = h->before.bytes;
	c->rows.newest = h->before.newest;
	c->rows.newest_n = h->before.newest_n;
	c->on = h->before.on;
	c->latest = h->before.latest;
	c->switched = h->before.switched;
}

size_t change_log_record_prefetch(struct node *n, struct group *g, uint64_t slot, const struct entry *e)
{
	struct bytes rest = e->rows;
	struct entry_row row;
	size_t count = 0;

	while (e->type == ENTRY_WRITE && g->change_log.on != 0 && entry_row_next(&rest, &row))
		if (entry_row_is_item(&row) && row.lock.n == 0) {
			image_prefetch(n, g, row.key, slot - 1);
			count++;
		}
	return count;
}

struct store_was change_log_record_row(struct node *n, struct group *g, struct change_log_entry *h,
                                       const struct entry_row *row)
{
	uint64_t of;

	if (h->had)
		return (struct store_was){ 0 };
	if (system_row_kind(row->key, &of) == SYSTEM_ROW_INDEXES)
		h->switches |= change_log_define(g, row->image, h->e->timestamp);
	else if (g->change_log.on != 0 && change_log_record_next(h, row) &&
	         (g->repair == NULL || !record_borrowed(g, h)))
		return record_change(n, g, h, row);
	return (struct store_was){ 0 };
}
