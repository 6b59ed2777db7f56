#include "log/wal.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "base/mem.h"
#include "log/wal_recover.h"

#define KEEP_BYTES (1u << 20) /* a batch's memory is kept for the next one up to this size */

/*
 * Consecutive records that are written with one sync.  Their file offset is chosen at submission; so are salt, durable,
 * chain and header checksum, which wal_append leaves out.  Bodies are encrypted then, too, with the segment's cipher.
 */
struct batch {
	TAILQ_ENTRY(batch) link;
	uint64_t first, key;
	struct buf bytes;
	uint64_t records; /* without the padding */
	bool closed;      /* padded: nothing can be added */
};

/* OVER: written, and the disk pauses before the next */
enum flight { FLIGHT_NONE, FLIGHT_HEADER, FLIGHT_BATCH, FLIGHT_OVER };

struct wal {
	struct wal_io io;
	struct wal_options options;
	/* the first is in flight if flight is FLIGHT_BATCH; only the last can be open */
	TAILQ_HEAD(batches, batch) batches;
	struct batch *spare;
	size_t batch_bytes; /* size of the previous batch, as a hint for allocation */
	size_t waiting;     /* bytes of all batches but the one in flight */
	uint64_t end;       /* where the last batch ends, or the next begins */
	uint64_t durable, proven;

	/* Invariant: segments[n - 1] is the one written to; its header is durable if born. */
	struct wal_segment *segments;
	size_t n, room;
	bool born;
	uint64_t bytes, used; /* size of that segment; offset of the next batch in it */
	uint32_t chain;
	uint8_t *header;
	enum flight flight;
	bool wanted; /* flushed while something was in flight */
	bool lost, torn;
	uint64_t redo_found, damaged_files;
};

static size_t batch_bytes_max(const struct wal *w)
{
	uint64_t room = w->options.segment_bytes - WAL_SEGMENT_HEADER_BYTES;

	return room < WAL_BATCH_BYTES_MAX ? room : WAL_BATCH_BYTES_MAX;
}

static struct wal_segment *active(const struct wal *w)
{
	return &w->segments[w->n - 1];
}

/* A segment is written by one process only, and has a salt of its own.  So a position is a safe nonce. */
static void stamp_segment(struct wal *w, struct wal_segment *s, uint64_t key)
{
	s->stamp.key = key;
	for (size_t i = 0; i < sizeof s->stamp.salt; i += 8)
		store_u64(s->stamp.salt + i, w->options.random(w->options.random_arg));
	s->cipher = keyring_cipher(&s->stamp, WAL_SEGMENT_PURPOSE);
	assert(s->cipher != NULL);
}

static void start_segment(struct wal *w, uint64_t seq, uint64_t bytes, uint64_t first, uint64_t key)
{
	MEM_GROW(w->segments, w->n, w->room, 16);
	w->segments[w->n++] =
		(struct wal_segment){ .seq = seq, .first = first, .salt = w->options.random(w->options.random_arg) };
	if (key != KEYRING_NONE)
		stamp_segment(w, active(w), key);
	w->bytes = bytes;
	w->used = WAL_SEGMENT_HEADER_BYTES;
	w->born = false;
}

/* The prepared file may have to be made anew while b waits.  So the segment is a small one. */
static void start_segment_of_key(struct wal *w, const struct batch *b)
{
	uint64_t seq = active(w)->seq + 1;

	if (!w->born) {
		cipher_free(active(w)->cipher);
		w->n--;
		seq--;
	}
	start_segment(w, seq, w->options.first_bytes, b->first, b->key);
	w->io.prepare(w->io.ctx, seq, w->bytes, b->key);
}

static void free_segments(struct wal_segment *segments, size_t n)
{
	for (size_t i = 0; i < n; i++)
		cipher_free(segments[i].cipher);
	free(segments);
}

/*
 * Every start begins a new segment, and trimming counts only what is used of a file.  A segment ends for good where the
 * durable header of the next one says.  Files that are mostly used keep their size, so that they can become spares.
 */
static void shorten_segments(struct wal *w)
{
	for (size_t i = 0; i + 1 < w->n; i++) {
		uint64_t used = WAL_SEGMENT_HEADER_BYTES + w->segments[i + 1].first - w->segments[i].first;

		if (used < w->options.segment_bytes / 2 && !w->segments[i].damaged)
			w->io.shorten(w->io.ctx, w->segments[i].seq, used);
	}
}

