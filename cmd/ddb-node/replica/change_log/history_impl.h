/* history_impl: what the files of history share, and what the other files of this folder ask of them. */
#ifndef REPLICA_HISTORY_IMPL_H
#define REPLICA_HISTORY_IMPL_H

#include "proto/entry.h"
#include "proto/msg.h"
#include "replica/change_log/history.h"
#include "store/store.h"
#include "store/system_row.h"

struct chapter {
	uint32_t number;
	bool damaged;                            /* only until the history is settled */
	uint64_t stream;                         /* its label */
	uint64_t begin;                          /* all changes behind that time are here or in later chapters */
	uint64_t newest;                         /* the time of the last one here, or begin */
	uint64_t ended;                          /* the stream ended then; 0: it goes on */
	uint64_t bytes;
	bool is_short;                           /* other replicas may have what came before */
	bool coming;                             /* it is being copied from one, and does not count yet */
};

struct history_copy;                             /* history_copy.c */

struct history_record {                          /* in the memory of history_rows: the key, then the row */
	size_t at, key_n, row_n;
};

struct history_rows {                            /* changes on their way to the store */
	struct buf memory;
	struct history_record *v;
	size_t n, cap;
	size_t bytes;                            /* of the last that the store got: the next may have as much */
	uint64_t newest;                         /* time of the last one */
};

struct history_entry {                           /* an entry on its way to the store */
	uint64_t slot;
	const struct entry *e;
	bool had;                                /* the history has its changes since before the node started */
	uint16_t place;                          /* of the last row that counts */
	bool turns;                              /* it turns the stream on or off, and the batch must end with it */
};

struct history {
	struct chapter *v;                       /* by number; only the last one is written */
	size_t n;
	uint32_t next;                           /* the number of the next one */

	/* as of the newest entry that is on its way to the store (submitted.slot) */
	bool known;                              /* else look it up (history_settle) */
	uint64_t on;                             /* the label of the stream that the group has; 0: none */
	uint64_t latest;                         /* of the last one that it had */
	uint64_t reached;                        /* the chapters had all changes up to then when the node started */

	bool emptied;                            /* the table is deleted, and the store was told to remove the items */

	/* for the next batch */
	struct history_rows rows;
	uint64_t turned;                         /* the last entry has turned the stream on or off; 0: it has not */
	struct buf row;                          /* scratch memory */
	struct history_copy *copy;               /* owned; NULL: none is under way */
};

/* --- history_record.c */
struct system_key history_key(uint64_t time, uint16_t place);
void history_position(struct bytes key, uint64_t *time, uint16_t *place);
void history_rows_add(struct history_rows *r, const struct msg_change *m);
void history_rows_clear(struct history_rows *r);
/* Note what the next entry for the store changes, row by row.  Each call says what the store knows of the key by then, if that was looked up. */
struct history_entry history_take(struct node *n, struct group *g, uint64_t slot, const struct entry *e);
struct store_was history_take_row(struct node *n, struct group *g, struct history_entry *h, const struct entry_row *row);

/* --- history.c */
/* At the start: the store has this chapter. */
void history_found(struct node *n, struct group *g, uint64_t id, const struct store_meta *m);
void history_settle(struct node *n, struct group *g);    /* know which stream the group has */
void history_begin(struct node *n, struct group *g);     /* the group is new, by a split: nobody has what came before */
bool history_hear(struct group *g, struct bytes definition, uint64_t time);     /* the system row with the indexes; true: another stream */
void history_submit(struct node *n, struct group *g);    /* the store is about to get the entries that were noted */
void history_forget(struct group *g);                    /* it will not get them */
void history_drop(struct node *n, struct group *g);      /* all of it: a snapshot takes the place of the rows, or the group goes */
void history_fini(struct node *n, struct group *g);
void history_tick(struct node *n);
bool history_is_full(const struct node *n, const struct chapter *c, uint64_t time);      /* what comes then begins a new one */
void history_note(struct node *n, const struct group *g, const struct chapter *c);       /* give the store what is known of it, */
void history_write(struct node *n, const struct group *g, struct chapter *c, struct history_rows *rows); /* and its next rows, which it takes */
/* Adds the changes of a chapter behind the position of out.  False: out is full. */
bool history_read_chapter(struct node *n, const struct group *g, const struct chapter *c, const struct history_query *q, uint32_t *count,
			  struct history_page *out);
bool history_is_settled(struct node *n, struct group *g);        /* the rows are there, and no snapshot is about to replace them */

/* --- history_copy.c */
void history_copy_tick(struct node *n);
void history_want(struct node *n, struct bytes body);
void history_part(struct node *n, struct bytes body);
void history_copied(struct group *g, uint32_t chapter);          /* the store has applied a batch of it */
void history_copy_stop(struct node *n, struct group *g);
void history_copy_fini(struct node *n, struct group *g);         /* only memory */

#endif
