/* repair_impl: what the files of this folder share.  Private to them. */
#ifndef NODE_REPLICA_REPAIR_REPAIR_IMPL_H
#define NODE_REPLICA_REPAIR_REPAIR_IMPL_H

#include "replica/repair/row_patch.h"
#include "replica/repair/sources.h"
#include "replica/replica_impl.h"

#define REPAIR_PAUSE_DIVISOR 4u /* of retry_us, before sources that were behind are asked again */
/* A step reads more of the log than a batch has, so it catches up with the store. */
#define REPAIR_STEP_SLOTS (2 * STORE_BATCH_ROWS)
#define REPAIR_STEP_BYTES (2 * STORE_BATCH_BYTES)

/* Asks the sources for a range of keys, one after the other, until one gives it. */
struct canvass {
	uint64_t id; /* 0: none is open */
	bool changes;
	uint64_t slot;
	struct buf from, until, have; /* these five as in msg_repair_ask */
	struct attempt reading;
	bool has_place;         /* among CANVASSES_MAX */
	uint32_t source, asked; /* a counter for sources_at; how many sources have had their turn */
	uint32_t count;         /* of the sources that take these turns, */
	uint64_t listed;        /* and their list, for sources_changed */
	struct source to;       /* whose response is awaited; replica 0: nobody's */
	uint64_t due;           /* when that wait ends; if none is open, when the next may begin */
	unsigned silences;      /* canvasses in a row that have failed with a silent source */
	/* If it has failed: */
	bool unsure;       /* a source may yet have the rows */
	bool silent;       /* one has not responded */
	uint32_t earlier;  /* a member whose version cannot be asked; 0: none */
	uint64_t behind;   /* the newest slot before `slot` as of which a source has the rows; 0: none */
	struct buf lacked; /* the sources that lack the rows do so at least up to this key; empty: to the end */
};

struct repair_rows {
	struct canvass canvass;
	struct buf at;          /* this pass over the holes goes on here */
	bool unsure;            /* of a range that it has skipped, */
	uint64_t behind;        /* and the highest canvass.behind of these */
	bool fetching;          /* the pass is at its end, and tries to extend the log back to `behind` */
	bool lost;              /* the last pass has found that no source can supply what is left */
	uint64_t failed_at;     /* of the first canvass that has failed since the last progress; 0: none has */
	struct row_patch patch; /* if it is open: as of `slot` */
	uint64_t slot, patch_at;
	uint32_t patch_from;
	uint32_t snapshot_from; /* who is asked for a snapshot, until snapshot_until */
	uint64_t snapshot_until;
};

struct repair_survey {        /* finds out which records of a segment are really missing */
	uint64_t batch;       /* the segment's last one when the survey began; 0: none is under way */
	uint64_t last, bytes; /* of the segment then; bytes: less the records up to `upto` */
	uint64_t after, upto; /* no record is missing between these positions; the survey has come to `upto` */
	struct holes *intact; /* the earlier ranges in which none is missing */
	struct attempt reading;
};

struct repair_replay {          /* makes the records of a segment again, from a complete log */
	struct row_patch items; /* as of `slot`; not open: no replay is under way */
	uint64_t slot, time;    /* time: of the last write up to there */
	uint64_t newest;        /* of the segment when the replay began */
	uint64_t previous;      /* the position of the last record that it has made */
};

struct repair_changes {
	uint32_t segment; /* that the next two are about */
	struct repair_survey survey;
	struct repair_replay replay;
	struct canvass borrowing; /* for the records of entries that we cannot apply */
	uint64_t stalled;         /* the slot of the first such entry */
	struct row_patch borrowed;
};

struct repair {
	struct repair_rows rows;
	struct repair_changes changes;
	struct attempt loading;
	bool was_lost;                       /* the rows counted as lost, until the sources changed */
	bool holed;                          /* false: only reads have failed so far */
	uint64_t refusing_since, refused_at; /* requests, because of the damage; 0: never */
	uint64_t bytes;                      /* received */
};

/* --- repair.c */
struct repair *repair_of(struct node *n, struct group *g); /* creates it if needed */

/* --- canvass.c */
/*
 * Reads what remains of the range of rows, as far as one message takes it, and opens c for that part.
 * False: it has to wait for its turn, or for the disk.
 */
bool canvass_compare(struct node *n, struct group *g, struct canvass *c, struct hole range);
void canvass_open(struct node *n, struct canvass *c, struct hole range);
bool canvass_fails(struct node *n, struct group *g,
                   struct canvass *c); /* asks on.  True: all were asked; c is closed */
/*
 * m has c's id.  True: it has the rows, which are now in out, and c is closed.  If out was open, it must end where the
 * range of c begins, and is extended.
 */
bool canvass_take(struct node *n, struct canvass *c, const struct msg_repair_told *m, struct row_patch *out);
void canvass_close(struct node *n, struct canvass *c);
void canvass_fini(struct node *n, struct canvass *c);

/* --- repair_rows.c */
void repair_rows_forget(struct node *n, struct group *g); /* the work so far; a new pass begins */
bool repair_rows_run(struct node *n, struct group *g);    /* false: the rows have no hole */
void repair_rows_take(struct node *n, struct group *g, const struct msg_repair_told *m);

/* --- repair_changes.c */
bool repair_changes_holed(const struct node *n, const struct group *g); /* holes that are given up do not count */
void repair_changes_forget(struct repair_changes *r);                   /* the work on a segment */
bool repair_changes_run(struct node *n, struct group *g);               /* false: there is nothing to do */
/* The timestamp of the next entry, if the replica cannot apply it for lack of an old image; otherwise 0. */
uint64_t repair_changes_stalled_time(struct node *n, struct group *g);
void repair_changes_take(struct node *n, struct group *g, const struct msg_repair_told *m);

/* --- repair_replay.c */
/* Goes on through the log, and opens `records` with those of c up to there.  False: the log lacks an entry. */
bool repair_replay_step(struct node *n, struct group *g, struct repair_replay *r, const struct change_log_segment *c,
                        struct row_patch *records);

#endif
