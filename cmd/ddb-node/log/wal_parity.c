#include "log/wal_parity.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "log/wal.h"

#define PARITY_MAGIC "ddbwalp1"

/* Every byte of the log passes through here. */
static inline __attribute__((always_inline)) void xor_vectors(uint8_t *to, const uint8_t *from)
{
#pragma GCC unroll 32
	for (size_t at = 0; at < WAL_SEGMENT_BLOCK; at += 32) {
		uint64_t __attribute__((vector_size(32))) a, b;

		memcpy(&a, to + at, sizeof a);
		memcpy(&b, from + at, sizeof b);
		a ^= b;
		memcpy(to + at, &a, sizeof a);
	}
}

#ifdef __x86_64__
__attribute__((target("avx2"))) static void xor_avx2(uint8_t *to, const uint8_t *from)
{
	xor_vectors(to, from);
}
#endif

static void xor_block(uint8_t *to, const uint8_t *from)
{
#ifdef __x86_64__
	if (__builtin_cpu_supports("avx2")) {
		xor_avx2(to, from);
		return;
	}
#endif
	xor_vectors(to, from);
}

static uint8_t *stripe_at(struct wal_parity *p, uint64_t off)
{
	return p->stripe[off / WAL_SEGMENT_BLOCK % WAL_PARITY_STRIPES];
}

void wal_parity_add(struct wal_parity *p, struct bytes blocks)
{
	for (size_t at = 0; at < blocks.n; at += WAL_SEGMENT_BLOCK)
		xor_block(stripe_at(p, p->covered + at), blocks.p + at);
	p->covered += blocks.n;
}

void wal_parity_put(struct buf *out, const struct wal_parity *p)
{
	size_t start = out->n;

	buf_room(out, WAL_PARITY_FILE_BYTES);
	buf_str(out, PARITY_MAGIC);
	buf_u64(out, p->covered);
	buf_u8(out, p->closed);
	buf_put(out, p->stripe, sizeof p->stripe);
	buf_u32(out, wal_segment_body_crc(bytes_from(buf_view(out), start)));
}

bool wal_parity_get(struct bytes raw, struct wal_parity *out)
{
	struct cur c = cur_of(raw);
	struct bytes magic = cur_bytes(&c, strlen(PARITY_MAGIC));
	uint64_t covered = cur_u64(&c);
	uint8_t closed = cur_u8(&c);
	struct bytes stripes = cur_bytes(&c, sizeof out->stripe);
	uint32_t sum = cur_u32(&c);

	if (!cur_done(&c) || !bytes_is(magic, PARITY_MAGIC) || covered % WAL_SEGMENT_BLOCK != 0 ||
	    covered > WAL_SEGMENT_BYTES_MAX || closed > 1 ||
	    sum != wal_segment_body_crc((struct bytes){ raw.p, raw.n - sizeof sum }))
		return false;
	memcpy(out->stripe, stripes.p, stripes.n);
	out->covered = covered;
	out->closed = closed;
	return true;
}

/* --- finding damage ----------------------------------------------------------------------------------------------- */

/*
 * Moves w past the segment's header if w->off is 0, and else past a record.  False: that is not sound, w stays, and the
 * damage begins before *end.
 */
static bool pass_sound(struct wal_segment_walk *w, uint64_t seq, uint64_t *end)
{
	struct wal_segment_walk next = *w;
	struct wal_segment_header h;
	struct wal_segment_record r;
	struct bytes body;
	bool sound;

	if (w->off > 0)
		sound = wal_segment_walk_next(&next, &r, &body) == WAL_SEGMENT_OK;
	else if ((sound = wal_segment_header_get(w->image, &h) == WAL_SEGMENT_OK && h.sequence == seq))
		wal_segment_walk_init(&next, w->image, &h);
	*end = next.off > w->off ? next.off : w->off + WAL_SEGMENT_RECORD_BYTES;
	if (sound)
		*w = next;
	return sound;
}

uint64_t wal_parity_coverable(struct bytes image, uint64_t seq)
{
	struct wal_segment_walk w = { .image = image };
	uint64_t end, whole = 0;

	while (pass_sound(&w, seq, &end))
		if (end % WAL_SEGMENT_BLOCK == 0 && end <= image.n)
			whole = end;
	return whole;
}

uint64_t wal_parity_valid_end(struct bytes image, uint64_t seq)
{
	struct wal_segment_walk w = { .image = image };
	struct wal_segment_record r;
	struct bytes body;
	uint64_t end;

	if (!pass_sound(&w, seq, &end))
		return 0;
	do {
		end = w.off;
		wal_segment_walk_next(&w, &r, &body);
	} while (w.off > end);
	return end;
}

/* --- mending ------------------------------------------------------------------------------------------------------ */

struct mending {
	struct wal_parity errors; /* the bits that are wrong in each stripe */
	uint8_t *image;
	uint64_t seq;
	struct wal_segment_walk walk; /* at the first damage */
};

static void flip_errors(struct mending *m, uint64_t from, uint64_t to)
{
	for (uint64_t off = from; off < to; off += WAL_SEGMENT_BLOCK)
		xor_block(m->image + off, stripe_at(&m->errors, off));
}

/* Are the errors of their stripes in these blocks?  Then they are mended, and the walk has advanced. */
static bool try_blocks(struct mending *m, uint64_t from, uint64_t to)
{
	uint64_t end;

	flip_errors(m, from, to);
	if (!pass_sound(&m->walk, m->seq, &end)) {
		flip_errors(m, from, to);
		return false;
	}
	for (uint64_t off = from; off < to; off += WAL_SEGMENT_BLOCK)
		memset(stripe_at(&m->errors, off), 0, WAL_SEGMENT_BLOCK);
	return true;
}

/* Tries each block of the bad record, then each two in a row, and so on. */
static bool mend_record(struct mending *m, uint64_t end)
{
	uint64_t first = m->walk.off - m->walk.off % WAL_SEGMENT_BLOCK;

	for (uint64_t n = WAL_SEGMENT_BLOCK; n <= sizeof m->errors.stripe; n += WAL_SEGMENT_BLOCK)
		for (uint64_t from = first; from < end && from + n <= m->walk.image.n; from += WAL_SEGMENT_BLOCK)
			if (try_blocks(m, from, from + n))
				return true;
	return false;
}

bool wal_parity_mend(const struct wal_parity *p, uint8_t *image, uint64_t seq)
{
	struct mending m = { .image = mem_copy(image, p->covered), .seq = seq };
	bool mended = true;
	uint64_t end;

	m.walk.image = (struct bytes){ m.image, p->covered };
	memcpy(m.errors.stripe, p->stripe, sizeof p->stripe);
	wal_parity_add(&m.errors, m.walk.image);
	while (mended && m.walk.off < p->covered)
		mended = pass_sound(&m.walk, seq, &end) || mend_record(&m, end);
	/* A block also holds records that the walk had already passed. */
	mended = mended && wal_parity_coverable(m.walk.image, seq) == p->covered;
	if (mended)
		memcpy(image, m.image, p->covered);
	free(m.image);
	return mended;
}
