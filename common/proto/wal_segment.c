#include "proto/wal_segment.h"

#include <assert.h>
#include <libdeflate.h>
#include <string.h>

static const char header_magic[8] = { 'd', 'd', 'b', 'w', 'a', 'l', '1', '\n' };
#define RECORD_MAGIC 0x31526c77u /* "wlR1" */
#define ASSOCIATED_BYTES 25

enum { /* offsets in a segment header */
       H_VERSION = 8,
       H_READER = 12,
       H_CLUSTER = 16,
       H_NODE = 32,
       H_INCARNATION = 36,
       H_SEQUENCE = 40,
       H_FIRST = 48,
       H_SALT = 56,
       H_CHAIN = 64,
       H_CRC = 68,
       H_STAMP = 72,
       H_STAMP_CRC = H_STAMP + KEYRING_STAMP_BYTES,
};

enum { /* offsets in a record */
       R_MAGIC = 0,
       R_KIND = 4,
       R_FLAGS = 5,
       R_ZERO = 6,
       R_BODY_BYTES = 8,
       R_BODY_CRC = 12,
       R_POSITION = 16,
       R_GROUP = 24,
       R_BALLOT = 32,
       R_SLOT = 40,
       R_SALT = 48,
       R_DURABLE = 56,
       R_CHAIN = 64,
       R_CRC = 68,
};

static uint32_t checksum(uint32_t before, const uint8_t *p, size_t n)
{
	return libdeflate_crc32(before, p, n);
}

void wal_segment_header_put(uint8_t out[WAL_SEGMENT_HEADER_BYTES], const struct wal_segment_header *h)
{
	memset(out, 0, WAL_SEGMENT_HEADER_BYTES);
	memcpy(out, header_magic, sizeof header_magic);
	store_u32(out + H_VERSION, h->version);
	store_u32(out + H_READER, h->reader_version);
	memcpy(out + H_CLUSTER, h->cluster, sizeof h->cluster);
	store_u32(out + H_NODE, h->node);
	store_u32(out + H_INCARNATION, h->incarnation);
	store_u64(out + H_SEQUENCE, h->sequence);
	store_u64(out + H_FIRST, h->first_position);
	store_u64(out + H_SALT, h->salt);
	store_u32(out + H_CHAIN, h->chain);
	store_u32(out + H_CRC, checksum(0, out, H_CRC));
	if (h->stamp.key == KEYRING_NONE)
		return;
	keyring_stamp_put(out + H_STAMP, &h->stamp);
	store_u32(out + H_STAMP_CRC, checksum(0, out, H_STAMP_CRC));
}

enum wal_segment_verdict wal_segment_header_get(struct bytes raw, struct wal_segment_header *out)
{
	memset(out, 0, sizeof *out);
	if (raw.n < WAL_SEGMENT_HEADER_BYTES)
		return WAL_SEGMENT_SHORT;
	if (memcmp(raw.p, header_magic, sizeof header_magic) != 0 ||
	    load_u32(raw.p + H_CRC) != checksum(0, raw.p, H_CRC))
		return WAL_SEGMENT_BAD_HEADER;
	out->version = load_u32(raw.p + H_VERSION);
	out->reader_version = load_u32(raw.p + H_READER);
	if (out->reader_version > WAL_SEGMENT_VERSION)
		return WAL_SEGMENT_NEWER;
	if (out->reader_version > WAL_SEGMENT_VERSION_PLAIN) {
		struct keyring_stamp stamp = keyring_stamp_get(raw.p + H_STAMP);

		if (load_u32(raw.p + H_STAMP_CRC) != checksum(0, raw.p, H_STAMP_CRC) || stamp.key == KEYRING_NONE)
			return WAL_SEGMENT_BAD_HEADER;
		out->stamp = stamp;
	}
	memcpy(out->cluster, raw.p + H_CLUSTER, sizeof out->cluster);
	out->node = load_u32(raw.p + H_NODE);
	out->incarnation = load_u32(raw.p + H_INCARNATION);
	out->sequence = load_u64(raw.p + H_SEQUENCE);
	out->first_position = load_u64(raw.p + H_FIRST);
	out->salt = load_u64(raw.p + H_SALT);
	out->chain = load_u32(raw.p + H_CHAIN);
	return WAL_SEGMENT_OK;
}

