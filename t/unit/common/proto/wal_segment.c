#include "proto/wal_segment.h"

#include <stdlib.h>

#include "check.h"
#include "golden.h"
#include "base/mem.h"

static const struct wal_segment_header header = { .version = 1, .reader_version = 1, .node = 3,
	.cluster = { 'c', 'l', 'u', 's', 't', 'e', 'r', '-', 'i', 'd', 'e', 'n', 't', 'i', 't', 'y' },
	.incarnation = 9, .sequence = 12, .first_position = 0x123450000, .salt = 0xfeedfacecafebeef, .chain = 0xabad1dea };

static struct wal_segment_record record(uint64_t position, struct bytes body, uint8_t flags)
{
	return (struct wal_segment_record){ .kind = WAL_SEGMENT_ENTRY, .flags = flags, .body_bytes = (uint32_t)body.n, .body_crc = wal_segment_body_crc(body),
		.position = position, .group = 5, .ballot = 0x1000003, .slot = 77, .salt = header.salt, .durable = header.first_position };
}

/* Three records of 100, 5000 and 10 bytes, the third in a block of its own (a later batch). */
static uint8_t *image(uint64_t off[3])
{
	static uint8_t body[5000];
	uint8_t *p = mem_new(8 * WAL_SEGMENT_BLOCK);
	uint32_t chain = header.chain;
	size_t length[3] = { 100, 5000, 10 };

	memset(body, 'b', sizeof body);
	wal_segment_header_put(p, &header);
	off[0] = WAL_SEGMENT_HEADER_BYTES;
	off[1] = off[0] + wal_segment_record_bytes(100);
	off[2] = off[0] + 2 * WAL_SEGMENT_BLOCK;
	for (int i = 0; i < 3; i++) {
		struct bytes v = { body, length[i] };
		struct wal_segment_record r = record(header.first_position + off[i] - WAL_SEGMENT_HEADER_BYTES, v, i == 1 ? 0 : WAL_SEGMENT_FIRST);

		if (i == 2) {
			uint64_t end = off[1] + wal_segment_record_bytes(5000);
			struct wal_segment_record pad = r;
			uint8_t zeros[WAL_SEGMENT_BLOCK] = { 0 };

			pad.kind = WAL_SEGMENT_PAD;
			pad.flags = 0;
			pad.position = header.first_position + end - WAL_SEGMENT_HEADER_BYTES;
			pad.body_bytes = (uint32_t)(off[2] - end - WAL_SEGMENT_RECORD_BYTES);
			pad.body_crc = wal_segment_body_crc((struct bytes){ zeros, pad.body_bytes });
			wal_segment_record_put(p + end, &pad, chain);
			chain = pad.chain;
		}
		wal_segment_record_put(p + off[i], &r, chain);
		chain = r.chain;
		memcpy(p + off[i] + WAL_SEGMENT_RECORD_BYTES, v.p, v.n);
	}
	return p;
}

#define WHOLE(p) ((struct bytes){ p, 8 * WAL_SEGMENT_BLOCK })

TEST(bytes_are_golden)
{
	struct buf text = { 0 };
	uint64_t off[3];
	uint8_t *p = image(off);

	golden_line(&text, "header", (struct bytes){ p, 72 });
	golden_line(&text, "record", (struct bytes){ p + off[0], wal_segment_record_bytes(100) });
	golden_line(&text, "record", (struct bytes){ p + off[1], WAL_SEGMENT_RECORD_BYTES });
	golden_line(&text, "pad", (struct bytes){ p + off[1] + wal_segment_record_bytes(5000), WAL_SEGMENT_RECORD_BYTES });
	golden_line(&text, "record", (struct bytes){ p + off[2], wal_segment_record_bytes(10) });
	CHECK(golden_same("t/golden/seg-v1.txt", &text));
	buf_fini(&text);
	free(p);
}

TEST(header_comes_back)
{
	uint8_t raw[WAL_SEGMENT_HEADER_BYTES];
	struct wal_segment_header h;

	wal_segment_header_put(raw, &header);
	CHECK_INT(wal_segment_header_get((struct bytes){ raw, sizeof raw }, &h), WAL_SEGMENT_OK);
	CHECK(memcmp(&h, &header, sizeof h) == 0);
	CHECK_INT(wal_segment_header_get((struct bytes){ raw, sizeof raw - 1 }, &h), WAL_SEGMENT_SHORT);
	for (size_t bit = 0; bit < 72 * 8; bit++) {
		raw[bit / 8] ^= (uint8_t)(1 << bit % 8);
		CHECK_INT(wal_segment_header_get((struct bytes){ raw, sizeof raw }, &h), WAL_SEGMENT_BAD_HEADER);
		raw[bit / 8] ^= (uint8_t)(1 << bit % 8);
	}
}

