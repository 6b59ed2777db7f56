/* change_log_impl: what the files of change_log share, and what the rest of replica/ calls. */
#ifndef NODE_REPLICA_CHANGE_LOG_CHANGE_LOG_IMPL_H
#define NODE_REPLICA_CHANGE_LOG_CHANGE_LOG_IMPL_H

#include "proto/entry.h"
#include "proto/msg.h"
#include "replica/change_log/change_log.h"
#include "store/store.h"
#include "store/system_row.h"

#define CHANGE_LOG_ENTRY_END 255u /* as the ordinal in a position: after all items of the entry */

/* Within this folder a position is one number: the time of the entry, followed by one byte for the ordinal. */
static inline uint64_t change_log_at(uint64_t time, unsigned ordinal)
{
	if (time > UINT64_MAX >> 8)
		return UINT64_MAX;
	return time << 8 | (ordinal < CHANGE_LOG_ENTRY_END ? ordinal : CHANGE_LOG_ENTRY_END);
}

static inline uint64_t change_log_after(uint64_t time)
{
	return change_log_at(time, CHANGE_LOG_ENTRY_END);
}

static inline uint64_t change_log_time(uint64_t position)
{
	return position >> 8;
}

static inline uint16_t change_log_ordinal(uint64_t position) /* as messages have it */
{
	return (uint8_t)position == CHANGE_LOG_ENTRY_END ? UINT16_MAX : (uint8_t)position;
}

/* How far the repair of a segment's holes has come.  New damage begins it again. */
enum change_log_holes {
	HOLES_UNEXAMINED, /* they may be wider than the loss */
	HOLES_SOUGHT,     /* the sources are being asked */
	HOLES_NOT_FOUND,  /* no source has the records; the log may make them again */
	HOLES_LOST,
};

struct change_log_segment {
	uint32_t number;
	uint64_t stream; /* the stream's label */
	uint64_t start;  /* it has the changes after this position, which lies within an entry only after a gap */
	uint64_t begin;  /* the time of that position */
	uint64_t newest; /* time of the last change here, or begin */
	uint64_t last;   /* position of that change, or of the end of its entry if the ordinal is unknown */
	uint64_t ended;  /* when the stream ended; 0: it has not */
	uint64_t bytes;
	/* The position up to which it has all changes.  0: up to the next segment, or it is still being written. */
	uint64_t reach;
	uint64_t readable; /* the position up to which the store has applied its batches */
	/* Ordinals of the last change that streams show at these times; 0: there is none, or it is unknown. */
	uint8_t trimmed_n; /* at begin, in a segment that was trimmed */
	uint8_t newest_n;
	/* About the gap before it.  The first segment has a gap before it if one of these is set. */
	bool is_short; /* the changes are being sought */
	bool lost;     /* no source had them */
	enum change_log_holes holes;
	/* The store takes the numbers of a segment's batches for slots. */
	uint64_t batch;    /* the last one that was submitted */
	uint64_t unsynced; /* the last one that a replay of the log would not make again; 0: that is durable */
	bool checkpointing;
};

/* The replica may lack changes after the position `after`, up to and including `until`. */
struct change_log_gap {
	uint64_t after, until;
	size_t segment;         /* the index of the segment that has the hole, or that follows the gap */
	bool is_hole;           /* else it lies between two segments, or before the first */
	bool lost;              /* a search has ended without the changes */
	enum msg_missed missed; /* what a reader is told.  COPYING also if a new source has not been asked yet */
};

struct change_log_copy; /* change_log_copy.c */

/* A record's content (ddb-stream(5)): a `change`, and what a peer needs besides. */
struct change_log_change {
	struct msg_change m; /* kind 0: the write has changed nothing, so streams do not show it */
	struct bytes key;    /* n = 0: it is not a write of this region to a global table, and has no version */
	uint64_t version_us;
	uint32_t region;
};

struct change_log_record { /* offsets into change_log_rows.memory: the key, then the row */
	size_t at, key_n, row_n;
};

struct change_log_rows { /* changes on their way to the store */
	struct buf memory;
	struct change_log_record *v;
	size_t n, cap;
	size_t bytes;     /* size of the previous batch, as a hint for allocation */
	uint64_t newest;  /* time of the last change */
	uint8_t newest_n; /* as in a segment */
};

