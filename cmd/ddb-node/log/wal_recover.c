#include "log/wal_recover.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/log.h"
#include "base/mem.h"

#define CHUNK_BYTES (64u << 10)
#define ENDLESS UINT64_MAX /* the end of a gap behind which no record was found yet */

struct recovery {
	const struct wal_io *io;
	const struct wal_options *options;         /* NULL in a salvage */
	bool (*load_key)(void *arg, uint64_t key); /* only in a salvage */
	void (*visit)(void *arg, const struct wal_record *r);
	void *arg;
	struct wal_found *out;
	uint64_t *seqs;
	struct wal_segment_header *headers; /* of seqs */
	struct wal_mending *mendings;       /* likewise */
	size_t n, born; /* number of files; of those with a valid header: all, or all but the last */
	size_t first;   /* the files before this one end in a missing file or a bad header; a recovery skips them */
	struct gap {    /* the last one */
		const char *what; /* NULL: there is none */
		uint64_t seq, position, end;
	} gap;
	uint8_t *image;
	size_t image_room;
};

static void give_up(struct recovery *r, enum wal_verdict verdict)
{
	r->out->verdict = verdict;
}

static bool is_salvage(const struct recovery *r)
{
	return r->options == NULL;
}

/* Returns whether the reading goes on. */
static bool lost(struct recovery *r, uint64_t seq, uint64_t position, const char *what)
{
	log_err("log segment %" PRIu64 ": position %" PRIu64 ": %s; records are lost", seq, position, what);
	give_up(r, WAL_LOST);
	return is_salvage(r);
}

/* A recovery judges only the last gap, because it uses nothing before that.  A salvage reports each one. */
static void begin_gap(struct recovery *r, const char *what, uint64_t seq, uint64_t position)
{
	r->gap = (struct gap){ what, seq, position, ENDLESS };
	if (is_salvage(r))
		lost(r, seq, position, what);
}

/* Is the log whole from its redo point on? */
static bool is_gap_harmless(struct recovery *r)
{
	const struct gap *g = &r->gap;

	if (r->out->redo == 0 || g->end > r->out->redo)
		return lost(r, g->seq, g->position, g->what);
	log_warn("log segment %" PRIu64 ": position %" PRIu64 ": %s; the log is used from position %" PRIu64
	         " on; the node can continue, because that part has all of its election votes",
	         g->seq, g->position, g->what, g->end);
	r->out->verdict = WAL_DAMAGED;
	return true;
}

static void end_gap(struct recovery *r, uint64_t position)
{
	r->gap.end = position;
	r->visit(r->arg, &(struct wal_record){ .kind = WAL_GAP, .position = position });
}

static bool foreign(struct recovery *r, uint64_t seq, const struct wal_segment_header *h)
{
	const struct wal_options *o = r->options;

	if (is_salvage(r) || (memcmp(h->cluster, o->cluster, sizeof o->cluster) == 0 && h->node == o->node &&
	                      h->incarnation == o->incarnation))
		return false;
	log_err("log segment %" PRIu64 ": belongs to another replica: node %" PRIu32 " incarnation %" PRIu32
	        ", not node %" PRIu32 " incarnation %" PRIu32 " of this cluster",
	        seq, h->node, h->incarnation, o->node, o->incarnation);
	give_up(r, WAL_FAILED);
	return true;
}

static bool lacks_key(struct recovery *r, const struct wal_segment_header *h)
{
	if (keyring_has(h->stamp.key) || (is_salvage(r) && r->load_key(r->arg, h->stamp.key)))
		return false;
	if (!is_salvage(r))
		log_err("log segment %" PRIu64 ": is encrypted with the host key " KEYRING_ID
		        ", which is not loaded; see ddb-encryption(7)",
		        h->sequence, h->stamp.key);
	give_up(r, WAL_FAILED);
	return true;
}

