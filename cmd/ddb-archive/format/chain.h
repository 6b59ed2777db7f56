/*
 * chain: the log chain of one partition: its snapshots, and the consecutive segments of its log.
 *
 * A segment is named by its first slot, and begins where the previous one ends.  If several processes archive the same
 * partition, one of them creates the segment.  The others find it, check that it matches their log, and continue after
 * it.  A process that is behind may find the name free, because a merged segment has replaced it (segment.h).  Then it
 * continues after that one.  Two first pushes may begin chains that overlap; one that falls behind joins the other.
 * Entries that no replica has any more are a gap, which is recorded as a segment without entries.  The log continues
 * after a gap, but later times are restorable only from a new snapshot.
 * The log of a child partition begins at the split.  Earlier entries are in its parent's log (lineage.h).
 */
#ifndef ARCHIVE_FORMAT_CHAIN_H
#define ARCHIVE_FORMAT_CHAIN_H

#include "format/archive.h"
#include "format/object.h"

#define CHAIN_WRITERS_MAX 8 /* concurrent writers of a partition, and so overlapping segments */

struct chain {
	uint64_t table, group;
	uint64_t next;  /* the first slot that is not archived; 0: the first snapshot will decide it */
	uint64_t whole; /* no gap from this slot on; if it is after `snapshot`, a new one is needed */
	uint8_t before[OBJECT_SUM_BYTES];  /* checksum of the last segment; zeros: there is none */
	uint64_t number;                   /* sequence number of the last segment; 0: segments are not numbered */
	uint64_t time;                     /* of the last archived entry; 0: there is none since the snapshot */
	uint64_t quiet;                    /* how many of the last entries have changed no row */
	uint64_t snapshot, snapshot_bytes; /* slot and size of the newest complete snapshot; 0: none */
	uint64_t snapshot_time;
	bool begins;    /* that snapshot is the first, or follows a gap */
	uint64_t bytes; /* of the segments after it */
	uint64_t first; /* of a child whose parent is archived: the first slot of its log; otherwise 0 */
	/* These two are not stored, so they survive when another process appends a segment.  A snapshot clears them. */
	bool due;    /* a new snapshot is needed */
	bool broken; /* and the log before it counts as a gap */

	bool assumed; /* it is from a checkpoint (push/checkpoint.h), and the archive may have more */
};

/* Load the chain from the repository.  Returns 0, or an exit code after logging why. */
int chain_load(struct archive *a, uint64_t table, uint64_t group, struct chain *out);
/*
 * The same for a child partition that has no snapshot yet.  It needs none, because its parent is archived up to slot
 * `first`.
 */
int chain_load_split(struct archive *a, uint64_t table, uint64_t group, uint64_t first, struct chain *out);
/*
 * Give a chain that was loaded empty its first slot.  If other processes have archived anything, c continues after that
 * (*joined).  Otherwise it begins at `slot`, which the caller must have learned from the leader before this call.  A
 * process that began at an earlier slot is then still to push its log, and so reaches this one.
 */
int chain_begin(struct archive *a, struct chain *c, uint64_t slot, bool *joined);

/* Is the log of a child unbroken since the split?  Then its parent's archive serves as its first snapshot. */
static inline bool chain_continues_parent(const struct chain *c)
{
	return c->first > 0 && c->whole == c->first;
}

/* Find the newest complete snapshot as of `time` or earlier, and read its end object.  *slot = 0: there is none. */
int chain_snapshot(struct archive *a, const char *group, uint64_t time, uint64_t *slot, struct buf *end);

/* Is the snapshot with this end object the first, or does it follow a gap? */
bool chain_has_gap_before(struct bytes end);

/*
 * Append a segment with the entries from slot c->next on: at least one, each with a length prefix.  If another process
 * was faster, c continues after that one's segment, which may end in the middle of these entries.  A damaged segment of
 * the same name is replaced.  Returns 0, or an exit code after logging why.
 */
int chain_append(struct archive *a, struct chain *c, struct bytes entries);
/* Record that the entries before `slot` are lost, and that they were later than `after`.  Returns as chain_append. */
int chain_append_gap(struct archive *a, struct chain *c, uint64_t slot, uint64_t after);

/* If another process has stored the next segment, compare it with these entries, and advance past it. */
int chain_adopt(struct archive *a, struct chain *c, struct bytes entries, bool *adopted);
/*
 * A process that has found a snapshot without a log after it vouches only for the slots from there on.  Its segments
 * look like those after a gap.  So after adopting segments, take over that snapshot too, if there is one.
 */
int chain_adopt_snapshot(struct archive *a, struct chain *c);

/* Is this segment a gap? */
bool chain_is_gap(struct bytes head);
/* Are the entries well formed, and of the slots and times that the head names? */
bool chain_entries_match(struct bytes head, struct bytes entries);

#endif
