/*
 * entry: the content of a slot in a group's log, byte for byte the same on every replica (DESIGN, D6).
 * On disk it is the body of a WAL record, which adds the ballot and checksums (wal_segment.h).
 *
 * An entry begins with:
 *   u8   format version, 1 to 3.  Version 3 is a WRITE as in version 1 that counts differently for the state hash
 *   u8   type
 *   u64  timestamp: hybrid clock, microseconds since 1970, monotonic in a group's log
 *   u64  origin: the ballot of the leader that proposed it first
 *   u64  only in version 2, a WRITE that commits a transaction: the commit timestamp, not 0 and earlier than the
 *        entry's
 * The rest depends on the type.  Keys, images and locks are a varint length and bytes.
 *   NOOP     u64 before: the origin of the entry in the previous slot
 *   WRITE    varint rows (1..ENTRY_ROWS_MAX), each: u8 flags, key, [new image], [old image], [lock], [version].
 *            The rows are those of items, each followed by its rows in local indexes, and system rows (ddb-stream(5))
 *   CONFIG   varint members (1..7), each: u32 replica, u8 role
 *   BARRIER  nothing.  All replicas keep their state at this slot for a while, so that it can be compared
 *   SPLIT    u64 child, its first key, the first key after it (empty: no end), members as in CONFIG.  From here on the
 *            group `child` has these keys, on these replicas.  Its log continues after this slot, and the entry's
 *            origin is its first ballot
 * The other types are reserved, so that their numbers are never reused; a reader refuses them.
 *
 * The first entry of a leader is a NOOP.  So an entry of another type always follows an entry of the same origin.  If a
 * replica has an entry of another origin in the previous slot, the leader has lost that slot, and the entry after it
 * was never chosen.
 */
#ifndef COMMON_PROTO_ENTRY_H
#define COMMON_PROTO_ENTRY_H

#include "base/bytes.h"
#include "data/item_version.h"
#include "proto/paxos.h"

#define ENTRY_VERSION 1
#define ENTRY_VERSION_COMMIT 2  /* needs FORMAT_LEVEL_COMMIT_TIMES */
#define ENTRY_VERSION_GMAC 3    /* needs FORMAT_LEVEL_ENTRY_GMAC */
#define ENTRY_OPS_MAX 100       /* changes of items that one entry makes */
#define ENTRY_INDEX_ROWS_MAX 10 /* for each item: an old row and a new one in each local index */
#define ENTRY_ROWS_MAX (ENTRY_OPS_MAX * (1 + ENTRY_INDEX_ROWS_MAX) + 2) /* and two system rows */
#define ENTRY_BYTES_MAX (5u << 20)                                      /* 100 rows of a transaction are at most 4 MB */
#define ENTRY_KEY_BYTES_MAX 32768                                       /* KEY_BYTES_MAX */

enum entry_type {
	ENTRY_NOOP = 1,
	ENTRY_WRITE = 2,
	ENTRY_CONFIG = 3,
	ENTRY_SEAL = 4, /* reserved: archive cut */
	ENTRY_BARRIER = 5,
	ENTRY_SPLIT = 6,
	ENTRY_PREPARE = 7, /* reserved; transactions prepare by a WRITE of rows with locks */
	ENTRY_COMMIT = 8,  /* reserved; they commit by a WRITE of the new images, without locks */
	ENTRY_ABORT = 9,   /* reserved; they cancel by a WRITE of the old images */
	ENTRY_INDEX = 10,  /* reserved; changes of indexes are rows of a WRITE (cmd/ddb-node/service/index/DESIGN) */
};

/*
 * Row flags.  OLD: the old image follows.  EXPIRED, with DELETE: time to live deleted the item, and not a client.
 * LOCK, with PUT: the new lock of the row (data/tx_lock.h) follows.
 * The last two need FORMAT_LEVEL_GLOBAL_TABLES.  VERSIONED: the item's version follows, as varint time and u32 region;
 * with DELETE the row leaves a tombstone.  SWEPT, with DELETE alone: the row removes a tombstone, and no item.
 */
