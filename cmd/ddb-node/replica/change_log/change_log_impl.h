/* change_log_impl: what the files of history share, and what the other files of this folder ask of them. */
#ifndef NODE_REPLICA_CHANGE_LOG_CHANGE_LOG_IMPL_H
#define NODE_REPLICA_CHANGE_LOG_CHANGE_LOG_IMPL_H

#include "proto/entry.h"
#include "proto/msg.h"
#include "replica/change_log/change_log.h"
#include "store/store.h"
#include "store/system_row.h"

struct change_log_segment {
	uint32_t number;
	bool damaged;    /* only until the history is settled */
	uint64_t stream; /* its label */
	uint64_t begin;  /* all changes behind that time are here or in later chapters */
	uint64_t newest; /* the time of the last one here, or begin */
	uint64_t ended;  /* the stream ended then; 0: it goes on */
	uint64_t bytes;
	bool is_short; /* other replicas may have what came before */
	bool coming;   /* it is being copied from one, and does not count yet */
};

struct change_log_copy; /* change_log_copy.c */

struct change_log_record { /* in the memory of change_log_rows: the key, then the row */
	size_t at, key_n, row_n;
};

struct change_log_rows { /* changes on their way to the store */
	struct buf memory;
	struct change_log_record *v;
	size_t n, cap;
	size_t bytes;    /* of the last that the store got: the next may have as much */
	uint64_t newest; /* time of the last one */
};

struct change_log_entry { /* an entry on its way to the store */
	uint64_t slot;
	const struct entry *e;
	bool had;         /* the history has its changes since before the node started */
	uint16_t ordinal; /* of the last row that counts */
	bool switches;    /* it turns the stream on or off, and the batch must end with it */
};

struct change_log {
	struct change_log_segment *v; /* by number; only the last one is written */
	size_t n;
	uint32_t next; /* the number of the next one */

	/* as of the newest entry that is on its way to the store (submitted.slot) */
	bool known;       /* else look it up (change_log_load) */
	uint64_t on;      /* the label of the stream that the group has; 0: none */
	uint64_t latest;  /* of the last one that it had */
	uint64_t reached; /* the chapters had all changes up to then when the node started */

	bool emptied; /* the table is deleted, and the store was told to remove the items */

	/* for the next batch */
	struct change_log_rows rows;
	uint64_t switched;            /* the last entry has turned the stream on or off; 0: it has not */
	struct buf row;               /* scratch memory */
	struct change_log_copy *copy; /* owned; NULL: none is under way */
};

/* --- change_log_record.c */
struct system_key change_log_key(uint64_t time, uint16_t ordinal);
void change_log_position(struct bytes key, uint64_t *time, uint16_t *ordinal);
void change_log_rows_add(struct change_log_rows *r, const struct msg_change *m);
void change_log_rows_clear(struct change_log_rows *r);
/*
 * Note what the next entry for the store changes, row by row.  Each call says what the store knows of the key by then,
 * if that was looked up.
 */
struct change_log_entry change_log_record_entry(struct node *n, struct group *g, uint64_t slot, const struct entry *e);
struct store_was change_log_record_row(struct node *n, struct group *g, struct change_log_entry *h,
                                       const struct entry_row *row);

/* --- history.c */
/* At the start: the store has this chapter. */
void change_log_found(struct node *n, struct group *g, uint64_t id, const struct store_meta *m);
void change_log_load(struct node *n, struct group *g);  /* know which stream the group has */
void change_log_begin(struct node *n, struct group *g); /* the group is new, by a split: nobody has what came before */
/* the system row with the indexes; true: another stream */
bool change_log_define(struct group *g, struct bytes definition, uint64_t time);
void change_log_submit(struct node *n, struct group *g); /* the store is about to get the entries that were noted */
void change_log_forget(struct group *g);                 /* it will not get them */
/* all of it: a snapshot takes the place of the rows, or the group goes */
void change_log_drop(struct node *n, struct group *g);
void change_log_fini(struct node *n, struct group *g);
void change_log_tick(struct node *n);
/* what comes then begins a new one */
bool change_log_is_full(const struct node *n, const struct change_log_segment *c, uint64_t time);
/* give the store what is known of it, */
void change_log_save(struct node *n, const struct group *g, const struct change_log_segment *c);
/* and its next rows, which it takes */
void change_log_write(struct node *n, const struct group *g, struct change_log_segment *c,
                      struct change_log_rows *rows);
/* Adds the changes of a chapter behind the position of out.  False: out is full. */
bool change_log_read_segment(struct node *n, const struct group *g, const struct change_log_segment *c,
                             const struct change_log_query *q, uint32_t *count, struct change_log_page *out);
/* the rows are there, and no snapshot is about to replace them */
bool change_log_is_ready(struct node *n, struct group *g);

/* --- change_log_copy.c */
void change_log_copy_tick(struct node *n);
void change_log_copy_on_want(struct node *n, struct bytes body);
void change_log_copy_on_part(struct node *n, struct bytes body);
void change_log_copy_applied(struct group *g, uint32_t segment); /* the store has applied a batch of it */
void change_log_copy_stop(struct node *n, struct group *g);
void change_log_copy_fini(struct node *n, struct group *g); /* only memory */

#endif
