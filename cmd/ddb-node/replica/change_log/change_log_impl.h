/* change_log_impl: what the files of change_log share, and what the rest of replica/ calls. */
#ifndef NODE_REPLICA_CHANGE_LOG_CHANGE_LOG_IMPL_H
#define NODE_REPLICA_CHANGE_LOG_CHANGE_LOG_IMPL_H

#include "proto/entry.h"
#include "proto/msg.h"
#include "replica/change_log/change_log.h"
#include "store/store.h"
#include "store/system_row.h"

struct change_log_segment {
	uint32_t number;
	bool damaged;    /* found damaged at the start; change_log_load drops it */
	uint64_t stream; /* the stream's label */
	uint64_t begin;  /* all changes after this time are here or in later segments */
	uint64_t newest; /* time of the last change here, or begin */
	uint64_t ended;  /* when the stream ended; 0: it has not */
	uint64_t bytes;
	/* Ordinals of the last change that streams show at these times; 0: there is none, or it is unknown. */
	uint8_t trimmed_n; /* at begin, in a segment that was trimmed */
	uint8_t newest_n;
	bool is_short; /* other replicas may have older changes */
	bool coming;   /* it is being copied, and is not readable yet */
	bool lost;     /* no member had the older changes */
	/* The store takes the numbers of a segment's batches for slots. */
	uint64_t batch;    /* the last one that was submitted */
	uint64_t unsynced; /* the last one that a replay of the log would not make again; 0: that is durable */
	bool checkpointing;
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

struct change_log {
	struct change_log_segment *v; /* by number; only the last one is written */
	size_t n;
	uint32_t next;      /* number of the next segment */
	bool half_dropped;  /* a crash may have interrupted change_log_drop; change_log_load clears this */
	uint32_t *detached; /* numbers of the segments that have left v, and are still in the store */
	size_t detached_n;

	/* as of the newest entry that is on its way to the store (submitted.slot) */
	bool known;       /* the next three are loaded (change_log_load) */
	uint64_t on;      /* label of the enabled stream; 0: none */
	uint64_t latest;  /* label of the newest stream, enabled or not */
	uint64_t reached; /* all changes up to this time were there at loading */

	bool emptied; /* the table is deleted, and the store was told to remove the items */

	/* for the next batch */
	struct change_log_rows rows;
	uint64_t switched;            /* when the last entry turned the stream on or off; 0: it did not */
	struct buf row;               /* scratch memory */
	struct change_log_copy *copy; /* owned; NULL: none is under way */
};

/* --- change_log_record.c */
struct system_key change_log_key(uint64_t time, uint16_t ordinal);
void change_log_position(struct bytes key, uint64_t *time, uint16_t *ordinal);
bool change_log_change_get(struct bytes raw, struct change_log_change *out); /* false: it is malformed */
/* Append to list what a page has of a record for this reader.  False: nothing. */
bool change_log_change_list(struct bytes raw, enum change_log_reader reader, struct buf *list);
void change_log_rows_add(struct change_log_rows *r, const struct change_log_change *c);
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
/* Recovery has found this segment in the store. */
void change_log_found(struct node *n, struct group *g, uint64_t id, const struct store_meta *m);
void change_log_load(struct node *n, struct group *g); /* find out which stream the group has, unless known */
/* An entry writes the system row that defines indexes and stream.  True: it turns a stream on or off. */
bool change_log_define(struct group *g, struct bytes definition, uint64_t time);
/* give the store the recorded changes; call it before their entries are submitted */
void change_log_submit(struct node *n, struct group *g);
void change_log_forget(struct group *g); /* discard them instead */
/* Drop all segments, because a snapshot replaces the rows or the group is dropped. */
void change_log_drop(struct node *n, struct group *g);
/*
 * Damage has taken records of c.  Drop it and all before it; they are then copied from the members, or reported as
 * lost.  If c is the last, the change log begins anew after `time`, which is not before submitted.clock.
 */
void change_log_give_up(struct node *n, struct group *g, struct change_log_segment *c, uint64_t time);
void change_log_fini(struct node *n, struct group *g);
void change_log_tick(struct node *n);
/* Must a change at this time go into a new segment? */
bool change_log_is_full(const struct node *n, const struct change_log_segment *c, uint64_t time);
/* Store the segment's description. */
void change_log_save(struct node *n, const struct group *g, struct change_log_segment *c);
/* The same, and the change log is not complete until change_log_sync has made the segment durable. */
void change_log_commit(struct node *n, const struct group *g, struct change_log_segment *c);
bool change_log_sync(struct node *n, struct group *g); /* true: all that was committed is durable; else call it again */
void change_log_drop_detached(struct node *n, struct group *g);
void change_log_checkpointed(struct group *g, uint32_t segment, uint64_t batch);
enum msg_history change_log_history(struct node *n, const struct group *g); /* durable or not; it must be loaded */
void change_log_report(struct node *n, struct group *g, struct msg_group_state *out); /* sets its fields */
/* Store its description and more rows.  Takes ownership of rows->memory. */
void change_log_write(struct node *n, const struct group *g, struct change_log_segment *c,
                      struct change_log_rows *rows);
/* Append the segment's changes after the position in *out.  False: the page is full, or a read has missed. */
bool change_log_read_segment(struct node *n, const struct group *g, const struct change_log_segment *c,
                             const struct change_log_query *q, uint32_t *count, struct change_log_page *out);
/* Does the group have its rows, with no snapshot about to replace them?  If so, this loads the change log. */
bool change_log_is_ready(struct node *n, struct group *g);

/* --- change_log_copy.c */
void change_log_copy_tick(struct node *n);
void change_log_copy_on_part(struct node *n, struct bytes body);
void change_log_copy_applied(struct group *g, uint32_t segment); /* the store has applied a batch of that segment */
uint64_t change_log_copy_bytes(const struct group *g);           /* received, and not readable yet */
void change_log_copy_stop(struct node *n, struct group *g);
void change_log_copy_fini(struct node *n, struct group *g); /* frees memory; drops nothing from the store */

#endif