size_t wal_segment_record_bytes(size_t body_bytes)
{
	return WAL_SEGMENT_RECORD_BYTES + (body_bytes + 7) / 8 * 8;
}

uint32_t wal_segment_body_crc(struct bytes body)
{
	return checksum(0, body.p != NULL ? body.p : (const uint8_t *)"", body.n);
}

uint32_t wal_segment_chain(uint32_t before, const uint8_t raw[WAL_SEGMENT_RECORD_BYTES])
{
	return checksum(before, raw, R_CHAIN);
}

void wal_segment_record_put(uint8_t out[WAL_SEGMENT_RECORD_BYTES], struct wal_segment_record *r, uint32_t chain_before)
{
	assert(r->kind >= WAL_SEGMENT_PAD && r->kind <= WAL_SEGMENT_NODE && (r->flags & ~WAL_SEGMENT_FIRST) == 0);
	assert(r->body_bytes <= WAL_SEGMENT_BODY_BYTES_MAX);
	store_u32(out + R_MAGIC, RECORD_MAGIC);
	out[R_KIND] = r->kind;
	out[R_FLAGS] = r->flags;
	store_u16(out + R_ZERO, 0);
	store_u32(out + R_BODY_BYTES, r->body_bytes);
	store_u32(out + R_BODY_CRC, r->body_crc);
	store_u64(out + R_POSITION, r->position);
	store_u64(out + R_GROUP, r->group);
	store_u64(out + R_BALLOT, r->ballot);
	store_u64(out + R_SLOT, r->slot);
	store_u64(out + R_SALT, r->salt);
	store_u64(out + R_DURABLE, r->durable);
	r->chain = wal_segment_chain(chain_before, out);
	store_u32(out + R_CHAIN, r->chain);
	store_u32(out + R_CRC, checksum(0, out, R_CRC));
}

enum wal_segment_verdict wal_segment_record_get(struct bytes raw, const uint64_t *salt, const uint64_t *position,
                                                struct wal_segment_record *out)
{
	if (raw.n < WAL_SEGMENT_RECORD_BYTES)
		return WAL_SEGMENT_SHORT;
	/* Cheap comparisons come first, because a scan of an unused tail checks every block. */
	if (load_u32(raw.p + R_MAGIC) != RECORD_MAGIC || (salt != NULL && load_u64(raw.p + R_SALT) != *salt) ||
	    (position != NULL && load_u64(raw.p + R_POSITION) != *position) ||
	    load_u32(raw.p + R_CRC) != checksum(0, raw.p, R_CRC))
		return WAL_SEGMENT_BAD_HEADER;
	out->kind = raw.p[R_KIND];
	out->flags = raw.p[R_FLAGS];
	out->body_bytes = load_u32(raw.p + R_BODY_BYTES);
	out->body_crc = load_u32(raw.p + R_BODY_CRC);
	out->position = load_u64(raw.p + R_POSITION);
	out->group = load_u64(raw.p + R_GROUP);
	out->ballot = load_u64(raw.p + R_BALLOT);
	out->slot = load_u64(raw.p + R_SLOT);
	out->salt = load_u64(raw.p + R_SALT);
	out->durable = load_u64(raw.p + R_DURABLE);
	out->chain = load_u32(raw.p + R_CHAIN);
	if (out->kind < WAL_SEGMENT_PAD || out->kind > WAL_SEGMENT_NODE || (out->flags & ~WAL_SEGMENT_FIRST) != 0 ||
	    load_u16(raw.p + R_ZERO) != 0 || out->body_bytes > WAL_SEGMENT_BODY_BYTES_MAX)
		return WAL_SEGMENT_BAD_HEADER;
	return WAL_SEGMENT_OK;
}

static struct bytes associated(uint8_t out[ASSOCIATED_BYTES], const struct wal_segment_record *r)
{
	out[0] = r->kind;
	store_u64(out + 1, r->group);
	store_u64(out + 9, r->ballot);
	store_u64(out + 17, r->slot);
	return (struct bytes){ out, ASSOCIATED_BYTES };
}

void wal_segment_seal(struct cipher *c, struct wal_segment_record *r, uint8_t *body)
{
	uint8_t data[ASSOCIATED_BYTES];

	assert(r->kind != WAL_SEGMENT_PAD && r->body_bytes >= CIPHER_TAG_BYTES);
	cipher_seal(c, cipher_nonce_at(r->position), associated(data, r),
	            (struct bytes){ body, r->body_bytes - CIPHER_TAG_BYTES }, body);
	r->body_crc = wal_segment_body_crc((struct bytes){ body, r->body_bytes });
}

