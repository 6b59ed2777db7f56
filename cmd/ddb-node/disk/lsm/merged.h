/*
 * merged: the rows of several runs and of rows at rest as one: the newest row of each key, in key order.
 *
 *	merged_init(&m, pool, from, until, reverse);
 *	merged_add_...(&m, ...);                 -- the newest source first
 *	while (merged_next(&m, &key, &row) > 0) ...      -- row.n = 0: the key is deleted
 *	merged_fini(&m);
 *
 * Every -1 has been logged; the process must then end.
 */
#ifndef DISK_MERGED_H
#define DISK_MERGED_H

#include "disk/lsm/runs_view.h"

struct merged_source;

struct merged {
	struct run_pool *pool;
	struct bytes from, until;                /* the caller's */
	bool reverse;
	bool single;                             /* all keys between these are of one collection: */
	struct run_collection collection;
	struct merged_source *source;
	size_t n, cap;
	size_t last;                             /* the source of the row given out last; n: none */
};

/* Keys from `from` on and before `until` (n = 0: to the end); reverse: from the last one <= from down to `until`, which is included. */
void merged_init(struct merged *m, struct run_pool *pool, struct bytes from, struct bytes until, bool reverse);
void merged_fini(struct merged *m);

/* Rows at rest of one space, in which from and until lie. */
void merged_add_resting(struct merged *m, const struct resting *rows, uint32_t space);
int merged_add_run(struct merged *m, struct runs_file *const *run);      /* in the array of a view */
/* Old runs, which have different keys, in order. */
int merged_add_old(struct merged *m, struct runs_file *const *old, size_t n);

int merged_next(struct merged *m, struct bytes *key, struct bytes *row);         /* 1, valid until the next call; 0 at the end */

#endif
