/*
 * wal: the write-ahead log of a node, shared by all its groups: batching, segments, recovery, trimming.
 * Source: cmd/ddb-node/log/DESIGN, The write-ahead log; ddb-wal(5).  proto/wal_segment.h encodes the bytes.
 * Does not: know what a group is, start threads, wait.  It works over struct wal_io: a real directory with a writer
 * thread (disk/wal/), or the simulator's disk.
 *
 * A position is a byte offset in the whole log, never reused; position p is durable once wal_durable() > p.  Batches
 * are padded to WAL_SEGMENT_BLOCK, so that a later write never rewrites an acknowledged block.  One batch is in flight
 * at a time; what is appended meanwhile, and during the pause after it, makes up the next one (group commit).
 *
 * A file holds bytes under one host key only, the remains of its earlier uses included.  So a new key begins a new
 * segment, and an old key is gone with its last file.
 */
#ifndef NODE_LOG_WAL_H
#define NODE_LOG_WAL_H

#include "base/bytes.h"
#include "crypto/key_tally.h"
#include "proto/wal_segment.h"

#define WAL_BATCH_BYTES_MAX (8u << 20)    /* handed to the disk at once */
#define WAL_WAITING_BYTES_MAX (32u << 20) /* appended and not yet handed to it */
#define WAL_SEGMENT_BYTES_MAX (64u << 20)
#define WAL_SEGMENTS_MAX 65536

struct wal_mending {
	bool damaged;    /* the file is to be replaced, whether or not it could be mended */
	uint64_t synced; /* in a damaged file, acknowledged records may reach this offset; 0: not known */
};

/*
 * What a disk does.  list, read, sync, mend and shorten are synchronous: used at start, or for single reads.  The
 * others return at once, and are carried out one after the other.
 * A function that returns -1 has logged the reason; the caller then ends the process, because a failed fsync cannot be
 * repeated.
 */
struct wal_io {
	void *ctx;
	/* Sequence numbers of all segments, ascending, into out; returns how many (<= max). */
	int (*list)(void *ctx, uint64_t *out, int max);
	/* Bytes read at off (less than n only at the end of the file). */
	long (*read)(void *ctx, uint64_t seq, uint64_t off, void *p, size_t n);
	/* Before recovery reads segment seq: sync it, so that reads return only what survives a power cut. */
	int (*sync)(void *ctx, uint64_t seq);
	/*
	 * In the background, make sure that segment seq exists, with at least `bytes` bytes and its name synced, before
	 * the first submit to it.  It is zero-filled, or a recycled file whose old records are invalid under the new
	 * sequence number.  Spares with records under another key than `key` are removed, and so is such a file seq.
	 * After a change of key, an unused segment is prepared a second time.
	 */
	void (*prepare)(void *ctx, uint64_t seq, uint64_t bytes, uint64_t key);
	/*
	 * Write p at offset off of segment seq, and sync it.  The io later calls wal_written() on the loop; p stays
	 * valid until then.  Then, perhaps after a pause, it calls wal_ready(), and only then comes the next submit.
	 * The first submit to a segment is its header alone.
	 */
	void (*submit)(void *ctx, uint64_t seq, uint64_t off, const void *p, size_t n);
	/*
	 * Segment seq is no longer needed: keep it as a spare if `key` is that of the last prepare, or remove it.
	 * Segments must disappear durably in order.
	 */
	void (*recycle)(void *ctx, uint64_t seq, uint64_t key);
	/* At start: segment seq will never be read beyond `bytes`.  Give the rest of its space back, if that works. */
	void (*shorten)(void *ctx, uint64_t seq, uint64_t bytes);
	/* A record was altered while the log was open, and that is logged: end the process. */
	void (*fail)(void *ctx);
	/*
	 * At start, and after a bad read: look for damage in segment seq.  From then on `read` returns the mended
	 * bytes, and zeros for bad sectors that could not be mended.  NULL: the disk keeps no parity.
	 */
	int (*mend)(void *ctx, uint64_t seq, struct wal_mending *out);
};

