#include "format/object.h"

#include <assert.h>
#include <libdeflate.h>
#include <string.h>
#include <zstd.h>

#include "base/hash.h"
#include "data/attr.h"

#define MAGIC_BYTES 14
#define MAGIC_ZLIB "ddb archive 1\n"
#define MAGIC_ZSTD "ddb archive 2\n"
#define ZLIB_LEVEL 1
#define ZSTD_LEVEL (-1) /* from level 1 on literals are entropy-coded, which doubles the time */
#define ZLIB_OF_NOTHING "\x78\x5e\x01\x00\x00\xff\xff\x00\x00\x00\x01" /* as earlier versions write it */

/* --- compression */

static void compress_zlib(struct bytes data, struct buf *out)
{
	struct libdeflate_compressor *c = libdeflate_alloc_compressor(ZLIB_LEVEL);
	size_t max = libdeflate_zlib_compress_bound(c, data.n), n;
	uint8_t *room = buf_room(out, max);

	assert(c != NULL && room != NULL);
	n = libdeflate_zlib_compress(c, data.p, data.n, room, max);
	assert(n > 0);
	out->n += n;
	libdeflate_free_compressor(c);
}

static bool expand_zlib(struct bytes from, uint8_t *to, size_t n)
{
	struct libdeflate_decompressor *d = libdeflate_alloc_decompressor();
	bool ok = libdeflate_zlib_decompress(d, from.p, from.n, to, n, NULL) == LIBDEFLATE_SUCCESS;

	libdeflate_free_decompressor(d);
	return ok;
}

static void compress_zstd(struct bytes data, struct buf *out)
{
	size_t max = ZSTD_compressBound(data.n), n;
	uint8_t *room = buf_room(out, max);

	assert(room != NULL);
	n = ZSTD_compress(room, max, data.p, data.n, ZSTD_LEVEL);
	assert(!ZSTD_isError(n));
	out->n += n;
}

static bool is_magic(struct bytes begin)
{
	return bytes_starts(begin, BYTES_LIT(MAGIC_ZLIB)) || bytes_starts(begin, BYTES_LIT(MAGIC_ZSTD));
}

/* --- objects */

static void put_sum(struct buf *b, size_t from)
{
	uint8_t sum[OBJECT_SUM_BYTES];

	hash_sha256(bytes_from(buf_view(b), from), sum);
	buf_put(b, sum, sizeof sum);
}

void object_wrap(enum object_format format, struct bytes head, struct bytes data, struct buf *out)
{
	bool is_zstd = format == OBJECT_ZSTD && data.n > 0;
	size_t from = out->n;

	assert(data.n <= OBJECT_DATA_BYTES_MAX);
	buf_str(out, is_zstd ? MAGIC_ZSTD : MAGIC_ZLIB);
	buf_lenbytes(out, head);
	buf_u64(out, data.n);
	if (is_zstd)
		compress_zstd(data, out);
	else if (data.n > 0)
		compress_zlib(data, out);
	else
		buf_bytes(out, BYTES_LIT(ZLIB_OF_NOTHING));
	put_sum(out, from);
}

void object_make_as(enum object_format format, const struct item_build *head, struct bytes data, struct buf *out)
{
	assert(item_build_ok(head));
	object_wrap(format, item_build_view(head), data, out);
}

void object_make(const struct item_build *head, struct bytes data, struct buf *out)
{
	object_make_as(OBJECT_ZLIB, head, data, out);
}

static bool expand(bool is_zstd, struct bytes from, uint64_t n, struct buf *out)
{
	uint8_t *room = buf_room(out, n);
	bool ok = room != NULL &&
	          (is_zstd ? ZSTD_decompress(room, n, from.p, from.n) == n : expand_zlib(from, room, n));

	if (ok)
		out->n += n;
	return ok;
}

/* Verify the checksum, and split the object into its head and the rest. */
static bool unwrap(struct bytes raw, struct bytes *head, struct cur *rest)
{
	uint8_t sum[OBJECT_SUM_BYTES];

	if (raw.n < MAGIC_BYTES + OBJECT_SUM_BYTES || !is_magic(raw))
		return false;
	raw.n -= OBJECT_SUM_BYTES;
	hash_sha256(raw, sum);
	if (memcmp(sum, raw.p + raw.n, sizeof sum) != 0)
		return false;
	*rest = cur_of((struct bytes){ raw.p + MAGIC_BYTES, raw.n - MAGIC_BYTES });
	*head = cur_lenbytes(rest);
	return !rest->bad;
}

bool object_is_whole(struct bytes raw)
{
	struct bytes head;
	struct cur rest;

	return unwrap(raw, &head, &rest);
}

bool object_open(struct bytes raw, struct bytes *head, struct buf *data)
{
	struct cur c;
	uint64_t n;

	if (!unwrap(raw, head, &c))
		return false;
	n = cur_u64(&c);
	if (c.bad || !item_check(*head) || n > OBJECT_DATA_BYTES_MAX)
		return false;
	return data == NULL || expand(bytes_starts(raw, BYTES_LIT(MAGIC_ZSTD)), cur_rest(&c), n, data);
}

static void sanitize_text(uint8_t *text, size_t n)
{
	for (size_t i = 0; i < n;) {
		size_t step = bytes_char((struct bytes){ text + i, n - i });

		if (step == 0)
			text[i++] = '?';
		i += step;
	}
}

void object_sanitize_text(struct buf *raw)
{
	struct bytes head, name;
	struct cur rest;
	struct value v;

	if (!unwrap(buf_view(raw), &head, &rest) || item_check(head))
		return;
	for (struct item_iter it = item_iter(head); item_next_pair(&it, &name, &v);)
		if (v.tag == ITEM_S)
			sanitize_text(raw->p + (v.body.p - raw->p), v.body.n);
	raw->n -= OBJECT_SUM_BYTES;
	put_sum(raw, 0);
}

bool object_peek(struct bytes begin, struct bytes *head)
{
	struct cur c = cur_of(begin);

	if (!is_magic(cur_bytes(&c, MAGIC_BYTES)))
		return false;
	*head = cur_lenbytes(&c);
	return !c.bad && item_check(*head);
}

struct bytes object_sum(struct bytes raw)
{
	assert(raw.n >= OBJECT_SUM_BYTES);
	return (struct bytes){ raw.p + raw.n - OBJECT_SUM_BYTES, OBJECT_SUM_BYTES };
}

void object_put_str(struct item_build *head, const char *name, const char *s)
{
	if (s != NULL)
		attr_put_str(head, name, s);
}

struct bytes object_bytes(struct bytes head, const char *name)
{
	struct value v;

	return item_get(head, bytes_str(name), &v) && (v.tag == ITEM_S || v.tag == ITEM_B) ? v.body : BYTES_NONE;
}
