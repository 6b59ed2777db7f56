/*
 * chain: the end of one partition's archive, which consists of snapshots and of consecutive segments of its log.
 *
 * A writer loads a chain from the manifest, and stages what it adds: the objects are uploaded, but their rows wait for
 * a commit.  The edit of that commit calls chain_check and chain_enter, and chain_settle follows its success.
 * Entries that no replica has any more are a gap, which is a segment without entries.  The log continues after a gap,
 * but later times are restorable only from a new snapshot.
 * The log of a child partition begins at the split.  Earlier entries are in its parent's log (lineage.h).
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef ARCHIVE_FORMAT_CHAIN_H
#define ARCHIVE_FORMAT_CHAIN_H

#include "format/archive.h"
#include "format/object.h"
#include "manifest/coverage.h"
#include "manifest/row_list.h"

#define CHAIN_OUTDATED (-3) /* instead of an exit code: the archive has changed, so load the chain again */
#define CHAIN_DIR "t/%016" PRIx64 "/g/%016" PRIx64 "/"
/* For archive_match: the rows of a snapshot.  The numbers are the table, the group, the slot, and the part. */
#define CHAIN_PART_PATTERN "t/#/g/#/snap/#/%"
#define CHAIN_END_PATTERN "t/#/g/#/snap/#/end"

struct chain {
	uint64_t table, group;
	uint64_t next;  /* the first slot that is not archived; 0: the first snapshot will decide it */
	uint64_t whole; /* no gap from this slot on; if it is after `snapshot`, a new one is needed */
	uint64_t time;  /* of the last archived entry; 0: unknown */
	uint64_t quiet; /* how many of the last entries have changed no row */
	uint64_t snapshot, snapshot_bytes; /* slot and size of the newest snapshot; 0: none */
	uint64_t snapshot_time;
	uint64_t bytes; /* of the segments after it */
	uint64_t first; /* of a child whose parent is archived: the first slot of its log; otherwise 0 */
	/* The caller may set these two, and a snapshot clears them. */
	bool due;    /* a new snapshot is needed */
	bool broken; /* the log since the last one cannot be replayed */

	uint8_t before[OBJECT_SUM_BYTES]; /* for format 1: the checksum of the last segment; zeros: unknown */
	uint64_t number;                  /* for format 1: its sequence number */

	/* The fields above include what is staged. */
	struct row_list staged;
	uint64_t staged_bytes;         /* of the entries and items in its objects */
	struct coverage_intent intent; /* that must be committed with these rows; last = 0: none */
	struct chain_commit {          /* the reasons for it */
		uint64_t slot, time;
	} *commit;
	size_t commits, commit_room;
	struct chain_stored { /* the chain without them */
		uint64_t next, whole, snapshot;
		/* The first slot of the last segment, if the chain has not grown since its loading. */
		uint64_t last_row;
		bool due, broken;
	} stored;
	uint64_t found; /* private: `next` in the manifest that chain_check has seen */
};

/*
 * first: for a child partition that needs no snapshot, the slot up to which its parent is archived; otherwise 0.  Call
 * chain_fini in either case.
 */
int chain_load(struct archive *a, uint64_t table, uint64_t group, uint64_t first, struct chain *out);
void chain_fini(struct chain *c); /* discards what is staged */

/* Is the log of a child unbroken since the split?  Then its parent's archive serves as its first snapshot. */
static inline bool chain_continues_parent(const struct chain *c)
{
	return c->first > 0 && c->whole == c->first;
}

/* Can the end of the log be restored only after a new snapshot? */
static inline bool chain_awaits_snapshot(const struct chain *c)
{
	return c->broken || (!chain_continues_parent(c) && (c->snapshot == 0 || c->whole > c->snapshot));
}

/*
 * Find the newest snapshot as of `time` or earlier whose slot is not after `last`, and replace *end by its head.
 * *slot = 0: there is none.
 */
int chain_find_snapshot(struct archive *a, uint64_t table, uint64_t group, uint64_t time, uint64_t last, uint64_t *slot,
                        struct buf *end);
/* The latest time up to `limit` at which a segment begins or ends; 0: there is none, or it cannot be read. */
uint64_t chain_time_before(struct archive *a, const struct chain *c, uint64_t limit);

struct chain_entries {
	uint64_t count; /* 0 if one is malformed */
	uint64_t first_time, last_time;
	uint64_t quiet;        /* how many of the last ones change no row */
	uint64_t first_commit; /* the earliest commit timestamp; UINT64_MAX if there is none */
};

struct chain_entries chain_scan(struct bytes entries); /* each with a length prefix */

/*
 * Stage a segment with the entries from slot c->next on: at least one, each with a length prefix.  In a folder of
 * format 1 it counts at once, and the result is CHAIN_OUTDATED if another process was faster.
 */
int chain_add_entries(struct archive *a, struct chain *c, struct bytes entries);
/* The same for a gap: the entries before `slot` are lost, and they were later than `after`. */
int chain_add_gap(struct archive *a, struct chain *c, uint64_t slot, uint64_t after);
/* Stage a snapshot, given the rows of its parts and the head of its end. */
void chain_add_snapshot(struct chain *c, const struct row_list *parts, struct bytes end);
/* The snapshot that is staged next may show a part of a transaction with this commit timestamp. */
void chain_add_intent(struct chain *c, uint64_t time);
/* The same for the commits among the entries that are staged next.  Returns false if there is none. */
bool chain_add_intents(struct chain *c, struct bytes entries);

/*
 * For an edit.  CHAIN_OUTDATED: the staged rows do not continue this manifest, or it lacks what c has stored.
 * In format 1 the segments count already, and a check takes listings.  So there it is made only for a snapshot,
 * or if the edit begins or ends a period of the table.
 */
int chain_check(struct archive *a, struct chain *c, bool changes_periods);
int chain_enter(struct archive *a, const struct chain *c);
/* The part of c->intent that concerns what chain_enter adds to the manifest; last = 0: none. */
struct coverage_intent chain_new_intent(const struct chain *c);
void chain_settle(struct chain *c);

#endif