struct wal_options {
	/* size of the first segment (small: a fresh home starts at once), multiple of WAL_SEGMENT_BLOCK */
	uint64_t first_bytes;
	uint64_t segment_bytes; /* size of the others; no record can be larger than it less two WAL_SEGMENT_BLOCK */
	uint8_t cluster[16];
	uint32_t node, incarnation;
	uint64_t key; /* the host key of new records, or KEYRING_NONE.  The keyring has it, and those of old segments */
	uint64_t (*random)(void *arg); /* for salts: with a key, its values must never repeat */
	void *random_arg;
	bool disk_low; /* at the start: there may be no room for a new file */
};

#define WAL_GAP 0 /* in place of a kind: records before this position are lost, so all that were visited are void */

struct wal_record {
	uint8_t kind; /* enum wal_segment_kind */
	uint64_t group, ballot, slot;
	uint64_t position;
	struct bytes body; /* valid during the call */
	bool damaged;      /* header good, body bad: group, ballot and slot can be trusted, the body cannot */
};

enum wal_verdict {
	WAL_CLEAN,   /* ends cleanly, or in a torn tail that was never acknowledged */
	WAL_DAMAGED, /* the visitor was given damaged bodies of synced records, or gaps before the redo point */
	/* a record of an unknown group is lost: the node must give up its identity; only wal_free may follow */
	WAL_LOST,
	WAL_FAILED, /* an I/O error, a foreign log, a missing key or a bad tag: logged; nothing was written */
};

struct wal;

/*
 * Read everything, oldest first, calling visit for each record, then make ready to append in a new segment whose header
 * carries the last valid chain value.  *verdict tells how the log looked.  NULL only with WAL_FAILED.
 */
struct wal *wal_open(const struct wal_io *io, const struct wal_options *options,
                     void (*visit)(void *arg, const struct wal_record *r), void *arg, enum wal_verdict *verdict);
void wal_free(struct wal *w);
bool wal_was_torn(const struct wal *w);          /* wal_open has cut off a torn tail, or a damaged last batch */
uint64_t wal_redo_found(const struct wal *w);    /* the highest redo point that wal_open has read (ddb-wal(5)) */
uint64_t wal_damaged_files(const struct wal *w); /* segments in which damage was found, from wal_open on */

/* Append a record; returns its position.  Nothing is written before wal_flush.  Bodies up to ENTRY_BYTES_MAX. */
uint64_t wal_append(struct wal *w, uint8_t kind, uint64_t group, uint64_t ballot, uint64_t slot, struct bytes body);
bool wal_late(const struct wal *w); /* a whole batch waits for the disk: writers should wait, too */
bool wal_full(const struct wal *w); /* WAL_WAITING_BYTES_MAX are waiting: refuse new work */
void wal_flush(struct wal *w); /* hand all that was appended to the disk, behind the batch in flight if there is one */
void wal_written(struct wal *w);           /* the submitted batch is on disk (called by the io) */
void wal_ready(struct wal *w);             /* after that: the next one may come (called by the io) */
uint64_t wal_durable(const struct wal *w); /* every position below is synced */
/* Every position below is synced, and a later batch proves it: damage there cannot pass for a torn tail. */
uint64_t wal_proven(const struct wal *w);
uint64_t wal_end(const struct wal *w);            /* position of the next record, unless a flush pads first */
uint64_t wal_segment_begins(const struct wal *w); /* the first position of the segment that is written to */
uint64_t wal_batch_begins(const struct wal *w);   /* records from this position on share the sync of the newest one */
uint64_t wal_in_flight(const struct wal *w);      /* how many records were submitted and are not yet written */
bool wal_idle(const struct wal *w);               /* nothing appended that is not durable */

/* Body of the record at position (for a peer that lags): into out; false if it is damaged or no longer there. */
bool wal_read(struct wal *w, uint64_t position, uint64_t group, uint64_t slot, struct buf *out);

/*
 * Records below position are not needed any more: whole segments below it are recycled.  Returns the first position
 * kept.
 */
uint64_t wal_trim(struct wal *w, uint64_t position);
void wal_distrust(struct wal *w);        /* all present segments count as damaged */
uint64_t wal_bytes(const struct wal *w); /* from the first kept position to the end */

void wal_set_key(struct wal *w, uint64_t key); /* for the records that are appended from now on; the keyring has it */
/*
 * Is a segment damaged, or has it another key than new records get?  Then *end is the position below which wal_trim
 * must delete.
 */
bool wal_has_unfit_segments(const struct wal *w, uint64_t *end);
void wal_tally_keys(const struct wal *w, struct key_tally *out); /* adds the used part of segments, and the batches */

#endif