static bool find_segments(struct recovery *r)
{
	int n;

	r->seqs = mem_resize(NULL, WAL_SEGMENTS_MAX * sizeof *r->seqs);
	n = r->io->list(r->io->ctx, r->seqs, WAL_SEGMENTS_MAX);
	if (n < 0) {
		give_up(r, WAL_FAILED);
		return false;
	}
	r->n = (size_t)n;
	/* Only the newest file with records can have a torn end.  A younger file is empty. */
	for (size_t i = r->n > 2 ? r->n - 2 : 0; i < r->n && !is_salvage(r); i++) {
		if (r->io->sync(r->io->ctx, r->seqs[i]) != 0) {
			give_up(r, WAL_FAILED);
			return false;
		}
	}
	return true;
}

static bool mend_segments(struct recovery *r)
{
	r->mendings = mem_new(r->n * sizeof *r->mendings);
	for (size_t i = 0; i < r->n && r->io->mend != NULL; i++) {
		if (r->io->mend(r->io->ctx, r->seqs[i], &r->mendings[i]) != 0) {
			give_up(r, WAL_FAILED);
			return false;
		}
	}
	return true;
}

/* Find every reason to refuse the log before any record is used. */
static bool read_headers(struct recovery *r)
{
	r->headers = mem_new((r->n + 1) * sizeof *r->headers);
	r->born = r->n;
	for (size_t i = 0; i < r->n; i++) {
		uint8_t raw[WAL_SEGMENT_HEADER_BYTES];
		long got = r->io->read(r->io->ctx, r->seqs[i], 0, raw, sizeof raw);
		enum wal_segment_verdict v;

		if (got < 0) {
			give_up(r, WAL_FAILED);
			return false;
		}
		v = wal_segment_header_get((struct bytes){ raw, (size_t)got }, &r->headers[i]);
		if (v == WAL_SEGMENT_NEWER) {
			log_err("log segment %" PRIu64 ": format version %" PRIu32 " needs a reader of version %" PRIu32
			        "; this program reads up to %u",
			        r->seqs[i], r->headers[i].version, r->headers[i].reader_version, WAL_SEGMENT_VERSION);
			give_up(r, WAL_FAILED);
			return false;
		}
		if (i > 0 && r->seqs[i] != r->seqs[i - 1] + 1) {
			begin_gap(r, "the segment is missing", r->seqs[i] - 1, 0);
			r->first = i;
		}
		if (v == WAL_SEGMENT_OK && r->headers[i].sequence == r->seqs[i]) {
			if (foreign(r, r->seqs[i], &r->headers[i]) || lacks_key(r, &r->headers[i]))
				return false;
		} else if (i + 1 < r->n) {
			r->headers[i] = (struct wal_segment_header){ .stamp.key = KEYRING_NONE };
			begin_gap(r, "the segment's header is bad", r->seqs[i], 0);
			r->first = i + 1;
		} else {
			r->born = i;
		}
	}
	return true;
}

/* Reads the file to its end, but at most `most` bytes. */
static bool load_segment(struct recovery *r, uint64_t seq, uint64_t most, struct bytes *image)
{
	size_t n = 0;
	long got;

	do {
		if (r->image_room == n && n < WAL_SEGMENT_BYTES_MAX) {
			r->image_room = n == 0 ? CHUNK_BYTES : 2 * n;
			r->image = mem_resize(r->image, r->image_room);
		}
		got = r->io->read(r->io->ctx, seq, n, r->image + n, (r->image_room < most ? r->image_room : most) - n);
		if (got < 0) {
			give_up(r, WAL_FAILED);
			return false;
		}
		n += (size_t)got;
	} while (n == r->image_room && n < most && n < WAL_SEGMENT_BYTES_MAX);
	*image = (struct bytes){ r->image, n };
	return true;
}

bool wal_recover_unseal(const struct wal_segment *s, const struct wal_segment_record *record, uint8_t *body)
{
	if (wal_segment_unseal(s->cipher, record, body))
		return true;
	log_err("log segment %" PRIu64 ": position %" PRIu64 ": " WAL_SEGMENT_ALTERED, s->seq, record->position);
	return false;
}

