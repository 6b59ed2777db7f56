#include "proto/entry.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/hash.h"
#include "data/key.h"
#include "item/item.h"

enum { HEAD_TIMESTAMP = 2, HEAD_ORIGIN = 10, HEAD_END = 18 }; /* offsets */

#define GMAC_BYTES_MIN 512 /* a shorter entry gains little */

static bool flags_are_valid(unsigned flags)
{
	unsigned either = ENTRY_ROW_OLD | ENTRY_ROW_VERSIONED;

	return (flags & ~(either | ENTRY_ROW_LOCK)) == ENTRY_ROW_PUT ||
	       (flags & ~(either | ENTRY_ROW_EXPIRED)) == ENTRY_ROW_DELETE ||
	       flags == (ENTRY_ROW_DELETE | ENTRY_ROW_SWEPT);
}

static bool get_row(struct cur *c, struct entry_row *row)
{
	uint8_t what;

	memset(row, 0, sizeof *row);
	row->flags = cur_u8(c);
	what = row->flags & (ENTRY_ROW_PUT | ENTRY_ROW_DELETE);
	if (!flags_are_valid(row->flags))
		return false;
	row->key = cur_lenbytes(c);
	if (what == ENTRY_ROW_PUT)
		row->image = cur_lenbytes(c);
	if ((row->flags & ENTRY_ROW_OLD) != 0)
		row->old = cur_lenbytes(c);
	if ((row->flags & ENTRY_ROW_LOCK) != 0)
		row->lock = cur_lenbytes(c);
	if ((row->flags & ENTRY_ROW_VERSIONED) != 0) {
		row->version_us = cur_varint(c);
		row->region = cur_u32(c);
	}
	return !c->bad && row->key.n >= 1 && row->key.n <= ENTRY_KEY_BYTES_MAX &&
	       (what != ENTRY_ROW_PUT || row->image.n > 0) && ((row->flags & ENTRY_ROW_OLD) == 0 || row->old.n > 0) &&
	       ((row->flags & ENTRY_ROW_LOCK) == 0 || (row->lock.n > 0 && row->lock.n <= ITEM_LOCK_MAX));
}

static bool get_write(struct cur *c, struct entry *out)
{
	uint64_t n = cur_varint(c);

	if (c->bad || n < 1 || n > ENTRY_ROWS_MAX)
		return false;
	out->nrows = (uint32_t)n;
	out->rows = cur_rest(c);
	for (uint64_t i = 0; i < n; i++) {
		struct entry_row row;

		/* An entry is later than the versions that its rows keep or bring. */
		if (!get_row(c, &row) || ((row.flags & ENTRY_ROW_VERSIONED) != 0 && row.version_us >= out->timestamp))
			return false;
	}
	return true;
}

static bool get_config(struct cur *c, struct entry *out)
{
	uint64_t n = cur_varint(c);

	if (c->bad || n < 1 || n > PX_MEMBERS_MAX)
		return false;
	out->nmembers = (uint32_t)n;
	for (uint32_t i = 0; i < out->nmembers; i++) {
		out->member[i].replica = cur_u32(c);
		out->member[i].role = cur_u8(c);
		for (uint32_t j = 0; j < i; j++)
			if (out->member[j].replica == out->member[i].replica)
				return false;
	}
	return !c->bad;
}

static bool get_split(struct cur *c, struct entry *out)
{
	out->child = cur_u64(c);
	out->low = cur_lenbytes(c);
	out->high = cur_lenbytes(c);
	return !c->bad && out->child != 0 && out->low.n >= 1 && out->low.n <= ENTRY_KEY_BYTES_MAX &&
	       out->high.n <= ENTRY_KEY_BYTES_MAX && get_config(c, out);
}

bool entry_get(struct bytes raw, struct entry *out)
{
	struct cur c = cur_of(raw);
	uint8_t version = cur_u8(&c);

	memset(out, 0, sizeof *out);
	if (raw.n > ENTRY_BYTES_MAX || version < ENTRY_VERSION || version > ENTRY_VERSION_GMAC)
		return false;
	out->type = cur_u8(&c);
	out->timestamp = cur_u64(&c);
	out->origin = out->before = cur_u64(&c);
	if (version != ENTRY_VERSION && out->type != ENTRY_WRITE)
		return false;
	if (version == ENTRY_VERSION_COMMIT) {
		out->commit = cur_u64(&c);
		if (out->commit == 0 || out->commit >= out->timestamp)
			return false;
	}
	switch (out->type) {
	case ENTRY_NOOP:
		out->before = cur_u64(&c);
		return cur_done(&c);
	case ENTRY_BARRIER:
		return cur_done(&c);
	case ENTRY_WRITE:
		return get_write(&c, out) && cur_done(&c);
	case ENTRY_CONFIG:
		return get_config(&c, out) && cur_done(&c);
	case ENTRY_SPLIT:
		return get_split(&c, out) && cur_done(&c);
	default:
		return false;
	}
}