TEST(a_newer_header_is_told_from_a_bad_one)
{
	uint8_t raw[WAL_SEGMENT_HEADER_BYTES];
	struct wal_segment_header h = header;

	h.version = 3;
	wal_segment_header_put(raw, &h);
	CHECK_INT(wal_segment_header_get((struct bytes){ raw, sizeof raw }, &h), WAL_SEGMENT_OK);      /* old readers may read it */
	h.reader_version = 3;
	wal_segment_header_put(raw, &h);
	memset(&h, 0, sizeof h);
	CHECK_INT(wal_segment_header_get((struct bytes){ raw, sizeof raw }, &h), WAL_SEGMENT_NEWER);
	CHECK(h.version == 3 && h.reader_version == 3);
}

TEST(every_bit_of_a_record_header_counts)
{
	uint64_t off[3], position = header.first_position;
	uint8_t *p = image(off), *at = p + off[0];
	struct wal_segment_record r;
	struct bytes raw = { at, wal_segment_record_bytes(100) };

	CHECK_INT(wal_segment_record_get(raw, &header.salt, &position, &r), WAL_SEGMENT_OK);
	CHECK(r.slot == 77 && r.body_bytes == 100 && r.flags == WAL_SEGMENT_FIRST);
	for (size_t bit = 0; bit < WAL_SEGMENT_RECORD_BYTES * 8; bit++) {
		at[bit / 8] ^= (uint8_t)(1 << bit % 8);
		CHECK_INT(wal_segment_record_get(raw, &header.salt, &position, &r), WAL_SEGMENT_BAD_HEADER);
		at[bit / 8] ^= (uint8_t)(1 << bit % 8);
	}
	raw.n = WAL_SEGMENT_RECORD_BYTES - 1;
	CHECK_INT(wal_segment_record_get(raw, &header.salt, &position, &r), WAL_SEGMENT_SHORT);
	free(p);
}

static int verdicts(struct bytes v, enum wal_segment_verdict out[8])
{
	struct wal_segment_walk w;
	struct wal_segment_record r;
	struct bytes body;
	int n = 0;

	wal_segment_walk_init(&w, v, &header);
	while (n < 8) {
		out[n] = wal_segment_walk_next(&w, &r, &body);
		if (out[n] == WAL_SEGMENT_SHORT || (out[n] == WAL_SEGMENT_BAD_HEADER && !wal_segment_walk_skip(&w)))
			break;
		n++;
	}
	return n;
}

TEST(a_walk_tells_where_and_what_is_bad)
{
	enum wal_segment_verdict v[8];
	uint64_t off[3];
	uint8_t *p = image(off);

	CHECK_INT(verdicts(WHOLE(p), v), 4);
	CHECK(v[0] == WAL_SEGMENT_OK && v[1] == WAL_SEGMENT_OK && v[2] == WAL_SEGMENT_OK && v[3] == WAL_SEGMENT_OK);
	p[off[1] + WAL_SEGMENT_RECORD_BYTES] ^= 1;
	CHECK_INT(verdicts(WHOLE(p), v), 4);
	CHECK(v[1] == WAL_SEGMENT_BAD_BODY && v[2] == WAL_SEGMENT_OK);
	p[off[1] + WAL_SEGMENT_RECORD_BYTES] ^= 1;
	p[off[1] + 40] ^= 1;
	CHECK_INT(verdicts(WHOLE(p), v), 3);             /* the first, the bad one, and the one a block on: no chain known */
	CHECK(v[0] == WAL_SEGMENT_OK && v[1] == WAL_SEGMENT_BAD_HEADER && v[2] == WAL_SEGMENT_OK);
	free(p);
}

TEST(a_replaced_record_breaks_the_chain)
{
	enum wal_segment_verdict v[8];
	uint64_t off[3];
	uint8_t *p = image(off);
	struct wal_segment_record r = record(header.first_position, (struct bytes){ p + off[0] + WAL_SEGMENT_RECORD_BYTES, 100 }, WAL_SEGMENT_FIRST);

	r.slot = 78;
	wal_segment_record_put(p + off[0], &r, header.chain);
	verdicts(WHOLE(p), v);
	CHECK(v[0] == WAL_SEGMENT_OK && v[1] == WAL_SEGMENT_BAD_CHAIN && v[2] == WAL_SEGMENT_OK);
	free(p);
}

TEST(a_later_batch_proves_the_earlier_synced)
{
	uint64_t off[3];
	uint8_t *p = image(off);

	CHECK_INT(wal_segment_proven(WHOLE(p), &header), header.first_position + off[2] - WAL_SEGMENT_HEADER_BYTES);
	p[off[0] + 20] ^= 1;
	p[off[1] + 20] ^= 1;
	CHECK_INT(wal_segment_proven(WHOLE(p), &header), header.first_position + off[2] - WAL_SEGMENT_HEADER_BYTES);
	p[off[2] + 20] ^= 1;
	CHECK_INT(wal_segment_proven(WHOLE(p), &header), header.first_position);
	free(p);
}

TEST(records_are_found_without_a_salt)
{
	uint64_t off[3], other = header.first_position + 8;
	uint8_t *p = image(off);

	CHECK(wal_segment_any(WHOLE(p), &header.first_position) && wal_segment_any(WHOLE(p), NULL) && !wal_segment_any(WHOLE(p), &other));
	memset(p + WAL_SEGMENT_BLOCK, 0, 7 * WAL_SEGMENT_BLOCK);
	CHECK(!wal_segment_any(WHOLE(p), NULL));
	free(p);
}