/* body lies in r->image, and is decrypted there. */
static bool visit_record(struct recovery *r, struct wal_segment *s, const struct wal_segment_record *record,
                         struct bytes body, bool damaged)
{
	struct wal_record give = { record->kind,     record->group, record->ballot, record->slot,
		                   record->position, body,          damaged };

	if (record->kind == WAL_SEGMENT_PAD)
		return true;
	if (s->cipher != NULL) {
		if (!damaged && !wal_recover_unseal(s, record, r->image + (body.p - r->image))) {
			give_up(r, WAL_FAILED);
			return false;
		}
		give.body.n = body.n > CIPHER_TAG_BYTES ? body.n - CIPHER_TAG_BYTES : 0;
	}
	if (damaged) {
		log_err("log record at position %" PRIu64 " (group %" PRIu64 ", slot %" PRIu64 "): the body is damaged",
		        record->position, record->group, record->slot);
		r->out->verdict = WAL_DAMAGED;
		s->damaged = true;
	}
	if (record->kind == WAL_SEGMENT_NODE && record->slot > r->out->redo)
		r->out->redo = record->slot - 1;
	r->visit(r->arg, &give);
	return true;
}

/* Every record has the segment's salt, so this finds a batch even if its first header is bad. */
static bool has_salt_ahead(struct wal_segment_walk w)
{
	size_t n = w.off < w.image.n ? w.image.n - w.off : 0;
	uint8_t salt[sizeof w.salt];

	store_u64(salt, w.salt);
	return n > 0 &&
	       memmem(w.image.p + w.off, n < WAL_BATCH_BYTES_MAX ? n : WAL_BATCH_BYTES_MAX, salt, sizeof salt) != NULL;
}

/* The log ends where no sound record follows.  Are the remains of a batch there?  Logs it if so. */
static bool find_torn_tail(const struct wal_segment_walk *at, uint64_t seq)
{
	bool torn = at->off % WAL_SEGMENT_BLOCK != 0 || has_salt_ahead(*at);

	if (torn)
		log_info("log segment %" PRIu64 ": torn tail at position %" PRIu64
		         "; this incomplete last write, as after a crash, is ignored",
		         seq, wal_segment_walk_position(at));
	return torn;
}

/* Are the headers of file i and of the file before it intact, and is no file missing between them? */
static bool has_predecessor(const struct recovery *r, size_t i)
{
	return i > 0 && r->headers[i - 1].sequence != 0 && r->headers[i].sequence == r->headers[i - 1].sequence + 1;
}

static bool read_segment(struct recovery *r, size_t i)
{
	bool last = i + 1 == r->born || !has_predecessor(r, i + 1); /* no later header says where it ends */
	uint64_t seq = r->seqs[i], bound = last ? UINT64_MAX : r->headers[i + 1].first_position, proven;
	struct bytes image;
	struct wal_segment_walk w;

	if (r->gap.end == ENDLESS)
		end_gap(r, r->headers[i].first_position);
	else if (has_predecessor(r, i) &&
	         (r->headers[i].chain != r->out->chain || r->headers[i].first_position != r->out->end) &&
	         !lost(r, seq, r->headers[i].first_position, "the segment does not follow the one before"))
		return false;
	/* Every start begins a new segment, so an older one may end long before its file does. */
	if (!load_segment(r, seq, last ? UINT64_MAX : WAL_SEGMENT_HEADER_BYTES + bound - r->headers[i].first_position,
	                  &image))
		return false;
	proven = last ? wal_segment_proven(image, &r->headers[i]) : bound;
	if (last && r->mendings[i].synced > WAL_SEGMENT_HEADER_BYTES)
		proven = MAX(proven, r->headers[i].first_position + r->mendings[i].synced - WAL_SEGMENT_HEADER_BYTES);
	wal_segment_walk_init(&w, image, &r->headers[i]);
	for (;;) {
		struct wal_segment_walk at = w;
		uint64_t position = wal_segment_walk_position(&w);
		struct wal_segment_record record;
		struct bytes body = BYTES_NONE;
		enum wal_segment_verdict v;

		r->out->end = position;
		r->out->chain = w.chain;
		if (position >= bound)
			break;
		v = wal_segment_walk_next(&w, &record, &body);
		if (v == WAL_SEGMENT_OK || (v == WAL_SEGMENT_BAD_BODY && position < proven)) {
			if (!visit_record(r, &r->out->segments[i], &record, body, v == WAL_SEGMENT_BAD_BODY))
				return false;
			continue;
		}
		if (position >= proven) {
			r->out->torn = find_torn_tail(&at, seq);
			break;
		}
		if (v == WAL_SEGMENT_BAD_CHAIN) {
			if (!lost(r, seq, position, "the record does not follow the one before"))
				return false;
			continue;
		}
		begin_gap(r, "a record that was synced is gone", seq, position);
		r->out->segments[i].damaged = true;
		if (!wal_segment_walk_skip(&w))
			break;
		end_gap(r, wal_segment_walk_position(&w));
	}
	return true;
}

