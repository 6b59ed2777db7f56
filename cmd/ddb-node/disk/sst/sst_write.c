#include "disk/sst/sst_write.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>
#include <zstd.h>

#include "base/mem.h"
#include "disk/sector.h"
#include "disk/sst/sst_hashed.h"
#include "disk/sst/sst_index.h"
#include "disk/sst/sst_part.h"
#include "store/block.h"

#define LEVEL (-1) /* of zstd; cmd/ddb-node/disk/sst/DESIGN, Compression, says why */
#define LEVEL_LIGHT (-7)
#define INDEX_PAGE_PARTS 400u
#define INDEX_PAGE_KEY_BYTES (16u << 10) /* with their common prefix, which is stored only once */
#define UNBOUNDED (SIZE_MAX / 4)         /* the size of a run bounds these buffers */

struct sst_write {
	uint64_t run, length; /* length: of the file so far */
	ZSTD_CCtx *z;
	struct cipher *cipher; /* NULL: the SST is not encrypted */
	struct keyring_stamp stamp;
	struct buf out;
	struct buf block, separator; /* the block under construction, and its separator */
	struct buf last;             /* the last key */
	struct sst_index_writer page;
	/* for each page of the index its separator and, once it is complete, its content; each with its length */
	struct buf pages;
	struct buf hashes, sized; /* 8 bytes each; the hash and the size of a row, 12 bytes */
	struct buf locked;
	struct buf content; /* scratch */
};

static void put_stamp(struct sst_write *w)
{
	uint8_t stamp[KEYRING_STAMP_BYTES];

	keyring_stamp_put(stamp, &w->stamp);
	sst_part_put(&w->out, NULL, (struct sst_part_place){ w->run, w->length, NULL }, SST_PART_STAMP,
	             (struct bytes){ stamp, sizeof stamp });
	w->length += SST_PART_STAMP_BYTES;
}

static const char *magic_of(const struct sst_write *w)
{
	return w->cipher != NULL ? SST_MAGIC_ENCRYPTED : SST_MAGIC;
}

static void set_level(struct sst_write *w, int level)
{
	if (w->z != NULL)
		ZSTD_CCtx_setParameter(w->z, ZSTD_c_compressionLevel, level);
}

struct sst_write *sst_write_new(uint64_t run, uint64_t key)
{
	struct sst_write *w = mem_new(sizeof *w);
	struct buf *large[] = { &w->out, &w->pages, &w->hashes, &w->sized, &w->locked, &w->content };

	w->run = run;
	w->z = ZSTD_createCCtx(); /* NULL: the blocks stay uncompressed */
	set_level(w, LEVEL);
	for (size_t i = 0; i < ARRAY_LEN(large); i++)
		buf_init(large[i], UNBOUNDED);
	if (key != KEYRING_NONE) {
		w->stamp = keyring_stamp_new(key);
		w->cipher = keyring_cipher(&w->stamp, SST_KEY_PURPOSE);
		assert(w->cipher != NULL);
	}
	buf_str(&w->out, magic_of(w));
	w->length = w->out.n;
	if (w->cipher != NULL)
		put_stamp(w);
	return w;
}

void sst_write_compress_lightly(struct sst_write *w)
{
	set_level(w, LEVEL_LIGHT);
}

void sst_write_free(struct sst_write *w)
{
	if (w == NULL)
		return;
	ZSTD_freeCCtx(w->z);
	cipher_free(w->cipher);
	buf_fini(&w->out);
	buf_fini(&w->block);
	buf_fini(&w->separator);
	buf_fini(&w->last);
	sst_index_writer_fini(&w->page);
	buf_fini(&w->pages);
	buf_fini(&w->hashes);
	buf_fini(&w->sized);
	buf_fini(&w->locked);
	buf_fini(&w->content);
	free(w);
}

struct buf *sst_write_output(struct sst_write *w)
{
	return &w->out;
}

/* Only blocks are compressed: the other parts are hashes, or nearly so. */
static struct fetch_range put_part(struct sst_write *w, enum sst_part_kind kind, struct bytes content)
{
	struct fetch_range part = { .at = w->length };
	size_t before = w->out.n;

	sst_part_put(&w->out, kind <= SST_PART_LAST_BLOCK ? w->z : NULL,
	             (struct sst_part_place){ w->run, part.at, w->cipher }, kind, content);
	part.n = w->out.n - before;
	w->length += part.n;
	return part;
}

/* --- blocks ------------------------------------------------------------------------------------------------------- */

static void end_block(struct sst_write *w, enum sst_part_kind kind)
{
	if (w->page.n == 0)
		buf_lenbytes(&w->pages, buf_view(&w->separator));
	sst_index_add(&w->page, buf_view(&w->separator), put_part(w, kind, buf_view(&w->block)));
	buf_clear(&w->block);
	if (kind == SST_PART_LAST_BLOCK || w->page.n == INDEX_PAGE_PARTS || w->page.keys.n >= INDEX_PAGE_KEY_BYTES) {
		buf_clear(&w->content);
		sst_index_put(&w->page, &w->content);
		buf_lenbytes(&w->pages, buf_view(&w->content));
	}
}

/* A row may overfill a block by half.  A larger one begins the next, so that the reads of small rows stay small. */
static bool begins_block(const struct sst_write *w, const struct sst_write_row *r)
{
	size_t full = r->in_order ? BLOCK_BYTES_IN_ORDER : BLOCK_BYTES;

	return w->block.n >= full || (w->block.n > 0 && w->block.n + r->key.n + r->row.n > full + full / 2);
}

