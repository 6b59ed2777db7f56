#include "disk/sst/sst_part.h"

#include <assert.h>
#include <string.h>
#include <zstd.h>

#include "disk/run/crc.h"

enum { SUM_AT = 0, LENGTH_AT = 4, KIND_AT = 8, CODEC_AT = 9 };
enum codec { CODEC_NONE = 0, CODEC_ZSTD = 1, CODEC_SEALED = 0x80 /* a flag */ };

#define SAVING_DIVISOR 8 /* compression must save this fraction, because every read pays for it */

static uint32_t sum_of(struct bytes stored, struct sst_part_place place)
{
	uint8_t head[16];

	store_u64(head, place.run);
	store_u64(head + 8, place.at);
	return crc_add(crc_add(0, (struct bytes){ head, sizeof head }),
	               (struct bytes){ stored.p + LENGTH_AT, stored.n - LENGTH_AT });
}

struct associated {
	uint8_t v[10];
};

static struct bytes associate(struct associated *a, const uint8_t *head, uint64_t run)
{
	store_u64(a->v, run);
	memcpy(a->v + 8, head + KIND_AT, 2);
	return (struct bytes){ a->v, sizeof a->v };
}

/* Returns the new length of the body. */
static size_t seal(uint8_t *head, size_t n, struct sst_part_place place)
{
	uint8_t *body = head + SST_PART_HEAD_BYTES;
	struct associated a;

	head[CODEC_AT] |= CODEC_SEALED;
	cipher_seal(place.cipher, cipher_nonce_at(place.at), associate(&a, head, place.run), (struct bytes){ body, n },
	            body);
	return n + CIPHER_TAG_BYTES;
}

void sst_part_put(struct buf *out, ZSTD_CCtx *z, struct sst_part_place place, enum sst_part_kind kind,
                  struct bytes content)
{
	size_t room = ZSTD_compressBound(content.n);
	uint8_t *head = buf_room(out, SST_PART_HEAD_BYTES + room + CIPHER_TAG_BYTES), *body;
	bool compressed;
	size_t n;

	assert(head != NULL && content.n <= SST_PART_BYTES_MAX - SST_PART_HEAD_BYTES - CIPHER_TAG_BYTES);
	body = head + SST_PART_HEAD_BYTES;
	n = z != NULL ? ZSTD_compress2(z, body, room, content.p, content.n) : content.n;
	compressed = !ZSTD_isError(n) && n < content.n - content.n / SAVING_DIVISOR;
	if (!compressed)
		n = content.n;
	if (!compressed && n > 0)
		memcpy(body, content.p, n);
	head[KIND_AT] = (uint8_t)kind;
	head[CODEC_AT] = compressed ? CODEC_ZSTD : CODEC_NONE;
	if (place.cipher != NULL)
		n = seal(head, n, place);
	store_u32(head + LENGTH_AT, (uint32_t)n);
	store_u32(head + SUM_AT, sum_of((struct bytes){ head, SST_PART_HEAD_BYTES + n }, place));
	out->n += SST_PART_HEAD_BYTES + n;
}

size_t sst_part_length(const uint8_t *head)
{
	uint32_t n = load_u32(head + LENGTH_AT);

	if (head[KIND_AT] < SST_PART_BLOCK || head[KIND_AT] > SST_PART_OUTLINE ||
	    (head[CODEC_AT] & ~CODEC_SEALED) > CODEC_ZSTD || n > SST_PART_BYTES_MAX - SST_PART_HEAD_BYTES)
		return 0;
	return SST_PART_HEAD_BYTES + n;
}

static struct cache_item *decompress(ZSTD_DCtx *z, struct bytes body)
{
	unsigned long long n = ZSTD_getFrameContentSize(body.p, body.n); /* its errors are huge numbers */
	struct cache_item *item = n <= SST_PART_BYTES_MAX ? cache_item_new((size_t)n) : NULL;

	if (item == NULL || ZSTD_decompressDCtx(z, item->data, item->n, body.p, body.n) == n)
		return item;
	cache_item_release(item);
	return NULL;
}

static struct cache_item *decrypt(struct bytes stored, ZSTD_DCtx *z, struct sst_part_place place, bool *altered)
{
	struct bytes body = { stored.p + SST_PART_HEAD_BYTES, stored.n - SST_PART_HEAD_BYTES };
	struct cache_item *plain = cache_item_new(body.n > CIPHER_TAG_BYTES ? body.n - CIPHER_TAG_BYTES : 0);
	struct cache_item *item = NULL;
	struct associated a;

	if (!cipher_open(place.cipher, cipher_nonce_at(place.at), associate(&a, stored.p, place.run), body,
	                 plain->data))
		*altered = true;
	else if (stored.p[CODEC_AT] == (CODEC_SEALED | CODEC_ZSTD))
		item = decompress(z, cache_item_bytes(plain));
	else
		return plain;
	cache_item_release(plain);
	return item;
}

struct cache_item *sst_part_open(struct bytes stored, ZSTD_DCtx *z, struct sst_part_place place,
                                 enum sst_part_kind *kind, bool *altered)
{
	struct cache_item *item;
	struct bytes body;

	if (stored.n < SST_PART_HEAD_BYTES || sst_part_length(stored.p) != stored.n ||
	    load_u32(stored.p + SUM_AT) != sum_of(stored, place))
		return NULL;
	*kind = stored.p[KIND_AT];
	if (place.cipher != NULL)
		return decrypt(stored, z, place, altered);
	if (stored.p[CODEC_AT] & CODEC_SEALED)
		return NULL; /* the stamps are damaged */
	body = (struct bytes){ stored.p + SST_PART_HEAD_BYTES, stored.n - SST_PART_HEAD_BYTES };
	if (stored.p[CODEC_AT] == CODEC_ZSTD)
		return decompress(z, body);
	item = cache_item_new(body.n);
	memcpy(item->data, body.p, body.n);
	return item;
}
