/*
 * wal_recover: read a whole log and find where it ends; a part of wal (the rules are in ddb-wal(5), RECOVERY).
 * Does not: write.
 */
#ifndef NODE_LOG_WAL_RECOVER_H
#define NODE_LOG_WAL_RECOVER_H

#include "log/wal.h"

struct wal_segment {
	uint64_t seq, first, salt;
	struct keyring_stamp stamp;
	struct cipher *cipher; /* owned; NULL: the segment is plain */
	bool damaged;          /* it takes no more batches, and is trimmed early */
};

struct wal_found {
	enum wal_verdict verdict;
	struct wal_segment *segments; /* oldest first; the caller frees it, and the ciphers */
	size_t n;
	uint64_t end;      /* position behind the last sound record */
	uint64_t redo;     /* the highest redo point */
	uint32_t chain;    /* its chain value */
	uint64_t next_seq; /* of the segment to write next */
	bool next_there;   /* that file exists, prepared but unused */
	bool torn;         /* remains of a batch lie behind the end */
};

void wal_recover(const struct wal_io *io, const struct wal_options *options,
                 void (*visit)(void *arg, const struct wal_record *r), void *arg, struct wal_found *out);
/*
 * Reads a log by the same rules, for a tool that wants all records that are left.  It takes the log of any node, syncs
 * nothing, and goes on past every loss, each of which it logs.  So it also visits the files before a missing one.
 * The verdict is WAL_CLEAN only if no synced record is missing or damaged.  out->segments is NULL.
 *   load_key  is called for a key that the keyring does not have; it returns false after logging why it has failed
 */
void wal_recover_salvage(const struct wal_io *io, bool (*load_key)(void *arg, uint64_t key),
                         void (*visit)(void *arg, const struct wal_record *r), void *arg, struct wal_found *out);
/* wal_segment_unseal for a sound record of s, in place.  It logs a failure. */
bool wal_recover_unseal(const struct wal_segment *s, const struct wal_segment_record *record, uint8_t *body);

#endif
