#include "disk/sst/sst.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#include "base/mem.h"
#include "crypto/host_keys.h"
#include "crypto/sealed_value.h"
#include "disk/run/run_sums.h"
#include "disk/sst/sst_hashed.h"
#include "disk/sst/sst_impl.h"
#include "store/block.h"

#define TAIL_BYTES 4096u /* read with the trailer; the summary is usually among them */
#define INDEX_PREFETCH_BYTES 4096u
#define CACHE_LINE_BYTES 64u
#define STORED_BYTES_KEPT (1u << 20) /* a larger buffer is freed after its use */

static const char *const names[] = {
	[SST_PART_BLOCK] = "a block",   [SST_PART_FILTER] = "the filter",   [SST_PART_SIZES] = "the table of sizes",
	[SST_PART_INDEX] = "the index", [SST_PART_SUMMARY] = "the summary",
};

void sst_context_fini(struct sst_context *c)
{
	ZSTD_freeDCtx(c->z);
	buf_fini(&c->stored);
}

struct sst *sst_open(struct sst_context *c, const char *path, uint64_t run)
{
	struct sst *t = mem_new(sizeof *t);

	t->context = c;
	t->file = fetch_open(c->fetcher, path);
	t->run = run;
	return t;
}

static size_t page_count(const struct sst *t)
{
	return (size_t)t->filter.list.n + t->sizes.list.n + t->index.list.n;
}

static int64_t resident_bytes(const struct sst *t)
{
	return (int64_t)(sizeof *t + t->summary->n + page_count(t) * sizeof *t->filter.cached);
}

void sst_close(struct sst *t)
{
	if (t == NULL)
		return;
	cache_leave(t->context->cache, &t->owner);
	if (t->summary != NULL)
		cache_charge(t->context->cache, -resident_bytes(t));
	cache_item_release(t->summary);
	free(t->filter.cached);
	cipher_free(t->cipher);
	fetch_close(t->file);
	free(t);
}

/* --- parts -------------------------------------------------------------------------------------------------------- */

int sst_damaged(struct sst *t, const char *what)
{
	t->damage = what;
	if (!t->altered)
		return SST_DAMAGED;
	t->altered = false;
	sealed_value_say_altered(fetch_path(t->file));
	return SST_REFUSED;
}

const char *sst_damage(const struct sst *t)
{
	return t->damage;
}

int sst_result(struct sst *t, enum fetch_result r, const char *what)
{
	switch (r) {
	case FETCH_OK:
		return 0;
	case FETCH_MISSED:
		return SST_MISSED;
	case FETCH_SHORT:
		return sst_damaged(t, what);
	case FETCH_FAILED:
		break;
	}
	return SST_FAILED;
}

struct cache_item *sst_unpack(struct sst *t, struct bytes stored, uint64_t at, enum sst_part_kind *kind)
{
	struct sst_context *c = t->context;

	if (c->z == NULL && (c->z = ZSTD_createDCtx()) == NULL)
		abort(); /* out of memory, which must not look like damage */
	return sst_part_open(stored, c->z, (struct sst_part_place){ t->run, at, t->cipher }, kind, &t->altered);
}

int sst_take_stamp(struct sst *t, const uint8_t *stored, uint64_t at)
{
	struct keyring_stamp stamp;
	enum sst_part_kind kind;
	struct cache_item *part;

	if (t->cipher != NULL)
		return 0;
	part = sst_unpack(t, (struct bytes){ stored, SST_PART_STAMP_BYTES }, at, &kind);
	if (part == NULL || kind != SST_PART_STAMP || part->n != KEYRING_STAMP_BYTES) {
		cache_item_release(part);
		return sst_damaged(t, "the stamp of its key");
	}
	stamp = keyring_stamp_get(part->data);
	cache_item_release(part);
	t->cipher = host_keys_cipher(fetch_path(t->file), &stamp, SST_KEY_PURPOSE);
	return t->cipher != NULL ? 0 : SST_REFUSED;
}

/* *out points into the context's buffer. */
static int read_stored(struct sst *t, struct fetch_range r, const char *what, const uint8_t **out)
{
	struct buf *b = &t->context->stored;
	struct fetch_range got;

	if (r.n == 0 || r.n > SST_PART_BYTES_MAX)
		return sst_damaged(t, what);
	if (b->cap > STORED_BYTES_KEPT)
		buf_fini(b);
	b->max = SST_PART_BYTES_MAX;
	*out = buf_room(b, r.n);
	return sst_result(t, fetch_read(t->file, r, r, b->p, &got), what);
}