enum {
	ENTRY_ROW_PUT = 1,
	ENTRY_ROW_DELETE = 2,
	ENTRY_ROW_OLD = 4,
	ENTRY_ROW_EXPIRED = 8,
	ENTRY_ROW_LOCK = 16,
	ENTRY_ROW_VERSIONED = 32,
	ENTRY_ROW_SWEPT = 64,
};

#define ENTRY_WRITE_ROOM 28

struct entry_row {
	uint8_t flags;
	struct bytes key, image, old; /* image: a binary item (common/item/item.h), empty for a delete */
	struct bytes lock;
	uint64_t version_us; /* VERSIONED; 0: the entry's timestamp, for a client's write in this region */
	uint32_t region;
};

struct entry_member {
	uint32_t replica;
	uint8_t role;
};

struct entry {
	enum entry_type type;
	uint64_t timestamp;
	uint64_t origin, before; /* before: the origin that the entry in the slot before must have */
	uint64_t commit;         /* WRITE: the commit timestamp of the transaction that it commits; 0: none */
	uint32_t nrows;          /* WRITE */
	struct bytes rows;       /* WRITE: encoded; walk with entry_row_next */
	uint64_t child;          /* SPLIT */
	struct bytes low, high;  /* SPLIT */
	uint32_t nmembers;       /* CONFIG, SPLIT */
	struct entry_member member[PX_MEMBERS_MAX];
};

/* Strict: checks everything down to the rows' lengths.  Images are not looked into.  False if malformed or unknown. */
bool entry_get(struct bytes raw, struct entry *out);
/* Takes the next of e->rows from *rest (start with e->rows).  False at the end. */
bool entry_row_next(struct bytes *rest, struct entry_row *row);

/* Is it a row of an item?  A system row is not, nor is a row of a local index, nor the removal of a tombstone. */
bool entry_row_is_item(const struct entry_row *row);

/* The version that a row of e gives its key; time 0: none.  `deleted` ignores a lock, which may be on a tombstone. */
static inline struct item_version entry_row_version(const struct entry *e, const struct entry_row *row)
{
	if (!(row->flags & ENTRY_ROW_VERSIONED))
		return (struct item_version){ 0 };
	return (struct item_version){ row->version_us > 0 ? row->version_us : e->timestamp, row->region,
		                      (row->flags & ENTRY_ROW_DELETE) != 0 };
}

/* The put functions leave origin and before 0. */
void entry_put_noop(struct buf *b, uint64_t timestamp);
void entry_put_barrier(struct buf *b, uint64_t timestamp);
void entry_put_config(struct buf *b, uint64_t timestamp, const struct entry_member *m, uint32_t n);
void entry_put_split(struct buf *b, uint64_t timestamp, uint64_t child, struct bytes low, struct bytes high,
                     const struct entry_member *m, uint32_t n);
/* the head; then call entry_put_row nrows times */
void entry_put_write(struct buf *b, uint64_t timestamp, uint32_t nrows);
void entry_put_row(struct buf *b, const struct entry_row *row);
/*
 * The same when the number of rows was not known before: b has ENTRY_WRITE_ROOM unused bytes, then nrows rows.  Returns
 * the entry, which is a part of b.  commit: as in struct entry.
 */
struct bytes entry_write_around(struct buf *b, uint64_t timestamp, uint64_t commit, uint32_t nrows);
/* Gives that entry version 3, if it has version 1 and is long enough to gain by it. */
void entry_prefer_gmac(struct buf *b, struct bytes entry);
void entry_stamp(struct buf *b, uint64_t origin, uint64_t before); /* the one entry in b; before: of a NOOP */
/* One JSON object without a newline, for people; keys and images in hexadecimal. */
void entry_json(struct bytes raw, struct buf *out);

/*
 * The chained state hash: after slot s, hash = first 16 bytes of SHA-256 over (hash before, slot, entry).  For an entry
 * of version 3, its hash_gmac stands in place of the entry.
 */
struct entry_hash {
	uint8_t b[16];
};
void entry_hash_next(struct entry_hash *h, uint64_t slot, struct bytes raw);

#endif