struct change_log_entry { /* an entry on its way to the store */
	uint64_t slot;
	const struct entry *e;
	bool had;         /* a replay: its changes were recorded before the restart */
	uint16_t ordinal; /* of the item recorded last */
	bool switches;    /* it turns the stream on or off, so it must end its batch */
	struct {
		size_t rows, bytes;
		uint64_t newest, on, latest, switched;
		uint8_t newest_n;
	} before; /* the change log without this entry */
};

enum change_log_loading {
	CHANGE_LOG_UNLOADED,
	CHANGE_LOG_HIDDEN, /* damage hides which stream the group has, so no records are made */
	CHANGE_LOG_LOADED,
};

struct change_log {
	struct change_log_segment *v; /* by start; new changes go to the last one */
	size_t n;
	uint32_t next;     /* number of the next segment */
	bool half_dropped; /* a crash may have interrupted change_log_drop; change_log_tidy clears this */
	uint32_t
		*broken; /* numbers of the unusable segments that recovery has found, and that are still in the store */
	size_t broken_n;
	bool unmarked; /* the gaps that these leave are not marked yet */

	/* as of the newest entry that is on its way to the store (submitted.slot) */
	enum change_log_loading loading; /* of the next three */
	uint64_t on;                     /* label of the enabled stream; 0: none */
	uint64_t latest;                 /* label of the newest stream, enabled or not */
	uint64_t reached;                /* no records are made up to this time */

	bool emptied; /* the table is deleted, and the store was told to remove the items */

	/* for the next batch */
	struct change_log_rows rows;
	uint64_t switched; /* when the last entry turned the stream on or off; 0: it did not */
	struct buf row;    /* scratch memory */

	/* the search for missing changes (change_log_copy.c) */
	struct change_log_copy *copy; /* owned; NULL: no pass is under way */
	uint64_t copy_due;            /* the earliest time for the next pass */
	bool retries;                 /* it is time to seek lost changes again */
	uint64_t asked_non_members;   /* change_log_gap_non_members, as of the last pass in which all responded */
};

/* --- change_log_record.c */
struct system_key change_log_key(uint64_t time, uint16_t ordinal);
struct system_key change_log_key_at(uint64_t position);
uint64_t change_log_position(struct bytes key);   /* of a record */
uint64_t change_log_before_key(struct bytes key); /* the highest position whose key is less than this one */
/* The keys of the positions after `after`, up to and including `until`.  The range points into *keys. */
struct hole change_log_range(uint64_t after, uint64_t until, struct system_key keys[2]);
bool change_log_change_get(struct bytes raw, struct change_log_change *out); /* false: it is malformed */
/* Append to list what a page has of a record for this reader.  False: nothing. */
bool change_log_change_list(struct bytes raw, enum change_log_reader reader, struct buf *list);
void change_log_rows_add(struct change_log_rows *r, const struct change_log_change *c);
/*
 * Store in each row the position of the one before it, and `previous` in the first, if the format level allows links.
 * Returns the position of the last row.
 */
uint64_t change_log_rows_link(const struct node *n, struct change_log_rows *r, uint64_t previous);
void change_log_rows_clear(struct change_log_rows *r);
/*
 * Record the changes of the next entry for the store: call the first function once, then the second for each row.  That
 * returns the key's old state if it looked it up, which saves the store a lookup.
 */
struct change_log_entry change_log_record_entry(const struct group *g, uint64_t slot, const struct entry *e);
struct store_was change_log_record_row(struct node *n, struct group *g, struct change_log_entry *h,
                                       const struct entry_row *row);
void change_log_record_undo(struct group *g, const struct change_log_entry *h); /* a read of that entry has missed */
/* For a caller that has the old images: call the first with each row, and the second if that returns true. */
bool change_log_record_next(struct change_log_entry *at, const struct entry_row *row);
void change_log_record_write(struct change_log_rows *out, const struct change_log_entry *at,
                             const struct entry_row *row, struct bytes old);
/* Have the store fetch the old images that a later entry will need.  Returns their number. */
size_t change_log_record_prefetch(struct node *n, struct group *g, uint64_t slot, const struct entry *e);

/* --- change_log.c */
/*
 * Does the format level allow links, and gaps after the first record?
 * See cmd/ddb-node/replica/change_log/DESIGN, Below format level 11.
 */