bool wal_segment_unseal(struct cipher *c, const struct wal_segment_record *r, uint8_t *body)
{
	uint8_t data[ASSOCIATED_BYTES];

	return cipher_open(c, cipher_nonce_at(r->position), associated(data, r), (struct bytes){ body, r->body_bytes },
	                   body);
}

void wal_segment_walk_init(struct wal_segment_walk *w, struct bytes image, const struct wal_segment_header *h)
{
	*w = (struct wal_segment_walk){ image, h->salt, h->first_position, WAL_SEGMENT_HEADER_BYTES, h->chain, true };
}

uint64_t wal_segment_walk_position(const struct wal_segment_walk *w)
{
	return w->first + w->off - WAL_SEGMENT_HEADER_BYTES;
}

static struct bytes from(struct bytes image, uint64_t off)
{
	return off < image.n ? (struct bytes){ image.p + off, image.n - off } : BYTES_NONE;
}

enum wal_segment_verdict wal_segment_walk_next(struct wal_segment_walk *w, struct wal_segment_record *r,
                                               struct bytes *body)
{
	struct bytes raw = from(w->image, w->off);
	uint64_t position = wal_segment_walk_position(w);
	enum wal_segment_verdict v = wal_segment_record_get(raw, &w->salt, &position, r);
	bool chained;

	if (v != WAL_SEGMENT_OK)
		return v;
	if (r->body_bytes > raw.n - WAL_SEGMENT_RECORD_BYTES)
		return WAL_SEGMENT_SHORT;
	*body = (struct bytes){ raw.p + WAL_SEGMENT_RECORD_BYTES, r->body_bytes };
	chained = !w->chained || wal_segment_chain(w->chain, raw.p) == r->chain;
	w->off += wal_segment_record_bytes(r->body_bytes);
	w->chain = r->chain;
	w->chained = true;
	if (!chained)
		return WAL_SEGMENT_BAD_CHAIN;
	return wal_segment_body_crc(*body) == r->body_crc ? WAL_SEGMENT_OK : WAL_SEGMENT_BAD_BODY;
}

bool wal_segment_walk_skip(struct wal_segment_walk *w)
{
	struct wal_segment_record r;

	for (uint64_t off = (w->off / WAL_SEGMENT_BLOCK + 1) * WAL_SEGMENT_BLOCK; off < w->image.n;
	     off += WAL_SEGMENT_BLOCK) {
		uint64_t position = w->first + off - WAL_SEGMENT_HEADER_BYTES;

		if (wal_segment_record_get(from(w->image, off), &w->salt, &position, &r) == WAL_SEGMENT_OK) {
			w->off = off;
			w->chained = false;
			return true;
		}
	}
	return false;
}

uint64_t wal_segment_proven(struct bytes image, const struct wal_segment_header *h)
{
	uint64_t proven = h->first_position;
	struct wal_segment_walk w;
	struct wal_segment_record r;

	wal_segment_walk_init(&w, image, h);
	for (;;) {
		struct bytes raw = from(image, w.off);
		uint64_t position = wal_segment_walk_position(&w);

		/* The record headers are proof enough, so bodies are not checked. */
		if (wal_segment_record_get(raw, &w.salt, &position, &r) != WAL_SEGMENT_OK) {
			if (!wal_segment_walk_skip(&w))
				return proven;
			continue;
		}
		if ((r.flags & WAL_SEGMENT_FIRST) != 0 && r.position > proven)
			proven = r.position;
		if (r.durable > proven && r.durable <= r.position)
			proven = r.durable;
		w.off += wal_segment_record_bytes(r.body_bytes);
	}
}

bool wal_segment_any(struct bytes image, const uint64_t *position)
{
	struct wal_segment_record r;

	for (uint64_t off = WAL_SEGMENT_HEADER_BYTES; off < image.n; off += WAL_SEGMENT_BLOCK) {
		uint64_t here = position != NULL ? *position + off - WAL_SEGMENT_HEADER_BYTES : 0;

		if (wal_segment_record_get(from(image, off), NULL, position != NULL ? &here : NULL, &r) ==
		    WAL_SEGMENT_OK)
			return true;
	}
	return false;
}