/* The caller holds *out. */
static int read_part(struct sst *t, struct fetch_range r, enum sst_part_kind wanted, struct cache_item **out)
{
	enum sst_part_kind kind;
	const uint8_t *stored;
	int rc = read_stored(t, r, names[wanted], &stored);

	if (rc != 0)
		return rc;
	*out = sst_unpack(t, (struct bytes){ stored, r.n }, r.at, &kind);
	if (*out != NULL && (kind == SST_PART_LAST_BLOCK ? SST_PART_BLOCK : kind) == wanted)
		return 0;
	cache_item_release(*out);
	return sst_damaged(t, names[wanted]);
}

/* The caller holds *out.  The sizes are several times as large as the filter, so they rank with the blocks. */
static int get_page(struct sst *t, const struct sst_pages *pages, uint32_t number, enum sst_part_kind kind,
                    struct cache_item **out)
{
	struct fetch_range r;
	int rc;

	if (pages->cached[number] != NULL) {
		*out = cache_item_use(pages->cached[number]);
		return 0;
	}
	r = sst_index_range(&pages->list, number, number);
	rc = read_part(t, r, kind, out);
	if (rc == 0)
		cache_add(t->context->cache, &t->owner, r.at, kind == SST_PART_SIZES ? CACHE_BLOCK : CACHE_INDEX, *out,
		          &pages->cached[number]);
	return rc;
}

int sst_index_page(struct sst *t, uint32_t number, struct cache_item **item, struct sst_index *page)
{
	int rc = get_page(t, &t->index, number, SST_PART_INDEX, item);

	/* A binary search would wait for one line after the other. */
	for (size_t at = 0; rc == 0 && at < INDEX_PREFETCH_BYTES; at += CACHE_LINE_BYTES)
		__builtin_prefetch((const void *)((uintptr_t)(*item)->data + at));
	if (rc != 0 || sst_index_open(cache_item_bytes(*item), page))
		return rc;
	cache_item_release(*item);
	return sst_damaged(t, names[SST_PART_INDEX]);
}

/* --- the summary -------------------------------------------------------------------------------------------------- */

static int find_summary(struct sst *t, struct fetch_range *out)
{
	const char *what = names[SST_PART_SUMMARY];
	struct fetch_range tail;
	const uint8_t *p;
	uint64_t size, end;
	int rc = sst_result(t, fetch_size(t->file, &size), what);

	if (rc != 0)
		return rc;
	end = run_sums_covered(size);
	if (end < SST_MAGIC_BYTES + SST_TRAILER_BYTES)
		return sst_damaged(t, what);
	tail.n = end < TAIL_BYTES ? (size_t)end : TAIL_BYTES;
	tail.at = end - tail.n;
	rc = read_stored(t, tail, what, &p);
	if (rc != 0)
		return rc;
	p += tail.n - SST_TRAILER_BYTES;
	end -= SST_TRAILER_BYTES;
	if (memcmp(p + 4, SST_MAGIC_ENCRYPTED, SST_MAGIC_BYTES) == 0 && end >= SST_PART_STAMP_BYTES) {
		end -= SST_PART_STAMP_BYTES;
		rc = sst_take_stamp(t, p - SST_PART_STAMP_BYTES, end);
	} else if (memcmp(p + 4, SST_MAGIC, SST_MAGIC_BYTES) != 0) {
		rc = sst_damaged(t, what);
	}
	out->n = load_u32(p);
	out->at = end - out->n;
	return rc == 0 && out->n > end ? sst_damaged(t, what) : rc;
}

static bool parse_summary(struct sst *t, struct bytes summary)
{
	struct cur c = cur_of(summary);

	t->lines = cur_u32(&c);
	if (!sst_index_open(cur_lenbytes(&c), &t->filter.list) || !sst_index_open(cur_lenbytes(&c), &t->sizes.list) ||
	    !sst_index_open(cur_lenbytes(&c), &t->index.list))
		return false;
	t->locked = cur_lenbytes(&c);
	return cur_done(&c) && t->lines > 0 && (t->lines - 1) / SST_HASHED_PAGE_LINES + 1 == t->filter.list.n;
}