/* A file without its own header was prepared and never used, unless it has records. */
static bool check_unborn(struct recovery *r)
{
	uint64_t seq = r->seqs[r->born];
	struct bytes image;

	if (!load_segment(r, seq, UINT64_MAX, &image))
		return false;
	if (r->mendings[r->born].synced > WAL_SEGMENT_HEADER_BYTES ||
	    wal_segment_any(image, r->born > 0 ? &r->out->end : NULL))
		return lost(r, seq, r->out->end, "the segment's header is bad");
	return true;
}

/* A file that is not read counts as empty.  It stays until the log is trimmed. */
static bool add_segment(struct recovery *r, size_t i)
{
	const struct wal_segment_header *h = &r->headers[i];
	struct wal_segment *s = &r->out->segments[r->out->n++];

	*s = (struct wal_segment){ .seq = r->seqs[i],
		                   .first = r->headers[MAX(i, r->first)].first_position,
		                   .salt = h->salt,
		                   .stamp = h->stamp,
		                   .damaged = r->mendings[i].damaged || i < r->first };
	if (h->stamp.key != KEYRING_NONE)
		s->cipher = keyring_cipher(&h->stamp, WAL_SEGMENT_PURPOSE);
	return (is_salvage(r) ? h->sequence == 0 : i < r->first) || read_segment(r, i);
}

static void read_log(struct recovery *r)
{
	struct wal_found *out = r->out;
	bool good;

	*out = (struct wal_found){ .verdict = WAL_CLEAN, .next_seq = 1 };
	good = find_segments(r) && mend_segments(r) && read_headers(r);
	if (good) {
		out->segments = mem_new((r->n + 1) * sizeof *out->segments);
		for (size_t i = 0; good && i < r->born; i++)
			good = add_segment(r, i);
		if (good && r->gap.what != NULL && !is_salvage(r))
			good = is_gap_harmless(r);
		if (good && r->born < r->n)
			good = check_unborn(r);
		if (good && r->n > 0) {
			out->next_there = r->born < r->n;
			out->next_seq = out->next_there ? r->seqs[r->born] : r->seqs[r->n - 1] + 1;
		}
	}
	free(r->seqs);
	free(r->headers);
	free(r->mendings);
	free(r->image);
}

void wal_recover(const struct wal_io *io, const struct wal_options *options,
                 void (*visit)(void *arg, const struct wal_record *r), void *arg, struct wal_found *out)
{
	read_log(&(struct recovery){ .io = io, .options = options, .visit = visit, .arg = arg, .out = out });
}

void wal_recover_salvage(const struct wal_io *io, bool (*load_key)(void *arg, uint64_t key),
                         void (*visit)(void *arg, const struct wal_record *r), void *arg, struct wal_found *out)
{
	read_log(&(struct recovery){ .io = io, .load_key = load_key, .visit = visit, .arg = arg, .out = out });
	for (size_t i = 0; i < out->n; i++)
		cipher_free(out->segments[i].cipher);
	free(out->segments);
	out->segments = NULL;
}