/*
 * The new segment may need the unused rest of the last one.  If that rest has none of its records, a start after a
 * power cut finds the same log with either size.
 */
static void shorten_last_segment(struct wal *w)
{
	if (w->n > 0 && !w->torn && !active(w)->damaged)
		w->io.shorten(w->io.ctx, active(w)->seq, WAL_SEGMENT_HEADER_BYTES + w->end - active(w)->first);
}

struct wal *wal_open(const struct wal_io *io, const struct wal_options *options,
                     void (*visit)(void *arg, const struct wal_record *r), void *arg, enum wal_verdict *verdict)
{
	struct wal_found found;
	struct wal *w;

	assert(options->first_bytes % WAL_SEGMENT_BLOCK == 0 && options->first_bytes >= 2 * WAL_SEGMENT_BLOCK);
	assert(options->segment_bytes % WAL_SEGMENT_BLOCK == 0 && options->segment_bytes >= 4 * WAL_SEGMENT_BLOCK &&
	       options->segment_bytes >= options->first_bytes && options->segment_bytes <= WAL_SEGMENT_BYTES_MAX);
	wal_recover(io, options, visit, arg, &found);
	*verdict = found.verdict;
	if (found.verdict == WAL_FAILED) {
		free_segments(found.segments, found.n);
		return NULL;
	}
	w = mem_new(sizeof *w);
	TAILQ_INIT(&w->batches);
	w->io = *io;
	w->options = *options;
	w->header = mem_new(WAL_SEGMENT_HEADER_BYTES);
	w->segments = found.segments;
	w->n = found.n;
	w->room = found.n;
	w->chain = found.chain;
	w->torn = found.torn;
	w->redo_found = found.redo;
	for (size_t i = 0; i < w->n; i++)
		w->damaged_files += w->segments[i].damaged;
	w->end = w->durable = found.end;
	w->lost = found.verdict == WAL_LOST;
	if (!w->lost) {
		uint64_t bytes = found.next_there ? options->segment_bytes : options->first_bytes;

		shorten_segments(w);
		if (!found.next_there && options->disk_low)
			shorten_last_segment(w);
		start_segment(w, found.next_seq, bytes, found.end, options->key);
		w->io.prepare(w->io.ctx, found.next_seq, bytes, options->key);
	}
	return w;
}

bool wal_was_torn(const struct wal *w)
{
	return w->torn;
}

uint64_t wal_redo_found(const struct wal *w)
{
	return w->redo_found;
}

uint64_t wal_damaged_files(const struct wal *w)
{
	return w->damaged_files;
}

static void batch_free(struct batch *b)
{
	if (b == NULL)
		return;
	buf_fini(&b->bytes);
	free(b);
}

void wal_free(struct wal *w)
{
	struct batch *b;

	if (w == NULL)
		return;
	while ((b = TAILQ_FIRST(&w->batches)) != NULL) {
		TAILQ_REMOVE(&w->batches, b, link);
		batch_free(b);
	}
	batch_free(w->spare);
	free_segments(w->segments, w->n);
	free(w->header);
	free(w);
}

static size_t tag_bytes(uint64_t key, uint8_t kind)
{
	return key != KEYRING_NONE && kind != WAL_SEGMENT_PAD ? CIPHER_TAG_BYTES : 0;
}

static void put_record(struct batch *b, uint8_t kind, uint64_t group, uint64_t ballot, uint64_t slot, struct bytes body)
{
	size_t tag = tag_bytes(b->key, kind);
	struct wal_segment_record r = {
		.kind = kind,
		.flags = b->bytes.n == 0 ? WAL_SEGMENT_FIRST : 0,
		.body_bytes = (uint32_t)(body.n + tag),
		.body_crc = tag == 0 ? wal_segment_body_crc(body) : 0,
		.position = b->first + b->bytes.n,
		.group = group,
		.ballot = ballot,
		.slot = slot,
	};
	size_t n = wal_segment_record_bytes(r.body_bytes);
	uint8_t *p = buf_room(&b->bytes, n);

	assert(p != NULL);
	memset(p + n - 8, 0, 8);
	wal_segment_record_put(p, &r, 0);
	if (body.n > 0)
		memcpy(p + WAL_SEGMENT_RECORD_BYTES, body.p, body.n);
	b->bytes.n += n;
}

