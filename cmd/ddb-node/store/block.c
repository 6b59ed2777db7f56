#include "store/block.h"

#include <libdeflate.h>

#include "base/mem.h"

#define CRC_BYTES 4
#define HEAD_BYTES 8 /* the checksum, and how many bytes of rows follow */

static uint32_t checksum(struct bytes v, uint64_t run, uint64_t number)
{
	uint8_t place[16];

	store_u64(place, run);
	store_u64(place + 8, number);
	return libdeflate_crc32(libdeflate_crc32(0, place, sizeof place), v.p, v.n);
}

void block_begin(struct buf *b)
{
	buf_clear(b);
	buf_u64(b, 0);
}

void block_add(struct buf *b, struct bytes key, struct bytes row)
{
	buf_lenbytes(b, key);
	buf_lenbytes(b, row);
}

void block_seal(struct buf *b, uint64_t run, uint64_t number, struct bytes until)
{
	store_u32(b->p + CRC_BYTES, (uint32_t)(b->n - HEAD_BYTES));
	buf_bytes(b, until);
	store_u32(b->p, checksum((struct bytes){ b->p + CRC_BYTES, b->n - CRC_BYTES }, run, number));
}

bool block_open(struct bytes raw, uint64_t run, uint64_t number, struct block *out)
{
	uint32_t rows;

	if (raw.n < HEAD_BYTES ||
	    load_u32(raw.p) != checksum((struct bytes){ raw.p + CRC_BYTES, raw.n - CRC_BYTES }, run, number))
		return false;
	rows = load_u32(raw.p + CRC_BYTES);
	out->rows = (struct bytes){ raw.p + HEAD_BYTES, rows };
	out->until = (struct bytes){ raw.p + HEAD_BYTES + rows, raw.n - HEAD_BYTES - rows };
	return rows <= raw.n - HEAD_BYTES;
}

bool block_next(struct bytes *rows, struct bytes *key, struct bytes *row)
{
	struct cur c = cur_of(*rows);

	if (rows->n == 0)
		return false;
	*key = cur_lenbytes(&c);
	*row = cur_lenbytes(&c);
	*rows = cur_rest(&c);
	return !c.bad;
}

void block_walk_begin(struct block_walk *w, struct bytes rows, struct bytes from, bool reverse)
{
	struct bytes key, row;

	w->rest = reverse ? BYTES_NONE : rows;
	while (reverse && block_next(&rows, &key, &row) && (from.n == 0 || bytes_cmp(key, from) <= 0)) {
		MEM_GROW(w->back, w->nback, w->cap, 64);
		w->back[w->nback].key = key;
		w->back[w->nback++].row = row;
	}
}

bool block_walk_next(struct block_walk *w, struct buf *from, struct bytes *key, struct bytes *row)
{
	bool found = w->nback > 0;

	if (found) {
		*key = w->back[--w->nback].key;
		*row = w->back[w->nback].row;
	}
	while (!found && block_next(&w->rest, key, row))
		found = from->n == 0 || bytes_cmp(*key, buf_view(from)) >= 0;
	if (found)
		buf_clear(from);
	return found;
}
