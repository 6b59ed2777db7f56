/*
 * chain: what the archive has of one partition: snapshots, and segments of the log that follow each other.
 *
 * A segment's name is its first slot, and each begins behind the one before.  So of several processes that archive the
 * same partition, one writes a segment, and the others find it there, check that it has what their log has, and go on
 * behind it.
 * Entries that no log has any more are a gap.  A segment without entries says so, and the log goes on behind it; but
 * only with a new snapshot can the archive restore what comes then.
 * The log of a partition that came from a split begins with the cut; what was before is in that of its parent
 * (lineage.h).
 */
#ifndef ARCHIVE_FORMAT_CHAIN_H
#define ARCHIVE_FORMAT_CHAIN_H

#include "format/archive.h"
#include "format/object.h"

#define CHAIN_WRITERS_MAX 8 /* processes that archive a partition at the same time: so many segments may overlap */

struct chain {
	uint64_t table, group;
	uint64_t next;  /* the first slot that no segment has; 0: the first snapshot decides it */
	uint64_t whole; /* from that slot on there is no gap.  Later than `snapshot`: a new one is needed */
	uint8_t before[OBJECT_SUM_BYTES]; /* the checksum of the last segment; zeros: there is none */
	uint64_t number; /* of the last segment: one more than that of the segment before it; 0: none has one */
	uint64_t time;   /* of the last entry that is archived; 0: there is none since the snapshot */
	uint64_t quiet;  /* so many of the last entries have changed no row */
	uint64_t snapshot, snapshot_bytes; /* slot and size of the newest whole snapshot; 0: there is none */
	uint64_t snapshot_time;
	bool begins;    /* there is a gap before that snapshot, or nothing */
	uint64_t bytes; /* of the segments since */
	uint64_t first; /* it came from a split: its log begins there, and the archive has what was before.  0: else */
	/* No segment says these, so they stay when another process appends one.  The next snapshot clears them. */
	bool due;    /* a new snapshot is needed */
	bool broken; /* and what is before it counts as a gap */
};

/* Reads what is there.  0, or an exit code after saying why. */
int chain_load(struct archive *a, uint64_t table, uint64_t group, struct chain *out);
/*
 * The same of a partition that came from a split, has no snapshot yet, and needs none, because the archive has what was
 * before its first slot.
 */
int chain_load_split(struct archive *a, uint64_t table, uint64_t group, uint64_t first, struct chain *out);

/* Has it no gap since it came from a split?  Then no snapshot is needed to restore what was before the first one. */
static inline bool chain_continues_parent(const struct chain *c)
{
	return c->first > 0 && c->whole == c->first;
}

/* The newest whole snapshot that is as of `time` or earlier (UINT64_MAX: the newest).  *slot = 0: there is none. */
int chain_snapshot(struct archive *a, const char *group, uint64_t time, uint64_t *slot, struct buf *end);

/* Is there a gap before the snapshot with this head, or nothing? */
bool chain_has_gap_before(struct bytes end);

/*
 * Append the entries of the slots from c->next on, each with its length in front; at least one.  If another process was
 * faster, the chain is then as that one left it, which may be in the middle of these entries.  A segment that is
 * damaged is written again.
 * 0, or an exit code after saying why.
 */
int chain_append(struct archive *a, struct chain *c, struct bytes entries);
/* The entries before that slot are lost; they were later than `after`.  The same. */
int chain_append_gap(struct archive *a, struct chain *c, uint64_t slot, uint64_t after);

/* Is this segment a gap? */
bool chain_is_gap(struct bytes head);

#endif