/* The size of the PAD record that fills n bytes up to whole blocks. */
static size_t padding(size_t n)
{
	size_t left = (WAL_SEGMENT_BLOCK - n % WAL_SEGMENT_BLOCK) % WAL_SEGMENT_BLOCK;

	return left > 0 && left < WAL_SEGMENT_RECORD_BYTES ? left + WAL_SEGMENT_BLOCK : left;
}

static size_t padded(size_t n)
{
	return n + padding(n);
}

/* Pads b to whole blocks: the next batch then never rewrites a block that was acknowledged. */
static void close_batch(struct wal *w, struct batch *b)
{
	static const uint8_t zeros[WAL_SEGMENT_BLOCK]; /* the most is WAL_SEGMENT_BLOCK + 64, header included */
	size_t left = padding(b->bytes.n);

	if (left > 0) {
		put_record(b, WAL_SEGMENT_PAD, 0, 0, 0, (struct bytes){ zeros, left - WAL_SEGMENT_RECORD_BYTES });
		w->waiting += left;
	}
	assert(b->bytes.n % WAL_SEGMENT_BLOCK == 0 && b->bytes.n <= batch_bytes_max(w));
	b->closed = true;
	w->end = b->first + b->bytes.n;
}

static struct batch *open_batch(struct wal *w, size_t need)
{
	struct batch *b = TAILQ_LAST(&w->batches, batches);

	if (b != NULL && !b->closed && padded(b->bytes.n + need) > batch_bytes_max(w))
		close_batch(w, b);
	if (b == NULL || b->closed) {
		b = w->spare != NULL ? w->spare : mem_new(sizeof *b);
		w->spare = NULL;
		b->first = w->end;
		b->key = w->options.key;
		b->records = 0;
		b->closed = false;
		buf_clear(&b->bytes);
		buf_room(&b->bytes, w->batch_bytes);
		TAILQ_INSERT_TAIL(&w->batches, b, link);
	}
	return b;
}

uint64_t wal_append(struct wal *w, uint8_t kind, uint64_t group, uint64_t ballot, uint64_t slot, struct bytes body)
{
	size_t need = wal_segment_record_bytes(body.n + tag_bytes(w->options.key, kind));
	struct batch *b;
	uint64_t position;

	assert(!w->lost && kind > WAL_SEGMENT_PAD && kind <= WAL_SEGMENT_NODE);
	assert(padded(need) <= batch_bytes_max(w));
	b = open_batch(w, need);
	position = b->first + b->bytes.n;
	put_record(b, kind, group, ballot, slot, body);
	b->records++;
	w->waiting += need;
	w->end = b->first + b->bytes.n;
	return position;
}

/* Fill in the parts of the headers that were not known when the records were appended, and seal the bodies. */
static void finish_batch(struct wal *w, struct batch *b)
{
	const struct wal_segment *s = active(w);

	for (size_t off = 0; off < b->bytes.n;) {
		uint8_t *p = b->bytes.p + off;
		uint64_t none = 0, position = b->first + off;
		struct wal_segment_record r;
		enum wal_segment_verdict v = wal_segment_record_get((struct bytes){ p, b->bytes.n - off }, &none,
		                                                    &position, &r);

		assert(v == WAL_SEGMENT_OK);
		if (tag_bytes(b->key, r.kind) > 0)
			wal_segment_seal(s->cipher, &r, p + WAL_SEGMENT_RECORD_BYTES);
		r.salt = s->salt;
		r.durable = w->durable;
		wal_segment_record_put(p, &r, w->chain);
		w->chain = r.chain;
		off += wal_segment_record_bytes(r.body_bytes);
	}
}

static void submit_header(struct wal *w)
{
	const struct wal_segment *s = active(w);
	uint32_t version = s->cipher != NULL ? WAL_SEGMENT_VERSION : WAL_SEGMENT_VERSION_PLAIN;
	struct wal_segment_header h = {
		.version = version,
		.reader_version = version,
		.node = w->options.node,
		.incarnation = w->options.incarnation,
		.sequence = s->seq,
		.first_position = s->first,
		.salt = s->salt,
		.chain = w->chain,
		.stamp = s->stamp,
	};

	memcpy(h.cluster, w->options.cluster, sizeof h.cluster);
	wal_segment_header_put(w->header, &h);
	w->flight = FLIGHT_HEADER;
	w->io.submit(w->io.ctx, s->seq, 0, w->header, WAL_SEGMENT_HEADER_BYTES);
}