void sst_write_add(struct sst_write *w, const struct sst_write_row *r)
{
	if (begins_block(w, r)) {
		end_block(w, SST_PART_BLOCK);
		buf_set(&w->separator, sst_index_separator(buf_view(&w->last), r->key));
	}
	block_add(&w->block, r->key, r->row);
	assert(!w->block.over);
	buf_set(&w->last, r->key);
	sst_write_add_hash(w, r->hash);
	if (!r->in_order) {
		buf_u64(&w->sized, r->hash);
		buf_u32(&w->sized, r->size);
	}
	if (r->locked)
		buf_lenbytes(&w->locked, r->key);
}

void sst_write_add_hash(struct sst_write *w, uint64_t hash)
{
	buf_u64(&w->hashes, hash);
}

/* --- what follows the blocks -------------------------------------------------------------------------------------- */

static uint32_t put_filter(struct sst_write *w, struct sst_index_writer *pages)
{
	const size_t page_bytes = SST_HASHED_PAGE_LINES * SST_HASHED_LINE_BYTES;
	uint32_t lines = sst_hashed_lines(w->hashes.n / 8);
	size_t bytes = (size_t)lines * SST_HASHED_LINE_BYTES;
	uint8_t *filter = mem_new(bytes);

	for (size_t at = 0; at < w->hashes.n; at += 8) {
		uint64_t hash = load_u64(w->hashes.p + at);

		sst_hashed_line_add(filter + (size_t)sst_hashed_line_of(hash, lines) * SST_HASHED_LINE_BYTES, hash);
	}
	for (size_t at = 0; at < bytes; at += page_bytes)
		sst_index_add(pages, BYTES_NONE,
		              put_part(w, SST_PART_FILTER, (struct bytes){ filter + at, MIN(page_bytes, bytes - at) }));
	free(filter);
	return lines;
}

/* A counting sort brings the entries of each page together. */
static void put_sizes(struct sst_write *w, struct sst_index_writer *pages)
{
	size_t n = w->sized.n / 12, from = 0;
	uint32_t npages = sst_hashed_pages(n);
	size_t *end = mem_new(((size_t)npages + 1) * sizeof *end); /* end[p]: where page p begins, then where it ends */
	uint64_t *entry = mem_new(n * sizeof *entry);

	for (size_t i = 0; i < n; i++)
		end[sst_hashed_page_of(load_u64(w->sized.p + 12 * i), npages) + 1]++;
	for (uint32_t p = 0; p < npages; p++)
		end[p + 1] += end[p];
	for (size_t i = 0; i < n; i++) {
		uint64_t hash = load_u64(w->sized.p + 12 * i);

		entry[end[sst_hashed_page_of(hash, npages)]++] = sst_hashed_entry(hash,
		                                                                  load_u32(w->sized.p + 12 * i + 8));
	}
	for (uint32_t p = 0; p < npages; from = end[p++]) {
		buf_clear(&w->content);
		sst_hashed_page_put(entry + from, end[p] - from, &w->content);
		sst_index_add(pages, BYTES_NONE, put_part(w, SST_PART_SIZES, buf_view(&w->content)));
	}
	free(end);
	free(entry);
}

static void put_index(struct sst_write *w, struct sst_index_writer *pages)
{
	for (struct cur c = cur_of(buf_view(&w->pages)); !cur_done(&c);) {
		struct bytes separator = cur_lenbytes(&c);

		sst_index_add(pages, separator, put_part(w, SST_PART_INDEX, cur_lenbytes(&c)));
	}
}

static void add_to_summary(struct sst_write *w, struct sst_index_writer *pages, struct buf *summary)
{
	buf_clear(&w->content);
	sst_index_put(pages, &w->content);
	buf_lenbytes(summary, buf_view(&w->content));
}

/* A bad sector must not take a block and the outline together. */
static void put_outline(struct sst_write *w, struct bytes outline, uint64_t blocks_end)
{
	for (; w->length < roundup(blocks_end, SECTOR_BYTES); w->length++)
		buf_u8(&w->out, 0);
	put_part(w, SST_PART_OUTLINE, outline);
}

void sst_write_end(struct sst_write *w, struct bytes outline)
{
	struct sst_index_writer pages = { .keys.max = UNBOUNDED };
	struct buf summary = { .max = UNBOUNDED };
	struct fetch_range part;
	uint64_t blocks_end;

	end_block(w, SST_PART_LAST_BLOCK);
	blocks_end = w->length;
	buf_u32(&summary, put_filter(w, &pages));
	add_to_summary(w, &pages, &summary);
	put_sizes(w, &pages);
	add_to_summary(w, &pages, &summary);
	put_index(w, &pages);
	add_to_summary(w, &pages, &summary);
	buf_lenbytes(&summary, buf_view(&w->locked));
	if (outline.n > 0)
		put_outline(w, outline, blocks_end);
	part = put_part(w, SST_PART_SUMMARY, buf_view(&summary));
	if (w->cipher != NULL)
		put_stamp(w);
	buf_u32(&w->out, (uint32_t)part.n);
	buf_str(&w->out, magic_of(w));
	sst_index_writer_fini(&pages);
	buf_fini(&summary);
}
