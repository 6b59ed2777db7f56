/*
 * merge_iter: a k-way merge of memtables and runs: the newest row of each key, in key order.
 *
 * 	merge_iter_init(&m, pool, from, until, reverse);
 * 	merge_iter_add_...(&m, ...);                         -- the newest source first
 * 	while (merge_iter_next(&m, &key, &row) > 0) ...      -- row.n = 0: a tombstone
 * 	merge_iter_fini(&m);
 *
 * Every -1 has been logged; the process must then end.
 */
#ifndef NODE_DISK_LSM_MERGE_ITER_H
#define NODE_DISK_LSM_MERGE_ITER_H

#include "disk/lsm/lsm_view.h"

struct merge_iter_source;

struct merge_iter {
	struct run_pool *pool;
	struct bytes from, until; /* the caller's */
	bool reverse;
	bool single; /* all keys of the range are in `collection` */
	struct run_collection collection;
	struct merge_iter_source *source;
	size_t n, cap;
	size_t last; /* the source of the row given out last; n: none */
};

/*
 * Keys from `from` on and before `until` (n = 0: to the end); reverse: from the last one <= from down to `until`, which
 * is included.
 */
void merge_iter_init(struct merge_iter *m, struct run_pool *pool, struct bytes from, struct bytes until, bool reverse);
void merge_iter_fini(struct merge_iter *m);

/* Adds the rows that a memtable has in one space.  from and until must lie in that space. */
void merge_iter_add_memtable(struct merge_iter *m, const struct memtable *rows, uint32_t space);
int merge_iter_add_run(struct merge_iter *m, struct lsm_run *const *run); /* run points into the array of a view */
/* Adds consecutive L1 runs as one source. */
int merge_iter_add_l1(struct merge_iter *m, struct lsm_run *const *l1, size_t n);

/* 1, valid until the next call; 0 at the end */
int merge_iter_next(struct merge_iter *m, struct bytes *key, struct bytes *row);

#endif
