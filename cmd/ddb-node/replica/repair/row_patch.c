#include "replica/repair/row_patch.h"

#include <string.h>

#include "base/hash.h"
#include "base/mem.h"
#include "proto/msg.h"

struct bytes row_patch_hash(struct bytes row, uint8_t out[ROW_PATCH_HASH_BYTES])
{
	uint8_t all[HASH_SHA256_BYTES];

	hash_sha256(row, all);
	return (struct bytes){ memcpy(out, all, ROW_PATCH_HASH_BYTES), ROW_PATCH_HASH_BYTES };
}

void row_patch_open(struct row_patch *p, struct hole range)
{
	row_patch_close(p);
	p->rows = overlay_new();
	buf_set(&p->from, range.from);
	buf_set(&p->until, range.until);
}

void row_patch_close(struct row_patch *p)
{
	overlay_free(p->rows);
	p->rows = NULL;
	buf_fini(&p->from);
	buf_fini(&p->until);
}

struct hole row_patch_range(const struct row_patch *p)
{
	return (struct hole){ buf_view(&p->from), buf_view(&p->until) };
}

static bool covers(const struct row_patch *p, struct bytes key)
{
	return p->rows != NULL && bytes_within(key, buf_view(&p->from), buf_view(&p->until));
}

/* All versions have one slot, so the overlay keeps only the last. */
void row_patch_put(struct row_patch *p, struct bytes key, struct bytes row)
{
	struct refbuf *copy = refbuf_new(row);

	overlay_put(p->rows, key, &(struct overlay_version){ .slot = 1, .image = refbuf_view(copy), .within = copy });
	refbuf_drop(copy);
}

bool row_patch_add_list(struct row_patch *p, struct bytes rows)
{
	struct bytes part;
	struct msg_row r;

	while (msg_list_next(&rows, &part)) {
		if (!msg_get_row(part, &r, MSG_VERSION) || r.key.n == 0)
			return false;
		if (covers(p, r.key))
			row_patch_put(p, r.key, r.value);
	}
	return rows.n == 0;
}

void row_patch_add_entry(struct row_patch *p, uint64_t slot, const struct entry *e)
{
	struct bytes rest = e->rows;
	struct buf stored = { 0 };
	struct entry_row row;

	while (e->type == ENTRY_WRITE && entry_row_next(&rest, &row)) {
		if (!covers(p, row.key))
			continue;
		buf_clear(&stored);
		if (row.flags & (ENTRY_ROW_PUT | ENTRY_ROW_VERSIONED))
			store_row_put(&stored, slot, e, &row);
		row_patch_put(p, row.key, buf_view(&stored));
	}
	buf_fini(&stored);
}

bool row_patch_get(const struct row_patch *p, struct bytes key, struct bytes *row)
{
	struct overlay_version v;

	if (!covers(p, key))
		return false;
	*row = overlay_get(p->rows, key, OVERLAY_NEWEST, &v) ? v.image : BYTES_NONE;
	return true;
}

struct store_batch *row_patch_batch(const struct row_patch *p, uint64_t store, const struct holes *holes)
{
	struct store_batch *b = mem_new(sizeof *b);
	struct overlay_version v;
	struct overlay_cursor c;
	struct bytes key;
	size_t cap = 0;

	b->group = store;
	b->memory.max = SIZE_MAX; /* the log bounds it */
	overlay_seek(p->rows, BYTES_NONE, false, OVERLAY_NEWEST, &c);
	while (overlay_next(&c, &key, &v)) {
		if (!holes_have(holes, key))
			continue;
		buf_bytes(&b->memory, key);
		buf_bytes(&b->memory, v.image);
		MEM_GROW(b->rows, b->n, cap, 64);
		b->rows[b->n++] = (struct store_row){ .key = key, .row = v.image };
	}
	store_batch_point(b);
	return b;
}