bool entry_row_next(struct bytes *rest, struct entry_row *row)
{
	struct cur c = cur_of(*rest);

	if (rest->n == 0 || !get_row(&c, row))
		return false;
	*rest = cur_rest(&c);
	return true;
}

bool entry_row_is_item(const struct entry_row *row)
{
	return !key_is_system(row->key) && key_local(row->key) == 0 && (row->flags & ENTRY_ROW_SWEPT) == 0;
}

static void put_head(struct buf *b, enum entry_type type, uint64_t timestamp)
{
	buf_u8(b, ENTRY_VERSION);
	buf_u8(b, (uint8_t)type);
	buf_u64(b, timestamp);
	buf_u64(b, 0);
}

void entry_put_noop(struct buf *b, uint64_t timestamp)
{
	put_head(b, ENTRY_NOOP, timestamp);
	buf_u64(b, 0);
}

void entry_put_barrier(struct buf *b, uint64_t timestamp)
{
	put_head(b, ENTRY_BARRIER, timestamp);
}

static void put_members(struct buf *b, const struct entry_member *m, uint32_t n)
{
	assert(n >= 1 && n <= PX_MEMBERS_MAX);
	buf_varint(b, n);
	for (uint32_t i = 0; i < n; i++) {
		buf_u32(b, m[i].replica);
		buf_u8(b, m[i].role);
	}
}

void entry_put_config(struct buf *b, uint64_t timestamp, const struct entry_member *m, uint32_t n)
{
	put_head(b, ENTRY_CONFIG, timestamp);
	put_members(b, m, n);
}

void entry_put_split(struct buf *b, uint64_t timestamp, uint64_t child, struct bytes low, struct bytes high,
                     const struct entry_member *m, uint32_t n)
{
	assert(child != 0 && low.n >= 1 && low.n <= ENTRY_KEY_BYTES_MAX && high.n <= ENTRY_KEY_BYTES_MAX);
	put_head(b, ENTRY_SPLIT, timestamp);
	buf_u64(b, child);
	buf_lenbytes(b, low);
	buf_lenbytes(b, high);
	put_members(b, m, n);
}

void entry_put_write(struct buf *b, uint64_t timestamp, uint32_t nrows)
{
	assert(nrows >= 1 && nrows <= ENTRY_ROWS_MAX);
	put_head(b, ENTRY_WRITE, timestamp);
	buf_varint(b, nrows);
}

struct bytes entry_write_around(struct buf *b, uint64_t timestamp, uint64_t commit, uint32_t nrows)
{
	size_t head = commit > 0 ? HEAD_END + sizeof commit : HEAD_END, count = nrows < 0x80 ? 1 : 2;
	uint8_t *p = b->p + ENTRY_WRITE_ROOM - head - count;

	assert(nrows >= 1 && nrows <= ENTRY_ROWS_MAX && b->n > ENTRY_WRITE_ROOM && !b->over &&
	       (commit == 0 || commit < timestamp));
	p[0] = commit > 0 ? ENTRY_VERSION_COMMIT : ENTRY_VERSION;
	p[1] = ENTRY_WRITE;
	store_u64(p + HEAD_TIMESTAMP, timestamp);
	store_u64(p + HEAD_ORIGIN, 0);
	if (commit > 0)
		store_u64(p + HEAD_END, commit);
	p[head] = (uint8_t)(nrows & 0x7f);
	if (count == 2) {
		p[head] |= 0x80;
		p[head + 1] = (uint8_t)(nrows >> 7);
	}
	return (struct bytes){ p, (size_t)(b->p + b->n - p) };
}

void entry_put_row(struct buf *b, const struct entry_row *row)
{
	bool put = (row->flags & ENTRY_ROW_PUT) != 0, old = (row->flags & ENTRY_ROW_OLD) != 0;
	bool lock = (row->flags & ENTRY_ROW_LOCK) != 0;

	assert(flags_are_valid(row->flags) && row->key.n >= 1 && row->key.n <= ENTRY_KEY_BYTES_MAX);
	assert(put == (row->image.n > 0) && old == (row->old.n > 0) && lock == (row->lock.n > 0));
	buf_u8(b, row->flags);
	buf_lenbytes(b, row->key);
	if (put)
		buf_lenbytes(b, row->image);
	if (old)
		buf_lenbytes(b, row->old);
	if (lock)
		buf_lenbytes(b, row->lock);
	if ((row->flags & ENTRY_ROW_VERSIONED) != 0) {
		buf_varint(b, row->version_us);
		buf_u32(b, row->region);
	}
}

