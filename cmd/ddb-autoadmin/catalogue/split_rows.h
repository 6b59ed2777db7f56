/* split_rows: splits that have begun and are not yet in their table's row.  balance/splits.h carries them out. */
#ifndef AUTOADMIN_SPLIT_ROWS_H
#define AUTOADMIN_SPLIT_ROWS_H

#include "catalogue/state.h"

enum split_reason { SPLIT_UNKNOWN, SPLIT_ASKED, SPLIT_SIZE, SPLIT_CAP, SPLIT_HEAT, SPLIT_WARM };

struct autoadmin_split {
	struct autoadmin_split *next;
	/* As in the catalogue. */
	uint64_t child, group, table, token; /* table: its id */
	struct bytes name;                   /* owned: the table's */
	struct bytes key;                    /* owned: where to split; n = 0: the leader chooses */
	enum split_reason reason;            /* only in memory: UNKNOWN if another autoadmin has begun the split */
	/* How far it is. */
	bool asked, saving; /* an answer of the leader is due; a write of the catalogue is */
	uint64_t ask_at;
	enum result result;     /* what the leader said last */
	char *text;             /* owned */
	struct bytes partition; /* owned: the child's, once the leader has split */
	uint64_t indexes;       /* the parent had this IndexVersion when its leader last said that it is not split */
	uint64_t time, slot;    /* of the split (lineage.h) */
};

struct split_rows {
	struct autoadmin_split *pending; /* oldest first */
	struct autoadmin_split *queued;  /* their rows are not written yet; one has a child once it is in a write */
};

/* Lists of splits. */
struct autoadmin_split **split_rows_find(struct autoadmin_split **at,
                                         uint64_t child); /* the link to it, or the NULL at the end */
void split_rows_append(struct autoadmin_split **at, struct autoadmin_split *s);
size_t split_rows_count(const struct autoadmin_split *s);
void split_rows_unlink(struct autoadmin_split **at); /* and free */

void split_rows_put(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_split *s);
void split_rows_delete(struct autoadmin *a, struct catalogue_write *w, uint64_t child);
bool split_rows_load(struct autoadmin *a, struct bytes row);

/* w deletes t, so its splits end: their rows go, and d gets their groups.  split_rows_forget follows the write. */
void split_rows_drop(struct autoadmin *a, struct catalogue_write *w, struct autoadmin_drop *d,
                     const struct autoadmin_table *t);
void split_rows_forget(struct autoadmin *a, const struct autoadmin_table *t);
/* w gives t another name, and its splits go on.  split_rows_renamed follows the write. */
void split_rows_rename(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_table *t,
                       struct bytes name);
void split_rows_renamed(struct autoadmin *a, const struct autoadmin_table *t, struct bytes name);

#endif