static void advance(struct wal *w)
{
	struct batch *b = TAILQ_FIRST(&w->batches);

	assert(w->flight == FLIGHT_NONE);
	w->wanted = false;
	if (b == NULL)
		return;
	if (b->key != active(w)->stamp.key)
		start_segment_of_key(w, b);
	else if (w->born && (active(w)->damaged || padded(b->bytes.n) > w->bytes - w->used))
		start_segment(w, active(w)->seq + 1, w->options.segment_bytes, b->first, b->key);
	if (!w->born) {
		/*
		 * The header gets a sync of its own.  So a bad header that is followed by sound records is corruption,
		 * not a torn write.
		 */
		w->wanted = true;
		submit_header(w);
		return;
	}
	if (!b->closed)
		close_batch(w, b);
	finish_batch(w, b);
	assert(w->used + b->bytes.n <= w->bytes);
	w->waiting -= b->bytes.n;
	w->flight = FLIGHT_BATCH;
	w->wanted = TAILQ_NEXT(b, link) != NULL;
	w->io.submit(w->io.ctx, active(w)->seq, w->used, b->bytes.p, b->bytes.n);
}

void wal_flush(struct wal *w)
{
	if (w->flight == FLIGHT_NONE)
		advance(w);
	else if (w->waiting > 0)
		w->wanted = true;
}

void wal_written(struct wal *w)
{
	enum flight flight = w->flight;
	struct batch *b;

	assert(flight == FLIGHT_HEADER || flight == FLIGHT_BATCH);
	w->flight = FLIGHT_OVER;
	if (flight == FLIGHT_HEADER) {
		w->born = true;
		w->io.prepare(w->io.ctx, active(w)->seq + 1, w->options.segment_bytes, active(w)->stamp.key);
	} else {
		b = TAILQ_FIRST(&w->batches);
		TAILQ_REMOVE(&w->batches, b, link);
		w->used += b->bytes.n;
		w->proven = b->first;
		w->durable = b->first + b->bytes.n;
		w->batch_bytes = b->bytes.n;
		if (w->spare == NULL && b->bytes.cap <= KEEP_BYTES)
			w->spare = b;
		else
			batch_free(b);
	}
}

void wal_ready(struct wal *w)
{
	assert(w->flight == FLIGHT_OVER);
	w->flight = FLIGHT_NONE;
	if (w->wanted)
		advance(w);
}

bool wal_late(const struct wal *w)
{
	return w->waiting >= WAL_BATCH_BYTES_MAX;
}

bool wal_full(const struct wal *w)
{
	return w->waiting >= WAL_WAITING_BYTES_MAX;
}

uint64_t wal_durable(const struct wal *w)
{
	return w->durable;
}

uint64_t wal_proven(const struct wal *w)
{
	return w->proven;
}

uint64_t wal_end(const struct wal *w)
{
	return w->end;
}

uint64_t wal_segment_begins(const struct wal *w)
{
	return active(w)->first;
}

uint64_t wal_batch_begins(const struct wal *w)
{
	return wal_idle(w) ? w->end : TAILQ_LAST(&w->batches, batches)->first;
}

uint64_t wal_in_flight(const struct wal *w)
{
	return w->flight == FLIGHT_BATCH ? TAILQ_FIRST(&w->batches)->records : 0;
}

bool wal_idle(const struct wal *w)
{
	return TAILQ_EMPTY(&w->batches);
}

/* The body of r, as segment s has it, stands behind the end of out.  Makes its plain text a part of out. */
static bool take_body(struct wal *w, const struct wal_segment *s, const struct wal_segment_record *r, struct buf *out)
{
	if (s->cipher != NULL && !wal_recover_unseal(s, r, out->p + out->n)) {
		w->io.fail(w->io.ctx);
		return false;
	}
	out->n += r->body_bytes - tag_bytes(s->stamp.key, r->kind);
	return true;
}

static bool read_memory(struct wal *w, uint64_t position, uint64_t group, uint64_t slot, struct buf *out)
{
	struct batch *b;

	TAILQ_FOREACH(b, &w->batches, link) {
		struct wal_segment_record r;
		uint8_t *p;

		if (position < b->first || position >= b->first + b->bytes.n)
			continue;
		if (wal_segment_record_get((struct bytes){ b->bytes.p + (position - b->first),
		                                           b->bytes.n - (position - b->first) },
		                           NULL, &position, &r) != WAL_SEGMENT_OK ||
		    r.group != group || r.slot != slot)
			return false;
		p = buf_room(out, r.body_bytes);
		if (p == NULL)
			return false;
		memcpy(p, b->bytes.p + (position - b->first) + WAL_SEGMENT_RECORD_BYTES, r.body_bytes);
		if (w->flight == FLIGHT_BATCH && b == TAILQ_FIRST(&w->batches))
			return take_body(w, active(w), &r, out);
		out->n += r.body_bytes - tag_bytes(b->key, r.kind);
		return true;
	}
	return false;
}