int sst_load(struct sst *t)
{
	struct cache_item *summary;
	struct fetch_range r;
	int rc;

	if (t->summary != NULL)
		return 0;
	rc = find_summary(t, &r);
	if (rc == 0)
		rc = read_part(t, r, SST_PART_SUMMARY, &summary);
	if (rc != 0)
		return rc;
	if (!parse_summary(t, cache_item_bytes(summary))) {
		cache_item_release(summary);
		return sst_damaged(t, names[SST_PART_SUMMARY]);
	}
	t->summary = summary;
	t->filter.cached = mem_new(page_count(t) * sizeof *t->filter.cached);
	t->sizes.cached = t->filter.cached + t->filter.list.n;
	t->index.cached = t->sizes.cached + t->sizes.list.n;
	cache_charge(t->context->cache, resident_bytes(t));
	return 0;
}

int sst_locked(struct sst *t, struct bytes *keys)
{
	int rc = sst_load(t);

	*keys = rc == 0 ? t->locked : BYTES_NONE;
	return rc;
}

/* --- getting ------------------------------------------------------------------------------------------------------ */

void sst_prefetch(const struct sst *t, uint64_t hash)
{
	uint32_t line = sst_hashed_line_of(hash, t->lines);
	const struct cache_item *page = t->summary != NULL ? t->filter.cached[line / SST_HASHED_PAGE_LINES] : NULL;
	uintptr_t at;

	if (page == NULL)
		return;
	at = (uintptr_t)page->data + line % SST_HASHED_PAGE_LINES * SST_HASHED_LINE_BYTES;
	__builtin_prefetch(&page->refs);
	__builtin_prefetch((const void *)at);
	__builtin_prefetch((const void *)(at + SST_HASHED_LINE_BYTES - 1));
}

int sst_may_have(struct sst *t, uint64_t hash)
{
	struct cache_item *page;
	uint32_t line;
	size_t at;
	int rc = sst_load(t);

	if (rc != 0)
		return rc;
	line = sst_hashed_line_of(hash, t->lines);
	rc = get_page(t, &t->filter, line / SST_HASHED_PAGE_LINES, SST_PART_FILTER, &page);
	if (rc != 0)
		return rc;
	at = (size_t)line % SST_HASHED_PAGE_LINES * SST_HASHED_LINE_BYTES;
	rc = at + SST_HASHED_LINE_BYTES <= page->n ? sst_hashed_line_has(page->data + at, hash)
	                                           : sst_damaged(t, names[SST_PART_FILTER]);
	cache_item_release(page);
	return rc;
}

int sst_size(struct sst *t, uint64_t hash, uint32_t *size)
{
	struct cache_item *page;
	int rc = sst_load(t);

	if (rc == 0)
		rc = get_page(t, &t->sizes, sst_hashed_page_of(hash, t->sizes.list.n), SST_PART_SIZES, &page);
	if (rc != 0)
		return rc;
	rc = sst_hashed_page_get(cache_item_bytes(page), hash, size);
	cache_item_release(page);
	return rc;
}

static int find_block(struct sst *t, struct bytes key, struct fetch_range *out)
{
	struct cache_item *item;
	struct sst_index page;
	uint32_t number;
	int rc = sst_load(t);

	if (rc == 0)
		rc = sst_index_page(t, sst_index_find(&t->index.list, key), &item, &page);
	if (rc != 0)
		return rc;
	number = sst_index_find(&page, key);
	*out = sst_index_range(&page, number, number);
	cache_item_release(item);
	return 0;
}

/* The caller holds *out. */
static int get_block(struct sst *t, struct fetch_range r, struct cache_item **out)
{
	bool keep = !fetch_is_background(t->context->fetcher);
	int rc;

	*out = cache_find(t->context->cache, &t->owner, r.at, keep);
	if (*out != NULL)
		return 0;
	rc = read_part(t, r, SST_PART_BLOCK, out);
	if (rc == 0 && keep)
		cache_add(t->context->cache, &t->owner, r.at, CACHE_BLOCK, *out, NULL);
	return rc;
}

int sst_get(struct sst *t, struct bytes key, struct buf *row)
{
	struct cache_item *block;
	struct bytes rows, k, v;
	struct fetch_range r;
	int rc = find_block(t, key, &r), order = -1;

	if (rc == 0)
		rc = get_block(t, r, &block);
	if (rc != 0)
		return rc;
	for (rows = cache_item_bytes(block); order < 0 && block_next(&rows, &k, &v);)
		order = bytes_cmp(k, key);
	if (order == 0)
		buf_bytes(row, v);
	cache_item_release(block);
	return order == 0;
}
