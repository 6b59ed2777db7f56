/* fuzz: any bytes as a segment: headers, a walk to its end, what they prove. */
#include "proto/wal_segment.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

/* A header of version 2 is taken only with its stamp, and no made-up body opens under that. */
static void try_stamp(uint8_t *image, const uint8_t *data, size_t n)
{
	struct wal_segment_header h = { .version = 2, .reader_version = 2 }, got;
	struct wal_segment_record r = { .kind = WAL_SEGMENT_ENTRY, .body_bytes = (uint32_t)n };
	uint8_t *body = mem_copy(data, n);
	size_t at = data[2] % 128;
	struct cipher *c;

	h.stamp.key = keyring_add((const uint8_t[CIPHER_KEY_BYTES]){ 1 });
	memcpy(h.stamp.salt, data, n < sizeof h.stamp.salt ? n : sizeof h.stamp.salt);
	wal_segment_header_put(image, &h);
	image[at] ^= data[3];
	if (wal_segment_header_get((struct bytes){ image, WAL_SEGMENT_HEADER_BYTES }, &got) == WAL_SEGMENT_OK)
		assert((data[3] == 0 || at >= 116) && memcmp(&got.stamp, &h.stamp, sizeof h.stamp) == 0);
	c = keyring_cipher(&h.stamp, WAL_SEGMENT_PURPOSE);
	assert(!wal_segment_unseal(c, &r, body));
	cipher_free(c);
	free(body);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	/* A few bytes say which checksums to make right: random ones never are. */
	uint8_t *p;
	struct wal_segment_header h = { .salt = 1, .first_position = 1 << 20 };
	struct bytes image;
	struct wal_segment_walk w;
	struct wal_segment_record r;
	struct bytes body;
	uint64_t proven, before = 0;

	if (n < 8)
		return 0;
	image.n = WAL_SEGMENT_HEADER_BYTES + data[0] % 5 * WAL_SEGMENT_BLOCK + data[1];
	p = mem_new(image.n);
	image.p = p;
	for (size_t at = WAL_SEGMENT_HEADER_BYTES; at < image.n; at += n)
		memcpy(p + at, data, n < image.n - at ? n : image.n - at);
	wal_segment_header_get((struct bytes){ data, n }, &h);
	for (int i = 0; i < 8; i++) {
		size_t off = WAL_SEGMENT_HEADER_BYTES + (data[i] % 2 == 0 ? data[i] / 2 * (WAL_SEGMENT_BLOCK / 4) : (size_t)data[i] * 72);

		if (off + WAL_SEGMENT_RECORD_BYTES <= image.n) {
			r = (struct wal_segment_record){ .kind = (uint8_t)(1 + p[off] % 9), .flags = p[off + 1] & 1,
				.body_bytes = load_u32(p + off + 8) % (data[i] < 128 ? 1000 : WAL_SEGMENT_BODY_BYTES_MAX + 1),
				.position = h.first_position + off - WAL_SEGMENT_HEADER_BYTES, .salt = h.salt, .durable = load_u64(p + off + 56) };
			wal_segment_record_put(p + off, &r, 0);
		}
	}
	proven = wal_segment_proven(image, &h);
	assert(proven >= h.first_position);
	assert(image.n <= WAL_SEGMENT_HEADER_BYTES || proven - h.first_position < image.n);
	wal_segment_walk_init(&w, image, &h);
	for (;;) {
		enum wal_segment_verdict v = wal_segment_walk_next(&w, &r, &body);

		assert(v == WAL_SEGMENT_BAD_HEADER || v == WAL_SEGMENT_SHORT || w.off > before);
		if (v == WAL_SEGMENT_SHORT || (v == WAL_SEGMENT_BAD_HEADER && !wal_segment_walk_skip(&w)))
			break;
		assert(v == WAL_SEGMENT_BAD_HEADER || (body.p >= p && body.p + body.n <= p + image.n));
		assert(w.off > before);
		before = w.off;
	}
	wal_segment_any(image, NULL);
	wal_segment_any(image, &h.first_position);
	try_stamp(p, data, n);
	free(p);
	return 0;
}
