#include "store/store.h"

#include <string.h>

#include "data/tx_lock.h"
#include "item/item.h"
#include "store/retained_id.h"
#include "store/system_row.h"

uint32_t store_retained(const struct store *s, uint64_t group)
{
	struct store_meta meta;
	uint32_t count = 0;

	while (s->ops->meta(s->ctx, retained_id(group, count), &meta) == 1)
		count++;
	return count;
}

void store_batch_point(struct store_batch *b)
{
	uint8_t *p = b->memory.p;

	for (size_t i = 0; i < b->n; i++) {
		struct store_row *r = &b->rows[i];

		r->key.p = p;
		r->row.p = p + r->key.n;
		p += r->key.n + r->row.n;
	}
}

struct store_worth store_row_worth(struct bytes key, struct bytes row)
{
	struct store_worth w = { .local = key_local(key) };
	struct cur c = cur_of(row);
	struct item_head head;
	struct tx_lock lock;
	bool item;

	if (row.n == 0 || system_row_is(key))
		return w;
	w.rows = 1;
	w.bytes = row.n;
	if (!item_head_get(&c, &head))
		return w;
	item = head.lock.n == 0 ? !(head.flags & ITEM_HEAD_TOMBSTONE) : !tx_lock_get(head.lock, &lock) || lock.exists;
	w.rows = item;
	w.bytes = item ? item_size(cur_rest(&c)) : 0;
	w.locked = head.lock.n > 0;
	return w;
}

void store_row_put(struct buf *out, uint64_t slot, const struct entry *e, const struct entry_row *row)
{
	struct item_version v = entry_row_version(e, row);
	struct item_head h = { .flags = (v.time > 0 ? ITEM_HEAD_VERSIONED : 0) | (v.deleted ? ITEM_HEAD_TOMBSTONE : 0),
		               .time_us = e->timestamp,
		               .slot = slot,
		               .lock = row->lock,
		               .version_us = v.time,
		               .region = v.region };

	item_head_put(out, &h);
	buf_bytes(out, v.deleted ? ITEM_EMPTY : row->image);
}

struct store_was store_row_was(struct bytes key, struct bytes row)
{
	struct store_worth w = store_row_worth(key, row);

	return (struct store_was){ .known = true, .item = w.rows > 0, .bytes = (uint32_t)w.bytes };
}

/* NULL: all STORE_LOCALS_MAX are in use.  No table has more local indexes. */
static struct store_local *local_of(struct store_meta *m, uint32_t index)
{
	for (size_t i = 0; i < STORE_LOCALS_MAX; i++) {
		struct store_local *l = &m->local[i];

		if (l->index == 0)
			l->index = index;
		if (l->index == index)
			return l;
	}
	return NULL;
}

void store_count(struct store_meta *m, const struct store_worth *come, const struct store_worth *gone)
{
	uint64_t rows = come->rows - gone->rows, bytes = come->bytes - gone->bytes;
	struct store_local *l;

	if (come->local == 0) {
		m->rows += rows;
		m->bytes += bytes;
		return;
	}
	l = local_of(m, come->local);
	if (l != NULL) {
		l->rows += rows;
		l->bytes += bytes;
	}
}

void store_count_row(struct store_meta *m, const struct store_row *row)
{
	struct store_worth come = store_row_worth(row->key, row->row);

	store_count(m, &come,
	            &(struct store_worth){ .rows = row->was.item, .bytes = row->was.bytes, .local = come.local });
}

void store_counted(struct store_meta *m, const struct store_meta *by)
{
	m->rows = by->rows;
	m->bytes = by->bytes;
	m->estimated = by->estimated;
	memcpy(m->local, by->local, sizeof m->local);
}