bool change_log_keeps_gaps(const struct node *n);
/* Below that level a gap costs the segments before it.  Give up the first `count`, which may be all. */
void change_log_cut(struct node *n, struct group *g, size_t count);
/* Recovery has found this segment in the store. */
void change_log_found(struct node *n, struct group *g, uint64_t id, const struct store_meta *m);
void change_log_load(struct node *n, struct group *g); /* find out which stream the group has, unless known */
/* An entry writes the system row that defines indexes and stream.  True: it turns a stream on or off. */
bool change_log_define(struct group *g, struct bytes definition, uint64_t time);
/* give the store the recorded changes; call it before their entries are submitted */
void change_log_submit(struct node *n, struct group *g);
void change_log_forget(struct group *g);               /* discard them instead */
void change_log_drop(struct node *n, struct group *g); /* all segments, because the rows are dropped */
/* Mark the gaps that broken segments or a crash have left.  It needs no rows; change_log_load includes it. */
void change_log_tidy(struct node *n, struct group *g);
/*
 * A snapshot is about to replace the rows.  Record how far the change log reaches, so that the entries which the
 * snapshot skips become a gap.  True: that is durable; else call it again.
 */
bool change_log_seal(struct node *n, struct group *g);
/* The records of the entry after `submitted`, which has this time, cannot be made.  Leave a gap for them. */
void change_log_skip(struct node *n, struct group *g, uint64_t time);
void change_log_fini(struct node *n, struct group *g);
void change_log_tick(struct node *n);
uint64_t change_log_retention_begins(struct node *n);                /* changes before this time have expired */
void change_log_trim(struct node *n, struct group *g, size_t count); /* the oldest segments and the gap after them */
/* Insert an empty segment at index `at`, with the stream, start, end and flags of `like`. */
struct change_log_segment *change_log_insert(struct node *n, struct group *g, size_t at,
                                             struct change_log_segment like);
/* Store the segment's description.  The change log is not complete until change_log_sync has made it durable. */
void change_log_commit(struct node *n, const struct group *g, struct change_log_segment *c);
bool change_log_sync(struct node *n, struct group *g); /* true: all that was committed is durable; else call it again */
void change_log_drop_first(struct node *n, struct group *g, size_t count); /* it marks no gap */
void change_log_drop_broken(struct node *n, struct group *g);
/* Store its description and more rows.  Takes ownership of rows->memory. */
void change_log_write(struct node *n, const struct group *g, struct change_log_segment *c,
                      struct change_log_rows *rows);
/* The rows are all that c has between the two positions: store them, and close its holes there.  Takes the memory. */
void change_log_mend(struct node *n, const struct group *g, struct change_log_segment *c, struct change_log_rows *rows,
                     uint64_t after, uint64_t until);
/* Events of the store, about the segment with this number. */
void change_log_applied(struct group *g, uint32_t segment, const struct store_meta *m);
void change_log_checkpointed(struct group *g, uint32_t segment, uint64_t batch);
void change_log_holed(struct group *g, uint32_t segment);
/* Does the group have its rows, with no snapshot about to replace them?  If so, this loads the change log. */
bool change_log_is_ready(struct node *n, struct group *g);

/* --- change_log_gap.c */
bool change_log_gap_is_before(const struct change_log *h, size_t segment);
/* Find the first gap that ends after the position.  False: there is none. */
bool change_log_gap_after(struct node *n, const struct group *g, uint64_t position, struct change_log_gap *out);
bool change_log_gap_concerns(const struct change_log *h, const struct change_log_gap *gap, uint64_t stream);
uint64_t change_log_gap_non_members(const struct group *g);                 /* a hash of that list; 0: it is empty */
enum msg_history change_log_history(struct node *n, const struct group *g); /* durable or not; it must be loaded */
/* Is it durable and complete, except for changes that have expired or are not after this time? */
bool change_log_covers(struct node *n, struct group *g, uint64_t after);
void change_log_report(struct node *n, struct group *g, struct msg_group_state *out); /* sets its fields */

/* --- change_log_read.c */
/*
 * Append the segment's changes after the position in *out, up to the position `end`.  No hole may lie between them.
 * False: the page is full, or a read has missed.
 */
bool change_log_read_segment(struct node *n, const struct group *g, const struct change_log_segment *c,
                             const struct change_log_query *q, uint64_t end, uint32_t *count,
                             struct change_log_page *out);

/* --- change_log_copy.c */
void change_log_copy_tick(struct node *n);
void change_log_copy_on_part(struct node *n, struct bytes body);
void change_log_copy_stop(struct group *g);

#endif
