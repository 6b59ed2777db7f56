/* targets: the scalable targets (data/scalable.h): their rows in the catalogue, the copy in memory, and its changes. */
#ifndef AUTOADMIN_TARGETS_H
#define AUTOADMIN_TARGETS_H

#include "scaling/tracking.h"
#include "tables/tables_update.h"

#define TARGETS_MAX 5000 /* the quota of an AWS account */

struct targets_step {              /* the last one in a direction */
	uint64_t units;            /* by how many; 0: there was none */
	uint64_t noted_at, age_ms; /* it was so old at that time of the monotonic clock */
};

struct autoadmin_target {
	UT_hash_handle hh;
	char *name;              /* of its row: the namespace and the id */
	struct bytes record;     /* owned; key and settings point into it */
	struct scalable_key key; /* the table's name has its namespace */
	struct scalable_settings settings;

	/* For the scaler, and only in memory. */
	struct tracking minutes;
	uint64_t units; /* provisioned at the end of the last one */
	double sum;     /* of this minute's samples */
	unsigned samples;
	struct targets_step up, down;
	bool recalled;     /* these two have been read from the activities */
	bool due;          /* a minute has ended with a step to make */
	uint64_t retry_at; /* the earliest time of the next step */
};

struct targets {
	struct autoadmin_target *all; /* uthash by name */
	unsigned queued;              /* changes that autoadmin has begun by itself */
};

/* What a key stands for at present. */
struct targets_capacity {
	struct autoadmin_table *t;
	const struct index *index; /* NULL: the table's own */
	uint64_t units;
};

char *targets_name(const struct scalable_key *k);                                   /* to be freed */
struct autoadmin_target *targets_find(const struct autoadmin *a, const char *name); /* NULL: there is none */
/* The table for which the record was registered; NULL if that is gone, or the record is empty. */
struct autoadmin_table *targets_table(const struct autoadmin *a, struct bytes record);
/* False: there is no such provisioned capacity; a message is appended to why, unless that is NULL. */
bool targets_capacity(const struct autoadmin *a, const struct scalable_key *k, struct targets_capacity *out,
                      struct buf *why);
/* The settings in item, with those of `change` in their place.  Owned; empty if there are none. */
struct bytes targets_settings(struct bytes item, struct bytes change);
bool targets_same_settings(struct bytes x, struct bytes y);

/* --- a change of one target.  In `build`: targets_begin, edits, targets_put.  In `done`: targets_done */

struct targets_draft {       /* zeroed at first, but for the names */
	char *name;          /* owned */
	struct bytes table;  /* owned */
	struct bytes record; /* owned; empty: there is no target */
	bool redefines;
	struct tables_updating updating;
};

void targets_begin(const struct autoadmin *a, struct targets_draft *d); /* with the present record */
void targets_edit(struct targets_draft *d, struct bytes change);        /* sets attributes; NULL removes one */
void targets_remove(struct targets_draft *d);
/* Register the target for the table that has the key's name now, with exactly these settings. */
enum result targets_set(struct autoadmin *a, struct targets_draft *d, const struct scalable_key *k,
                        struct bytes settings, struct buf *why);
/* Also change the table's definition, as tables_update_build does. */
enum result targets_redefine(struct autoadmin *a, struct catalogue_write *w, struct targets_draft *d,
                             struct bytes change, struct buf *why);
void targets_put(struct autoadmin *a, struct catalogue_write *w, const struct targets_draft *d);
void targets_done(struct autoadmin *a, struct targets_draft *d); /* only after RESULT_OK */
void targets_fini(struct targets_draft *d);

/*
 * Queue a change by autoadmin itself.  `build` edits a draft that has begun, and returns false if there is nothing to
 * write.  `done` may be NULL; it is called after a write.  False: too many are under way.
 */
bool targets_queue(struct autoadmin *a, const struct scalable_key *k,
                   bool (*build)(struct autoadmin *a, struct catalogue_write *w, struct targets_draft *d,
                                 const struct scalable_key *k),
                   void (*done)(struct autoadmin *a, const struct targets_draft *d, struct bytes before));

bool targets_load(struct autoadmin *a, struct bytes row);
void targets_clear(struct autoadmin *a);

#endif
