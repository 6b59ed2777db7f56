/*
 * wal_segment: the format of a segment of the write-ahead log: its header and its records.  See ddb-wal(5).
 * Does not: do I/O.
 *
 * A segment is a 4 KiB header and then batches, each padded to a multiple of WAL_SEGMENT_BLOCK with a PAD record.
 * Integers are little-endian.  A record's position is first_position + its offset in the file -
 * WAL_SEGMENT_HEADER_BYTES.  A segment's first position is where the previous segment ends.  Records of that segment
 * from this position on are invalid: a torn tail, or an older use of the file.
 *
 * Header, padded with zeros to 4 KiB:
 *   magic "ddbwal1\n", u32 format version, u32 minimum reader version, cluster id (16 bytes), u32 node,
 *   u32 incarnation, u64 sequence, u64 first position, u64 salt, u32 chain (the last value of the previous segment),
 *   u32 checksum of all before it; in an encrypted segment then a stamp (keyring.h) and another such checksum
 * Record, 72 bytes of header and a body, padded with zeros to a multiple of 8:
 *   u32 magic, u8 kind, u8 flags, u16 zero, u32 body length, u32 body checksum, u64 position, u64 group, u64 ballot,
 *   u64 slot, u64 salt, u64 durable (the highest position known to be synced when this was written), u32 chain,
 *   u32 header checksum
 * chain = crc32(previous chain value, this header up to chain).  Checksums are zlib's crc32.
 * A batch is written only when the previous batch is synced.  So a valid record that begins a batch proves that all
 * positions before its own were synced.  The durable field of a valid record proves it for all positions below that.
 *
 * A record is valid if and only if its magic, its salt (that of its segment), its position (where it stands) and its
 * header checksum are right; then its length can be trusted.  It is sound if its body checksum and its chain are right,
 * too.
 *
 * In an encrypted segment the body of each record but PAD is sealed, with its position as the nonce.  Body length and
 * body checksum are those of the sealed text, so it takes no key to tell whether a record is sound.
 */
#ifndef COMMON_PROTO_WAL_SEGMENT_H
#define COMMON_PROTO_WAL_SEGMENT_H

#include "crypto/keyring.h"

#define WAL_SEGMENT_BLOCK 4096u
#define WAL_SEGMENT_HEADER_BYTES 4096u
#define WAL_SEGMENT_RECORD_BYTES 72u
#define WAL_SEGMENT_VERSION_PLAIN 1u
#define WAL_SEGMENT_VERSION 2u    /* the newest: that of encrypted segments */
#define WAL_SEGMENT_PURPOSE "wal" /* for keyring_cipher */
#define WAL_SEGMENT_BODY_BYTES_MAX (6u << 20)

enum wal_segment_kind {
	WAL_SEGMENT_PAD = 1,     /* fills a batch up to WAL_SEGMENT_BLOCK */
	WAL_SEGMENT_ENTRY = 2,   /* accepted: group, ballot, slot, entry */
	WAL_SEGMENT_PROMISE = 3, /* group, ballot */
	WAL_SEGMENT_GROUP = 4,   /* a group exists here from now on; body: its description */
	/* body: a group's promise and configuration, written again before its older records are deleted */
	WAL_SEGMENT_STATE = 5,
	/*
	 * A snapshot up to slot is about to replace the group's rows; with a body.  If the store has that slot, earlier
	 * records of entries up to it are invalid.
	 */
	WAL_SEGMENT_INSTALLED = 6,
	WAL_SEGMENT_DROPPED = 7, /* the group was dropped on this node */
	WAL_SEGMENT_CHOSEN = 8,  /* hint: slots up to slot are chosen */
	WAL_SEGMENT_NODE = 9,    /* node-wide state: fencing epoch, clean stop with the lease still granted; body */
};

/* In group 0: a log_mark of the incarnation in `slot`.  Older versions skip it, because they have no such group. */
#define WAL_SEGMENT_MARK WAL_SEGMENT_DROPPED

struct wal_segment_header {
	uint32_t version, reader_version;
	uint8_t cluster[16];
	uint32_t node, incarnation;
	uint64_t sequence, first_position, salt;
	uint32_t chain;
	struct keyring_stamp stamp; /* only with reader version 2; otherwise its key is KEYRING_NONE */
};

struct wal_segment_record {
	uint8_t kind, flags;
	uint32_t body_bytes, body_crc;
	uint64_t position, group, ballot, slot, salt, durable;
	uint32_t chain;
};