TEST(a_cut_image_ends_short)
{
	enum wal_segment_verdict v[8];
	uint64_t off[3];
	uint8_t *p = image(off);
	int n = verdicts((struct bytes){ p, off[1] + 200 }, v);

	CHECK_INT(n, 1);
	CHECK_INT(v[1], WAL_SEGMENT_SHORT);
	CHECK_INT(verdicts((struct bytes){ p, WAL_SEGMENT_HEADER_BYTES }, v), 0);
	CHECK_INT(v[0], WAL_SEGMENT_SHORT);
	free(p);
}

static struct wal_segment_header encrypted_header(void)
{
	struct wal_segment_header h = header;
	uint8_t key[CIPHER_KEY_BYTES];

	for (size_t i = 0; i < sizeof key; i++) {
		key[i] = (uint8_t)i;
		h.stamp.salt[i] = (uint8_t)(0x80 + i);
	}
	h.version = h.reader_version = 2;
	h.stamp.key = keyring_add(key);
	return h;
}

#define SECRET "an item"
#define SEALED_BYTES (sizeof SECRET - 1 + CIPHER_TAG_BYTES)

static struct wal_segment_record sealed_record(struct cipher *c, uint8_t body[SEALED_BYTES])
{
	struct wal_segment_record r = record(header.first_position, BYTES_NONE, WAL_SEGMENT_FIRST);

	memcpy(body, SECRET, sizeof SECRET - 1);
	r.body_bytes = SEALED_BYTES;
	wal_segment_seal(c, &r, body);
	return r;
}

TEST(encrypted_bytes_are_golden)
{
	const struct wal_segment_header h = encrypted_header();
	struct cipher *c = keyring_cipher(&h.stamp, WAL_SEGMENT_PURPOSE);
	uint8_t raw[WAL_SEGMENT_HEADER_BYTES];
	struct wal_segment_record r;
	struct buf text = { 0 };

	wal_segment_header_put(raw, &h);
	golden_line(&text, "header", (struct bytes){ raw, 116 });
	r = sealed_record(c, raw + WAL_SEGMENT_RECORD_BYTES);
	wal_segment_record_put(raw, &r, h.chain);
	golden_line(&text, "record", (struct bytes){ raw, WAL_SEGMENT_RECORD_BYTES + SEALED_BYTES });
	CHECK(golden_same("t/golden/seg-v2.txt", &text));
	buf_fini(&text);
	cipher_free(c);
}

TEST(every_bit_of_a_stamp_counts)
{
	struct wal_segment_header put = encrypted_header(), got;
	uint8_t raw[WAL_SEGMENT_HEADER_BYTES];

	wal_segment_header_put(raw, &put);
	CHECK_INT(wal_segment_header_get((struct bytes){ raw, sizeof raw }, &got), WAL_SEGMENT_OK);
	CHECK(memcmp(&got.stamp, &put.stamp, sizeof got.stamp) == 0);
	for (size_t bit = 0; bit < 116 * 8; bit++) {
		raw[bit / 8] ^= (uint8_t)(1 << bit % 8);
		CHECK_INT(wal_segment_header_get((struct bytes){ raw, sizeof raw }, &got), WAL_SEGMENT_BAD_HEADER);
		raw[bit / 8] ^= (uint8_t)(1 << bit % 8);
	}
}

TEST(a_sealed_body_opens_only_in_its_own_record)
{
	const struct wal_segment_header h = encrypted_header();
	struct cipher *c = keyring_cipher(&h.stamp, WAL_SEGMENT_PURPOSE);
	uint8_t sealed[SEALED_BYTES], body[SEALED_BYTES];
	const struct wal_segment_record r = sealed_record(c, sealed);
	struct wal_segment_record other[] = { r, r, r, r, r, r };

	other[0].kind = WAL_SEGMENT_STATE;
	other[1].group++;
	other[2].ballot++;
	other[3].slot++;
	other[4].position += 8;
	other[5].body_bytes = CIPHER_TAG_BYTES - 1;
	for (size_t i = 0; i < ARRAY_LEN(other); i++)
		CHECK(!wal_segment_unseal(c, &other[i], memcpy(body, sealed, sizeof body)));
	CHECK(r.body_crc == wal_segment_body_crc((struct bytes){ sealed, sizeof sealed }));
	CHECK(wal_segment_unseal(c, &r, sealed) && memcmp(sealed, SECRET, sizeof SECRET - 1) == 0);
	cipher_free(c);
}

CHECK_MAIN(X(encrypted_bytes_are_golden) X(every_bit_of_a_stamp_counts) X(a_sealed_body_opens_only_in_its_own_record)
           X(bytes_are_golden) X(header_comes_back) X(a_newer_header_is_told_from_a_bad_one)
           X(every_bit_of_a_record_header_counts) X(a_walk_tells_where_and_what_is_bad) X(a_replaced_record_breaks_the_chain)
           X(a_later_batch_proves_the_earlier_synced) X(records_are_found_without_a_salt) X(a_cut_image_ends_short))
