#include "disk/sst/sst_index.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#define ENTRY_BYTES 8u /* where the part ends, counted from the base; where its separator ends among the keys */

static uint32_t part_end(const uint8_t *entries, uint32_t i)
{
	return load_u32(entries + (size_t)i * ENTRY_BYTES);
}

/* i > 0 */
static struct bytes key_of(const uint8_t *entries, struct bytes keys, uint32_t i)
{
	uint32_t from = load_u32(entries + (size_t)i * ENTRY_BYTES - 4),
		 to = load_u32(entries + (size_t)i * ENTRY_BYTES + 4);

	return from < to && to <= keys.n ? (struct bytes){ keys.p + from, to - from } : BYTES_NONE;
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

struct bytes sst_index_separator(struct bytes last, struct bytes first)
{
	size_t n = bytes_common(last, first);

	return (struct bytes){ first.p, MIN(n + 1, first.n) };
}

void sst_index_add(struct sst_index_writer *w, struct bytes separator, struct fetch_range part)
{
	if (w->n++ == 0)
		w->base = part.at;
	else
		buf_bytes(&w->keys, separator);
	assert(fetch_end(part) - w->base <= UINT32_MAX);
	buf_u32(&w->entries, (uint32_t)(fetch_end(part) - w->base));
	buf_u32(&w->entries, (uint32_t)w->keys.n);
	assert(!w->entries.over && !w->keys.over);
}

void sst_index_put(struct sst_index_writer *w, struct buf *out)
{
	struct bytes keys = buf_view(&w->keys), prefix = BYTES_NONE;
	uint32_t key_end = 0;

	assert(w->n > 0);
	if (w->n > 1) {
		prefix = key_of(w->entries.p, keys, 1);
		prefix.n = bytes_common(prefix, key_of(w->entries.p, keys, w->n - 1));
	}
	buf_u64(out, w->base);
	buf_u32(out, w->n);
	buf_lenbytes(out, prefix);
	for (uint32_t i = 0; i < w->n; i++) {
		key_end += i > 0 ? (uint32_t)(key_of(w->entries.p, keys, i).n - prefix.n) : 0;
		buf_u32(out, part_end(w->entries.p, i));
		buf_u32(out, key_end);
	}
	for (uint32_t i = 1; i < w->n; i++) {
		struct bytes key = key_of(w->entries.p, keys, i);

		if (key.n > prefix.n)
			buf_put(out, key.p + prefix.n, key.n - prefix.n);
	}
	buf_clear(&w->entries);
	buf_clear(&w->keys);
	w->n = 0;
}

void sst_index_writer_fini(struct sst_index_writer *w)
{
	buf_fini(&w->entries);
	buf_fini(&w->keys);
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

bool sst_index_open(struct bytes stored, struct sst_index *out)
{
	struct cur c = cur_of(stored);

	out->base = cur_u64(&c);
	out->n = cur_u32(&c);
	out->prefix = cur_lenbytes(&c);
	if (out->n == 0 || out->n > cur_rest(&c).n / ENTRY_BYTES || out->base > INT64_MAX / 2)
		return false;
	out->entries = cur_bytes(&c, (size_t)out->n * ENTRY_BYTES).p;
	out->keys = cur_rest(&c);
	return true;
}

uint32_t sst_index_find(const struct sst_index *x, struct bytes key)
{
	uint32_t low = 1, high = x->n;

	if (!bytes_starts(key, x->prefix))
		return bytes_cmp(key, x->prefix) < 0 ? 0 : x->n - 1;
	if (x->prefix.n > 0)
		key = (struct bytes){ key.p + x->prefix.n, key.n - x->prefix.n };
	while (low < high) {
		uint32_t mid = low + (high - low) / 2;

		if (bytes_cmp(key_of(x->entries, x->keys, mid), key) <= 0)
			low = mid + 1;
		else
			high = mid;
	}
	return low - 1;
}

struct fetch_range sst_index_range(const struct sst_index *x, uint32_t first, uint32_t last)
{
	uint32_t from, to;

	assert(first <= last && last < x->n);
	from = first > 0 ? part_end(x->entries, first - 1) : 0;
	to = part_end(x->entries, last);
	return (struct fetch_range){ x->base + from, to > from ? to - from : 0 };
}