enum { WAL_SEGMENT_FIRST = 1 }; /* flags: this record begins a batch */

enum wal_segment_verdict {
	WAL_SEGMENT_OK,
	WAL_SEGMENT_BAD_HEADER, /* not a header, or not the one that belongs here */
	WAL_SEGMENT_BAD_BODY,   /* a valid record; its body is not what was written */
	WAL_SEGMENT_BAD_CHAIN,  /* a valid record, but the records before it are not those that were written there */
	WAL_SEGMENT_SHORT,      /* the input ends too early */
	WAL_SEGMENT_NEWER,      /* a segment header that asks for a newer reader */
};

/* The whole first block of a segment.  Versions come from h. */
void wal_segment_header_put(uint8_t out[WAL_SEGMENT_HEADER_BYTES], const struct wal_segment_header *h);
/* WAL_SEGMENT_OK, WAL_SEGMENT_SHORT, WAL_SEGMENT_BAD_HEADER, or WAL_SEGMENT_NEWER with only the versions of out set. */
enum wal_segment_verdict wal_segment_header_get(struct bytes raw, struct wal_segment_header *out);

size_t wal_segment_record_bytes(size_t body_bytes); /* what a record takes: header, body, padding */
/* Writes r's header, computing chain (also into r->chain) from the chain value before it. */
void wal_segment_record_put(uint8_t out[WAL_SEGMENT_RECORD_BYTES], struct wal_segment_record *r, uint32_t chain_before);
uint32_t wal_segment_body_crc(struct bytes body);
/*
 * Checks a header: WAL_SEGMENT_OK (valid), WAL_SEGMENT_SHORT or WAL_SEGMENT_BAD_HEADER.  salt or position NULL: any
 * will do.
 */
enum wal_segment_verdict wal_segment_record_get(struct bytes raw, const uint64_t *salt, const uint64_t *position,
                                                struct wal_segment_record *out);
uint32_t wal_segment_chain(uint32_t before, const uint8_t raw[WAL_SEGMENT_RECORD_BYTES]);

/* Seals a body in place, and sets r->body_crc.  r->body_bytes includes room for the tag. */
void wal_segment_seal(struct cipher *c, struct wal_segment_record *r, uint8_t *body);
/* Opens a body in place; the plain text is shorter by the tag.  False: say WAL_SEGMENT_ALTERED. */
bool wal_segment_unseal(struct cipher *c, const struct wal_segment_record *r, uint8_t *body);
#define WAL_SEGMENT_ALTERED \
	"the record has valid checksums, but does not decrypt; see A FILE THAT DOES NOT DECRYPT in ddb-encryption(7)"

/*
 * A walk over the image of one segment in memory.
 *	wal_segment_walk_init(&w, image, &header);
 *	while ((v = wal_segment_walk_next(&w, &r, &body)) != WAL_SEGMENT_SHORT) ...
 */
struct wal_segment_walk {
	struct bytes image;
	uint64_t salt, first;
	uint64_t off;   /* of the next record */
	uint32_t chain; /* before that record */
	bool chained;   /* chain is known; false after a gap */
};

void wal_segment_walk_init(struct wal_segment_walk *w, struct bytes image, const struct wal_segment_header *h);
uint64_t wal_segment_walk_position(const struct wal_segment_walk *w);
/*
 * The next record, PAD included.  WAL_SEGMENT_OK, WAL_SEGMENT_BAD_BODY and WAL_SEGMENT_BAD_CHAIN set r and body, and
 * advance past the record.  WAL_SEGMENT_BAD_HEADER and WAL_SEGMENT_SHORT do not advance.
 */
enum wal_segment_verdict wal_segment_walk_next(struct wal_segment_walk *w, struct wal_segment_record *r,
                                               struct bytes *body);
/*
 * After WAL_SEGMENT_BAD_HEADER: go to the next block in which a valid record begins.  False, without moving, if there
 * is none.
 */
bool wal_segment_walk_skip(struct wal_segment_walk *w);
/* All positions below the result are proven by this image to have been synced (header.first_position at least). */
uint64_t wal_segment_proven(struct bytes image, const struct wal_segment_header *h);
/* Does any record stand in this image, whatever its salt?  position: that of the first record if known, else NULL. */
bool wal_segment_any(struct bytes image, const uint64_t *position);

#endif