void entry_prefer_gmac(struct buf *b, struct bytes entry)
{
	if (entry.n >= GMAC_BYTES_MIN && entry.p[0] == ENTRY_VERSION)
		b->p[entry.p - b->p] = ENTRY_VERSION_GMAC;
}

void entry_stamp(struct buf *b, uint64_t origin, uint64_t before)
{
	assert(b->n >= HEAD_END);
	store_u64(b->p + HEAD_ORIGIN, origin);
	if (b->p[1] == ENTRY_NOOP)
		store_u64(b->p + HEAD_END, before);
}

static void json_hex(struct buf *out, const char *name, struct bytes v)
{
	buf_fmt(out, ",\"%s\":\"", name);
	buf_hex(out, v);
	buf_str(out, "\"");
}

static void json_rows(struct buf *out, struct bytes rows)
{
	struct entry_row row;
	const char *comma = "";

	buf_str(out, ",\"type\":\"write\",\"rows\":[");
	for (; entry_row_next(&rows, &row); comma = ",") {
		buf_fmt(out, "%s{\"op\":\"%s\"", comma, (row.flags & ENTRY_ROW_PUT) != 0 ? "put" : "delete");
		json_hex(out, "key", row.key);
		if ((row.flags & ENTRY_ROW_PUT) != 0)
			json_hex(out, "image", row.image);
		if ((row.flags & ENTRY_ROW_OLD) != 0)
			json_hex(out, "old", row.old);
		if ((row.flags & ENTRY_ROW_EXPIRED) != 0)
			buf_str(out, ",\"expired\":true");
		if ((row.flags & ENTRY_ROW_LOCK) != 0)
			json_hex(out, "lock", row.lock);
		if ((row.flags & ENTRY_ROW_VERSIONED) != 0)
			buf_fmt(out, ",\"version_us\":%" PRIu64 ",\"region\":%" PRIu32, row.version_us, row.region);
		if ((row.flags & ENTRY_ROW_SWEPT) != 0)
			buf_str(out, ",\"swept\":true");
		buf_str(out, "}");
	}
	buf_str(out, "]");
}

static void json_members(struct buf *out, const struct entry *e)
{
	buf_str(out, ",\"members\":[");
	for (uint32_t i = 0; i < e->nmembers; i++)
		buf_fmt(out, "%s{\"replica\":%" PRIu32 ",\"role\":%u}", i > 0 ? "," : "", e->member[i].replica,
		        e->member[i].role);
	buf_str(out, "]");
}

void entry_json(struct bytes raw, struct buf *out)
{
	struct entry e;

	if (!entry_get(raw, &e)) {
		buf_str(out, "{\"type\":null");
		json_hex(out, "bytes", raw);
		buf_str(out, "}");
		return;
	}
	buf_fmt(out, "{\"timestamp\":%" PRIu64 ",\"origin\":%" PRIu64, e.timestamp, e.origin);
	if (e.commit > 0)
		buf_fmt(out, ",\"commit\":%" PRIu64, e.commit);
	if (e.type == ENTRY_NOOP)
		buf_fmt(out, ",\"type\":\"noop\",\"before\":%" PRIu64, e.before);
	else if (e.type == ENTRY_BARRIER)
		buf_str(out, ",\"type\":\"barrier\"");
	else if (e.type == ENTRY_WRITE)
		json_rows(out, e.rows);
	else
		buf_str(out, e.type == ENTRY_CONFIG ? ",\"type\":\"config\"" : ",\"type\":\"split\"");
	if (e.type == ENTRY_SPLIT) {
		buf_fmt(out, ",\"child\":%" PRIu64, e.child);
		json_hex(out, "low", e.low);
		json_hex(out, "high", e.high);
	}
	if (e.nmembers > 0)
		json_members(out, &e);
	buf_str(out, "}");
}

void entry_hash_next(struct entry_hash *h, uint64_t slot, struct bytes raw)
{
	uint8_t head[sizeof h->b + 8], gmac[HASH_GMAC_BYTES], out[HASH_SHA256_BYTES];
	struct hash_sha256 sha;

	if (raw.n > 0 && raw.p[0] == ENTRY_VERSION_GMAC) {
		hash_gmac(raw, gmac);
		raw = (struct bytes){ gmac, sizeof gmac };
	}
	memcpy(head, h->b, sizeof h->b);
	store_u64(head + sizeof h->b, slot);
	hash_sha256_init(&sha);
	hash_sha256_add(&sha, (struct bytes){ head, sizeof head });
	hash_sha256_add(&sha, raw);
	hash_sha256_end(&sha, out);
	memcpy(h->b, out, sizeof h->b);
}