/* Reads a sound record, with its body behind the end of out. */
static bool read_record(struct wal *w, const struct wal_segment *s, uint64_t position, struct wal_segment_record *r,
                        struct buf *out)
{
	uint64_t off = WAL_SEGMENT_HEADER_BYTES + (position - s->first);
	uint8_t raw[WAL_SEGMENT_RECORD_BYTES];
	uint8_t *p;

	if (w->io.read(w->io.ctx, s->seq, off, raw, sizeof raw) != (long)sizeof raw ||
	    wal_segment_record_get((struct bytes){ raw, sizeof raw }, &s->salt, &position, r) != WAL_SEGMENT_OK)
		return false;
	p = buf_room(out, r->body_bytes);
	return p != NULL && w->io.read(w->io.ctx, s->seq, off + sizeof raw, p, r->body_bytes) == (long)r->body_bytes &&
	       wal_segment_body_crc((struct bytes){ p, r->body_bytes }) == r->body_crc;
}

/* The node still knows all that it needs of s.  So s is to be trimmed before a start has to read it. */
static bool mend_segment(struct wal *w, struct wal_segment *s)
{
	struct wal_mending m;

	if (s->damaged)
		return false;
	s->damaged = true;
	w->damaged_files++;
	return w->io.mend != NULL && w->io.mend(w->io.ctx, s->seq, &m) == 0;
}

bool wal_read(struct wal *w, uint64_t position, uint64_t group, uint64_t slot, struct buf *out)
{
	struct wal_segment_record r;
	struct wal_segment *s;
	size_t after;

	if (position >= w->durable)
		return read_memory(w, position, group, slot, out);
	ARRAY_BISECT(after, w->n, w->segments[after].first <= position);
	if (after == 0)
		return false;
	s = &w->segments[after - 1];
	if (!read_record(w, s, position, &r, out) && !(mend_segment(w, s) && read_record(w, s, position, &r, out)))
		return false;
	return r.group == group && r.slot == slot && take_body(w, s, &r, out);
}

void wal_distrust(struct wal *w)
{
	for (size_t i = 0; i < w->n; i++)
		w->segments[i].damaged = true;
}

uint64_t wal_trim(struct wal *w, uint64_t position)
{
	size_t gone = 0;

	if (w->n == 0)
		return w->end;
	/* A segment may be deleted when the header of the next one is on the disk: it says where the log begins. */
	while (gone + 1 < w->n && w->segments[gone + 1].first <= position && (gone + 2 < w->n || w->born)) {
		w->io.recycle(w->io.ctx, w->segments[gone].seq, w->segments[gone].stamp.key);
		cipher_free(w->segments[gone].cipher);
		gone++;
	}
	if (gone > 0) {
		memmove(w->segments, w->segments + gone, (w->n - gone) * sizeof *w->segments);
		w->n -= gone;
	}
	return w->segments[0].first;
}

uint64_t wal_bytes(const struct wal *w)
{
	return w->n > 0 ? w->end - w->segments[0].first : 0;
}

void wal_set_key(struct wal *w, uint64_t key)
{
	struct batch *b = TAILQ_LAST(&w->batches, batches);

	assert(keyring_has(key));
	if (b != NULL && !b->closed && b->key != key)
		close_batch(w, b);
	w->options.key = key;
}

bool wal_has_unfit_segments(const struct wal *w, uint64_t *end)
{
	size_t i = w->n;

	while (i > 0 && w->segments[i - 1].stamp.key == w->options.key && !w->segments[i - 1].damaged)
		i--;
	*end = i < w->n ? w->segments[i].first : w->end;
	return i > 0;
}

void wal_tally_keys(const struct wal *w, struct key_tally *out)
{
	const struct batch *b;

	for (size_t i = 0; i < w->n; i++) {
		const struct wal_segment *s = &w->segments[i];
		uint64_t end = i + 1 < w->n ? s[1].first : w->durable;

		key_tally_add(out, s->stamp.key, WAL_SEGMENT_HEADER_BYTES + end - s->first);
	}
	TAILQ_FOREACH(b, &w->batches, link)
		key_tally_add(out, b->key, b->bytes.n);
}
